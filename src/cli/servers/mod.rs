//! The commands that run servers: `arangod` is one emulated server, and `cluster` starts several as processes.

pub(super) mod arangod;
pub(super) mod cluster;
