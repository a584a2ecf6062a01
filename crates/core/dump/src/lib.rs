//! Dumps of an agency: the data of every agent that still responds, in one archive.
//!
//! [`dump_agency`] requests configuration, state (with log) and tree from all agents in parallel. Responses are not
//! held in memory: they stream into the archive through a filter that masks secrets. Crashed, suspended and failing
//! agents do not stop the dump: the manifest records their errors. [`Dump`] reads dumps and other recordings.
//!
//! * `options`: agents, destination, format, timeouts
//! * `create`, `fetch`: request and store
//! * `liveness`: checks the DB-servers and coordinators
//! * `filter`: masks secrets
//! * `pack`: zip, gzip, or a directory
//! * `manifest`: `manifest.json`
//! * `read`: reads dumps; `conversion`: checks that their values fit into memory again
//! * `discover`: finds the agents of a client
//! * [`replay`]: applies a recorded log again
//! * [`source`]: a dump or a running cluster, read in the same way

mod conversion;
mod create;
mod discover;
mod entry;
mod error;
mod fetch;
mod filter;
pub mod kinds;
mod liveness;
mod manifest;
mod options;
mod pack;
mod read;
pub mod replay;
pub mod source;

pub use conversion::check_room_to_convert;
pub use create::{
    CompletedDump, DumpDeduplicator, DumpProgress, cluster_dump_stem, dump_agency, failure_dump_timeout,
    timestamped_dump_stem, utc_time,
};
pub use discover::discover_agents;
pub use error::DumpError;
pub use filter::zone::is_secret_path;
pub use manifest::{AgentRecord, ErrorRecord, FileRecord, Manifest};
pub use options::{AgentProcessState, DumpDestination, DumpFormat, DumpOptions, DumpTarget};
pub use read::{Dump, DumpLogEntry, LoggedOperation, dump_log_entries};

type Result<T, E = DumpError> = std::result::Result<T, E>;

#[cfg(test)]
use agencysh_test_setup as _;
