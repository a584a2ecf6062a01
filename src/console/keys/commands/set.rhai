//! agencysh set: replaces a value in the agency.

import "<stdlib>/output" as output;
import "<stdlib>/transactions" as transactions;

fn command() {
    #{
        about: "Replace the value at a path in the agency",
        details: "You need --force to remove keys or elements, or to turn a value at a parent path into an object.",
        arguments: [
            #{
                name: "path",
                help: "Path such as Target/Note; relative to /arango unless it starts with `/`",
                required: true,
            },
            #{
                name: "value",
                help: "JSON; anything else is a string, unless it looks like broken JSON; `-` reads it from stdin",
                required: true,
            },
        ],
        options: [
            #{ name: "string", short: "s", help: "Treat the value as a string, even if it is or looks like JSON" },
            #{ name: "force", short: "f", help: "Write even if this loses data" },
            #{ name: "dry_run", short: "n", help: "Only show what would change" },
            #{ name: "undo", help: "Write a file that undoes the change: `agencysh txn FILE`", value: "FILE" },
        ],
        examples: [
            "Target/Note hello",
            "Target/NumberOfDBServers 3",
            "Target/Version --string 3",
            `Target/Note '{"by": "me", "count": 3}'`,
        ],
        exit_codes: #{
            "0": "written",
            "2": "invalid path or JSON, or data would be lost",
            "6": "another client has changed the value",
        },
    }
}

fn main(args) {
    const SUCCESS = 0;
    const WOULD_NOT_APPLY = 1;
    const PRECONDITION_FAILED = 6;

    model::writable_path(args.path, "usage.path");
    let text = args.value;
    if text == "-" {
        text = term::read_to_end();
        // The program before the pipe has probably failed.
        if text == "" && !args.string { throw errors::of_kind("usage.value", "stdin is empty"); }
    }

    let agency = agency::current();
    let value = if args.string { text } else { output::typed_strictly(text) };
    let operations = #{};
    operations[args.path] = #{ "op": "set", "new": value };
    let transaction = [operations];

    let options = #{ dry_run: args.dry_run, force: args.force, undo: args.undo };
    let result = transactions::send(agency, [transaction], options);
    if args.dry_run {
        if !result.applied { return WOULD_NOT_APPLY; }
        return SUCCESS;
    }
    if !result.applied {
        term::note(`precondition failed: '${args.path}' was changed by another client`);
        return PRECONDITION_FAILED;
    }

    output::show(#{ path: args.path, index: result.results[0] }, `${args.path} is set, at index ${result.results[0]}`);
    SUCCESS
}

exit(main(env::parse(command())));
