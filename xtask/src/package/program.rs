//! The binary, static on Linux, and its archive `agencysh-VERSION-ARCH-SYSTEM.tar.gz`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use xshell::cmd;

use super::{Packager, licenses};
use crate::workspace;

/// Each shell, with the place of its completions below `share`.
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "bash-completion/completions/agencysh"),
    ("zsh", "zsh/site-functions/_agencysh"),
    ("fish", "fish/vendor_completions.d/agencysh.fish"),
];

/// Where distributions keep the licence of glibc: Debian and Ubuntu, Fedora and RHEL, Arch.
const GLIBC_LICENSES: [&str; 3] = [
    "/usr/share/common-licenses/LGPL-2.1",
    "/usr/share/licenses/glibc/COPYING.LIB",
    "/usr/share/licenses/spdx/LGPL-2.1-or-later.txt",
];

/// By default, the crate `getrandom` looks for its function with `dlsym`, finds none in a static program, and then
/// needs `/dev/urandom`.
const STATIC_FLAGS: &str = r#"-C target-feature=+crt-static --cfg getrandom_backend="linux_getrandom""#;

/// The commands that test the binary, each with its script.
const TESTS: [(&str, &str); 2] = [
    ("run", "scripts/tour.rhai"),
    ("test", "xtask/package/failover_test.rhai"),
];

/// Builds the binary, and returns its path.
fn build(packager: &Packager) -> Result<PathBuf> {
    let sh = packager.sh;
    let platform = packager.platform;
    let profile = packager.profile;
    if !platform.is_linux() {
        return workspace::build_program(sh, profile);
    }

    let triple = platform.linux_triple();
    let compiler = platform.compiler();

    // Cargo relinks whenever a flag changes, so this path has to be the same in every run.
    let objects = sh.create_dir(workspace::target_dir().join("static"))?;
    let object = objects.join(format!("name_services-{triple}.o"));
    cmd!(sh, "{compiler} -O2 -fPIC -c xtask/package/name_services.c -o {object}").run()?;

    // With `--target`, the flags do not apply to build scripts and macros, which cannot be static.
    let flags = format!("{} {STATIC_FLAGS}", sh.var("RUSTFLAGS").unwrap_or_default());
    let linker = format!("target.{triple}.linker='{compiler}'");
    cmd!(
        sh,
        "cargo rustc --locked --profile {profile} --package agencysh --bin agencysh"
    )
    .args(["--target", &triple, "--config", &linker, "--", "-C"])
    .arg(format!("link-arg={}", object.display()))
    .env("RUSTFLAGS", flags)
    .run()?;

    let built = workspace::target_dir().join(triple);
    Ok(built.join(workspace::profile_name(profile)).join("agencysh"))
}

/// Collects the files of the archive in `root`, which is laid out like `/usr`.
fn stage(packager: &Packager, built: &Path, root: &Path) -> Result<()> {
    let sh = packager.sh;
    let program = sh.create_dir(root.join("bin"))?.join("agencysh");
    cmd!(sh, "install -m 755 {built} {program}").run()?;

    let share = root.join("share");
    let manual = share.join("man/man1/agencysh.1");
    sh.write_file(&manual, packager.on_target(&program).arg("man").output()?.stdout)?;
    packager.gzip(&manual)?;

    for (shell, path) in COMPLETIONS {
        let completions = packager.on_target(&program).args(["completions", shell]).output()?;
        sh.write_file(share.join(path), completions.stdout)?;
    }

    let documents = sh.create_dir(share.join("doc/agencysh"))?;
    cmd!(sh, "cp README.md LICENSE docs/CHANGELOG.md {documents}").run()?;
    licenses::write(sh, "agencysh", &documents)?;
    if packager.platform.is_linux() {
        write_glibc_notice(packager, &documents)?;
    }
    Ok(())
}

/// The LGPL demands a notice and its own text with each copy of a program that contains the library.
fn write_glibc_notice(packager: &Packager, documents: &Path) -> Result<()> {
    let sh = packager.sh;
    let compiler = packager.platform.compiler();
    let numbers = cmd!(sh, "{compiler} -E -P -include features.h -")
        .stdin("__GLIBC__ __GLIBC_MINOR__")
        .read()?;
    let version = numbers.split_whitespace().collect::<Vec<_>>().join(".");

    let notice = format!(
        "\
This program is linked statically with the GNU C Library {version}, copyright Free Software Foundation, Inc. and others.
The library and its use are covered by the GNU Lesser General Public License, version 2.1 or later: see LICENSE.glibc.

To link the program with another version of the library, run `cargo xtask package program` in the source code of
agencysh, on a system that has that version.
"
    );
    sh.write_file(documents.join("NOTICE"), notice)?;

    let license = GLIBC_LICENSES.into_iter().find(|path| sh.path_exists(path));
    let license = license.with_context(|| format!("the licence of glibc is in none of {GLIBC_LICENSES:?}"))?;
    Ok(sh.copy_file(license, documents.join("LICENSE.glibc"))?)
}

/// Packs and tests a binary, which is built first unless one is given.
pub(super) fn package(packager: &Packager, built: Option<PathBuf>) -> Result<()> {
    let built = match built {
        Some(program) => program,
        None => build(packager)?,
    };
    let root = packager.staging_folder("agencysh");
    stage(packager, &built, &root)?;

    let archive = packager.archive(&root)?;
    let program = packager.unpack(&archive, "program")?.join("bin/agencysh");

    if packager.platform.is_linux() {
        return test_in_empty_root(packager, &program);
    }
    for (command, script) in TESTS {
        packager.on_target(&program).args([command, script]).run()?;
    }
    Ok(())
}

/// Runs the tests without libraries, a shell, `/etc`, `/proc` or `/dev`. The tour needs `/tmp` for its dump.
fn test_in_empty_root(packager: &Packager, program: &Path) -> Result<()> {
    let sh = packager.sh;
    let root = sh.create_dir(packager.work.join("empty"))?;
    sh.copy_file(program, &root)?;

    for (command, script) in TESTS {
        sh.copy_file(script, &root)?;
        let name = Path::new(script).file_name().context("a script has a name")?;
        let mut sandbox = cmd!(
            sh,
            "bwrap --unshare-all --die-with-parent --clearenv --bind {root} / --tmpfs /tmp --chdir /"
        );
        if let Some(qemu) = packager.platform.qemu() {
            sandbox = sandbox.arg("--ro-bind").arg(qemu).args(["/qemu", "/qemu"]);
        }
        sandbox.args(["/agencysh", command]).arg(name).run()?;
    }
    Ok(())
}
