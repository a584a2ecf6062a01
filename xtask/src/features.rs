//! `cargo xtask core` and `cargo xtask features`: check the builds that lack some of the default features.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::layout::{self, Layer};
use crate::workspace::{self, Package};

/// Each feature is disabled in one combination. In another, it is enabled without the features that imply it.
/// The default build covers all features together, and [`check_core`] none.
///
/// `emulator,javascript` is what the embedding guide and the C library use, and `testing` is the C library without its
/// defaults. The last one has features of Rhai that another crate may enable, and that add variants to its types.
const COMBINATIONS: [&str; 4] = [
    "emulator,doctor,lint",
    "testing",
    "emulator,javascript",
    "javascript,rhai/grain,rhai/debugging",
];

/// Checks the [`layout`]. Then checks which crates a build without features has, and lints and tests that build.
pub(crate) fn check_core() -> Result<()> {
    let sh = workspace::shell()?;
    let packages = workspace::packages(&sh)?;
    layout::check(&sh, &packages)?;

    let tree = cmd!(sh, "cargo tree --locked --package agencysh --no-default-features")
        .args(["--edges", "no-dev", "--prefix", "none"])
        .read()?;
    for package in &packages {
        check_place(package, &tree)?;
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

/// Checks that a crate is in the dependency `tree` of a build without features exactly if its layer is always built.
fn check_place(package: &Package, tree: &str) -> Result<()> {
    let name = &package.name;
    // Cargo shows a package as `NAME VERSION …`.
    let is_compiled = tree.lines().any(|line| line.split(' ').next() == Some(name));

    match Layer::of(&package.manifest_path)? {
        Layer::Top => {}
        layer if layer.is_always_built() => ensure!(
            is_compiled,
            "a build without features does not need {name}: move it to the part that does"
        ),
        _ => ensure!(
            !is_compiled,
            "a build without features needs {name}: make that dependency optional, or move the crate to crates/core"
        ),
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
