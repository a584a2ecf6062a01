//! Files, ports, threads, processes and memory: what agencysh needs from the operating system beyond `std`.
//!
//! The modules are independent of each other, except that `output_file` and `user_cache` write through `atomic_file`,
//! and that several need to know which process owns something, or whether it still runs. Locks and waits use `fiber`.

pub mod atomic_file;
pub mod build_id;
mod causes;
pub mod detached;
pub mod directory_lock;
mod error_kind;
pub mod fiber;
pub mod foreign_process;
pub mod kinds;
mod lock;
pub mod memory;
pub mod open_files;
pub mod output_file;
mod owner;
pub mod poll;
pub mod port_reservation;
pub mod proc_stat;
pub mod process_identity;
pub mod settings_file;
pub mod suggestion;
pub mod temporary_folder;
pub mod termination;
pub mod text;
pub mod user_cache;

use std::path::Path;
use std::time::Duration;

pub use causes::{causes, with_causes};
pub use error_kind::{ErrorExit, ErrorKind};
pub use lock::{LockGuard, lock, swap_contents};
pub use owner::{ForkedError, OwnerProcess};

/// Maximum time between two checks of the `RunControl` in a blocking call.
pub const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Returns whether two paths lead to one existing file.
pub fn is_same_path(first: &Path, second: &Path) -> bool {
    matches!((first.canonicalize(), second.canonicalize()), (Ok(first), Ok(second)) if first == second)
}
