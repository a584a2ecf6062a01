//! Checks the cleanup after every way in which a run can end.

use std::process::{Command, Stdio};

use agencysh_test_support::parallel::check_all;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::running_cluster::RunningCluster;
use crate::support::{Background, Folder, agencysh_in, embedded, is_running, pid_of};
use crate::wait::{wait_for, wait_until};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Ending {
    Success,
    Error,
    Exit,
    Deadline,
    TestTimeout,
    Signal(Signal),
    ClosedOutput,
    StalledOutput,
    StalledOutputAndSignal,
}

/// Each ending with the exit code of a script, and that of a test.
const ENDINGS: [(Ending, Option<i32>, i32); 11] = [
    (Ending::Success, Some(0), 1),
    (Ending::Error, Some(1), 1),
    (Ending::Exit, Some(9), 1),
    (Ending::Deadline, Some(124), 124),
    (Ending::TestTimeout, None, 1),
    (Ending::Signal(Signal::SIGINT), Some(130), 130),
    (Ending::Signal(Signal::SIGTERM), Some(130), 130),
    (Ending::Signal(Signal::SIGHUP), Some(130), 130),
    (Ending::ClosedOutput, Some(141), 141),
    (Ending::StalledOutput, Some(124), 124),
    (Ending::StalledOutputAndSignal, Some(130), 130),
];

impl Ending {
    /// The code during which the run ends. It creates the file `ready`, with the id of a grandchild if it waits for
    /// one.
    fn code(self) -> &'static str {
        match self {
            Self::Success => r#"fs::write("ready", "");"#,
            Self::Error => r#"fs::write("ready", ""); throw "failure";"#,
            Self::Exit => r#"fs::write("ready", ""); exit(9);"#,
            Self::ClosedOutput | Self::StalledOutput | Self::StalledOutputAndSignal => {
                r#"fs::write("ready", ""); for line in 0..500 { print("x".repeat(1000)); }"#
            }
            _ => r#"process::run("sh", ["-c", "sleep 600 & echo $! > pid; mv pid ready; wait"]);"#,
        }
    }

    /// Runs agencysh until it has ended in this way, and returns its exit code.
    fn run(self, folder: &Folder, arguments: &[&str]) -> Option<i32> {
        let is_ready = || folder.path().join("ready").exists();
        // On a busy machine, a time limit may pass too early.
        for seconds in ["2", "8", "32"] {
            let (reader, writer) = std::io::pipe().unwrap();
            let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
            command.arg(arguments[0]);
            match self {
                Self::Deadline | Self::StalledOutput => command.args(["--deadline", seconds]),
                Self::TestTimeout => command.args(["--test-timeout", seconds]),
                _ => &mut command,
            };
            command.args(&arguments[1..]).current_dir(folder.path());
            let mut run = Background(
                command
                    .stdout(writer.try_clone().unwrap())
                    .stderr(writer)
                    .spawn()
                    .unwrap(),
            );

            wait_until("the start", || is_ready() || run.0.try_wait().unwrap().is_some());
            match self {
                Self::Signal(signal) => kill(pid_of(&run.0), signal).unwrap(),
                Self::StalledOutputAndSignal => kill(pid_of(&run.0), Signal::SIGTERM).unwrap(),
                Self::ClosedOutput => drop(reader),
                _ => {}
            }

            let status = wait_for(&format!("the end by {self:?}"), || run.0.try_wait().unwrap());
            if is_ready() {
                let awaited = folder.read("ready").trim().parse().map(Pid::from_raw);
                assert!(!awaited.is_ok_and(is_running), "{self:?} leaves a program behind");
                return status.code();
            }
        }
        panic!("{self:?}: the run did not get ready");
    }
}

#[test]
fn a_script_runs_its_cleanups_and_keeps_what_it_has_changed_on_purpose() {
    let cluster = embedded(1, 0, 0);
    let endpoint = cluster.frontend().unwrap().url;
    check_all(4, &ENDINGS, |&(ending, code, _)| {
        if code.is_none() {
            return Ok(());
        }
        let folder = Folder::new();
        let script = format!(
            r#"agency::current().set("{ending:?}", true);
            if !fs::exists("daemon") {{ fs::write("daemon", `${{process::start("sleep", [120]).pid}}`); }}
            let cleanup = || {{ print("cleanup"); fs::write("cleaned", `${{fs::exists("ready")}}`); }};
            errors::finally(|| {{ {} }}, cleanup);"#,
            ending.code()
        );
        assert_eq!(
            ending.run(&folder, &["eval", "--endpoint", &endpoint, &script]),
            code,
            "{ending:?}"
        );

        let daemon = Pid::from_raw(folder.read("daemon").parse().unwrap());
        assert!(is_running(daemon), "{ending:?}");
        kill(daemon, Signal::SIGKILL).unwrap();
        assert_eq!(folder.read("cleaned"), "true", "{ending:?}");
        assert!(cluster.agency().unwrap().exists(&format!("{ending:?}")).unwrap());
        Ok(())
    });
}

#[test]
fn a_test_leaves_neither_faults_nor_maintenance_behind() {
    let cluster = RunningCluster::start(&["--agents=1", "--dbservers=3"]);
    for (ending, _, code) in ENDINGS {
        let folder = Folder::new();
        let test = r#"fn test_faults() {
            servers::set_maintenance(true, #{ wait: false });
            let servers = cluster::current().servers("dbserver");
            agency::current().set(`Target/MaintenanceDBServers/${servers[0].id}`, #{ Mode: "maintenance" });
            servers[0].fail_at("SynchronizeShard::disable");
            servers[1].suspend();
            servers[2].kill();
            ENDING
        }"#;
        folder.file("a_test.rhai", test.replace("ENDING", ending.code()));
        let arguments = ["test", "--topology", cluster.file(), "--no-dump", "--show-output"];
        assert_eq!(ending.run(&folder, &arguments), Some(code), "{ending:?}");

        let left = cluster.eval(
            r#"json::stringify([
            agency::current().get("Supervision/Maintenance"),
            agency::current().get("Target/MaintenanceDBServers"),
            cluster::current().find("dbserver1").fail_points(),
            cluster::current().servers().map(|server| server.state()).filter(|state| state != "running"),
        ])"#,
        );
        assert_eq!(left, "[null,{},[],[]]\n", "{ending:?}");
    }
}

#[test]
fn maintenance_that_was_on_before_a_test_is_on_again_afterwards() {
    let cluster = embedded(1, 1, 1);
    let agency = cluster.agency().unwrap();
    agency.set("Supervision/Maintenance", "on".into()).unwrap();
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        "fn test_off() { servers::set_maintenance(false, #{ wait: false }); }",
    );

    for name in ["agent1", "coordinator1"] {
        let result = agencysh_in(&folder, &["test", "--endpoint", &cluster.find(name).unwrap().url]);
        assert_eq!(result.code, Some(0), "{result:?}");
        assert_eq!(agency.get("Supervision/Maintenance").unwrap(), Some("on".into()));
    }
}

#[test]
fn under_nohup_a_script_and_its_programs_outlast_a_hang_up() {
    let script = r#"process::run("sh", ["-c", "kill -HUP $PPID $$; sleep 0.2; echo survived"]).exit"#;
    let output = Command::new("nohup")
        .args([env!("CARGO_BIN_EXE_agencysh"), "eval", script])
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "survived\n0\n");
}
