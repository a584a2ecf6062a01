//! Crash analysis: the stacks of server processes that have crashed or hang, and the reports of sanitizers. Start with
//! [`IncidentMonitor`].
//!
//! * `monitor`: finds the incidents of clusters
//! * `core_file`: finds the core file of a process; `debugger`: runs gdb or lldb on it, or on a live process
//! * `parse`: the output of the debuggers; `stacks`: threads, and their summary for a report
//! * `sanitizer`: options and reports of ASan, LSan, TSan and UBSan
//! * `tool`: runs a program with a time limit; `error`: why there are no stacks

pub(crate) mod core_file;
mod debugger;
mod error;
mod monitor;
mod parse;
pub(crate) mod sanitizer;
mod stacks;
mod tool;

pub use monitor::{IncidentKind, IncidentMonitor, ServerIncident};
