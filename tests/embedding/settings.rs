//! `HostBuilder::from_json`: a host configured with JSON.

use std::time::{Duration, Instant};

use agencysh::unstable::launch_cluster;
use agencysh::{Host, HostBuilder, HostError};
use agencysh_cluster::LaunchOptions;
use serde_json::{Value, json};

use crate::{CapturedLines, eval_json};

fn host(settings: Value) -> Host {
    try_host(settings).unwrap_or_else(|error| panic!("{}", error.report()))
}

fn try_host(settings: Value) -> Result<Host, HostError> {
    HostBuilder::from_json(&settings)?.build()
}

/// Returns kind and report of the error for invalid settings.
fn rejected(settings: Value) -> (String, String) {
    let error = try_host(settings.clone()).expect_err(&settings.to_string());
    (error.kind().to_owned(), error.report())
}

#[test]
fn empty_settings_have_no_target_and_no_permissions() {
    let host = host(json!({}));
    assert_eq!(host.eval("agency::current()").unwrap_err().kind(), "agency.no_target");
    assert_eq!(host.eval("fs::exists(\"/\")").unwrap_err().kind(), "permission.files");
}

#[test]
fn all_kinds_of_targets_are_supported() {
    let launched = host(json!({"launch": {"agents": 1, "dbservers": 1, "backend": "embedded"}}));
    assert_eq!(
        eval_json(&launched, "cluster::current().servers(\"dbserver\").len()"),
        1
    );

    let folder = tempfile::tempdir().unwrap();
    let options = json!({
        "agents": 1, "root": folder.path().join("root"), "output_directory": folder.path(),
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false,
    });
    let owner = host(json!({"launch": options}));
    owner.eval("agency::current().set(\"Test/X\", 1)").unwrap();
    let topology = folder.path().join("root/topology.json");
    let read = "agency::current().get(\"Test/X\")";
    assert_eq!(eval_json(&host(json!({"topology": topology})), read), 1);
    let agents = crate::endpoints_of(&owner);
    assert_eq!(eval_json(&host(json!({"endpoints": agents})), read), 1);
}

#[test]
fn a_coordinator_is_the_server_of_the_arango_namespace() {
    let cluster = launch_cluster(LaunchOptions::embedded(1, 1, 1)).unwrap();
    let coordinator = cluster.find("coordinator1").unwrap();
    let agents = cluster.agency().unwrap().endpoints();
    let host = host(json!({"endpoints": agents, "coordinator": coordinator.endpoint}));
    assert_eq!(
        eval_json(&host, "arango::endpoint()"),
        format!("http+{}", coordinator.endpoint)
    );
}

#[test]
fn only_correct_secrets_are_accepted() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("secret");
    std::fs::write(&file, "sesame").unwrap();
    let owner = host(json!({"launch": {
        "agents": 1, "root": folder.path().join("root"), "output_directory": folder.path(),
        "program": env!("CARGO_BIN_EXE_agencysh"), "jwt_secret_file": file,
        "dump_agency_on_shutdown": false,
    }}));
    let agents = crate::endpoints_of(&owner);
    let read = "agency::current().get(\"Plan/Version\")";
    let token = eval_json(&owner, "jwt::server_token(\"sesame\")");

    for access in [
        json!({"jwt_secret": "sesame"}),
        json!({"jwt_secret_file": file}),
        json!({"jwt_token": token}),
    ] {
        let mut settings = access.clone();
        settings["endpoints"] = json!(agents);
        host(settings)
            .eval(read)
            .unwrap_or_else(|error| panic!("{access}: {}", error.report()));
    }

    for access in [
        json!({}),
        json!({"jwt_secret": "wrong"}),
        json!({"username": "root", "password": "wrong"}),
    ] {
        let mut settings = access.clone();
        settings["endpoints"] = json!(agents);
        let error = host(settings).eval(read).unwrap_err();
        assert_eq!(error.kind(), "agency.unauthorized", "{access}");
    }
}

#[test]
fn durations_are_seconds() {
    let error = host(json!({"deadline": 0.05})).eval("sleep(600)").unwrap_err();
    assert!(error.is_deadline(), "{error}");

    let began = Instant::now();
    let settings = json!({
        "endpoints": ["tcp://127.0.0.1:1"], "timeout": 0.2, "connect_timeout": 0.1,
    });
    assert!(host(settings).eval("agency::current().get(\"x\")").is_err());
    assert!(began.elapsed() < Duration::from_secs(25), "30 s would be the default");

    for name in ["deadline", "timeout"] {
        for value in [0.0, -1.0, 1e300] {
            let (kind, report) = rejected(json!({name: value}));
            assert_eq!(kind, "host.settings");
            assert!(report.contains(name), "{report}");
        }
    }

    let (_, report) = rejected(json!({"endpoints": ["tcp://h:1"], "connect_timeout": -1}));
    assert!(report.contains("connect_timeout"), "{report}");
}

#[test]
fn arguments_seeds_modules_and_folders_are_applied() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("filed.rhai"), "fn n() { 2 }").unwrap();
    let temporary = folder.path().join("temporary");
    let settings = json!({
        "arguments": ["a", "b"],
        "seed": 7,
        "modules": {"mine": "fn n() { 1 }"},
        "module_folders": [folder.path()],
        "temp_dir": temporary,
        "permissions": {"files": true},
    });

    let host = host(settings.clone());
    assert_eq!(eval_json(&host, "env::args()"), json!(["a", "b"]));
    let sum = "import \"mine\" as mine; import \"filed\" as filed; mine::n() + filed::n()";
    assert_eq!(eval_json(&host, sum), 3);

    let file = eval_json(&host, "fs::temp_file()");
    assert!(
        file.as_str().unwrap().starts_with(temporary.to_str().unwrap()),
        "{file}"
    );

    let seeded = || self::host(json!({"seed": 7}));
    let number = "random::digits(12)";
    assert_eq!(eval_json(&seeded(), number), eval_json(&seeded(), number));
}

#[test]
fn output_and_log_settings_are_applied() {
    let printed = CapturedLines::default();
    let logged = CapturedLines::default();
    let print = printed.clone();
    let log = logged.clone();
    let settings = json!({"pretty": true, "color": true, "log_levels": ["agency=trace"]});
    let builder = HostBuilder::from_json(&settings).unwrap();
    let host = builder
        .output(move |text| print.push(text))
        .log_sink(move |record| log.push(&record.message))
        .build()
        .unwrap();

    host.eval("print(#{ a: 1 }); log::trace(\"agency\", \"x\"); log::trace(\"y\")")
        .unwrap();
    assert!(printed.all().concat().trim().lines().count() > 1, "{:?}", printed.all());
    assert_eq!(logged.all(), ["x"]);

    let (kind, report) = rejected(json!({"log_levels": ["agency=loud"]}));
    assert_eq!(kind, "host.settings");
    assert!(report.contains("log_levels") && report.contains("loud"), "{report}");
}

#[test]
fn permissions_can_be_all_none_or_selected() {
    let may = |permissions: Value, code: &str| {
        host(json!({"permissions": permissions}))
            .eval(code)
            .map_err(|error| error.kind().to_owned())
    };
    let denied = |permission: &str| format!("permission.{permission}");

    let exists = "fs::exists(\"/etc\")";
    assert!(may(json!("all"), exists).is_ok());
    assert_eq!(may(json!("none"), exists).unwrap_err(), denied("files"));
    assert_eq!(may(json!({}), exists).unwrap_err(), denied("files"));
    assert!(may(json!({"files": true}), exists).is_ok());
    assert!(may(json!({"files": ["/etc"]}), exists).is_ok());
    assert!(
        may(json!({"files": ["/usr"]}), exists)
            .unwrap_err()
            .starts_with("permission.")
    );

    let ports = "net::port_free(1)";
    assert_eq!(may(json!({"files": true}), ports).unwrap_err(), denied("ports"));
    assert!(may(json!({"ports": true}), ports).is_ok());

    let get = "http::get(\"http://127.0.0.1:1/\")";
    assert_eq!(may(json!({}), get).unwrap_err(), denied("network"));
    assert_eq!(
        may(json!({"network": ["127.0.0.1"]}), get).unwrap_err(),
        "http.unreachable"
    );
    assert_eq!(
        may(json!({"network": ["example.org"]}), get).unwrap_err(),
        denied("network")
    );

    let variable = "env::get(\"PATH\")";
    assert!(may(json!({"environment": ["HOME"]}), variable).is_err());
    assert!(may(json!({"environment": ["PATH"]}), variable).is_ok());

    let run = "process::run(\"true\", []).exit";
    assert_eq!(may(json!({}), run).unwrap_err(), denied("processes"));
    assert!(may(json!({"processes": true}), run).is_ok());

    let reader = host(json!({"launch": {"backend": "simulated", "agents": 1}, "permissions": {"read_only": true}}));
    assert!(reader.eval("agency::current().get(\"Plan\")").is_ok());
    let error = reader.eval("agency::current().set(\"x\", 1)").unwrap_err();
    assert!(error.kind().starts_with("permission."), "{error}");
}

#[test]
fn limits_are_enforced() {
    for (limits, code, kind) in [
        (json!({"operations": 1000}), "loop { }", "limit.operations"),
        (
            json!({"string_size": 10}),
            "let s = \"0123456789\"; s + s",
            "limit.size",
        ),
        (
            json!({"array_size": 2}),
            "let a = [1]; a.push(2); a.push(3); a",
            "limit.size",
        ),
        (
            json!({"map_size": 1}),
            "let m = #{ a: 1 }; m += #{ b: 2 }; m",
            "limit.size",
        ),
        (
            json!({"call_depth": 4}),
            "fn f(n) { if n > 0 { f(n - 1) } } f(9)",
            "script.stack_overflow",
        ),
        (json!({"output": 10}), "loop { print(\"0123456789\") }", "limit.output"),
    ] {
        let error = host(json!({"limits": limits})).eval(code).expect_err(code);
        assert_eq!(error.kind(), kind, "{code}: {error}");
        assert!(host(json!({})).eval("1").is_ok());
    }
}

#[test]
fn invalid_settings_are_reported_by_name() {
    for (settings, parts) in [
        (json!({"embeded": 1}), &["embeded"][..]),
        (json!({"launch": "one"}), &["invalid type"]),
        (json!([]), &["object"]),
        (json!([1]), &["object"]),
        (
            json!({"launch": {}, "endpoints": ["tcp://h:1"]}),
            &["launch", "endpoints", "cannot be used"],
        ),
        (
            json!({"launch": {}, "topology": "t"}),
            &["launch", "topology", "cannot be used"],
        ),
        (
            json!({"endpoints": ["tcp://h:1"], "jwt_secret": "a", "jwt_token": "b"}),
            &["jwt_secret", "jwt_token"],
        ),
        (
            json!({"endpoints": ["tcp://h:1"], "password": "x"}),
            &["password", "username"],
        ),
        (json!({"coordinator": "tcp://h:1"}), &["coordinator", "endpoints"]),
        (json!({"endpoints": ["gopher://h"]}), &["endpoints"]),
        (
            json!({"endpoints": ["tcp://h:1"], "coordinator": "x://"}),
            &["coordinator"],
        ),
        (
            json!({"endpoints": ["ssl://h:1"], "ca_file": "/no/such"}),
            &["ca_file", "/no/such"],
        ),
        (
            json!({"endpoints": ["tcp://h:1"], "jwt_secret_file": "/no/such"}),
            &["secret", "/no/such"],
        ),
        (
            json!({"endpoints": ["tcp://h:1"], "jwt_secret": "\n"}),
            &["secret is empty"],
        ),
        (json!({"launch": {"agent": 1}}), &["launch", "agent"]),
        (json!({"topology": "/no/such"}), &["topology", "/no/such"]),
        (json!({"jwt_secret": "x"}), &["jwt_secret", "endpoints"]),
        (
            json!({"launch": {}, "connect_timeout": 1}),
            &["connect_timeout", "endpoints"],
        ),
        (json!({"insecure": true}), &["insecure", "topology"]),
    ] {
        let (kind, report) = rejected(settings.clone());
        assert!(
            ["host.settings", "cluster.topology", "usage.options"].contains(&kind.as_str()),
            "{settings}: {kind}"
        );
        for part in parts {
            assert!(report.contains(part), "{settings}: {report}");
        }
    }

    assert_eq!(rejected(json!({"launch": {"agents": 2}})).0, "usage.agency_size");
    assert_eq!(rejected(json!({"endpoints": []})).0, "agency.no_endpoints");
    assert_eq!(rejected(json!({"modules": {"assert": ""}})).0, "host.name_taken");
}

#[test]
fn the_database_of_the_arango_namespace_can_be_set() {
    let settings = json!({"endpoints": ["tcp://127.0.0.1:1"], "database": "shop", "insecure": true});
    assert_eq!(eval_json(&host(settings), "arango::database()"), "shop");
}

#[test]
fn invalid_values_are_reported_with_path_and_expected_type() {
    for (settings, parts) in [
        (json!({"seed": -1}), &["'seed'", "-1"][..]),
        (json!({"seed": 1, "deadline": "soon"}), &["'deadline'", "\"soon\""]),
        (json!({"deadline": -1}), &["deadline", "-1", "above 0"]),
        (json!({"timeout": 1e300}), &["timeout"]),
        (json!({"arguments": "a"}), &["'arguments'", "sequence"]),
        (json!({"arguments": [1]}), &["'arguments'", "string"]),
        (json!({"modules": {"a": "", "b": 1}}), &["'modules.b'", "string"]),
        (
            json!({"permissions": "some"}),
            &["'permissions'", "\"some\"", "\"all\", \"none\" or an object"],
        ),
        (
            json!({"permissions": true}),
            &["'permissions'", "\"all\", \"none\" or an object"],
        ),
        (
            json!({"permissions": []}),
            &["'permissions'", "\"all\", \"none\" or an object"],
        ),
        (
            json!({"permissions": {"ports": true, "file": true}}),
            &["'permissions.file'", "`files`"],
        ),
        (
            json!({"permissions": {"ports": []}}),
            &["'permissions.ports'", "boolean"],
        ),
        (
            json!({"permissions": {"files": "/tmp"}}),
            &["'permissions.files'", "true, false or an array of strings"],
        ),
        (
            json!({"permissions": {"network": [7]}}),
            &["'permissions.network'", "string"],
        ),
        (
            json!({"permissions": {"environment": ["A=B"]}}),
            &["permissions", "A=B"],
        ),
        (json!({"limits": {"depth": 1}}), &["'limits.depth'", "`call_depth`"]),
        (
            json!({"limits": {"output": 1, "operations": -5}}),
            &["'limits.operations'", "-5"],
        ),
        (json!({"limits": 7}), &["'limits'"]),
        (json!({"limits": [1, 2]}), &["'limits'", "an object"]),
    ] {
        let (kind, report) = rejected(settings.clone());
        assert_eq!(kind, "host.settings", "{settings}");
        for part in parts {
            assert!(report.contains(part), "{settings}: {report}");
        }
    }
}
