//! agencysh get: prints values in the agency.

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;

fn command() {
    #{
        about: "Print values in the agency",
        details: "Strings are printed without quotes, other values as JSON. Paths are relative to /arango unless they \
                  begin with `/`. With several paths, each value follows its path. A dump file, or `-` for stdin, may \
                  precede or follow the paths.",
        arguments: [#{ name: "path", help: "Path such as Plan/Version", required: true, repeated: true }],
        options: [
            #{ name: "dump", short: "d", help: "Read this dump instead of a live agency", value: "FILE" },
            #{ name: "at", help: "Read the dump as of this log index or time in UTC", value: "TIME|INDEX" },
            #{
                name: "agent",
                help: "Read this agent of the dump instead of the leader, by id, name, process id or URL",
                value: "AGENT",
            },
        ],
        examples: [
            "Plan/Version",
            "/.agency",
            "Plan/DBServers Current/DBServers --format yaml",
            "dump.json Plan/Version",
        ],
        exit_codes: #{
            "0": "all keys exist",
            "1": "a key was not found",
            "2": "the dump cannot be read",
            "3": "no server, or no leader: the values may be stale",
        },
    }
}

fn main(args) {
    let read = model::read_paths(args.path, #{ dump: args.dump, at: args.at, agent: args.agent });
    let paths = read.paths;
    let tree = read.tree;

    let values = #{};
    let missing = [];
    for path in paths {
        let entry = paths::find(tree, path);
        if entry.exists { values[path] = entry.value; } else { missing.push(path); }
    }

    if paths.len == 1 && missing.is_empty() {
        let value = values[paths[0]];
        // A program that reads a single string from a pipe needs it verbatim.
        let is_exact = type_of(value) == "string" && !term::is_tty() && output::format() in ["text", "table"];
        output::keep(value);
        if is_exact && value != "" { print(value); } else { output::show(value, output::plain(value)); }
    } else if !values.is_empty() {
        let present = values.keys();
        let entries = present.map(|path| `${term::escape(path)}: ${output::plain(values[path])}`);
        output::show(values, entries.join("\n"));
    }

    for path in missing {
        term::note(`key not found: '${path}'`);
    }
    if read.gap != () {
        term::note(read.gap);
        return 3;
    }
    if missing.is_empty() { 0 } else { 1 }
}

exit(main(env::parse(command())));
