//! Blocking built-in functions return at the deadline of the run and at an interrupt.
//!
//! The shortest delay of a few attempts counts, as other load on the machine only adds time.

use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use agencysh::{Host, HostBuilder, Permissions, Stop};

use crate::server::{FullBacklog, MockResponse, MockServer, json};

/// Accepted delay after the deadline; calls that ignore it take much longer.
const TOLERANCE: Duration = Duration::from_millis(500);
const DEADLINE: Duration = Duration::from_millis(150);
const MAX_ATTEMPTS: usize = 10;

fn host() -> HostBuilder {
    Host::builder().permissions(Permissions::all())
}

/// Runs a script that must be stopped, and returns the cause.
fn run(host: &Host, script: &str) -> Stop {
    match host.eval(script) {
        Err(error) => error.stop().cloned().unwrap_or_else(|| panic!("{script}: {error}")),
        other => panic!("{script}: {other:?}"),
    }
}

/// Returns the shortest of several delays that `measure` returns.
fn shortest_delay(mut measure: impl FnMut() -> Duration) -> Duration {
    let mut shortest = Duration::MAX;
    for _ in 0..MAX_ATTEMPTS {
        shortest = shortest.min(measure());
        if shortest <= TOLERANCE {
            break;
        }
    }
    shortest
}

/// Checks that both the deadline and an interrupt end `script` in time, even though it catches errors.
#[track_caller]
fn assert_stops(what: &str, script: &str) {
    let guarded = format!("loop {{ try {{ {script} }} catch {{}} }}");

    let delay = shortest_delay(|| {
        let host = host().deadline(DEADLINE).build().unwrap();
        let begin = Instant::now();
        assert_eq!(run(&host, &guarded), Stop::Deadline, "{what}");
        begin.elapsed().saturating_sub(DEADLINE)
    });
    assert!(delay <= TOLERANCE, "{what}: {delay:?} after the deadline");

    let delay = shortest_delay(|| {
        let started = Arc::new(AtomicBool::new(false));
        let sink = Arc::clone(&started);
        let host = host()
            .deadline(Duration::from_secs(30))
            .log_sink(move |_| sink.store(true, Ordering::SeqCst))
            .build()
            .unwrap();
        let announced = format!("log::info(`started`); {guarded}");
        let handle = host.interrupt_handle();

        std::thread::scope(|scope| {
            let interrupted = scope.spawn(move || {
                // The start of a run clears earlier interrupts.
                crate::wait::wait_until("the start of the run", || started.load(Ordering::SeqCst));
                std::thread::sleep(DEADLINE);
                handle.interrupt();
                Instant::now()
            });
            assert_eq!(run(&host, &announced), Stop::Interrupted, "{what}");
            Instant::now().saturating_duration_since(interrupted.join().unwrap())
        })
    });
    assert!(delay <= TOLERANCE, "{what}: {delay:?} after the interrupt");
}

#[test]
fn h24_an_agent_that_never_responds() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();
    for call in ["read(`/`)", "set(`x`, 1)", "health()", "poll(0)"] {
        assert_stops(call, &format!("agency::connect(#{{ endpoints: `{address}` }}).{call}"));
    }
}

#[test]
fn h24_a_server_that_sends_a_byte_at_a_time() {
    for head in [
        "HTTP/1.1 200 OK\r\nX: ",
        "HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n",
    ] {
        let server = MockServer::start(move |_| MockResponse::Trickle(head.as_bytes().to_vec()));
        let url = &server.url;
        assert_stops("get", &format!("http::get(\"{url}/\", #{{ timeout: 20 }})"));
        let download = format!("http::download(\"{url}/\", fs::temp_file(), #{{ timeout: 20 }})");
        assert_stops("download", &download);
        assert_stops(
            "agency",
            &format!("agency::connect(#{{ endpoints: \"{url}\" }}).read(\"/\")"),
        );
    }
}

#[test]
fn h24_a_server_that_accepts_no_connection() {
    let full = FullBacklog::new();
    let address = &full.address;
    assert_stops("get", &format!("http::get(\"http://{address}/\", #{{ timeout: 20 }})"));
    assert_stops("can_connect", &format!("net::can_connect(\"{address}\", 20)"));
    let agency = format!("agency::connect(#{{ endpoints: \"{address}\" }}).read(\"/\")");
    assert_stops("agency", &agency);
}

#[test]
fn d4_agents_without_a_leader() {
    let server = MockServer::start(|_| json(503, r#"{"message":"No leader"}"#));
    let agency = format!("agency::connect(#{{ endpoints: \"{}\" }})", server.url);
    for call in [
        "set(\"x\", 1)",
        "wait_until(\"x\", |v| false, #{ timeout: 20 })",
        "watch(\"x\", |v| true, 20)",
    ] {
        assert_stops(call, &format!("{agency}.{call}"));
    }
}

#[test]
fn d2_sleeps() {
    assert_stops("sleep", "time::sleep(60)");
    assert_stops("global sleep", "sleep(60)");
}

#[test]
fn a_pipe_without_another_end() {
    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let pipe = pipe.to_str().unwrap();

    assert_stops("read", &format!("fs::read(\"{pipe}\")"));
    assert_stops("write", &format!("fs::write(\"{pipe}\", \"x\")"));
}

#[test]
fn infinite_loops() {
    for empty in [
        "loop {}",
        "while y {}",
        "do {} while y;",
        "while m.a { y; }",
        "loop { y; }",
    ] {
        assert_stops("a loop", &format!("let y = true; let m = #{{ a: true }}; {empty}"));
    }

    assert_stops("pbkdf2", "crypto::pbkdf2(\"s\", \"p\", 1000000000, 20)");
    assert_stops(
        "a callback",
        "let a = []; a.pad(1000, 1); a.filter(|x| { for i in 0..100000 {} true })",
    );
}

/// The engine checks the deadline only between operations of the script.
#[test]
fn slow_calls_in_a_loop() {
    for (what, prepare, call) in [
        ("hash", "let b = blob(200000);", "crypto::md5(b)"),
        ("split", "let t = \"\"; t.pad(100000, \"a,\");", "t.split(\",\")"),
        ("to_json", "let m = #{ a: [] }; m.a.pad(5000, 1);", "m.to_json()"),
    ] {
        assert_stops(what, &format!("{prepare} loop {{ {call}; }}"));
    }
}

#[test]
fn calls_with_large_values() {
    let large = "let b = blob(20000000);";
    for call in [
        "crypto::sha512(b)",
        "crypto::hmac(\"k\", b)",
        "crypto::hmac(b, \"m\")",
        "crypto::hex_encode(b)",
        "crypto::base64_encode(b)",
    ] {
        assert_stops(call, &format!("{large} loop {{ {call}; }}"));
    }
}

#[test]
fn p10_children_that_do_not_exit() {
    // The child exits when the host ends and closes the pipe.
    let start = "let child = process::start(\"sh\", [\"-c\", \"trap '' TERM; echo; read x\"], \
                 #{ stdin: \"pipe\", stdout: \"pipe\" }); process::read_pipe(child.pid, 1);";

    for wait in [
        "process::status(child.pid, #{ wait: true })",
        "process::kill(child.pid, 15, #{ grace: 60 })",
    ] {
        assert_stops(wait, &format!("{start} try {{ {wait} }} catch {{}}"));
    }

    let programs = BlockedPrograms::new();
    let program = programs.command();
    assert_stops("run", &format!("process::run({program})"));
    assert_stops("capture", &format!("process::run({program}, #{{ capture: true }})"));
}

#[test]
fn p17_pipes_without_a_reader_or_writer() {
    let programs = BlockedPrograms::new();
    for (what, call) in [
        ("read", "process::read_pipe(child.pid)"),
        (
            "write",
            "let text = \"\"; text.pad(300000, 'x'); process::write_pipe(child.pid, text)",
        ),
    ] {
        let options = "#{ stdin: \"pipe\", stdout: \"pipe\" }";
        let start = format!("let child = process::start({}, {options});", programs.command());
        assert_stops(what, &format!("{start} {call}"));
    }
}

/// Programs that block until this is dropped, as they read a pipe without a writer.
struct BlockedPrograms {
    folder: tempfile::TempDir,
}

impl BlockedPrograms {
    fn new() -> Self {
        let programs = Self {
            folder: tempfile::tempdir().unwrap(),
        };
        nix::unistd::mkfifo(&programs.pipe(), nix::sys::stat::Mode::S_IRWXU).unwrap();
        programs
    }

    fn pipe(&self) -> std::path::PathBuf {
        self.folder.path().join("pipe")
    }

    /// Program and arguments for functions of `process`.
    fn command(&self) -> String {
        format!("\"cat\", [{:?}]", self.pipe().to_str().unwrap())
    }
}

impl Drop for BlockedPrograms {
    fn drop(&mut self) {
        let mut options = std::fs::File::options();
        options.write(true);
        std::os::unix::fs::OpenOptionsExt::custom_flags(&mut options, nix::libc::O_NONBLOCK);
        // Opening succeeds while a program reads; closing lets it reach the end of the pipe.
        crate::wait::wait_for("exit of the programs", || options.open(self.pipe()).err());
    }
}
