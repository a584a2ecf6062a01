//! Records a script's changes to its clusters and its failed requests, for the timeline of a failed test.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::SystemTime;

use agencysh_client::http::{RequestOutcome, RequestRecord, set_request_listener};
use agencysh_cluster::{Action, Fault, Server};
use agencysh_control::{RunControl, Task};
use agencysh_os::fiber;
use agencysh_runtime::link::{CurrentLine, ScriptLine};
use agencysh_runtime::local_changes::counted;
use agencysh_runtime::{NativeContext, lock};

/// Number of steps of each kind that a recording keeps. The oldest ones are dropped.
const MAX_STEPS: usize = 2000;

/// How many failed requests are remembered in order to recognize a retry.
const MAX_FAILED_REQUESTS: usize = 16;

/// Something that a script has done.
#[derive(Debug, Clone)]
pub struct RecordedStep<T> {
    /// When the change started or the request ended, on the run's clock.
    pub time: SystemTime,
    /// The number of steps before it. In a simulation, many steps have the same time.
    pub number: usize,
    /// The script line that caused the step.
    pub line: Option<ScriptLine>,
    /// The task that caused the step.
    pub task: Option<Task>,
    /// The change or request.
    pub what: T,
}

/// A change to servers or to their network. A server may be given by any of its names.
#[derive(Debug, Clone, PartialEq)]
pub enum ClusterChange {
    /// The state of this server was changed.
    Server(String, Action),
    /// The network got a fault, or was healed.
    Network(Fault),
    /// A DB-server was added.
    ServerAdded,
    /// A process, which is given by its id or as a server, was sent the signal with this name.
    Signal(String, &'static str),
}

/// A request that is important enough to appear in a timeline.
#[derive(Debug, Clone)]
pub struct NotableRequest {
    /// The request with its outcome.
    pub record: RequestRecord,
    /// True if the same request has failed before.
    pub is_repeat: bool,
}

/// The latest steps of a script, the oldest first.
#[derive(Debug, Clone, Default)]
pub struct Recording {
    /// The script's changes to servers and networks.
    pub changes: VecDeque<RecordedStep<ClusterChange>>,
    /// The successful requests that may have changed something. They are kept apart, so that a bulk load does not
    /// push the failures out.
    pub writes: VecDeque<RecordedStep<NotableRequest>>,
    /// The requests that failed or followed a failed request.
    pub requests: VecDeque<RecordedStep<NotableRequest>>,
    /// The responses in which tasks have seen values of the agency. They only serve to find races.
    pub reads: VecDeque<RecordedStep<RequestRecord>>,
    /// The number of earlier changes and requests that were dropped.
    pub dropped: usize,
    /// The number of the step from which on no request has been dropped.
    pub complete_from: usize,
    /// The number of steps so far.
    steps: usize,
    /// The fingerprints of the requests that have failed, and not succeeded since.
    failed: VecDeque<u64>,
    /// The script lines and paths of failed requests, until that line sends its next request to that path.
    failed_at: VecDeque<(Option<ScriptLine>, String)>,
    /// The script line of the previous request, if that request got no response.
    unanswered_at: Option<ScriptLine>,
}

impl Recording {
    fn next_step<T>(&mut self, time: SystemTime, line: Option<ScriptLine>, what: T) -> RecordedStep<T> {
        self.steps += 1;
        RecordedStep {
            time,
            number: self.steps - 1,
            line,
            task: Task::current(),
            what,
        }
    }

    /// Records a request if it helps to explain a failed test.
    ///
    /// A failure goes to `requests`, and so does whatever shows how the script went on: the same request again, one
    /// from the same line to the same path, or the next one from a line that got no response. Any other write of the
    /// script goes to `writes`. Everything else is discarded.
    fn add_request(&mut self, time: SystemTime, line: Option<ScriptLine>, mut record: RequestRecord) {
        // A redirect is only a step on the way to the agency's leader.
        if matches!(record.outcome, RequestOutcome::Response { status: 300..400, .. }) {
            return;
        }

        if let Some(task) = Task::current() {
            // The same request of another task is no repetition.
            record.fingerprint ^= task.id();
            if shows_values(&record) {
                let step = self.next_step(time, line.clone(), record.clone());
                push_bounded(&mut self.reads, step);
            }
        }

        let is_failure = record.outcome.is_failure();
        let is_repeat = self.failed.contains(&record.fingerprint);

        // A retry may have another body. For example, a write that the agency has refused because its term has changed
        // is sent again with the new term.
        let origin = (line.clone(), record.path.clone());
        let may_be_retry = line.is_some() && self.failed_at.contains(&origin);
        self.update_failures(&record, origin);

        // Further requests from a script line that got no response show the recovery, for example by an inquiry.
        let is_recovery = line.is_some() && self.unanswered_at == line;
        self.unanswered_at = if record.outcome.has_response() {
            None
        } else {
            line.clone()
        };

        // Whichever function a script calls to change data, a job or a failure point, it ends in such a request.
        // Requests without a line are those of the test runner.
        let is_write = line.is_some() && !record.is_read;

        let step = self.next_step(time, line, NotableRequest { record, is_repeat });
        let list = if is_failure || is_repeat || may_be_retry || is_recovery {
            &mut self.requests
        } else if is_write {
            &mut self.writes
        } else {
            return;
        };
        if let Some(dropped) = push_bounded(list, step) {
            self.dropped += 1;
            self.complete_from = self.complete_from.max(dropped.number + 1);
        }
    }

    /// Forgets the earlier failures that a request supersedes, and remembers the request if it has failed itself.
    fn update_failures(&mut self, record: &RequestRecord, origin: (Option<ScriptLine>, String)) {
        self.failed.retain(|fingerprint| *fingerprint != record.fingerprint);
        self.failed_at.retain(|failed| *failed != origin);

        if record.outcome.is_failure() {
            self.failed_at.push_front(origin);
            self.failed_at.truncate(MAX_FAILED_REQUESTS);
            self.failed.push_front(record.fingerprint);
            self.failed.truncate(MAX_FAILED_REQUESTS);
        }
    }
}

/// Returns whether the response to a request has values of the agency.
fn shows_values(record: &RequestRecord) -> bool {
    let call = record.path.strip_prefix("/_api/agency/");
    record.outcome.has_response() && matches!(call, Some("read" | "transact" | "poll" | "state" | "stores"))
}

/// Appends a step, and returns the oldest one if that has had to make room.
fn push_bounded<T>(steps: &mut VecDeque<T>, step: T) -> Option<T> {
    steps.push_back(step);
    if steps.len() > MAX_STEPS {
        steps.pop_front()
    } else {
        None
    }
}

/// The servers that a script may have left down, by name, and the processes that it has signalled, by id.
#[derive(Debug, Default)]
pub struct DisturbedServers(Mutex<BTreeSet<String>>);

impl DisturbedServers {
    /// Returns whether a script has acted on this server, and has not brought it back since.
    pub fn contains(&self, server: &Server) -> bool {
        let disturbed = lock(&self.0);
        disturbed.contains(&server.name) || server.pid.is_some_and(|pid| disturbed.contains(&pid.to_string()))
    }
}

/// The recording of a run. There is none until [`Self::enable`] is called.
#[derive(Default)]
pub struct Activity {
    recording: Mutex<Option<Recording>>,
    /// Returns the line of the test that is running.
    line: OnceLock<Box<dyn Fn() -> Option<ScriptLine> + Send + Sync>>,
}

impl std::fmt::Debug for Activity {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Activity")
    }
}

impl Activity {
    /// The activity of a run.
    pub fn of(control: &RunControl) -> Arc<Self> {
        control.services().extension()
    }

    /// Runs `work` without recording it.
    pub fn suspend_during<T>(&self, work: impl FnOnce() -> T) -> T {
        let recording = lock(&self.recording).take();
        let result = work();
        *lock(&self.recording) = recording;
        result
    }

    /// Starts recording the scripts of a run. Line numbers are known only for files that are compiled afterwards.
    pub fn enable(run: &NativeContext) {
        let current_line = run.extension::<CurrentLine>();
        current_line.enable();
        Self::enable_with_lines(&run.control, move || {
            // While a thread works for a task, the current line may be that of another task.
            let is_on_other_thread = Task::current().is_some() && !fiber::is_in_fiber();
            if is_on_other_thread { None } else { current_line.get() }
        });
    }

    /// Starts recording. `line` returns the line of the test that causes a step, and is called on the step's thread.
    pub fn enable_with_lines(control: &RunControl, line: impl Fn() -> Option<ScriptLine> + Send + Sync + 'static) {
        let activity = Self::of(control);
        activity.restart();
        activity.line.get_or_init(|| Box::new(line));

        let environment = control.environment().clone();
        set_request_listener(control, move |record| {
            if let Some(recording) = &mut *lock(&activity.recording) {
                recording.add_request(environment.system_now(), activity.line(), record);
            }
        });
    }

    fn line(&self) -> Option<ScriptLine> {
        self.line.get()?()
    }

    /// Forgets all steps so far.
    pub fn restart(&self) {
        *lock(&self.recording) = Some(Recording::default());
    }

    /// The steps since the last restart.
    pub fn recording(&self) -> Recording {
        lock(&self.recording).clone().unwrap_or_default()
    }

    /// Calls `apply`, which makes a change, and records the change if that succeeds.
    ///
    /// # Errors
    /// The error of `apply`.
    pub fn change<T, E>(
        run: &NativeContext,
        mut change: ClusterChange,
        apply: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let time = run.control.environment().system_now();
        let recorder = run.control.services().recorder().unwrap_or_else(|| run.control.clone());
        // An action that fails or is interrupted may still have its effect.
        let disturbed = recorder.services().extension::<DisturbedServers>();
        if let ClusterChange::Server(target, _) | ClusterChange::Signal(target, _) = &change {
            lock(&disturbed.0).insert(target.clone());
        }
        let value = counted(apply())?;
        if let ClusterChange::Server(target, Action::Resume | Action::Restart(_))
        | ClusterChange::Signal(target, "SIGCONT") = &change
        {
            lock(&disturbed.0).remove(target);
        }

        // A server's arguments may contain secrets.
        if let ClusterChange::Server(_, Action::Restart(arguments)) = &mut change {
            arguments.clear();
        }
        let activity = Self::of(&recorder);
        if let Some(recording) = &mut *lock(&activity.recording) {
            let step = recording.next_step(time, activity.line(), change);
            recording.dropped += usize::from(push_bounded(&mut recording.changes, step).is_some());
        }
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn status(status: u16) -> RequestOutcome {
        RequestOutcome::Response {
            status,
            error_num: None,
        }
    }

    fn recording_of(requests: impl IntoIterator<Item = (u64, RequestOutcome)>) -> Recording {
        let mut recording = Recording::default();
        for (fingerprint, outcome) in requests {
            let record = RequestRecord {
                server: "http://server".to_owned(),
                method: "POST".to_owned(),
                path: "/_api/document/orders".to_owned(),
                fingerprint,
                duration: Duration::ZERO,
                outcome,
                is_read: false,
                bodies: None,
            };
            recording.add_request(SystemTime::UNIX_EPOCH, None, record);
        }
        recording
    }

    #[test]
    fn a_successful_request_without_a_line_is_recorded_only_if_it_repeats_a_failed_one() {
        let recording = recording_of([
            (1, status(202)),
            (2, RequestOutcome::Timeout),
            (3, status(202)),
            (2, status(307)),
            (2, status(202)),
            (2, status(202)),
        ]);

        let requests = recording.requests.iter().map(|step| &step.what);
        let recorded: Vec<_> = requests
            .map(|request| (request.record.outcome, request.is_repeat))
            .collect();
        assert_eq!(recorded, [(RequestOutcome::Timeout, false), (status(202), true)]);
    }

    #[test]
    fn only_the_latest_requests_are_kept() {
        let recording = recording_of((0..MAX_STEPS as u64 + 5).map(|number| (number, status(503))));

        assert_eq!((recording.requests.len(), recording.dropped), (MAX_STEPS, 5));
        assert_eq!(recording.requests[0].what.record.fingerprint, 5);
    }
}
