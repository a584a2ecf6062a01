//! The programs and the scripts that a script starts.

use crate::running_cluster::RunningCluster;
use crate::support::{Folder, agencysh_in, assert_exit, assert_prints, output_of};

#[test]
fn both_outputs_can_go_to_one_file() {
    let folder = Folder::new();
    for stderr in ["file: `log`", "file: `./log`", "file: `log`, append: true"] {
        let script = format!(
            "let files = #{{ stdout: #{{ file: `log` }}, stderr: #{{ {stderr} }} }};
             process::run(`sh`, [`-c`, `echo a >&2; echo b; printf c >&2`], files);
             fs::read(`log`)"
        );
        assert_prints(&agencysh_in(&folder, &["eval", &script]), "a\nb\nc\n");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_runner_ends_a_leftover_child_with_its_descendants() {
    let folder = Folder::new();
    let script = "
        fn cluster() { #{ agents: 1, backend: `embedded` } }
        fn test_a() {
            process::start(`sh`, [`-c`, `sleep 100 >/dev/null 2>&1 & echo $! >new; mv new pid; wait`]);
            wait::poll(|| fs::exists(`pid`));
        }";
    folder.file("a_test.rhai", script);
    agencysh_in(&folder, &["test", "a_test.rhai"]);

    let pid = std::fs::read_to_string(folder.path_of("pid")).unwrap();
    // A process that has ended has no command line, even before it is reaped.
    assert_eq!(
        std::fs::read(format!("/proc/{}/cmdline", pid.trim())).unwrap_or_default(),
        b""
    );
}

#[test]
fn a_started_script_gets_credentials_from_pipes_and_passes_them_to_nobody() {
    let folder = Folder::new();
    let secret = folder.file("secret", "a-secret-of-this-test");
    let cluster = RunningCluster::start(&["--agents=1", "--tls", "--jwt-secret-file", &secret]);
    let topology = agencysh_cluster::Topology::read(&cluster.topology).unwrap();
    folder.file(
        "child.rhai",
        "agency::current().set(`x`, 1); process::run(`env`, [], #{ stdout: #{ file: `log` } });",
    );
    let script = "process::wait_for_script(process::start_script(`child.rhai`).pid); agency::current().get(`x`)";

    let temporary = Folder::new();
    let mut command = assert_cmd::Command::new("bash");
    command
        .current_dir(folder.path())
        .env("TMPDIR", temporary.path())
        .args([
            "-c",
            r#""$0" --endpoint "$1" --jwt-secret-file <(cat secret) --ca-file <(cat "$3") eval "$2""#,
        ])
        .args([env!("CARGO_BIN_EXE_agencysh"), &topology.agents[0].url, script])
        .arg(topology.ca_file.unwrap());
    assert_prints(&output_of(&mut command), "1\n");

    let variables = std::fs::read_to_string(folder.path_of("log")).unwrap();
    assert!(!variables.contains("a-secret-of-this-test") && !variables.contains("Bearer"));
    assert_eq!(std::fs::read_dir(temporary.path()).unwrap().count(), 0);
}

#[test]
fn a_read_only_run_changes_a_cluster_neither_through_a_script_nor_by_signals() {
    let cluster = RunningCluster::start(&["--agents=1"]);
    let topology = format!("--topology={}", cluster.topology.display());
    let folder = Folder::new();
    folder.file("child.rhai", "agency::current().remove(`Plan`);");

    for script in [
        "process::wait_for_script(process::start_script(`child.rhai`).pid)",
        "cluster::current().leader().kill()",
        "cluster::current().shutdown()",
        "process::suspend(cluster::current().leader().status().pid)",
        "process::set_priority(cluster::current().leader().status().pid, 19)",
    ] {
        let result = agencysh_in(&folder, &[&topology, "--read-only", "eval", script]);
        assert_exit(&result, 1, "permission.agency_writes");
    }

    let own_priority = "process::set_priority(process::id(), 19)";
    assert_prints(&agencysh_in(&folder, &["--read-only", "eval", own_priority]), "");
}

#[test]
fn a_child_of_a_test_does_not_write_into_the_report() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        "fn test_child() { process::run(`echo`, [`backup done`]); }",
    );

    let output = agencysh_in(&folder, &["test", "--embedded=1,0,0", "--report=junit"]);
    assert!(output.stdout.starts_with("<?xml"), "{}", output.stdout);
    assert_exit(&output, 0, "backup done");
}

#[test]
fn the_error_of_a_second_client_reaches_its_parent() {
    let folder = Folder::new();
    folder.file("child.rhai", "throw `another ` + `owner`;");
    let script = "let pid = process::start_script(`child.rhai`, #{ stderr: `null` }).pid;
        assert::throws(|| process::wait_for_script(pid), `process.script_failed`);
        process::wait_for_script(pid)";
    assert_exit(
        &agencysh_in(&folder, &["--embedded=1,0,0", "eval", script]),
        1,
        "another owner",
    );
}

/// No program ends before all of them have their signal, or else is killed.
#[cfg(target_os = "linux")]
#[test]
fn the_children_of_stopped_tasks_get_their_signals_together() {
    const PROGRAM: &str = "trap 'touch signaled.$1; until [ $(ls signaled.* | wc -l) = 4 ]; do sleep .05; done
        touch ended.$1; exit' TERM
        touch ready.$1; for round in $(seq 1200); do sleep .1; done";
    const SCRIPT: &str = "
        let client = |n| || errors::finally(|| process::run(`sh`, [`client.sh`, n]), || fs::write(`cleaned.${n}`, ``));
        let is_ready = || [1, 2, 3, 4].all(|n| fs::exists(`ready.${n}`));
        let fail = || { while !is_ready.call() { sleep(0.01); } throw `enough`; };
        task::all([client.call(1), client.call(2), || task::all([client.call(3), client.call(4)]), fail]);";

    let folder = Folder::new();
    folder.file("client.sh", PROGRAM);
    assert_exit(&agencysh_in(&folder, &["eval", SCRIPT]), 1, "enough");
    for name in ["ended", "cleaned"] {
        for n in 1..=4 {
            assert!(folder.path().join(format!("{name}.{n}")).exists(), "{name}.{n}");
        }
    }
}
