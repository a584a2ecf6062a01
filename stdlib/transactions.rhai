//! Previews transactions, and writes the transactions that undo them.
//!
//!     import "transactions" as transactions;
//!     transactions::send(agency::current(), [[#{ "Target/Note": 1 }]], #{ undo: "undo.json" });

import "options" as options;

/// Returns a line of text for each change in the result of `agency.preview`.
///
/// `transactions::change_lines(changes: array) -> array`
///
/// ```rhai
/// import "transactions" as transactions;
/// let changes = [#{ path: "/arango/a", before: 1, after: 2 }];
/// assert_eq(transactions::change_lines(changes), ["would change /arango/a: 1 -> 2"]);
/// ```
fn change_lines(changes) {
    changes.map(|change| {
        if !("after" in change) { `would remove ${change.path}: ${short(change.before)}` }
        else if !("before" in change) { `would add ${change.path}: ${short(change.after)}` }
        else { `would change ${change.path}: ${short(change.before)} -> ${short(change.after)}` }
    })
}

/// Returns the transactions that undo changes, as input for `agencysh txn`.
///
/// `transactions::undo(changes: array) -> array`
///
/// `changes` are those of `agency.preview`. The transaction has no effect if one of the paths has been changed again. Versions are incremented, not restored,
/// because servers compare them.
///
/// ```rhai
/// import "transactions" as transactions;
/// let undo = transactions::undo([#{ path: "/arango/a", after: 2 }]);
/// assert_eq(undo, [[#{ "/arango/a": #{ "op": "delete" } }, #{ "/arango/a": #{ old: 2 } }]]);
/// ```
fn undo(changes) {
    let operations = #{};
    let preconditions = #{};
    for change in changes {
        let path = change.path;
        if path in ["/arango/Plan/Version", "/arango/Current/Version"] {
            operations[path] = #{ "op": "increment" };
            continue;
        }
        operations[path] = if "before" in change { #{ "op": "set", "new": change.before } } else { #{ "op": "delete" } };
        preconditions[path] = if "after" in change { #{ old: change.after } } else { #{ oldEmpty: true } };
    }
    if preconditions.is_empty() { [] } else { [[operations, preconditions]] }
}

/// Sends transactions, or shows what they would change.
///
/// `transactions::send(agency: Agency, transactions: array, options?: map) -> map`
///
/// Options: `dry_run` (false; true prints the changes and writes nothing), `undo` (a new file for the transactions that undo the changes). Returns the
/// result of `agency.write`, or with `dry_run` a map of `applied`, `failed` and `changes`.
/// Errors: `usage.undo` if the file exists; those of `agency.write` and `agency.preview`.
///
/// ```rhai
/// import "transactions" as transactions;
/// let a = agency::current();
/// let file = fixture_dir + "/undo.json";
/// transactions::send(a, [[#{ "Test/send": 1 }]], #{ undo: file });
/// a.write(json::parse(fs::read(file)));
/// assert(!a.exists("Test/send"));
/// ```
fn send(agency, transactions) {
    agency.write(transactions)
}

fn send(agency, transactions, options) {
    let options = options::checked(options, #{ dry_run: false, undo: () });
    if !options.dry_run && options.undo == () { return agency.write(transactions); }
    let preview = agency.preview(transactions);
    if options.dry_run {
        let lines = change_lines(preview.changes) + preview.failed.map(|path| `precondition failed: ${path}`);
        if env::options().format in ["json", "yaml"] {
            print(if env::options().format == "json" { json::stringify(preview, 2) } else { json::to_yaml(preview) });
        } else {
            print(if lines.is_empty() { "nothing would change" } else { lines.join("\n") });
        }
        preview.applied = preview.applied.all(|applied| applied);
        return preview;
    }
    check_new(options.undo);
    // the file must not apply to another cluster
    let cluster = agency.get("Cluster");
    let undone = undo(preview.changes);
    if !undone.is_empty() && !("/arango/Cluster" in undone[0][1]) && !("/arango" in undone[0][1]) {
        undone[0][1]["/arango/Cluster"] = if cluster == () { #{ oldEmpty: true } } else { #{ old: cluster } };
    }
    save(options.undo, undone);
    agency.write(transactions)
}

private fn check_new(file) {
    if fs::exists(file) {
        throw errors::of_kind("usage.undo", `'${file}' exists already`, #{ path: file });
    }
}

private fn save(file, transactions) {
    fs::write(file, json::stringify(transactions, 2) + "\n");
}

private fn short(value) {
    let text = json::stringify(value);
    if text.len > 200 { text.sub_string(0, 200) + "…" } else { text }
}
