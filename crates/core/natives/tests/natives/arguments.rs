//! Built-in functions with arguments of any type may return errors, but never panic or hang.

use std::sync::LazyLock;

use agencysh_natives::NAMESPACES;
use agencysh_natives::reference::reference;
use proptest::prelude::*;

use crate::engine::TestEngine;

/// Values of all types, including extreme ones.
const VALUES: &[&str] = &[
    "()",
    "true",
    "0",
    "-1",
    "7",
    "9223372036854775807",
    "-9223372036854775807 - 1",
    "0.5",
    "-1e300",
    "0.0/0.0",
    "\"\"",
    "\"x\"",
    r#""a/../b""#,
    r#""\x00""#,
    "'c'",
    "[]",
    r#"[1, "a"]"#,
    "#{}",
    "#{ a: 1 }",
    "blob(3, 1)",
    "|x| x",
];

/// Namespaces with effects outside the test's directory.
const EXCLUDED_NAMESPACES: &[&str] = &["fs", "http", "agency"];

/// Functions that block, read the terminal, or have effects outside the test's directory.
const EXCLUDED: &[&str] = &[
    "sleep",
    "read_line",
    "read_password",
    "poll_input",
    "pbkdf2",
    "can_connect",
    "launch",
    "add_dbserver",
];

/// The qualified name and the number of parameters of each function to test.
fn calls() -> Vec<(String, usize)> {
    let mut calls = Vec::new();
    let reference = reference();
    let is_method = |namespace: &str, name: &str| {
        reference
            .iter()
            .any(|doc| doc.namespace == namespace && doc.name == name && doc.is_method)
    };

    for (namespace, manifest) in NAMESPACES {
        for native in manifest.functions() {
            if EXCLUDED.contains(&native.name()) || EXCLUDED_NAMESPACES.contains(namespace) {
                continue;
            }
            // Methods need a receiver of the right type.
            if is_method(namespace, native.name()) {
                continue;
            }
            calls.push((format!("{namespace}::{}", native.name()), native.num_params()));
        }
    }

    calls
}

static CALLS: LazyLock<Vec<(String, usize)>> = LazyLock::new(calls);

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]
    #[test]
    fn no_argument_makes_a_function_panic(
        call in any::<prop::sample::Index>(),
        picks in prop::collection::vec(any::<prop::sample::Index>(), 8),
    ) {
        let (name, arity) = call.get(CALLS.as_slice());
        let arguments: Vec<&str> = picks.iter().take(*arity).map(|pick| *pick.get(VALUES)).collect();
        let script = format!("{name}({})", arguments.join(", "));

        if let Err(error) = TestEngine::new().try_eval(&script) {
            prop_assert!(!error.to_string().contains(&format!("Function not found: {name}")), "{script}: {error}");
        }
    }
}
