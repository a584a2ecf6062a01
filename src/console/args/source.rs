//! The options that select a dump in place of a running cluster.

use std::path::PathBuf;

use agencysh_dump::source::Moment;
use clap::Args;

/// A dump, and the moment at which it is read.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct SourceOptions {
    /// Read this dump instead of a running cluster
    #[arg(short, long, value_name = "FILE")]
    pub(crate) dump: Option<PathBuf>,
    /// Read the dump as of this log index or time in UTC: 15:09:23, 2026-11-28T15:09:23Z, or 10m before its end
    #[arg(long, value_name = "TIME|INDEX")]
    pub(crate) at: Option<Moment>,
}
