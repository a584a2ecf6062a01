//! Built-in functions with arguments of any type may return errors, but never panic or hang.

use agencysh_runtime::library::NativeFunctions;
use agencysh_runtime::{Permission, Permissions};
use agencysh_test_support::engine::CATALOGUE;
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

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

/// Functions that block for as long as an argument says.
const BLOCKING: &[&str] = &["sleep", "pbkdf2"];

/// The qualified name and the number of parameters of each function to test.
fn calls() -> Vec<(String, usize)> {
    let mut calls = Vec::new();
    let reference = CATALOGUE.built_in_reference();
    let is_method = |namespace: &str, name: &str| {
        reference
            .iter()
            .any(|doc| doc.namespace == namespace && doc.name == name && doc.is_method)
    };

    for NativeFunctions {
        namespace, manifest, ..
    } in CATALOGUE.functions()
    {
        for native in manifest.functions() {
            if BLOCKING.contains(&native.name()) {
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

/// An engine that cannot reach processes, files or the network, since any number may be a pid or a port, and any string
/// a path. Its changes of the environment stay within the run.
fn restricted_engine() -> TestEngine {
    TestEngine::with(|builder| builder.permissions(Permissions::none().allow(Permission::Environment)))
}

#[test]
fn no_argument_makes_a_function_panic() {
    let calls = calls();
    for seed in agencysh_test_setup::seeds(2) {
        let mut random = StdRng::seed_from_u64(seed);
        for (name, arity) in &calls {
            let arguments: Vec<&str> = (0..*arity).map(|_| *VALUES.choose(&mut random).unwrap()).collect();
            let script = format!("{name}({})", arguments.join(", "));

            let Ok(result) = std::panic::catch_unwind(|| restricted_engine().try_eval(&script)) else {
                panic!("{script} has panicked");
            };
            if let Err(error) = result {
                let is_missing = error.to_string().contains(&format!("Function not found: {name}"));
                assert!(!is_missing, "{script}: {error}");
            }
        }
    }
}
