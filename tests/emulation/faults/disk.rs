//! Slow disks: ptrace stops the thread that writes the raft log of an agent.
//!
//! To the rest of the agent this looks like a slow write; it still responds and sends heartbeats.

use std::path::Path;

use nix::sys::ptrace;
use nix::sys::wait::{WaitPidFlag, waitpid};
use nix::unistd::Pid;

const WRITER_THREAD_NAME: &str = "raft-log";

/// Stops the writer thread of the agent with this pid while `body` runs. The agent is a descendant of the test, which
/// Linux allows it to trace by default.
pub fn with_blocked_writer(process: Pid, body: impl FnOnce()) {
    let writer = writer_of(process);
    ptrace::seize(writer, ptrace::Options::empty()).expect("this test needs the permission to trace its children");
    ptrace::interrupt(writer).unwrap();
    waitpid(writer, Some(WaitPidFlag::__WALL)).unwrap();

    body();

    ptrace::detach(writer, None).unwrap();
}

fn is_writer(task: &std::fs::DirEntry) -> bool {
    std::fs::read_to_string(task.path().join("comm")).is_ok_and(|name| name.trim() == WRITER_THREAD_NAME)
}

fn writer_of(process: Pid) -> Pid {
    let tasks = Path::new("/proc").join(process.to_string()).join("task");
    let task = std::fs::read_dir(tasks)
        .unwrap()
        .flatten()
        .find(is_writer)
        .expect("the agent has no writer thread");
    Pid::from_raw(task.file_name().to_str().unwrap().parse().unwrap())
}
