//! The library without features. `cargo xtask core` runs these tests, after it has built the program for them.

#![cfg(not(feature = "emulator"))]

use std::path::Path;

use agencysh::{Cluster, Host, LaunchOptions, Permissions};
use agencysh_test_setup as _;
use serde_json::json;

#[expect(dead_code, reason = "its `main` reads the command line")]
#[path = "../../examples/real_servers.rs"]
mod example;

#[test]
fn the_example_of_the_guide_starts_agents_from_a_given_program() {
    let program = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../debug/agencysh");
    assert!(program.exists(), "run `cargo build` first");

    // The emulator takes the place of a real arangod.
    let folder = tempfile::tempdir().unwrap();
    let arangod = folder.path().join("arangod");
    let script = format!("#!/bin/sh\nexec '{}' arangod \"$@\"\n", program.display());
    agencysh_os::atomic_file::write(&arangod, script.as_bytes(), 0o755).unwrap();
    example::run(arangod.to_str().unwrap()).unwrap();

    let example = include_str!("../../examples/real_servers.rs");
    let code = &example[example.find("use agencysh").unwrap()..];
    assert!(include_str!("../../docs/guides/embedding.md").contains(code));
}

#[test]
fn each_way_to_launch_names_what_is_missing() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();

    for (backend, remedy) in [
        ("embedded", "the feature `emulator`"),
        ("simulated", "the feature `emulator`"),
        ("processes", "set the option 'arangod'"),
    ] {
        let options = LaunchOptions::from_json(&json!({ "backend": backend })).unwrap();
        let with_target = Host::builder().target(options.clone()).build();
        let script = format!("cluster::launch(#{{ backend: `{backend}` }})");

        for error in [
            Cluster::launch(options).unwrap_err(),
            with_target.and_then(|host| host.eval("agency::current()")).unwrap_err(),
            host.eval(&script).unwrap_err(),
        ] {
            assert!(error.report().contains(remedy), "{backend}: {}", error.report());
        }
    }
}
