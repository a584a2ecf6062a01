//! The rules that keep the host apart from its optional parts, as `docs/ARCHITECTURE.md` draws them.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail, ensure};
use xshell::Shell;

use crate::layers;
use crate::workspace::{self, Package};

/// The optional parts: each is a directory in `crates`, and a module of `src/parts`.
const PARTS: [&str; 5] = ["editor", "emulation", "javascript", "operator", "testing"];

/// Pairs of parts: the crates and the module of the first may use the second.
const PARTS_USED_BY_PARTS: [(&str, &str); 2] = [("testing", "javascript"), ("testing", "operator")];

/// Further pairs, in which only the module of the first in `src/parts` may use the second.
const PARTS_USED_BY_MODULES: [(&str, &str); 4] = [
    ("editor", "testing"),
    ("javascript", "editor"),
    ("javascript", "testing"),
    ("testing", "editor"),
];

/// The files that may test for the feature of a part: the switches, and the two lists of what the library exports.
const FILES_WITH_SWITCHES: [&str; 3] = ["src/parts/mod.rs", "src/lib.rs", "src/unstable.rs"];

/// The namespaces of the parts, as a script uses them.
const NAMESPACES_OF_PARTS: [&str; 2] = ["js::", "doctor::"];

/// Begins the full name of an embedded module.
const SOURCE_PREFIX: &str = "<stdlib>/";

/// Where a package is in the repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Layer {
    Core,
    Stdlib,
    Part(&'static str),
    /// Test support, which is not published.
    Dev,
    /// The root package, the bindings and these tools.
    Top,
}

impl Layer {
    /// Returns the layer of a package by a path in it.
    pub(crate) fn of(path: &Path) -> Result<Self> {
        let path = path.strip_prefix(workspace::root())?;
        let is_root = path == Path::new("") || path == Path::new("Cargo.toml");
        let is_in_crates = |name: &str| path.starts_with(Path::new("crates").join(name));

        if is_root || path.starts_with("bindings") || path.starts_with("xtask") {
            Ok(Self::Top)
        } else if path.starts_with("stdlib") {
            Ok(Self::Stdlib)
        } else if is_in_crates("core") {
            Ok(Self::Core)
        } else if is_in_crates("dev") {
            Ok(Self::Dev)
        } else if let Some(part) = PARTS.into_iter().find(|part| is_in_crates(part)) {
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
        if let Layer::Part(part) = Layer::of(&package.manifest_path)? {
            crates_of_parts.push((package.name.replace('-', "_"), part));
        }
    }

    let mut sources = Vec::new();
    let mut scripts = Vec::new();
    for file in workspace::files(sh)? {
        let extension = file.extension().unwrap_or_default();
        if file.starts_with("src") && extension == "rs" {
            let text = sh.read_file(&file)?;
            check_source(&file, &text, &crates_of_parts)?;
            sources.push((file, text));
        } else if file.starts_with("stdlib") && extension == "rhai" {
            let code = without_comments(&sh.read_file(&file)?);
            scripts.push((file, code));
        }
    }
    layers::check(&sources)?;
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

/// Checks which parts a Rust file in `src` names, and that it has no switch for one. `crates_of_parts` has the name of
/// each crate with that of its part.
fn check_source(file: &Path, text: &str, crates_of_parts: &[(String, &str)]) -> Result<()> {
    let name = file.display();
    let code = without_comments(text);

    let mut used = Vec::new();
    for word in code.split(|letter: char| !letter.is_alphanumeric() && letter != '_') {
        if let Some((_, part)) = crates_of_parts.iter().find(|(name, _)| name == word) {
            ensure!(
                file.starts_with("src/parts"),
                "{name} names the crate {word}: add what it needs to src/parts/{part}"
            );
            used.push(*part);
        }
    }

    if let Some(own) = part_of_module(file)? {
        used.extend(PARTS.into_iter().filter(|part| has_path_through(&code, part)));
        let allowed = [&PARTS_USED_BY_PARTS[..], &PARTS_USED_BY_MODULES].concat();
        for other in used {
            ensure!(
                own == other || allowed.contains(&(own, other)),
                "{name} uses the part {other}, which docs/ARCHITECTURE.md does not allow"
            );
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

/// Returns the part whose directory in `src/parts` has a file; `None` if the file is in no such directory.
fn part_of_module(file: &Path) -> Result<Option<&'static str>> {
    let directory = file.parent().and_then(|parent| parent.strip_prefix("src/parts").ok());
    let Some(name) = directory.and_then(|directory| directory.iter().next()) else {
        return Ok(None);
    };
    match PARTS.into_iter().find(|part| name == *part) {
        Some(part) => Ok(Some(part)),
        None => bail!(
            "{} belongs to no part: list its part in xtask/src/layout.rs",
            file.display()
        ),
    }
}

/// Returns whether Rust code has a path that leads through a module of its own crate, such as `super::testing::api`.
fn has_path_through(code: &str, module: &str) -> bool {
    let words = code.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    let mut paths = words.filter(|word| word.contains("::") && !word.starts_with("agencysh_"));
    paths.any(|path| path.split("::").any(|segment| segment == module))
}

/// Checks that `stdlib` has only the agency manager, `db` and what they import, and that none of it needs a part.
fn check_stdlib(scripts: &[(PathBuf, String)]) -> Result<()> {
    for (file, code) in scripts {
        let name = file.display();
        if let Some(found) = NAMESPACES_OF_PARTS.into_iter().find(|usage| code.contains(usage)) {
            bail!("{name} uses `{found}`, which a build without features lacks");
        }

        for path in imports(code) {
            let Some(module) = path.strip_prefix(SOURCE_PREFIX) else {
                bail!("{name} imports '{path}': write \"{SOURCE_PREFIX}NAME\", or no import for built-in functions");
            };
            let imported = format!("stdlib/{module}.rhai");
            ensure!(
                scripts.iter().any(|(file, _)| file == Path::new(&imported)),
                "{name} imports '{path}', but there is no file {imported}"
            );
        }

        let module = file.strip_prefix("stdlib")?.with_extension("");
        let own_path = format!("{SOURCE_PREFIX}{}", module.display());
        let mut all_imports = scripts.iter().flat_map(|(_, code)| imports(code));
        let is_imported = all_imports.any(|path| path == own_path);
        ensure!(
            module.starts_with("agency") || module.starts_with("db") || is_imported,
            "neither the agency manager nor db needs {name}: move it beside its user"
        );
    }
    Ok(())
}

/// Returns the paths that a script imports.
fn imports(code: &str) -> impl Iterator<Item = &str> {
    let after_keywords = code.split("import \"").skip(1);
    after_keywords.filter_map(|rest| rest.split('"').next())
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
            ("src/parts/mod.rs", "use agencysh_lint::advise;", true),
            ("src/parts/testing/hosts.rs", "use agencysh_lint::Linter;", true),
            ("src/parts/operator/ui.rs", "use agencysh_lint::Linter;", false),
            ("src/parts/operator/ui.rs", "use crate::parts::testing::project;", false),
            ("src/parts/operator/mod.rs", "use super::testing;", false),
            (
                "src/parts/operator/ui.rs",
                "use crate::parts::{self, testing::api};",
                false,
            ),
            ("src/parts/operator/ui.rs", "use agencysh_natives::testing::test;", true),
            ("src/parts/metrics/mod.rs", "", false),
            ("src/host/run.rs", r#"#[cfg(feature = "lint")]"#, false),
            ("src/parts/testing/mod.rs", r#"cfg!(feature = "emulator")"#, false),
            ("src/host/run.rs", r#"#[cfg(feature = "cli")]"#, true),
            ("src/parts/mod.rs", r#"#[cfg(feature = "lint")]"#, true),
        ] {
            let result = check_source(Path::new(file), text, &[("agencysh_lint".to_owned(), "editor")]);
            assert_eq!(result.is_ok(), is_allowed, "{file}: {text}");
        }
    }

    #[test]
    fn stdlib_has_only_what_the_manager_and_db_need() {
        let manager = ("stdlib/agency/jobs.rhai", r#"import "<stdlib>/paths" as paths;"#);
        let paths = ("stdlib/paths.rhai", "");
        for (script, is_allowed) in [
            (("stdlib/db.rhai", ""), true),
            (("stdlib/display.rhai", ""), false),
            (("stdlib/db.rhai", r#"import "<stdlib>/output" as output;"#), false),
            (("stdlib/db/support.rhai", "js::plain(value)"), false),
            (("stdlib/db.rhai", r#"import "arangosh/db" as db;"#), false),
        ] {
            let scripts = [manager, paths, script].map(|(file, code)| (file.into(), code.to_owned()));
            assert_eq!(check_stdlib(&scripts).is_ok(), is_allowed, "{script:?}");
        }
    }
}
