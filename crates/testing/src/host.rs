//! The interface between the runner and the program that runs scripts.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_natives::NativeContext;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::script::{CallState, ScriptError};
use rhai::{AST, Dynamic, EvalAltResult, FnPtr};
use serde_json::{Map, Value};

use crate::{CapturedOutput, ClusterRequirements};

/// Result of a host.
pub type HostResult<T> = Result<T, Box<ScriptError>>;

/// Creates the hosts of a test run.
pub trait HostFactory: Sync {
    /// Returns the libraries of the hosts.
    fn catalogue(&self) -> &'static Catalogue;

    /// A host for a file. Without `servers` it has no agency.
    ///
    /// # Errors
    /// Fails if the settings are invalid, and with `test.skipped` if the servers that the file needs are unavailable.
    fn create(&self, file: &Path, servers: Option<RequestedServers<'_>>) -> HostResult<Box<dyn ScriptHost>>;

    /// Options of `cluster::launch` for a file without `fn cluster()`, if any were configured.
    fn default_cluster(&self, file: &Path) -> Option<Map<String, Value>>;

    /// Returns whether this file's settings allow unsupported tests, regardless of the run's settings.
    fn allows_unsupported(&self, file: &Path) -> bool;

    /// Returns whether each file gets a single server instead of a cluster.
    fn launches_single(&self) -> bool;

    /// Returns whether all files use the same running servers.
    fn shares_servers(&self) -> bool;

    /// Returns whether the servers only stand in for running ones, in a listing. What a file does on them then says
    /// nothing final about a run.
    fn uses_stand_ins(&self) -> bool;

    /// Returns whether [`ScriptHost::offer_cluster`] has an effect.
    fn reuses_clusters(&self) -> bool;

    /// Returns whether the run has been cancelled, which also interrupts its hosts.
    fn is_cancelled(&self) -> bool;
}

/// The servers for a test file.
#[derive(Debug, Clone, Copy)]
pub struct RequestedServers<'a> {
    /// The requirements of the file.
    pub requirements: &'a ClusterRequirements,
    /// The seed for a simulated cluster.
    pub seed: u64,
    /// True if other programs must be able to reach the servers, so that they cannot be simulated.
    pub needs_network: bool,
}

/// Code for [`ScriptHost::run`].
#[allow(missing_debug_implementations, reason = "it has a callback")]
pub enum TestCode<'a> {
    /// A file's top-level statements. The string is the file's text, as returned by [`ScriptHost::compile`].
    ///
    /// The callback runs whenever the statements wait in `test::await_suite`, and returns their next timeout.
    File(&'a Path, &'a str, &'a mut dyn FnMut() -> Duration),
    /// Statements that the runner supplies.
    Text(&'a str),
    /// A function of the suite that the file waits for, with arguments and the state of the file.
    Awaited(FnPtr, Vec<Dynamic>, &'a CallState),
    /// A function of the last file, with arguments.
    Function(&'a str, Vec<Dynamic>),
    /// A closure that the last file has created, with arguments.
    Closure(FnPtr, Vec<Dynamic>),
}

/// How code has ended, if it did not fail.
#[derive(Debug)]
pub enum Completion {
    /// The code returned this value.
    Returned(Dynamic),
    /// The script called `exit` with this code.
    Exited(i64),
}

/// Runs the code of one test file. Dropping the host stops its servers, unless another handle refers to them.
pub trait ScriptHost {
    /// The state of its runs.
    fn context(&self) -> &Arc<NativeContext>;

    /// Returns a file's Rhai source and compiled form. Nothing runs, but the file's functions can be called afterwards.
    ///
    /// # Errors
    /// The file cannot be read, translated or compiled.
    fn compile(&self, file: &Path) -> HostResult<(String, AST)>;

    /// Returns the warnings about a file with this Rhai source, and about the files that it imports.
    ///
    /// # Errors
    /// The host is in use.
    fn warnings(&self, file: &Path, text: &str) -> HostResult<Vec<ScriptError>>;

    /// Runs code for at most `timeout`.
    ///
    /// # Errors
    /// The code fails.
    fn run(&self, code: TestCode<'_>, timeout: Duration) -> HostResult<Completion>;

    /// Starts the servers or connects to them, in a new run with this timeout; `None` without an agency.
    ///
    /// # Errors
    /// The servers do not start.
    fn agency(&self, timeout: Duration) -> HostResult<Option<AgencyClient>>;

    /// A client for reads with this timeout. The deadline of a run does not apply to it.
    fn probe_agency(&self, timeout: Duration) -> Option<AgencyClient>;

    /// Adds location, stack trace and hint to an error of the script with this name.
    fn explain(&self, error: &EvalAltResult, script: &str) -> ScriptError;

    /// Withdraws an interrupt of a single test that has come too late for it, so that it does not hit the next one.
    fn end_test_interrupt(&self);

    /// Returns output and log messages since the last call.
    fn take_output(&self) -> CapturedOutput;

    /// As [`HostFactory::is_cancelled`].
    fn is_cancelled(&self) -> bool;

    /// Lets other files use the cluster, which this file has left unchanged.
    fn offer_cluster(&self);
}
