//! Test support, and tests in which several stages act together.
//!
//! * `agency`: an agency in memory with a supervision and a clock
//! * `cluster`: a cluster whose servers only send heartbeats
//! * `db_servers`: DB-servers with replicated logs
//! * `health`: health of servers
//! * `log_capture`: log messages
//! * `random_edits`: random writes to the whole tree

mod agency;
mod cluster;
mod db_servers;
mod health;
mod log_capture;
mod random_edits;

pub(super) use agency::TestAgency;
pub(super) use cluster::SimulatedCluster;
pub(super) use db_servers::DbServers;
pub(super) use log_capture::logged_lines;
