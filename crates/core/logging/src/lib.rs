//! Logging as ArangoDB does it, for scripts and emulated servers alike.
//!
//! Start with [`TopicLevels`], which decides whether a message is logged. [`queue`] carries the messages of
//! the client and of servers in this process to the log of a script. [`secrets`] decides what no message may show.

pub mod credentials;
mod levels;
pub mod queue;
pub mod secrets;

pub use levels::{LogLevel, LogLevelError, TopicLevels};
