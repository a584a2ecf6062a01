//! State shared by the built-in functions of a run.
//!
//! Built-in functions are shared by all engines, so they cannot capture this state. Instead, `crate::register` stores
//! it in the engine's *tag*, a value that Rhai passes along with every call. Namespaces that are defined in other
//! crates keep their own state in it as *extensions*, which are looked up by type.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use agencysh_control::{RunControl, Stop};
use agencysh_os::fiber;
use rhai::{Dynamic, NativeCallContext};

use super::error::NativeError;
use super::permissions::Permissions;
use super::random;
use crate::kinds;
use crate::library::Catalogue;
use crate::limits::Limits;
use crate::link::Linker;
use crate::lock;
use crate::log::{LogLevels, log_on_this_thread};
use crate::run_target::RunTarget;
use crate::script::resolver::Resolver;

/// Receives the output of `print` and `term::write`, including newlines.
pub type OutputSink = Arc<dyn Fn(&str) + Send + Sync>;

/// The running script and its command-line arguments.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Invocation {
    /// The script file, if any.
    pub script: Option<PathBuf>,
    /// The command-line arguments of the script.
    pub arguments: Vec<String>,
}

/// State shared by the built-in functions of a run; see [`NativeContext::of`].
pub struct NativeContext {
    /// Whether an engine of the embedding program calls the functions. Each call then has to activate the credentials
    /// that are masked in messages, which a host does once for the whole run.
    pub serves_foreign_engine: std::sync::atomic::AtomicBool,
    /// The libraries that scripts can use.
    pub catalogue: &'static Catalogue,
    /// The deadlines, the interrupt and the environment of the run.
    pub control: RunControl,
    /// Where the run acts.
    pub target: Arc<RunTarget>,
    /// Allows escape sequences in the output; scripts can change it.
    pub color: Mutex<bool>,
    /// Makes `print` format values on several lines; scripts can change it.
    pub pretty: Mutex<bool>,
    /// Whether the program runs under the name `arangosh`, and so has that shell's defaults.
    pub is_arangosh: bool,
    /// Whether the user has named an installation of ArangoDB, so that no error should advise that.
    pub has_startup_directory: bool,
    pub(super) allows_missing_keys: bool,
    invocation: Mutex<Invocation>,
    output: Mutex<OutputSink>,
    notes: OutputSink,
    /// The bytes that have been counted against the output limit.
    written: AtomicU64,
    /// Resource limits.
    pub limits: Limits,
    pub(super) permissions: Permissions,
    /// This is a field rather than an extension because a field is faster to access.
    pub(super) random: random::RandomSource,
    /// Weak, since the resolver, the linker and their modules refer to this context.
    pub(super) resolver: OnceLock<Weak<Resolver>>,
    pub(super) linker: OnceLock<Weak<Linker>>,
    extensions: Mutex<Vec<Arc<dyn std::any::Any + Send + Sync>>>,
}

impl NativeContext {
    /// Creates a builder. By default, the context discards output and permits everything.
    pub fn builder() -> NativeContextBuilder {
        NativeContextBuilder::default()
    }

    /// Returns the context of the run that makes this call.
    ///
    /// # Errors
    /// `host.no_context` for an engine without [`crate::register`].
    pub fn of(call: &NativeCallContext) -> Result<Arc<Self>, NativeError> {
        call.tag().and_then(Self::in_tag).ok_or_else(Self::missing)
    }

    /// Returns the resolver of the host that makes this call.
    pub fn resolver_of(call: &NativeCallContext) -> Option<Arc<Resolver>> {
        call.tag()?.read_lock::<Arc<Self>>()?.resolver.get()?.upgrade()
    }

    /// Returns the linker of the host, if the context belongs to one.
    pub fn linker(&self) -> Option<Arc<Linker>> {
        self.linker.get()?.upgrade()
    }

    /// Returns the linker of the host whose runs have `tag`.
    pub(super) fn linker_in(tag: &Dynamic) -> Option<Arc<Linker>> {
        tag.read_lock::<Arc<Self>>()?.linker()
    }

    /// Returns the context of the runs that have `tag`.
    pub(super) fn in_tag(tag: &Dynamic) -> Option<Arc<Self>> {
        Some(Arc::clone(&*tag.read_lock::<Arc<Self>>()?))
    }

    /// Returns the error for an engine that does not belong to a host.
    pub fn missing() -> NativeError {
        NativeError::internal(
            kinds::HOST_NO_CONTEXT,
            "this engine has no run attached; build it with Host",
        )
    }

    /// The running script.
    pub fn invocation(&self) -> Invocation {
        lock(&self.invocation).clone()
    }

    /// Sets the running script.
    pub fn set_invocation(&self, invocation: Invocation) {
        *lock(&self.invocation) = invocation;
    }

    /// Resets the byte count of the output limit.
    pub fn reset_output_count(&self) {
        self.written.store(0, Ordering::Relaxed);
    }

    /// Counts bytes of output and log messages. If they exceed the limit, stops the run and returns false.
    pub fn count_output(&self, bytes: usize) -> bool {
        let Some(max) = self.limits.output else { return true };
        let before = self.written.fetch_add(bytes as u64, Ordering::Relaxed);
        let fits = before.saturating_add(bytes as u64) <= max;
        if !fits {
            self.control.stop_run(Stop::TooMuchOutput { max });
        }
        fits
    }

    /// Writes to the run's output.
    pub fn write(&self, text: &str) {
        if !self.count_output(text.len()) {
            return;
        }
        // The sink runs without the lock, so that it can write or replace the output itself.
        let sink = self.output();
        let _pinned = fiber::pin();
        sink(text);
    }

    pub(crate) fn output(&self) -> OutputSink {
        Arc::clone(&lock(&self.output))
    }

    /// Writes a line to the standard error, or wherever the host sends notes.
    pub fn note(&self, line: &str) {
        // The newline that the sink adds counts, too.
        if self.count_output(line.len() + 1) {
            let _pinned = fiber::pin();
            (self.notes)(line);
        }
    }

    /// Replaces the output sink and returns the previous one.
    pub fn replace_output(&self, sink: OutputSink) -> OutputSink {
        std::mem::replace(&mut *lock(&self.output), sink)
    }

    /// Returns the state of one namespace in this run, created on first use.
    ///
    /// `T` is the key: each namespace has its own type.
    pub fn extension<T: Default + Send + Sync + 'static>(&self) -> Arc<T> {
        let mut extensions = lock(&self.extensions);
        let known = extensions.iter().find(|extension| extension.is::<T>());
        if let Some(Ok(state)) = known.map(|known| Arc::clone(known).downcast::<T>()) {
            return state;
        }

        let state = Arc::new(T::default());
        extensions.push(Arc::clone(&state) as Arc<dyn std::any::Any + Send + Sync>);
        state
    }

    /// Uses the state `T` of another run from now on.
    pub fn share_extension<T: Default + Send + Sync + 'static>(&self, other: &Self) {
        let shared = other.extension::<T>();
        lock(&self.extensions).insert(0, shared);
    }
}

/// Builder of a [`NativeContext`].
#[derive(Clone, Default)]
pub struct NativeContextBuilder {
    /// The libraries that scripts can use; none by default.
    pub catalogue: &'static Catalogue,
    /// See [`NativeContext::control`].
    pub control: RunControl,
    /// See [`NativeContext::target`].
    pub target: Arc<RunTarget>,
    /// Script and arguments; see also [`NativeContext::set_invocation`].
    pub invocation: Invocation,
    /// Allows escape sequences in the output.
    pub color: bool,
    /// Makes `print` format values on several lines.
    pub pretty: bool,
    /// See [`NativeContext::has_startup_directory`].
    pub has_startup_directory: bool,
    /// See [`NativeContext::is_arangosh`].
    pub is_arangosh: bool,
    /// Reads a key that a map lacks as `()`, as plain Rhai does.
    pub allows_missing_keys: bool,
    /// Receives the output; `None` discards it.
    pub output: Option<OutputSink>,
    /// Receives notes, each as one line without a newline; `None` discards them.
    pub notes: Option<OutputSink>,
    /// Resource limits.
    pub limits: Limits,
    /// Seed for the random numbers of `random`; without it they are unpredictable.
    pub seed: Option<u64>,
    /// Permissions; `None` permits everything.
    pub permissions: Option<Permissions>,
    /// States of namespaces; see [`Self::extension`].
    pub extensions: Vec<Arc<dyn std::any::Any + Send + Sync>>,
}

impl NativeContextBuilder {
    /// Sets the libraries that scripts can use.
    pub fn catalogue(mut self, catalogue: &'static Catalogue) -> Self {
        self.catalogue = catalogue;
        self
    }

    /// Sets the deadlines, the interrupt and the environment of the run.
    pub fn control(mut self, control: RunControl) -> Self {
        self.control = control;
        self
    }

    /// Sets the permissions; everything by default.
    pub fn permissions(mut self, permissions: Permissions) -> Self {
        self.permissions = Some(permissions);
        self
    }

    /// Sets the initial state of a namespace instead of its default.
    pub fn extension<T: Send + Sync + 'static>(mut self, state: Arc<T>) -> Self {
        self.extensions.push(state);
        self
    }

    /// Creates the context.
    pub fn build(self) -> Arc<NativeContext> {
        let random = random::RandomSource::default();
        let simulated = self
            .control
            .environment()
            .simulation()
            .map(|simulation| simulation.seed());
        // The seed of a simulation takes precedence, since it has to reproduce the whole run.
        if let Some(seed) = simulated.or(self.seed) {
            random.seed(seed);
        }

        let run = Arc::new(NativeContext {
            serves_foreign_engine: false.into(),
            catalogue: self.catalogue,
            control: self.control,
            target: self.target,
            color: Mutex::new(self.color),
            pretty: Mutex::new(self.pretty),
            is_arangosh: self.is_arangosh,
            has_startup_directory: self.has_startup_directory,
            allows_missing_keys: self.allows_missing_keys,
            invocation: Mutex::new(self.invocation),
            output: Mutex::new(self.output.unwrap_or_else(|| Arc::new(|_: &str| {}))),
            notes: self.notes.unwrap_or_else(|| Arc::new(|_: &str| {})),
            written: AtomicU64::new(0),
            limits: self.limits,
            permissions: self.permissions.unwrap_or_else(Permissions::all),
            random,
            resolver: OnceLock::new(),
            linker: OnceLock::new(),
            extensions: Mutex::new(self.extensions),
        });
        run.control
            .services()
            .set_log(Arc::clone(run.extension::<LogLevels>().queue()));
        log_on_this_thread(&run);
        run
    }
}

/// Returns the error of an operation that was cancelled.
pub fn stop_error(run: &NativeContext) -> NativeError {
    match run.control.check() {
        Err(stop) => stop.into(),
        Ok(()) => NativeError::plain(kinds::RUN_STOPPED, "stopped"),
    }
}
