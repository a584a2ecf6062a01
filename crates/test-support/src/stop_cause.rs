//! Checks that a blocking call returns soon after its deadline or an interrupt.

use std::time::{Duration, Instant};

use agencysh_control::RunControl;

const STOP_AFTER: Duration = Duration::from_millis(60);
/// Accepted delay after the deadline.
const TOLERANCE: Duration = Duration::from_millis(50);
/// The shortest delay of this many attempts counts, since other load on the machine can only add time.
const MAX_ATTEMPTS: usize = 20;

/// Cause for the end of a blocking call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopCause {
    RunDeadline,
    ScriptDeadline,
    Interrupt,
    /// An interrupt that expires the script's deadline instead of ending the run.
    InterruptAsDeadline,
}

impl StopCause {
    pub const ALL: [Self; 4] = [
        Self::RunDeadline,
        Self::ScriptDeadline,
        Self::Interrupt,
        Self::InterruptAsDeadline,
    ];

    /// Checks that `call`, which blocks, returns at most 50 ms after the deadline or interrupt, and not before.
    #[track_caller]
    pub fn assert_stops(self, name: &str, control: &RunControl, mut call: impl FnMut()) {
        let mut shortest = Duration::MAX;
        for _ in 0..MAX_ATTEMPTS {
            shortest = shortest.min(self.delay(name, control, &mut call));
            if shortest <= TOLERANCE {
                break;
            }
        }
        reset(control);
        assert!(shortest <= TOLERANCE, "{name}: returned {shortest:?} after {self:?}");
    }

    /// Time from the deadline or interrupt to the return of `call`.
    fn delay(self, name: &str, control: &RunControl, call: &mut impl FnMut()) -> Duration {
        reset(control);
        control.set_interrupt_expires_script(self == Self::InterruptAsDeadline);
        let due = Instant::now() + STOP_AFTER;
        std::thread::scope(|scope| {
            match self {
                Self::RunDeadline => control.set_run_timeout(Some(STOP_AFTER)),
                Self::ScriptDeadline => drop(control.set_script_timeout(Some(STOP_AFTER))),
                Self::Interrupt | Self::InterruptAsDeadline => drop(scope.spawn(|| {
                    std::thread::sleep(due.saturating_duration_since(Instant::now()));
                    control.interrupt();
                })),
            }
            call();
            let returned = Instant::now();
            assert!(returned >= due, "{name}: returned before {self:?}");
            returned.duration_since(due)
        })
    }
}

fn reset(control: &RunControl) {
    control.set_run_timeout(None);
    control.set_script_timeout(None);
    control.clear_interrupt();
    control.set_interrupt_expires_script(false);
}
