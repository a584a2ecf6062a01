//! Replays the recorded log of an agency and compares the result with the recorded tree.
//!
//! ```no_run
//! # fn main() -> Result<(), agencysh_dump::replay::ReplayError> {
//! use agencysh_control::RunControl;
//! use agencysh_dump::replay::RecordedLog;
//!
//! let recording = RecordedLog::read("dump.json", None, &RunControl::default())?;
//! let replayed = recording.replay(None)?;
//! for difference in replayed.differences(&recording)? {
//!     eprintln!("{}", difference.path);
//! }
//! # Ok(())
//! # }
//! ```

mod error;
mod follower;
mod recording;
mod run;

#[cfg(test)]
mod tests;

pub use crate::entry::{EntryProblem, RecordedEntry};
pub use error::{ReplayError, ReplayProblem};
pub(crate) use follower::TreeAge;
pub use recording::{RecordedLog, RecordedSnapshot};
pub use run::{FailedEntry, ReplayResult, read_tree};
