//! Tests with parameters: `fn cases()` has their values, and each *case* is a test of its own.

use std::collections::HashSet;

use agencysh_natives::{escape_control_characters, to_json, with_causes};
use agencysh_runtime::did_you_mean;
use agencysh_runtime::handle::HandleType;
use rhai::{Array, Dynamic, Map};

use crate::script::TestFunction;

/// The number of characters of a value that the name of its case has at most.
const MAX_LABEL_CHARS: usize = 40;

/// One call of a test function that has parameters.
#[derive(Debug, Clone)]
pub(crate) struct TestCase {
    /// Such as `test_shards[3]`.
    pub(crate) name: String,
    pub(crate) function: TestFunction,
    pub(crate) arguments: Vec<Dynamic>,
}

/// Returns the function of a case, such as `test_shards` for `test_shards[3]`; `None` for the name of another test.
pub fn function_of_case(test: &str) -> Option<&str> {
    Some(test.strip_suffix(']')?.split_once('[')?.0)
}

/// Returns the cases of the test `functions` with parameters, given the result of `cases()`, or else its problem.
pub(crate) fn read(table: Dynamic, functions: &[&TestFunction]) -> Result<Vec<TestCase>, String> {
    let found = table.type_name();
    let table: Map = table
        .try_cast()
        .ok_or_else(|| format!("cases() must return a map, not {found}"))?;

    let names: Vec<&str> = functions.iter().map(|function| function.name.as_str()).collect();
    if let Some(key) = table.keys().find(|key| !names.contains(&key.as_str())) {
        let advice = did_you_mean(key, &names).map(|advice| format!(": {advice}"));
        let advice = advice.unwrap_or_default();
        return Err(format!("cases() has '{key}', which is no test with parameters{advice}"));
    }

    let mut cases = Vec::new();
    let mut taken = HashSet::new();
    for function in functions {
        let test = &function.name;
        let values = table
            .get(test.as_str())
            .and_then(|values| values.flatten_clone().try_cast::<Array>());
        let Some(values) = values.filter(|values| !values.is_empty()) else {
            return Err(format!("cases() needs an array with at least one value for {test}"));
        };

        for (value, number) in values.into_iter().zip(1..) {
            let in_case = |problem| format!("case {number} of {test} {problem}");
            let arguments = arguments_in(value.flatten(), function.parameters).map_err(in_case)?;
            let labels: Result<Vec<String>, _> = arguments.iter().map(label).collect();
            let label = labels.map_err(in_case)?.join("-");

            let mut name = format!("{test}[{label}]");
            while !taken.insert(name.clone()) {
                name = format!("{}-{number}]", &name[..name.len() - 1]);
            }
            cases.push(TestCase {
                name,
                function: (*function).clone(),
                arguments,
            });
        }
    }
    Ok(cases)
}

/// For several parameters, a case is an array with a value for each.
fn arguments_in(case: Dynamic, parameters: usize) -> Result<Vec<Dynamic>, String> {
    if parameters == 1 {
        return Ok(vec![case]);
    }
    let arguments = case.try_cast::<Array>().filter(|values| values.len() == parameters);
    arguments.ok_or_else(|| format!("must be an array of {parameters} values, one for each parameter"))
}

/// The text of a value in the name of its case. Fails unless it is data, since the test runs in another host.
fn label(value: &Dynamic) -> Result<String, String> {
    if has_handle(value) {
        return Err("must be plain data, without handles".to_owned());
    }
    let json = to_json(value).map_err(|error| format!("must be plain data: {}", with_causes(&error)))?;
    let text = json.as_str().map_or_else(|| json.to_string(), str::to_owned);

    // Names are shown, and `::` separates them from their files.
    let text = agencysh_logging::secrets::mask(&text);
    let mut letters: Vec<char> = escape_control_characters(&text).chars().collect();
    letters.dedup_by(|next, last| *next == ':' && *last == ':');
    Ok(letters.into_iter().take(MAX_LABEL_CHARS).collect())
}

fn has_handle(value: &Dynamic) -> bool {
    HandleType::of(value).is_some()
        || value
            .as_array_ref()
            .is_ok_and(|elements| elements.iter().any(has_handle))
        || value.as_map_ref().is_ok_and(|members| members.values().any(has_handle))
}
