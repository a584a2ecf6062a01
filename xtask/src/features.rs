//! `cargo xtask core` and `cargo xtask features`: check the builds that lack some of the default features.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::workspace;

/// The directory of the crates that a build without features compiles.
const CORE_FOLDER: &str = "crates/core";

/// Each feature is disabled in one combination. In another, it is enabled without the features that imply it.
/// The default build covers all features together, and [`check_core`] none.
///
/// The last one is what the embedding guide and the C library use, and `testing` is the C library without its defaults.
const COMBINATIONS: [&str; 3] = ["emulator,doctor,lint", "testing", "emulator,javascript"];

/// Lints and tests the build without features, and checks that it consists of the crates in [`CORE_FOLDER`].
pub(crate) fn check_core() -> Result<()> {
    let sh = workspace::shell()?;
    let tree = cmd!(sh, "cargo tree --locked --package agencysh --no-default-features")
        .args(["--edges", "no-dev", "--prefix", "none"])
        .read()?;

    for folder in crate_folders(&sh)? {
        // Cargo shows a local package as `NAME VERSION (DIRECTORY)`.
        let is_compiled = tree.contains(&format!("({})", workspace::root().join(&folder).display()));
        check_place(&folder, is_compiled)?;
    }
    lint(&sh, "")?;

    workspace::build_program(&sh, "dev")?;
    cmd!(
        sh,
        "cargo test --locked --package agencysh --no-default-features --test core"
    )
    .run()?;
    Ok(())
}

/// Lints the builds with some of the features.
pub(crate) fn check_combinations() -> Result<()> {
    let sh = workspace::shell()?;
    for features in COMBINATIONS {
        lint(&sh, features)?;
    }
    Ok(())
}

/// The directories of all packages in `crates/`, by their paths from the root.
fn crate_folders(sh: &Shell) -> Result<Vec<PathBuf>> {
    let files = workspace::files(sh)?;
    let manifests = files
        .iter()
        .filter(|file| file.starts_with("crates") && file.ends_with("Cargo.toml"));
    Ok(manifests.filter_map(|file| file.parent()).map(Path::to_owned).collect())
}

fn check_place(folder: &Path, is_compiled: bool) -> Result<()> {
    let name = folder.display();
    if folder.starts_with(CORE_FOLDER) {
        ensure!(
            is_compiled,
            "a build without features does not need {name}: move it out of {CORE_FOLDER}"
        );
    } else {
        ensure!(
            !is_compiled,
            "a build without features needs {name}: make that dependency optional, or move the crate to {CORE_FOLDER}"
        );
    }
    Ok(())
}

fn lint(sh: &Shell, features: &str) -> Result<()> {
    cmd!(sh, "cargo clippy --locked --package agencysh --lib")
        .args(["--no-default-features", "--features", features])
        .args(["--", "-D", "warnings"])
        .run()?;
    Ok(())
}
