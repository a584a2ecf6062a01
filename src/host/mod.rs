//! Runs Rhai scripts.
//!
//! A [`Host`] consists of a Rhai engine with all built-in functions, an agency, a `RunControl`, and callbacks for
//! output and log messages. It prints nothing, and installs no signal handler, logger or panic hook. It never exits the
//! process or changes environment variables. Hosts in one process share only what the crate's documentation lists.
//!
//! Modules:
//!
//! * `builder`, `settings`: configuration of a host, in Rust and as JSON
//! * `target`: the agency and the cluster that scripts use; `target_settings`: what applies to every target
//! * `clusters`: creates the clusters of a run, within its permissions; `backends`: chooses where their servers run
//! * `script`: the description of a run; `run`: runs of scripts; `script_stack`: their stack
//! * `call`, `imported`: calls of their functions, and of those of modules; `outcome`: the verdict of runs and calls
//! * `script_file`: the file that runs in place of a forwarder or a link
//! * `variables`: the variables that a program shares with its scripts
//! * `future`: runs for async programs
//! * `handles`: the agency and the cluster of a host; `interrupt`: ends runs from other threads
//! * `session`: a REPL session; `probe`: quick requests to its target; `debugging`: sessions in paused runs
//! * `error`: errors of all of these
//!
//! The optional parts give a host their `contributions`. They also add public methods of their own, and have the public
//! constructors, in `crate::parts`.

pub(crate) mod backends;
mod builder;
pub(crate) mod call;
pub(crate) mod clusters;
pub(crate) mod contributions;
#[cfg(feature = "cli")]
pub(crate) mod debugging;
mod error;
mod future;
mod handles;
mod imported;
pub(crate) mod interrupt;
pub mod kinds;
pub(crate) mod new_target;
pub(crate) mod outcome;
mod probe;
mod run;
mod script;
pub(crate) mod script_file;
pub(crate) mod script_stack;
#[cfg(feature = "cli")]
mod session;
mod settings;
mod target;
pub mod target_choice;
mod target_settings;
mod variables;

use std::collections::HashMap;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_control::{RunGuard, RunLock, Stop, WAIT_HOOK_INTERVAL, is_work_cancelled};
use agencysh_logging::credentials::EnteredCredentials;
use agencysh_os::{OwnerProcess, lock};

use agencysh_natives::{Invocation, NativeContext};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::log::{GENERAL_TOPIC, LogLevel, log};
use agencysh_runtime::run_target::RunTarget;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::script::debugger::Debugger;
use agencysh_runtime::script::interpreter::Interpreter;

pub(crate) use agencysh_natives::{ErrorName, Permission, PermissionError, Permissions};
pub(crate) use agencysh_runtime::script::{ScriptError, ScriptFileError, read_script, read_script_from};
pub(crate) use agencysh_runtime::{Limits, MAX_CALL_DEPTH};
pub use builder::HostBuilder;
pub(crate) use builder::WarningSink;
pub use call::{call_function, eval_with};
pub use error::{HostError, script_error};
pub(crate) use error::{RunEnding, SettingsError};
pub use handles::{cluster_of_scripts, rebind_handle, share_cluster, spare_builder};
pub use imported::{call_in_module, import_module};
pub use interrupt::InterruptHandle;
use interrupt::TestRunCancelHandle;
pub(crate) use outcome::RunResult;
pub use outcome::ScriptOutcome;
pub(crate) use probe::TargetProbe;
pub use script::Script;
pub(crate) use script::ScriptKind;
pub use script_stack::on_caller_stack;
#[cfg(feature = "cli")]
pub(crate) use session::{Dropped, ReplSession};
pub use settings::attach_arguments;
pub(crate) use settings::{AllowList, GrantedPermissions, HostSettings};
pub use target::{Frontend, Target};
pub use variables::{set_variable, variable};

/// Runs scripts, one at a time.
///
/// A host can be shared by threads. A second run or [`Host::call`] waits until the first has ended, and so does
/// [`Host::agency`] if it has to start servers. To run scripts concurrently, create several hosts; they may share a
/// [`Cluster`](crate::Cluster).
///
/// Scripts run on the thread that calls the host, and so do callbacks and added functions: they can use that thread's
/// locks and thread-local values. If they call their own host, except to interrupt it, they get the error `host.busy`.
/// Only [`Host::tests`] uses several threads.
///
/// A host belongs to the process that created it. In a forked child its methods return the error `host.forked`, and
/// dropping it has no effect; a child creates its own.
///
/// A panic in a callback or an added function aborts the run and is propagated to the caller of the host, which remains
/// usable.
///
/// Dropping the host ends its servers, its connections and the processes that scripts have started.
///
/// ```
/// use std::sync::{Arc, Mutex};
/// use std::time::Duration;
///
/// use agencysh::{Host, Permissions};
///
/// let printed = Arc::new(Mutex::new(String::new()));
/// let sink = Arc::clone(&printed);
/// let host = Host::builder()
///     .permissions(Permissions::none())
///     .deadline(Duration::from_secs(10))
///     .arguments(["shop"])
///     .seed(7)
///     .output(move |text| sink.lock().unwrap().push_str(text))
///     .log_sink(|record| drop(record.line()))
///     .build()?;
/// host.eval("print(\"words:\", env::args())")?;
/// assert_eq!(*printed.lock().unwrap(), "words: [ \"shop\" ]\n");
/// # Ok::<(), agencysh::HostError>(())
/// ```
#[derive(derive_more::Debug)]
#[debug("Host")]
pub struct Host {
    pub(crate) builder: HostBuilder,
    stack: Arc<script_stack::ScriptStack>,
    pub(crate) interpreter: Arc<Interpreter>,
    pub(crate) context: Arc<NativeContext>,
    pub(crate) timeout: Option<Duration>,
    exit: Arc<ExitRequest>,
    pub(crate) run_lock: RunLock,
    variables: Mutex<variables::Variables>,
    /// For the name and the number of parameters of each function, the last script that has defined it.
    functions: Mutex<HashMap<(String, usize), call::CallableScript>>,
    /// The modules whose functions the embedding program calls, by the path of their import.
    imported: Mutex<HashMap<String, Arc<imported::ImportedModule>>>,
    /// The functions and closures of the last script.
    last_script: Mutex<Option<Arc<rhai::AST>>>,
    pub(crate) interrupt_handle: Arc<InterruptHandle>,
    /// Cancels the test run that this host belongs to.
    pub(crate) cancel: TestRunCancelHandle,
    pub(crate) owner: OwnerProcess,
    /// As the last field, this stops the servers after all that uses them.
    servers: Arc<OwnedServers>,
}

/// Stops the servers of a host when it is dropped, even if the host's scripts have leaked their handles.
#[derive(Default)]
struct OwnedServers(Arc<RunTarget>);

impl Drop for OwnedServers {
    fn drop(&mut self) {
        self.0.clusters.release();
    }
}

impl Host {
    /// Returns whether the host's scripts have used the random number generator with this seed.
    #[cfg(feature = "cli")]
    pub(crate) fn has_drawn_from(&self, seed: u64) -> bool {
        agencysh_runtime::random::used_seed(&self.context) == Some(seed)
    }

    /// Returns whether the host runs in a simulation with this seed.
    #[cfg(feature = "cli")]
    pub(crate) fn is_simulated_with(&self, seed: u64) -> bool {
        let environment = self.context.control.environment();
        environment
            .simulation()
            .is_some_and(|simulation| simulation.seed() == seed)
    }

    fn checker(&self) -> &'static dyn contributions::Checker {
        self.builder.contributions.checker
    }

    /// Writes an error to the log of the scripts.
    pub(crate) fn log_error(&self, message: &str) {
        // Only an unknown topic would fail.
        let _ = log(&self.context, LogLevel::Error, GENERAL_TOPIC, &message.into());
    }

    /// Registers the built-in functions with the embedding program's own engine. They use the agency, the permissions
    /// and the log of this host, which has to outlive their calls and should not run scripts itself.
    ///
    /// The engine keeps its `print`, its imports and its limits, so the standard library is not available there, which
    /// includes `db` and the agency manager. Its default tag, its callback for missing functions, and its modules with
    /// the names of our namespaces, such as `log`, are replaced. What it prints is not masked.
    ///
    /// A [`CancelToken`](crate::CancelToken) ends the waits of one script, and [`Self::interrupt_handle`] those of all
    /// later ones too. The deadline of the host does not apply.
    ///
    /// ```
    /// let host = agencysh::Host::builder().build()?;
    /// let mut engine = rhai::Engine::new();
    /// host.register_functions(&mut engine);
    /// assert_eq!(engine.eval::<i64>(r#"json::parse("[1, 2]").len()"#)?, 2);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn register_functions(&self, engine: &mut rhai::Engine) {
        let arguments = self.builder.arguments.clone();
        self.context.set_invocation(Invocation {
            script: None,
            arguments,
        });
        self.context.serves_foreign_engine.store(true, Ordering::Relaxed);
        agencysh_runtime::register(engine, Arc::clone(&self.context));
    }

    /// Resets the state of the last run, and starts the deadline.
    pub(crate) fn start_run(&self, script: Option<&Path>, timeout: Option<Duration>) {
        if self.is_paused() {
            self.context.extension::<Debugger>().begin_input();
        } else {
            self.interpreter.resolver.begin_run(script);
        }
        if let Some(language) = self.context.catalogue.language() {
            language.refresh_environment(&self.context, agencysh_natives::system::env::readable_variables);
        }
        self.reset_limits(timeout);
    }

    /// Returns whether a script waits at a breakpoint or a failure.
    pub(crate) fn is_paused(&self) -> bool {
        self.interpreter.resolver.linker.is_paused()
    }

    /// Clears the reason why the last code was stopped, and starts the deadline.
    pub(crate) fn reset_limits(&self, timeout: Option<Duration>) {
        self.exit.clear();
        self.context.reset_output_count();
        self.context.control.start_run(timeout);
        // `start_run` clears interrupts. Repeat one that came just before it.
        if self.cancel.interrupts_call() {
            self.context.control.interrupt();
        }
    }

    /// Waits until no other thread runs a script, and makes this thread work for the host.
    ///
    /// # Errors
    /// This thread runs one, its work has been cancelled, or the host belongs to another process.
    pub(crate) fn lock_run(&self) -> Result<(RunGuard<'_>, EnteredCredentials), HostError> {
        self.owner.check()?;
        if self.run_lock.is_held_by_this_thread() {
            return Err(HostError::busy());
        }

        let guard = loop {
            let guard = self.run_lock.try_lock_for(WAIT_HOOK_INTERVAL);
            if is_work_cancelled() {
                return Err(Stop::Interrupted.into());
            }
            if let Some(guard) = guard {
                break guard;
            }
        };
        agencysh_runtime::log::log_on_this_thread(&self.context);
        Ok((guard, self.context.control.services().credentials().enter()))
    }

    fn last_script(&self) -> Option<Arc<rhai::AST>> {
        lock(&self.last_script).clone()
    }

    /// Runs `work` on the large stack.
    pub(crate) fn run_on_script_stack<T: 'static>(
        &self,
        work: impl FnOnce(&Interpreter) -> T + 'static,
    ) -> Result<T, HostError> {
        self.run_with_pauses(work, || ())
    }

    /// As [`Self::run_on_script_stack`]; `on_pause` runs whenever the script waits for the test runner.
    fn run_with_pauses<T: 'static>(
        &self,
        work: impl FnOnce(&Interpreter) -> T + 'static,
        on_pause: impl FnMut(),
    ) -> Result<T, HostError> {
        let interpreter = Arc::clone(&self.interpreter);
        let result = self.stack.run(move || work(&interpreter), on_pause);

        // Log the lines that other threads have queued since the last operation of the script.
        agencysh_runtime::log::log_queued_lines(&self.context);
        result
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if self.owner.is_current() {
            self.context.extension::<CurrentLine>().failed_locals.clear();
        } else {
            // The servers, threads and files belong to the parent process, so leak references to keep them alive.
            std::mem::forget((
                Arc::clone(&self.context),
                Arc::clone(&self.interpreter),
                Arc::clone(&self.servers),
            ));
        }
    }
}
