//! `cargo xtask features`: lints the library and the binary with combinations of features.

use anyhow::Result;
use xshell::cmd;

use crate::workspace;

/// Each feature is disabled in one combination. In another, it is enabled without the features that imply it.
/// The default build covers all features together.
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
