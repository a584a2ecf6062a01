//! `cargo xtask features`: lints the library and the binary with each combination of features.

use anyhow::Result;
use xshell::cmd;

use crate::workspace;

/// `cli` includes the other two, so there are no further combinations.
const COMBINATIONS: [&str; 5] = ["", "emulator", "javascript", "emulator,javascript", "cli"];

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;

    for features in COMBINATIONS {
        cmd!(sh, "cargo clippy --locked --quiet --package agencysh --lib --bins")
            .args(["--no-default-features", "--features", features])
            .args(["--", "-D", "warnings"])
            .run()?;
    }
    Ok(())
}
