//! The library without features. `cargo xtask core` runs these tests, after it has built the program for them.

#![cfg(not(feature = "emulator"))]

use std::path::{Path, PathBuf};

use agencysh::{Cluster, Host, LaunchOptions, Permissions};
use agencysh_test_setup as _;
use serde_json::json;

#[expect(dead_code, reason = "its `main` reads the command line")]
#[path = "../../examples/real_servers.rs"]
mod example;

fn program() -> PathBuf {
    let program = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../debug/agencysh");
    assert!(program.exists(), "run `cargo build` first");
    program
}

#[test]
fn the_example_of_the_guide_starts_agents_from_a_given_program() {
    // The emulator takes the place of a real arangod.
    let folder = tempfile::tempdir().unwrap();
    let arangod = folder.path().join("arangod");
    let script = format!("#!/bin/sh\nexec '{}' arangod \"$@\"\n", program().display());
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

#[test]
fn the_agency_manager_and_db_run() {
    let options =
        json!({ "backend": "processes", "program": program(), "agents": 1, "dbservers": 2, "coordinators": 1 });
    let options = LaunchOptions::from_json(&options).unwrap();
    let host = Host::builder().target(options).build().unwrap();

    let script = r#"
        let shard = db::create("orders", #{ replicationFactor: 2 }).shards()[0];
        let follower = shard.followers()[0];
        jobs::resign_leadership(shard.leader()).wait_until_finished();
        shard.leader() == follower
    "#;
    assert!(host.eval_as::<bool>(script).unwrap());
}

#[test]
fn each_use_of_a_missing_library_names_its_feature() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let javascript = folder.path().join("a.js");
    agencysh_os::atomic_file::write(&javascript, b"print(1);", 0o644).unwrap();

    for (result, feature) in [
        (host.eval("doctor::findings(())"), "`doctor`"),
        (host.eval("js::list()"), "`javascript`"),
        (host.eval(r#"import "arangosh/fs" as files;"#), "`javascript`"),
        (host.eval(r#"import "<stdlib>/arangosh/db" as db;"#), "`javascript`"),
        (host.run_file(&javascript), "`javascript`"),
    ] {
        let report = result.unwrap_err().report();
        assert!(
            report.contains(&format!("enable its Cargo feature {feature}")),
            "{report}"
        );
    }

    let own_module = host.eval(r#"import "js/helpers" as helpers;"#).unwrap_err();
    assert!(own_module.message().contains("there is no file"), "{own_module}");
}
