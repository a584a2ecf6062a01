//! `cluster`: servers as processes, emulated or from an installation of ArangoDB.

mod agents;
mod installations;
mod members;
