//! Child processes of scripts, and Ctrl-C.

use std::io::{BufRead, BufReader, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Child, ChildStdout, Command, Stdio};

use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;

use crate::support::{is_running, pid_of, program};
use crate::wait::wait_until;

/// The program with a script that prints a line before it waits for an interrupt.
struct Waiting {
    child: Child,
    output: BufReader<ChildStdout>,
}

impl Waiting {
    /// Starts the program in its own process group, as a shell does, and waits for the line.
    fn start(code: &str) -> (Self, String) {
        Self::start_with(&["eval", code])
    }

    fn start_with(args: &[&str]) -> (Self, String) {
        let mut child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .args(["--endpoint", "none", "--deadline", "60"])
            .args(args)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let mut waiting = Self {
            output: BufReader::new(child.stdout.take().unwrap()),
            child,
        };
        let line = waiting.line();
        (waiting, line)
    }

    fn pid(&self) -> Pid {
        pid_of(&self.child)
    }

    fn line(&mut self) -> String {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        line.trim_end().to_owned()
    }

    /// Remaining stdout, stderr, and the exit code or the negated number of the fatal signal.
    fn end(mut self) -> (String, String, Option<i32>) {
        let mut output = String::new();
        let mut errors = String::new();
        self.output.read_to_string(&mut output).unwrap();
        self.child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();

        let status = self.child.wait().unwrap();
        let code = status.code().or_else(|| status.signal().map(|signal| -signal));
        (output, errors, code)
    }
}

/// Spec: D11
#[test]
fn a_script_can_clean_up_after_an_interrupt_and_exit_with_0() {
    let (waiting, line) = Waiting::start(
        "time::interrupt_sets_deadline(true); \
         let child = process::start(\"sleep\", [60], #{ new_group: true }); \
         try { print(\"ready\"); sleep(50); sleep(0); } catch (e) { \
           let end = process::kill(child.pid); time::clear_deadline(); \
           print(e.error_num, e.message, end.signal); exit(0); } exit(9)",
    );
    assert_eq!(line, "ready");

    kill(waiting.pid(), Signal::SIGINT).unwrap();
    assert_eq!(
        waiting.end(),
        ("36 interrupted by a signal 15\n".into(), String::new(), Some(0))
    );
}

#[test]
fn an_interrupt_aborts_waits_for_children_with_130() {
    for wait in [
        "process::run(\"cat\", [], #{ stdin: \"pipe\", capture: true, new_group: true })",
        "process::kill(child.pid, 18, #{ wait: true, grace: 60, timeout: 60 })",
    ] {
        // The children exit when their stdin is closed, which the program holds.
        let (waiting, _) = Waiting::start(&format!(
            "let child = process::start(\"cat\", [], \
             #{{ stdin: \"pipe\", stdout: \"pipe\", stderr: \"null\", new_group: true }}); \
             print(\"ready\"); {wait}; exit(9)"
        ));
        kill(waiting.pid(), Signal::SIGINT).unwrap();
        let (_, errors, code) = waiting.end();
        assert_eq!(code, Some(130), "{wait}: {errors}");
    }
}

#[test]
fn an_interrupt_aborts_each_of_several_scripts() {
    let option = "--javascript.execute-string";
    let second = "print(\"second\"); require(\"internal\").sleep(50)";
    let (mut waiting, _) = Waiting::start_with(&[option, "print(\"first\")", option, second]);
    assert_eq!(waiting.line(), "second");
    kill(waiting.pid(), Signal::SIGINT).unwrap();
    let (_, errors, code) = waiting.end();
    assert_eq!(code, Some(130), "{errors}");
}

#[test]
fn a_second_interrupt_exits_even_if_the_script_catches_the_first() {
    let (mut waiting, _) = Waiting::start(
        "time::interrupt_sets_deadline(true); \
         try { print(\"ready\"); sleep(50); sleep(0); } catch { print(\"once\"); } loop { }",
    );
    kill(waiting.pid(), Signal::SIGINT).unwrap();
    assert_eq!(waiting.line(), "once");
    // Signals within a second count as one.
    std::thread::sleep(std::time::Duration::from_secs(1));
    kill(waiting.pid(), Signal::SIGINT).unwrap();
    assert_eq!(waiting.end().2, Some(130));
}

#[test]
fn ctrl_c_reaches_children_of_the_same_group_only() {
    let (waiting, line) = Waiting::start(
        "time::interrupt_sets_deadline(true); \
         let same = process::start(\"sleep\", [60]); \
         let own = process::start(\"sleep\", [60], #{ new_group: true, stdout: \"null\", stderr: \"null\" }); \
         try { print(own.pid); sleep(50); sleep(0); } catch { time::clear_deadline(); \
         print(process::status(same.pid, #{ wait: true }).signal, process::status(own.pid).status); } exit(0)",
    );

    // This signals the whole process group, as a terminal does.
    killpg(waiting.pid(), Signal::SIGINT).unwrap();
    let (output, errors, code) = waiting.end();
    assert_eq!((output.as_str(), code), ("2 RUNNING\n", Some(0)), "{errors}");

    let own = Pid::from_raw(line.parse().unwrap());
    assert!(is_running(own), "the child was killed with the program");
    kill(own, Signal::SIGKILL).unwrap();
    wait_until("exit of the child", || !is_running(own));
}

/// Spec: P9
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn children_of_a_background_job_can_be_interrupted() {
    // A shell without job control starts background jobs with both signals ignored.
    let line = "trap '' INT QUIT; exec \"$0\" --endpoint none eval \
                'print(process::run(\"grep\", [\"SigIgn\", \"/proc/self/status\"], #{ capture: true }).stdout)'";
    let output = Command::new("sh")
        .args(["-c", line, env!("CARGO_BIN_EXE_agencysh")])
        .output()
        .unwrap();

    let result = String::from_utf8(output.stdout).unwrap();
    let set = result.split_whitespace().last().unwrap();
    let ignored = u64::from_str_radix(set, 16).unwrap();
    // Bit n - 1 stands for signal n: SIGINT is 2, SIGQUIT is 3.
    assert_eq!(ignored & 0b110, 0, "{result}");
}

/// Spec: SH1
#[test]
fn process_exit_is_the_exit_code() {
    for (code, exit) in [("process::exit(0)", 0), ("try { process::exit(7); } catch {}", 7)] {
        let output = program().args(["--endpoint", "none", "eval", code]).output().unwrap();
        assert_eq!(output.status.code(), Some(exit), "{code}");
    }
}
