//! Checks that a blocking call returns soon after its deadline or an interrupt, however busy the machine is.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use nix::time::ClockId;

/// How long a call runs before it is stopped.
pub const STOP_AFTER: Duration = Duration::from_millis(60);
/// This is longer than a thread stalls, and shorter than the default timeout of a request.
const MAX_DURATION: Duration = Duration::from_secs(8);
const MAX_PROCESSOR_TIME: Duration = Duration::from_secs(1);

/// Checks that `call`, which is stopped after [`STOP_AFTER`], returns neither earlier nor much later. A computation has
/// the tighter limit, because other load does not add to the processor time of this thread.
#[track_caller]
pub fn assert_ends_soon(name: &str, call: impl FnOnce()) {
    let processor_time = || Duration::from(ClockId::CLOCK_THREAD_CPUTIME_ID.now().unwrap());
    let start = Instant::now();
    let used_before = processor_time();
    call();

    let lasted = start.elapsed();
    let used = processor_time() - used_before;
    assert!((STOP_AFTER..MAX_DURATION).contains(&lasted), "{name} took {lasted:?}");
    assert!(used < MAX_PROCESSOR_TIME, "{name} computed for {used:?}");
}

/// Interrupts a call from its own wait hook, so the interrupt can neither precede the call nor miss it.
#[derive(Default)]
pub struct Interrupter(Mutex<Option<PendingInterrupt>>);

struct PendingInterrupt {
    first_check: Option<Instant>,
    interrupt: Box<dyn FnOnce() + Send>,
}

impl Interrupter {
    /// Makes the hook call `interrupt` once, when the run has gone on for [`STOP_AFTER`] since its next check.
    pub fn arm(&self, interrupt: impl FnOnce() + Send + 'static) {
        *self.0.lock().unwrap() = Some(PendingInterrupt {
            first_check: None,
            interrupt: Box::new(interrupt),
        });
    }

    /// The wait hook for a host or a `RunControl`.
    pub fn hook(self: Arc<Self>) -> impl Fn() + Send + Sync + 'static {
        move || {
            let due = self.0.lock().unwrap().take_if(|pending| {
                let first_check = pending.first_check.get_or_insert_with(Instant::now);
                first_check.elapsed() >= STOP_AFTER
            });
            if let Some(pending) = due {
                (pending.interrupt)();
            }
        }
    }
}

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

    /// Checks that `call`, which blocks, returns soon after the deadline or interrupt, and not before.
    #[track_caller]
    pub fn assert_stops(self, name: &str, control: &RunControl, call: impl FnOnce()) {
        control.set_interrupt_expires_script(self == Self::InterruptAsDeadline);
        assert_ends_soon(&format!("{name} with {self:?}"), || {
            self.schedule(control);
            call();
        });

        control.set_run_timeout(None);
        control.set_script_timeout(None);
        control.clear_interrupt();
        control.set_interrupt_expires_script(false);
    }

    fn schedule(self, control: &RunControl) {
        match self {
            Self::RunDeadline => control.set_run_timeout(Some(STOP_AFTER)),
            Self::ScriptDeadline => drop(control.set_script_timeout(Some(STOP_AFTER))),
            Self::Interrupt | Self::InterruptAsDeadline => {
                // A control keeps its first hook, so all its calls share one interrupter.
                let interrupter = control.services().extension::<Interrupter>();
                let interrupted = control.clone();
                interrupter.arm(move || interrupted.interrupt());
                control.set_wait_hook(Arc::new(interrupter.hook()));
            }
        }
    }
}
