//! An emulator of `arangod`: agents with the agency's HTTP API, DB-servers and coordinators.
//!
//! Start with [`in_process`], which starts a server of any role, and follow it to that role.
//!
//! | Module | Contents |
//! |---|---|
//! | [`agent`], `supervision` | Raft and the agency's API; what the leading agent does for the cluster |
//! | `member`, `dbserver`, `coordinator` | the code that DB-servers and coordinators share; each role |
//! | `documents` | operations on the documents of a shard |
//! | [`web`] | the HTTP server of all roles |
//! | [`environment`], `tasks` | tasks, clock, randomness, network and disk, real or simulated |
//! | [`in_process`], [`process`] | a server in this process, and as a process |
//!
//! Three dependency cycles are intentional. `member` starts the role that is built on it. The agent runs the
//! supervision, which writes through the agent. `environment` stands in for the network and the disks of the modules
//! that use it, so it knows their types.

use tokio::runtime::{Builder, Runtime};

// The other modules use its macros.
#[macro_use]
mod server_log;

pub mod agent;
mod coordinator;
mod dbserver;
mod documents;
pub mod environment;
pub mod in_process;
mod initial_tree;
mod member;
pub mod process;
mod supervision;
mod tasks;
mod wal;
pub mod web;

pub use initial_tree::initial_tree;
pub use member::{CreationPolicy, MemberConfig, MemberError, MemberRole, MemberTiming, UnknownMemberRole};

use agencysh_os::lock;

/// The version of ArangoDB that servers report by default.
pub const ARANGODB_VERSION: &str = "3.12.7";

/// Enough worker threads that heartbeats continue while some are busy with large values.
const WORKER_THREADS: usize = 6;

/// Threads for large bodies and snapshots; further blocking tasks are queued.
const MAX_BLOCKING_THREADS: usize = 8;

/// Trees may be nested hundreds of levels deep.
const STACK_BYTES: usize = 8 << 20;

/// Creates the tokio runtime of a server.
fn runtime(thread_name: &str, worker_threads: usize) -> std::io::Result<Runtime> {
    // Tokio panics if it cannot start its first worker, and leaves work in its queue if it cannot start a later thread.
    agencysh_os::detached::check_room_for_threads(worker_threads + 1, STACK_BYTES)?;
    Builder::new_multi_thread()
        .worker_threads(worker_threads)
        .max_blocking_threads(MAX_BLOCKING_THREADS)
        .thread_name(thread_name)
        .thread_stack_size(STACK_BYTES)
        .enable_all()
        .build()
}
