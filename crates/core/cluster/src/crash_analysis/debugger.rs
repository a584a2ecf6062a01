//! Gets the stacks of all threads from gdb or lldb.

use std::io::ErrorKind;
use std::path::Path;
use std::process::Command;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::error::AnalysisError;
use super::parse;
use super::stacks::Thread;
use super::tool::{self, AnalysisDeadline};

/// Frames of each thread in the full text; a stack overflow has many thousands.
const MAX_FRAMES: usize = 200;

/// lldb's defaults differ between its versions, and lack the id of the thread.
const LLDB_THREAD_FORMAT: &str = r#""thread #${thread.index}, tid = ${thread.id%tid}{, name = '${thread.name}'}\n""#;
const LLDB_FRAME_FORMAT: &str = concat!(
    r#""frame #${frame.index}: ${frame.pc} {${function.name}}{ from ${module.file.basename}}"#,
    r#"{ at ${line.file.basename}:${line.number}}\n""#
);

/// Messages of debuggers that have no permission to attach.
const ATTACH_DENIED_MESSAGES: [&str; 2] = ["Operation not permitted", "Not allowed to attach"];

/// The core file or process that a debugger examines.
#[derive(Debug, Clone, Copy)]
pub(super) enum Debuggee<'a> {
    Core {
        program: &'a Path,
        core: &'a Path,
    },
    /// A process that is not suspended. It pauses while the debugger is attached.
    Process(u32),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NativeDebugger {
    Gdb,
    Lldb,
}

impl NativeDebugger {
    /// In the order of preference.
    const ALL: [Self; 2] = if cfg!(target_os = "macos") {
        [Self::Lldb, Self::Gdb]
    } else {
        [Self::Gdb, Self::Lldb]
    };

    fn name(self) -> &'static str {
        match self {
            Self::Gdb => "gdb",
            Self::Lldb => "lldb",
        }
    }

    /// Builds a command that prints all stacks and exits. It skips the user's init files and fixes the format of the
    /// output, on which `parse` relies.
    fn command(self, debuggee: Debuggee<'_>) -> Command {
        let mut command = Command::new(self.name());
        // Downloads of debug information can take minutes.
        command.env_remove("DEBUGINFOD_URLS");

        match self {
            Self::Gdb => {
                command.args(["-batch", "-nx", "-iex", "set width 0"]);
                command.args(["-iex", "set print frame-arguments none"]);
                command.args(["-ex", &format!("thread apply all bt {MAX_FRAMES}")]);
            }
            Self::Lldb => {
                command.args(["--batch", "--no-lldbinit", "--no-use-colors"]);
                for (setting, format) in [
                    ("thread-format", LLDB_THREAD_FORMAT),
                    ("thread-stop-format", LLDB_THREAD_FORMAT),
                    ("frame-format", LLDB_FRAME_FORMAT),
                ] {
                    command.args(["-O", &format!("settings set {setting} {format}")]);
                }
                command.args(["-o", &format!("thread backtrace all -c {MAX_FRAMES}")]);
            }
        }

        match debuggee {
            Debuggee::Core { program, core } => command.arg("-c").arg(core).arg(program),
            Debuggee::Process(pid) => command.args(["-p", &pid.to_string()]),
        };
        if self == Self::Lldb && matches!(debuggee, Debuggee::Process(_)) {
            command.args(["-o", "detach"]);
        }
        command
    }
}

/// The threads of a process, and the name of the debugger, whose whole output is written to `file`.
///
/// The first debugger that is installed is used. If it fails, the other one is not tried.
pub(super) fn threads(
    debuggee: Debuggee<'_>,
    file: &Path,
    limit: AnalysisDeadline<'_>,
) -> Result<(Vec<Thread>, &'static str), AnalysisError> {
    if limit.has_ended() {
        return Err(AnalysisError::NoTimeLeft);
    }
    let output = tool::create_output(file)?;

    for debugger in NativeDebugger::ALL {
        let name = debugger.name();
        let status = match tool::run(&mut debugger.command(debuggee), &output, limit) {
            Ok(status) => status,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) => return Err(AnalysisError::Start { program: name, error }),
        };

        // There is no exit status if we had to kill the debugger.
        if status.is_none() {
            if let Debuggee::Process(pid) = debuggee {
                // A debugger that is killed can leave its SIGSTOP behind.
                let _ = kill(Pid::from_raw(pid.cast_signed()), Signal::SIGCONT);
            }
            return Err(AnalysisError::DebuggerTimeout {
                debugger: name,
                file: file.to_owned(),
            });
        }

        let text = tool::read_output(file);
        let threads = match debugger {
            NativeDebugger::Gdb => parse::gdb(&text),
            NativeDebugger::Lldb => parse::lldb(&text),
        };
        if threads.is_empty() {
            return Err(failure(name, &text, file));
        }
        return Ok((threads, name));
    }

    // No debugger has run, so the file is empty.
    let _ = std::fs::remove_file(file);
    Err(AnalysisError::NoDebugger)
}

/// Explains why a debugger's output has no stacks.
fn failure(debugger: &'static str, text: &str, file: &Path) -> AnalysisError {
    if ATTACH_DENIED_MESSAGES.iter().any(|message| text.contains(message)) {
        return AnalysisError::AttachDenied { debugger };
    }

    let last_line = text
        .lines()
        .rfind(|line| !line.trim().is_empty())
        .unwrap_or("no output");
    AnalysisError::NoThreads {
        debugger,
        last_line: last_line.to_owned(),
        file: file.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_attach_names_the_remedy() {
        for text in [
            "Could not attach to process.\nptrace: Operation not permitted.\n",
            "(lldb) process attach --pid 17\nerror: attach failed: Operation not permitted\n",
        ] {
            assert!(parse::gdb(text).is_empty() && parse::lldb(text).is_empty());
            assert!(
                failure("gdb", text, Path::new("f"))
                    .to_string()
                    .contains("kernel.yama.ptrace_scope=0")
            );
        }

        let message = failure("gdb", "ptrace: No such process.\n\n", Path::new("f")).to_string();
        assert_eq!(message, "gdb shows no threads (ptrace: No such process.), see f");
    }
}
