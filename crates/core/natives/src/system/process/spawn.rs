//! Starts programs.
//!
//! `posix_spawn` gives the child default signal handlers and an empty signal mask, whatever this process ignores
//! or blocks. It cannot set a working directory: on Linux the child is started by a thread with a working directory
//! of its own. Where that is forbidden, the standard library starts it, and ignored signals stay ignored.
//! An ignored SIGHUP is always passed on, so that `nohup` also protects the programs that a script starts.

use std::collections::BTreeMap;
use std::ffi::{CString, NulError, OsStr, OsString};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use agencysh_runtime::local_changes::counted;
use agencysh_runtime::prelude::*;
use nix::errno::Errno;
use nix::spawn::{PosixSpawnAttr, PosixSpawnFileActions, PosixSpawnFlags, posix_spawn};
use nix::sys::signal::SigSet;
use nix::unistd::Pid;

use crate::kinds;
use crate::with_errno;

/// Maximum number of retries while the executable is still open for writing.
const MAX_BUSY_RETRIES: u32 = 20;
const BUSY_RETRY_DELAY: std::time::Duration = std::time::Duration::from_millis(10);

/// The search path if `PATH` is not set.
const DEFAULT_PATH: &str = "/usr/local/bin:/usr/bin:/bin";

/// The arguments and the environment of a program, in the form that `posix_spawn` takes.
struct CStrings {
    argv: Vec<CString>,
    envp: Vec<CString>,
}

/// A program to start.
#[derive(Debug, Default)]
pub(super) struct SpawnRequest {
    pub(super) program: String,
    pub(super) arguments: Vec<String>,
    pub(super) environment: BTreeMap<OsString, OsString>,
    pub(super) directory: Option<PathBuf>,
    /// Stdin, stdout and stderr; the child inherits ours where there is `None`.
    pub(super) stdio: [Option<OwnedFd>; 3],
    /// Starts the program in a new process group.
    pub(super) new_group: bool,
}

impl SpawnRequest {
    /// Starts the program and returns its pid.
    ///
    /// # Errors
    /// `permission.processes`, `process.not_found`, `process.not_started`, and `argument.invalid` for a NUL character.
    pub(super) fn spawn(&self, run: &Run) -> Result<i32> {
        // A function that starts a program of the script's choice has asked for the whole permission.
        run.require_server_control()?;
        run.require_real_time("other processes")?;

        let arguments = &self.c_strings().map_err(|_| {
            let message = "programs, arguments and environment variables cannot contain NUL characters";
            NativeError::bad_parameter(message)
        })?;

        counted(match &self.directory {
            Some(directory) => self.spawn_in(directory, arguments),
            None => self.try_candidates(|path| self.posix_spawn(path, arguments)),
        })
    }

    /// Starts the program in another working directory, from a thread of its own.
    fn spawn_in(&self, directory: &Path, arguments: &CStrings) -> Result<i32> {
        let failed = |error| {
            let directory = directory.to_string_lossy().into_owned();
            let message = format!("'{}' cannot be started in '{directory}'", self.program);
            spawn_error(&message, directory, &error)
        };
        if !std::fs::metadata(directory).map_err(failed)?.is_dir() {
            return Err(failed(io::ErrorKind::NotADirectory.into()));
        }

        // Changes to this thread's working directory and signal mask disappear when the thread ends.
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().name("agencysh-start".to_owned());
            let started = thread.spawn_scoped(scope, || {
                if unshare_working_directory() {
                    #[expect(clippy::disallowed_methods, reason = "affects this thread only")]
                    std::env::set_current_dir(directory).map_err(failed)?;
                    return self.try_candidates(|path| self.posix_spawn(path, arguments));
                }
                self.try_candidates(|path| self.std_spawn(directory, path))
            });
            started
                .map_err(failed)?
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Tries the paths where the program may be, as a shell does.
    fn try_candidates(&self, spawn: impl Fn(&Path) -> io::Result<i32>) -> Result<i32> {
        let mut failure = io::Error::from(Errno::ENOENT);
        for path in self.candidates() {
            match retry_while_busy(|| spawn(&path)) {
                Ok(pid) => return Ok(pid),
                Err(error) => match error.kind() {
                    io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => {}
                    // A later directory in `PATH` may have an executable file of this name.
                    io::ErrorKind::PermissionDenied => failure = error,
                    _ => {
                        failure = error;
                        break;
                    }
                },
            }
        }

        let message = format!("'{}' cannot be started", self.program);
        Err(spawn_error(&message, self.program.clone(), &failure))
    }

    /// The paths to try, in order: the program itself if it has a slash, or else its name in each directory of the
    /// child's `PATH`.
    fn candidates(&self) -> Vec<PathBuf> {
        if self.program.contains('/') {
            return vec![self.program.as_str().into()];
        }

        let path = self.environment.get(OsStr::new("PATH"));
        let path = path.map_or(OsStr::new(DEFAULT_PATH), OsString::as_os_str);
        std::env::split_paths(path)
            // An empty entry stands for the working directory.
            .map(|directory| {
                if directory.as_os_str().is_empty() {
                    ".".into()
                } else {
                    directory
                }
            })
            .map(|directory| directory.join(&self.program))
            .collect()
    }

    fn c_strings(&self) -> Result<CStrings, NulError> {
        let argv = std::iter::once(&self.program).chain(&self.arguments);
        let argv = argv
            .map(|argument| CString::new(argument.as_str()))
            .collect::<Result<_, _>>()?;
        let envp = self
            .environment
            .iter()
            .map(|(name, value)| environment_entry(name, value));
        Ok(CStrings {
            argv,
            envp: envp.collect::<Result<_, _>>()?,
        })
    }

    /// Starts the file at `path` in this thread's working directory, with the signal settings described for this
    /// module.
    #[expect(clippy::disallowed_methods, reason = "`spawn` has checked the permission")]
    fn posix_spawn(&self, path: &Path, CStrings { argv, envp }: &CStrings) -> io::Result<i32> {
        let mut attributes = PosixSpawnAttr::init()?;
        let mut flags = PosixSpawnFlags::POSIX_SPAWN_SETSIGDEF | PosixSpawnFlags::POSIX_SPAWN_SETSIGMASK;
        // Under `nohup`, the programs of a script have to outlast a hang-up, too.
        let mut reset = SigSet::all();
        reset.remove(nix::sys::signal::Signal::SIGHUP);
        attributes.set_sigdefault(&reset)?;
        attributes.set_sigmask(&SigSet::empty())?;
        if self.new_group {
            flags |= PosixSpawnFlags::POSIX_SPAWN_SETPGROUP;
            // Group 0 stands for a new group, whose id is the child's pid.
            attributes.set_pgroup(Pid::from_raw(0))?;
        }
        attributes.set_flags(flags)?;

        let mut actions = PosixSpawnFileActions::init()?;
        for (stream, fd) in self.stdio.iter().zip(0..) {
            if let Some(stream) = stream {
                actions.add_dup2(stream.as_raw_fd(), fd)?;
            }
        }

        Ok(posix_spawn(path, &actions, &attributes, argv, envp)?.as_raw())
    }

    /// The fallback for a thread that cannot have its own working directory. It changes the signal mask, so it must run
    /// on a thread of its own.
    #[expect(clippy::disallowed_methods, reason = "`spawn` has checked the permission")]
    fn std_spawn(&self, directory: &Path, path: &Path) -> io::Result<i32> {
        SigSet::empty().thread_set_mask()?;
        let mut command = Command::new(path);
        command
            .arg0(&self.program)
            .args(&self.arguments)
            .env_clear()
            .envs(&self.environment)
            .current_dir(directory);
        if self.new_group {
            command.process_group(0);
        }

        let [stdin, stdout, stderr] = &self.stdio;
        command
            .stdin(inherit_or_clone(stdin.as_ref())?)
            .stdout(inherit_or_clone(stdout.as_ref())?)
            .stderr(inherit_or_clone(stderr.as_ref())?);
        i32::try_from(command.spawn()?.id()).map_err(io::Error::other)
    }
}

/// Retries after `ETXTBSY`. A child that another thread is starting keeps the file open until it calls `exec`.
fn retry_while_busy(spawn: impl Fn() -> io::Result<i32>) -> io::Result<i32> {
    for _ in 0..MAX_BUSY_RETRIES {
        match spawn() {
            Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => std::thread::sleep(BUSY_RETRY_DELAY),
            spawned => return spawned,
        }
    }
    spawn()
}

/// Formats a variable as `NAME=VALUE`.
fn environment_entry(name: &OsStr, value: &OsStr) -> Result<CString, NulError> {
    let mut entry = name.to_owned();
    entry.push("=");
    entry.push(value);
    CString::new(entry.into_vec())
}

fn inherit_or_clone(stream: Option<&OwnedFd>) -> io::Result<Stdio> {
    match stream {
        Some(stream) => stream.try_clone().map(Stdio::from),
        None => Ok(Stdio::inherit()),
    }
}

fn spawn_error(message: &str, path: String, error: &io::Error) -> NativeError {
    let message = format!("{message}: {error}");
    let native = match error.kind() {
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => {
            NativeError::arango(kinds::PROCESS_NOT_FOUND, ErrorCode::FileNotFound, message)
        }
        _ => NativeError::plain(kinds::PROCESS_NOT_STARTED, message),
    };
    with_errno(native.with_context("path", path), error)
}

/// Gives the calling thread a working directory of its own; returns false if the system does not support that.
fn unshare_working_directory() -> bool {
    #[cfg(target_os = "linux")]
    return nix::sched::unshare(nix::sched::CloneFlags::CLONE_FS).is_ok();
    #[cfg(not(target_os = "linux"))]
    return false;
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a program in `/` by means of the standard library and returns its output.
    fn output_of(request: SpawnRequest) -> String {
        let (mut reader, writer) = io::pipe().unwrap();
        let request = SpawnRequest {
            stdio: [None, Some(writer.into()), None],
            ..request
        };
        let spawn = || request.try_candidates(|path| request.std_spawn(Path::new("/"), path));
        let pid = std::thread::scope(|scope| scope.spawn(spawn).join()).unwrap().unwrap();

        // This closes our copy of the writing end, so that reading ends.
        drop(request);
        let mut text = String::new();
        io::Read::read_to_string(&mut reader, &mut text).unwrap();
        nix::sys::wait::waitpid(Pid::from_raw(pid), None).unwrap();
        text
    }

    /// Spec: P8
    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
    fn the_standard_library_starts_a_child_in_its_directory_as_well() {
        let path = std::env::var_os("PATH").unwrap_or_else(|| DEFAULT_PATH.into());
        let script = "echo $0 $(pwd) $X; test $$ = $(cut -d ' ' -f 5 /proc/$$/stat) && echo own";
        let text = output_of(SpawnRequest {
            program: "sh".to_owned(),
            arguments: vec!["-c".to_owned(), script.to_owned()],
            environment: [("PATH".into(), path), ("X".into(), "x".into())].into(),
            directory: None,
            stdio: [None, None, None],
            new_group: true,
        });
        assert_eq!(text, "sh / x\nown\n");
    }

    #[test]
    fn programs_are_looked_for_in_all_folders_of_the_path() {
        let candidates = |program: &str, path: Option<&str>| {
            let request = SpawnRequest {
                program: program.to_owned(),
                arguments: Vec::new(),
                environment: path.map(|path| ("PATH".into(), path.into())).into_iter().collect(),
                directory: None,
                stdio: [None, None, None],
                new_group: false,
            };
            request
                .candidates()
                .iter()
                .map(|path| path.to_string_lossy().into_owned())
                .collect::<Vec<_>>()
        };
        assert_eq!(candidates("a", Some("/x::/y")), ["/x/a", "./a", "/y/a"]);
        assert_eq!(candidates("a", None), ["/usr/local/bin/a", "/usr/bin/a", "/bin/a"]);
        assert_eq!(candidates("./a", Some("/x")), ["./a"]);
    }
}
