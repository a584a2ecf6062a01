//! The command line of agencysh.

use std::ffi::c_long;
use std::process::ExitCode;

/// Simulations and translated JavaScript allocate many small values, and take about a fifth less time with this
/// allocator. It is set here because the library must leave that choice to the program that embeds it.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Freed blocks of at least this size return to the system at once. Otherwise the former buffers of a growing array
/// would count against the memory limit for some seconds.
const RETURNED_BLOCK_KIB: c_long = 8 << 10;

fn main() -> ExitCode {
    mimalloc::option_set(mimalloc::sys::mi_option_arena_purge_immediate_size, RETURNED_BLOCK_KIB);
    agencysh::run_command_line(std::env::args_os()).into()
}
