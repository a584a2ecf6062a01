//! A simulated cluster: the statements S1 to S61, checked in the agency and on the servers (cluster-model.md).

mod administration;
mod bootstrap;
mod collections;
mod data;
mod databases;
mod documents;
mod incidents;
mod jobs;
mod leadership;
mod logs;
mod participants;
mod partition;
mod queries;
mod reboots;
mod recorder;
mod removal;
mod replication;
mod restarts;
mod stalls;
mod support;
mod suspended;
