//! Compiles and runs scripts.
//!
//! | Module | Contents |
//! |---|---|
//! | [`interpreter`] | the engine of a host; compiles scripts with the [`parser`] |
//! | [`engine`], `runtime_checks`, `exit` | settings of that engine; deadlines, limits and `exit` during a run |
//! | `timeout_trace` | the place at which the deadline has ended a test |
//! | [`resolver`], [`stdlib`] | imports; the modules and commands that are written in Rhai |
//! | [`translation`], [`lookup`] | JavaScript, which a translator of the host turns into scripts; its modules |
//! | `script_text`, [`sources`], `error` | script files; their texts for errors; uncaught errors |
//! | `call_state` | calls into a script that waits in a built-in function |
//! | [`debugger`] | pauses at failures and at `breakpoint()` |

mod call_state;
pub mod debugger;
pub mod engine;
mod error;
mod exit;
pub mod interpreter;
pub mod lookup;
pub mod parser;
pub mod resolver;
mod runtime_checks;
mod script_text;
pub mod sources;
pub mod stdlib;
mod timeout_trace;
pub mod translation;

pub use call_state::CallState;
pub use error::{Cause, FoldedFrame, Frame, Location, ScriptError, split_causes};
pub use exit::{ExitRequest, abort, exit};
pub use script_text::{
    ScriptFileError, read as read_script, read_bytes as read_script_bytes, read_from as read_script_from,
    strip_bom_and_shebang,
};
pub use timeout_trace::{TimeoutTrace, WaitingCall};
