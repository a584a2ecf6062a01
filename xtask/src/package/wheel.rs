//! The Python package: the source package `agencysh-VERSION.tar.gz`, and the wheel `agencysh-VERSION-….whl`. Its
//! extension module contains agencysh's command line.
//!
//! The wheel is built from the source package, as pip does on a system that no wheel fits. That tests the source
//! package without a second build.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::cmd;

use super::{Packager, licenses};
use crate::python::VirtualEnvironment;
use crate::workspace;

/// The standard name of manylinux2014: glibc 2.17, the oldest that Rust supports.
const MANYLINUX: &str = "manylinux_2_17";

const TEST_PYTHON: &str = r#"import agencysh
with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
    print("Plan/Version is", shell.agency.get("Plan/Version"))"#;

pub(super) fn package(packager: &Packager, python: &Path) -> Result<()> {
    // Not a temporary directory, because Cargo rebuilds everything when the path of the linker changes.
    let folder = workspace::target_dir().join("wheel-tools");
    let tools = VirtualEnvironment::open(packager.sh, python, &folder)?;
    let install = ["install", "--requirement", "xtask/package/requirements.txt"];
    tools.pip(packager.sh).args(install).run()?;

    let source = pack_source(packager, &tools)?;
    let wheel = build(packager, &tools, &source)?;
    check(packager, &tools, &source, &wheel)?;
    test(packager, python, &wheel)?;

    packager.sh.copy_file(source, &packager.output)?;
    Ok(packager.sh.copy_file(wheel, &packager.output)?)
}

fn pack_source(packager: &Packager, tools: &VirtualEnvironment) -> Result<PathBuf> {
    let sh = packager.sh;
    let maturin = tools.program("maturin");
    let folder = packager.work.join("sdist");
    cmd!(
        sh,
        "{maturin} sdist --manifest-path bindings/python/Cargo.toml --out {folder}"
    )
    .run()?;

    sh.read_dir(folder)?.pop().context("maturin wrote no source package")
}

fn build(packager: &Packager, tools: &VirtualEnvironment, source: &Path) -> Result<PathBuf> {
    let sh = packager.sh;
    let unpacked = packager.unpack(source, "source")?;
    // Unlike the source package, the wheel contains the code of the dependencies.
    licenses::write(sh, "agencysh-python", &unpacked)?;

    let profile = packager.profile;
    let maturin = tools.program("maturin");
    let folder = packager.work.join("wheels");
    let _directory = sh.push_dir(unpacked);
    let mut build = cmd!(sh, "{maturin} build --profile {profile} --out {folder}");

    // Zig links against the symbols of an old glibc, whichever this machine has
    if packager.platform.is_linux() {
        build = build
            .args(["--zig", "--compatibility", MANYLINUX])
            .env("CARGO_ZIGBUILD_PYTHON_PATH", tools.python());
    }
    build.run()?;

    sh.read_dir(folder)?.pop().context("maturin wrote no wheel")
}

/// Checks the requirements of PyPI.
fn check(packager: &Packager, tools: &VirtualEnvironment, source: &Path, wheel: &Path) -> Result<()> {
    let sh = packager.sh;
    let python = tools.python();
    cmd!(sh, "{python} -m twine check --strict {source} {wheel}").run()?;
    if !packager.platform.is_linux() {
        return Ok(());
    }

    // auditwheel exits with 0 whatever it finds, so its report has to be parsed.
    let report = cmd!(sh, "{python} -m auditwheel show {wheel}").read()?;
    println!("{report}");
    ensure!(
        audited_glibc(&report).is_some_and(|version| version <= (2, 17)),
        "auditwheel does not confirm {MANYLINUX}"
    );
    Ok(())
}

/// The version of glibc in the verdict of `auditwheel show`, which is its first text in quotes.
fn audited_glibc(report: &str) -> Option<(u32, u32)> {
    let tag = report.split('"').nth(1)?;
    let mut numbers = tag.strip_prefix("manylinux_")?.split('_');
    let major = numbers.next()?.parse().ok()?;
    let minor = numbers.next()?.parse().ok()?;
    Some((major, minor))
}

fn test(packager: &Packager, python: &Path, wheel: &Path) -> Result<()> {
    let environment = VirtualEnvironment::open(packager.sh, python, &packager.work.join("wheel"))?;
    let pip = environment.pip(packager.sh);
    pip.args(["install", "--no-index"]).arg(wheel).run()?;

    let python = packager.isolated(environment.python());
    python.args(["-c", TEST_PYTHON]).run()?;
    let program = packager.isolated(environment.program("agencysh"));
    Ok(program.arg("--version").run()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verdict_of_auditwheel_counts_and_not_the_name_of_the_wheel() {
        let report = |tag| format!("a-manylinux_2_17_x86_64.whl is consistent with the following\ntag: \"{tag}\".");
        assert_eq!(audited_glibc(&report("manylinux_2_34_x86_64")), Some((2, 34)));
        assert_eq!(audited_glibc(&report("linux_x86_64")), None);
    }
}
