//! Connections to ArangoDB servers of any role, as `arango::` functions use them.
//!
//! A [`Connection`] is one server, one database and one set of credentials; bodies are JSON or VelocyPack.
//!
//! * `message`: bodies and headers of requests and responses
//! * `credentials`: result of the last login
//! * `connection`: one connection, its options and errors

#[expect(clippy::module_inception, reason = "the type, beside its messages and settings")]
mod connection;
mod credentials;
mod message;
mod settings;

#[cfg(test)]
mod tests;

pub use connection::{Connection, ConnectionError, ConnectionOptions, PATH_SEGMENT, SYSTEM_DATABASE, with_database};
pub use message::{RequestBody, ResponseContent, ServerDetails, ServerRequest, ServerResponse};
pub use settings::SharedConnectionSettings;

/// Result of this module's functions, by default with [`ConnectionError`].
type Result<T, E = ConnectionError> = std::result::Result<T, E>;
