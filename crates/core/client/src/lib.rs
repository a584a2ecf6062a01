//! Client for ArangoDB's agency, and for any other server over HTTP.
//!
//! Start with [`AgencyClient`]. [`ConnectionSettings`] is what a user says about the way to its servers.
//!
//! * [`client`]: the protocol of the agency, with redirects, retries and inquiries
//! * [`connection`]: requests to one server of any role, as arangosh sends them
//! * [`http`], [`auth`]: the HTTP client below both, and its tokens
//! * [`membership()`]: whether a server belongs to a cluster
//! * [`unsupported`]: what an emulated server was asked for and does not emulate
//! * [`simulation`]: the network of a simulated run

mod access;
mod agent_config;
mod async_transport;
pub mod auth;
pub mod client;
pub mod connection;
mod credential_file;
pub mod http;
pub mod kinds;
mod log;
mod membership;
mod settings;
pub mod simulation;
mod temporary;
pub mod unsupported;

pub use access::ServerAccess;
pub use agent_config::{Agent, MAX_AGENTS, has_complete_pool, parse_agents};
pub use async_transport::{AsyncTransport, BoxFuture};
use auth::TokenError;
pub use auth::{JwtSecret, JwtSecretError, TokenSource};
pub use client::*;
pub use credential_file::CredentialFile;
pub use membership::{ClusterMembers, Membership, ServerIdentity, membership};
pub use settings::{ConnectionSettings, ConnectionSettingsError};
pub use temporary::is_temporary;

#[cfg(test)]
use agencysh_test_setup as _;
