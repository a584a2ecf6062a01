//! Resource limits of scripts.

use std::sync::OnceLock;

use agencysh_os::proc_stat::physical_memory;
use serde::{Deserialize, Deserializer};

/// Highest call depth that can be configured.
pub const MAX_CALL_DEPTH: usize = 256;

/// The size of the stack of a script or a task. [`MAX_CALL_DEPTH`] nested calls fit, even with the deepest expressions.
pub const SCRIPT_STACK_BYTES: usize = 256 << 20;

/// Upper bound for the default memory limit.
const MAX_DEFAULT_MEMORY_BYTES: u64 = 4 << 30;

/// Resource limits of scripts; `None` means unlimited.
///
/// Sizes of single values are checked after each operation, which slows scripts with large values down: by default they
/// are unlimited.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Operations per run.
    pub operations: Option<u64>,
    /// Bytes per string.
    pub string_size: Option<usize>,
    /// Elements per array, including nested arrays; bytes per blob.
    pub array_size: Option<usize>,
    /// Members per map, including nested maps. Members assigned one by one (`map[key] = value`) are counted only when
    /// the whole map is used next: limit the operations as well.
    pub map_size: Option<usize>,
    /// Maximum call depth, at most [`MAX_CALL_DEPTH`].
    #[serde(deserialize_with = "call_depth_or_default")]
    pub call_depth: usize,
    /// Bytes of output and log messages per run.
    pub output: Option<u64>,
    /// Total bytes of memory used by a host's scripts; measured on Linux only. The default is a quarter of the
    /// available memory, at most 4 GiB; 0 means unlimited.
    #[serde(deserialize_with = "memory_or_default")]
    pub memory: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            operations: None,
            string_size: None,
            array_size: None,
            map_size: None,
            call_depth: MAX_CALL_DEPTH,
            output: None,
            memory: default_memory(),
        }
    }
}

/// Reads `null` as the default, as for the optional limits.
fn call_depth_or_default<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or(MAX_CALL_DEPTH))
}

/// Reads `null` as the default, as for the optional limits.
fn memory_or_default<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_else(default_memory))
}

/// Returns a quarter of the memory that this process can have, at most 4 GiB.
fn default_memory() -> u64 {
    static MEMORY: OnceLock<u64> = OnceLock::new();
    *MEMORY.get_or_init(|| {
        let total = physical_memory().unwrap_or(u64::MAX);
        let limit = rustix::process::getrlimit(rustix::process::Resource::As).current;
        total
            .min(limit.unwrap_or(u64::MAX))
            .div_ceil(4)
            .min(MAX_DEFAULT_MEMORY_BYTES)
    })
}
