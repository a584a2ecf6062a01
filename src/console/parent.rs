//! The link of a second client to the agencysh that has started it with `process::start_script`.

use std::fs::File;
use std::io::{BufReader, Write};
use std::path::Path;
use std::sync::OnceLock;

use agencysh_logging::secrets::mask;
use agencysh_natives::{ParentTarget, with_causes};

use super::{CommandResult, UsageError};
use crate::host::HostError;

/// The parent's target, and the deleted file in which it came.
static PARENT: OnceLock<Option<(ParentTarget, File)>> = OnceLock::new();

/// Returns the target that the parent has passed to this process.
///
/// The first call deletes its file, which has credentials.
pub(super) fn target(path: Option<&Path>) -> CommandResult<ParentTarget> {
    let take = || {
        let file = File::options().read(true).append(true).open(path?).ok()?;
        let target = serde_json::from_reader(BufReader::new(&file)).ok()?;
        std::fs::remove_file(path?).ok()?;
        Some((target, file))
    };
    match PARENT.get_or_init(take) {
        Some((target, _)) => Ok(target.clone()),
        None => Err(UsageError::Needs(
            "--inherit-target",
            "a parent with the same version of agencysh",
        )),
    }
}

/// Tells the parent, if there is one, why the script has failed.
pub(super) fn report(error: &HostError) {
    if let Some((_, file)) = PARENT.get().and_then(Option::as_ref) {
        // The error is also on stderr, to which the parent refers if it gets nothing.
        let _ = (&*file).write_all(mask(&with_causes(error)).as_bytes());
    }
}
