//! agencysh txn: sends transactions.

import "<stdlib>/output" as output;
import "<stdlib>/transactions" as transactions;

fn command() {
    #{
        about: "Send transactions to the agency",
        details: "The file is a JSON array of transactions, each `[operations]`, `[operations, preconditions]` or \
                  `[operations, preconditions, client id]`. `agencysh doctor` suggests such transactions.",
        arguments: [#{ name: "file", help: "File with the transactions, `-` for stdin [default: -]" }],
        options: [
            #{ name: "force", short: "f", help: "Write even if this loses data that no precondition mentions" },
            #{ name: "dry_run", short: "n", help: "Only show what would change" },
            #{ name: "undo", help: "Write a file that undoes the changes: `agencysh txn FILE`", value: "FILE" },
        ],
        examples: [
            "fix.json",
            "--dry-run fix.json",
            "--undo undo.json fix.json",
            `- <<< '[[{"Target/Leader":"me"},{"Target/Leader":{"oldEmpty":true}}]]'`,
        ],
        exit_codes: #{ "0": "all applied", "2": "invalid input, or data would be lost", "6": "a precondition failed" },
    }
}

fn main(args) {
    let agency = agency::current();
    let text = if args.file in [(), "-"] { term::read_to_end() } else { fs::read(args.file) };
    let transactions = parse_transactions(text);

    let options = #{ dry_run: args.dry_run, force: args.force, undo: args.undo };
    // Each transaction stays a tree, which keeps large integers exact.
    let response = ();
    try {
        response = transactions::send(agency, [] + transactions, options);
    } catch (error) {
        // All transactions are parsed before the first one is sent.
        if error.kind == "argument.invalid" { throw errors::of_kind("usage.transactions", error.message, #{}); }
        throw;
    }
    if args.dry_run { return if response.applied { 0 } else { 6 }; }

    let rows = [];
    for (index, position) in response.results {
        // The agency returns the log index of each transaction, or 0 for one that it has not applied.
        let applied = index > 0;
        if !applied {
            for path in agency.preview([transactions[position]]).failed {
                term::note(`transaction ${position + 1}: precondition failed: ${term::escape(path)}`);
            }
        }
        rows.push(#{
            transaction: position + 1,
            applied: applied,
            index: if applied { index } else { () },
            client_id: response.client_ids[position],
        });
    }

    output::show(rows, term::table(rows, ["transaction", "applied", "index", "client_id"]));
    if response.applied { 0 } else { 6 }
}

/// Parses the input as a tree, and checks that it is an array of transactions.
fn parse_transactions(text) {
    let transactions = ();
    try {
        transactions = json::tree(text, #{ unique_keys: true });
    } catch (error) {
        throw errors::of_kind("usage.transactions", `the input is not JSON: ${error.message}`, #{});
    }

    let is_valid = type_of(transactions) == "array"
        && !transactions.is_empty()
        && transactions.all(|transaction| type_of(transaction) == "array");
    if !is_valid {
        let message = `expected an array of transactions, each an array: [[{"a": 1}, {"a": {"oldEmpty": true}}]]`;
        throw errors::of_kind("usage.transactions", message, #{});
    }
    transactions
}

exit(main(env::parse(command())));
