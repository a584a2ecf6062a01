//! Outgoing blocking HTTP: the only place that builds a client for scripts and tools.
//!
//! [`HttpClient::send`] sends one [`Request`] over a pool of kept-alive connections and returns the [`Response`],
//! whatever its status. Every wait checks the run's [`RunControl`](agencysh_control::RunControl) every few
//! milliseconds. HTTP/1.1 is ureq's and HTTP/2 is hyper's; the sockets are ours (`transport`), so that a request costs
//! one write and one read.

mod client;
mod connect;
mod current_request;
mod endpoint;
mod error;
mod hosts;
mod http2;
mod message;
mod options;
mod pem;
mod record;
mod tls;
mod transport;

use connect::{LazyResolver, PollingConnector};
use pem::PemError;
use transport::{PollingTransport, to_ureq_error};

pub use client::HttpClient;
pub use endpoint::{Endpoint, EndpointError, HttpVersion};
pub use error::{HttpError, HttpPhase};
pub use hosts::{AllowedHosts, HostPattern, HostPatternError};
pub use message::{Auth, MAX_BODY_BYTES, Request, Response};
pub use options::HttpOptions;
pub use record::{LostResponse, RecordedBodies, RequestOutcome, RequestRecord, recorded_path, set_request_listener};
pub use tls::{KeyFileError, TlsOptions, read_certified_key};

/// Result of this module's functions, by default with [`HttpError`].
type Result<T, E = HttpError> = std::result::Result<T, E>;

/// Result of the functions that ureq calls.
type UreqResult<T> = Result<T, ureq::Error>;
