//! `agencysh test`: selection of tests, and reports.

use std::io::Read;
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};

use crate::support::{
    AGENT, Folder, agencysh, assert_contains, embedded, output_of, pid_of, program, test, with_enough_time,
};
use crate::wait::wait_until;

fn lines<'a>(text: &'a str, beginning: &str) -> Vec<&'a str> {
    text.lines().filter(|line| line.starts_with(beginning)).collect()
}

fn json(folder: &Folder, name: &str) -> serde_json::Value {
    serde_json::from_slice(&std::fs::read(folder.path().join(name)).unwrap()).unwrap()
}

#[test]
fn tests_run_in_order_between_their_hooks() {
    let folder = Folder::new();
    let script = "
        print(\"top\");
        fn set_up_all() { print(\"set_up_all\"); }
        fn set_up(name) { print(\"set_up \" + name); }
        fn test_b() { print(test::name()); }
        fn test_a() { print(test::name()); }
        fn helper() { print(\"never\"); }
        fn tear_down(name) { print(\"tear_down \" + name); }
        fn tear_down_all() { print(\"tear_down_all\"); }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    folder.file("other.rhai", "throw 1;");

    let result = test(&folder, &["--show-output"]);
    assert_eq!(result.code, Some(0), "{result:?}");

    let printed: Vec<&str> = lines(&result.stdout, "    ").into_iter().map(str::trim).collect();
    let expected = [
        "set_up test_b",
        "test_b",
        "tear_down test_b",
        "set_up test_a",
        "test_a",
        "tear_down test_a",
        "top",
        "set_up_all",
        "tear_down_all",
    ];
    assert_eq!(printed, expected, "{}", result.stdout);

    // The output of passed tests is hidden by default.
    assert!(!test(&folder, &[]).stdout.contains("set_up"));
    assert!(!folder.path().join("out").exists(), "nothing failed");
}

#[test]
fn all_failed_checks_are_reported_and_the_test_continues() {
    let folder = Folder::new();
    let script = "
fn test_a() {
    assert::soft(|| assert::equal(1, 2, \"one\"));
    assert::soft(|| assert(false));
    assert::soft(|| fs::read(\"/no/such\"));
    throw \"the end\";
}";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let result = test(&folder, &["--no-dump", "--report", "jsonl=lines"]);
    assert_eq!(result.code, Some(1));

    let text = folder.read("lines");
    let ended: Vec<serde_json::Value> = text
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .filter(|line: &serde_json::Value| line["event"] == "test_ended")
        .collect();
    let failures: Vec<(&str, &str, u64)> = ended[0]["failures"]
        .as_array()
        .unwrap()
        .iter()
        .map(|failure| {
            (
                failure["phase"].as_str().unwrap(),
                failure["kind"].as_str().unwrap(),
                failure["line"].as_u64().unwrap(),
            )
        })
        .collect();
    assert_eq!(
        failures,
        [
            ("check", "assert.equal", 4),
            ("check", "assert.is_true", 5),
            ("check", "fs.not_found", 6),
            ("test", "script.thrown", 7),
        ]
    );
}

#[test]
fn a_failed_soft_check_is_one_failure_wherever_it_is() {
    let folder = Folder::new();
    let script = "
        fn check(n) { assert::soft(|| n == 1) }
        fn test_last() { assert::soft(|| assert::fail(`no`)); }
        fn test_combined() { check(1) && [1, 2].all(|n| check(n)) }
        fn test_nested() { assert::soft(|| check(2)); }
        fn test_passed_check() { check(1); false }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let result = test(&folder, &["--no-dump", "--report", "jsonl"]);

    let counts: Vec<usize> = result
        .stdout
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .filter(|line| line["event"] == "test_ended")
        .map(|line| line["failures"].as_array().unwrap().len())
        .collect();
    assert_eq!(counts, [1; 4], "{result:?}");
}

/// Spec: M86
#[test]
fn a_failed_set_up_all_fails_all_tests_and_a_failed_set_up_one_and_both_tear_down() {
    let folder = Folder::new();
    let script = "
        fn set_up_all() { throw \"too early\"; }
        fn test_a() { print(\"ran\"); }
        fn test_b() { print(\"ran\"); }
        fn tear_down_all() { print(\"torn down\"); }
    ";
    folder.file("all_test.rhai", format!("{AGENT}{script}"));
    let script = "
        fn set_up(name) { if name == \"test_a\" { throw \"not now\"; } }
        fn test_a() { print(\"ran a\"); }
        fn test_b() { print(\"ran b\"); }
        fn tear_down(name) { print(\"torn down \" + name); if name == \"test_a\" { throw \"twice\"; } }
    ";
    folder.file("one_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--show-output", "--no-dump", "--jobs", "1"]);
    assert_eq!(result.code, Some(1));

    let out = &result.stdout;
    assert!(out.contains("4 tests: 1 passed, 3 failed in"), "{out}");
    assert!(out.contains("too early"), "{out}");
    assert!(out.contains("    torn down\n") && !out.contains("    ran\n"), "{out}");
    assert!(
        out.contains("    torn down test_a\n") && !out.contains("ran a"),
        "{out}"
    );
    assert!(out.contains("ran b"), "{out}");
    assert!(out.find("not now").unwrap() < out.find("twice").unwrap(), "{out}");
}

#[test]
fn a_hanging_test_is_aborted_and_the_others_run_in_a_new_host() {
    let folder = Folder::new();
    let script = "
        fn test_a() { agency::current().set(\"x\", 1); loop {} }
        fn test_b() { if agency::current().exists(\"x\") { throw \"the same cluster\"; } }
        fn test_c() { sleep(1000); }
        fn test_d() {}
        fn tear_down(name) { print(\"torn down \" + name); }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    // A script that hangs without a wait has as much real time.
    let result = with_enough_time(
        1.0,
        |limit| test(&folder, &["--test-timeout", limit, "--no-dump"]),
        |result| result.stdout.matches("error[test.timeout]").count() <= 2,
    );
    assert_eq!(result.code, Some(1));

    let out = &result.stdout;
    assert!(out.contains("4 tests: 2 passed, 2 failed"), "{out}");
    assert_eq!(out.matches("error[test.timeout]").count(), 2, "{out}");
    assert!(
        out.contains("torn down test_a") && out.contains("torn down test_c"),
        "{out}"
    );
}

#[test]
fn a_broken_file_is_a_failure_and_the_others_run() {
    let folder = Folder::new();
    folder.file("a_test.rhai", "fn test_a( {");
    folder.file("b_test.rhai", format!("{AGENT}fn test_b() {{}}"));
    folder.file("c_test.rhai", "fn test_c(x) {}");
    folder.file("d_test.rhai", "fn cluster() { #{ agnts: 1 } }\nfn test_d() {}");

    let result = test(&folder, &["--report", "github"]);
    assert_eq!(result.code, Some(1));

    // Readable text goes to stderr, the report to stdout.
    assert_contains(&result.stderr, "1 test: 1 passed, 3 failed outside of tests");
    assert_contains(&result.stderr, "test_c has parameters, but no values for them");
    assert_contains(&result.stderr, "did you mean 'agents'?");
    assert_eq!(
        lines(&result.stdout, "::error file=a_test.rhai,line=1,").len(),
        1,
        "{}",
        result.stdout
    );
    assert_eq!(result.stdout.lines().count(), 3, "{}", result.stdout);
}

#[test]
fn without_tests_the_exit_code_is_7() {
    let folder = Folder::new();
    assert_eq!(test(&folder, &[]).code, Some(7));
    folder.file("a_test.rhai", format!("{AGENT}fn test_a() {{}}"));
    assert_eq!(test(&folder, &["--filter", "test_b"]).code, Some(7));
    assert_eq!(test(&folder, &["no/such"]).code, Some(2));
    assert_eq!(test(&folder, &["--failed"]).code, Some(2), "nothing has failed");
}

#[test]
fn a_test_that_passes_after_a_retry_is_flaky() {
    let folder = Folder::new();
    let script = "
        fn test_a() {
            if agency::current().exists(\"tried\") { return; }
            agency::current().set(\"tried\", 1);
            throw \"once\";
        }
        fn test_b() { throw \"always\"; }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--retries", "1", "--no-dump"]);
    assert_eq!(result.code, Some(1));
    assert_contains(&result.stdout, "FLAKY   a_test.rhai::test_a");
    assert_contains(&result.stdout, "2 tests: 0 passed, 1 flaky, 1 failed");

    let result = test(&folder, &["--no-dump"]);
    assert_contains(&result.stdout, "2 tests: 0 passed, 2 failed");
}

#[test]
fn files_can_be_repeated_and_sharded() {
    let folder = Folder::new();
    for name in ["a", "b", "c"] {
        folder.file(&format!("{name}_test.rhai"), format!("{AGENT}fn test_{name}() {{}}"));
    }

    let result = test(&folder, &["--seeds", "2", "--shard", "2/3"]);
    assert_eq!(result.code, Some(0), "{}", result.stdout);
    assert_contains(&result.stdout, "2 tests: 2 passed");
    assert_eq!(
        result.stdout.matches("b_test.rhai::test_b").count(),
        2,
        "{}",
        result.stdout
    );
}

/// Spec: Z4
#[test]
fn each_failure_has_its_own_dump_and_nothing_is_overwritten() {
    let folder = Folder::new();
    let script = "
        fn test_a() {}
        fn test_b() { throw \"no\"; }
        fn test_c() { sleep(1000); }
    ";
    folder.file("a_test.rhai", script);

    let result = test(
        &folder,
        &[
            "--test-timeout",
            "60",
            "--legacy-reports",
            "legacy",
            "--report",
            "junit=j.xml",
        ],
    );
    assert_eq!(result.code, Some(1));

    let mut names: Vec<String> = std::fs::read_dir(folder.path().join("out"))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().to_string_lossy().into_owned())
        .filter(|name| name.ends_with(".zip"))
        .collect();
    names.sort();
    assert_eq!(names, ["a_test-test_b.zip", "a_test-test_c.zip"], "{}", result.stdout);

    for (name, test) in [("a_test-test_b.zip", "test_b"), ("a_test-test_c.zip", "test_c")] {
        let file = std::fs::File::open(folder.path().join("out").join(name)).unwrap();
        let mut archive = zip::ZipArchive::new(file).unwrap();
        let manifest: serde_json::Value = serde_json::from_reader(archive.by_name("manifest.json").unwrap()).unwrap();
        assert_eq!(manifest["reason"], "test_failed");
        assert_eq!(manifest["test"], test, "{manifest}");
        assert_eq!(manifest["agents"].as_array().unwrap().len(), 3, "{manifest}");
    }

    let tree = json(&folder, "legacy/UNITTEST_RESULT.json");
    let file = &tree["agencysh"]["a_test.rhai"];
    assert_eq!(file["test_c"]["timeout"], true, "{tree}");
    assert!(file["test_b"]["message"].as_str().unwrap().contains("no"));
    assert_eq!(json(&folder, "legacy/UNITTEST_RESULT_EXECUTIVE_SUMMARY.json"), false);
    assert_eq!(json(&folder, "legacy/UNITTEST_RESULT_CRASHED.json"), false);

    let xml = folder.read("j.xml");
    assert!(
        xml.contains("tests=\"3\" skipped=\"0\" failures=\"2\" errors=\"0\""),
        "{xml}"
    );
}

/// Spec: M87
#[test]
fn the_summary_is_pessimistic_before_the_first_test() {
    let folder = Folder::new();
    let script = "
        fn test_a() {
            print(fs::read(\"r/UNITTEST_RESULT_EXECUTIVE_SUMMARY.json\"));
            print(fs::read(\"r/UNITTEST_RESULT_CRASHED.json\"));
            print(fs::read(\"r/testfailures.txt\"));
        }
        fn test_b() { test::skip(\"later\"); }
    ";
    folder.file("sub/a_test.rhai", format!("{AGENT}{script}"));
    let result = test(&folder, &["--show-output", "--legacy-reports", "r"]);
    assert_eq!(result.code, Some(0), "{result:?}");

    let printed: Vec<&str> = lines(&result.stdout, "    ")
        .into_iter()
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .collect();
    assert_eq!(printed[..2], ["false", "true"], "{}", result.stdout);
    assert!(printed[2].starts_with("incomplete test run with: test"), "{printed:?}");
    assert_eq!(json(&folder, "r/UNITTEST_RESULT_EXECUTIVE_SUMMARY.json"), true);
    assert_eq!(json(&folder, "r/UNITTEST_RESULT_CRASHED.json"), false);

    let tree = json(&folder, "r/UNITTEST_RESULT.json");
    assert_eq!([&tree["status"], &tree["crashed"]], [true, false]);
    let suite = &tree["agencysh"];

    for key in [
        "status",
        "failed",
        "shutdown",
        "startupTime",
        "testDuration",
        "shutdownTime",
    ] {
        assert!(!suite[key].is_null(), "{key} in {tree}");
    }

    let file = &suite["sub/a_test.rhai"];
    for key in [
        "status",
        "failed",
        "total",
        "duration",
        "suiteName",
        "totalSetUp",
        "totalTearDown",
    ] {
        assert!(!file[key].is_null(), "{key} in {tree}");
    }

    assert_eq!([&file["total"], &file["failed"]], [2, 0]);
    assert_eq!(file["test_b"]["skipped"], true);
    let xml = std::fs::read_to_string(folder.path().join("r/UNITTEST_RESULT_CE_agencysh__sub_a_test.rhai.xml"));
    let xml = xml.unwrap();
    assert!(
        xml.contains("<testsuite errors=\"0\" failures=\"0\" tests=\"2\""),
        "{xml}"
    );
    assert!(xml.contains("<skipped/>"), "{xml}");
}

/// Spec: M75
#[test]
fn marks_are_written_to_the_agency_only_with_the_option() {
    let folder = Folder::new();
    let script = "
        fn test_a() { print(agency::current().get(\"Testing\")); }
        fn test_b() { print(agency::current().get(\"Testing/test_a\").keys()); }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let result = test(&folder, &["--marks", "--show-output", "--strict"]);
    assert_eq!(result.code, Some(0), "{}", result.stdout);
    assert!(
        result.stdout.contains("[ \"Begin\", \"End\" ]") || result.stdout.contains("[\"Begin\", \"End\"]"),
        "{}",
        result.stdout
    );
}

/// Spec: M88
#[test]
fn leftovers_of_a_file_are_reported_and_are_failures_on_shared_servers() {
    let folder = Folder::new();
    let script = "
        fn test_a() {}
        fn test_b() {
            agency::current().set(\"Target/ReplicatedLogs/shop/7\", #{ id: 7 });
            agency::current().set(\"Plan/Databases/shop\", #{});
        }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &[]);
    assert_eq!(
        result.code,
        Some(0),
        "leftovers on an own cluster are not failures: {}",
        result.stdout
    );
    assert!(!result.stdout.contains("left behind"), "{}", result.stdout);

    let result = test(&folder, &["--strict", "--no-dump"]);
    assert_eq!(result.code, Some(1));
    assert_contains(&result.stdout, "left behind: the replicated log shop/7 (since test_b)");
    assert_contains(&result.stdout, "2 tests: 2 passed, 2 failed outside of tests");

    let result = test(
        &folder,
        &["--strict", "--skip-check", "agency", "--skip-check", "databases"],
    );
    assert_eq!(result.code, Some(0), "{}", result.stdout);

    folder.file("b_test.rhai", "fn test_x() { process::start(\"sleep\", [\"1000\"]); }");
    let result = test(&folder, &["b_test.rhai", "--backend", "embedded"]);
    assert_eq!(result.code, Some(1));
    assert_contains(&result.stdout, "left behind: the child sleep 1000");
}

#[test]
fn ctrl_c_stops_all_tests_and_prints_a_summary() {
    let folder = Folder::new();
    let script = "fn test_a() {}\nfn test_b() { fs::write(\"begun\", \"\"); loop {} }\nfn test_c() {}\n";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let mut child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .current_dir(folder.path())
        .args(["test", "--no-dump"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut out = child.stdout.take().unwrap();

    wait_until("start of the second test", || folder.path().join("begun").exists());
    kill(pid_of(&child), Signal::SIGINT).unwrap();

    let mut rest = String::new();
    out.read_to_string(&mut rest).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130), "{rest}");
    assert!(rest.contains("FAILED  a_test.rhai::test_b"), "{rest}");
    assert!(rest.contains("skipped a_test.rhai::test_c: interrupted"), "{rest}");
    assert!(rest.contains("3 tests: 1 passed, 1 failed, 1 skipped"), "{rest}");
}

#[test]
fn a_crashed_server_is_reported_with_the_end_of_its_log() {
    let folder = Folder::new();
    let script = "
        fn cluster() {
            #{
                agents: 1, dbservers: 2, backend: \"processes\",
                supervision_grace_period: 3.0, supervision_ok_threshold: 1.5,
            }
        }
        fn test_a() {}
        fn test_b() {
            let victim = cluster::current().find(\"dbserver1\").status().pid;
            process::run(\"sh\", [\"-c\", `kill -9 ${victim}`]);
            let a = agency::current();
            let has_failed_server = |health| health.values().filter(|record| record.Status == \"FAILED\").len() == 1;
            a.wait_until(\"Supervision/Health\", has_failed_server);
        }
        fn test_c() { if cluster::current().find(\"dbserver1\").state() != \"running\" { throw \"the same cluster\"; } }
    ";
    folder.file("a_test.rhai", script);

    // The directory of a cluster is kept after a crash.
    let mut command = program();
    command.current_dir(folder.path()).env("TMPDIR", folder.path());
    let result = output_of(command.args(["test", "--no-dump", "--legacy-reports", "r"]));
    assert_eq!(result.code, Some(1), "{}", result.stdout);

    let out = &result.stdout;
    assert!(out.contains("FAILED  a_test.rhai::test_b"), "{out}");
    assert!(out.contains("error[cluster.crashed]: dbserver1 (process"), "{out}");
    assert!(out.contains("signal 9") || out.contains("SIGKILL"), "{out}");
    assert!(out.contains("3 tests: 2 passed, 1 failed"), "{out}");
    assert_eq!(json(&folder, "r/UNITTEST_RESULT_CRASHED.json"), true);
}

#[test]
fn existing_servers_are_shared_and_must_be_sufficient() {
    let folder = Folder::new();
    let agency = embedded(1, 0, 0);
    let endpoint = agency.agent_urls().unwrap().remove(0);
    folder.file(
        "a_test.rhai",
        format!("{AGENT}fn test_a() {{ agency::current().set(\"seen\", 1); }}"),
    );
    folder.file(
        "b_test.rhai",
        format!("{AGENT}fn test_b() {{ if agency::current().get(\"seen\") != 1 {{ throw 1; }} }}"),
    );
    folder.file(
        "c_test.rhai",
        "fn cluster() { #{ agents: 1, dbservers: 3 } }\nfn test_c() {}",
    );

    let result = test(&folder, &["--endpoint", &endpoint]);
    assert_eq!(result.code, Some(0), "{}", result.stdout);
    assert_contains(&result.stdout, "3 tests: 2 passed, 1 skipped");
    assert_contains(&result.stdout, "it requires 3 DB-servers, found 0");

    // A file that breaks the shared servers stops the run.
    folder.file(
        "a_test.rhai",
        format!("{AGENT}fn test_a() {{ agency::current().set(\"Target/ToDo/9\", #{{}}); }}"),
    );
    let result = test(&folder, &["--endpoint", &endpoint, "--no-dump"]);
    assert_eq!(result.code, Some(1), "{}", result.stdout);
    assert_contains(&result.stdout, "left behind: the job 9 in ToDo (since test_a)");
    assert_contains(&result.stdout, "a_test.rhai did not leave the cluster as it found it");
    assert_contains(&result.stdout, "3 tests: 1 passed, 2 skipped, 1 failed outside");
}

#[test]
fn failed_repeats_files_that_failed_outside_of_tests() {
    let folder = Folder::new();
    folder.file("a_test.rhai", "fn test_a() { throw \"x\"; }");
    folder.file("b_test.rhai", "fn test_b() { let x = ; }");
    folder.file("c_test.rhai", "fn test_c() {}\nfn tear_down_all() { throw \"x\"; }");
    folder.file("d_test.rhai", "fn test_d() {}");
    assert_eq!(test(&folder, &["--no-dump"]).code, Some(1));

    folder.file("a_test.rhai", "fn test_a() {}");
    let broken = test(&folder, &["--no-dump", "--failed"]);
    assert_eq!(broken.code, Some(1), "{}", broken.stdout);

    for name in [
        "ok      a_test.rhai::test_a",
        "b_test.rhai (load)",
        "c_test.rhai (tear_down_all)",
    ] {
        assert!(broken.stdout.contains(name), "{name}: {}", broken.stdout);
    }
    assert!(!broken.stdout.contains("test_d"), "{}", broken.stdout);

    folder.file("b_test.rhai", "fn test_b() {}");
    folder.file("c_test.rhai", "fn test_c() {}");
    let repaired = test(&folder, &["--no-dump", "--failed"]);
    assert_eq!(repaired.code, Some(0), "{}", repaired.stdout);
    assert_contains(&repaired.stdout, "2 tests: 2 passed");
    assert!(test(&folder, &["--failed"]).stderr.contains("no failed tests"));
}

#[test]
fn files_that_no_filter_can_match_are_not_loaded() {
    let folder = Folder::new();
    folder.file("a_test.rhai", "fn test_a() {}");
    folder.file("b_test.rhai", "fn test_b() { let x = ; }");
    assert_eq!(test(&folder, &["--filter", "a_test.rhai::*"]).code, Some(0));
    assert_eq!(
        test(&folder, &["--filter", "test_a"]).code,
        Some(1),
        "b may have a test_a, too"
    );
}

#[test]
fn functions_see_the_constants_of_their_file() {
    let folder = Folder::new();
    let script = "const LIMIT = 3; const ITEMS = json::parse(\"[1, 2]\");
        fn limit() { global::LIMIT + global::ITEMS[1] }
        fn test_a() { assert::equal(limit(), 5); }";
    folder.file("a_test.rhai", script);
    assert_eq!(test(&folder, &[]).code, Some(0));

    let file = folder.file("a.rhai", format!("{script}\ntest_a();"));
    for command in ["run", "check"] {
        let result = agencysh(&["--endpoint", "none", command, &file]);
        assert_eq!((result.code, &*result.stderr), (Some(0), ""), "{command}");
    }
}

#[test]
fn every_added_test_runs_and_a_file_without_tests_fails() {
    let folder = Folder::new();
    folder.file(
        "helper.rhai",
        "fn add(sizes) { \
         test::add_suite(\"s\", sizes.map(|n| [\"test_size\", || if n < 0 { throw `size ${n}`; }]), #{}); }\n\
         fn one() { 1 }",
    );
    let script = "import \"helper\" as helper;
        fn test_size() { throw \"own\"; }
        helper::add([5, -1]);
        test::add_suite(\"t\", [[\"test_import\", || assert::equal(helper::one(), 1)]], #{});";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    folder.file("b_test.rhai", format!("{AGENT}fn testOther() {{ throw 1; }}"));

    // This runs in another working folder, where the import has to work as well.
    let path = folder.path().to_str().unwrap();
    let result = agencysh(&["test", "--no-dump", "--output-directory", &format!("{path}/out"), path]);
    assert_eq!(result.code, Some(1), "{}", result.stdout);

    let out = &result.stdout;
    assert!(out.contains("4 tests: 2 passed, 2 failed"), "{out}");
    assert!(out.contains("size -1") && out.contains("own"), "{out}");
    assert!(out.contains("error[test.no_tests]"), "{out}");

    let all = format!("{out}{}", result.stderr);
    assert!(
        all.contains("'testOther' is not called") && all.contains("fn test_other"),
        "{all}"
    );
}

#[test]
fn a_failure_names_the_faults_that_an_earlier_test_has_left() {
    let folder = Folder::new();
    let script = "
        fn cluster() { #{ agents: 1, dbservers: 1 } }
        fn test_a() { servers::set_maintenance(true); cluster::current().find(`dbserver1`).kill(); }
        fn test_b() { assert(false); }";
    folder.file("a_test.rhai", script);
    assert_contains(
        &test(&folder, &["--no-dump"]).stdout,
        "before this test began, dbserver1 was down, and maintenance mode was set",
    );
}

#[test]
fn a_long_output_is_shortened_in_reports_and_does_not_count_as_memory() {
    let folder = Folder::new();
    let script = r#"
        fn test_soak() {
            let line = "<".repeat(9999);
            print("first");
            for n in 0..6000 { print(line); }
            print("last");
            throw "&".repeat(300000);
        }
        fn test_brief() { print("brief"); }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let options = ["--no-dump", "--max-memory", "40000000", "--report", "junit=junit.xml"];
    let result = test(&folder, &options);
    assert_contains(&result.stdout, "1 passed, 1 failed");
    assert!(!result.stdout.contains("limit.memory"));

    let whole = folder.read("out/a_test-test_soak.output.txt");
    assert!(whole.len() > 60_000_000 && whole.contains("first\n") && whole.contains("last\n"));
    assert!(!folder.path().join("out/a_test-test_brief.output.txt").exists());

    let junit = folder.read("junit.xml");
    let remark = "the whole output is in out/a_test-test_soak.output.txt";
    for report in [&result.stdout, &junit] {
        assert!(report.contains("first\n") && report.contains("last\n") && report.contains(remark));
    }
    // Texts end at a tag, and attributes at a quote.
    assert!(junit.split(['<', '>', '"']).all(|node| node.len() <= 1_000_000));
}
