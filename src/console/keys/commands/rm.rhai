//! agencysh rm: removes keys from the agency.

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;
import "<stdlib>/transactions" as transactions;

fn command() {
    #{
        about: "Remove keys from the agency",
        details: "An object or an array that is not empty is only removed with --force.",
        arguments: [
            #{
                name: "path",
                help: "Path such as Target/Note; relative to /arango unless it starts with `/`",
                required: true,
                repeated: true,
            },
        ],
        options: [
            #{ name: "force", short: "f", help: "Remove objects and arrays with their contents" },
            #{ name: "dry_run", short: "n", help: "Only show what would be removed" },
            #{ name: "undo", help: "Write a file that undoes the removal: `agencysh txn FILE`", value: "FILE" },
        ],
        examples: ["Target/Note", "--force --undo undo.json Target/Failed", "--dry-run Supervision/Maintenance"],
        exit_codes: #{
            "0": "removed",
            "1": "a key was not found; nothing is removed",
            "2": "invalid path, or --force is needed",
            "6": "another client has changed a value",
        },
    }
}

fn main(args) {
    let agency = agency::current();
    let operations = #{};
    for path in args.path {
        if !paths::read_to_change(agency, path).exists {
            term::note(`key not found: '${path}'`);
            return 1;
        }
        operations[paths::absolute(path)] = #{ "op": "delete" };
    }

    let options = #{ dry_run: args.dry_run, force: args.force, undo: args.undo };
    let result = transactions::send(agency, [[operations]], options);
    if args.dry_run { return if result.applied { 0 } else { 1 }; }
    if !result.applied {
        term::note("precondition failed: another client has changed a value; nothing is removed");
        return 6;
    }

    output::show(#{ paths: args.path, index: result.results[0] }, `removed ${args.path.join(", ")}`);
    0
}

exit(main(env::parse(command())));
