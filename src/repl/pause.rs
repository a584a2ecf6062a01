//! The REPL in a run that has paused at a breakpoint or, with `--debug`, at a failure.

use std::sync::{Arc, Mutex};

use agencysh_natives::escape_control_characters;
use agencysh_os::lock;
use agencysh_runtime::script::debugger::{AfterPause, PauseReason};

use super::rhai_language::Rhai;
use super::{ReplArgs, ReplEnding, run_in_terminal};
use crate::console::language::PromptSession;
use crate::console::{GlobalOptions, interrupt, output};
use crate::host::debugging::{Debugging, Pause, PausedFailures};

const PROMPT: &str = "agencysh paused> ";

/// The state that is kept between pauses.
#[derive(Default)]
struct EarlierPauses {
    /// How all further pauses end at once, after the user has left one with `exit`.
    decision: Option<AfterPause>,
    /// The output of a test that has been shown.
    captured: String,
}

/// Lets the hosts that are built from `options` pause, provided that there is a terminal.
pub(crate) fn enable(mut options: GlobalOptions, failures: PausedFailures) -> Arc<GlobalOptions> {
    if !output::is_interactive() || !std::io::IsTerminal::is_terminal(&std::io::stdout()) {
        if failures != PausedFailures::None {
            output::eprintln("note: --debug opens no REPL, because stdin or stdout is not a terminal");
        }
        return Arc::new(options);
    }

    // The options own the callback, which needs them to open the REPL, so it refers to them weakly. The lock is held
    // for a whole pause, which makes tests that run in parallel take turns.
    Arc::<GlobalOptions>::new_cyclic(|shared| {
        let shared = shared.clone();
        let earlier = Mutex::new(EarlierPauses::default());
        let on_pause = move |pause: Pause<'_>| match shared.upgrade() {
            Some(options) => run(&options, pause, &mut lock(&earlier)),
            None => AfterPause::Continue,
        };
        options.debugging = Some(Debugging {
            failures,
            on_pause: Arc::new(on_pause),
            output: output::write,
        });
        options
    })
}

/// Shows the new output of the test and the reason for the pause, and runs the REPL until the user leaves it.
/// `:continue` ends only this pause, whereas `exit` also decides all later ones.
fn run(options: &GlobalOptions, pause: Pause<'_>, earlier: &mut EarlierPauses) -> AfterPause {
    if let Some(decision) = earlier.decision {
        return decision;
    }
    // A cleanup may reach a breakpoint after Ctrl-C.
    if interrupt::is_pressed() {
        return AfterPause::Continue;
    }

    let _terminal = output::reserve_terminal();
    let Pause {
        reason,
        session,
        test,
        seed,
        captured,
    } = pause;
    output::write_data(captured.strip_prefix(&earlier.captured).unwrap_or(&captured));
    earlier.captured = captured;
    announce(options, reason, test, seed);

    // The init file could change the cluster.
    let args = ReplArgs {
        no_init: true,
        no_history: false,
        prompt: Some(PROMPT.to_owned()),
    };
    let mut target = options.connection.target_summary().unwrap_or_default();
    target.name = Some("that of the paused script".to_owned());
    let ending = interrupt::during_pause(session.host().interrupt_handle(), || {
        run_in_terminal(options, &args, PromptSession::new(session, &Rhai), target)
    });

    match (ending, reason) {
        (ReplEnding::Continue, _) => AfterPause::Continue,
        (ReplEnding::Exit(_), PauseReason::Failure(_)) => {
            earlier.decision = Some(AfterPause::Continue);
            AfterPause::Continue
        }
        (ReplEnding::Exit(_), PauseReason::Breakpoint(_)) => {
            // As after Ctrl-C, which also ends `--watch`.
            interrupt::exit_on_next();
            earlier.decision = Some(AfterPause::Interrupt);
            AfterPause::Interrupt
        }
    }
}

/// Prints where and why the run has paused, and how to go on.
fn announce(options: &GlobalOptions, reason: PauseReason<'_>, test: Option<String>, seed: Option<u64>) {
    let test = test
        .map(|name| format!(", in {}", escape_control_characters(&name)))
        .unwrap_or_default();
    let seed = seed.map(|seed| format!(", with seed {seed}")).unwrap_or_default();

    let effect_of_exit = match reason {
        PauseReason::Breakpoint(location) => {
            let place = location.map(|location| format!(" in {}:{}", location.source, location.line));
            output::note(&format!(
                "paused at a breakpoint{}{test}{seed}",
                place.unwrap_or_default()
            ));
            "interrupts the run"
        }
        PauseReason::Failure(error) => {
            options.reporter().script_error(&error.clone().without_secrets());
            output::note(&format!("paused at this failure{test}{seed}"));
            "resumes without pausing again"
        }
    };
    output::note(&format!(
        "`:vars` lists the variables, `:continue` resumes, `exit` {effect_of_exit}"
    ));
}
