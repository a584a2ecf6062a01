//! `cargo xtask core` and `cargo xtask features`: check the builds that lack some of the default features.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::workspace::{self, Package};

/// The directory of the crates that a build without features compiles.
const CORE_FOLDER: &str = "crates/core";

/// The crates outside the core that `natives` may depend on, because its table of built-in functions is static.
const FUNCTION_LIBRARIES: [&str; 2] = ["agencysh-doctor", "agencysh-js"];

/// Each feature is disabled in one combination. In another, it is enabled without the features that imply it.
/// The default build covers all features together, and [`check_core`] none.
///
/// The last one is what the embedding guide and the C library use, and `testing` is the C library without its defaults.
const COMBINATIONS: [&str; 3] = ["emulator,doctor,lint", "testing", "emulator,javascript"];

/// Lints and tests the build without features, and checks that it consists of the crates in [`CORE_FOLDER`].
pub(crate) fn check_core() -> Result<()> {
    let sh = workspace::shell()?;
    for package in workspace::packages(&sh)? {
        check_dependencies(&package)?;
    }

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

/// Checks that a package does not make the core depend on our other crates, whichever features are enabled.
fn check_dependencies(package: &Package) -> Result<()> {
    let core = workspace::root().join(CORE_FOLDER);
    let name = package.name.as_str();
    // The core would inherit the dependencies of the function libraries.
    if !package.manifest_path.starts_with(&core) && !FUNCTION_LIBRARIES.contains(&name) {
        return Ok(());
    }

    for dependency in &package.dependencies {
        if dependency.path.as_ref().is_none_or(|path| path.starts_with(&core)) {
            continue;
        }
        let other = dependency.name.as_str();
        if dependency.kind.as_deref() == Some("dev") {
            ensure!(
                dependency.req == "*",
                "the tests of {name} need a version of {other}: depend on it by path only"
            );
        } else {
            ensure!(
                name == "agencysh-natives" && FUNCTION_LIBRARIES.contains(&other),
                "{name} depends on {other}: move the code that it needs to {CORE_FOLDER}, or supply it from above"
            );
        }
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_tests_and_the_function_libraries_lead_out_of_the_core() {
        let name = |folder: &str| format!("agencysh-{}", folder.split_once('/').unwrap().1);
        let path = |folder: &str| workspace::root().join("crates").join(folder);

        for (from, to, kind, req, is_allowed) in [
            ("core/cluster", "core/os", None, "=0.1.0", true),
            ("core/cluster", "emulation/emulator", None, "*", false),
            ("core/cluster", "emulation/emulator", Some("build"), "*", false),
            ("core/cluster", "emulation/emulator", Some("dev"), "*", true),
            ("core/cluster", "emulation/emulator", Some("dev"), "=0.1.0", false),
            ("core/cluster", "operator/doctor", None, "=0.1.0", false),
            ("core/natives", "operator/doctor", None, "=0.1.0", true),
            ("core/natives", "editor/lint", None, "=0.1.0", false),
            ("operator/doctor", "emulation/emulator", None, "=0.1.0", false),
            ("operator/ui", "operator/doctor", None, "=0.1.0", true),
        ] {
            let package = json!({
                "name": name(from), "version": "0.1.0", "manifest_path": path(from).join("Cargo.toml"),
                "dependencies": [{ "name": name(to), "path": path(to), "kind": kind, "req": req }],
            });
            let result = check_dependencies(&serde_json::from_value(package).unwrap());
            assert_eq!(result.is_ok(), is_allowed, "{from} on {to}: {result:?}");
        }
    }
}
