//! Tests that end without an error, but have not checked what they seem to check.

use agencysh_runtime::script::ScriptError;
use rhai::{Dynamic, Map};

use crate::test_host::TestHost;

/// The error of a test that has returned `value`, if that is a mistake.
pub(crate) fn error_of(host: &TestHost, test: &str, value: &Dynamic) -> Option<ScriptError> {
    if value.as_bool() == Ok(false) {
        let error = ScriptError::new("test.returned_false", format!("{test} returned false"));
        return Some(error.with_hint(
            "a test has the value of its last statement; check it with `assert(…)`, \
             or discard it with `let _result = …;`",
        ));
    }

    let labels: Vec<String> = host.test_registry().take_unused_predicates().into_iter().collect();
    let message = if !labels.is_empty() {
        format!(
            "{test} built a predicate and did not wait for it: {}",
            labels.join("; ")
        )
    } else if is_predicate(value) {
        format!("{test} returned a function or predicate, which nothing has called")
    } else {
        return None;
    };
    let error = ScriptError::new("test.unused_predicate", message);
    Some(error.with_hint("a predicate checks nothing by itself; pass it to `wait::wait_for`"))
}

fn is_predicate(value: &Dynamic) -> bool {
    let map = value.read_lock::<Map>();
    let has_check = map.is_some_and(|map| map.get("check").is_some_and(Dynamic::is_fnptr));
    value.is_fnptr() || has_check
}
