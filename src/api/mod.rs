//! The public types besides the host. Each wraps a type of an inner crate, and exposes what an embedder needs of it.
//!
//! `cargo xtask api` compares all public signatures with `tests/embedding/api.txt`.

mod client;
mod cluster;
mod function;
mod permissions;
mod target;

pub use client::AgencyClient;
pub use cluster::{Cluster, LaunchOptions, Server};
pub use function::{NativeContext, native_call, to_json};
pub use permissions::Permissions;
pub use target::{RunningServers, Target};
