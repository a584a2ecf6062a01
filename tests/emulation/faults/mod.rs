//! Faults while clients write. `soak` has all kinds at random, in simulated time. The scenarios have what only
//! processes can show: data directories after SIGKILL, slow disks, and gateways that delay and lose requests.
//!
//! Each records the results of all clients and checks them at the end:
//!
//! * the history of each key is linearizable (`linearizability`);
//! * acknowledged writes are in the agents' raft logs exactly once, and failed ones are not (`audit`);
//! * terms never decrease, nor do commit indexes while a process runs (`raft_monitor`).
//!
//! The checks allow for two limits of the protocol: agents do not detect a repeated transaction, and a restarted agent
//! does not know the client ids from before its latest snapshot. In these cases the client reports an unknown outcome.
//! With processes, a seed determines the faults, but not the scheduler.
//!
//! ```text
//! tests -> scenario -> clients, raft_monitor, linearizability, audit -> history
//!                   -> cluster -> agent;  disk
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
mod model;
mod operation_budget;
mod raft_monitor;
mod scenario;
mod seeds;

mod killed;
mod network;
mod slow_disk;
mod soak;
