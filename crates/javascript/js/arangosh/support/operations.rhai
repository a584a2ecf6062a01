//! The operations below `/_api/agency` as arangosh has them: all keys begin at the root, and every failure throws.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/operations" as operations;
//! operations::post(agency::current(), "write", [[#{ "arango/Shop/stock": 7 }]]);
//! assert::equal(agency::get("Shop/stock"), 7);
//! ```

/// Sends a body to an operation such as "read" or "write", and returns the parsed response.
///
/// `operations::post(agency: Agency, operation: string, body: array) -> any`
///
/// Errors: `argument.invalid` without a body; `agency.precondition_failed`, `agency.not_applied`, `agency.forbidden`,
/// `agency.bad_request`, and those of `agency::write`.
fn post(agency, operation, body) {
    if body == () {
        throw errors::of_kind("argument.invalid", `'${operation}' needs a body; [["/"]] reads the whole tree`);
    }

    // Writes must never be raw requests. Only the client's own methods send an inquiry if a response is lost, and make
    // sure that the writes of a `transact` are committed.
    switch operation {
        "write" => write_absolute(agency, from_root(body)),
        "transact" => {
            let outcome = agency.transact(from_root(body));
            checked_body(operation, outcome.code, outcome.results)
        }
        _ => {
            let response = agency.request("POST", `/_api/agency/${operation}`, #{ json: body });
            checked_body(operation, response.code, json_or_text(response.body))
        }
    }
}

/// Reads one absolute key, and returns the tree from the root as an object of JavaScript.
///
/// `operations::read_absolute(agency: Agency, key: string) -> Object`
fn read_absolute(agency, key) {
    let response = agency.request("POST", "/_api/agency/read", #{ json: [[key]] });
    if response.code == 200 {
        return js::parse(response.body)[0];
    }
    checked_body("read", response.code, json_or_text(response.body))
}

/// Like `post` for "write", if all keys are known to begin with a slash.
///
/// `operations::write_absolute(agency: Agency, transactions: array) -> map`
fn write_absolute(agency, transactions) {
    let outcome = agency.write(transactions);
    // The status 200 alone does not prove that all transactions were applied.
    if outcome.applied {
        return #{ results: outcome.results };
    }

    let key = transactions.map(|transaction| transaction[0].keys().join(", ")).join(", ");
    let context = #{ op: "write", key: key, results: outcome.results };
    let error = switch outcome.code {
        403 => errors::of_kind("agency.forbidden", `'${key}' is reserved for the agency`, context),
        412 => errors::of_kind("agency.precondition_failed", `precondition failed for '${key}'`, context),
        _ => errors::of_kind("agency.not_applied", `the agency did not apply the operation on '${key}'`, context),
    };
    throw error + #{ code: outcome.code };
}

/// Returns the body of a response if its status is 2xx.
private fn checked_body(operation, status, body) {
    if status in 200..300 {
        return body;
    }

    let kind = switch status {
        401 => "agency.unauthorized",
        403 => "agency.forbidden",
        408 => "agency.timeout",
        412 => "agency.precondition_failed",
        400..500 => "agency.bad_request",
        _ => "agency.bad_response",
    };
    let message = `'${operation}' failed with status ${status}: ${term::compact(body)}`;

    let error = errors::of_kind(kind, message, #{ op: operation, body: body }) + #{ code: status };
    if type_of(body) == "map" && type_of(body?.errorNum) == "i64" {
        error.error_num = body.errorNum;
    }
    throw error;
}

private fn json_or_text(text) {
    try {
        return json::parse(text);
    } catch {
        return text;
    }
}

/// Makes the keys of reads and transactions absolute, as the client would interpret `arango/x` as `/arango/arango/x`.
private fn from_root(items) {
    items.map(|item| {
        // The strings of a read are keys, whereas the string in a transaction is its client id.
        let is_read = type_of(item.get(0)) == "string";
        item.map(|part| switch type_of(part) {
            "map" => with_absolute_keys(part),
            "string" if is_read => absolute(part),
            _ => part,
        })
    })
}

private fn with_absolute_keys(members) {
    members.keys().zip(members.values(), |key, value| [absolute(key), value]).to_map()
}

private fn absolute(key) { if key.starts_with("/") { key } else { "/" + key } }
