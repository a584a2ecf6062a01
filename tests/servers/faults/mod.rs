//! Agents in their own processes that are killed, suspended, partitioned and slowed down while clients write;
//! and gateways in front of them that delay and lose requests.
//!
//! Each scenario records the results of all clients and checks them at the end:
//!
//! * the history of each key is linearizable (`linearizability`);
//! * acknowledged writes are in the agents' raft logs exactly once, and failed ones are not (`audit`);
//! * terms never decrease, nor do commit indexes while a process runs (`raft_monitor`).
//!
//! ```text
//! tests -> scenario -> clients, raft_monitor, linearizability, audit -> history
//!                   -> cluster -> agent, links;  disk
//! ```

mod agent;
mod audit;
mod clients;
mod cluster;
mod disk;
mod gateway;
mod history;
mod journal;
mod linearizability;
mod links;
mod model;
mod operation_budget;
mod raft_monitor;
mod scenario;
mod seeds;

mod killed;
mod network;
mod partition;
mod slow_disk;
mod suspended;
