//! Options of dumps.

use std::path::PathBuf;
use std::time::Duration;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
const TOTAL_TIMEOUT: Duration = Duration::from_secs(300);

/// State of an agent at the start of the dump.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum AgentProcessState {
    /// Running; the dump requests its data.
    #[default]
    Alive,
    /// Exited or crashed; `end` is the exit code or signal.
    Dead { end: String },
    /// Suspended; it would not respond.
    Suspended,
}

/// An agent to dump.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DumpTarget {
    /// Name in the dump.
    pub name: String,
    /// Server id, if known.
    pub id: Option<String>,
    /// Process id, if it has its own process.
    pub pid: Option<u32>,
    /// Base URL.
    pub url: String,
    /// State at the start of the dump.
    pub state: AgentProcessState,
}

/// File format of a dump.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DumpFormat {
    /// A zip archive.
    #[default]
    Zip,
    /// One JSON file, compressed with gzip.
    Gzip,
    /// A directory of JSON files.
    Folder,
}

impl DumpFormat {
    /// Suffix of the file name with its dot; empty for a directory.
    pub fn file_suffix(self) -> &'static str {
        match self {
            Self::Zip => ".zip",
            Self::Gzip => ".json.gz",
            Self::Folder => "",
        }
    }
}

/// Path of a new dump. Existing files are never overwritten.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum DumpDestination {
    /// `folder/stem` with the extension of the format, or `stem_1`, `stem_2`, … if that exists. Missing directories are
    /// created.
    Folder { folder: PathBuf, stem: String },
    /// Exactly this path.
    Exactly(PathBuf),
    /// [`CompletedDump::content`](crate::CompletedDump::content). Nothing is written to a disk.
    Memory,
}

impl DumpDestination {
    /// Interprets the option `output`. It names a file, unless the path is a directory or ends with a slash.
    pub fn of_output(path: PathBuf, stem: String) -> Self {
        if path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/") {
            Self::Folder { folder: path, stem }
        } else {
            Self::Exactly(path)
        }
    }
}

/// Options of one dump.
#[derive(Debug, Clone)]
pub struct DumpOptions {
    /// Path of the dump.
    pub destination: DumpDestination,
    /// File format.
    pub format: DumpFormat,
    /// Timeout of each request.
    pub request_timeout: Duration,
    /// Timeout of the whole dump; data received until then is kept.
    pub total_timeout: Duration,
    /// Number of the cluster, for the manifest.
    pub number: Option<u64>,
    /// Reason, for the manifest.
    pub reason: String,
    /// Failed test, for the manifest.
    pub test: Option<String>,
}

impl DumpOptions {
    /// A zip archive with default timeouts.
    pub fn new(destination: DumpDestination) -> Self {
        Self {
            destination,
            format: DumpFormat::default(),
            request_timeout: REQUEST_TIMEOUT,
            total_timeout: TOTAL_TIMEOUT,
            number: None,
            reason: "requested".to_owned(),
            test: None,
        }
    }
}
