//! Connections to ArangoDB servers of any role, as `arango::` functions use them.
//!
//! A [`Connection`] is one server, one database and one set of credentials; bodies are JSON or VelocyPack.
//! [`Connections`] holds the current connection and keeps earlier ones under their handles. Independent of Rhai.
//!
//! * `message`: bodies and headers of requests and responses
//! * `credentials`: result of the last login
//! * `connection`: one connection, its options and errors
//! * `connections`: the current connection and earlier ones

#[expect(clippy::module_inception, reason = "one connection, beside those that a run has")]
mod connection;
mod connections;
mod credentials;
mod message;
mod settings;

#[cfg(test)]
mod tests;

pub use connection::{Connection, ConnectionError, ConnectionOptions, PATH_SEGMENT, SYSTEM_DATABASE, with_database};
pub use connections::{Connections, SavedConnections};
pub use message::{RequestBody, ResponseContent, ServerDetails, ServerRequest, ServerResponse};
pub use settings::SharedConnectionSettings;

/// Result of this module's functions, by default with [`ConnectionError`].
type Result<T, E = ConnectionError> = std::result::Result<T, E>;
