//! Gives the test runner its hosts.
//!
//! The crate `agencysh-testing` knows hosts only through two traits. `TestRunner` implements `HostFactory`, which
//! creates a host for a file, and `RecordingHost` implements `ScriptHost`, which runs the code of that file.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_natives::system::env::TARGET_VARIABLES;
use agencysh_natives::testing::test::TestRegistry;
use agencysh_natives::{NativeContext, NativeError, Permission, cluster_error};
use agencysh_os::lock;
use agencysh_runtime::OutputSink;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::log::NoticeSink;
use agencysh_runtime::run_target::target_client;
use agencysh_runtime::script::paths::is_javascript;
use agencysh_testing::{
    CapturedOutput, ClusterRequirements, Completion, HostFactory, HostResult, RequestedServers, ScriptHost, TestCode,
};
use rhai::{AST, EvalAltResult, Position};
use serde_json::{Map, Value};

use super::cluster_source::TestTarget;
use super::runner::TestRunner;
use crate::host::call::Callee;
#[cfg(feature = "cli")]
use crate::host::debugging::PausedFailures;
use crate::host::kinds;
use crate::host::{Host, HostBuilder, HostError, Script, ScriptError, ScriptKind, Target, TargetProbe, script_stack};
use crate::parts::CATALOGUE;

impl TestRunner {
    /// Returns a sink that passes each notice to the notes of `builder`, unless another file has given it before.
    fn notice_sink(&self, builder: &HostBuilder) -> OutputSink {
        let given = Arc::clone(&self.notices);
        let notes = builder.context.notes.clone();
        Arc::new(move |line| {
            let is_new = lock(&given).insert(line.to_owned());
            if is_new && let Some(notes) = &notes {
                notes(line);
            }
        })
    }
}

impl HostFactory for TestRunner {
    fn catalogue(&self) -> &'static Catalogue {
        &CATALOGUE
    }

    fn create(&self, file: &Path, servers: Option<RequestedServers<'_>>) -> HostResult<Box<dyn ScriptHost>> {
        let builder = self.builder_of(file);
        let target = match servers {
            Some(request) => self.target.target(request, &builder.restrictions()),
            None => Ok(Target::None),
        };
        let mut builder = builder
            .clone()
            .target(target.map_err(rejected_cluster)?)
            .cancel(&self.cancel);
        // A file could also reach the running servers by their address, through a program, or through the harness.
        if self.uses_stand_ins {
            let permissions = builder.pinned_permissions();
            builder.context.permissions = Some(permissions.deny(Permission::Network).deny(Permission::Processes));
            builder.modules.clear();
        }

        let origin = servers.map(|request| ClusterOrigin {
            target: self.target.clone(),
            requirements: request.requirements.clone(),
        });
        let notice_sink = self.notice_sink(&builder);
        let recording = RecordingHost {
            origin,
            ..RecordingHost::build(builder)?
        };
        recording
            .host
            .context
            .extension::<NoticeSink>()
            .0
            .get_or_init(|| notice_sink);

        if self.accepts_any_namespace {
            recording.declare_namespaces_of(file)?;
        }

        // A host without servers only finds out what a file needs.
        #[cfg(feature = "cli")]
        if servers.is_some() {
            let output = Arc::clone(&recording.output);
            recording.host.enable_pauses(move || lock(&output).excerpt());
        }
        Ok(Box::new(recording))
    }

    fn default_cluster(&self, file: &Path) -> Option<Map<String, Value>> {
        let mut cluster = self.file_settings.get(file).and_then(|own| own.cluster.clone());
        if !self.cluster_size.is_empty() {
            cluster.get_or_insert_default().extend(self.cluster_size.clone());
        }
        if self.launches_single() {
            // The user chose a single server for this run, so a default cluster size is no reason to skip the file.
            let options = cluster.get_or_insert_default();
            options.retain(|key, _| !["agents", "dbservers", "coordinators"].contains(&key.as_str()));
        }
        cluster
    }

    fn launches_single(&self) -> bool {
        match &self.target {
            TestTarget::Launched(overrides) => overrides.single,
            TestTarget::Existing(_) => false,
        }
    }

    fn allows_unsupported(&self, file: &Path) -> bool {
        self.file_settings.get(file).is_some_and(|own| own.allow_unsupported)
    }

    fn shares_servers(&self) -> bool {
        matches!(self.target, TestTarget::Existing(_))
    }

    fn uses_stand_ins(&self) -> bool {
        self.uses_stand_ins
    }

    fn reuses_clusters(&self) -> bool {
        match &self.target {
            TestTarget::Launched(overrides) => overrides.idle_clusters.is_some(),
            TestTarget::Existing(_) => false,
        }
    }

    fn is_cancelled(&self) -> bool {
        self.cancel.is_set()
    }
}

/// How the cluster of a file was obtained, so that it can be handed back for reuse.
struct ClusterOrigin {
    target: TestTarget,
    requirements: ClusterRequirements,
}

/// A host whose output and log messages are recorded.
pub(super) struct RecordingHost {
    host: Arc<Host>,
    output: Arc<Mutex<CapturedOutput>>,
    /// `None` for a host without servers.
    origin: Option<ClusterOrigin>,
    /// Keeps the secrets of the host masked between its runs, when the runner renders failures and takes dumps.
    _secrets: agencysh_logging::credentials::EnteredCredentials,
}

impl RecordingHost {
    /// Declares every name before a `::` in a file as a namespace.
    fn declare_namespaces_of(&self, file: &Path) -> HostResult<()> {
        let text = self.host.source_text(file).map_err(to_script_error)?;
        for pair in agencysh_syntax::tokens::tokenize(&text).windows(2) {
            if let [name, next] = pair
                && next.text(&text) == "::"
            {
                self.host.interpreter.resolver.parser.declare_module(name.text(&text));
            }
        }
        Ok(())
    }

    fn build(mut builder: HostBuilder) -> HostResult<Self> {
        // Warnings are reported with the test results, so the host must not report them too.
        builder.warnings = None;
        // No variable chooses the target of a test.
        builder.unused_variables = TARGET_VARIABLES.into();
        let output = Arc::new(Mutex::new(CapturedOutput::default()));
        let printed = Arc::clone(&output);
        let noted = Arc::clone(&output);
        let logged = Arc::clone(&output);
        let builder = builder
            .output(move |text| lock(&printed).push(text))
            .notes(move |line| lock(&noted).push(&format!("{line}\n")))
            .log_sink(move |record| lock(&logged).push(&format!("{}\n", record.line())));

        let host = builder.build().map_err(to_script_error)?;
        host.context.extension::<TestRegistry>().set_pause(script_stack::pause);
        host.interpreter.resolver.linker.prepare_for_tests();
        Ok(Self {
            output,
            ..Self::of(Arc::new(host))
        })
    }

    /// Lets the runner use a host on this thread. Its output is not recorded.
    pub(super) fn of(host: Arc<Host>) -> Self {
        Self {
            _secrets: host.context.control.services().credentials().enter(),
            host,
            output: Arc::default(),
            origin: None,
        }
    }
}

impl ScriptHost for RecordingHost {
    fn context(&self) -> &Arc<NativeContext> {
        &self.host.context
    }

    fn compile(&self, file: &Path) -> HostResult<(String, AST)> {
        let text = self.host.script_text(file).map_err(to_script_error)?;
        let ast = self.host.load(file, &text).map_err(to_script_error)?;
        Ok((text, ast))
    }

    fn warnings(&self, file: &Path, text: &str) -> HostResult<Vec<ScriptError>> {
        #[cfg(feature = "cli")]
        let is_debugged = self
            .host
            .builder
            .debugging
            .as_ref()
            .is_some_and(|how| how.failures != PausedFailures::None);
        #[cfg(not(feature = "cli"))]
        let is_debugged = false;

        let refused = self.host.refuse_lost_update(&file.to_string_lossy(), text);
        refused.map_err(to_script_error)?;

        let every_file = |_name: &str, _text: &str| true;
        let warnings = self.host.warnings(&file.to_string_lossy(), text, every_file);
        let mut warnings = warnings.map_err(to_script_error)?;
        // A warning fails the whole file. An unknown function fails only the test that reaches it.
        warnings.retain(|warning| warning.kind != agencysh_lint::UNKNOWN_FUNCTION_KIND);
        // With `--debug`, a breakpoint is intended.
        if is_debugged {
            warnings.retain(|warning| warning.kind != agencysh_lint::BREAKPOINT_KIND);
        }
        Ok(warnings)
    }

    fn run(&self, code: TestCode<'_>, timeout: Duration) -> HostResult<Completion> {
        let host = &self.host;
        // Tests do not get the arguments of the host.
        let limited = |script: Script| Script {
            arguments: Some(Vec::new()),
            ..script.deadline(timeout)
        };
        let result = match code {
            TestCode::File(path, text, on_pause) => {
                // The host needs the modules and the lines that belong to a translation, so it reads that file itself.
                let script = if is_javascript(path) {
                    Script::file(path)
                } else {
                    Script::of_kind(ScriptKind::File, path, text)
                };
                host.run_pausing(limited(script), || host.reset_limits(Some(on_pause())))
            }
            TestCode::Text(text) => host.run(limited(Script::snippet(text))),
            TestCode::Awaited(function, arguments, state) => {
                host.call_during_pause(function, arguments, state.clone(), Some(timeout))
            }
            TestCode::Function(name, arguments) => host.call_in_script(Callee::Name(name), arguments, Some(timeout)),
            TestCode::Closure(closure, arguments) => {
                host.call_in_script(Callee::Closure(closure), arguments, Some(timeout))
            }
        };

        if result.as_ref().is_err_and(HostError::is_interrupted) {
            host.cancel.end_test_interrupt();
        }
        match result {
            Ok(outcome) if outcome.has_exited => Ok(Completion::Exited(0)),
            Ok(outcome) => Ok(Completion::Returned(outcome.value)),
            Err(error) if let Some(code) = error.exit_code() => Ok(Completion::Exited(code)),
            Err(error) => Err(to_script_error(error)),
        }
    }

    fn agency(&self, timeout: Duration) -> HostResult<Option<AgencyClient>> {
        self.host.start_run(None, Some(timeout));
        let context = &self.host.context;
        let client = match context.target.clusters.current() {
            // A single server has no agency. Listing the servers still starts it, and reports a failure to do so.
            Ok(cluster) if cluster.backend().is_single() => cluster.servers().map(|_| None).map_err(cluster_error),
            _ => target_client(context),
        };
        client.map_err(|error| {
            let error = error.into_engine_error(Position::NONE);
            Box::new(self.host.explainer().explain_run(&error, "").without_secrets())
        })
    }

    fn probe_agency(&self, timeout: Duration) -> Option<AgencyClient> {
        let may_connect = true;
        TargetProbe::new(&self.host.context, may_connect).client(timeout)
    }

    fn explain(&self, error: &EvalAltResult, script: &str) -> ScriptError {
        self.host.explainer().explain(error, script)
    }

    fn end_test_interrupt(&self) {
        self.host.cancel.end_test_interrupt();
    }

    fn take_output(&self) -> CapturedOutput {
        std::mem::take(&mut *lock(&self.output))
    }

    fn is_cancelled(&self) -> bool {
        self.host.cancel.is_set()
    }

    fn offer_cluster(&self) {
        if let Some(ClusterOrigin { target, requirements }) = &self.origin {
            target.keep_cluster(requirements, &self.host);
        }
    }
}

/// The error for options of `fn cluster()` that are not possible, or not permitted.
fn rejected_cluster(error: NativeError) -> ScriptError {
    let mut rejected = ScriptError::new(error.kind(), error.message());
    if rejected.kind != kinds::TEST_SKIPPED {
        rejected.error_num = error.error_num();
        rejected.hint = Some("fn cluster() has the restrictions of cluster::launch".to_owned());
    }
    rejected
}

fn to_script_error(error: HostError) -> Box<ScriptError> {
    error.error
}
