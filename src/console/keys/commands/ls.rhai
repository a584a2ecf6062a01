//! agencysh ls: lists the keys below a path.

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;

fn command() {
    #{
        about: "List the keys below a path of the agency",
        details: "Keys that have children end with `/`. A dump file, or `-` for stdin, may precede or \
                  follow the path.",
        arguments: [#{ name: "path", help: "Path such as Plan/Databases [default: /arango]", repeated: true }],
        options: [
            #{ name: "dump", short: "d", help: "Read this dump instead of a live agency", value: "FILE" },
            #{ name: "at", help: "Read the dump as of this log index or time in UTC", value: "TIME|INDEX" },
            #{ name: "long", short: "l", help: "Also show values, and the number of keys in each object" },
        ],
        examples: ["", "Plan/Databases", "-l Plan", "dump.json Plan"],
        exit_codes: #{
            "0": "done",
            "1": "a key was not found",
            "2": "the dump cannot be read",
            "3": "no server, or no leader: the values may be stale",
        },
    }
}

fn main(args) {
    let read = model::read_paths(args.path, #{ dump: args.dump, at: args.at, fallback: "/arango" });
    let paths = read.paths;
    let tree = read.tree;

    let code = 0;
    let rows = [];
    for path in paths {
        let entry = paths::find(tree, path);
        if !entry.exists {
            term::note(`key not found: '${path}'`);
            code = 1;
        } else if type_of(entry.value) == "map" {
            for key in entry.value.keys() { rows.push(row(key, entry.value[key])); }
        } else {
            rows.push(row(path, entry.value));
        }
    }

    let is_table = args.long && !rows.is_empty();
    output::show(rows, if is_table { term::table(rows, ["name", "value"]) } else { rows.map(|row| row.name) });

    if read.gap != () {
        term::note(read.gap);
        return 3;
    }
    code
}

/// A line of the listing: a key with its value, or with the number of keys below it.
fn row(name, value) {
    const MAX_CHARS = 100;

    if type_of(value) != "map" {
        let text = json::stringify(value);
        return #{ name: name, value: if text.len > MAX_CHARS { text.sub_string(0, MAX_CHARS) + "…" } else { text } };
    }
    #{ name: name + "/", value: if value.len() == 1 { "1 key" } else { `${value.len()} keys` } }
}

exit(main(env::parse(command())));
