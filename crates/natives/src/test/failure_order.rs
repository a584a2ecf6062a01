//! Finds out whether code failed before it asked the emulator for an unsupported feature. Such a failure counts.
//!
//! The runner sees an error only when the code has ended, so assertions and `finally` blocks are observed here.

use std::collections::HashSet;
use std::sync::Mutex;

use agencysh_js::FinallyHook;
use agencysh_logging::secrets::mask;
use agencysh_os::lock;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::{EngineError, EngineResult, NativeContext, into_plain};
use rhai::{Dynamic, EvalAltResult, Map};

use super::SKIPPED_KIND;
use crate::cluster::Clusters;
use crate::errors::natives::normalize;

/// The errors that were observed while nothing was unsupported. The script may yet catch them.
#[derive(Default)]
struct EarlyError(Mutex<HashSet<Fingerprint>>);

/// What identifies an error when it arrives at the runner.
#[derive(PartialEq, Eq, Hash)]
enum Fingerprint {
    /// The message of a thrown value.
    Message(String),
    /// The kind of an error whose message is written later: one of Rhai's own, or a thrown map or array.
    Kind(String),
    /// An error that certainly ends the code, such as a timeout.
    Uncatchable,
}

impl Fingerprint {
    /// `None` for a skip, which is no failure.
    fn of(error: &EvalAltResult) -> Option<Self> {
        match error.unwrap_inner() {
            EvalAltResult::ErrorRuntime(thrown, _) => {
                let thrown = into_plain(thrown.flatten_clone());
                let lacks_message = thrown
                    .read_lock::<Map>()
                    .map_or(thrown.is_array(), |map| !map.contains_key("message"));

                let error = normalize(thrown);
                let text = |key: &str| error.get(key).map(Dynamic::to_string).unwrap_or_default();
                if lacks_message {
                    return Some(Self::Kind(text("kind")));
                }
                (text("kind") != SKIPPED_KIND).then(|| Self::Message(text("message")))
            }
            other if other.is_catchable() => Some(Self::Kind(EngineError::kind_of(&other.to_string()).into())),
            _ => Some(Self::Uncatchable),
        }
    }

    fn matches(&self, error: &ScriptError) -> bool {
        match self {
            Self::Message(message) => mask(&error.message).contains(&mask(message)),
            Self::Kind(kind) => error.kind == *kind,
            Self::Uncatchable => true,
        }
    }
}

/// Starts to observe the code that the runner calls next.
pub fn begin(run: &NativeContext) {
    run.extension::<FinallyHook>().0.get_or_init(|| around_finally);
    lock(&run.extension::<EarlyError>().0).clear();
}

/// Returns whether `error`, with which the code has just ended, came before all unsupported features that
/// [`Clusters::take_unsupported`] would return now.
pub fn came_first(run: &NativeContext, error: &ScriptError) -> bool {
    let early = run.extension::<EarlyError>();
    let was_early = lock(&early.0).iter().any(|early| early.matches(error));
    error.kind != SKIPPED_KIND && (was_early || unsupported_so_far(run).is_empty())
}

/// The unsupported features that the runner has not taken yet. They remain for it to take.
pub(super) fn unsupported_so_far(run: &NativeContext) -> Vec<String> {
    let entries = Clusters::take_unsupported(run);
    for entry in &entries {
        agencysh_client::unsupported::add(&run.control, entry.clone());
    }
    entries
}

/// Notes that an assertion has just failed. The script may catch the error, clean up, and throw it again.
pub(crate) fn note_assertion(run: &NativeContext, message: &str) {
    if run.extension::<FinallyHook>().0.get().is_none() {
        return;
    }

    let early = run.extension::<EarlyError>();
    if unsupported_so_far(run).is_empty() {
        lock(&early.0).insert(Fingerprint::Message(message.to_owned()));
    } else {
        // This is a new error, even if its message contains that of an early one.
        lock(&early.0).retain(|known| !matches!(known, Fingerprint::Message(text) if message.contains(text)));
    }
}

fn around_finally(
    run: &NativeContext,
    error: &EvalAltResult,
    cleanup: &dyn Fn() -> EngineResult<Dynamic>,
) -> EngineResult<Dynamic> {
    let early = run.extension::<EarlyError>();
    // An error that is known already comes from an inner `finally` block.
    let is_early = |error: &Fingerprint| unsupported_so_far(run).is_empty() || lock(&early.0).contains(error);
    let Some(error) = Fingerprint::of(error).filter(is_early) else {
        return cleanup();
    };

    // In JavaScript, an error of the block replaces the first one, so it stands for the same failure.
    let result = cleanup();
    let replacement = result.as_ref().err().and_then(|error| Fingerprint::of(error));
    lock(&early.0).extend(std::iter::once(error).chain(replacement));
    result
}
