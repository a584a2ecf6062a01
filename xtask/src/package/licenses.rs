//! Collects the licences of the crates in a package. Most licences must be included with every copy.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;
use xshell::{Shell, cmd};

/// Lower-case prefixes of the names of licence files.
const LICENSE_PREFIXES: [&str; 4] = ["license", "licence", "copying", "notice"];

/// Writes `THIRD-PARTY-LICENSES` into a directory: the crates that `package` links, and the texts of their licences.
pub(super) fn write(sh: &Shell, package: &str, folder: &Path) -> Result<()> {
    let linked = linked_crates(sh, package)?;
    let metadata: Value = serde_json::from_str(&cmd!(sh, "cargo metadata --locked --format-version 1").read()?)?;
    let packages = metadata["packages"].as_array().context("Cargo lists no packages")?;

    let mut page = String::from("This software contains these crates. Their source code is at https://crates.io.\n\n");
    // Most crates have the very same text of the Apache licence.
    let mut crates_by_text: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for package in packages.iter().filter(|package| package["source"].is_string()) {
        let field = |name: &str| {
            package[name]
                .as_str()
                .with_context(|| format!("{} has no {name}", package["id"]))
        };
        let name = format!("{} v{}", field("name")?, field("version")?);
        if !linked.contains(&name) {
            continue;
        }

        writeln!(page, "{name}: {}", field("license")?)?;
        for text in license_texts(sh, Path::new(field("manifest_path")?))? {
            crates_by_text.entry(text).or_default().push(name.clone());
        }
    }

    for (text, crates) in crates_by_text {
        writeln!(page, "\n{}\n{}\n\n{text}", "=".repeat(80), crates.join("\n"))?;
    }
    Ok(sh.write_file(folder.join("THIRD-PARTY-LICENSES"), page)?)
}

/// The dependencies of a package without those that only its build needs, each as `NAME vVERSION`.
fn linked_crates(sh: &Shell, package: &str) -> Result<BTreeSet<String>> {
    let options = ["--edges", "normal,no-proc-macro", "--prefix", "none"];
    let tree = cmd!(sh, "cargo tree --locked --package {package} {options...}").read()?;

    // Only repeated lines of a crate are marked with `(*)`, so its first line already has the right form.
    Ok(tree.lines().map(str::to_owned).collect())
}

/// The licences beside a crate's manifest, and in its subdirectories, where a bundled C library keeps its own.
fn license_texts(sh: &Shell, manifest: &Path) -> Result<Vec<String>> {
    let folder = manifest.parent().context("a manifest is in a directory")?;
    let mut paths = Vec::new();
    for path in sh.read_dir(folder)? {
        if path.is_dir() {
            paths.extend(sh.read_dir(path)?);
        } else {
            paths.push(path);
        }
    }

    let mut texts = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        if path.is_file() && LICENSE_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) {
            texts.push(String::from_utf8_lossy(&sh.read_binary_file(path)?).trim().to_owned());
        }
    }
    Ok(texts)
}
