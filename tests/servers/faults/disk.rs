//! Slow disks: ptrace stops the thread that writes the raft log of an agent.
//!
//! To the rest of the agent this looks like a slow write; it still responds and sends heartbeats.

use std::path::Path;

use nix::errno::Errno;
use nix::sys::ptrace;
use nix::sys::wait::{WaitPidFlag, waitpid};
use nix::unistd::Pid;

/// Name of the thread.
const WRITER: &str = "raft-log";

/// Stops the writer thread of the agent with this pid while `body` runs. Returns false and prints a note if the system
/// forbids ptrace.
#[allow(clippy::print_stdout, reason = "a skipped test is reported")]
pub fn with_blocked_writer(process: Pid, body: impl FnOnce()) -> bool {
    let writer = writer_of(process);
    match ptrace::seize(writer, ptrace::Options::empty()) {
        Ok(()) => {}
        Err(Errno::EPERM) => {
            println!("skipped: ptrace is not permitted");
            return false;
        }
        Err(error) => panic!("cannot stop thread {writer}: {error}"),
    }
    ptrace::interrupt(writer).unwrap();
    waitpid(writer, Some(WaitPidFlag::__WALL)).unwrap();

    body();

    ptrace::detach(writer, None).unwrap();
    true
}

fn writer_of(process: Pid) -> Pid {
    let tasks = Path::new("/proc").join(process.to_string()).join("task");
    let is_writer = |task: &std::fs::DirEntry| {
        std::fs::read_to_string(task.path().join("comm")).is_ok_and(|name| name.trim() == WRITER)
    };
    let task = std::fs::read_dir(tasks).unwrap().flatten().find(is_writer);
    let task = task.expect("the agent has no writer thread");
    Pid::from_raw(task.file_name().to_str().unwrap().parse().unwrap())
}
