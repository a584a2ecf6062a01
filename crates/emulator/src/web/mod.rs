//! HTTP server parts of all emulated servers: listener with limits, TLS, authentication, request and
//! response bodies as JSON or VelocyPack, and ArangoDB's error format.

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
pub(crate) mod response;
pub(crate) mod routes;
pub(crate) mod server_info;
pub(crate) mod service;
pub(crate) mod statistics;
pub(crate) mod tls;

use std::pin::Pin;

pub use auth::JwtSecrets;
pub(crate) use auth::UserDirectory;
pub(crate) use error::ApiError;
pub(crate) use failure_points::FailurePoints;
pub use limits::ServerLimits;
pub use listener::Listener;
pub(crate) use listener::ListenerConfig;
use listener::{BodyError, TrackedConnection};
pub use log::{LogControl, LogLevel, LogLevelError, LogMessages, TopicLevels};
pub(crate) use response::ApiResult;
use response::{BodyFormat, ResponseFormat};
pub(crate) use routes::Routes;
pub(crate) use service::ApiRequest;
use service::RequestPath;
pub use service::to_url;
pub use tls::{KeyFileError, ServerCertificate};
use tls::{PeerConnector, TlsHandshakes};

/// A boxed future, for object-safe async methods.
pub(crate) type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
