//! The loop that all waits and retries of scripts share.
//!
//! A `Wait` makes attempts, with a backoff between them, until one succeeds, one fails with an error that is not
//! temporary, or the time or the attempts are used up. It remembers why the latest attempt has not succeeded.
//! That lets the error of a timeout say what was seen last.

use std::time::{Duration, Instant};

use agencysh_client::{ChangeSubscription, is_temporary};
use agencysh_control::{Backoff, RunControl, Stop};
use agencysh_logging::secrets::{MASK, mask};
use agencysh_runtime::failures::Failures;
use agencysh_runtime::log::{LogLevel, log};
use agencysh_runtime::prelude::*;
use agencysh_runtime::read_secrets::without_strings;
use agencysh_runtime::rewrite::{FailedComparison, Operands};
use agencysh_runtime::tree::expand_trees;
use agencysh_runtime::{masked, missing_key};

use crate::errors::caught::CaughtError;
use crate::errors::comparison::{MASKING_NOTE, describe};
use crate::kinds;
use crate::test_registry::{InterruptedWait, TestRegistry};

/// The timeout of a wait that is given none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(120);

/// If the timeout cuts an attempt off sooner than this, the attempt's error says nothing about the servers.
const MIN_CONCLUSIVE_ATTEMPT_TIME: Duration = Duration::from_secs(1);

/// The result of an attempt that has not failed.
pub(crate) enum WaitAttempt<T> {
    /// The wait is over.
    Done(T),
    /// The condition does not hold yet; this is what was seen instead.
    NotYet(Dynamic),
    /// As [`Self::NotYet`], with a description of the comparisons that have failed in the condition.
    Compared(Dynamic, String),
    /// The condition has read a key that does not exist, or not yet, or a member of a value that is still `()`.
    MissingKey(CaughtError),
}

/// Makes an attempt that calls a script's condition.
///
/// A missing key may yet be written, or it may be misspelt, and only time can tell. So it ends just this attempt. If it
/// also ends the last one, the wait fails with the original error: a script that expects a timeout would otherwise take
/// its own mistake for proof that the condition never held. A member of `()` is treated alike, since that is what a
/// missing path gives.
///
/// If the condition is about a value that `is_secret`, the strings that it compares are masked.
pub(crate) fn condition<T>(
    ctx: &Call,
    run: &Run,
    is_secret: bool,
    attempt: impl FnOnce() -> Result<WaitAttempt<T>>,
) -> Result<WaitAttempt<T>> {
    // The script may have called the condition itself.
    let operands = run.extension::<Operands>();
    operands.take_for_wait();
    operands.take_secret_result();
    let outcome = run.extension::<Failures>().in_condition(attempt);
    let comparisons = operands.take_for_wait();

    let error = match outcome {
        Ok(WaitAttempt::NotYet(seen)) => {
            let hides_strings = is_secret || operands.take_secret_result();
            let masked = if hides_strings { without_strings(&seen) } else { None };
            return Ok(not_yet(ctx, masked.unwrap_or(seen), comparisons, is_secret));
        }
        Ok(outcome) => return Ok(outcome),
        Err(error) => CaughtError::catch(error)?,
    };
    if error.kind() == kinds::SCRIPT_UNKNOWN_KEY || missing_key::is_member_of_unit(&error.message()) {
        Ok(WaitAttempt::MissingKey(error))
    } else if is_secret {
        Err(without_values(error.into()))
    } else {
        Err(error.into())
    }
}

/// Describes an attempt whose condition has not held.
fn not_yet<T>(ctx: &Call, seen: Dynamic, comparisons: Vec<FailedComparison>, is_secret: bool) -> WaitAttempt<T> {
    if comparisons.is_empty() {
        return WaitAttempt::NotYet(seen);
    }

    let texts: Vec<String> = comparisons
        .into_iter()
        .map(|mut comparison| {
            comparison.is_secret |= is_secret;
            describe(ctx, &comparison)
        })
        .collect();
    WaitAttempt::Compared(seen, texts.join("; "))
}

/// Removes the values from the failed assertion of a predicate whose argument is a secret, and has no name there.
pub(crate) fn without_values(error: NativeError) -> NativeError {
    let error = match CaughtError::catch(error) {
        Ok(error) => error,
        Err(uncatchable) => return uncatchable,
    };
    let kind = error.kind();
    if !kind.starts_with("assert.") {
        return error.into();
    }

    let message = format!("{MASK} is not as expected; {MASKING_NOTE}");
    NativeError::plain(kind, message).with_id(error.id())
}

/// Why the latest attempt has not ended the wait.
enum FailedAttempt {
    Seen(Dynamic),
    Compared(Dynamic, String),
    MissingKey(CaughtError),
    Error(CaughtError),
}

impl FailedAttempt {
    /// Returns whether to report this attempt rather than the `last` one, which took `duration`.
    fn explains_more_than(&self, last: &Self, duration: Duration, timeout: Duration) -> bool {
        let Self::Error(error) = last else {
            return false;
        };
        // If conflicts have used up most of the time, they are the cause, however slow the servers are.
        if duration < MIN_CONCLUSIVE_ATTEMPT_TIME || (self.is_conflict() && duration < timeout / 2) {
            return true;
        }
        // An attempt that the timeout has interrupted does not show that the key exists now.
        matches!(self, Self::MissingKey(_)) && error.kind() == Stop::Timeout.kind()
    }

    fn is_conflict(&self) -> bool {
        matches!(self, Self::Error(error) if error.kind() == kinds::AGENCY_CONFLICT)
    }

    fn reason(&self) -> Dynamic {
        match self {
            Self::Seen(value) | Self::Compared(value, _) => expand_trees(value.clone()),
            Self::MissingKey(error) | Self::Error(error) => error.message().into(),
        }
    }

    fn text(&self) -> String {
        let reason = self.reason();
        let seen = if reason.is_unit() {
            "()".to_owned()
        } else {
            let text = reason.as_immutable_string_ref().map(|text| mask(&text));
            text.unwrap_or_else(|_| masked(&reason))
        };

        match self {
            Self::Compared(_, comparisons) if reason.is_bool() => comparisons.clone(),
            Self::Compared(_, comparisons) => format!("{seen}, so {comparisons}"),
            _ => seen,
        }
    }
}

/// The settings of one wait.
pub(crate) struct Wait {
    /// Completes "waiting for …".
    pub(super) label: String,
    pub(crate) timeout: Duration,
    pub(super) max_attempts: u32,
    /// The number of attempts so far.
    attempts: u32,
    pub(crate) backoff: Backoff,
    /// Further kinds of errors that count as temporary.
    pub(crate) kinds: Vec<String>,
    /// A change that this subscription reports ends a pause early.
    pub(crate) changes: Option<ChangeSubscription>,
}

impl Wait {
    /// Creates a wait with the run's backoff policy and the option `timeout`. `label` completes "waiting for …".
    pub(crate) fn new(run: &Run, label: &str, options: &CallOptions) -> Result<Self> {
        Ok(Self {
            label: label.to_owned(),
            timeout: options.timeout()?.unwrap_or(DEFAULT_TIMEOUT),
            max_attempts: u32::MAX,
            attempts: 0,
            backoff: run.control.services().backoff(),
            kinds: Vec::new(),
            changes: None,
        })
    }

    /// Repeats `attempt` until it is done. The errors are those of `wait::poll`.
    pub(crate) fn until<T>(mut self, run: &Run, attempt: impl FnMut() -> Result<WaitAttempt<T>>) -> Result<T> {
        let mut changes = self.changes.take();
        let sleep = |pause| match &mut changes {
            Some(changes) => changes.wait(pause).map(drop),
            None => run.control.sleep(pause),
        };
        self.until_with(run, sleep, attempt)
    }

    /// As [`Self::until`], but each pause is a call of `sleep`, which may end it early.
    pub(crate) fn until_with<T>(
        self,
        run: &Run,
        sleep: impl FnMut(Duration) -> Result<(), Stop>,
        mut attempt: impl FnMut() -> Result<WaitAttempt<T>>,
    ) -> Result<T> {
        self.with_attempts(run, sleep, |attempts| {
            while attempts.begin() {
                if let Some(result) = attempts.end(attempt())? {
                    return Ok(Some(result));
                }
            }
            Ok(None)
        })
    }

    /// As [`Self::until_with`], for `work` that has a loop of its own. It returns `None` once no attempt can begin.
    pub(crate) fn with_attempts<T>(
        mut self,
        run: &Run,
        mut sleep: impl FnMut(Duration) -> Result<(), Stop>,
        work: impl FnOnce(&mut Attempts<'_>) -> Result<Option<T>>,
    ) -> Result<T> {
        let start = run.control.environment().now();
        let _shown = run.control.services().begin_wait(&self.label);
        let timeout = self.timeout;
        let mut attempts = Attempts {
            wait: &mut self,
            run,
            sleep: &mut sleep,
            failure: None,
            start,
            is_over: false,
        };
        let result = run.control.with_timeout(timeout, || {
            let result = work(&mut attempts)?;
            if result.is_none() {
                run.control.check_run()?;
            }
            Ok(result)
        });
        let failure = attempts.failure;

        // A single attempt only sets a timeout, and must not hide the wait inside it.
        if run.control.is_stopped() && self.max_attempts > 1 {
            let wait = InterruptedWait {
                label: self.label.clone(),
                reason: failure.as_ref().map(FailedAttempt::text),
            };
            run.extension::<TestRegistry>().replace_interrupted_wait(Some(wait));
        }

        // The timeout may have cut off a write. The error about its outcome stays, and is told what has taken the time.
        if let Some(conflict) = failure.as_ref().filter(|failure| failure.is_conflict())
            && let Err(error) = result
        {
            let error = CaughtError::catch(error)?;
            let message = format!("{}; in the attempt before, {}", error.message(), conflict.text());
            let is_cut_off = error.kind() == kinds::AGENCY_UNKNOWN_OUTCOME;
            return Err(if is_cut_off {
                error.to_native().with_message(message)
            } else {
                error.into()
            });
        }
        result?.ok_or_else(|| self.give_up(run, run.control.environment().since(start), failure))
    }

    /// Fails with `error` unless it is temporary, or only says that the time is up.
    ///
    /// An expected error is also withdrawn from the run's record of failures.
    fn tolerate(&self, run: &Run, error: NativeError) -> Result<CaughtError> {
        let error = CaughtError::catch(error)?;
        let kind = error.kind();

        // Another attempt would repeat a change that was made, or may have been.
        let may_have_changed = error.context("outcome").is_some_and(|outcome| outcome != "unchanged");
        let is_transient = is_temporary(&kind, error.status()) && !may_have_changed;
        let is_expected = is_transient || self.kinds.contains(&kind);
        if is_expected {
            run.extension::<Failures>().withdraw(error.id());
        }

        let is_tolerated = if is_over(&run.control) {
            // The error of an inner wait describes more precisely what was missing.
            let is_explained = error.context("label").is_some() || may_have_changed;
            !is_explained && (is_expected || kind == run.control.check().err().unwrap_or(Stop::Timeout).kind())
        } else {
            is_expected
        };
        if is_tolerated { Ok(error) } else { Err(error.into()) }
    }

    /// Returns and logs the pause after the attempt with this number, counted from 1.
    fn next_pause(&self, run: &Run, number: u32, failure: &FailedAttempt) -> Result<Duration> {
        let control = &run.control;
        let pause = self.backoff.pause(number - 1, control.environment().random());
        let pause = control.operation_remaining().map_or(pause, |left| left.min(pause));

        // What was seen may be a secret, and the message of an error may quote one.
        let outcome = match failure {
            FailedAttempt::Seen(_) | FailedAttempt::Compared(..) => "not yet".to_owned(),
            FailedAttempt::MissingKey(error) | FailedAttempt::Error(error) => error.kind(),
        };
        let label = &self.label;
        let seconds = pause.as_secs_f64();
        let line = format!("waiting for {label}, attempt {number}: {outcome}; pausing for {seconds:.3} s");
        log(run, LogLevel::Debug, "agencycomm", &line.into())?;
        Ok(pause)
    }

    /// Returns the error of a wait that has run out of time or attempts.
    ///
    /// A missing key is returned unchanged; see `condition`. Otherwise the kind of the error is that of the script's
    /// deadline if that has passed, then that of the last temporary error, and else that of a timeout.
    fn give_up(self, run: &Run, elapsed: Duration, failure: Option<FailedAttempt>) -> NativeError {
        let failure = failure.unwrap_or_else(|| FailedAttempt::Seen("nothing".into()));
        let reason = failure.reason();
        let seen = failure.text();

        let (cause, error) = match (run.control.check(), failure) {
            (_, FailedAttempt::MissingKey(error)) => return error.into(),
            (Err(stop @ Stop::ScriptDeadline { .. }), _) => (stop.to_string(), stop.into()),
            (_, FailedAttempt::Error(error)) => ("timeout".to_owned(), error.to_native()),
            _ if self.attempts == self.max_attempts => ("no attempts left".to_owned(), Stop::Timeout.into()),
            _ => ("timeout".to_owned(), NativeError::from(Stop::Timeout)),
        };

        let label = self.label;
        let elapsed = elapsed.as_secs_f64();
        let message = format!("{cause} after {elapsed:.1} s of waiting for {label}; last seen: {seen}");
        error
            .with_message(message)
            .with_context("label", label)
            .with_context("elapsed", elapsed)
            .with_context("reason", reason)
    }
}

/// The attempts of a wait that is under way.
pub(crate) struct Attempts<'a> {
    wait: &'a mut Wait,
    run: &'a Run,
    sleep: &'a mut dyn FnMut(Duration) -> Result<(), Stop>,
    failure: Option<FailedAttempt>,
    /// When the current attempt began.
    start: Instant,
    is_over: bool,
}

impl Attempts<'_> {
    /// Begins an attempt. Returns false if the time or the attempts are used up.
    pub(crate) fn begin(&mut self) -> bool {
        let control = &self.run.control;
        if self.is_over || self.wait.attempts == self.wait.max_attempts || control.check().is_err() {
            return false;
        }

        self.wait.attempts += 1;
        self.start = control.environment().now();
        true
    }

    /// Ends an attempt, and returns its result if it is done. Otherwise this records why, and pauses.
    ///
    /// The last attempt may fail merely because the timeout has cut it off. The previous failure is then kept, since
    /// it explains more.
    pub(crate) fn end<T>(&mut self, outcome: Result<WaitAttempt<T>>) -> Result<Option<T>> {
        let Self { wait, run, .. } = self;
        let was_last = wait.attempts == wait.max_attempts;

        let latest = match outcome {
            Ok(WaitAttempt::Done(result)) => return Ok(Some(result)),
            Ok(WaitAttempt::NotYet(seen)) => FailedAttempt::Seen(seen),
            Ok(WaitAttempt::Compared(seen, comparisons)) => FailedAttempt::Compared(seen, comparisons),
            Ok(WaitAttempt::MissingKey(error)) => FailedAttempt::MissingKey(error),
            Err(error) if was_last => return Err(error),
            Err(error) => FailedAttempt::Error(wait.tolerate(run, error)?),
        };

        self.is_over = is_over(&run.control) || was_last;
        if self.is_over
            && let Some(previous) = &self.failure
            && previous.explains_more_than(&latest, run.control.environment().since(self.start), wait.timeout)
        {
            return Ok(None);
        }

        let latest = self.failure.insert(latest);
        run.control.services().note_seen(|| latest.text());
        if !self.is_over
            && let Err(stop) = (self.sleep)(wait.next_pause(run, wait.attempts, latest)?)
            && stop.ends_run()
        {
            return Err(stop.into());
        }
        Ok(None)
    }
}

/// Returns whether a timeout or a deadline has passed.
pub(crate) fn is_over(control: &RunControl) -> bool {
    control.operation_remaining() == Some(Duration::ZERO) || control.check().is_err()
}
