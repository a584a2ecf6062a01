//! `assert` and `test`: what a test calls. They are the interface to any runner, and also work without one.

pub(crate) mod assertions;
pub mod test;

use agencysh_runtime::prelude::Run;

/// Ends all running children and client tools, with the programs that they have started, and waits for that. Returns
/// their command lines and pids.
pub fn kill_children(run: &Run) -> Vec<String> {
    let tools = crate::cluster::tools::kill_tools(run);
    [crate::system::process::end_children(run), tools].concat()
}
