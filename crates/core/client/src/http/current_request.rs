//! The HTTP request of the current thread.
//!
//! ureq calls the transport on the sending thread and passes no user data. Pooled connections outlive requests and
//! cannot hold their timeouts, so these are thread-local for the duration of one request.

use std::cell::RefCell;
use std::ops::Range;
use std::time::{Duration, Instant};

use super::{Endpoint, HttpError, HttpPhase, Result, SilenceCheck, SilenceVerdict, tls};
use agencysh_control::{RunControl, Stop};

thread_local! {
    static CURRENT: RefCell<Option<CurrentRequest>> = const { RefCell::new(None) };
}

/// The request that a thread sends.
#[derive(Debug)]
pub(super) struct CurrentRequest {
    pub(super) control: RunControl,
    pub(super) endpoint: Endpoint,
    pub(super) start: Instant,
    /// End of the timeout.
    pub(super) end: Instant,
    /// End of the timeout for connecting.
    pub(super) connect_end: Instant,
    /// How long the request may go without progress.
    pub(super) idle_timeout: Option<Duration>,
    pub(super) silence_check: Option<SilenceCheck>,
    /// When the last such check has ended.
    pub(super) last_check: Instant,
    /// When bytes were last sent or received.
    pub(super) last_progress: Instant,
    /// First byte of the response.
    pub(super) first_byte: Option<u8>,
}

impl CurrentRequest {
    /// The period of the timeout that expires first: either the one for this phase, or the idle timeout.
    fn time_window(&self, phase: HttpPhase) -> Range<Instant> {
        let end = match phase {
            HttpPhase::Connect => self.connect_end,
            HttpPhase::Write | HttpPhase::Read => self.end,
        };
        if let Some(idle_timeout) = self.idle_timeout
            && idle_timeout < end.saturating_duration_since(self.last_progress)
        {
            return self.last_progress..self.last_progress + idle_timeout;
        }
        self.start..end
    }
}

/// Restores the outer request, if there is one, when dropped.
pub(super) struct CurrentRequestGuard(Option<CurrentRequest>);

impl Drop for CurrentRequestGuard {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

/// Sets the request of this thread until the guard is dropped.
pub(super) fn enter(request: CurrentRequest) -> CurrentRequestGuard {
    CurrentRequestGuard(CURRENT.replace(Some(request)))
}

/// The request of a task that is waiting for its turn.
#[derive(Debug, Default)]
pub struct SuspendedRequest(Option<CurrentRequest>);

impl SuspendedRequest {
    /// Exchanges it with the request of this thread.
    pub fn swap(&mut self) {
        self.0 = CURRENT.replace(self.0.take());
    }

    /// Moves its timeouts by a pause in real time, during which it could not go on.
    pub fn delay(&mut self, pause: Duration) {
        let Some(request) = &mut self.0 else { return };
        if request.control.environment().simulation().is_none() {
            request.start += pause;
            request.end += pause;
            request.connect_end += pause;
            request.last_progress += pause;
        }
    }
}

/// Applies `read` to the request of this thread. Returns `None` outside a request.
fn current<T>(read: impl FnOnce(&CurrentRequest) -> T) -> Option<T> {
    CURRENT.with_borrow(|request| request.as_ref().map(read))
}

/// Records that bytes have been sent, or that bytes have arrived which begin with `received`.
pub(super) fn record_progress(received: Option<u8>) {
    CURRENT.with_borrow_mut(|request| {
        if let Some(request) = request {
            request.last_progress = request.control.environment().now();
            request.first_byte = request.first_byte.or(received);
        }
    });
}

/// Returns whether a part of the response has arrived.
pub(super) fn has_received() -> bool {
    current(|request| request.first_byte.is_some()).unwrap_or_default()
}

/// Returns whether the server responded to plain HTTP with a TLS alert.
pub(super) fn is_tls_only() -> bool {
    current(|request| {
        matches!(request.endpoint, Endpoint::Tcp { tls: false, .. })
            && request.first_byte == Some(tls::ALERT_RECORD_TYPE)
    })
    .unwrap_or_default()
}

/// The server of the request, for messages.
pub(super) fn endpoint_name() -> String {
    current(|request| request.endpoint.to_string()).unwrap_or_default()
}

/// Makes the request's [`SilenceCheck`] if it is due. Returns the time until the next one, if the request has any.
///
/// # Errors
/// [`HttpError::Timeout`] if the check has ended the request.
pub(crate) fn check_silence(phase: HttpPhase) -> Result<Option<Duration>> {
    // The values are copied, because the check sends requests on this thread.
    let state = current(|request| {
        let check = request.silence_check.clone()?;
        let now = request.control.environment().now();
        let due = request.last_progress.max(request.last_check) + check.interval;
        Some((check, now, due, request.time_window(phase)))
    });
    let Some((check, now, due, window)) = state.flatten() else {
        return Ok(None);
    };
    if now < due {
        return Ok(Some(due - now));
    }

    // A response may arrive during the check, so time has to remain for reading it.
    let verdict = (check.ask)(window.end.saturating_duration_since(now) / 2);
    if let SilenceVerdict::GiveUp = verdict {
        return Err(HttpError::Timeout {
            endpoint: endpoint_name(),
            after: now.saturating_duration_since(window.start),
            phase,
        });
    }

    CURRENT.with_borrow_mut(|request| {
        if let Some(request) = request {
            request.last_check = request.control.environment().now();
            if let SilenceVerdict::WaitUpTo(limit) = verdict {
                request.idle_timeout = request.idle_timeout.map(|former| former.max(limit));
            }
        }
    });
    Ok(Some(check.interval))
}

/// Time left for this phase of the request.
///
/// # Errors
/// [`HttpError::Timeout`] if no time is left, and [`HttpError::Stopped`] if the run was stopped.
pub(crate) fn remaining(phase: HttpPhase) -> Result<Duration> {
    check_silence(phase)?;

    // The values are cloned, because the wait hook of the `RunControl` may send a request on this thread.
    let request = current(|request| (request.control.clone(), request.time_window(phase)));
    let Some((control, Range { start, end })) = request else {
        // Outside a request there is no deadline, so some time is always left.
        return Ok(Duration::from_secs(1));
    };

    let now = control.environment().now();
    // The script's deadline may have changed since the request started.
    let remaining = control.clamp(end.saturating_duration_since(now));

    // This is checked last, because a deadline that left no time must be reported as such.
    if let Some(stop) = control.check().err().filter(Stop::ends_run) {
        return Err(HttpError::Stopped(stop));
    }

    if remaining.is_zero() {
        let after = end.min(now).saturating_duration_since(start);
        return Err(HttpError::Timeout {
            endpoint: endpoint_name(),
            after,
            phase,
        });
    }

    Ok(remaining)
}
