//! The package for Debian and Ubuntu, `agencysh_VERSION_ARCH.deb`. Its binary is static, so it depends on nothing.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::cmd;

use super::{Packager, program};
use crate::workspace::{self, VERSION};

pub(super) fn package(packager: &Packager) -> Result<()> {
    test(packager, &build(packager)?)
}

fn build(packager: &Packager) -> Result<PathBuf> {
    let sh = packager.sh;
    let root = packager.work.join("deb");
    let usr = root.join("usr");
    workspace::copy_contents(sh, program::staged_files(packager), &usr)?;

    // Debian has its own places for these two
    let share = usr.join("share");
    fs::rename(share.join("doc/agencysh/LICENSE"), share.join("doc/agencysh/copyright"))?;
    fs::rename(share.join("zsh/site-functions"), share.join("zsh/vendor-completions"))?;

    let architecture = packager.platform.package_architecture;
    let usage = cmd!(sh, "du -sk --apparent-size {usr}").read()?;
    let kilobytes = usage.split_whitespace().next().context("du printed nothing")?;
    let control = format!(
        "\
Package: agencysh
Version: {VERSION}
Architecture: {architecture}
Maintainer: the agencysh authors <agencysh@localhost>
Section: database
Priority: optional
Installed-Size: {kilobytes}
Description: scripting host for ArangoDB's agency
 Runs Rhai scripts against the agency of an ArangoDB cluster, or against an
 emulated cluster of its own; takes, reads and diagnoses dumps of an agency.
"
    );
    sh.write_file(root.join("DEBIAN/control"), control)?;
    packager.reset_modes(&root)?;

    // gzip, as Ubuntu's default is zstd, which Debian reads only since version 12
    let package = packager.output.join(format!("agencysh_{VERSION}_{architecture}.deb"));
    cmd!(sh, "dpkg-deb --root-owner-group -Zgzip -z6 --build {root} {package}")
        .env("SOURCE_DATE_EPOCH", &packager.timestamp)
        .ignore_stdout()
        .run()?;
    Ok(package)
}

fn test(packager: &Packager, package: &Path) -> Result<()> {
    let root = packager.work.join("debian");
    cmd!(packager.sh, "dpkg-deb --extract {package} {root}").run()?;

    let program = packager.in_root(&root, &["--chdir", "/"], "/usr/bin/agencysh");
    Ok(program.arg("--version").run()?)
}
