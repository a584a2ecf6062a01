//! Keeps the model of the page up to date with a running agency, and tells browsers what has changed.
//!
//! One thread appends log entries as they arrive, while another repeats the diagnosis at intervals. Updates are not
//! queued. Each browser has a `Subscription` that says what it has received, and is sent the difference from the
//! current model, so a slow browser builds up no backlog.

use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_control::{RunControl, Stop};
use agencysh_doctor::Event;
use agencysh_dump::source::{Source, SourceError};
use agencysh_model::Gap;
use agencysh_os::lock;
use tokio::sync::watch;

use crate::history::HistoryEntry;
use crate::model::PageModel;
use crate::report::Report;

/// Minimum time between two diagnoses of a running agency.
const DIAGNOSIS_INTERVAL: Duration = Duration::from_secs(2);

/// The pause after a diagnosis is at least this many times as long as the diagnosis, which limits CPU use on a large
/// cluster.
const DIAGNOSIS_PAUSE_FACTOR: u32 = 4;

/// Minimum time between two messages with log entries: a browser gets several changes at once.
const BATCH_INTERVAL: Duration = Duration::from_millis(100);

/// A model that changes; notifies the connected browsers.
#[derive(Debug)]
pub struct Feed {
    model: Mutex<PageModel>,
    changed: watch::Sender<()>,
}

/// The state that a browser has received.
#[derive(Debug)]
pub(crate) struct Subscription {
    changed: watch::Receiver<()>,
    /// Log index of the last change that was sent.
    index: u64,
    diagnoses: u64,
    events: Option<Arc<Vec<Event>>>,
    /// The outage that was last sent. The outer `None` means that nothing has been sent yet.
    outage: Option<Option<Gap>>,
}

#[derive(Debug)]
pub(crate) enum Update {
    Entries(Vec<Arc<HistoryEntry>>),
    Events(Arc<Vec<Event>>),
    /// The number of a new diagnosis. The browser then requests the parts that it shows.
    Diagnosis(u64),
    /// The agency cannot be read, or can be read again.
    Outage(Option<Gap>),
    /// The history does not reach back to the browser's state.
    Reload,
}

impl Feed {
    /// A feed that begins with this model.
    pub fn new(model: PageModel) -> Self {
        Self {
            model: Mutex::new(model),
            changed: watch::Sender::new(()),
        }
    }

    /// Adds the changes of a running agency and keeps diagnosing it until `control`, which the source shares, stops.
    pub fn follow(&self, source: &Source, control: &RunControl) -> Stop {
        std::thread::scope(|scope| {
            scope.spawn(|| {
                // A source gives up on rejected credentials. That may be temporary, as during a secret rotation.
                while control.check().is_ok() {
                    self.append_revisions(source);
                    // The condition of the loop notices a stop.
                    let _ = control.sleep(DIAGNOSIS_INTERVAL);
                }
            });

            let mut pause = DIAGNOSIS_INTERVAL;
            loop {
                if let Err(stop) = control.sleep(pause) {
                    return stop;
                }

                let start = Instant::now();
                pause = match self.diagnose(source) {
                    Ok(()) => DIAGNOSIS_INTERVAL.max(start.elapsed() * DIAGNOSIS_PAUSE_FACTOR),
                    Err(error) => {
                        self.report_failure(&error);
                        DIAGNOSIS_INTERVAL
                    }
                };
            }
        })
    }

    /// Appends the agency's log entries to the model as they arrive. It blocks until the source stops or gives up.
    fn append_revisions(&self, source: &Source) {
        let last = lock(&self.model).last_read.clone();
        let followed = source.follow(last, &mut |read| {
            self.update(|model| match read {
                Ok(revision) => model.append(revision),
                // The page already shows the gaps of the diagnosis, for example that it was read from a follower.
                Err(gap) if model.gaps().iter().any(|known| known.next_step == gap.next_step) => {}
                Err(gap) => model.outage = Some(gap.clone()),
            });
            ControlFlow::Continue(())
        });
        if let Err(error) = followed {
            self.report_failure(&error);
        }
    }

    /// Replaces the report with one on a fresh snapshot. The model is not locked while that is read and diagnosed.
    fn diagnose(&self, source: &Source) -> Result<(), SourceError> {
        let snapshot = source.snapshot()?;
        let events = lock(&self.model).recorded_events();
        let target = lock(&self.model).target.clone();
        let report = Report::latest(snapshot, &events, target);

        self.update(|model| {
            // Subscriptions compare the pointer, so unchanged events keep theirs and are not sent again.
            if *model.events != events {
                model.events = Arc::new(events);
            }
            model.report = Arc::new(report);
            model.diagnoses += 1;
            model.outage = None;
        });
        Ok(())
    }

    fn report_failure(&self, error: &SourceError) {
        let gap = Gap {
            what: "the agency".to_owned(),
            reason: error.to_string(),
            next_step: "check the servers and the connection; the page continues when they respond".to_owned(),
        };
        self.update(|model| model.outage = Some(gap));
    }

    fn update(&self, change: impl FnOnce(&mut PageModel)) {
        change(&mut lock(&self.model));
        self.changed.send_replace(());
    }

    pub(crate) fn model(&self) -> PageModel {
        lock(&self.model).clone()
    }

    /// The changes after a log index.
    pub(crate) fn subscribe(&self, index: u64) -> Subscription {
        let changed = self.changed.subscribe();
        Subscription {
            changed,
            index,
            diagnoses: 0,
            events: None,
            outage: None,
        }
    }

    /// Waits for the next message; `None` when the feed has ended.
    pub(crate) async fn next(&self, subscription: &mut Subscription) -> Option<Update> {
        loop {
            if let Some(update) = self.take_update(subscription) {
                return Some(update);
            }
            subscription.changed.changed().await.ok()?;
            tokio::time::sleep(BATCH_INTERVAL).await;
        }
    }

    /// Returns the next update that a browser lacks, and marks it as sent.
    ///
    /// Log entries have the lowest priority, because a busy agency always has new ones.
    fn take_update(&self, subscription: &mut Subscription) -> Option<Update> {
        let model = lock(&self.model);

        // Before the first new diagnosis, the browser has the events from the timeline.
        let has_events = subscription
            .events
            .as_ref()
            .is_some_and(|sent| Arc::ptr_eq(sent, &model.events));
        if model.diagnoses > 0 && !has_events {
            subscription.events = Some(Arc::clone(&model.events));
            return Some(Update::Events(Arc::clone(&model.events)));
        }
        if subscription.diagnoses != model.diagnoses {
            subscription.diagnoses = model.diagnoses;
            return Some(Update::Diagnosis(model.diagnoses));
        }
        if subscription.outage.as_ref() != Some(&model.outage) {
            subscription.outage = Some(model.outage.clone());
            return Some(Update::Outage(model.outage.clone()));
        }

        let history = &model.history;
        let sent = std::mem::replace(&mut subscription.index, history.index);
        if sent == history.index {
            return None;
        }
        if sent < history.oldest.index || sent > history.index {
            return Some(Update::Reload);
        }
        let start = history.entries.partition_point(|entry| entry.index <= sent);
        Some(Update::Entries(history.entries.range(start..).cloned().collect()))
    }
}
