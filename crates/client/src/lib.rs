//! Client for ArangoDB's agency, and for any other server over HTTP.
//!
//! Begin with [`AgencyClient`].
//!
//! * [`client`]: the protocol of the agency, with redirects, retries and inquiries
//! * [`connection`]: requests to one server of any role, as arangosh sends them
//! * [`http`], [`auth`]: the HTTP client below both, and its tokens
//! * [`unsupported`]: what an emulated server was asked for and does not emulate
//! * [`deadline`], [`environment`]: the end of a run, and its clock, randomness and network. They refer to each other,
//!   as a deadline carries its environment to every wait, and each wait of an environment has a deadline.

pub mod auth;
pub mod client;
pub mod connection;
pub mod deadline;
pub mod environment;
pub mod http;
pub mod unsupported;

use auth::TokenError;
pub use auth::{JwtSecret, JwtSecretError, TokenSource};
pub use client::*;
pub use deadline::{Deadline, Stop};
pub use environment::Environment;
