//! Dropped hosts leave no memory, thread or file descriptor behind.

use std::time::{Duration, Instant};

use agencysh::Host;
use agencysh::unstable::Target;
use agencysh_cluster::LaunchOptions;

/// Resources of this process.
#[derive(Debug)]
struct Resources {
    threads: u64,
    files: usize,
    /// Resident anonymous memory in KiB.
    memory: u64,
}

impl Resources {
    fn now() -> Self {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let number = |name: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
            line.split_whitespace().next().unwrap().parse().unwrap()
        };
        let files = std::fs::read_dir("/proc/self/fd").unwrap().count();
        Self {
            threads: number("Threads:"),
            files,
            memory: number("RssAnon:"),
        }
    }
}

/// Creates and drops hosts: first some to warm up, then those that may leak at most `max_leak_kib` each.
fn assert_no_leak(warm_up_hosts: u32, measured_hosts: u32, max_leak_kib: u64, use_host: impl Fn()) {
    (0..warm_up_hosts).for_each(|_| use_host());
    let first = Resources::now();
    (0..measured_hosts).for_each(|_| use_host());

    // A joined thread is counted a little longer.
    let begin = Instant::now();
    let last = loop {
        let now = Resources::now();
        let is_gone = now.threads <= first.threads && now.files <= first.files;
        if is_gone || begin.elapsed() > Duration::from_secs(20) {
            break now;
        }
        std::thread::yield_now();
    };
    assert!(last.threads <= first.threads, "{first:?}, {last:?}");
    assert!(last.files <= first.files, "{first:?}, {last:?}");

    let max_memory = first.memory + u64::from(measured_hosts) * max_leak_kib;
    assert!(last.memory <= max_memory, "{first:?}, {last:?}, at most {max_memory}");
}

/// Set in the measuring process, which runs no other tests.
const IS_MEASURING: &str = "AGENCYSH_TEST_LEAKS";

#[test]
fn dropped_hosts_leak_nothing() {
    if std::env::var_os(IS_MEASURING).is_none() {
        let own_name = "leaks::dropped_hosts_leak_nothing";
        let mut process = std::process::Command::new(std::env::current_exe().unwrap());
        let output = process
            .args([own_name, "--exact"])
            .env(IS_MEASURING, "1")
            .output()
            .unwrap();
        let result = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && result.contains("1 passed"), "{result}");
        return;
    }

    assert_no_leak(300, 2_000, 1, || {
        let host = Host::builder().build().unwrap();
        let value = host.eval("fn next(x) { x + 1 } next(1)").unwrap().value;
        assert_eq!(value.as_int(), Ok(2));
    });

    assert_no_leak(20, 100, 16, || {
        let host = Host::builder().build().unwrap();
        host.eval("import \"assert\" as assert; assert::equal(1, 2)")
            .unwrap_err();
    });

    #[cfg(feature = "emulator")]
    for target in [LaunchOptions::embedded(1, 0, 0), LaunchOptions::simulated(1, 0, 0)].map(Target::from) {
        assert_no_leak(10, 20, 256, || {
            let host = Host::builder().target(target.clone()).build().unwrap();
            let value = host.eval("agency::current().set(\"/a\", 7); agency::current().get(\"/a\")");
            assert_eq!(value.unwrap().value.as_int(), Ok(7));
        });
    }
}
