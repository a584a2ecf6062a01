//! Configuration of a host.

use std::collections::HashMap;
use std::mem;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_control::{Backoff, RunControl, RunLock, Waits};
use agencysh_natives::errors::explain::InstalledAdviser;
use agencysh_natives::system::env::{EnvironmentVariables, HostOptions};
use agencysh_natives::system::fs::TempDirectory;
use agencysh_natives::system::log::{LogFunction, LogLevels, LogRecord, LogSink};
use agencysh_natives::{ChildShell, NativeContext, NativeContextBuilder, Permissions};
use agencysh_os::{OwnerProcess, lock};
use agencysh_runtime::run_target::{Clusters, RunTarget};
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::resolver::{ImportHook, ModuleSearch};
use rhai::{Module, Shared};

use super::contributions::Contributions;
use super::interrupt::TestRunCancelHandle;
use super::target_settings::SharedTargetSettings;
use super::{Host, HostError, InterruptHandle, Limits, Target};
use crate::host::kinds;

/// Called with the warnings for scripts, before they run.
#[derive(Clone)]
pub(crate) struct WarningSink {
    pub(crate) report: Arc<dyn Fn(&HostError) + Send + Sync>,
    /// The source texts whose warnings were reported, by name. Without this, each test of a file would repeat them.
    reported: Arc<Mutex<HashMap<String, String>>>,
}

impl WarningSink {
    pub(crate) fn new(report: impl Fn(&HostError) + Send + Sync + 'static) -> Self {
        Self {
            report: Arc::new(report),
            reported: Arc::default(),
        }
    }

    /// Records that the warnings for a script are being reported. Returns false if they already were for this text.
    pub(crate) fn mark_reported(&self, name: &str, text: &str) -> bool {
        lock(&self.reported).insert(name.to_owned(), text.to_owned()).as_deref() != Some(text)
    }
}

/// Configuration of a [`Host`]. By default it has no target, no deadline and no permissions, and discards output and
/// log messages. Clones create hosts with the same settings.
///
/// Callbacks and added functions run on the thread that calls the host, and concurrently on others when tests run.
#[derive(Clone)]
#[must_use]
pub struct HostBuilder {
    pub(crate) contributions: &'static Contributions,
    pub(crate) target: Target,
    pub(super) timeout: Option<Duration>,
    pub(super) backoff: Backoff,
    pub(super) target_settings: SharedTargetSettings,
    pub(crate) context: NativeContextBuilder,
    pub(crate) warnings: Option<WarningSink>,
    pub(super) log: Option<LogFunction>,
    pub(super) log_levels: LogLevels,
    pub(crate) module_folders: Vec<PathBuf>,
    pub(super) javascript_working_dir: Option<PathBuf>,
    pub(super) on_import: Option<ImportHook>,
    pub(super) temp_dir: Option<PathBuf>,
    pub(crate) options: serde_json::Map<String, serde_json::Value>,
    pub(super) arguments: Vec<String>,
    pub(crate) modules: Vec<(String, Shared<Module>)>,
    pub(super) module_sources: HashMap<String, Arc<str>>,
    pub(super) while_waiting: Option<Arc<dyn Fn() + Send + Sync>>,
    /// Where the command line learns of long waits.
    pub(crate) waits: Option<&'static Waits>,
    pub(super) cancel: TestRunCancelHandle,
    /// The secrets to mask. A host shares them with the hosts that it creates, such as those for its tests.
    pub(super) credentials: Option<agencysh_logging::credentials::Credentials>,
    /// Whether the variables of scripts are leaked instead of freed, because the process is about to exit.
    pub(super) leaks_data: bool,
    /// Whether the value of a script keeps its `js` objects, which are valid only as long as the host.
    pub(crate) keeps_objects: bool,
    /// Whether the host runs a test file for a script that has assigned an instance manager of its own.
    pub(crate) withholds_manager: bool,
    /// Whether a reconnect to another cluster blocks the target.
    pub(crate) guards_target: bool,
    /// The variables for a target that have not chosen this one.
    pub(crate) unused_variables: Vec<&'static str>,
    /// Scripts that are JavaScript whatever their names are.
    pub(crate) javascript_files: Vec<PathBuf>,
    /// Takes effect with [`Host::enable_pauses`].
    #[cfg(feature = "cli")]
    pub(crate) debugging: Option<super::debugging::Debugging>,
}

impl HostBuilder {
    /// The default settings.
    pub(crate) fn with_parts(contributions: &'static Contributions) -> Self {
        Self {
            contributions,
            target: Target::default(),
            timeout: None,
            backoff: Backoff::default(),
            target_settings: SharedTargetSettings::default(),
            context: NativeContextBuilder::default(),
            warnings: None,
            log: None,
            log_levels: LogLevels::default(),
            module_folders: Vec::new(),
            javascript_working_dir: None,
            on_import: None,
            temp_dir: None,
            options: serde_json::Map::default(),
            arguments: Vec::new(),
            modules: Vec::new(),
            module_sources: HashMap::default(),
            while_waiting: None,
            waits: None,
            cancel: TestRunCancelHandle::default(),
            credentials: None,
            leaks_data: false,
            keeps_objects: false,
            withholds_manager: false,
            unused_variables: Vec::new(),
            guards_target: false,
            javascript_files: Vec::new(),
            #[cfg(feature = "cli")]
            debugging: None,
        }
    }

    /// The servers that scripts use.
    pub fn target(mut self, target: impl Into<crate::Target>) -> Self {
        self.target = target.into().0;
        self
    }

    /// Time limit of each run. It aborts the run even inside `try`.
    pub fn deadline(mut self, timeout: impl Into<Option<Duration>>) -> Self {
        self.timeout = timeout.into();
        self
    }

    /// Timeout of one operation on embedded agents, including retries, and of one request of `arango`; 30 s and 1200 s
    /// by default.
    ///
    /// For running agents, the setting `timeout` of [`Self::from_json`] is the timeout of operations.
    pub fn operation_timeout(mut self, timeout: impl Into<Option<Duration>>) -> Self {
        self.target_settings.operation_timeout = timeout.into();
        self
    }

    /// The policy for the pauses of all retries and waits. Scripts can change it with `wait::set_backoff`.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.backoff = backoff;
        self
    }

    /// Called on first use of the target: before servers are started inside this process, or the client of running
    /// ones is created.
    pub fn on_start(mut self, hook: impl Fn() + Send + Sync + 'static) -> Self {
        self.target_settings.on_start = Some(Arc::new(hook));
        self
    }

    /// The `agencysh` binary, which runs emulated servers as processes, and the scripts that a script starts. The
    /// option `program` of a cluster and `AGENCYSH_PROGRAM` take precedence.
    pub fn server_program(mut self, program: impl Into<PathBuf>) -> Self {
        self.target_settings.server_program = Some(program.into());
        self
    }

    /// Initial database of `arango`; `_system` by default.
    pub fn database(mut self, name: impl Into<String>) -> Self {
        self.target_settings.database = Some(name.into());
        self
    }

    /// Sets whether `arango` initially requests responses in JSON instead of VelocyPack.
    pub fn force_json(mut self, on: bool) -> Self {
        self.target_settings.connection.force_json = on;
        self
    }

    /// Sets whether `arango` requests compressed responses, and from which size it compresses a request; 0 is never.
    #[cfg(feature = "cli")]
    pub(crate) fn compression(mut self, of_responses: bool, from_bytes: usize) -> Self {
        self.target_settings.connection.compress = if of_responses { Some(true) } else { None };
        self.target_settings.connection.compress_from_bytes = from_bytes;
        self
    }

    /// TLS options of the scripts' clients, unless the target is running agents, which have their own options.
    #[cfg(feature = "cli")]
    pub(crate) fn tls(mut self, options: agencysh_client::http::TlsOptions) -> Self {
        self.target_settings.tls = options;
        self
    }

    /// Sets the route to all servers that the run has not started.
    #[cfg(feature = "cli")]
    pub(crate) fn route(mut self, route: agencysh_client::http::Routing) -> Self {
        self.target_settings.route = route;
        self
    }

    /// Permissions of scripts.
    pub fn permissions(mut self, permissions: crate::Permissions) -> Self {
        self.context.permissions = Some(permissions.0);
        self
    }

    /// Returns the permissions of scripts, after pinning this builder's directories in them.
    pub(crate) fn pinned_permissions(&self) -> Permissions {
        let permissions = self.context.permissions.clone().unwrap_or_else(Permissions::none);
        for folder in self.module_folders.iter().chain(&self.temp_dir) {
            permissions.pin(folder);
        }
        permissions
    }

    /// A context for checking permissions before there is a host.
    pub(crate) fn restrictions(&self) -> Arc<NativeContext> {
        let permissions = self.pinned_permissions();
        let temporary = self.temp_dir.as_ref().map(|folder| permissions.pin(folder));
        let temporary = temporary.map(TempDirectory::persistent).unwrap_or_default();
        NativeContext::builder()
            .permissions(permissions)
            .extension(Arc::new(temporary))
            .build()
    }

    /// Limits of scripts; none by default.
    pub fn limits(mut self, limits: Limits) -> Self {
        self.context.limits = limits;
        self
    }

    /// Called with the output of `print`, including newlines.
    pub fn output(mut self, sink: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.context.output = Some(Arc::new(sink));
        self
    }

    /// Called with messages for the user that are not part of the output, without newlines.
    pub fn notes(mut self, sink: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.context.notes = Some(Arc::new(sink));
        self
    }

    /// Called with log messages.
    pub fn log_sink(mut self, sink: impl Fn(&LogRecord) + Send + Sync + 'static) -> Self {
        self.log = Some(Arc::new(sink));
        self
    }

    /// Sets log levels: `level`, `topic=level` or `all=level`.
    ///
    /// # Errors
    /// Unknown topic or level.
    pub fn log_level(self, spec: &str) -> Result<Self, HostError> {
        self.log_levels.set(spec)?;
        Ok(self)
    }

    /// Adds a directory for `import`, which is searched after the directory of the importing script.
    pub fn module_folder(mut self, folder: impl Into<PathBuf>) -> Self {
        self.module_folders.push(folder.into());
        self
    }

    /// Adds directories that are searched before those of [`Self::module_folder`].
    #[cfg(feature = "cli")]
    pub(crate) fn prepend_module_folders(mut self, folders: Vec<PathBuf>) -> Self {
        self.module_folders.splice(..0, folders);
        self
    }

    /// The working directory that the translator assumes for JavaScript files; by default the process's own.
    pub(crate) fn javascript_working_dir(mut self, folder: impl Into<PathBuf>) -> Self {
        self.javascript_working_dir = Some(folder.into());
        self
    }

    /// Called when a script imports a file, with the paths of both, before the file is read. Also called with files
    /// that do not exist but would take precedence, so that the caller can watch all files that a run depends on.
    pub(crate) fn on_import(mut self, hook: impl Fn(&Path, &Path) + Send + Sync + 'static) -> Self {
        self.on_import = Some(Arc::new(hook));
        self
    }

    /// Directory for temporary files, created on first use and kept. By default each run creates its own directory
    /// inside the system's temporary directory, and removes it afterwards if it is empty.
    pub fn temp_dir(mut self, folder: impl Into<PathBuf>) -> Self {
        self.temp_dir = Some(folder.into());
        self
    }

    /// Arguments of scripts that are run without arguments.
    pub fn arguments(mut self, arguments: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.arguments = arguments.into_iter().map(Into::into).collect();
        self
    }

    /// Seed for `random`, and for a simulated target that has no seed. By default, the system's randomness is used.
    pub fn seed(mut self, seed: u64) -> Self {
        self.context.seed = Some(seed);
        self
    }

    /// Adds functions: scripts call the functions in `module` as `name::…`, and JavaScript as `require("name").…`.
    ///
    /// A function whose first parameter is a [`NativeCallContext`](rhai::NativeCallContext) can reach its run with
    /// [`native_call`](crate::native_call), which also adds the location of the call to errors. A function that waits
    /// has to check its run, so that it can be interrupted.
    ///
    /// The module may also have Rhai functions that another engine has compiled. A missing key is an error in them, and
    /// neither `??` nor `?.` allows it. Give their text to [`Self::module_source`] if they need those forms.
    ///
    /// ```
    /// use std::time::Duration;
    ///
    /// use agencysh::{HostError, native_call, rhai};
    ///
    /// let mut module = rhai::Module::new();
    /// module.set_native_fn("half", |call: rhai::NativeCallContext, number: i64| {
    ///     native_call(&call, "math::half", |run| {
    ///         run.sleep(Duration::from_millis(1))?;
    ///         match number % 2 {
    ///             0 => Ok(number / 2),
    ///             _ => Err(HostError::new("math.odd", format!("{number} is odd"))),
    ///         }
    ///     })
    /// });
    /// let host = agencysh::Host::builder().module("math", module).build()?;
    /// assert_eq!(host.eval("math::half(42)")?.value.as_int(), Ok(21));
    /// assert_eq!(host.eval("math::half(7)").unwrap_err().kind(), "math.odd");
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn module(mut self, name: impl Into<String>, module: impl Into<Shared<Module>>) -> Self {
        self.modules.push((name.into(), module.into()));
        self
    }

    /// Adds a script that others can import or require as `name`. It takes precedence over files, but not over the
    /// standard library. Errors call it `<name>`.
    ///
    /// ```
    /// let host = agencysh::Host::builder().module_source("shop", "fn name() { \"shop\" }").build()?;
    /// assert_eq!(host.eval("import \"shop\" as shop; shop::name()")?.value.into_string(), Ok("shop".into()));
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn module_source(mut self, name: impl Into<String>, text: impl Into<Arc<str>>) -> Self {
        let name = name.into();
        // The extension is optional in imports.
        let name = name.strip_suffix(".rhai").map(str::to_owned).unwrap_or(name);
        self.module_sources.insert(name, text.into());
        self
    }

    /// Called regularly on threads that wait for this host, so that it can check for reasons to interrupt a run. These
    /// are the threads that call the host, run scripts or wait in built-in functions, and the threads that use clients
    /// from [`Host::agency`] and [`Host::cluster`]. It must return quickly.
    pub fn while_waiting(mut self, hook: impl Fn() + Send + Sync + 'static) -> Self {
        self.while_waiting = Some(Arc::new(hook));
        self
    }

    /// Leaks the data of scripts instead of freeing it, which is faster for programs that exit after a run.
    pub(crate) fn leak_data(mut self) -> Self {
        self.leaks_data = true;
        self
    }

    /// Result of `env::options()`, without options whose names contain `secret` or `password`.
    pub fn options(mut self, options: serde_json::Map<String, serde_json::Value>) -> Self {
        self.options = options;
        self
    }

    /// Sets whether the output may contain colours.
    pub fn color(mut self, color: bool) -> Self {
        self.context.color = color;
        self
    }

    /// Sets whether `print` formats values on several lines.
    pub fn pretty(mut self, pretty: bool) -> Self {
        self.context.pretty = pretty;
        self
    }

    /// Sets whether scripts read a key that a map or a tree lacks as `()`, as plain Rhai does. By default, that is the
    /// error `script.unknown_key`.
    pub fn allow_missing_keys(mut self, allow: bool) -> Self {
        self.context.allows_missing_keys = allow;
        self
    }

    /// Creates the host. Connections are opened and embedded agents started on first use.
    ///
    /// # Errors
    /// The target has an even number of agents, or no endpoint (`usage.agency_size`, `agency.no_endpoints`). The name
    /// of an added module is already in use (`host.name_taken`).
    pub fn build(mut self) -> Result<Host, HostError> {
        self.target.check()?;
        self.check_names()?;
        self.target = self.target.opened();

        let contributions = self.contributions;
        let permissions = self.pinned_permissions();
        // The host keeps its configuration for the hosts of its test runs.
        let mut builder = self.clone().permissions(permissions.clone().into());
        let exit = Arc::new(ExitRequest::default());
        let control = RunControl::in_environment(self.target.environment(contributions.emulator, self.context.seed)?);
        control
            .services()
            .share_credentials(builder.credentials.get_or_insert_default().clone());
        let _secrets = control.services().credentials().enter();
        self.target.register_secrets();

        // The remaining steps use up the configuration in `self`.
        let timeout = self.timeout;
        let cancel = self.cancel.clone();
        let search = self.take_module_search();
        let modules = mem::take(&mut self.modules);
        let context = self.into_context(control, &permissions, &exit)?;

        let interpreter = new_interpreter(&context, search, modules).into_shared();
        (contributions.connect)(&builder, &interpreter);

        Clusters::observe_requests(&context);
        context
            .extension::<EnvironmentVariables>()
            .mark_unused(&builder.unused_variables);
        let interrupt_handle = InterruptHandle::new(context.control.clone());
        Ok(Host {
            servers: Arc::new(super::OwnedServers(Arc::clone(&context.target))),
            builder,
            stack: Arc::new(super::script_stack::ScriptStack::new(context.catalogue.objects())),
            interpreter,
            context,
            timeout,
            exit,
            run_lock: RunLock::default(),
            variables: Default::default(),
            functions: Default::default(),
            imported: Default::default(),
            last_script: Mutex::default(),
            interrupt_handle: cancel.register(interrupt_handle),
            cancel,
            owner: OwnerProcess::default(),
        })
    }

    /// Moves out the settings for `import`. The directories stay, because child shells need them too.
    fn take_module_search(&mut self) -> ModuleSearch {
        ModuleSearch {
            host_modules: mem::take(&mut self.module_sources),
            native_modules: self.modules.iter().cloned().collect(),
            folders: self.module_folders.clone(),
            on_import: self.on_import.take(),
            working_dir: self.javascript_working_dir.take(),
        }
    }

    /// Creates the state that built-in functions share, such as the log, the permissions and the target.
    fn into_context(
        self,
        control: RunControl,
        permissions: &Permissions,
        exit: &Arc<ExitRequest>,
    ) -> Result<Arc<NativeContext>, HostError> {
        control.services().set_backoff(self.backoff);
        control.obey_cancellation(agencysh_control::OnCancel::EndRun);
        if let Some(waits) = self.waits {
            control.services().report_waits(waits);
        }
        if let Some(hook) = self.while_waiting {
            control.set_wait_hook(hook);
        }

        let log_queue = Arc::downgrade(self.log_levels.queue());
        let mut context = NativeContextBuilder {
            catalogue: self.contributions.catalogue,
            control,
            permissions: Some(permissions.clone()),
            extensions: vec![
                Arc::new(LogSink(self.log)),
                Arc::new(self.log_levels),
                Arc::new(HostOptions(self.options)),
                Arc::new(InstalledAdviser(self.contributions.adviser)),
                Arc::new(ChildShell {
                    program: self.target_settings.server_program.clone(),
                    module_folders: self.module_folders,
                }),
                Arc::<ExitRequest>::clone(exit),
            ],
            ..self.context
        };
        context.extensions.extend(self.context.extensions);
        if let Some(folder) = self.temp_dir {
            context = context.extension(Arc::new(TempDirectory::persistent(permissions.pin(&folder))));
        }

        let settings = SharedTargetSettings {
            log_queue,
            emulator: self.contributions.emulator,
            ..self.target_settings
        };
        context.target = Arc::new(RunTarget {
            is_guarded: self.guards_target,
            ..self.target.for_run(&context, &settings)?
        });
        Ok(context.build())
    }

    /// Passes a line to the callback for notes, before there is a host.
    pub(crate) fn write_note(&self, line: &str) {
        if let Some(sink) = &self.context.notes {
            sink(line);
        }
    }

    /// Returns the settings for hosts that a script starts: all but the target, and those that only suit the main
    /// script of a process.
    pub(crate) fn for_nested_runs(&self) -> Self {
        Self {
            target: Target::None,
            leaks_data: false,
            keeps_objects: false,
            guards_target: false,
            #[cfg(feature = "cli")]
            debugging: None,
            ..self.clone()
        }
    }

    /// Drops the callbacks for output, for a second host on the same servers. The first one already logs their lines.
    pub(crate) fn without_output(mut self) -> Self {
        self.log_levels = LogLevels::default();
        self.output(|_| ()).notes(|_| ()).log_sink(|_| ())
    }

    /// Interrupts the runs of the host when the test run is cancelled.
    pub(crate) fn cancel(mut self, cancel: &TestRunCancelHandle) -> Self {
        self.cancel = cancel.clone();
        self
    }

    /// Fails if an added module would hide a namespace or a module of the standard library.
    fn check_names(&self) -> Result<(), HostError> {
        let catalogue = self.contributions.catalogue;
        let natives = self
            .modules
            .iter()
            .map(|(name, _)| name)
            .find(|name| catalogue.is_built_in(name));
        let scripts = self
            .module_sources
            .keys()
            .find(|name| catalogue.module_source(name).is_some());

        match natives.or(scripts) {
            Some(name) => Err(HostError::new(
                kinds::HOST_NAME_TAKEN,
                format!("the name '{name}' is taken by a module of agencysh"),
            )),
            None => Ok(()),
        }
    }
}

/// Creates an interpreter with the built-in functions, and with the added `modules` under their names.
fn new_interpreter(
    context: &Arc<NativeContext>,
    search: ModuleSearch,
    modules: Vec<(String, Shared<Module>)>,
) -> Interpreter {
    let mut interpreter = Interpreter::new(Arc::clone(context), search);
    for (name, module) in modules {
        interpreter.resolver.parser.declare_module(&name);
        interpreter.engine.register_static_module(name, module);
    }
    interpreter
}
