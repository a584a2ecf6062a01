//! Lets one run record what other runs do.

use std::sync::Mutex;

use agencysh_logging::credentials::Credentials;
use agencysh_os::lock;

use crate::RunControl;

/// The place of a *recorder*: a run that is told of the requests and faults of all runs that
/// [report](crate::RunServices::report_to) here, as if they were its own.
///
/// A test of another framework acts through any number of hosts and clients, and yet needs one timeline.
#[derive(Default)]
pub struct RecorderSlot {
    recorder: Mutex<Option<RunControl>>,
    /// Those of the runs that the recorder has been told of. What it reports may contain them.
    credentials: Mutex<Vec<Credentials>>,
}

impl RecorderSlot {
    /// Sets or removes the recorder.
    pub fn set(&self, recorder: Option<RunControl>) {
        lock(&self.credentials).clear();
        *lock(&self.recorder) = recorder;
    }

    /// The recorder, for a run with these credentials that has something to report.
    pub(crate) fn recorder_of(&self, credentials: &Credentials) -> Option<RunControl> {
        let recorder = lock(&self.recorder).clone()?;
        let mut known = lock(&self.credentials);
        if !known.iter().any(|known| known.is_same(credentials)) {
            known.push(credentials.clone());
        }
        Some(recorder)
    }

    /// Makes `credentials` mask the secrets of all runs that have reported to the recorder.
    pub fn add_secrets_to(&self, credentials: &Credentials) {
        lock(&self.credentials)
            .iter()
            .for_each(|known| credentials.add_all(known));
    }
}
