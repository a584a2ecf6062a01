//! Methods of `Cluster` that run ArangoDB's client tools against it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_cluster::{ToolCall, ToolError, ToolProcess};
use agencysh_os::{POLL_INTERVAL, poll};
use agencysh_runtime::argument::as_integer;
use agencysh_runtime::prelude::*;

use super::{Cluster, Exit};
use crate::cluster_error;
use crate::kinds;
use crate::system::env::child_environment;
use crate::system::process::program_arguments::argument_strings;

/// Time between SIGINT and SIGKILL.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// Lines at the end of a tool's output that an error message shows.
const MESSAGE_LINES: usize = 10;

/// A tool that a script has started.
struct RunningTool {
    name: String,
    process: ToolProcess,
}

/// The background tools by pid, until the script collects their results. Dropping this ends them.
#[derive(Default)]
struct BackgroundTools(Mutex<BTreeMap<INT, RunningTool>>);

/// Kills the tools that a script has left in the background; returns names and pids of those that were running.
pub(crate) fn kill_tools(run: &Run) -> Vec<String> {
    let tools: Arc<BackgroundTools> = run.extension();
    let remaining = std::mem::take(&mut *lock(&tools.0));

    let mut killed = Vec::new();
    // Dropping a tool kills it.
    for (pid, mut tool) in remaining {
        if matches!(tool.process.exit(), Ok(None)) {
            killed.push(format!("{} (process {pid})", tool.name));
        }
    }
    killed
}

fn io_error(error: io::Error) -> NativeError {
    let message = format!("cannot follow the tool: {error}");
    NativeError::arango(kinds::CLUSTER_TOOL_START, ErrorCode::Internal, message)
}

impl RunningTool {
    fn start(run: &Run, cluster: &Cluster, name: &str, arguments: &Dynamic, options: &CallOptions) -> Result<Self> {
        run.control.check()?;
        let call = ToolCall {
            tool: name.to_owned(),
            arguments: argument_strings(arguments)?,
            server: options.string("server")?,
            username: options.string("username")?,
            password: options.string("password")?,
            environment: child_environment(run),
        };

        let process = cluster.start_tool(&call).map_err(|error| match error {
            ToolError::Cluster(error) => cluster_error(error),
            ToolError::Unknown { .. } => NativeError::bad_parameter(error.to_string()),
            ToolError::NotFound { .. } => NativeError::arango(
                kinds::CLUSTER_TOOL_NOT_FOUND,
                ErrorCode::FileNotFound,
                error.to_string(),
            ),
            _ => NativeError::arango(kinds::CLUSTER_TOOL_START, ErrorCode::Internal, error.to_string()),
        })?;
        Ok(Self {
            name: call.tool,
            process,
        })
    }

    /// Takes the tool for `handle`, a result of `start_tool`, out of the table of background tools.
    fn take(run: &Run, handle: &Map) -> Result<Self> {
        let tools: Arc<BackgroundTools> = run.extension();
        let tool = handle
            .get("pid")
            .and_then(as_integer)
            .and_then(|pid| lock(&tools.0).remove(&pid));
        tool.ok_or_else(|| {
            let message = "no such tool in the background: pass the result of start_tool, and only once";
            NativeError::bad_parameter(message)
        })
    }

    /// Returns `None` if the tool is still running after the timeout.
    fn wait(&mut self, run: &Run, timeout: Option<Duration>) -> Result<Option<Exit>> {
        let timeout = timeout.unwrap_or(poll::FOREVER);
        run.control
            .poll(POLL_INTERVAL, timeout, || self.process.exit().map_err(io_error))
    }

    /// Waits for the tool to end, and kills it after `timeout`. With `check`, anything but exit code 0 is an error.
    fn finish(mut self, run: &Run, timeout: Option<Duration>, check: bool) -> Result<Map> {
        let Some(exit) = self.wait(run, timeout)? else {
            self.process.kill();
            let seconds = timeout.unwrap_or_default().as_secs_f64();
            let problem = format!("did not end within {seconds} s and was killed");
            return Err(self.failure(kinds::CLUSTER_TOOL_TIMEOUT, &problem)?);
        };

        if check && exit.code != Some(0) {
            let error = self.failure(kinds::CLUSTER_TOOL_FAILED, &format!("failed with {exit}"))?;
            return Err(error.with_context("exit", optional_number(exit.code)));
        }
        let was_stopped = false;
        self.result(exit, was_stopped)
    }

    /// Interrupts the tool, and kills it after `STOP_TIMEOUT`. `check` applies only if it had already ended by itself.
    fn stop(mut self, run: &Run, check: bool) -> Result<Map> {
        // A tool that has ended by itself may have failed.
        if self.process.exit().map_err(io_error)?.is_some() {
            return self.finish(run, None, check);
        }

        self.process.interrupt();
        if self.wait(run, Some(STOP_TIMEOUT))?.is_none() {
            self.process.kill();
        }

        let exit = self.process.exit().map_err(io_error)?;
        let was_stopped = true;
        self.result(exit.unwrap_or_default(), was_stopped)
    }

    /// The map that a script gets for a tool that has ended.
    fn result(&self, exit: Exit, was_stopped: bool) -> Result<Map> {
        Ok(Map::from([
            ("exit".into(), optional_number(exit.code)),
            ("signal".into(), optional_number(exit.signal)),
            ("stopped".into(), was_stopped.into()),
            ("output".into(), self.process.output().map_err(io_error)?.into()),
        ]))
    }

    /// Builds an error whose message has the last lines of the output, and whose context has the whole output.
    fn failure(&self, kind: &'static str, problem: &str) -> Result<NativeError> {
        let output = self.process.output().map_err(io_error)?;
        let lines: Vec<&str> = output.lines().collect();
        let tail = lines[lines.len().saturating_sub(MESSAGE_LINES)..].join("\n");

        let message = if tail.is_empty() {
            format!("{} {problem}, without output", self.name)
        } else {
            format!("{} {problem}; the end of its output:\n{tail}", self.name)
        };
        Ok(NativeError::arango(kind, ErrorCode::Internal, message).with_context("output", output))
    }
}

fn optional_number(number: Option<i32>) -> Dynamic {
    number.map_or(Dynamic::UNIT, |number| INT::from(number).into())
}

#[natives("cluster")]
pub mod natives {
    /// Runs one of ArangoDB's client tools against a cluster, and waits until it exits.
    ///
    /// `cluster.run_tool(tool: string, args: array, options?: map) -> map`
    ///
    /// `tool` is `arangodump`, `arangorestore`, `arangoimport`, `arangoexport` or `arangobench`, which is looked up
    /// beside the cluster's arangod and then in `PATH`; or the path of such a program. It gets the endpoint and the
    /// credentials of the cluster, unless `args` has these options; secrets are not on its command line. With a
    /// configuration file in `args`, name the server there too, or with the option `server`.
    /// Returns `exit` and `signal` (one of them is `()`), `stopped` (false), and `output`: stdout and stderr, at most
    /// the last 16 MiB.
    /// Option `server: string`: any name of the server to connect to; the first running coordinator by default.
    /// Option `username: string`: by default `root`, but `arangodump` and `arangorestore` get the JWT secret.
    /// Option `password: string`: empty by default.
    /// Option `timeout: seconds`: the tool is killed after this time; no limit by default.
    /// Option `check: boolean = true`: if false, even a failed tool gives a result.
    /// Errors: `cluster.tool_failed` and `cluster.tool_timeout` (4), with `context.output`; `cluster.tool_not_found`
    /// (14); `cluster.tool_start` (4); `cluster.unsupported` (9) for a simulated cluster, or without a running
    /// coordinator; `argument.invalid` (10) for another program; `permission.processes` (11).
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/dump";
    /// let dump = cluster::run_tool("arangodump", ["--output-directory", path], #{ timeout: 60 });
    /// print(dump.output);
    /// cluster::run_tool("arangorestore", ["--input-directory", path]);
    /// ```
    fn run_tool(run: &Run, cluster: &mut Cluster, tool: &str, args: Dynamic, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let timeout = options.duration("timeout")?;
        let check = options.is_set("check")?;
        RunningTool::start(run, cluster, tool, &args, &options)?.finish(run, timeout, check)
    }

    /// Starts a client tool in the background, as load for a cluster.
    ///
    /// `cluster.start_tool(tool: string, args: array, options?: map) -> map`
    ///
    /// `tool` and `args` are those of `cluster::run_tool`.
    /// Returns `tool` and `pid`; pass this map to `cluster::wait_tool` or `cluster::stop_tool`, which check whether the
    /// tool succeeded. A tool that is still running is killed at the end of the test file or the run, even if this
    /// process is killed.
    /// Options of `run_tool` only `server`, `username` and `password`.
    /// Errors: those of `cluster::run_tool`, except `cluster.tool_failed` and `cluster.tool_timeout`.
    ///
    /// ```rhai
    /// let load = cluster::start_tool("arangobench", ["--test-case", "document", "--duration", 60]);
    /// cluster::find("dbserver1").restart();
    /// print(cluster::wait_tool(load).output);
    /// ```
    fn start_tool(run: &Run, cluster: &mut Cluster, tool: &str, args: Dynamic, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let running = RunningTool::start(run, cluster, tool, &args, &options)?;
        let pid = INT::from(running.process.pid());
        lock(&run.extension::<BackgroundTools>().0).insert(pid, running);
        Ok(map_of([("tool", tool.into()), ("pid", pid.into())]))
    }

    /// Waits until a client tool in the background exits.
    ///
    /// `cluster.wait_tool(started: map, options?: map) -> map`
    ///
    /// `started` is the result of `cluster::start_tool`. The result is that of `cluster::run_tool`.
    /// Options of `run_tool` only `timeout` and `check`.
    /// Errors: `cluster.tool_failed` and `cluster.tool_timeout` (4); `argument.invalid` (10) for a tool whose result
    /// has been returned before; `permission.processes` (11).
    ///
    /// ```rhai
    /// let load = cluster::start_tool("arangobench", ["--requests", 1000]);
    /// assert::equal(cluster::wait_tool(load, #{ timeout: 60 }).exit, 0);
    /// ```
    fn wait_tool(run: &Run, _cluster: &mut Cluster, started: Map, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let timeout = options.duration("timeout")?;
        let check = options.is_set("check")?;
        RunningTool::take(run, &started)?.finish(run, timeout, check)
    }

    /// Stops a client tool in the background: by SIGINT, and after 5 seconds by SIGKILL.
    ///
    /// `cluster.stop_tool(started: map, options?: map) -> map`
    ///
    /// `started` is the result of `cluster::start_tool`. Returns the map of `cluster::run_tool`; its `stopped` is true
    /// if the tool was still running. arangobench reports failed requests only when it finishes, so use `wait_tool` to
    /// check its result.
    /// Option `check: boolean = true`: if false, even a tool that has failed before this call gives a result.
    /// Errors: `cluster.tool_failed` (4); `argument.invalid` (10) for a tool whose result has been returned before;
    /// `permission.processes` (11).
    ///
    /// ```rhai
    /// let load = cluster::start_tool("arangobench", ["--duration", 600]);
    /// let result = cluster::stop_tool(load);
    /// assert(result.stopped || result.exit == 0);
    /// ```
    fn stop_tool(run: &Run, _cluster: &mut Cluster, started: Map, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let check = options.is_set("check")?;
        RunningTool::take(run, &started)?.stop(run, check)
    }
}
