//! Client for ArangoDB's agency, and for any other server over HTTP.

pub mod auth;
pub mod client;
pub mod connection;
pub mod deadline;
pub mod detached;
pub mod dump;
pub mod environment;
pub mod foreign_process;
pub mod http;
pub mod log_levels;
mod memory;
pub mod owner;
pub mod proc_stat;
pub mod process_identity;
pub mod replay;
pub mod server_log;
pub mod source;

use std::sync::{Mutex, MutexGuard, PoisonError};

use auth::TokenError;
pub use auth::{JwtSecret, JwtSecretError, TokenSource};
pub use client::*;
pub use deadline::{Deadline, POLL_INTERVAL, Stop};
pub use environment::Environment;
pub use owner::{ForkedError, OwnerProcess};

/// Locks a mutex, also after a panic of a thread that held it.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
