//! Dumps of an agency: the data of every agent that still responds, in one archive.
//!
//! [`dump_agency`] requests configuration, state with log, and tree from all agents in parallel. Each response streams
//! through a filter that masks secrets into the archive; none is held in memory. Crashed, suspended and failing agents
//! do not stop the dump: the manifest records their errors. [`Dump`] reads dumps and other recordings.
//!
//! * `options`: agents, destination, format, timeouts
//! * `create`, `fetch`: request and store
//! * `filter`: masks secrets
//! * `pack`: zip, gzip, or a folder
//! * `manifest`: `manifest.json`
//! * `read`: reads dumps
//! * `discover`: finds the agents of a client

mod create;
mod discover;
mod error;
mod fetch;
mod filter;
mod manifest;
mod options;
mod pack;
mod read;

pub use create::{
    CompletedDump, DumpDeduplicator, DumpProgress, cluster_dump_stem, dump_agency, failure_dump_timeout,
    timestamped_dump_stem, utc_time,
};
pub use discover::discover_agents;
pub use error::DumpError;
pub use filter::SecretMasker;
pub use manifest::{AgentRecord, ErrorRecord, FileRecord, Manifest};
pub use options::{AgentProcessState, DumpDestination, DumpFormat, DumpOptions, DumpTarget};
pub(crate) use read::extract_tree;
pub use read::{Dump, DumpLogEntry, LoggedOperation, TreeChange, diff_trees, dump_log_entries};

type Result<T, E = DumpError> = std::result::Result<T, E>;

/// The error and all its sources in one line.
fn with_causes(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}
