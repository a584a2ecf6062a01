use std::sync::Arc;

use agencysh_runtime::lock;
use agencysh_test_support::engine::register;
use rhai::{EvalAltResult, Scope};

use crate::{NativeContextBuilder, to_json};

/// Returns the values, or the help text, that `env::parse` prints before it ends the run.
fn parsed(declaration: &str, words: &[&str]) -> Result<serde_json::Value, String> {
    let printed = Arc::new(std::sync::Mutex::new(String::new()));
    let output = Arc::clone(&printed);
    let output: Arc<dyn Fn(&str) + Send + Sync> = Arc::new(move |text| lock(&output).push_str(text));
    let run = NativeContextBuilder {
        output: Some(output),
        ..NativeContextBuilder::default()
    };

    let mut engine = rhai::Engine::new();
    register(&mut engine, run);
    let mut scope = Scope::new();
    scope.push("declaration", engine.parse_json(declaration, true).unwrap());
    scope.push("words", words.iter().map(|&word| word.into()).collect::<rhai::Array>());
    let result = engine.eval_with_scope::<rhai::Dynamic>(&mut scope, "env::parse(declaration, words)");

    match result.map_err(|error| *error) {
        Ok(values) => Ok(to_json(&values).unwrap()),
        Err(EvalAltResult::ErrorTerminated(..)) => Ok(lock(&printed).clone().into()),
        Err(EvalAltResult::ErrorRuntime(error, _)) => {
            let error = error.cast::<rhai::Map>();
            Err(format!("{}: {}", error["kind"], error["message"]))
        }
        Err(other) => panic!("{other}"),
    }
}

const WHOLE: &str = r#"{
    "about": "Does something.",
    "arguments": [{"name": "path", "required": true}, {"name": "more", "repeated": true},
        {"name": "words", "trailing": true}],
    "options": [{"name": "all", "short": "a"},
        {"name": "sort_by", "value": "KEY", "values": ["id", "name"], "default": "id"},
        {"name": "limit", "value": "N", "kind": "integer"}, {"name": "with", "value": "X", "repeated": true}],
    "examples": ["Plan"], "exit_codes": {"6": "refused", "0": "done"}}"#;

#[test]
fn every_parameter_has_a_value() {
    let given = parsed(WHOLE, &["Plan"]).unwrap();
    let expected = serde_json::json!({
        "path": "Plan", "more": [], "words": [], "all": false, "sort_by": "id", "limit": null, "with": [],
    });
    assert_eq!(given, expected);

    let words = "-a Plan -3 x --limit -4 --sort-by name --with 1 --with 2 -- run --all".split(' ');
    let given = parsed(WHOLE, &words.collect::<Vec<_>>()).unwrap();
    let expected = serde_json::json!({
        "path": "Plan", "more": ["-3", "x"], "words": ["run", "--all"],
        "all": true, "sort_by": "name", "limit": -4, "with": ["1", "2"],
    });
    assert_eq!(given, expected);
}

#[test]
fn help_lists_examples_and_exit_codes() {
    let help = parsed(WHOLE, &["--help"]).unwrap();
    let help = help.as_str().unwrap();
    for part in ["Does something.", "PATH", "--sort-by <KEY>", "agencysh run script Plan"] {
        assert!(help.contains(part), "{part}: {help}");
    }
    assert!(help.contains("    0  done\n    6  refused"), "{help}");
}

#[test]
fn invalid_arguments_are_errors() {
    for (words, part) in [
        (&[][..], "<PATH>"),
        (&["Plan", "--al"], "--all"),
        (&["Plan", "--limit", "x"], "invalid digit"),
        (&["Plan", "--sort-by", "age"], "possible values: id, name"),
    ] {
        let error = parsed(WHOLE, words).unwrap_err();
        assert!(
            error.starts_with("usage.arguments: ") && error.contains(part),
            "{error}"
        );
    }
}

#[test]
fn invalid_declarations_are_rejected() {
    let cases = [
        (r#"{"abuot": "x"}"#, "did you mean 'about'?"),
        (r#"{"arguments": [3]}"#, "array of maps"),
        (r#"{"arguments": [{"name": "Path"}]}"#, "invalid name 'Path'"),
        (r#"{"arguments": [{"name": "a"}, {"name": "a"}]}"#, "'a' is taken"),
        (r#"{"options": [{"name": "help"}]}"#, "'help' is taken"),
        (
            r#"{"arguments": [{"name": "a"}, {"name": "b", "required": true}]}"#,
            "cannot come here",
        ),
        (
            r#"{"arguments": [{"name": "a", "repeated": true}, {"name": "b"}]}"#,
            "cannot come here",
        ),
        (
            r#"{"arguments": [{"name": "a", "trailing": true}, {"name": "b"}]}"#,
            "cannot come here",
        ),
        (r#"{"options": [{"name": "a", "short": "ab"}]}"#, "'ab' of option 'a'"),
        (r#"{"options": [{"name": "a", "short": "h"}]}"#, "letter 'h'"),
        (r#"{"options": [{"name": "a", "default": "x"}]}"#, "needs `value`"),
        (
            r#"{"options": [{"name": "a", "value": "A", "kind": "date"}]}"#,
            "unknown kind 'date'",
        ),
        (
            r#"{"options": [{"name": "a", "value": "A", "values": ["x"], "default": "y"}]}"#,
            "default 'y'",
        ),
        (
            r#"{"options": [{"name": "a", "value": "A", "kind": "integer", "default": "y"}]}"#,
            "default 'y'",
        ),
    ];

    for (declaration, part) in cases {
        let error = parsed(declaration, &["x"]).unwrap_err();
        assert!(error.contains(part), "{declaration}: {error}");
    }
}
