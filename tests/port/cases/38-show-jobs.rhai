import "./lib/helper" as helper;

const globals = js::globals(["helper", "Table", "extractJobs", "info", "total", "oldest"]);

globals.helper = js::require("./lib/helper");
globals.Table = js::require("./lib/table");

globals.extractJobs = js::function(|function__, info, dump| {
    let target = js::property(dump.arango, "Target");
    let jobs = js::object();
    let reasons = js::object();
    let perDatabase = js::object();
    let between = js::object();

    for state in ["ToDo", "Pending", "Finished", "Failed"] {
        let list = js::list();

        js::each(js::property(target, state), js::function(|function__, job, id| {
            if js::property(job, "type") != "moveShard" {
                return;
            }
            list.push(job);

            if state == "Failed" {
                if !js::truthy(reasons.hasOwnProperty(js::property(job, "reason"))) {
                    reasons[js::property(job, "reason")] = 0;
                }
                reasons[js::property(job, "reason")] = js::increment(reasons[js::property(job, "reason")]);
                return;
            }

            if !js::truthy(perDatabase.hasOwnProperty(js::property(job, "database"))) {
                perDatabase[js::property(job, "database")] = #{};
            }
            if !js::truthy(js::property(perDatabase[js::property(job, "database")], state)) {
                perDatabase[js::property(job, "database")][state] = [];
            }
            js::property(perDatabase[js::property(job, "database")], state).push(job);

            let from = js::property(job, "fromServer");
            let to = js::property(job, "toServer");
            js::set_member(
                js::set_member(between, from, js::or(between[from], #{})),
                to,
                js::add(js::or(js::property(js::or(between[from], #{}), to), 0), 1)
            );
            ()
        }, #{ length: 2, constructor: true }));

        jobs[state] = list;
    }

    info.jobs = jobs;
    info.reasons = reasons;
    info.perDatabase = perDatabase;
    info.between = between;
}, #{ name: "extractJobs", length: 2, constructor: true });

globals.info = js::object();
js::invoke(globals.extractJobs, globals.info, helper::readDump());

if js::keys(js::property(globals.info, "perDatabase")).length > 0 {
    let table = js::construct(globals.Table, "Jobs per database");
    table.setHeading("Database", "State", "Jobs");
    for name in js::sort_by(js::keys_of(js::property(globals.info, "perDatabase"))) {
        let states = js::property(globals.info.perDatabase, name);
        table.addRow(name);
        for state in js::sort_by(js::keys_of(states)) {
            table.addRow("", state, js::property(js::property(states, state), "length"));
        }
    }
    js::print_line(table.toString());
}

js::each(js::property(globals.info, "between"), js::function(|function__, targets, from| {
    js::each(targets, js::function(|function__, count, to| {
        print(`${from} -> ${to}: ${js::text(count)} ${(if js::identical(count, 1) { "shard" } else { "shards" })}`);
    }, #{ length: 2 }));
    ()
}, #{ length: 2 }));
js::each(
    js::property(globals.info, "reasons"),
    js::function(|function__, count, reason| print(`${js::text(count)} failed: ${reason}`), #{ length: 2 })
);

globals.total = 0;
for state in js::keys_in(js::property(globals.info, "jobs")) {
    js::append_member(globals, "total", globals.total, js::property(js::property(globals.info.jobs, state), "length"));
}
globals.oldest = js::flatten(js::values_of(js::property(globals.info, "jobs")))
    .sort(
        js::function(
            |function__, a, b| if js::less(js::property(a, "timeCreated"), js::property(b, "timeCreated")) {
                -1
            } else {
                1
            },
            #{ length: 2 }
        )
    )[0];
print(
    js::text(globals.total) + " jobs, the oldest is " + js::text(js::property(globals.oldest, "jobId")) + " for "
        + js::text(js::property(globals.oldest, "shard"))
);
