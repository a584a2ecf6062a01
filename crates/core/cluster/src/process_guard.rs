//! Ends a child process when this process ends, even by SIGKILL.
//!
//! The child leads a process group, which a *guard* joins: a shell that waits for the end of its stdin, a pipe from
//! this process, and then kills its group. That needs no help from the child, so it also works for a suspended process
//! and for a real arangod. The group also keeps the terminal's Ctrl-C away from the child. If the guard were the
//! leader, a wrapper such as `timeout` would leave the group for one of its own.
//!
//! The system offers nothing that does the same. It resumes a suspended process whose group is orphaned, but in a
//! container, process 1 is usually in the same session, and then no group is. Linux's parent-death signal comes when
//! the *thread* that has started the child ends.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// A group that is orphaned while it has a suspended member gets SIGHUP, and a wrapper may pass other signals on to its
/// group. None of them must end the guard. The pid 0 stands for the shell's own process group.
const GUARD_SCRIPT: &str = "trap '' HUP INT TERM; read line; kill -s KILL 0";

/// Kills a process group when it is dropped or this process ends.
#[derive(Debug)]
pub(crate) struct ProcessGuard {
    group: Pid,
    /// `None` on a system without a shell, such as our container image, in which all processes end with the first one
    /// anyway.
    shell: Option<Child>,
}

impl ProcessGuard {
    /// Starts a program in a new process group, and a guard for it.
    pub(crate) fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let mut child = command.process_group(0).spawn()?;
        let group = Pid::from_raw(child.id().cast_signed());

        let started = Command::new("/bin/sh")
            .args(["-c", GUARD_SCRIPT])
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(group.as_raw())
            .spawn();
        let shell = match started {
            Ok(shell) => Some(shell),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            // On some systems, a group cannot be joined once its last process has exited.
            Err(_) if child.try_wait()?.is_some() => None,
            Err(error) => {
                child.kill()?;
                child.wait()?;
                return Err(io::Error::new(
                    error.kind(),
                    format!("cannot start /bin/sh beside it: {error}"),
                ));
            }
        };
        Ok((child, Self { group, shell }))
    }

    /// Kills all processes of the group, if it has a guard.
    pub(crate) fn kill_all(&self) {
        // The id of the group is not reused before `drop` has waited for the shell.
        if self.shell.is_some() {
            // An error means that all processes have ended.
            let _ = killpg(self.group, Signal::SIGKILL);
        }
    }
}

impl Drop for ProcessGuard {
    fn drop(&mut self) {
        self.kill_all();
        if let Some(shell) = &mut self.shell {
            // This only reaps the process; its status does not matter after the kill.
            let _ = shell.wait();
        }
    }
}
