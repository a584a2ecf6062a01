//! Outgoing blocking HTTP: the only place that builds a client for scripts and tools.
//!
//! [`HttpClient::send`] sends one [`Request`] over a pool of kept-alive connections and returns the [`Response`],
//! whatever its status. Every wait checks the run's [`RunControl`](agencysh_control::RunControl) every few
//! milliseconds. HTTP/1.1 is ureq's and HTTP/2 is hyper's; the sockets are ours (`transport`), so that a request costs
//! one write and one read.
//!
//! `client` follows redirects, and asks a server for its id where `identity` requires that. It takes its connections
//! from `pool`. `connect` opens them on the way that `routing` chooses, which may lead through a `proxy`.

mod body;
mod buffers;
mod client;
mod connect;
mod current_request;
mod endpoint;
mod error;
mod hosts;
mod http2;
mod identity;
mod identity_request;
mod message;
mod options;
mod pem;
mod pool;
mod proxy;
mod record;
mod redirect;
mod routing;
mod tls;
mod transport;

use pem::PemError;
use transport::{PollingTransport, to_ureq_error};

pub use client::HttpClient;
pub use current_request::SuspendedRequest;
pub(crate) use current_request::{check_silence, remaining};
pub use endpoint::{Endpoint, EndpointError, HttpVersion, to_url};
pub use error::{HttpError, HttpPhase};
pub use hosts::{AllowedHosts, HostPattern, HostPatternError};
pub use identity::{Identity, KnownServers, Recipient};
pub(crate) use message::SilenceVerdict;
pub use message::{Auth, MAX_BODY_BYTES, Redirect, Request, Response, SilenceCheck, possible_methods};
pub use options::HttpOptions;
pub use proxy::{Proxy, ProxyUrlError};
pub use record::{
    AfterRequest, LostResponse, RecordedBodies, RequestOutcome, RequestRecord, add_request_observer, recorded_path,
    set_request_listener,
};
pub use routing::{ConnectTo, ConnectToError, Routing};
pub use tls::{KeyFileError, TlsOptions, crypto_provider, read_certified_key};

/// Result of this module's functions, by default with [`HttpError`].
type Result<T, E = HttpError> = std::result::Result<T, E>;

/// Result of the functions that ureq calls.
type UreqResult<T> = Result<T, ureq::Error>;
