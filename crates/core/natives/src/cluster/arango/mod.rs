//! `arango`: requests to the current server of the run, as with arangosh's `arango` object.
//!
//! At first this is the server that the run was started with; `arango::reconnect` selects another one.
//! `request` and the verbs return the body of a response or throw, and `response` returns a response of any status.

pub mod connections;
pub(crate) mod data_server;
mod error;
pub(crate) mod origin;
pub mod requests;
pub mod verbs;
