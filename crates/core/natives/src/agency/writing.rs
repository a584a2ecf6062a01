//! Functions that write to the agency.

use agencysh_client::{AgencyClient, Transaction};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use serde_json::{Value, json};

use super::{During, call_with, strings, to_int, within_timeout};

fn parse_transactions(transactions: &Array) -> Result<Vec<Transaction>> {
    ensure!(!transactions.is_empty(), "there must be at least one transaction");
    transactions
        .iter()
        .map(|transaction| Ok(AgencyClient::parse_transaction(&to_json(transaction)?)?))
        .collect()
}

/// Parses reads and writes for `transact` and `transient`.
fn parse_items(items: &Array) -> Result<Vec<Value>> {
    ensure!(!items.is_empty(), "there must be at least one item");
    items
        .iter()
        .map(|item| Ok(AgencyClient::parse_transact_request_item(&to_json(item)?)?))
        .collect()
}

/// Interprets what the callback of `update` has returned for the value `old`. `None` means that nothing is written.
///
/// If there is a value, `()` is an error: most likely the callback has changed its copy and forgotten to return it.
fn value_to_write(returned: &Dynamic, old: Option<&Value>) -> Result<Option<Value>> {
    if returned.is_unit() {
        if old.is_none_or(Value::is_null) {
            return Ok(None);
        }
        return Err(NativeError::bad_parameter(
            "the function has returned nothing, and it has only a copy of the value; end it with the new \
             value, as in |shop| { shop.coins = 5; shop }",
        ));
    }

    let new = to_json(returned)?;
    if old == Some(&new) {
        return Ok(None);
    }
    Ok(Some(new))
}

/// Option `timeout: seconds`: limits the call with all its retries; defaults to the client's timeout, usually 30.
#[natives("agency")]
pub mod natives {
    /// Sends write transactions; `applied` in the returned map is false if a precondition has failed.
    ///
    /// `agency.write(transactions: array, options?: map) -> map`
    ///
    /// The transactions are sent as they are given, whereas `state::update` refuses to overwrite a value of the wrong
    /// type.
    /// Each transaction is `[operations, preconditions?, client id?]`; client ids are generated if absent. Returns
    /// `code` (200; 412 when a precondition failed), `applied` (whether all were), `results`
    /// (a log index for each, 0 if not applied) and `client_ids`.
    /// Errors: `argument.invalid` (10), also for two spellings of one key; `agency.unknown_outcome` (2003), and as for
    /// `get`.
    /// arangosh equivalent: `agencyMgr.write`, `/_api/agency/write`, `writeTransaction`.
    ///
    /// ```rhai
    /// let operations = #{ "Shop/owner": #{ "op": "set", "new": "Ada" } };
    /// let preconditions = #{ "Shop/owner": #{ oldEmpty: true } };
    /// assert(agency::write([[operations, preconditions]]).applied);
    /// // now the precondition fails
    /// assert::equal(agency::write([[operations, preconditions]]).code, 412);
    /// ```
    fn write(agency: &mut AgencyClient, transactions: Array, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let outcome = agency
                .write(&parse_transactions(&transactions)?)
                .during("write", None)?;
            Ok(from_json(json!({
                "code": outcome.status,
                "applied": outcome.all_applied(),
                "results": outcome.results,
                "client_ids": outcome.client_ids,
            })))
        })
    }

    /// Returns what transactions would change now, without writing them.
    ///
    /// `agency.preview(transactions: array, options?: map) -> map`
    ///
    /// `transactions` are as for `write`. Returns a tree of `applied` (a boolean for each), `failed` (the paths of
    /// failed preconditions), `rejected` (the reasons of other failures) and `changes`: maps of `path`, `before` and
    /// `after`, sorted by path; `before` or `after` is omitted if there is no such value. `lost` has the paths of data
    /// that would be lost and that no `old` precondition covers; `guarded` is the first transaction with preconditions
    /// for the values that it replaces; `undo` is a transaction, or `()` without changes. `steps` has `guarded` and
    /// `undo` for each of the first 100 transactions, after those before it; both are `()` if its preconditions fail.
    /// Errors: `argument.invalid` (10), and as for `get`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 7);
    /// let preview = agency::preview([[#{ "Shop/stock": #{ "op": "increment" } }]]);
    /// assert::equal(preview.changes, [#{ path: "/arango/Shop/stock", before: 7, after: 8 }]);
    /// assert::equal(agency::get("Shop/stock"), 7);
    /// ```
    fn preview(agency: &mut AgencyClient, transactions: Array, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let preview = agency
                .preview(&parse_transactions(&transactions)?)
                .during("preview", None)?;
            Ok(to_tree(&json!(preview).into()))
        })
    }

    /// Runs reads and writes in one request on the leader's latest state.
    ///
    /// `agency.transact(items: array, options?: map) -> map`
    ///
    /// Each item is an array of paths, or a transaction as for `write`. Returns `code` and `results`, one per item: a
    /// tree, a log index, or the values that made a precondition fail. A write that returns a log index is committed,
    /// and so is everything that the items before it have read. Later reads may see writes of other clients that are
    /// never committed.
    /// Errors: `agency.forbidden` (11) for a write to `/.agency`, and as for `write`.
    /// arangosh equivalent: `agencyMgr.transact`, `/_api/agency/transact`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 6);
    /// let response = agency::transact([[#{ "Shop/stock": #{ "op": "increment" } }], ["Shop/stock"]]);
    /// assert::equal(response.results[1].arango.Shop.stock, 7);
    /// ```
    fn transact(agency: &mut AgencyClient, items: Array, options: CallOptions) -> Result<Map> {
        within_timeout(agency, &options, |agency| {
            let (code, results) = agency.transact(&parse_items(&items)?).during("transact", None)?;
            let results: Array = results.into_iter().map(from_json).collect();
            Ok(map_of([("code", i64::from(code).into()), ("results", results.into())]))
        })
    }

    /// Runs reads and writes on the leader's transient store, which is lost when the leader changes.
    ///
    /// `agency.transient(items: array, options?: map) -> array`
    ///
    /// Items are those of `transact`. Returns a boolean for each write and a tree for each read.
    /// Errors: `agency.unknown_outcome` (2003) if the response to a write is lost, and as for `get`.
    /// arangosh equivalent: `/_api/agency/transient`.
    ///
    /// ```rhai
    /// agency::transient([[#{ "/Shop/visitors": 3 }]]);
    /// assert::equal(agency::transient([["/Shop/visitors"]])[0].Shop.visitors, 3);
    /// ```
    fn transient(agency: &mut AgencyClient, items: Array, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let results = agency.transient(&parse_items(&items)?).during("transient", None)?;
            Ok(from_json(results.into()))
        })
    }

    /// Sets the value at a path and returns the log index.
    ///
    /// `agency.set(path: string, value: any, options?: map) -> integer`
    ///
    /// As for `get`, a path is relative to `/arango` unless it starts with `/`. A value never expires: the agency of
    /// ArangoDB 3.12 ignores a `ttl`.
    /// A map is replaced together with its hidden keys, which begin with a dot.
    /// Errors: `argument.invalid` (10) for a path with an empty key, such as "Shop/", or with `arango` in place of
    /// `/arango`; `agency.type_error` (17) for one that points into an array, such as "Shop/queue/0";
    /// `agency.forbidden` (11), `agency.operation_failed` (10), `agency.unknown_outcome` (2003), and as for `get`.
    /// arangosh equivalent: `agencyMgr.set`.
    ///
    /// ```rhai
    /// agency::set("Shop", #{ open: true, stock: 7 });
    /// assert::equal(agency::get("Shop/stock"), 7);
    /// ```
    fn set(agency: &mut AgencyClient, path: &str, value: Dynamic, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            Ok(to_int(agency.set(path, to_json(&value)?).during("set", path)?))
        })
    }

    /// Removes the value at a path, if any, and returns the log index.
    ///
    /// `agency.remove(path: string, options?: map) -> integer`
    ///
    /// The path is as for `get`.
    /// Errors: as for `set`.
    /// arangosh equivalent: `agencyMgr.remove`.
    ///
    /// ```rhai
    /// agency::set("Shop", #{ open: true, stock: 7 });
    /// agency::remove("Shop/stock");
    /// assert::equal(agency::get("Shop"), #{ open: true });
    /// ```
    fn remove(agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            Ok(to_int(agency.remove(path).during("remove", path)?))
        })
    }

    /// Adds to the integer at a path atomically, and returns the new value; a missing value or null counts as 0.
    ///
    /// `agency.increment(path: string, step?: integer, options?: map) -> integer`
    ///
    /// The path is as for `get`. `step` defaults to 1 and may be negative. This is a compare-and-swap that is repeated
    /// after a conflict, so no two clients get the same result.
    /// Errors: `agency.type_error` (17) for a value that is not a 64-bit integer, which stays unchanged;
    /// `agency.cas_exhausted` (412); as for `set`.
    /// arangosh equivalent: `agencyMgr.increaseVersion`; `agencyMgr.casValue`, which returns the former value.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 7);
    /// assert::equal(agency::increment("Shop/stock"), 8);
    /// assert::equal(agency::increment("Shop/stock", -5), 3);
    /// ```
    fn increment(agency: &mut AgencyClient, path: &str, step: Option<INT>, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            agency.increment(path, step.unwrap_or(1)).during("increment", path)
        })
    }

    /// Appends a value to the array at a path and returns the log index.
    ///
    /// `agency.push(path: string, value: any, options?: map) -> integer`
    ///
    /// Errors: `agency.type_error` (17) for a value that is neither an array nor null; as for `set`.
    /// arangosh equivalent: operator `push`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada"]);
    /// agency::push("Shop/queue", "Bob");
    /// assert::equal(agency::get("Shop/queue"), ["Ada", "Bob"]);
    /// ```
    fn push(agency: &mut AgencyClient, path: &str, value: Dynamic, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            Ok(to_int(agency.push(path, to_json(&value)?).during("push", path)?))
        })
    }

    /// Removes the last element of the array at a path and returns it; `()` if the array is empty or missing.
    ///
    /// `agency.pop(path: string, options?: map) -> any`
    ///
    /// This is a compare-and-swap of the array that is repeated after a conflict, so each element goes to one client.
    /// Errors: `argument.invalid` (10) for a value that is not an array; `agency.cas_exhausted` (412); as for `set`.
    /// arangosh equivalent: operator `pop`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada", "Bob"]);
    /// assert::equal(agency::pop("Shop/queue"), "Bob");
    /// assert::equal(agency::get("Shop/queue"), ["Ada"]);
    /// ```
    fn pop(agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            Ok(agency.pop(path).during("pop", path)?.map_or(Dynamic::UNIT, from_json))
        })
    }

    /// Inserts a value at the front of the array at a path and returns the log index.
    ///
    /// `agency.prepend(path: string, value: any, options?: map) -> integer`
    ///
    /// Errors: `agency.type_error` (17) for a value that is neither an array nor null; as for `set`.
    /// arangosh equivalent: operator `prepend`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada"]);
    /// agency::prepend("Shop/queue", "Bob");
    /// assert::equal(agency::get("Shop/queue"), ["Bob", "Ada"]);
    /// ```
    fn prepend(agency: &mut AgencyClient, path: &str, value: Dynamic, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            Ok(to_int(agency.prepend(path, to_json(&value)?).during("prepend", path)?))
        })
    }

    /// Removes the first element of the array at a path and returns it; `()` if the array is empty or missing.
    ///
    /// `agency.shift(path: string, options?: map) -> any`
    ///
    /// This is a compare-and-swap of the array that is repeated after a conflict, so each element goes to one client.
    /// Errors: `argument.invalid` (10) for a value that is not an array; `agency.cas_exhausted` (412); as for `set`.
    /// arangosh equivalent: operator `shift`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada", "Bob"]);
    /// assert::equal(agency::shift("Shop/queue"), "Ada");
    /// assert::equal(agency::get("Shop/queue"), ["Bob"]);
    /// ```
    fn shift(agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            Ok(agency
                .shift(path)
                .during("shift", path)?
                .map_or(Dynamic::UNIT, from_json))
        })
    }

    /// Removes all elements that equal a value from the array at a path and returns the log index.
    ///
    /// `agency.erase(path: string, value: any, options?: map) -> integer`
    ///
    /// Errors: `agency.type_error` (17) for a value that is neither an array nor null; as for `set`.
    /// arangosh equivalent: operator `erase`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada", "Bob", "Ada"]);
    /// agency::erase("Shop/queue", "Ada");
    /// assert::equal(agency::get("Shop/queue"), ["Bob"]);
    /// ```
    fn erase(agency: &mut AgencyClient, path: &str, value: Dynamic, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            Ok(to_int(agency.erase(path, to_json(&value)?).during("erase", path)?))
        })
    }

    /// Replaces all elements that equal `old` in the array at a path and returns the log index.
    ///
    /// `agency.replace(path: string, old: any, new_value: any, options?: map) -> integer`
    ///
    /// Errors: `agency.type_error` (17) for a value that is neither an array nor null; as for `set`.
    /// arangosh equivalent: operator `replace`.
    ///
    /// ```rhai
    /// agency::set("Shop/queue", ["Ada", "Bob"]);
    /// agency::replace("Shop/queue", "Ada", "Eve");
    /// assert::equal(agency::get("Shop/queue"), ["Eve", "Bob"]);
    /// ```
    fn replace(
        agency: &mut AgencyClient,
        path: &str,
        old: Dynamic,
        new_value: Dynamic,
        options: CallOptions,
    ) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            let old = to_json(&old)?;
            let new = to_json(&new_value)?;
            Ok(to_int(agency.replace(path, old, new).during("replace", path)?))
        })
    }

    /// Compare-and-swap: sets a value if the current one equals `old`; returns false otherwise.
    ///
    /// `agency.cas(path: string, old: any, new_value: any, options?: map) -> boolean`
    ///
    /// `()` means no value: as `old` it matches a missing key or null, and as `new_value` it removes the key.
    /// A map is replaced together with its hidden keys, which begin with a dot.
    /// Errors: as for `set`.
    ///
    /// ```rhai
    /// assert(agency::cas("Shop/owner", (), "Ada"));
    /// assert::equal(agency::cas("Shop/owner", "Bob", "Eve"), false);
    /// assert(agency::cas("Shop/owner", "Ada", ()));
    /// assert::equal(agency::exists("Shop/owner"), false);
    /// ```
    fn cas(
        agency: &mut AgencyClient,
        path: &str,
        old: Dynamic,
        new_value: Dynamic,
        options: CallOptions,
    ) -> Result<bool> {
        within_timeout(agency, &options, |agency| {
            let old = to_json(&old)?;
            let new = to_json(&new_value)?;
            agency.cas(path, Some(old), Some(new)).during("cas", path)
        })
    }

    /// Reads a value, computes a new one and writes it with compare-and-swap, with retries after a conflict.
    ///
    /// `agency.update(path: string, change: function, options?: map) -> any`
    ///
    /// `change` receives the current value (`()` if there is none) and returns the new one. To write nothing, it
    /// returns the value unchanged. Returns the resulting value.
    /// An array stays an array and a map stays a map, also as a member of the value, or as an element that keeps its
    /// place in an array of the same length. To store another type there, use `set` or `cas`.
    /// The hidden keys of a map, which begin with a dot, are kept.
    /// Errors: `argument.invalid` (10) if `change` gets a value and returns `()`, or if it changes a key that is empty
    /// or has a `/`; `agency.type_error` (17) for another type; `agency.cas_exhausted` (412) if other clients changed
    /// the value during each try until the timeout; as for `set`; errors of `change`.
    ///
    /// ```rhai
    /// agency::set("Shop/price", 20);
    /// assert::equal(agency::update("Shop/price", |price| price * 2), 40);
    /// ```
    fn update(
        ctx: &Call,
        agency: &mut AgencyClient,
        path: &str,
        change: FnPtr,
        options: CallOptions,
    ) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let value = agency.update(path, |old| value_to_write(&call_with(ctx, &change, old)?, old));
            Ok(value.during("update", path)?.map_or(Dynamic::UNIT, from_json))
        })
    }

    /// Reserves ids that are unique in this deployment and returns the first.
    ///
    /// `agency.unique_id(count?: integer, options?: map) -> integer`
    ///
    /// `count` defaults to 1.
    /// Errors: `argument.invalid` (10), `agency.cas_exhausted` (412), `agency.type_error` (17), and as for `set`.
    /// arangosh equivalent: `agencyMgr.uniqId`, `agencyMgr.nextUniqueLogId`.
    ///
    /// ```rhai
    /// let id = agency::unique_id();
    /// // reserves first, first + 1, ..., first + 9
    /// let first = agency::unique_id(10);
    /// assert(agency::unique_id() >= first + 10);
    /// ```
    fn unique_id(agency: &mut AgencyClient, count: Option<INT>, options: CallOptions) -> Result<INT> {
        within_timeout(agency, &options, |agency| {
            let max = u32::MAX.into();
            let count = integer_in_range(count.unwrap_or(1), 1, max, "the number of ids")?;
            Ok(to_int(agency.unique_id(count).during("unique_id", None)?))
        })
    }

    /// Returns the log indexes of transactions by client id, 0 for those that were not applied.
    ///
    /// `agency.inquire(ids: string | array, options?: map) -> array`
    ///
    /// Errors: as for `get`.
    /// arangosh equivalent: `/_api/agency/inquire`.
    ///
    /// ```rhai
    /// let index = agency::write([[#{ "Shop/stock": 7 }, #{}, "delivery-1"]]).results[0];
    /// assert::equal(agency::inquire(["delivery-1", "delivery-2"]), [index, 0]);
    /// ```
    fn inquire(agency: &mut AgencyClient, ids: Dynamic, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let ids: Vec<String> = strings(&ids, "each id")?.iter().map(ToString::to_string).collect();
            Ok(from_json(agency.inquire(&ids).during("inquire", None)?.into()))
        })
    }
}
