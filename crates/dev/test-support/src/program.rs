//! Runs agencysh and captures its output.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;

use assert_cmd::Command;
use nix::unistd::Pid;

/// Enough for every test on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(180);

/// Exit code and output of a run.
#[derive(Debug)]
pub struct ProgramOutput {
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

/// The path of the binary that Cargo has built for the running test.
pub(crate) fn binary() -> PathBuf {
    let path = std::env::var_os("CARGO_BIN_EXE_agencysh");
    path.expect("`cargo test` sets CARGO_BIN_EXE_agencysh").into()
}

/// A command for the agencysh binary, with a timeout.
pub fn program() -> Command {
    let mut command = Command::new(binary());
    command.timeout(TIMEOUT);
    command
}

/// Runs agencysh with these arguments.
pub fn agencysh(args: &[&str]) -> ProgramOutput {
    output_of(program().args(args))
}

pub fn output_of(command: &mut Command) -> ProgramOutput {
    let output = command.output().unwrap();
    ProgramOutput {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Tests a time limit that should expire only after agencysh has reached a certain point. While the result shows that
/// it expired too early, retries with twice the limit, up to 8 s or more. Returns the last result.
pub fn with_enough_time<T>(seconds: f64, mut run: impl FnMut(&str) -> T, was_enough: impl Fn(&T) -> bool) -> T {
    let attempt = |limit: Duration| run(&limit.as_secs_f64().to_string());
    crate::wait::with_doubled_timeout((seconds * 1000.0) as u64, attempt, was_enough)
}

/// A temporary directory for scripts.
pub struct Folder(tempfile::TempDir);

impl Folder {
    pub fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// The path of an entry, which need not exist, as a command-line argument.
    pub fn path_of(&self, name: &str) -> String {
        self.path().join(name).to_string_lossy().into_owned()
    }

    /// Writes a file and returns its path.
    pub fn file(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path: PathBuf = self.0.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, content).unwrap();
        path.to_string_lossy().into_owned()
    }

    /// Returns the text of a file.
    #[track_caller]
    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path().join(name)).unwrap()
    }

    /// Installs agencysh under another name, such as `bin/arangosh`, and returns its path. Unlike a symbolic link, this
    /// makes it look for other programs in that directory.
    pub fn install_program(&self, name: &str) -> PathBuf {
        let path = self.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        if std::fs::hard_link(binary(), &path).is_err() {
            // A child writes the copy, or children of other tests would inherit our descriptor and keep the file busy.
            Command::new("cp").arg(binary()).arg(&path).assert().success();
        }
        path
    }

    /// Writes a file that can be executed, and returns its path.
    pub fn executable(&self, name: &str, script: &str) -> String {
        let path = self.file(name, script);
        std::fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).unwrap();
        path
    }
}

/// The cluster declaration for script tests that need only an agency.
pub const AGENT: &str = "fn cluster() { #{ agents: 1 } }\n";

/// Runs agencysh in a directory.
pub fn agencysh_in(folder: &Folder, args: &[&str]) -> ProgramOutput {
    output_of(program().current_dir(folder.path()).args(args))
}

/// Runs `agencysh test` in a directory.
pub fn test(folder: &Folder, args: &[&str]) -> ProgramOutput {
    output_of(program().current_dir(folder.path()).arg("test").args(args))
}

pub fn pid_of(child: &Child) -> Pid {
    Pid::from_raw(i32::try_from(child.id()).unwrap())
}

/// Returns whether a process is running. Where `/proc` exists, a zombie does not count.
pub fn is_running(pid: Pid) -> bool {
    if !Path::new("/proc/self").exists() {
        return nix::sys::signal::kill(pid, None).is_ok();
    }
    let Ok(stat) = std::fs::read_to_string(format!("/proc/{pid}/stat")) else {
        return false;
    };

    // The state follows the name of the program, which is in parentheses and may contain any character.
    !stat.rsplit(") ").next().unwrap_or_default().starts_with('Z')
}

/// Asserts that `text` contains `part`, and shows the text if it does not.
#[track_caller]
pub fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in:\n{text}");
}

/// Asserts that `report` contains these parts, in this order.
#[track_caller]
pub fn assert_in_order(report: &str, parts: &[&str]) {
    let mut rest = report;
    for part in parts {
        let Some((_, after)) = rest.split_once(part) else {
            panic!("no {part:?} at its place in:\n{report}");
        };
        rest = after;
    }
}
