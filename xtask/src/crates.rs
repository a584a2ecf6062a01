//! `cargo xtask crates`: packages the crates as for a registry, and uses them from a new crate.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::workspace::{self, VERSION};

/// The program of the new crate. It hands an engine of its own `rhai` to agencysh, so both must be the same crate.
const EXAMPLE: &str = "examples/own_engine.rs";
const EXPECTED_OUTPUT: &str = "3";

/// The directory of the unpacked packages, within the new crate.
const PACKAGES: &str = "packages";

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    let names = publishable_crates(&sh)?;

    // Skip the verification of each package, because the build below compiles them all.
    let selection = names.iter().map(|name| format!("--package={name}"));
    cmd!(sh, "cargo package --quiet --locked --no-verify --allow-dirty")
        .args(selection)
        .quiet()
        .run()?;

    // Work outside the checkout, so that no relative path can reach a file that is missing from a package.
    let folder = sh.create_temp_dir()?;
    unpack(&sh, &names, &folder.path().join(PACKAGES))?;

    sh.change_dir(folder.path());
    sh.write_file("Cargo.toml", manifest(&names))?;
    // Use the dependency versions that the tests have run with.
    sh.copy_file(workspace::root().join("Cargo.lock"), "Cargo.lock")?;
    sh.create_dir("src")?;
    sh.copy_file(format!("{PACKAGES}/agencysh-{VERSION}/{EXAMPLE}"), "src/main.rs")?;

    // This directory is kept, so that the next run need not rebuild the dependencies.
    sh.set_var("CARGO_TARGET_DIR", workspace::target_dir().join("crates"));
    let output = cmd!(sh, "cargo run").read()?;
    ensure!(
        output == EXPECTED_OUTPUT,
        "{EXAMPLE} has printed {output:?} instead of {EXPECTED_OUTPUT:?}"
    );

    println!("a new crate has run {EXAMPLE} with the {} packages", names.len());
    Ok(())
}

fn publishable_crates(sh: &Shell) -> Result<Vec<String>> {
    let packages = workspace::packages(sh)?.into_iter();
    let publishable = packages.filter(|package| package.publish.is_none());
    Ok(publishable.map(|package| package.name).collect())
}

fn unpack(sh: &Shell, names: &[String], folder: &Path) -> Result<()> {
    sh.create_dir(folder)?;
    for name in names {
        let archive = workspace::target_dir().join(format!("package/{name}-{VERSION}.crate"));
        // All files in a package have the same fixed date. Without `-m`, Cargo would consider them unchanged.
        cmd!(sh, "tar -xzmf {archive} -C {folder}").quiet().run()?;
    }
    Ok(())
}

/// The manifest of the new crate, in which the unpacked packages take the place of those of the registry.
fn manifest(names: &[String]) -> String {
    let patches: Vec<String> = names
        .iter()
        .map(|name| format!(r#"{name} = {{ path = "{PACKAGES}/{name}-{VERSION}" }}"#))
        .collect();
    let patches = patches.join("\n");

    format!(
        r#"[package]
name = "embedding"
edition = "2024"

[dependencies]
agencysh = "{VERSION}"
rhai = "1"

[workspace]
exclude = ["{PACKAGES}"]

[profile.dev]
debug = false
incremental = false

[patch.crates-io]
{patches}
"#
    )
}
