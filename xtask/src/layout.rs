//! The rules that keep the host apart from its optional parts, as `docs/ARCHITECTURE.md` draws them.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use xshell::Shell;

use crate::workspace::{self, Package};

/// The optional parts: each is a directory in `crates`, and a module of `src/parts`.
const PARTS: [&str; 5] = ["editor", "emulation", "javascript", "operator", "testing"];

/// The parts whose crates may depend on those of another.
const PARTS_USED_BY_PARTS: [(&str, &str); 2] = [("testing", "javascript"), ("testing", "operator")];

/// The files that may test for the feature of a part: the switches, and the two lists of what the library exports.
const FILES_WITH_SWITCHES: [&str; 3] = ["src/parts/mod.rs", "src/lib.rs", "src/unstable.rs"];

/// How a script uses the library of a part.
const USES_OF_PARTS: [&str; 3] = ["js::", "doctor::", "arangosh/"];

/// Where a package is in the repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layer {
    Core,
    Stdlib,
    Part(&'static str),
    /// What only our tests use.
    Dev,
    /// The root package, the bindings and these tools.
    Top,
}

impl Layer {
    /// Returns the layer of a package by a path in it.
    pub(crate) fn of(path: &Path) -> Result<Self> {
        let path = path.strip_prefix(workspace::root())?;
        if path.starts_with("stdlib") {
            return Ok(Self::Stdlib);
        }
        let Ok(below) = path.strip_prefix("crates") else {
            return Ok(Self::Top);
        };

        if below.starts_with("core") {
            Ok(Self::Core)
        } else if below.starts_with("dev") {
            Ok(Self::Dev)
        } else if let Some(part) = PARTS.into_iter().find(|part| below.starts_with(part)) {
            Ok(Self::Part(part))
        } else {
            bail!(
                "{} belongs to no part: move it to one, or list its part in xtask/src/layout.rs",
                path.display()
            )
        }
    }

    /// Returns whether every build has it.
    pub(crate) fn is_always_built(self) -> bool {
        matches!(self, Self::Core | Self::Stdlib)
    }

    /// Returns whether its code, apart from its tests, may depend on a crate of another layer.
    fn may_use(self, other: Self) -> bool {
        match (self, other) {
            (Self::Dev, _) | (_, Self::Core) => true,
            (Self::Top, other) => other != Self::Dev,
            (Self::Part(own), Self::Part(other)) => own == other || PARTS_USED_BY_PARTS.contains(&(own, other)),
            _ => false,
        }
    }
}

/// Checks the manifests of all packages, the Rust files in `src`, and the scripts in `stdlib`.
pub(crate) fn check(sh: &Shell, packages: &[Package]) -> Result<()> {
    let mut crates_of_parts = Vec::new();
    for package in packages {
        check_package(package)?;
        if let Layer::Part(_) = Layer::of(&package.manifest_path)? {
            crates_of_parts.push(package.name.replace('-', "_"));
        }
    }

    let mut scripts = Vec::new();
    for file in workspace::files(sh)? {
        let extension = file.extension().unwrap_or_default();
        if file.starts_with("src") && extension == "rs" {
            check_source(&file, &sh.read_file(&file)?, &crates_of_parts)?;
        } else if file.starts_with("stdlib") && extension == "rhai" {
            let code = without_comments(&sh.read_file(&file)?);
            scripts.push((file, code));
        }
    }
    check_stdlib(&scripts)
}

/// Checks the features and the dependencies of a package, whichever of them a build enables.
fn check_package(package: &Package) -> Result<()> {
    let name = &package.name;
    let layer = Layer::of(&package.manifest_path)?;
    ensure!(
        !layer.is_always_built() || package.features.is_empty(),
        "{name} has a feature: supply what is optional from above, as a library"
    );

    for dependency in &package.dependencies {
        let Some(path) = &dependency.path else { continue };
        let other = &dependency.name;
        if layer.may_use(Layer::of(path)?) {
            continue;
        }

        ensure!(
            dependency.kind.as_deref() == Some("dev"),
            "{name} depends on {other}: move the code that it needs to crates/core, or supply it from above"
        );
        // A dependency without a version is left out of a published crate.
        ensure!(
            dependency.req == "*",
            "the tests of {name} need a version of {other}: depend on it by path only"
        );
    }
    Ok(())
}

/// Checks that only `src/parts` names the crates of parts, and that only its `mod.rs` has their switches.
fn check_source(file: &Path, text: &str, crates_of_parts: &[String]) -> Result<()> {
    let name = file.display();
    let code = without_comments(text);

    if !file.starts_with("src/parts") {
        let mut words = code.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        if let Some(found) = words.find(|word| crates_of_parts.iter().any(|name| name == word)) {
            bail!("{name} names the crate {found}: add what it needs to the part's module in src/parts");
        }
    }

    // The program is no part, and has them all.
    let has_switch = code.replace(r#"feature = "cli""#, "").contains("feature = ");
    ensure!(
        !has_switch || FILES_WITH_SWITCHES.iter().any(|allowed| file == Path::new(allowed)),
        "{name} tests for the feature of a part: move that switch to src/parts/mod.rs"
    );
    Ok(())
}

/// Checks that `stdlib` has only the agency manager, `db` and what they import, and that none of it needs a part.
fn check_stdlib(scripts: &[(PathBuf, String)]) -> Result<()> {
    for (file, code) in scripts {
        let name = file.display();
        if let Some(found) = USES_OF_PARTS.into_iter().find(|usage| code.contains(usage)) {
            bail!("{name} uses `{found}`, which a build without features lacks");
        }

        let module = file.strip_prefix("stdlib")?.with_extension("");
        let import = format!("import \"<stdlib>/{}\"", module.display());
        let is_imported = scripts.iter().any(|(_, code)| code.contains(&import));
        ensure!(
            module.starts_with("agency") || module.starts_with("db") || is_imported,
            "neither the agency manager nor db needs {name}: move it beside its user"
        );
    }
    Ok(())
}

/// Removes the lines that have only a comment, in Rust or in Rhai.
fn without_comments(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    lines.filter(|line| !line.trim_start().starts_with("//")).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn package(folder: &str, features: Value, dependencies: Value) -> Package {
        let manifest = workspace::root().join(folder).join("Cargo.toml");
        let package = json!({
            "name": folder, "version": "0.1.0", "manifest_path": manifest,
            "features": features, "dependencies": dependencies,
        });
        serde_json::from_value(package).unwrap()
    }

    #[test]
    fn only_tests_depend_upwards() {
        for (from, to, kind, req, is_allowed) in [
            ("core/cluster", "core/os", None, "=0.1.0", true),
            ("core/cluster", "emulation/emulator", None, "*", false),
            ("core/cluster", "emulation/emulator", Some("build"), "*", false),
            ("core/cluster", "emulation/emulator", Some("dev"), "*", true),
            ("core/cluster", "emulation/emulator", Some("dev"), "=0.1.0", false),
            ("core/natives", "operator/doctor", None, "=0.1.0", false),
            ("core/natives", "editor/lint", None, "=0.1.0", false),
            ("core/runtime", "stdlib", None, "=0.1.0", false),
            ("core/runtime", "stdlib", Some("dev"), "*", true),
            ("stdlib", "core/runtime", None, "=0.1.0", true),
            ("stdlib", "javascript/js", None, "=0.1.0", false),
            ("operator/doctor", "emulation/emulator", None, "=0.1.0", false),
            ("operator/ui", "operator/doctor", None, "=0.1.0", true),
            ("testing", "javascript/js", None, "=0.1.0", true),
            ("javascript/js", "testing", None, "=0.1.0", false),
            ("testing", "dev/test-support", None, "*", false),
            ("dev/test-support", "stdlib", None, "=0.1.0", true),
            ("tools/new", "core/os", None, "=0.1.0", false),
        ] {
            let folder = |name: &str| format!("crates/{name}").replace("crates/stdlib", "stdlib");
            let path = workspace::root().join(folder(to));
            let dependencies = json!([{ "name": to, "path": path, "kind": kind, "req": req }]);

            let result = check_package(&package(&folder(from), json!({}), dependencies));
            assert_eq!(result.is_ok(), is_allowed, "{from} on {to}: {result:?}");
        }
    }

    #[test]
    fn what_is_always_built_has_no_features() {
        for (folder, is_allowed) in [
            ("crates/core/natives", false),
            ("stdlib", false),
            ("crates/testing", true),
        ] {
            let result = check_package(&package(folder, json!({ "extra": [] }), json!([])));
            assert_eq!(result.is_ok(), is_allowed, "{folder}");
        }
    }

    #[test]
    fn only_src_parts_knows_the_crates_and_the_features_of_parts() {
        for (file, text, is_allowed) in [
            ("src/host/run.rs", "use agencysh_lint::Linter;", false),
            ("src/cli/mod.rs", "use agencysh_lint as lint;", false),
            ("src/host/run.rs", "// see agencysh_lint", true),
            ("src/parts/editor/mod.rs", "use agencysh_lint::Linter;", true),
            ("src/host/run.rs", r#"#[cfg(feature = "lint")]"#, false),
            ("src/parts/testing/mod.rs", r#"cfg!(feature = "emulator")"#, false),
            ("src/host/run.rs", r#"#[cfg(feature = "cli")]"#, true),
            ("src/parts/mod.rs", r#"#[cfg(feature = "lint")]"#, true),
        ] {
            let result = check_source(Path::new(file), text, &["agencysh_lint".to_owned()]);
            assert_eq!(result.is_ok(), is_allowed, "{file}: {text}");
        }
    }

    #[test]
    fn stdlib_has_only_what_the_manager_and_db_need() {
        let manager = ("stdlib/agency/jobs.rhai", r#"import "<stdlib>/paths" as paths;"#);
        for (script, is_allowed) in [
            (("stdlib/paths.rhai", ""), true),
            (("stdlib/db.rhai", ""), true),
            (("stdlib/display.rhai", ""), false),
            (("stdlib/db/support.rhai", "js::plain(value)"), false),
            (("stdlib/db.rhai", r#"import "arangosh/db" as db;"#), false),
        ] {
            let scripts = [manager, script].map(|(file, code)| (file.into(), code.to_owned()));
            assert_eq!(check_stdlib(&scripts).is_ok(), is_allowed, "{script:?}");
        }
    }
}
