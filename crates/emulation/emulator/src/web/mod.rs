//! HTTP server parts of all emulated servers: listener with limits, TLS, authentication, request and
//! response bodies as JSON or VelocyPack, and ArangoDB's error format.
//!
//! A request passes through these modules, in this order:
//!
//! 1. `listener` accepts its connection, with `tls` and within `limits`.
//! 2. `async_jobs` has it authenticated (`auth`, `cors`), and runs it now or in the background.
//! 3. `service` and `body` parse it, and `routes` selects its handler.
//! 4. `response` encodes the result; `error` turns an error into such a response.
//!
//! `server_info`, `statistics`, `log` and `failure_points` have the routes of all servers; `peer_client` sends requests
//! to other servers. `unsupported` records the features that a request needs but the emulator lacks, including its
//! `query_parameters`.

pub(crate) mod analyzers;
pub(crate) mod async_jobs;
pub(crate) mod auth;
pub(crate) mod body;
pub(crate) mod cors;
pub(crate) mod error;
mod failure_points;
mod limits;
pub(crate) mod listener;
pub(crate) mod log;
pub(crate) mod peer_client;
mod query_parameters;
pub(crate) mod response;
pub(crate) mod routes;
pub(crate) mod server_info;
pub(crate) mod service;
pub(crate) mod statistics;
pub(crate) mod tls;
pub(crate) mod unsupported;

use std::pin::Pin;

use listener::{BodyError, TrackedConnection};
use response::{BodyFormat, ResponseFormat};
use service::RequestPath;
use tls::{PeerConnector, TlsHandshakes};

pub use auth::JwtSecrets;
pub(crate) use auth::UserDirectory;
pub(crate) use error::ApiError;
pub(crate) use failure_points::FailurePoints;
pub use limits::ServerLimits;
pub use listener::Listener;
pub(crate) use listener::ListenerConfig;
pub use log::{LogControl, LogLevel, LogLevelError, LogMessages, TopicLevels};
pub(crate) use response::ApiResult;
pub(crate) use routes::Routes;
pub(crate) use service::ApiRequest;
pub use tls::ServerCertificate;
pub use unsupported::UnsupportedRecorder;

/// A boxed future, for object-safe async methods.
pub(crate) type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
