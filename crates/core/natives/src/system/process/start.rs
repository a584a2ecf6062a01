//! Bodies of `process::start`, `process::start_script` and `process::run`.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::OpenOptions;
use std::io::{self, PipeReader, PipeWriter};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::fs::OpenOptionsExt;
use std::sync::{Arc, Mutex};

use agencysh_cluster::version_cache;
use agencysh_runtime::argument::bytes;
use agencysh_runtime::prelude::*;

use super::spawn::SpawnRequest;
use super::{Child, Children, Communication, OutputPipe, script, status_map, with_pid};
use crate::io_error;
use crate::kinds;
use crate::system::env::child_environment;
use crate::system::fs::resolve;
use crate::system::process::program_arguments::{argument_strings, scalar_to_string};
use crate::test_registry::TestRegistry;

/// The time that `arangod --version` may take.
const VERSION_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(60);

/// Stores our ends of a child's pipes, so that the script can use them and the child can keep writing.
fn store_pipes(children: &Children, pid: INT, pipes: StdioPipes) {
    children.with_child(pid, |child| {
        child.stdin = pipes.stdin.map(Arc::new);
        child.output = pipes.stdout.map(|pipe| {
            let output = OutputPipe {
                pipe: Some(pipe),
                bytes: Vec::new(),
            };
            Arc::new(Mutex::new(output))
        });
        child.unread_pipes.extend(pipes.stderr);

        // If the child has already ended, its pipes were not stored yet and so were not closed.
        if child.state.has_ended() {
            child.close_pipes();
        }
    });
}

fn spawn_request(run: &Run, program: &str, arguments: Vec<String>, options: &CallOptions) -> Result<SpawnRequest> {
    ensure!(!program.is_empty(), "the program must not be empty");
    Ok(SpawnRequest {
        program: program.to_owned(),
        arguments,
        environment: environment(run, options)?,
        directory: options
            .string("cwd")?
            .map(|cwd| resolve(run, &cwd))
            .transpose()?
            .map(Into::into),
        stdio: [None, None, None],
        new_group: options.is_set("new_group")?,
    })
}

/// Starts a child without waiting for it, and returns its pid.
fn start_in_background(run: &Run, request: SpawnRequest, options: &CallOptions) -> Result<INT> {
    let stdio = [
        StdioTarget::read(options, "stdin", StdioTarget::Null)?,
        StdioTarget::read(options, "stdout", StdioTarget::Inherit)?,
        StdioTarget::read(options, "stderr", StdioTarget::Inherit)?,
    ];

    // `process::read_pipe` reads a single pipe, which has to carry both outputs.
    let separate_stderr = false;
    let (pid, pipes) = spawn(run, request, &stdio, separate_stderr)?;
    store_pipes(&run.extension::<Children>(), pid, pipes);
    Ok(pid)
}

/// Starts a child, waits for its end, and returns its status with the output that was captured.
fn run_to_end(
    run: &Run,
    request: SpawnRequest,
    stdio: &[StdioTarget; 3],
    input: Option<Vec<u8>>,
    capture: bool,
    timeout: Option<std::time::Duration>,
) -> Result<Map> {
    let (pid, pipes) = spawn(run, request, stdio, capture)?;
    let mut communication = Communication::new(pipes, input, capture);
    let status = communication.wait_for_end(run, pid, timeout);
    let Communication {
        pipes,
        captured_stdout,
        captured_stderr,
        ..
    } = communication;

    // The child may still be running after a timeout or an error.
    store_pipes(&run.extension::<Children>(), pid, pipes);
    let mut map = status.map_err(with_pid(pid))?;

    if let Some(output) = captured_stdout {
        map.insert("stdout".into(), String::from_utf8_lossy(&output).into_owned().into());
    }
    if let Some(output) = captured_stderr {
        map.insert("stderr".into(), String::from_utf8_lossy(&output).into_owned().into());
    }
    Ok(map)
}

/// Starts a program and adds it to the run's children; returns its pid and our ends of its pipes.
///
/// The child's ends are closed here along with `request`. If we kept them, its output would never end.
fn spawn(
    run: &Run,
    mut request: SpawnRequest,
    stdio: &[StdioTarget; 3],
    separate_stderr: bool,
) -> Result<(INT, StdioPipes)> {
    let children = run.extension::<Children>();
    // Start the watcher first, so that a failure cannot leave a child that nobody reaps.
    children.start_watcher()?;
    let mut pipes = StdioPipes::open(run, stdio, separate_stderr)?;
    request.stdio = std::mem::take(&mut pipes.child);
    let pid = request.spawn(run)?;

    let argv = std::iter::once(request.program).chain(request.arguments).collect();
    children.insert(Child {
        pid,
        argv,
        ..Child::default()
    });
    Ok((pid.into(), pipes))
}

fn set_variable(environment: &mut BTreeMap<OsString, OsString>, name: &str, value: Option<String>) -> Result<()> {
    ensure!(
        !name.is_empty() && !name.contains('='),
        "{name:?} is not a valid name of an environment variable"
    );

    match value {
        Some(value) => environment.insert(name.into(), value.into()),
        None => environment.remove(&OsString::from(name)),
    };
    Ok(())
}

/// The inherited environment with the changes of option `env`.
fn environment(run: &Run, options: &CallOptions) -> Result<BTreeMap<OsString, OsString>> {
    let mut environment = child_environment(run);
    let Some(changes) = options.value("env")? else {
        return Ok(environment);
    };

    if let Some(map) = changes.read_lock::<Map>() {
        for (name, value) in map.iter() {
            let value = if value.is_unit() {
                None
            } else {
                Some(scalar_to_string(value, "each value of option 'env'")?)
            };
            set_variable(&mut environment, name, value)?;
        }
    } else if let Some(variables) = changes.read_lock::<Array>() {
        for variable in variables.iter() {
            let text = scalar_to_string(variable, "each element of option 'env'")?;
            let Some((name, value)) = text.split_once('=') else {
                bail!("each element of option 'env' must be NAME=VALUE, not {text:?}");
            };
            set_variable(&mut environment, name, Some(value.to_owned()))?;
        }
    } else {
        return Err(wrong_type("option 'env'", "a map or an array", changes));
    }
    Ok(environment)
}

/// Target of a standard stream, as in the options `stdin`, `stdout` and `stderr`.
#[derive(Debug, Clone, PartialEq, Eq)]
enum StdioTarget {
    /// Shared with this process.
    Inherit,
    /// `/dev/null`.
    Null,
    /// A pipe to the script.
    Pipe,
    /// A file, which is created if missing and truncated unless `append` is set.
    File { path: String, append: bool },
}

impl StdioTarget {
    /// Parses the option `key`: a word such as "pipe", or a map with `file` and `append`.
    fn read(options: &CallOptions, key: &str, default: Self) -> Result<Self> {
        let Some(value) = options.value(key)? else {
            return Ok(default);
        };

        if let Some(file) = value.read_lock::<Map>() {
            let file = CallOptions::with_keys(file.clone(), &["file", "append"])?;
            let Some(path) = file.string("file")? else {
                bail!("option '{key}' names no file")
            };
            return Ok(Self::File {
                path,
                append: file.is_set("append")?,
            });
        }

        let subject = format!("option '{key}'");
        let expected = "\"inherit\", \"pipe\", \"null\" or a map with a file";
        match value.clone().into_immutable_string() {
            Err(_) => Err(wrong_type(&subject, expected, value)),
            Ok(word) => match word.as_str() {
                "inherit" => Ok(Self::Inherit),
                "null" => Ok(Self::Null),
                "pipe" => Ok(Self::Pipe),
                _ => Err(NativeError::bad_parameter(format!("{subject} must be {expected}"))),
            },
        }
    }

    /// Opens a file or `/dev/null`; `None` for other targets.
    fn open(&self, run: &Run, options: &mut OpenOptions) -> Result<Option<OwnedFd>> {
        let path = match self {
            Self::File { path, .. } => resolve(run, path)?,
            Self::Null => PermittedPath::null_device(),
            Self::Inherit | Self::Pipe => return Ok(None),
        };
        let failed = io_error("opening", &path);

        // Without the flag, opening a named pipe would block. The child, however, expects a blocking file.
        let file = path
            .open(options.custom_flags(nix::libc::O_NONBLOCK))
            .map_err(&failed)?;
        rustix::io::ioctl_fionbio(&file, false).map_err(|errno| failed(errno.into()))?;
        Ok(Some(file.into()))
    }
}

/// The standard streams of a child, and our non-blocking ends of its pipes.
#[derive(Debug, Default)]
pub(super) struct StdioPipes {
    /// Passed to the child; it inherits ours where there is `None`.
    pub(super) child: [Option<OwnedFd>; 3],
    pub(super) stdin: Option<PipeWriter>,
    /// Also carries stderr, unless stderr has a pipe of its own.
    pub(super) stdout: Option<PipeReader>,
    pub(super) stderr: Option<PipeReader>,
}

impl StdioPipes {
    /// If stdout and stderr are both piped, they share one pipe unless `separate` is set.
    fn open(run: &Run, [stdin, stdout, stderr]: &[StdioTarget; 3], separate: bool) -> Result<Self> {
        let mut pipes = Self::default();
        let child_stdin = open_input(run, stdin, &mut pipes.stdin)?;
        let child_stdout = if *stdout == StdioTarget::Inherit && run.extension::<TestRegistry>().is_under_runner() {
            // The runner's stdout has its report, which another program may read.
            Some(io::stderr().as_fd().try_clone_to_owned().map_err(pipe_error)?)
        } else {
            open_output(run, stdout, &mut pipes.stdout)?
        };

        let are_both_piped = *stdout == StdioTarget::Pipe && *stderr == StdioTarget::Pipe;
        let mut child_stderr = if separate {
            open_output(run, stderr, &mut pipes.stderr)?
        } else if are_both_piped && let Some(shared) = &child_stdout {
            Some(shared.try_clone().map_err(pipe_error)?)
        } else {
            // If only stderr is piped, the script reads it in the place of stdout.
            open_output(run, stderr, &mut pipes.stdout)?
        };

        // Two descriptors of one file would each have their own position, and overwrite each other's output.
        if let (Some(stdout), Some(stderr)) = (&child_stdout, &mut child_stderr)
            && is_same_file(stdout, stderr)
        {
            *stderr = stdout.try_clone().map_err(pipe_error)?;
        }

        pipes.child = [child_stdin, child_stdout, child_stderr];
        Ok(pipes)
    }
}

fn is_same_file(first: &OwnedFd, second: &OwnedFd) -> bool {
    match (nix::sys::stat::fstat(first), nix::sys::stat::fstat(second)) {
        (Ok(first), Ok(second)) => first.st_dev == second.st_dev && first.st_ino == second.st_ino,
        _ => false,
    }
}

/// Opens the child's side of stdin; our end of a pipe is stored in `ours`.
fn open_input(run: &Run, target: &StdioTarget, ours: &mut Option<PipeWriter>) -> Result<Option<OwnedFd>> {
    match target {
        StdioTarget::Pipe => {
            let (reader, writer) = io::pipe().map_err(pipe_error)?;
            *ours = Some(set_non_blocking(writer)?);
            Ok(Some(reader.into()))
        }
        StdioTarget::File { append: true, .. } => bail!("nothing can be appended to 'stdin'"),
        other => other.open(run, OpenOptions::new().read(true)),
    }
}

/// Opens the child's side of stdout or stderr; our end of a pipe is stored in `ours`.
fn open_output(run: &Run, target: &StdioTarget, ours: &mut Option<PipeReader>) -> Result<Option<OwnedFd>> {
    if *target == StdioTarget::Pipe {
        let (reader, writer) = io::pipe().map_err(pipe_error)?;
        *ours = Some(set_non_blocking(reader)?);
        return Ok(Some(writer.into()));
    }

    let append = matches!(target, StdioTarget::File { append: true, .. });
    let mut options = OpenOptions::new();
    options.create(true).append(append).truncate(!append).write(true);
    target.open(run, &mut options)
}

fn set_non_blocking<T: AsFd>(pipe: T) -> Result<T> {
    rustix::io::ioctl_fionbio(&pipe, true).map_err(|errno| pipe_error(errno.into()))?;
    Ok(pipe)
}

fn pipe_error(error: io::Error) -> NativeError {
    let message = format!("cannot create a pipe: {error}");
    NativeError::arango(kinds::PROCESS_NO_STREAM, ErrorCode::SysError, message)
}

#[natives("process")]
pub(crate) mod natives {
    /// Starts a program and returns at once.
    ///
    /// `process::start(program: string, args: array | string, options?: map) -> map`
    ///
    /// `program` is looked up in `PATH` unless it contains a slash; `args` holds strings, numbers and booleans, or is a
    /// single string.
    /// Each stream is "inherit", "pipe", "null" or `#{ file: path, append: false }`. With "pipe" for both outputs they
    /// share one pipe. Returns `pid` and `status`. The child has default signal handlers and keeps running after the
    /// script ends; its pipes are closed when the host ends. Ctrl-C on a terminal also interrupts children, except
    /// those with `new_group`.
    /// Option `env: map | array`: changes to the environment of the run: a map, in which `()` removes a variable, or an
    ///   array of `NAME=VALUE`.
    /// Option `cwd: string`: the child's working directory.
    /// Option `stdin: string | map`: "null" by default.
    /// Option `stdout: string | map`: "inherit" by default, which in a test means the stderr of the test runner.
    /// Option `stderr: string | map`: "inherit" by default.
    /// Option `new_group: boolean = false`: gives the child a process group of its own.
    /// Errors: `process.not_found` (14) for a missing program or `cwd`; `process.not_started` (Error) for a file that
    /// cannot be executed; `fs.not_found` (14) and `fs.failed` (2) for a file of `stdin`, `stdout` or `stderr`, which
    /// like `cwd` also needs `permission.files` (11); `process.no_stream` (2); `process.no_thread` (4);
    /// `argument.invalid` and `argument.type` (10); `deadline.script` (36); `permission.processes` (11).
    /// arangosh equivalent: `SYS_EXECUTE_EXTERNAL`, `internal.executeExternal(program, args, usePipes, env)`, which
    /// returned pid 0 for a missing program.
    ///
    /// ```rhai
    /// let child = process::start("sh", ["-c", "exit 3"]);
    /// assert::equal(process::status(child.pid, #{ wait: true }).exit, 3);
    /// ```
    fn start(run: &Run, program: &str, args: Dynamic, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        run.control.check()?;
        let request = spawn_request(run, program, argument_strings(&args)?, &options)?;
        let pid = start_in_background(run, request, &options)?;
        Ok(status_map(pid, "RUNNING", None))
    }

    /// Runs a script in another agencysh, as a second client of the current server, without waiting for its end.
    ///
    /// `process::start_script(file: string, options?: map) -> map`
    ///
    /// `file` is Rhai or JavaScript. The child gets the target of this run with its credentials, trust settings and
    /// proxy, the current connection of the `arango` functions, and the module path. It can control the servers only if
    /// they have a topology file. It is read-only if this run is, but is not bound by its other restrictions. The
    /// result is that of `process::start`. A program that embeds agencysh names the binary in `AGENCYSH_PROGRAM`.
    /// A script that a test has started ends with that test, and any other with the test file. If it has failed, so
    /// does the test or the file, unless that has killed it or has caught the error of `process::wait_for_script`.
    /// Options of `start`.
    /// Option `args: array`: the script's `env::args()`. As on the command line, an option such as `--endpoint` makes
    ///   the child fail unless `--` precedes it.
    /// Errors: `process.not_found` (14) if the working directory has no such file;
    /// `process.simulated` (9) for simulated servers; `arango.no_connection`; those of `process::start`.
    /// arangosh equivalent: `launchInShellBG` of `@arangodb/testutils/client-tools`.
    ///
    /// ```rhai
    /// let file = fs::temp_file();
    /// fs::write(file, `agency::set(env::args()[0], true);`);
    /// process::wait_for_script(process::start_script(file, #{ args: ["Shop/open"] }).pid);
    /// assert::equal(agency::get("Shop/open"), true);
    /// ```
    fn start_script(run: &Run, file: &str, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        run.control.check()?;

        let mut request = spawn_request(run, &script::program(run)?, Vec::new(), &options)?;
        let target = script::configure(run, &mut request, file)?;
        if let Some(args) = options.value("args")? {
            request.arguments.extend(argument_strings(args)?);
        }

        let pid = start_in_background(run, request, &options)?;
        script::register(run, pid, file, &target);
        target.hand_over(run, pid)?;
        Ok(status_map(pid, "RUNNING", None))
    }

    /// Waits for a script of `process::start_script`, and throws if it has failed.
    ///
    /// `process::wait_for_script(pid: integer, options?: map) -> ()`
    ///
    /// Option `timeout: seconds`: no limit by default. The script keeps running after it.
    /// Errors: `process.script_failed`, with the script's own error in its message and `exit` or `signal` in its
    /// context; `process.timeout`; `process.unknown` (1203);
    /// `argument.invalid` (10) for another child; `permission.processes` (11).
    ///
    /// ```rhai
    /// let file = fs::temp_file();
    /// fs::write(file, "exit(3);");
    /// let pid = process::start_script(file).pid;
    /// assert::throws(|| process::wait_for_script(pid), "process.script_failed");
    /// ```
    fn wait_for_script(run: &Run, pid: INT, options: CallOptions) -> Result<()> {
        run.require(Permission::Processes)?;
        script::wait(run, pid, options.duration("timeout")?)
    }

    /// Runs a program and waits until it exits.
    ///
    /// `process::run(program: string, args: array | string, options?: map) -> map`
    ///
    /// Arguments are those of `process::start`. Returns a status as `process::status` does; `capture` adds `stdout` and
    /// `stderr`. After a timeout or an error the child keeps running: `process::read_pipe` reads the rest of its
    /// output, and `context.pid` of the error is its process id. Processes started by the child are not waited for.
    /// If the run is stopped during the wait, the child and its descendants get SIGTERM, and SIGKILL after 2 s.
    /// Options of `start`.
    /// Option `timeout: seconds`: no limit by default.
    /// Option `capture: boolean = false`: collects stdout and stderr unless other options redirect them, at most 64 MiB
    ///   each; invalid UTF-8 is replaced.
    /// Option `input: string | blob`: for stdin.
    /// Errors: as for `process::start`; `process.too_much_output` (3).
    /// arangosh equivalent: `SYS_EXECUTE_EXTERNAL_AND_WAIT`,
    /// `internal.executeExternalAndWait(program, args, usePipes, timeout)`, with the timeout in milliseconds.
    ///
    /// ```rhai
    /// let done = process::run("cat", [], #{ input: "hello", capture: true, timeout: 10 });
    /// assert::equal(done.status, "TERMINATED");
    /// assert::equal(done.stdout, "hello");
    /// ```
    fn run(run: &Run, program: &str, args: Dynamic, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        run.control.check()?;

        let capture = options.is_set("capture")?;
        let timeout = options.duration("timeout")?;
        let input = options
            .value("input")?
            .map(|input| bytes(input, "option 'input'"))
            .transpose()?;
        ensure!(
            input.is_none() || options.value("stdin")?.is_none(),
            "'input' cannot be used with 'stdin'"
        );

        let _inherited_terminal = if capture {
            None
        } else {
            run.control.services().hide_waits()
        };
        let stdin = if input.is_some() {
            StdioTarget::Pipe
        } else {
            StdioTarget::Null
        };
        let output = if capture {
            StdioTarget::Pipe
        } else {
            StdioTarget::Inherit
        };
        let stdio = [
            StdioTarget::read(&options, "stdin", stdin)?,
            StdioTarget::read(&options, "stdout", output.clone())?,
            StdioTarget::read(&options, "stderr", output)?,
        ];

        let request = spawn_request(run, program, argument_strings(&args)?, &options)?;
        run_to_end(run, request, &stdio, input, capture, timeout)
    }

    /// Runs `arangod --version` in the directory of this program, and returns the result of `process::run`.
    ///
    /// `process::arangod_version() -> map | ()`
    ///
    /// Internal: arangosh's modules use it.
    /// The result is `()` if there is no such file. arangosh knows its build without the permission to start
    /// programs, so this also works with `--no-local-exec`. Once the program has succeeded, it is not started again,
    /// and `pid` is 0.
    /// Errors: those of `process::run`.
    ///
    /// ```rhai
    /// print(process::arangod_version()?.stdout ?? "no server is installed here");
    /// ```
    fn arangod_version(run: &Run) -> Result<Dynamic> {
        run.require_server_control()?;
        let program = std::env::current_exe().unwrap_or_default().with_file_name("arangod");
        run.require_real_time("other processes")?;
        if let Some(output) = version_cache::get(&program) {
            let mut result = status_map(0, "TERMINATED", Some(("exit", Dynamic::from_int(0))));
            result.insert("stdout".into(), output.into());
            result.insert("stderr".into(), "".into());
            return Ok(result.into());
        }

        let request = SpawnRequest {
            program: program.to_string_lossy().into_owned(),
            arguments: vec!["--version".to_owned()],
            environment: std::env::vars_os().collect(),
            ..SpawnRequest::default()
        };
        let stdio = [StdioTarget::Null, StdioTarget::Pipe, StdioTarget::Pipe];
        let input = None;
        let capture = true;
        let result = match run_to_end(run, request, &stdio, input, capture, Some(VERSION_TIMEOUT)) {
            Err(error) if error.kind() == kinds::PROCESS_NOT_FOUND => return Ok(Dynamic::UNIT),
            result => result?,
        };

        if result.get("exit").is_some_and(|code| code.as_int() == Ok(0))
            && let Some(output) = result.get("stdout")
        {
            version_cache::insert(&program, output.to_string());
        }
        Ok(result.into())
    }
}
