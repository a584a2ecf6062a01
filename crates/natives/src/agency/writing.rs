//! Functions that write to the agency.

use agencysh_client::{AgencyClient, Transaction};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use serde_json::{Value, json};

use super::{call_with, strings, to_int};

fn parse_transactions(transactions: &Array) -> Result<Vec<Transaction>> {
    ensure!(!transactions.is_empty(), "there must be at least one transaction");
    let parse = |one| Ok(AgencyClient::parse_transaction(&to_json(one)?)?);
    transactions.iter().map(parse).collect()
}

/// Parses reads and writes for `transact` and `transient`.
fn parse_items(items: &Array) -> Result<Vec<Value>> {
    ensure!(!items.is_empty(), "there must be at least one item");
    items
        .iter()
        .map(|item| Ok(AgencyClient::parse_transact_request_item(&to_json(item)?)?))
        .collect()
}

#[natives("agency")]
pub mod natives {
    /// Sends write transactions and returns the result of each.
    ///
    /// `agency.write(transactions: array) -> map`
    ///
    /// Each transaction is `[operations, preconditions?, client id?]`; client ids are generated if absent and must be
    /// unique if given. Returns `code` (200; 412 when a precondition failed), `applied` (whether all were), `results`
    /// (a log index for each, 0 if not applied) and `client_ids`.
    /// Errors: `argument.invalid` (10), `agency.unknown_outcome` (2003), and as for `get`.
    /// arangosh equivalent: `/_api/agency/write`, `writeTransaction`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// let response = a.write([[#{ "Test/write": #{ "op": "set", "new": 7 } }, #{ "Test/write": #{ oldEmpty: true } }]]);
    /// assert(response.applied && response.results[0] > 0);
    /// assert_eq(a.write([[#{ "Test/write": 8 }, #{ "Test/write": 9 }]]).code, 412);
    /// ```
    fn write(agency: &mut AgencyClient, transactions: Array) -> Result<Dynamic> {
        let outcome = agency.write(&parse_transactions(&transactions)?)?;
        Ok(from_json(json!({
            "code": outcome.status,
            "applied": outcome.all_applied(),
            "results": outcome.results,
            "client_ids": outcome.client_ids,
        })))
    }

    /// Returns what transactions would change now, without writing them.
    ///
    /// `agency.preview(transactions: array) -> map`
    ///
    /// `transactions` are as for `write`. Returns a tree of `applied` (a boolean for each), `failed` (the paths of
    /// failed preconditions), `rejected` (the reasons of other failures) and `changes`: maps of `path`, `before` and
    /// `after`, sorted by path; one of the values is missing where there is none. `lost` has the paths of data that
    /// would be lost and that no `old` states; `guarded` is the first transaction with preconditions for the values
    /// that it replaces; `undo` is a transaction, or `()` without changes.
    /// Errors: `argument.invalid` (10), and as for `get`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/preview", 7);
    /// let found = a.preview([[#{ "Test/preview": #{ "op": "increment" } }, #{ "Test/preview": 7 }]]);
    /// assert_eq(found.applied, [true]);
    /// assert_eq(found.changes, [#{ path: "/arango/Test/preview", before: 7, after: 8 }]);
    /// assert_eq(a.get("Test/preview"), 7);
    /// ```
    fn preview(agency: &mut AgencyClient, transactions: Array) -> Result<Dynamic> {
        let preview = agency.preview(&parse_transactions(&transactions)?)?;
        Ok(to_tree(&json!(preview).into()))
    }

    /// Runs reads and writes in one request on the leader's latest state.
    ///
    /// `agency.transact(items: array) -> map`
    ///
    /// Each item is an array of paths, or a transaction as for `write`. Returns `code` and `results`, one per item: a
    /// tree, a log index, or the values that made a precondition fail.
    /// Errors: as for `write`.
    /// arangosh equivalent: `/_api/agency/transact`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/transact", 6);
    /// let response = a.transact([[#{ "Test/transact": #{ "op": "increment" } }], ["Test/transact"]]);
    /// assert_eq(response.results[1].arango.Test.transact, 7);
    /// ```
    fn transact(agency: &mut AgencyClient, items: Array) -> Result<Map> {
        let (code, results) = agency.transact(&parse_items(&items)?)?;
        let results: Array = results.into_iter().map(from_json).collect();
        Ok(map_of([("code", i64::from(code).into()), ("results", results.into())]))
    }

    /// Runs reads and writes on the leader's transient store, which is lost when the leader changes.
    ///
    /// `agency.transient(items: array) -> array`
    ///
    /// Items are those of `transact`. Returns a boolean for each write and a tree for each read.
    /// Errors: as for `get`.
    /// arangosh equivalent: `/_api/agency/transient`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// let response = a.transient([[#{ "/Test/transient": 1 }], ["/Test/transient"]]);
    /// assert_eq(response[0], true);
    /// assert_eq(response[1].Test.transient, 1);
    /// ```
    fn transient(agency: &mut AgencyClient, items: Array) -> Result<Dynamic> {
        Ok(from_json(agency.transient(&parse_items(&items)?)?.into()))
    }

    /// Sets the value at a path and returns the log index.
    ///
    /// `agency.set(path: string, value: any) -> integer`
    ///
    /// A path begins below `/arango`, or with a leading `/` at the root, as for `get`.
    /// Errors: `agency.forbidden` (11), `agency.operation_failed` (10), `agency.unknown_outcome` (2003), and as for
    /// `get`.
    /// arangosh equivalent: `agencyMgr.set`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/set", #{ a: [1, "x"] });
    /// assert_eq(a.get("Test/set/a"), [1, "x"]);
    /// ```
    fn set(agency: &mut AgencyClient, path: &str, value: Dynamic) -> Result<INT> {
        Ok(to_int(agency.set(path, to_json(&value)?)?))
    }

    /// Removes the value at a path, if any, and returns the log index.
    ///
    /// `agency.remove(path: string) -> integer`
    ///
    /// The path is as for `get`.
    /// Errors: as for `set`.
    /// arangosh equivalent: `agencyMgr.remove`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/remove", 1);
    /// a.remove("Test/remove");
    /// assert(!a.exists("Test/remove"));
    /// ```
    fn remove(agency: &mut AgencyClient, path: &str) -> Result<INT> {
        Ok(to_int(agency.remove(path)?))
    }

    /// Increments the number at a path and returns the log index; any other value counts as 0.
    ///
    /// `agency.increment(path: string, step?: integer) -> integer`
    ///
    /// The path is as for `get`. `step` defaults to 1 and may be negative.
    /// Errors: as for `set`.
    /// arangosh equivalent: `agencyMgr.increaseVersion`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/increment", 1);
    /// a.increment("Test/increment");
    /// a.increment("Test/increment", -5);
    /// assert_eq(a.get("Test/increment"), -3);
    /// ```
    fn increment(agency: &mut AgencyClient, path: &str, step: Option<INT>) -> Result<INT> {
        Ok(to_int(agency.increment(path, step.unwrap_or(1))?))
    }

    /// Appends a value to the array at a path and returns the log index.
    ///
    /// `agency.push(path: string, value: any) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `push`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/push", [1]);
    /// a.push("Test/push", 2);
    /// assert_eq(a.get("Test/push"), [1, 2]);
    /// ```
    fn push(agency: &mut AgencyClient, path: &str, value: Dynamic) -> Result<INT> {
        Ok(to_int(agency.push(path, to_json(&value)?)?))
    }

    /// Removes the last element of the array at a path and returns the log index.
    ///
    /// `agency.pop(path: string) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `pop`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/pop", [1, 2]);
    /// a.pop("Test/pop");
    /// assert_eq(a.get("Test/pop"), [1]);
    /// ```
    fn pop(agency: &mut AgencyClient, path: &str) -> Result<INT> {
        Ok(to_int(agency.pop(path)?))
    }

    /// Inserts a value at the front of the array at a path and returns the log index.
    ///
    /// `agency.prepend(path: string, value: any) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `prepend`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/prepend", [1]);
    /// a.prepend("Test/prepend", 0);
    /// assert_eq(a.get("Test/prepend"), [0, 1]);
    /// ```
    fn prepend(agency: &mut AgencyClient, path: &str, value: Dynamic) -> Result<INT> {
        Ok(to_int(agency.prepend(path, to_json(&value)?)?))
    }

    /// Removes the first element of the array at a path and returns the log index.
    ///
    /// `agency.shift(path: string) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `shift`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/shift", [1, 2]);
    /// a.shift("Test/shift");
    /// assert_eq(a.get("Test/shift"), [2]);
    /// ```
    fn shift(agency: &mut AgencyClient, path: &str) -> Result<INT> {
        Ok(to_int(agency.shift(path)?))
    }

    /// Removes all elements that equal a value from the array at a path and returns the log index.
    ///
    /// `agency.erase(path: string, value: any) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `erase`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/erase", [1, 2, 1]);
    /// a.erase("Test/erase", 1);
    /// assert_eq(a.get("Test/erase"), [2]);
    /// ```
    fn erase(agency: &mut AgencyClient, path: &str, value: Dynamic) -> Result<INT> {
        Ok(to_int(agency.erase(path, to_json(&value)?)?))
    }

    /// Replaces all elements that equal `old` in the array at a path and returns the log index.
    ///
    /// `agency.replace(path: string, old: any, new_value: any) -> integer`
    ///
    /// Errors: as for `set`.
    /// arangosh equivalent: operator `replace`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/replace", [1, 2]);
    /// a.replace("Test/replace", 1, 5);
    /// assert_eq(a.get("Test/replace"), [5, 2]);
    /// ```
    fn replace(agency: &mut AgencyClient, path: &str, old: Dynamic, new_value: Dynamic) -> Result<INT> {
        Ok(to_int(agency.replace(path, to_json(&old)?, to_json(&new_value)?)?))
    }

    /// Compare-and-swap: sets a value if the current one equals `old`; returns false otherwise.
    ///
    /// `agency.cas(path: string, old: any, new_value: any) -> boolean`
    ///
    /// `old` is `()` when there must be no value.
    /// Errors: as for `set`.
    /// arangosh equivalent: `agencyMgr.casValue`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.remove("Test/cas");
    /// assert(a.cas("Test/cas", (), 1));
    /// assert(!a.cas("Test/cas", 5, 2));
    /// assert(a.cas("Test/cas", 1, 2));
    /// ```
    fn cas(agency: &mut AgencyClient, path: &str, old: Dynamic, new_value: Dynamic) -> Result<bool> {
        let old = if old.is_unit() { None } else { Some(to_json(&old)?) };
        Ok(agency.cas(path, old, to_json(&new_value)?)?)
    }

    /// Reads a value, computes a new one and writes it with compare-and-swap, with retries after a conflict.
    ///
    /// `agency.update(path: string, change: function) -> any`
    ///
    /// `change` receives the current value (`()` if there is none) and returns the new one; `()` writes nothing. Inside
    /// it use `agency::current()`, not the variable that `update` is called on. Returns the resulting value.
    /// Errors: `agency.cas_exhausted` (412) if other clients changed the value during each try until the timeout; as
    /// for `set`; errors of `change`.
    /// arangosh equivalent: `agencyMgr.casValue` in a loop.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// a.set("Test/update", 20);
    /// assert_eq(a.update("Test/update", |old| old + 1), 21);
    /// ```
    fn update(ctx: &Call, agency: &mut AgencyClient, path: &str, change: FnPtr) -> Result<Dynamic> {
        let value = agency.update(path, |old| match call_with(ctx, &change, old)? {
            new if new.is_unit() => Ok(None),
            new => to_json(&new).map(Some),
        })?;
        Ok(value.map_or(Dynamic::UNIT, from_json))
    }

    /// Reserves ids that are unique in this deployment and returns the first.
    ///
    /// `agency.unique_id(count?: integer) -> integer`
    ///
    /// `count` defaults to 1.
    /// Errors: `argument.invalid` (10), `agency.cas_exhausted` (412), `agency.type_error` (17), and as for `set`.
    /// arangosh equivalent: `agencyMgr.uniqId`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// let first = a.unique_id(10);
    /// assert(a.unique_id() >= first + 10);
    /// ```
    fn unique_id(agency: &mut AgencyClient, count: Option<INT>) -> Result<INT> {
        let max = u32::MAX.into();
        let count = integer_in_range(count.unwrap_or(1), 1, max, "the number of ids")?;
        Ok(to_int(agency.unique_id(count)?))
    }

    /// Returns the log indexes of transactions by client id, 0 for those that were not applied.
    ///
    /// `agency.inquire(ids: string | array) -> array`
    ///
    /// Errors: as for `get`.
    /// arangosh equivalent: `/_api/agency/inquire`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// let index = a.write([[#{ "Test/inquire": 1 }, #{}, "my-id"]]).results[0];
    /// assert_eq(a.inquire(["my-id", "other"]), [index, 0]);
    /// ```
    fn inquire(agency: &mut AgencyClient, ids: Dynamic) -> Result<Dynamic> {
        let ids: Vec<String> = strings(&ids, "each id")?.iter().map(ToString::to_string).collect();
        Ok(from_json(agency.inquire(&ids)?.into()))
    }

    /// Adds to the integer at a path atomically and returns the previous value; a missing value counts as 0.
    ///
    /// `agency.cas_add(path: string, delta: integer) -> integer`
    ///
    /// Errors: `agency.type_error` (17) for a value that is not a 64-bit integer, which stays unchanged;
    /// `agency.cas_exhausted` (412); as for `set`.
    /// arangosh equivalent: `agencyMgr.casValue`.
    ///
    /// ```rhai
    /// let a = agency::current();
    /// assert_eq(a.cas_add("Test/cas_add", 5), 0);
    /// assert_eq(a.cas_add("Test/cas_add", 1), 5);
    /// ```
    fn cas_add(agency: &mut AgencyClient, path: &str, delta: INT) -> Result<INT> {
        Ok(agency.cas_add(path, delta)?)
    }
}
