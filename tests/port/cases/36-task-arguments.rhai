// Tasks say which arguments they take; a command line is checked against that.

import "arangosh/fs" as fs;

const tasks = js::object();

fn define(task) {
    if js::typeof(task.name) != "string" || js::identical(js::property(task.name, "length"), 0) {
        throw js::error("a task without a name");
    }
    global::tasks[task.name] = task;
}

define(js::object(#{
    name: "copy",
    args: [
        #{ name: "from", optional: false, type: "string" },
        #{ name: "count", optional: true, type: "int" },
        #{ name: "quiet", optional: true, type: "bool" },
    ],
    run: js::function(|function__, args, options| {
        let value = js::function(
            |function__, name| js::property(
                args.find(js::function(|function__, a| js::property(a, "name") == name, #{ length: 1 })),
                "value"
            ),
            #{ name: "value", length: 1 }
        );
        print(
            "copy " + js::text(value.call("from")) + " " + js::text(js::or(value.call("count"), 1)) + " times"
                + (if js::truthy(value.call("quiet")) { " quietly" } else { "" })
                + (if js::truthy(js::property(options, "force")) { " by force" } else { "" })
        );
    }, #{ name: "run", length: 2, constructor: true }),
}));
define(js::object(#{
    name: "help",
    args: [],
    run: js::function(|function__| print(js::keys(tasks).sort().join(", ")), #{ name: "run" }),
}));

fn usage(task) {
    task.args.map(
        js::function(
            |function__, a| if js::truthy(js::property(a, "optional")) {
                `[<${js::text(js::property(a, "name"))}>]`
            } else {
                `<${js::text(js::property(a, "name"))}>`
            },
            #{ length: 1 }
        )
    )
        .reduce(js::function(|function__, x, y| `${js::text(x)} ${y}`, #{ length: 2 }), js::property(task, "name"))
}

fn globalOptions(line) {
    let options = js::object();
    let l = line.length;
    let i = 1;
    while i < l {
        if line[i] == "--force" || line[i] == "-f" {
            options.force = true;
            line.splice(i, 1);
            l -= 1;
            i -= 1;
        }
        i += 1;
    }
    options
}

fn check(task, line) {
    line.shift(); // the name of the task
    let required = task.args.map(js::function(|function__, a| js::property(a, "optional"), #{ length: 1 }))
        .reduce(
            js::function(|function__, sum, optional| sum + (if optional == true { 0 } else { 1 }), #{ length: 2 }),
            0
        );
    if line.length < required {
        print(`usage: ${js::text(usage(task))}`);
        throw js::error(`${line.length} of ${required} arguments`);
    }
    task.args.forEach(js::function(|function__, a| { js::delete(a, "value"); }, #{ length: 1 }));
    line.forEach(js::function(|function__, given, i| {
        if js::at_least(i, js::property(task.args, "length")) {
            print(`too much: ${js::text(given)}`);
            return;
        }
        let toSet = js::property(task.args, i);
        switch js::value(js::property(toSet, "type")) {
            "int" => {
                toSet.value = js::parse_int(given);
            }
            "bool" => {
                {
                    let v = given.toLowerCase();
                    toSet.value = v == "true" || v == "1";
                }
            }
            _ => {
                toSet.value = given;
            }
        }
    }, #{ length: 2 }));
    js::property(task, "args")
}

for text in ["help", "copy a", "--force", "copy a 3 TRUE --force", "copy -f b 2 no more", "copy", "move x"] {
    let line = js::split(text, " ");
    try {
        let options = globalOptions(line);
        if !global::tasks.hasOwnProperty(line[0]) {
            throw js::error(`no task '${js::text(line[0])}'`);
        }
        let task = tasks[line[0]];
        task.run(check(task, line), options);
    } catch (err) {
        let err = js::caught(err);
        print(`failed: ${js::text(js::property(err, "message"))}`);
    }
}
print(fs::exists("/"));
