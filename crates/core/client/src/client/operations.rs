//! A method for each everyday operation.
//!
//! Paths are relative to `/arango` unless they begin with `/`. The methods that write refuse an empty key, and a
//! path that passes through an array. `paths` has the rules.
//!
//! Most methods are a single read or a single transaction. Those whose write depends on the current value, such as
//! `update` and `unique_id`, share the compare-and-swap loop in `swap_with_retries`. The parsers for transactions as
//! scripts write them are here as well.

use agencysh_model::{is_valid_key, paths};
use agencysh_store::path::index_of;
use agencysh_store::{Store, absolute_path, segments};
use serde_json::{Map, Value, json};

use super::checked_write::with_type_preconditions;
use super::error::bad_argument;
use super::kept_types::check_kept_types;
use super::paths::{check_root_spelling, has_index};
use super::retry::MIN_ATTEMPT_TIMEOUT;
use super::{AgencyClient, CheckedWrite, ClientError, Outcome, Result, RetryBudget, Transaction, finish};
use crate::http::Response;

pub(super) const WRONG_RESULT_COUNT: &str = "wrong number of results";

impl AgencyClient {
    /// Reads several paths in one request: one tree with all values found, at their full paths.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn read(&self, paths: &[&str]) -> Result<Value> {
        finish(self.read_with_budget(paths, &self.budget()))
    }

    pub(super) async fn read_with_budget(&self, paths: &[&str], budget: &RetryBudget<'_>) -> Result<Value> {
        self.json_tree_of(paths, &self.send_read(paths, budget).await?)
    }

    /// Parses the response to a read of these paths, and learns the addresses in it.
    pub(super) fn json_tree_of(&self, paths: &[&str], response: &Response) -> Result<Value> {
        self.learn_servers(paths, response);
        match response.json()? {
            Value::Array(mut trees) if trees.len() == 1 => Ok(trees.swap_remove(0)),
            _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
        }
    }

    /// Gets the unparsed response to a read, from the recorded snapshot, an agent, or else a coordinator.
    pub(super) async fn send_read(&self, paths: &[&str], budget: &RetryBudget<'_>) -> Result<Response> {
        let paths: Vec<String> = paths.iter().map(|path| absolute_path(path)).collect();
        if let Some(recorded) = &self.recorded {
            let tree = recorded.tree.root().clone();
            return Response::of_read(self.inner.endpoints.current(), tree, &paths);
        }
        match self.post_json(super::retry::READ_PATH, &[&paths], budget).await {
            Err(error @ ClientError::NotAnAgent { .. }) => self.read_at_coordinator(&paths, budget, error).await,
            response => response,
        }
    }

    /// The value at an absolute path.
    pub(super) async fn get_with_budget(&self, path: &str, budget: &RetryBudget<'_>) -> Result<Option<Value>> {
        Ok(value_at(self.read_with_budget(&[path], budget).await?, path))
    }

    /// The value at a path, which may be an element of an array; `None` if it does not exist.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn get(&self, path: &str) -> Result<Option<Value>> {
        Ok(value_at(self.find(&[path])?, &absolute_path(path)))
    }

    /// As [`Self::get`], for an absolute path that is to be written.
    fn get_to_change(&self, path: &str) -> Result<Option<Value>> {
        let tree = self.find(&[path])?;
        let is_array = |parent: &&str| {
            let node = segments(parent).try_fold(&tree, |node, key| node.get(key));
            node.is_some_and(Value::is_array)
        };
        if let Some(array) = paths::ancestors(path).find(is_array) {
            return Err(ClientError::PathThroughArray {
                path: path.to_owned(),
                array: array.to_owned(),
            });
        }
        Ok(value_at(tree, path))
    }

    /// Returns whether the key exists, even if its value is `null`, `{}` or `[]`.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn exists(&self, path: &str) -> Result<bool> {
        self.get(path).map(|value| value.is_some())
    }

    /// Replaces the value at a path; returns the log index.
    ///
    /// # Errors
    /// [`ClientError::OperationFailed`] for values with `/` in an object's key,
    /// [`ClientError::PathThroughArray`], and others.
    pub fn set(&self, path: &str, value: Value) -> Result<u64> {
        self.apply_operation(path, json!({"op": "set", "new": value}))
    }

    /// Deletes the value at a path, if there is one; returns the log index.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn remove(&self, path: &str) -> Result<u64> {
        self.apply_operation(path, json!({"op": "delete"}))
    }

    /// Adds `step` to the integer at a path and returns the new value; a missing key and null count as 0.
    ///
    /// This is a compare-and-swap that is retried after concurrent changes until the timeout, so no two clients get the
    /// same result. The agency's own operator, [`Transaction::increment`], does not report the value.
    ///
    /// # Errors
    /// [`ClientError::NotAnInteger`] if the value is not an integer, in which case nothing is written.
    /// [`ClientError::CasExhausted`] if other writers keep changing it.
    pub fn increment(&self, path: &str, step: i64) -> Result<i64> {
        self.update_counter(path, |current| {
            let old = match current {
                None | Some(Value::Null) => 0,
                Some(value) => value.as_i64()?,
            };
            let new = old.checked_add(step)?;
            Some(CounterUpdate { result: new, new })
        })
    }

    /// Appends to the array at a path; returns the log index.
    ///
    /// # Errors
    /// [`ClientError::NotAnArray`] for another value than an array or null, and as for [`Self::set`].
    pub fn push(&self, path: &str, value: Value) -> Result<u64> {
        self.apply_operation(path, json!({"op": "push", "new": value}))
    }

    /// Removes the last element of the array at a path, and returns it; `None` if the array is empty or missing.
    ///
    /// # Errors
    /// [`ClientError::BadArgument`] for another value, and [`ClientError::CasExhausted`] if others keep changing it.
    pub fn pop(&self, path: &str) -> Result<Option<Value>> {
        self.take_element(path, "pop", <[Value]>::last)
    }

    /// Inserts at the front of the array at a path; returns the log index.
    ///
    /// # Errors
    /// [`ClientError::NotAnArray`] for another value than an array or null, and as for [`Self::set`].
    pub fn prepend(&self, path: &str, value: Value) -> Result<u64> {
        self.apply_operation(path, json!({"op": "prepend", "new": value}))
    }

    /// Removes the first element of the array at a path, and returns it; `None` if the array is empty or missing.
    ///
    /// # Errors
    /// [`ClientError::BadArgument`] for another value, and [`ClientError::CasExhausted`] if others keep changing it.
    pub fn shift(&self, path: &str) -> Result<Option<Value>> {
        self.take_element(path, "shift", <[Value]>::first)
    }

    /// Applies an operator that removes the element that `choose` finds. The agency does not report the element, so it
    /// is read first, and the array must not change in between.
    fn take_element(
        &self,
        path: &str,
        operator: &str,
        choose: fn(&[Value]) -> Option<&Value>,
    ) -> Result<Option<Value>> {
        self.check_writable()?;
        self.swap_with_retries(path, |current| match current {
            Some(Value::Array(elements)) if !elements.is_empty() => {
                let removal = Transaction::new().operation(absolute_path(path), json!({ "op": operator }));
                Ok((choose(elements).cloned(), Some(removal)))
            }
            None | Some(Value::Null | Value::Array(_)) => Ok((None, None)),
            Some(_) => Err(bad_argument(format!(
                "{operator} needs an array, and the value of '{path}' is not one"
            ))),
        })
    }

    /// Removes all elements that equal `element` from the array at a path; returns the log index.
    ///
    /// # Errors
    /// [`ClientError::NotAnArray`] for another value than an array or null, and as for [`Self::set`].
    pub fn erase(&self, path: &str, element: Value) -> Result<u64> {
        self.apply_operation(path, json!({"op": "erase", "val": element}))
    }

    /// Replaces all elements that equal `old_element` in the array at a path; returns the log index.
    ///
    /// # Errors
    /// [`ClientError::NotAnArray`] for another value than an array or null, and as for [`Self::set`].
    pub fn replace(&self, path: &str, old_element: Value, new_element: Value) -> Result<u64> {
        self.apply_operation(path, json!({"op": "replace", "val": old_element, "new": new_element}))
    }

    /// Sets `new` if the current value equals `old`, and returns whether it did.
    ///
    /// `None` and null both stand for no value: as `old` they match a missing key or null, and as `new` they remove the
    /// key.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn cas(&self, path: &str, old: Option<Value>, new: Option<Value>) -> Result<bool> {
        let path = &Self::writable_path(path)?;
        let old = old.filter(|old| !old.is_null());
        let change = match new {
            None | Some(Value::Null) => Transaction::new().delete(path),
            Some(new) => assignment(path, &new),
        };
        let budget = self.budget();
        if old.is_some() {
            let is_swapped = self.swap(path, old.as_ref(), change)?;
            // To the agency, an element of an array is missing, so false would not mean that it has another value.
            if !is_swapped && has_index(path) {
                self.with_remaining_time(&budget).get_to_change(path)?;
            }
            return Ok(is_swapped);
        }

        let creation = with_type_preconditions(&change.clone().when_missing(path), &Store::default());
        if self.apply(path, creation)?.is_some() {
            return Ok(true);
        }

        // No precondition holds for both a missing key and null, so look whether the key that exists is null.
        self.with_remaining_time(&budget)
            .swap_with_retries(path, |current| match current {
                None | Some(Value::Null) => Ok((true, Some(change.clone()))),
                Some(_) => Ok((false, None)),
            })
    }

    /// Applies `change` if the key is exactly as [`Self::get`] has returned it in `old`.
    fn swap(&self, path: &str, old: Option<&Value>, change: Transaction) -> Result<bool> {
        let condition = match old {
            // The parents of a key that exists are maps, but those of a missing one may be anything.
            None => {
                let result = self.write_checked(&change.when_missing(path))?;
                return Ok(matches!(result, CheckedWrite::Applied { .. }));
            }
            // Agents treat a missing key as an empty object.
            Some(old) if *old == json!({}) => json!({"old": {}, "oldEmpty": false}),
            Some(old) => json!({"old": old}),
        };
        Ok(self.apply(path, change.when(path, condition))?.is_some())
    }

    /// Returns a client with the time that is left of a budget, but at least enough for an agent that responds.
    pub(super) fn with_remaining_time(&self, budget: &RetryBudget<'_>) -> Self {
        let min_timeout = MIN_ATTEMPT_TIMEOUT.min(self.timeout());
        self.clone().with_timeout(budget.remaining().max(min_timeout))
    }

    /// Reads a value, computes a new one with `change` and sets it; retries after concurrent changes until the timeout.
    ///
    /// `change` gets `None` if the key does not exist; nothing is written when it returns `None`.
    /// Returns the value afterwards.
    ///
    /// # Errors
    /// Returns any error from `change`, or [`ClientError::CasExhausted`] if other writers keep changing the value.
    /// [`ClientError::TypeChanged`] if an array or a map would get another type, also inside the value.
    pub fn update<E: From<ClientError>>(
        &self,
        path: &str,
        mut change: impl FnMut(Option<&Value>) -> Result<Option<Value>, E>,
    ) -> Result<Option<Value>, E> {
        self.swap_with_retries(path, |old| {
            let new = change(old)?;
            if let Some((old, new)) = old.zip(new.as_ref()) {
                check_kept_types(&absolute_path(path), old, new)?;
            }
            let edits = new
                .as_ref()
                .map(|new| add_edits(Transaction::new(), &absolute_path(path), old, new));
            let write = edits.transpose()?.filter(|edits| !edits.is_empty());
            let value_afterwards = new.or_else(|| old.cloned());
            Ok((value_afterwards, write))
        })
    }

    /// Reads the value at `path`, and writes a change on the condition that the value is still the same. Starts over
    /// after a conflict, until the timeout.
    ///
    /// `compute` is called with the current value in each attempt. It returns the result for the caller, and the change
    /// to write, or `None` to finish without writing.
    fn swap_with_retries<T, E: From<ClientError>>(
        &self,
        path: &str,
        mut compute: impl FnMut(Option<&Value>) -> Result<(T, Option<Transaction>), E>,
    ) -> Result<T, E> {
        let path = Self::writable_path(path)?;
        let budget = self.budget();

        let mut tries = 0;
        let mut last = None;
        loop {
            let have_conflicts_taken_most = tries > 0 && budget.elapsed() > budget.remaining();
            last = match self.with_remaining_time(&budget).get_to_change(&path) {
                Err(ClientError::Timeout { .. }) if have_conflicts_taken_most => {
                    return Err(ClientError::CasExhausted { path, tries, last }.into());
                }
                read => read?,
            };
            let (result, change) = compute(last.as_ref())?;
            let Some(change) = change else { return Ok(result) };
            match self.with_remaining_time(&budget).swap(&path, last.as_ref(), change) {
                Ok(true) => return Ok(result),
                Ok(false) => {}
                Err(ClientError::Timeout { .. }) if have_conflicts_taken_most => {
                    return Err(ClientError::CasExhausted { path, tries, last }.into());
                }
                // The write that the timeout has cut short is not the reason why the time is up.
                Err(ClientError::UnknownOutcome { client_ids, source })
                    if have_conflicts_taken_most && matches!(*source, ClientError::Timeout { .. }) =>
                {
                    let source = Box::new(ClientError::CasExhausted { path, tries, last });
                    return Err(ClientError::UnknownOutcome { client_ids, source }.into());
                }
                Err(error) => return Err(error.into()),
            }

            tries += 1;
            if !finish(budget.backoff()).map_err(ClientError::from)? {
                return Err(ClientError::CasExhausted { path, tries, last }.into());
            }
            crate::log::agency(self.control(), || "retrying an update after a conflict".to_owned());
        }
    }

    /// Applies one operator; returns the log index.
    fn apply_operation(&self, path: &str, operation: Value) -> Result<u64> {
        let path = Self::writable_path(path)?;
        match self.write_checked(&Transaction::new().operation(&path, operation))? {
            CheckedWrite::Applied { index } => Ok(index),
            CheckedWrite::PreconditionFailed { .. } => Err(ClientError::OperationFailed { path }),
        }
    }

    /// Applies a transaction on `path`; returns its log index, or `None` if the precondition failed.
    pub(super) fn apply(&self, path: &str, transaction: Transaction) -> Result<Option<u64>> {
        match self.write(&[transaction])?.outcome(0) {
            Outcome::Applied { index } => Ok(Some(index)),
            Outcome::PreconditionFailed => Ok(None),
            Outcome::Forbidden => Err(ClientError::Forbidden { path: path.to_owned() }),
            Outcome::OperationFailed => Err(ClientError::OperationFailed { path: path.to_owned() }),
        }
    }

    /// Parses a transaction as scripts write it; makes its paths absolute.
    ///
    /// # Errors
    /// [`ClientError::BadArgument`] for anything but `[operations, preconditions?, id?]`, and for two spellings of
    /// one key.
    pub fn parse_transaction(element: &Value) -> Result<Transaction> {
        let parts = match element {
            Value::Array(parts) if matches!(parts.len(), 1..=3) => parts,
            _ => return Err(invalid_transaction("it must be an array with one to three elements")),
        };

        let operations = parse_path_map(parts.first(), "operations")?;
        let preconditions = parse_path_map(parts.get(1), "preconditions")?;
        if operations.is_empty() {
            return Err(invalid_transaction("operations must not be empty"));
        }

        let transaction = Transaction::from_parts(operations, preconditions);
        match parts.get(2) {
            None => Ok(transaction),
            Some(Value::String(id)) => Ok(transaction.with_client_id(id)),
            Some(_) => Err(invalid_transaction("the client id must be a string")),
        }
    }

    /// Parses an item of [`AgencyClient::transact`] as scripts write it; makes its paths absolute.
    ///
    /// # Errors
    /// [`ClientError::BadArgument`] for anything but a list of paths or a transaction.
    pub fn parse_transact_request_item(element: &Value) -> Result<Value> {
        if let Some(paths) = parse_path_list(element) {
            return Ok(paths.into());
        }

        let transaction = Self::parse_transaction(element)?;
        let mut item = vec![json!(transaction.operations()), json!(transaction.preconditions())];
        item.extend(transaction.client_id().map(Value::from));
        Ok(Value::Array(item))
    }

    /// Reserves `count` consecutive ids that are unique in the deployment; returns the first, never 0.
    ///
    /// # Errors
    /// [`ClientError::BadArgument`] if `count` is 0, [`ClientError::NotAnInteger`] if the agency's counter is invalid,
    /// and [`ClientError::CasExhausted`] if other writers keep changing the counter.
    pub fn unique_id(&self, count: u32) -> Result<u64> {
        if count == 0 {
            return Err(bad_argument("the number of ids must be at least 1"));
        }
        self.update_counter(paths::LATEST_ID, |current| {
            let next = match current {
                None | Some(Value::Null) => 1,
                Some(number) => number.as_u64()?.max(1),
            };
            Some(CounterUpdate {
                result: next,
                new: next.checked_add(count.into())?,
            })
        })
    }

    /// Replaces a number by compare-and-swap. `step` returns the result of the call and the new value, or `None` if the
    /// current value is not an integer or the new one would overflow.
    fn update_counter<N: Into<Value>>(
        &self,
        path: &str,
        step: impl Fn(Option<&Value>) -> Option<CounterUpdate<N>>,
    ) -> Result<N> {
        self.swap_with_retries(path, |current| match step(current) {
            Some(CounterUpdate { result, new }) => Ok((result, Some(assignment(path, &new.into())))),
            None => Err(ClientError::NotAnInteger {
                path: absolute_path(path),
            }),
        })
    }
}

/// One change of a number in the agency.
struct CounterUpdate<N> {
    /// The number to return to the caller.
    result: N,
    /// The number to store.
    new: N,
}

fn assignment(path: &str, value: &Value) -> Transaction {
    Transaction::new().set(absolute_path(path), value)
}

/// Adds the operations that turn `old` into `new`. An object is edited member by member: a read omits its hidden keys,
/// which begin with a dot, so replacing it as a whole would delete them.
fn add_edits(mut edits: Transaction, path: &str, old: Option<&Value>, new: &Value) -> Result<Transaction> {
    let (old, new) = match (old, new) {
        (Some(old), new) if old == new => return Ok(edits),
        (Some(Value::Object(old)), Value::Object(new)) => (old, new),
        _ => return Ok(edits.set(path, new)),
    };

    for key in old.keys().filter(|key| !new.contains_key(*key)).chain(new.keys()) {
        if old.get(key) == new.get(key) {
            continue;
        }
        if !is_valid_key(key) {
            return Err(bad_argument(format!(
                "no path leads to the key '{key}' of '{path}', so it cannot be updated; set the map as a whole"
            )));
        }

        let member = format!("{path}/{key}");
        edits = match new.get(key) {
            Some(value) => add_edits(edits, &member, old.get(key), value)?,
            None => edits.delete(member),
        };
    }
    Ok(edits)
}

fn invalid_transaction(reason: &str) -> ClientError {
    ClientError::BadArgument {
        reason: format!("a transaction is [operations, preconditions?, client id?]: {reason}"),
    }
}

/// Parses the operations or the preconditions of a transaction; makes their paths absolute.
fn parse_path_map(part: Option<&Value>, name: &str) -> Result<Map<String, Value>> {
    match part {
        None => Ok(Map::new()),
        Some(Value::Object(members)) => {
            let mut parsed = Map::new();
            for (path, value) in members {
                check_root_spelling(path)?;
                let absolute = absolute_path(path);
                if parsed.contains_key(&absolute) {
                    return Err(bad_argument(format!(
                        "the {name} of a transaction have two entries for '{absolute}', and one would be lost: \
                         join them, or leave one out"
                    )));
                }
                parsed.insert(absolute, value.clone());
            }
            Ok(parsed)
        }
        Some(_) => Err(invalid_transaction(&format!("{name} must be a map"))),
    }
}

/// Parses a non-empty array of strings; makes them absolute paths.
fn parse_path_list(element: &Value) -> Option<Vec<String>> {
    let paths = element.as_array()?;
    if paths.is_empty() {
        return None;
    }
    paths.iter().map(|path| path.as_str().map(absolute_path)).collect()
}

/// The value at an absolute path of a tree.
fn value_at(mut tree: Value, path: &str) -> Option<Value> {
    let node = segments(path).try_fold(&mut tree, |node, key| match node {
        Value::Array(elements) => elements.get_mut(index_of(key)?),
        other => other.get_mut(key),
    });
    node.map(Value::take)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Spec: R4
    #[test]
    fn the_existing_prefix_of_a_missing_path_is_no_value() {
        assert_eq!(value_at(json!({"a": {"b": {}}}), "/a/b/c"), None);
        assert_eq!(value_at(json!({"a": {"b": 1}}), "/a/b"), Some(json!(1)));
        assert_eq!(value_at(json!({"a": {}}), "/a"), Some(json!({})));
        assert_eq!(value_at(json!([1]), "/"), Some(json!([1])));
    }
}
