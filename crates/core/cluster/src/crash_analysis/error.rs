//! Reasons why a report has no stacks.

use std::io;
use std::path::PathBuf;

const PATTERN_REMEDY: &str = "`sudo sysctl kernel.core_pattern=core` (for a container: on its host) puts \
                              core files into the server's directory";

/// Why there are no stacks of a process. Each message is complete, and names the remedy if there is one.
#[derive(Debug, thiserror::Error)]
pub(super) enum AnalysisError {
    #[error("the time for the analysis has run out")]
    NoTimeLeft,
    #[error("cannot write '{}': {error}; choose another output directory", .path.display())]
    Output { path: PathBuf, error: io::Error },
    #[error("cannot start {program}: {error}")]
    Start { program: &'static str, error: io::Error },

    // finding the core file
    #[error("cannot read {}, which says where core files go: {error}", .path.display())]
    UnreadablePattern { path: PathBuf, error: io::Error },
    #[error("the system passes core files to {handler}; {PATTERN_REMEDY}")]
    UnknownCoreHandler { handler: String },
    #[error(
        "there is no core file, as the hard limit for their size is 0; raise it (`ulimit -H -c`, \
         /etc/security/limits.conf, `docker run --ulimit core=-1`)"
    )]
    CoreFilesDisabled,
    #[error(
        "there is no core file for the system's pattern '{pattern}': its directory must exist, be writable and have \
         space, and sanitizers need disable_coredump=0; {PATTERN_REMEDY}"
    )]
    NoCoreFile { pattern: String },
    #[error("systemd-coredump has the core file, but coredumpctl is not installed; {PATTERN_REMEDY}")]
    NoCoredumpctl,
    #[error(
        "`coredumpctl dump {pid}` gives no core file ({last_line}); see ProcessSizeMax and ExternalSizeMax in \
         coredump.conf(5), and join the group systemd-journal"
    )]
    NoCoreFileInSystemd { pid: i64, last_line: String },
    #[error(
        "the core file {} is that of another process; add %p to the system's kernel.core_pattern",
        .core.display()
    )]
    OtherProcess { core: PathBuf },

    // running the debugger
    #[error("neither gdb nor lldb is in the PATH; install one of them")]
    NoDebugger,
    #[error(
        "{debugger} did not finish in time, see {}; `gdb-add-index PROGRAM` speeds up the loading of symbols",
        .file.display()
    )]
    DebuggerTimeout { debugger: &'static str, file: PathBuf },
    #[error(
        "{debugger} has no permission to attach; allow it with `sudo sysctl kernel.yama.ptrace_scope=0`, in a \
         container with `--cap-add SYS_PTRACE`, and detach other debuggers from the process"
    )]
    AttachDenied { debugger: &'static str },
    #[error("{debugger} shows no threads ({last_line}), see {}", .file.display())]
    NoThreads {
        debugger: &'static str,
        last_line: String,
        file: PathBuf,
    },
}
