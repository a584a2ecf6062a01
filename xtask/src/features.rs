//! `cargo xtask features`: lints the library and the binary with combinations of features.

use anyhow::Result;
use xshell::cmd;

use crate::workspace;

/// Each feature is off in one of these, and on without those that include it in another. The default has all.
const COMBINATIONS: [&str; 4] = ["", "emulator,doctor,lint", "testing", "emulator,javascript"];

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
