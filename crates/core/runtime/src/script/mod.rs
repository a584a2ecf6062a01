//! Compiles and runs scripts.
//!
//! | Module | Contents |
//! |---|---|
//! | [`interpreter`] | the engine of a host; compiles scripts with the [`parser`] |
//! | [`engine`], `runtime_checks`, `exit` | settings of that engine; deadlines, limits and `exit` during a run |
//! | `timeout_trace` | the place at which the deadline has ended a test |
//! | [`resolver`], [`paths`], `script_text` | imports; the paths of their files; script files |
//! | [`file_kind`] | whether a file is a script, a module or a test |
//! | `call_state` | calls into a script that waits in a built-in function |
//! | `task_state` | what each task has for itself |
//! | [`debugger`], `breakpoints` | pauses at failures and at `breakpoint()` |

mod breakpoints;
mod call_state;
pub mod debugger;
pub mod engine;
mod exit;
pub mod file_kind;
pub mod interpreter;
pub mod parser;
pub mod paths;
pub mod resolver;
mod runtime_checks;
mod script_text;
mod task_state;
mod timeout_trace;
pub mod walk;

pub use crate::script_error::{Cause, FoldedFrame, Frame, Location, ScriptError, masked_within, split_causes};
pub use call_state::CallState;
pub use exit::{ExitRequest, abort, exit};
pub use script_text::{
    MAX_SCRIPT_BYTES, ScriptFileError, decode as decode_script, read as read_script, read_bytes as read_script_bytes,
    read_bytes_from as read_script_bytes_from, read_from as read_script_from, read_lossy as read_script_lossy,
    read_lossy_from as read_script_lossy_from, strip_bom_and_shebang,
};
pub use task_state::EngineState;
pub use timeout_trace::{TimeoutTrace, WaitingCall};
