//! Opens a [`ReplSession`] in a run that has paused at a breakpoint or a failure.

use std::sync::Arc;

use agencysh_natives::activity::Activity;
use agencysh_natives::testing::test::TestRegistry;
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::run_target::{Clusters, rules};
use agencysh_runtime::script::debugger::{self, AfterPause, Debugger, PauseHandler, PauseReason};

use super::script_stack::ScriptStack;
use super::{Host, HostBuilder, HostError, InterruptHandle, ReplSession, Target};

/// The failures at which a host pauses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PausedFailures {
    None,
    OfScripts,
    OfTests,
}

/// A run that waits for the user.
pub(crate) struct Pause<'a> {
    pub(crate) reason: PauseReason<'a>,
    pub(crate) session: ReplSession,
    pub(crate) test: Option<String>,
    pub(crate) seed: Option<u64>,
    /// The test's captured output so far. An earlier pause may have shown the start of it.
    pub(crate) captured: String,
}

/// How the hosts of a program pause.
#[derive(Clone, derive_more::Debug)]
#[debug("Debugging")]
pub(crate) struct Debugging {
    pub(crate) failures: PausedFailures,
    pub(crate) on_pause: Arc<dyn Fn(Pause<'_>) -> AfterPause + Send + Sync>,
    /// Receives what the inputs of the session print.
    pub(crate) output: fn(&str),
}

impl Host {
    /// Lets the runs of this host pause, if its builder says how. `captured` returns the output of a test so far.
    pub(crate) fn enable_pauses(&self, captured: impl Fn() -> String + Send + Sync + 'static) {
        let Some(debugging) = self.builder.debugging.clone() else {
            return;
        };

        // The test runner tracks lines anyway. Tracking more of them could change the run of a seed.
        let lines = self.context.extension::<CurrentLine>();
        if debugging.failures == PausedFailures::OfScripts {
            lines.enable_with_top_level();
        }
        if debugging.failures != PausedFailures::None {
            lines.failed_locals.enable();
        }

        let handler = self.pause_handler(debugging, captured);
        self.context.extension::<Debugger>().handler.get_or_init(|| handler);
    }

    /// Returns the callback that opens a session on the paused interpreter and passes it to `on_pause`. The run's
    /// output sink and its unsupported features are set aside during the pause, and restored afterwards.
    fn pause_handler(
        &self,
        debugging: Debugging,
        captured: impl Fn() -> String + Send + Sync + 'static,
    ) -> PauseHandler {
        // The context owns the handler, which therefore must not keep servers or the objects of scripts alive.
        let builder = HostBuilder {
            target: Target::None,
            ..self.builder.clone()
        };
        let stack = Arc::downgrade(&self.stack);
        let exit = self.exit.clone();

        Box::new(move |interpreter, reason, names| {
            // This host is in the middle of a run, so the session gets a second one with the same engine.
            let context = Arc::clone(&interpreter.context);
            let host = Self {
                variables: Default::default(),
                functions: Default::default(),
                imported: Default::default(),
                builder: builder.clone(),
                stack: stack
                    .upgrade()
                    .unwrap_or_else(|| Arc::new(ScriptStack::new(context.catalogue.objects()))),
                interpreter,
                context: Arc::clone(&context),
                timeout: None,
                exit: exit.clone(),
                run_lock: Default::default(),
                last_script: Default::default(),
                interrupt_handle: Arc::new(InterruptHandle::new(context.control.clone())),
                cancel: Default::default(),
                owner: Default::default(),
                servers: Default::default(),
            };

            // The verdict of a test depends on the unsupported features that it has requested itself.
            let unsupported = Clusters::take_unsupported(&context);
            let output = context.replace_output(Arc::new(debugging.output));
            let captured = captured();

            let session = ReplSession::with_names(host, names);
            let simulation = context.control.environment().simulation();
            let pause = Pause {
                test: context.extension::<TestRegistry>().name(),
                seed: simulation.map(|simulation| simulation.seed()).or(builder.context.seed),
                reason,
                session,
                captured,
            };
            let wait = || Activity::of(&context.control).suspend_during(|| (debugging.on_pause)(pause));
            // The script knows nothing of a look at another cluster.
            let next = rules::within_one_cluster(&context, "a pause", wait);

            context.replace_output(output);
            for feature in unsupported {
                agencysh_client::unsupported::add(&context.control, feature);
            }
            if next == AfterPause::Interrupt {
                builder.cancel.cancel();
            }
            next
        })
    }

    /// Pauses at the error that has ended a script, unless the script has never started or was stopped from outside.
    pub(crate) fn pause_at(&self, error: &HostError) {
        let has_started = !self.context.extension::<CurrentLine>().failed_locals.is_empty();
        debugger::pause_at_failure(&self.context, || {
            if !has_started || error.stop().is_some() {
                return None;
            }
            Some((*error.error).clone())
        });
    }
}
