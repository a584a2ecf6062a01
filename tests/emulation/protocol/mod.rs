//! The numbered statements of the agency protocol, tested against a running agency: a simulated one, unless a test
//! needs sockets, threads or data directories.

mod support;

mod administration;
mod auth;
mod bad_input;
mod config;
mod content;
mod embedded;
mod endpoints;
mod inquire;
mod limits;
mod partition;
mod poll;
mod private_endpoints;
mod raft;
mod read;
mod restart;
mod state;
mod tls;
mod transact;
mod transient;
mod wire;
mod write;
