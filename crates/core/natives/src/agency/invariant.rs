//! Checks every state that a value has had, by replaying the agency's log.

use agencysh_client::{AgencyClient, PollEntry, json_excerpt};
use agencysh_dump::is_secret_path;
use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::{ExitRequest, abort};
use agencysh_runtime::tree::script_value;
use agencysh_runtime::tree_pattern::TreePattern;
use agencysh_store::{Object, Store, Value, absolute_path, overlap};

use super::reading::{WITH_HIDDEN_KEYS, remember_if_secret};
use super::{During, to_int, within_timeout};
use crate::errors::caught::CaughtError;
use crate::errors::unused_function;
use crate::kinds;
use crate::system::wait::without_values;

/// A predicate that has to hold for the values that match an absolute pattern.
struct Invariant<'a> {
    ctx: &'a Call<'a>,
    run: &'a Run,
    path: &'a str,
    pattern: TreePattern<'a>,
    predicate: &'a FnPtr,
    /// The part of the tree that has the matches, as of the last entry that was checked.
    store: Store,
    /// Whether the predicate has been called.
    has_checked: bool,
}

/// The place of a state in the log.
#[derive(Clone, Copy)]
struct Moment<'a> {
    index: u64,
    /// The transaction of that entry; `None` for the state at the start.
    transaction: Option<&'a Value>,
}

impl Invariant<'_> {
    /// Checks the values that differ from those in the tree `before`, or else all of them.
    fn check_changes(&mut self, before: Option<&Value>, moment: Moment<'_>) -> Result<()> {
        let after = self.store.root();
        let mut has_checked = false;
        self.pattern.visit_changes(self.run, before, after, |path, value| {
            has_checked = true;
            self.check(path, Some(value), moment)
        })?;

        // A path names its value even if that is missing, whereas a pattern stands only for its matches.
        let is_missing = !self.pattern.has_wildcard() && after.at(self.path).is_none();
        if is_missing && before.is_none_or(|before| before.at(self.path).is_some()) {
            has_checked = true;
            self.check(self.path, None, moment)?;
        }
        self.has_checked |= has_checked;
        Ok(())
    }

    fn check(&self, path: &str, value: Option<&Value>, moment: Moment<'_>) -> Result<()> {
        let argument = value.map_or(Ok(Dynamic::UNIT), |value| script_value(self.run, value))?;
        remember_if_secret(path, &argument);
        let call = || self.predicate.call_within_context::<Dynamic>(self.ctx, (argument,));
        let Some(verdict) = self.run.control.without_requests(call) else {
            let message = "the predicate of always cannot send a request: it runs after the body, and would see only \
                           the final state; give always a path that has all the values that the predicate needs";
            return Err(NativeError::bad_parameter(message).with_context("mistake", true));
        };
        // The predicate may assert something about its argument, which has no name there.
        let verdict = verdict.map_err(|error| match NativeError::from(error) {
            error if is_secret_path(path) => without_values(error),
            error => error,
        });

        match verdict?.as_bool() {
            Ok(true) => Ok(()),
            Ok(false) => Err(violation(path, value, moment)),
            Err(type_name) => bail!("the predicate must return a boolean, not {type_name}"),
        }
    }

    /// Applies entries to the tree, and checks each change of a value.
    fn check_entries(&mut self, entries: &[PollEntry<Value>]) -> Result<()> {
        let scope = self.pattern.enclosing_map();
        for entry in entries {
            self.run.control.check()?;
            let before = self.store.root().clone();
            let relevant = operations_on(&scope, entry);
            if relevant.is_none_or(|operations| self.store.apply(&operations).is_err()) {
                let message = format!("cannot apply the log entry {} to '{scope}'", entry.index);
                return Err(NativeError::plain(kinds::AGENCY_BAD_RESPONSE, message));
            }

            let moment = Moment {
                index: entry.index,
                transaction: Some(&entry.operations),
            };
            self.check_changes(Some(&before), moment)?;
        }
        Ok(())
    }

    fn require_match(&self) -> Result<()> {
        if self.has_checked {
            return Ok(());
        }
        let message = format!("the pattern '{}' has never matched, so nothing was checked", self.path);
        let error = NativeError::plain(kinds::AGENCY_NO_MATCH, message);
        Err(error
            .with_context("key", self.path.to_owned())
            .with_context("mistake", true))
    }
}

fn operations_on(scope: &str, entry: &PollEntry<Value>) -> Option<Object> {
    let mut relevant = Object::new();
    for (path, operation) in entry.operations.as_object()?.iter() {
        if overlap(scope, path) {
            relevant.insert(path.clone(), operation.clone());
        }
    }
    Some(relevant)
}

fn violation(path: &str, value: Option<&Value>, Moment { index, transaction }: Moment<'_>) -> NativeError {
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
        kinds::ASSERT_ALWAYS,
        format!("the predicate fails for '{path}' = {shown} {when}"),
    )
    .with_context("key", path.to_owned())
    .with_context("index", to_int(index))
    .with_context("transaction", transaction.map_or(Dynamic::UNIT, from_json))
    .with_context("value", value.map_or(Dynamic::UNIT, from_json))
}

/// Returns the error for a body that has ended with `error`. A skip and `exit(0)` are no failures, so they must not
/// hide a violation that has happened before.
fn after_early_end(ctx: &Call, run: &Run, error: NativeError, check_log: impl FnOnce() -> Result<()>) -> NativeError {
    let exit = run.extension::<ExitRequest>();
    if exit.exit_code() == Some(0) {
        let checked = exit.postponed(true, check_log).map_err(CaughtError::catch);
        return match checked {
            Err(Ok(failure)) => abort(ctx, &failure.kind(), &failure.message()).into(),
            _ => error,
        };
    }

    match CaughtError::catch(error) {
        Ok(skip) if skip.kind() == kinds::TEST_SKIPPED => check_log().err().unwrap_or_else(|| skip.into()),
        Ok(failure) => failure.into(),
        Err(uncatchable) => uncatchable,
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
    /// `predicate` receives the value as from `get`, and returns a boolean. It is called for the value at the start,
    /// and after the body for each change in the agency's log. So it sees a state that has lasted for a single entry,
    /// whoever has written it, and it cannot send requests. If it fails at the start, the body is not called.
    /// The path may be a pattern as for `select`. The predicate then gets each match, and no `()` for a removed one.
    /// This needs an agent, and downloads the whole tree once. The transient store and expiry by `ttl` are not logged.
    /// Option `timeout: seconds`: for the requests before the body, and again for those after it.
    /// Errors: that of `body`, which takes precedence unless it is a skip or `exit(0)`; `assert.always`, with `key`,
    /// `index`, `transaction` and `value` in the context; `agency.no_match` for a pattern that has never matched;
    /// `test.unused_predicate` if `body` returns a function; `argument.invalid` (10) for a request in `predicate`;
    /// `agency.compacted` if the agency has dropped some of the entries; as for `get`; errors of `predicate`.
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
        let absolute = absolute_path(path);
        let pattern = TreePattern::parse(&absolute)?;
        let (start, tree) = within_timeout(agency, &options, |agency| {
            agency.committed_tree().during("always", path)
        })?;
        let part = Store::from_value(tree).read(&[&pattern.enclosing_map(), WITH_HIDDEN_KEYS]);
        let mut invariant = Invariant {
            ctx,
            run,
            path: &absolute,
            pattern,
            predicate: &predicate,
            store: Store::from_value(part),
            has_checked: false,
        };
        let first = Moment {
            index: start,
            transaction: None,
        };
        invariant.check_changes(None, first)?;

        let result = body.call_within_context::<Dynamic>(ctx, ());

        let mut check_log = || {
            let entries = within_timeout(agency, &options, |agency| {
                agency.committed_entries(start).during("always", path)
            })?;
            invariant.check_entries(&entries)
        };
        let result = match result {
            Ok(result) => unused_function::checked("the body of always", result)?,
            Err(error) => return Err(after_early_end(ctx, run, error.into(), check_log)),
        };
        check_log()?;
        invariant.require_match()?;
        Ok(result)
    }
}
