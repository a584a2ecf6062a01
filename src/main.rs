//! The command line of agencysh.

use std::process::ExitCode;

/// Simulations and translated JavaScript allocate many small values, and take about a fifth less time with this
/// allocator. It is set here because the library must leave that choice to the program that embeds it.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    agencysh_os::memory::on_memory_pressure(return_freed_pages);
    // Not in `run_command_line`: entries are keyed by the executable, which for other callers may be Python.
    agencysh_os::user_cache::enable();
    agencysh::run_command_line(std::env::args_os()).into()
}

/// Returns freed pages to the system, now and from now on. This makes large temporary values much slower.
fn return_freed_pages() {
    mimalloc::option_set(mimalloc::sys::mi_option_purge_delay, 0);
    mimalloc::collect(true);
}
