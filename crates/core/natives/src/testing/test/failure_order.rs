//! Finds out whether code failed before it asked the emulator for an unsupported feature. Such a failure counts.

use agencysh_runtime::NativeContext;
use agencysh_runtime::failures::Failures;
use agencysh_runtime::script::ScriptError;

use agencysh_runtime::run_target::Clusters;

use crate::kinds;

/// Starts to observe the code that the runner calls next.
pub fn begin(run: &NativeContext) {
    run.extension::<Failures>()
        .observe(|run| unsupported_so_far(run).is_empty());
}

/// Returns whether `error` was raised before all unsupported features that [`Clusters::take_unsupported`] would return
/// now.
pub fn precedes_unsupported(run: &NativeContext, error: &ScriptError) -> bool {
    let came_first = error
        .id
        .is_some_and(|id| run.extension::<Failures>().precedes_unsupported(id));
    error.kind != kinds::TEST_SKIPPED && (came_first || unsupported_so_far(run).is_empty())
}

/// The unsupported features that the runner has not taken yet. They remain for it to take.
pub(super) fn unsupported_so_far(run: &NativeContext) -> Vec<String> {
    let entries = Clusters::take_unsupported(run);
    for entry in &entries {
        agencysh_client::unsupported::add(&run.control, entry.clone());
    }
    entries
}
