//! Checks every state that a value has had, by replaying the agency's log.

use agencysh_client::{AgencyClient, PollEntry, json_excerpt};
use agencysh_dump::is_secret_path;
use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::script_value;
use agencysh_store::{Object, Store, Value, absolute_path, overlap};

use super::reading::note_if_secret;
use super::{During, to_int, within_timeout};

/// A predicate that has to hold for the value at an absolute path.
struct Invariant<'a> {
    ctx: &'a Call<'a>,
    run: &'a Run,
    path: &'a str,
    predicate: &'a FnPtr,
}

impl Invariant<'_> {
    /// Checks the value at a log index. `transaction` has written it, unless it is the value at the start.
    fn check(&self, value: Option<&Value>, index: u64, transaction: Option<&Value>) -> Result<()> {
        note_if_secret(self.run, self.path);
        let argument = value.map_or(Ok(Dynamic::UNIT), |value| script_value(self.run, value))?;
        let verdict: Dynamic = self.predicate.call_within_context(self.ctx, (argument,))?;
        match verdict.as_bool() {
            Ok(true) => Ok(()),
            Ok(false) => Err(self.violation(value, index, transaction)),
            Err(type_name) => bail!("the predicate must return a boolean, not {type_name}"),
        }
    }

    /// Applies entries to the tree in `store`, and checks each change of the value.
    fn check_entries(&self, mut store: Store, entries: &[PollEntry<Value>]) -> Result<()> {
        for entry in entries {
            self.run.control.check()?;
            let before = store.get(self.path).cloned();
            let relevant = self.relevant_operations(entry);
            if relevant.is_none_or(|operations| store.apply(&operations).is_err()) {
                let message = format!("cannot apply the log entry {} to '{}'", entry.index, self.path);
                return Err(NativeError::plain("agency.bad_response", message));
            }

            let after = store.get(self.path);
            if after != before.as_ref() {
                self.check(after, entry.index, Some(&entry.operations))?;
            }
        }
        Ok(())
    }

    fn relevant_operations(&self, entry: &PollEntry<Value>) -> Option<Object> {
        let mut relevant = Object::new();
        for (path, operation) in entry.operations.as_object()?.iter() {
            if overlap(self.path, path) {
                relevant.insert(path.clone(), operation.clone());
            }
        }
        Some(relevant)
    }

    fn violation(&self, value: Option<&Value>, index: u64, transaction: Option<&Value>) -> NativeError {
        let path = self.path;
        let value = value.map(|value| masked(path, value));
        let transaction = transaction.and_then(Value::as_object).map(|operations| {
            let members = operations
                .iter()
                .map(|(path, value)| (path.to_string(), masked(path, value)));
            serde_json::Value::Object(members.collect())
        });

        let shown = value
            .as_ref()
            .map_or("()".to_owned(), |value| json_excerpt(path, value));
        let when = match &transaction {
            Some(transaction) => format!("after log entry {index}, {}", json_excerpt("", transaction)),
            None => format!("at the start, at log index {index}"),
        };
        NativeError::plain(
            "assert.always",
            format!("the predicate fails for '{path}' = {shown} {when}"),
        )
        .with_context("key", path.to_owned())
        .with_context("index", to_int(index))
        .with_context("transaction", transaction.map_or(Dynamic::UNIT, from_json))
        .with_context("value", value.map_or(Dynamic::UNIT, from_json))
    }
}

/// Returns the value or the operation for a path, without secrets.
fn masked(path: &str, value: &Value) -> serde_json::Value {
    if is_secret_path(path) {
        return MASK.into();
    }
    let mut json = value.into();
    mask_json("", &mut json, MASK);
    json
}

#[natives("agency")]
pub mod natives {
    /// Calls `body` and returns its result, provided that a predicate has held for every value at a path meanwhile.
    ///
    /// `agency.always(path: string, predicate: function, body: function, options?: map) -> any`
    ///
    /// `predicate` receives the value (`()` if there is none) and returns a boolean. It is called for the value at the
    /// start, and after the body for each change in the agency's log. So it sees a state that has lasted for a single
    /// entry, whoever has written it. If it fails at the start, the body is not called.
    /// This needs an agent, and downloads the whole tree once. The transient store and expiry by `ttl` are not logged.
    /// Option `timeout: seconds`: for the requests before the body, and again for those after it.
    /// Errors: that of `body`, which takes precedence; `assert.always`, with `key`, `index`, `transaction` and `value`
    /// in the context; `agency.compacted` if the agency has dropped some of the entries; as for `get`; errors of
    /// `predicate`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 1);
    /// let buy = || agency::update("Shop/stock", |stock| max(stock - 1, 0));
    /// agency::always("Shop/stock", |stock| stock >= 0, || task::all([buy, buy]));
    /// ```
    fn always(
        ctx: &Call,
        run: &Run,
        agency: &mut AgencyClient,
        path: &str,
        predicate: FnPtr,
        body: FnPtr,
        options: CallOptions,
    ) -> Result<Dynamic> {
        let invariant = Invariant {
            ctx,
            run,
            path: &absolute_path(path),
            predicate: &predicate,
        };

        let (start, tree) = within_timeout(agency, &options, |agency| {
            agency.committed_tree().during("always", path)
        })?;
        let store = Store::from_value(Store::from_value(tree).read(&[invariant.path]));
        invariant.check(store.get(invariant.path), start, None)?;

        let result = body.call_within_context(ctx, ())?;

        let entries = within_timeout(agency, &options, |agency| {
            agency.committed_entries(start).during("always", path)
        })?;
        invariant.check_entries(store, &entries)?;
        Ok(result)
    }
}
