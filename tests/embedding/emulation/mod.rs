//! Servers inside the embedding program.

mod backends;
mod raft_trace;
