//! The commands that start servers.

mod cluster;
mod cluster_members;
mod exchanges;
mod installations;
