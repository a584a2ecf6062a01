//! Previews transactions, guards against lost data, and writes the transactions that undo them.
//!
//!     import "<stdlib>/transactions" as transactions;
//!     transactions::send(agency::current(), [[#{ "Target/Note": 1 }]], #{ undo: "undo.json" });

import "<stdlib>/paths" as paths;

const MAX_SHOWN_CHARS = 200;
const MAX_SHOWN_LOSSES = 5;

/// Returns a line of text for each change in the result of `agency.preview`.
///
/// `transactions::change_lines(changes: array) -> array`
///
/// Long new values are shortened. Old values are shown in full, because the change would destroy them.
///
/// ```rhai
/// import "<stdlib>/transactions" as transactions;
/// let changes = [#{ path: "/arango/a", before: 1, after: 2 }];
/// assert::equal(transactions::change_lines(changes), ["would change /arango/a: 1 -> 2"]);
/// ```
fn change_lines(changes) {
    changes.map(|change| {
        let before = json::stringify(change?.before);
        let after = json::stringify(change?.after);
        if after.len > global::MAX_SHOWN_CHARS {
            after = after.sub_string(0, global::MAX_SHOWN_CHARS) + "…";
        }

        if "after" !in change {
            `would remove ${change.path}: ${before}`
        } else if "before" !in change {
            `would add ${change.path}: ${after}`
        } else {
            `would change ${change.path}: ${before} -> ${after}`
        }
    })
}

/// Sends transactions unless data would be lost, or shows what they would change.
///
/// `transactions::send(agency: Agency, transactions: array, options?: map) -> map`
///
/// A single transaction is only applied to the values that were examined; if another client changes them, they are
/// examined again.
/// Returns `applied`, and without `dry_run` also `results` and `client_ids` as `agency.write` does.
/// Option `dry_run: boolean = false`: prints the changes and writes nothing.
/// Option `force: boolean = false`: accepts the losses that `agency.preview` finds.
/// Option `undo: string`: a new file for the transaction that undoes the changes.
/// Errors: `usage.path`; `usage.force`; `usage.undo` if the file exists; `agency.operation_failed` if a single
/// transaction is rejected; those of `agency.write` and `agency.preview`.
///
/// ```rhai
/// import "<stdlib>/transactions" as transactions;
/// let file = fs::temp_dir() + "/undo.json";
/// transactions::send(agency::current(), [[#{ "Test/send": 1 }]], #{ undo: file });
/// agency::write(json::parse(fs::read(file)));
/// assert(!agency::exists("Test/send"));
/// ```
fn send(agency, transactions) { send(agency, transactions, #{}) }
fn send(agency, transactions, options) {
    const MAX_ATTEMPTS = 100;

    let options = errors::check_options(options, #{
        dry_run: #{ type: "boolean", "default": false },
        force: #{ type: "boolean", "default": false },
        undo: "string",
    });

    for transaction in transactions {
        for part in transaction.filter(|part| type_of(part) == "map") {
            for path in part.keys() { paths::check_keys(path, "usage.path"); }
        }
    }

    if options.dry_run { return show(agency.preview(transactions)); }
    if options.undo != () && fs::exists(options.undo) { throw undo_file_exists(options.undo); }

    let result = ();
    for attempt in 0..MAX_ATTEMPTS {
        let preview = agency.preview(transactions);
        if !options.force { check_losses(preview.lost); }

        // With several transactions, a failed guard would leave some of them applied, so do not guard them.
        if transactions.len() > 1 { return write(agency, transactions, preview.undo, options.undo); }
        if !preview.failed.is_empty() {
            return #{ applied: false, results: [0], client_ids: [transactions[0].get(2)] };
        }

        // `guarded` is the transaction with preconditions for the values that the preview has examined. If another
        // client has changed one of them, the write fails, and the next attempt examines them again.
        result = write(agency, [preview.guarded], preview.undo, options.undo);
        if result.applied { break; }
        if !preview.rejected.is_empty() {
            let message = `the agency has rejected the transaction: ${preview.rejected[0]}`;
            throw errors::of_kind("agency.operation_failed", message, #{});
        }
    }
    result
}

/// Prints a preview in the format of `--format`, and returns whether all transactions would be `applied`.
private fn show(preview) {
    let lines = change_lines(preview.changes)
        + preview.failed.map(|path| `precondition failed: ${path}`)
        + preview.rejected.map(|reason| `would be rejected: ${reason}`);
    let escaped = lines.map(|line| term::escape(line));

    let shown = ["applied", "failed", "rejected", "changes", "lost"].map(|key| [key, preview[key]]).to_map();
    switch env::options()?.format {
        "json" => print(json::stringify(shown, 2)),
        "yaml" => print(json::to_yaml(shown)),
        _ => print(if lines.is_empty() { "nothing would change" } else { escaped.join("\n") })
    }
    #{ applied: preview.applied.all(|applied| applied) }
}

private fn check_losses(lost) {
    if lost.is_empty() { return; }

    let shown = lost.extract(0, global::MAX_SHOWN_LOSSES);
    let more = if lost.len() > shown.len() { ` and ${lost.len() - shown.len()} more` } else { "" };
    let message = `data would be lost: ${shown.join(", ")}${more}; preview the change, or force it`;
    throw errors::of_kind("usage.force", message, #{});
}

private fn undo_file_exists(file) {
    errors::of_kind("usage.undo", `'${file}' exists already`, #{ path: file })
}

/// Never replaces a file: another run may have created it meanwhile, and may need it to undo its own change.
private fn create_undo_file(file, undo) {
    try {
        // The former values may be secrets, so they go only into a file that already has its mode.
        fs::write(file, "", #{ overwrite: false });
        fs::set_mode(file, 0o600);
        fs::write(file, json::stringify([undo], 2) + "\n", #{ atomic: true, "sync": true });
    } catch (error) {
        if error.kind == "fs.exists" { throw undo_file_exists(file); }
        throw error;
    }
}

/// Sends transactions, and saves `undo` in `file`. `file` is `()` if none is wanted, and `undo` if nothing changes.
///
/// The file is saved first, so that it also exists if the outcome is unknown. It is removed if no transaction was
/// applied, which the agency reports as the index 0 for each.
private fn write(agency, transactions, undo, file) {
    let has_file = file != () && undo != ();
    if has_file { create_undo_file(file, undo); }

    let result = agency.write(transactions);
    if has_file && result.results.all(|index| index == 0) { fs::remove_file(file); }
    if file != () && !has_file && result.applied { term::note(`nothing has changed, so '${file}' is not written`); }
    result
}

/// Reads all of stdin, without its last line break.
///
/// `transactions::read_stdin() -> string`
///
/// Errors: those of `term::read_line`.
fn read_stdin() {
    let text = term::read_line() ?? "";
    loop {
        let line = term::read_line();
        if line == () { return text; }
        text += "\n" + line;
    }
}
