//! Registers the built-in functions with a Rhai engine that the program has already.
//!
//! ```sh
//! cargo run --example own_engine [SCRIPT [ARGUMENT…]]
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::error::Error;

use agencysh::{Host, LaunchOptions, Permissions};
use rhai::Engine;

const SCRIPT: &str = r#"
    agency::set("Test/shards", planned_shards());
    print(agency::get("Test/shards"));
"#;

/// The engine of the harness, with a function of its own.
fn harness_engine() -> Engine {
    let mut engine = Engine::new();
    engine.register_fn("planned_shards", || 3_i64);
    engine
}

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    #[expect(clippy::disallowed_methods, reason = "the user names the script")]
    let script = match arguments.next() {
        Some(file) => std::fs::read_to_string(file)?,
        None => SCRIPT.to_owned(),
    };

    // The host provides the agency and the permissions for the functions. Dropping it stops its servers.
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .permissions(Permissions::all())
        .arguments(arguments)
        .build()?;
    let mut engine = harness_engine();
    host.register_functions(&mut engine);

    Ok(engine.run(&script)?)
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    #[test]
    fn scripts_call_the_functions_of_both() {
        let printed = Arc::new(Mutex::new(Vec::new()));
        let lines = Arc::clone(&printed);
        let mut engine = harness_engine();
        engine.on_print(move |line| lines.lock().unwrap().push(line.to_owned()));

        let host = Host::builder()
            .target(LaunchOptions::embedded(1, 0, 0))
            .build()
            .unwrap();
        host.register_functions(&mut engine);
        engine.run(SCRIPT).unwrap();
        engine.run(r#"print(json::tree("[1, 2]"))"#).unwrap();

        assert_eq!(*printed.lock().unwrap(), ["3", "[1, 2]"]);
        assert_eq!(host.agency().unwrap().get("Test/shards").unwrap(), Some(3.into()));
    }

    #[test]
    fn the_permissions_are_those_of_the_host() {
        let host = Host::builder().build().unwrap();
        let mut engine = harness_engine();
        host.register_functions(&mut engine);

        let error = engine.run(r#"fs::read("Cargo.toml")"#).unwrap_err();
        assert!(error.to_string().contains("permission.files"), "{error}");
    }
}
