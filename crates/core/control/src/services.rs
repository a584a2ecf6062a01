//! What the work of a run shares, apart from its end.

use std::any::Any;
use std::fmt::Display;
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_logging::credentials::Credentials;
use agencysh_logging::queue::LogQueue;
use agencysh_os::lock;

use crate::{Backoff, RecorderSlot, RunControl, WaitGuard, Waits};

/// The log, the credentials, the backoff policy, the displayed waits and the extensions of a run. Whoever has its
/// control gets them from [`RunControl::services`](crate::RunControl::services).
#[derive(Default)]
pub struct RunServices {
    log: OnceLock<Arc<LogQueue>>,
    credentials: OnceLock<Credentials>,
    backoff: Mutex<Backoff>,
    waits: OnceLock<&'static Waits>,
    recorder: OnceLock<Arc<RecorderSlot>>,
    extensions: Mutex<Vec<Arc<dyn Any + Send + Sync>>>,
}

impl RunServices {
    /// Sets the log of the clients of this run and of independent ones; a second log is ignored.
    pub fn set_log(&self, log: Arc<LogQueue>) {
        self.log.get_or_init(|| log);
    }

    /// The log of the host that the run belongs to.
    pub fn log(&self) -> Option<&LogQueue> {
        self.log.get().map(Arc::as_ref)
    }

    /// The credentials of the host that the run belongs to.
    pub fn credentials(&self) -> &Credentials {
        self.credentials.get_or_init(Credentials::default)
    }

    /// Uses the credentials of another host. This has no effect once [`Self::credentials`] has been called.
    pub fn share_credentials(&self, credentials: Credentials) {
        self.credentials.get_or_init(|| credentials);
    }

    /// The policy for the pauses of all retries and waits of the run.
    pub fn backoff(&self) -> Backoff {
        *lock(&self.backoff)
    }

    /// Replaces the [backoff policy](Self::backoff), also for later runs.
    pub fn set_backoff(&self, backoff: Backoff) {
        *lock(&self.backoff) = backoff;
    }

    /// Makes [`Self::begin_wait`] report to a list; a second list is ignored. An
    /// [independent](crate::RunControl::independent) control does not inherit this, because nobody waits for work in
    /// the background.
    pub fn report_waits(&self, waits: &'static Waits) {
        self.waits.get_or_init(|| waits);
    }

    /// Reports a wait until the result is dropped, if there is a list for that. `goal` completes "waiting for …".
    #[must_use = "the wait ends when this is dropped"]
    pub fn begin_wait(&self, goal: impl Display) -> Option<WaitGuard> {
        let waits = self.waits.get()?;
        Some(waits.begin(self.id(), Some(goal.to_string()), false))
    }

    /// As [`Self::begin_wait`], for a single request. `server` is only called if there is a list.
    #[must_use = "the wait ends when this is dropped"]
    pub fn begin_request(&self, server: impl FnOnce() -> Option<String>) -> Option<WaitGuard> {
        let waits = self.waits.get()?;
        Some(waits.begin(self.id(), Some(format!("a response from {}", server()?)), true))
    }

    /// Keeps all waits from being shown until the result is dropped, since the user or another program may write to the
    /// terminal meanwhile.
    #[must_use = "the waits are shown again when this is dropped"]
    pub fn hide_waits(&self) -> Option<WaitGuard> {
        Some(self.waits.get()?.begin(self.id(), None, false))
    }

    /// Reports why the innermost wait is not over yet. `seen` is only called if there is a list for that.
    pub fn note_seen(&self, seen: impl FnOnce() -> String) {
        if let Some(waits) = self.waits.get() {
            waits.note_seen(self.id(), seen());
        }
    }

    /// Reports the requests and faults of this run to the recorder in a slot, whenever it has one; a second slot is
    /// ignored. An [independent](crate::RunControl::independent) control does not inherit this.
    pub fn report_to(&self, slot: &Arc<RecorderSlot>) {
        self.recorder.get_or_init(|| Arc::clone(slot));
    }

    /// The run that records what this one does, if that is another one.
    pub fn recorder(&self) -> Option<RunControl> {
        self.recorder.get()?.recorder_of(self.credentials())
    }

    /// Returns the state of type `T` that a higher layer keeps for this run, and creates it on first use. An
    /// [independent](crate::RunControl::independent) control has its own.
    pub fn extension<T: Any + Default + Send + Sync>(&self) -> Arc<T> {
        let mut extensions = lock(&self.extensions);
        if let Some(known) = extensions.iter().find_map(|known| Arc::clone(known).downcast().ok()) {
            return known;
        }

        let new = Arc::new(T::default());
        extensions.push(Arc::clone(&new) as _);
        new
    }

    /// The services of an independent control: the same log, credentials and backoff policy.
    pub(crate) fn inherited(&self) -> Self {
        Self {
            log: self.log.clone(),
            credentials: self.credentials().clone().into(),
            backoff: self.backoff().into(),
            ..Self::default()
        }
    }

    /// Tells the waits of this run from those of others in the same list.
    fn id(&self) -> usize {
        std::ptr::from_ref(self).addr()
    }
}
