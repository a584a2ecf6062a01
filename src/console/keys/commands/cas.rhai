//! agencysh cas: compare and swap.

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;
import "<stdlib>/transactions" as transactions;

fn command() {
    #{
        about: "Replace a value in the agency if it has the expected value",
        arguments: [
            #{
                name: "path",
                help: "Path such as Target/Leader; relative to /arango unless it starts with `/`",
                required: true,
            },
            #{ name: "old", help: "Expected value, as JSON or string; null: no key, or null", required: true },
            #{ name: "new", help: "New value, as JSON or string; null removes the key", required: true },
        ],
        options: [
            #{ name: "string", short: "s", help: "Treat both values as strings, even if they are or look like JSON" },
            #{ name: "text", help: "The same as --string" },
            #{ name: "force", short: "f", help: "Write even if this overwrites a value at a parent path" },
            #{ name: "dry_run", short: "n", help: "Only show what would change" },
            #{ name: "undo", help: "Write a file that undoes the change: `agencysh txn FILE`", value: "FILE" },
        ],
        examples: ["Target/Leader null me", "Target/Leader me null", "Target/NumberOfDBServers 3 4"],
        exit_codes: #{
            "0": "the value is replaced or removed",
            "2": "invalid path or JSON, or data would be lost",
            "6": "precondition failed: the key has another value",
        },
    }
}

fn main(args) {
    let agency = agency::current();
    let is_string = args.string || args.text;
    let old = if is_string { args.old } else { output::typed_strictly(args.old) };
    let replacement = if is_string { args["new"] } else { output::typed_strictly(args["new"]) };

    let operation = if replacement == () { #{ op: "delete" } } else { #{ op: "set", "new": replacement } };
    // No precondition holds for both a missing key and null. The agency treats a missing key as equal to `{}`.
    let exists = paths::read_to_change(agency, args.path).exists;
    let condition = if old == () && !exists {
        #{ oldEmpty: true }
    } else {
        #{ old: old, oldEmpty: false }
    };
    let transaction = [[[args.path, operation]].to_map(), [[args.path, condition]].to_map()];

    let options = #{ dry_run: args.dry_run, force: args.force, undo: args.undo };
    let result = transactions::send(agency, [transaction], options);
    if args.dry_run { return if result.applied { 0 } else { 6 }; }

    if result.applied {
        let outcome = if replacement == () { "removed" } else { "replaced" };
        output::show(#{ path: args.path, applied: true }, `${args.path} is ${outcome}`);
        return 0;
    }

    let present = paths::find(agency.read_tree(args.path), args.path).value;
    output::show(#{ path: args.path, applied: false, present: present }, "");
    term::note(`precondition failed: '${args.path}' is ${json::stringify(present)}, expected ${json::stringify(old)}`);
    6
}

exit(main(env::parse(command())));
