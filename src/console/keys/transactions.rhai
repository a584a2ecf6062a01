//! Previews transactions, guards against lost data, and writes the transactions that undo them.
//!
//!     import "<stdlib>/transactions" as transactions;
//!     transactions::send(agency::current(), [[#{ "Target/Note": 1 }]], #{ undo: "undo.json" });

import "<stdlib>/output" as output;
import "<stdlib>/paths" as paths;

const MAX_CONFLICTS = 100;
// `agency.preview` has steps for this many transactions.
const MAX_STEPS = 100;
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
/// Each transaction is only applied to the values that were examined; if another client changes them, they are
/// examined again. An error after the first transaction says how far the call has got, and a note does after a stop.
/// Returns `applied`, and without `dry_run` also `results` and `client_ids` as `agency.write` does.
/// Option `dry_run: boolean = false`: prints the changes and writes nothing.
/// Option `force: boolean = false`: accepts the losses that `agency.preview` finds.
/// Option `undo: string`: a new file for the transactions that undo the changes.
/// Errors: `usage.path`; `usage.force`; `usage.undo` if the file exists; `agency.operation_failed` if a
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

    // Nothing needs the former values. Only a refusal is examined, for its reason.
    if options.force && options.undo == () && transactions.len() == 1 {
        let response = agency.write(transactions);
        if response.applied { return #{ applied: true, results: response.results, client_ids: response.client_ids }; }
    }

    // The later transactions of a long batch are examined only when it is their turn, so check them beforehand, too.
    if transactions.len() > global::MAX_STEPS { examine(agency, transactions, options.force); }

    // A stop can come between any two statements, so each member is always changed in one step. `sent` counts the
    // transaction that is under way, too. For `undo`, see `undo_of`.
    let progress = #{
        outcomes: [], sent: 0, undo: #{ earlier: [], start: 0, steps: [] }, file: options.undo, saved: (),
        has_ended: false,
    };
    errors::finally(|| progress.send_all(agency, transactions, options.force), || progress.report_stop());

    let outcomes = progress.outcomes;
    outcomes.pad(transactions.len(), #{ index: 0, client_id: () });
    let applied = outcomes.all(|outcome| outcome.index > 0);
    if applied && progress.file != () && progress.saved == () {
        term::note(`nothing has changed, so '${progress.file}' is not written`);
    }
    #{ applied: applied, results: outcomes.map(|it| it.index), client_ids: outcomes.map(|it| it.client_id) }
}

/// Sends all transactions. An error says how far that has got. `this` is the progress.
private fn send_all(agency, transactions, force) {
    try {
        let conflicts = 0;
        while this.outcomes.len() < transactions.len() && conflicts < global::MAX_CONFLICTS {
            let done = this.outcomes.len();
            this.send_until_conflict(agency, transactions.extract(done, global::MAX_STEPS), force);
            conflicts = if this.outcomes.len() == done { conflicts + 1 } else { 0 };
        }
        this.save_undo(this.undo_of(this.sent));
        this.has_ended = true;
    } catch (error) {
        let may_have_applied = error.kind == "agency.unknown_outcome" || error.kind.starts_with("deadline.");
        if !may_have_applied { this.sent = this.outcomes.len(); }
        this.shorten_undo();

        let applied = this.applied_count();
        error.message += `; ${applied} of the first ${this.outcomes.len()} transactions were applied`;
        this.has_ended = true;
        if applied == 0 { throw; }
        throw error;
    }
}

/// Says how far a run has got that a signal or a deadline has stopped, which no `catch` sees. `this` is the progress.
private fn report_stop() {
    if this.has_ended { return; }

    let done = this.outcomes.len();
    let parts = [];
    if done > 0 { parts.push(`${this.applied_count()} of the first ${done} transactions were applied`); }
    if this.sent > done { parts.push(`transaction ${this.sent} may have been applied`); }
    term::note(`note: ${if parts.is_empty() { "no transaction was applied" } else { parts.join(", and ") }}`);
    this.shorten_undo();
}

private fn applied_count() { this.outcomes.filter(|outcome| outcome.index > 0).len() }

/// Returns what undoes the first `count` transactions, in their order. `this` is the progress, whose `undo` has the
/// `steps` for those from `start` on, and what undoes all `earlier` ones.
private fn undo_of(count) { this.undo.earlier + this.undo.steps.extract(0, count - this.undo.start) }

/// Takes the transactions that were not sent out of the undo file. `this` is the progress.
private fn shorten_undo() {
    // If this fails, the file stays as it was saved beforehand, which undoes the applied changes, too.
    try { this.save_undo(this.undo_of(this.sent)); } catch {}
}

/// Returns the preview of transactions, unless they must not be sent.
private fn examine(agency, transactions, force) {
    let preview = agency.preview(transactions);
    if !force { check_losses(preview.lost); }
    // A single transaction is left to the agency, whose version may have other operators.
    if transactions.len() > 1 { check_rejections(preview.rejected); }
    preview
}

/// Examines transactions and sends them, until another client has changed what was examined. `this` is the progress.
///
/// They go one by one, because an agent would go on with a batch after a transaction whose guard has failed.
private fn send_until_conflict(agency, transactions, force) {
    let preview = examine(agency, transactions, force);

    // The file is saved first, so that it also exists if the run is killed.
    let earlier = this.undo_of(this.sent);
    this.undo = #{ earlier: earlier, start: this.sent, steps: preview.steps.map(|step| step.undo) };
    this.save_undo(this.undo_of(this.sent + preview.steps.len()));

    for (step, position) in preview.steps {
        if step.guarded == () {
            this.outcomes.push(#{ index: 0, client_id: transactions[position].get(2) });
            this.sent += 1;
            continue;
        }

        this.sent += 1;
        let response = agency.write([step.guarded]);
        if !response.applied {
            this.sent -= 1;
            return check_rejections(preview.rejected);
        }
        this.outcomes.push(#{ index: response.results[0], client_id: response.client_ids[0] });
    }

    // One transaction undoes either all of them or none.
    this.undo = #{ earlier: earlier + [preview.undo], start: this.sent, steps: [] };
}

/// Prints a preview in the format of `--format`, and returns whether all transactions would be `applied`.
private fn show(preview) {
    let lines = change_lines(preview.changes)
        + preview.failed.map(|path| `precondition failed: ${path}`)
        + preview.rejected.map(|reason| `would be rejected: ${reason}`);
    let escaped = lines.map(|line| term::escape(line));

    let shown = ["applied", "failed", "rejected", "changes", "lost"].map(|key| [key, preview[key]]).to_map();
    output::keep(shown);
    switch output::format() {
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

private fn check_rejections(reasons) {
    if reasons.is_empty() { return; }
    throw errors::of_kind("agency.operation_failed", `a transaction is rejected: ${reasons[0]}`, #{});
}

private fn undo_file_exists(file) {
    errors::of_kind("usage.undo", `'${file}' exists already`, #{ path: file })
}

/// Makes the undo file hold these transactions, the last one first; `()` stands for no change. Without any, there is no
/// file. `this` is the progress.
private fn save_undo(undo) {
    if this.file == () { return; }

    undo.retain(|transaction| transaction != ());
    undo.reverse();
    let text = if !undo.is_empty() { json::stringify(undo, 2) + "\n" };
    if text == this.saved { return; }

    if text == () {
        fs::remove_file(this.file);
    } else {
        // The former values may be secrets. A file that we have not written may be needed to undo another change.
        try {
            fs::write(this.file, text, #{ atomic: true, "sync": true, mode: 0o600, overwrite: this.saved != () });
        } catch (error) {
            if error.kind == "fs.exists" { throw undo_file_exists(this.file); }
            throw;
        }
    }
    this.saved = text;
}
