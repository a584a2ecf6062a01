//! Translates the tasks of `cluster-maintenance`, and compares their output with that of the originals in Node.js.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::{Tally, run_logged};
use crate::workspace;

const TASKS: [&str; 3] = ["analyze", "show-move-shards", "create-move-analysis"];

/// Names in `tests/recordings/dumps`. The original of `create-move-analysis` throws on some of the others.
const DUMPS: [&str; 5] = [
    "failover",
    "fresh",
    "move-to-suspended-server",
    "rolling-restart",
    "write-concern-unmet",
];

pub(super) fn run(sh: &Shell, program: &Path, checkout: &Path, tally: &mut Tally<'_>) -> Result<()> {
    workspace::copy_contents(sh, checkout.join("lib"), &sh.current_dir().join("maintenance"))?;
    let (status, output) = run_logged(sh, "maintenance", cmd!(sh, "{program} port maintenance"))?;
    ensure!(status.success(), "cannot translate the maintenance tasks:\n{output}");

    sh.write_file("arangosh.js", include_str!("arangosh.js"))?;
    let recordings = workspace::root().join("tests/recordings/dumps");
    for dump in DUMPS {
        let json = cmd!(sh, "gzip -dc {recordings}/{dump}.json.gz").read()?;
        sh.write_file(format!("{dump}.json"), json)?;
    }

    for task in TASKS {
        tally.check(task, DUMPS.len(), || {
            for dump in DUMPS {
                compare(sh, program, task, dump)?;
            }
            Ok(DUMPS.len())
        });
    }
    Ok(())
}

fn compare(sh: &Shell, program: &Path, task: &str, dump: &str) -> Result<()> {
    // Without `--force`, the tasks refuse the Community Edition.
    let arguments = [task, &format!("{dump}.json"), "--force"];
    let original = cmd!(sh, "node --require ./arangosh.js maintenance/index.js {arguments...}").read()?;
    let ported = cmd!(sh, "{program} run --simulated=1 maintenance/index.rhai {arguments...}").read()?;
    sh.write_file(format!("logs/{task}-{dump}.original.log"), &original)?;
    sh.write_file(format!("logs/{task}-{dump}.ported.log"), &ported)?;

    ensure!(!original.is_empty(), "the original prints nothing for {dump}");
    ensure!(ported == original, "the outputs for {dump} differ");
    Ok(())
}
