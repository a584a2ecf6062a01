//! `Host`: results, errors, deadlines, permissions and isolation.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh::{Host, HostBuilder, LaunchOptions, Permission, Permissions, RunningServers, Script, Stop};
use serde_json::json;

use crate::wait::wait_for;

/// Builds a host whose output is collected in the returned string.
fn printing(builder: HostBuilder) -> (Host, Arc<Mutex<String>>) {
    let printed = Arc::new(Mutex::new(String::new()));
    let sink = Arc::clone(&printed);
    let builder = builder.output(move |text| sink.lock().unwrap().push_str(text));
    (builder.build().unwrap(), printed)
}

#[test]
fn a_run_returns_its_value_and_captures_its_output() {
    let (host, printed) = printing(Host::builder());
    let outcome = host
        .run(Script::text("a", "print(\"x\", env::args()); #{ n: 1.5 }").arguments(["-v"]))
        .unwrap();
    assert_eq!(outcome.to_json().unwrap(), json!({"n": 1.5}));
    assert_eq!(*printed.lock().unwrap(), "x [ \"-v\" ]\n");
    assert_eq!(host.eval("exit(3)").unwrap_err().exit_code(), Some(3));
    assert_eq!(host.eval("1").unwrap().to_json().unwrap(), json!(1));
}

#[test]
fn functions_of_the_last_script_can_be_called() {
    let host = Host::builder().build().unwrap();
    assert_eq!(host.call("f", json!([])).unwrap_err().kind(), "host.nothing_to_call");

    let script = "
        import \"assert\" as assert;
        fn leader(options) { assert::equal(options.db, \"shop\"); `leader of ${options.db}` }
        fn sum(a, b) { a + b }
        fn fail() { throw \"no\"; }
        fn leave() { exit(4); }
        throw_nothing();
        fn throw_nothing() {}
    ";
    host.run(Script::text("a", script)).unwrap();
    assert_eq!(
        host.call("leader", json!({"db": "shop"})).unwrap(),
        json!("leader of shop")
    );
    assert_eq!(host.call("sum", json!([1, 2])).unwrap(), json!(3));
    assert_eq!(host.call("leave", json!([])).unwrap_err().exit_code(), Some(4));

    let error = host.call("fail", json!([])).unwrap_err();
    assert_eq!(
        (error.message(), error.kind(), error.line()),
        ("no", "script.thrown", Some(5))
    );
    assert_eq!(
        host.call("nothing", json!([])).unwrap_err().kind(),
        "script.unknown_function"
    );
}

/// Spec: ER4
#[test]
fn a_rethrown_error_is_unchanged() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let script = "try { fs::read(\"/no/such\"); } catch (e) { throw e; }";
    let error = host.eval(script).unwrap_err();
    assert_eq!((error.kind(), error.error_num()), ("fs.not_found", Some(14)));
    assert_eq!(error.context()["func"], "fs::read");
}

#[test]
fn a_deadline_ends_callbacks_of_built_in_functions() {
    let prepare = "let list = []; list.pad(20000, 1); let doc = json::tree(json::stringify(list));";
    for call in [
        "list.map(|x| x)",
        "list.filter(|x| true)",
        "doc.map(|x| x)",
        "doc.for_each(|x| ())",
    ] {
        let host = Host::builder().deadline(Duration::from_millis(100)).build().unwrap();
        let ended = host.eval(&format!("{prepare} loop {{ try {{ {call}; }} catch {{}} }}"));
        assert_eq!(ended.unwrap_err().stop(), Some(&Stop::Deadline), "{call}");
    }
}

#[test]
fn a_deadline_applies_to_each_run() {
    let host = Host::builder().deadline(Duration::from_millis(200)).build().unwrap();
    for _ in 0..2 {
        let error = host.eval("loop { try { sleep(60); } catch {} }").unwrap_err();
        assert_eq!(
            (error.kind(), &error.to_json()["stop"]),
            ("deadline.reached", &json!("deadline"))
        );
        assert!(error.is_deadline() && !error.is_interrupted());
    }

    // On a busy machine even this run can reach its own deadline.
    let outcome = wait_for("a run within its deadline", || host.eval("1 + 1").ok());
    assert_eq!(outcome.to_json().unwrap(), json!(2));
}

#[test]
fn an_interrupt_from_another_thread_ends_loops_and_sleeps() {
    let (sender, begun) = std::sync::mpsc::channel();
    let host = Host::builder()
        .output(move |_| sender.send(()).unwrap())
        .build()
        .unwrap();
    let handle = host.interrupt_handle();
    let interrupter = std::thread::spawn(move || {
        for () in begun {
            handle.interrupt();
        }
    });

    // This setting lasts only for its own run.
    host.eval("time::interrupt_sets_deadline(true)").unwrap();

    for code in [
        "print(1); loop {}",
        "fn f() { loop {} } print(1); loop { try { f(); } catch {} }",
        "print(1); loop { try { sleep(600); } catch {} }",
    ] {
        let error = host.eval(code).unwrap_err();
        assert_eq!(
            (error.kind(), error.stop()),
            ("run.interrupted", Some(&Stop::Interrupted))
        );
    }

    assert_eq!(
        host.eval("2").unwrap().to_json().unwrap(),
        json!(2),
        "the next run is not affected"
    );

    drop(host);
    interrupter.join().unwrap();
}

/// Spec: SH8
#[test]
fn hosts_in_one_process_are_isolated() {
    let (first, first_printed) = printing(Host::builder());
    let (second, second_printed) = printing(Host::builder().deadline(Duration::from_secs(60)));
    let script = "let name = env::args()[0]; log::set_level(\"agency=debug\"); for i in 0..100 { print(name); }";

    std::thread::scope(|scope| {
        for (host, name) in [(&first, "first"), (&second, "second")] {
            scope.spawn(move || {
                host.run(Script::text("a", script).arguments([name])).unwrap();
            });
        }
    });
    assert_eq!(*first_printed.lock().unwrap(), "first\n".repeat(100));
    assert_eq!(*second_printed.lock().unwrap(), "second\n".repeat(100));

    first.eval("time::set_deadline(1000)").unwrap();
    let left = second
        .eval("time::deadline_remaining()")
        .unwrap()
        .value
        .as_float()
        .unwrap();
    assert!(left <= 60.0);
}

#[test]
fn a_test_file_is_refused_as_a_script() {
    let folder = tempfile::tempdir().unwrap();
    let host = Host::builder().build().unwrap();
    for (name, text, kind) in [
        ("a_test.rhai", "fn test_a() {} print(1);", Some("run.test_file")),
        ("checks.rhai", "fn test_a() {}", Some("run.test_file")),
        ("task.rhai", "fn test_connection() {} print(1);", None),
    ] {
        let file = folder.path().join(name);
        std::fs::write(&file, text).unwrap();
        assert_eq!(
            host.run_file(file).as_ref().err().map(|error| error.kind()),
            kind,
            "{name}"
        );
    }
}

#[test]
fn a_changed_module_file_is_reloaded() {
    let folder = tempfile::tempdir().unwrap();
    let module = folder.path().join("m.rhai");
    let host = Host::builder().module_folder(folder.path()).build().unwrap();
    let value = || host.eval("import \"m\" as m; m::n()").unwrap().value.as_int().unwrap();
    std::fs::write(&module, "fn n() { 1 }").unwrap();
    assert_eq!((value(), value()), (1, 1));

    // The content decides, even if the size and the time stay the same.
    let modified = module.metadata().unwrap().modified().unwrap();
    std::fs::write(&module, "fn n() { 2 }").unwrap();
    std::fs::File::options()
        .write(true)
        .open(&module)
        .unwrap()
        .set_modified(modified)
        .unwrap();
    assert_eq!(value(), 2);
}

#[test]
fn a_module_that_is_replaced_by_its_port_leaves_nothing_behind() {
    for ask in ["import \"m\" as m; m::n()", "js::require(\"m\").n()"] {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
        let host = Host::builder().module_folder(folder.path()).build().unwrap();
        let value = || host.eval_as::<i64>(ask).unwrap();
        write("m.js", "exports.n = function () { return 1; };");
        assert_eq!(value(), 1);

        write("m.rhai", "fn n() { 2 }");
        write("m.js", "module.exports = require('./m.rhai');");
        assert_eq!(value(), 2);

        let remove_port = || std::fs::remove_file(folder.path().join("m.rhai")).unwrap();
        remove_port();
        assert_eq!(host.eval(ask).unwrap_err().kind(), "script.missing_port");
        write("m.rhai", "fn n() { 2 }");
        assert_eq!(value(), 2);

        remove_port();
        write("m.js", "exports.n = function () { return 3; };");
        assert_eq!(value(), 3);
    }
}

#[test]
fn the_importers_of_a_changed_module_are_reloaded_and_others_keep_their_state() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, first_line: &str| {
        let counter = "const CALLS = cell::create(0); fn count() { global::CALLS.modify(|| { this += 1; this }) }";
        std::fs::write(
            folder.path().join(format!("{name}.rhai")),
            format!("{first_line}\n{counter}"),
        )
        .unwrap();
    };
    write("base", "");
    write("edited", r#"import "base" as base;"#);
    write("direct", r#"import "edited" as edited; js::require("./indirect");"#);
    write("indirect", r#"js::require("./direct");"#);
    write("data_user", r#"js::require("./data.json");"#);
    std::fs::write(folder.path().join("data.json"), "1").unwrap();

    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let host = builder.module_folder(folder.path()).build().unwrap();
    let counts = || {
        ["indirect", "direct", "edited", "base", "data_user"].map(|name| {
            let outcome = host.eval(&format!("import {name:?} as it; it::count()"));
            outcome.unwrap().value.as_int().unwrap()
        })
    };
    assert_eq!(counts(), [1, 1, 1, 1, 1]);

    write("edited", r#"import "base" as renamed;"#);
    assert_eq!(counts(), [1, 1, 1, 2, 2]);
    std::fs::write(folder.path().join("data.json"), "2").unwrap();
    assert_eq!(counts(), [2, 2, 2, 3, 1]);
}

#[cfg(feature = "emulator")]
#[test]
fn the_embedded_agency_ends_with_its_host() {
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    host.eval("agency::current().set(\"x\", 1)").unwrap();
    let outcome = host.eval("let a = agency::current(); [a.get(\"x\"), a.agents()[0].endpoint]");
    let values = outcome.unwrap().to_json().unwrap();
    assert_eq!(values[0], 1);

    let address = values[1].as_str().unwrap().trim_start_matches("tcp://").to_owned();
    let connection = std::net::TcpStream::connect(address).unwrap();
    drop(host);
    crate::wait::wait_closed(connection);
}

#[cfg(feature = "emulator")]
#[test]
fn invalid_targets_are_rejected() {
    let even = Host::builder()
        .target(LaunchOptions::embedded(2, 0, 0))
        .build()
        .unwrap_err();
    assert_eq!(even.kind(), "usage.agency_size");
    assert!(even.message().contains("must be odd"), "{even}");
    let none = RunningServers::new([""; 0]).unwrap();
    let none = Host::builder().target(none).build().unwrap_err();
    assert_eq!(none.kind(), "agency.no_endpoints");
}

#[test]
fn other_namespaces_need_the_file_permission_for_files_as_well() {
    let host = Host::builder()
        .permissions(Permissions::none().allow(Permission::Network))
        .build()
        .unwrap();
    for code in [
        "http::get(\"https://127.0.0.1:1/\", #{ ca_file: \"/etc/hostname\" })",
        "agency::connect(#{ endpoints: \"ssl://127.0.0.1:1\", ca_file: \"/etc/hostname\" })",
        "agency::connect(#{ endpoints: \"tcp://127.0.0.1:1\", jwt_secret_file: \"/etc/hostname\" })",
        "http::download(\"http://127.0.0.1:1/\", \"/tmp/x\")",
        "fs::home_dir()",
        "fs::temp_dir()",
    ] {
        assert_eq!(host.eval(code).unwrap_err().kind(), "permission.files", "{code}");
    }
}

/// Spec: SH1
#[test]
fn process_exit_ends_a_run_like_exit() {
    let host = Host::builder().build().unwrap();
    for (script, code) in [
        ("process::exit()", 0),
        ("process::exit(7)", 7),
        (
            "fn f() { try { process::exit(3); } catch { throw \"caught\"; } } try { f(); } catch { } 1",
            3,
        ),
        ("[1].map(|x| process::exit(5)); process::exit(6)", 5),
    ] {
        match host.eval(script) {
            Ok(outcome) => assert!(code == 0 && outcome.value.is_unit(), "{script}"),
            Err(error) => assert_eq!(error.exit_code(), Some(code), "{script}"),
        }
    }

    let error = host.eval("process::exit(\"x\")").unwrap_err();
    assert_eq!(error.error_num(), Some(10));
    assert!(host.eval("1").is_ok(), "the next run is not affected");
}

#[test]
fn children_are_known_to_later_runs() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let pid = host
        .eval("process::start(\"cat\", [], #{ stdin: \"pipe\" }).pid")
        .unwrap()
        .value;
    let end = host.eval(&format!("process::kill({pid}).signal")).unwrap().value;
    assert_eq!(end.as_int(), Ok(15));
}

#[test]
fn credentials_are_masked_by_their_own_host_alone() {
    let with_password = |password| {
        let servers = agencysh::RunningServers::new(["tcp://127.0.0.1:1"]).unwrap();
        Host::builder().target(servers.user("root", password)).build().unwrap()
    };
    let hosts = ["hazelnut", "chestnut", "test"].map(with_password);
    let messages = hosts.map(|host| {
        host.eval("throw `test hazelnut chestnut`")
            .unwrap_err()
            .message()
            .to_owned()
    });
    assert_eq!(
        messages,
        ["test SECRET chestnut", "test hazelnut SECRET", "test hazelnut chestnut"]
    );
}

#[test]
fn variables_reach_scripts_in_both_languages_and_come_back() {
    let folder = tempfile::tempdir().unwrap();
    let host = Host::builder().build().unwrap();
    host.set_variable("seen", [0]).unwrap();
    for (name, text) in [
        ("a.rhai", "const ONE = 1; let add = || seen.push(ONE); add.call();"),
        ("b.js", "seen.push(2); seen = seen.map((n) => n * 2);"),
        ("c.rhai", "const seen = seen + [5];"),
    ] {
        std::fs::write(folder.path().join(name), text).unwrap();
        host.run_file(folder.path().join(name)).unwrap();
    }
    host.eval("seen.push(6); let own = 1; throw own").unwrap_err();

    assert_eq!(host.variable::<Vec<i64>>("seen").unwrap(), [0, 2, 4, 5, 6]);
    assert_eq!(host.variable::<i64>("own").unwrap_err().kind(), "host.unknown_variable");
    assert_eq!(host.set_variable("a-b", 1).unwrap_err().kind(), "argument.invalid");
}

#[test]
fn functions_stay_callable_with_their_imports_and_their_source() {
    let host = Host::builder()
        .module_source("pool", "fn run(f) { f.call() }")
        .build()
        .unwrap();
    let first = r#"import "pool" as pool; const N = 7; fn seven() { pool::run(|| global::N) } fn old() { 1 }
        fn fail() { throw "no" }"#;
    host.eval(first).unwrap();
    host.eval("const N = 8; fn old() { 2 } (|| N).call()").unwrap();
    host.eval("1").unwrap();

    assert_eq!(host.call_as::<i64>("seven", ()).unwrap(), 7);
    assert_eq!(host.call_as::<i64>("old", ()).unwrap(), 2);
    assert!(
        host.call_as::<()>("fail", ())
            .unwrap_err()
            .report()
            .contains("fn fail()")
    );
}
