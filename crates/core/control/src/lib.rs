//! Decides when a run has to end, and on which clock it runs.
//!
//! A *run* is one execution of a script, a test or a command. Everything that waits or computes for it holds a clone of
//! its [`RunControl`], and checks it regularly. The control also carries the run's [`Environment`], so that the same
//! code waits in real time or in the virtual time of a simulation, and its [`RunServices`], such as the log.

mod backoff;
mod cancel;
mod environment;
mod helper_thread;
pub mod kinds;
mod recorder;
mod run_control;
mod run_lock;
mod seconds;
mod services;
mod stop;
mod task;
mod waits;

pub use backoff::Backoff;
pub use cancel::{CancelToken, OnCancel, is_work_cancelled};
pub use environment::{Environment, Simulation, long_random_seed, random_seed};
pub use recorder::RecorderSlot;
pub use run_control::{RunControl, Shield, WAIT_HOOK_INTERVAL};
pub use run_lock::{RunGuard, RunLock};
pub use seconds::{positive_seconds, rounded_seconds};
pub use services::RunServices;
pub use stop::{INTERRUPT_REASON, Stop, TIMEOUT_REASON};
pub use task::Task;
pub use waits::{WaitGuard, Waits};
