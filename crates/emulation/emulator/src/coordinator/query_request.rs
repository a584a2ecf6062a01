//! Validates and completes the body of `POST /_api/cursor`.

use std::time::Duration;

use agencysh_aql::{MAX_WARNINGS, QueryError};
use agencysh_model::collection::is_true;
use agencysh_store::{ErrorCode, Object, Value, from_value};

use super::documents::not_emulated;
use crate::web::{ApiError, ApiResult, unsupported};

const DEFAULT_BATCH_SIZE: usize = 1000;
const DEFAULT_MAX_WARNINGS: usize = 10;
const DEFAULT_TTL: Duration = Duration::from_secs(30);

/// Members of the body that are supported, or that do not change the result in a cluster.
const MEMBERS: &[&str] = &[
    "batchSize",
    "bindVars",
    "cache",
    "count",
    "options",
    "query",
    "stream",
    "ttl",
];

/// Members of `options` that are supported or have no effect. arangosh repeats some members of the body there.
const OPTIONS: &[&str] = &[
    "allowDirtyReads",
    "batchSize",
    "cache",
    "count",
    "failOnWarning",
    "fillBlockCache",
    "fullCount",
    "maxNumberOfPlans",
    "maxWarningCount",
    "optimizer",
    "shardIds",
    "stream",
    "ttl",
];

/// Validated body of `POST /_api/cursor`.
pub(super) struct QueryRequest {
    pub(super) text: String,
    pub(super) parameters: Object,
    pub(super) batch_size: usize,
    pub(super) ttl: Duration,
    pub(super) count: bool,
    pub(super) full_count: bool,
    pub(super) stream: bool,
    pub(super) fail_on_warning: bool,
    pub(super) max_warnings: usize,
    /// The only shards to read; empty for all.
    pub(super) shards: Vec<String>,
}

impl QueryRequest {
    /// Validates a body and fills in the defaults. As in ArangoDB, most members of the wrong type count as absent.
    pub(super) fn parse(body: &Value) -> ApiResult<Self> {
        if body.as_object().is_some_and(Object::is_empty) {
            return Err(ApiError::new(
                ErrorCode::HttpCorruptedJson,
                "the body needs the member 'query'",
            ));
        }
        let text = body.get("query").and_then(Value::as_str).ok_or(QueryError::Empty)?;
        let options = body.get("options").unwrap_or(&Value::Null);
        check_support(body, options)?;

        let ttl = number(body, "ttl").filter(|&seconds| seconds > 0.0);
        let ttl = ttl.map(|seconds| Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX));
        let shards = options.get("shardIds").and_then(Value::as_array).unwrap_or_default();
        Ok(Self {
            text: text.to_owned(),
            parameters: parameters(body)?,
            batch_size: batch_size(body)?,
            ttl: ttl.unwrap_or(DEFAULT_TTL),
            count: is_true(body, "count"),
            full_count: is_true(options, "fullCount"),
            stream: is_true(body, "stream") || is_true(options, "stream"),
            fail_on_warning: is_true(options, "failOnWarning"),
            max_warnings: number(options, "maxWarningCount").map_or(DEFAULT_MAX_WARNINGS, |count| count as usize),
            shards: shards.iter().filter_map(Value::as_str).map(str::to_owned).collect(),
        })
    }
}

/// Rejects the options that cannot safely be ignored. Other unsupported options are only noted, and the query runs
/// without them.
fn check_support(body: &Value, options: &Value) -> ApiResult<()> {
    // A client that repeats a request would silently miss a batch.
    if is_true(options, "allowRetry") {
        return Err(retry_not_emulated());
    }
    let mut enabled = enabled_members(body).chain(enabled_members(options));
    if enabled.any(|name| name == "memoryLimit") {
        return Err(not_emulated("memory limits of queries (memoryLimit)"));
    }

    if number(options, "maxWarningCount").is_some_and(|count| count > MAX_WARNINGS as f64) {
        unsupported::note(&format!("a maxWarningCount above {MAX_WARNINGS}"));
    }
    unsupported::note_unserved("query option", enabled_members(body), MEMBERS);
    unsupported::note_unserved("query option", enabled_members(options), OPTIONS);
    Ok(())
}

pub(super) fn retry_not_emulated() -> ApiError {
    not_emulated("retries of a cursor's batches (allowRetry)")
}

/// The names of the members that are not null, false or 0. Drivers send those values for disabled features.
fn enabled_members(value: &Value) -> impl Iterator<Item = &str> {
    let members = value.as_object().into_iter().flat_map(|object| object.iter());
    members
        .filter(|(name, member)| {
            !matches!(member, Value::Null | Value::Bool(false)) && number(value, name) != Some(0.0)
        })
        .map(|(name, _)| &**name)
}

fn parameters(body: &Value) -> ApiResult<Object> {
    match body.get("bindVars") {
        None => Ok(Object::new()),
        Some(Value::Object(parameters)) => Ok(parameters.clone()),
        Some(Value::Null) => Err(ErrorCode::QueryBindParametersInvalid.into()),
        Some(_) => Err(ApiError::new(ErrorCode::TypeError, "'bindVars' must be an object")),
    }
}

fn batch_size(body: &Value) -> ApiResult<usize> {
    match number(body, "batchSize") {
        None => Ok(DEFAULT_BATCH_SIZE),
        Some(size) if size >= 1.0 => Ok(size as usize),
        Some(_) => Err(ApiError::new(ErrorCode::TypeError, "'batchSize' must be at least 1")),
    }
}

fn number(object: &Value, name: &str) -> Option<f64> {
    from_value(object.get(name)?).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn either_the_body_or_its_options_ask_for_a_stream() {
        for (outer, inner, expected) in [(true, false, true), (false, true, true), (false, false, false)] {
            let body = json!({ "query": "RETURN 1", "stream": outer, "options": { "stream": inner } });
            assert_eq!(QueryRequest::parse(&body.into()).unwrap().stream, expected);
        }
    }
}
