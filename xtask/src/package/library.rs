//! The C library, `agencysh-c-VERSION-ARCH-linux.tar.gz`: header, shared and static library, pkg-config file.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::cmd;

use super::{Packager, licenses};
use crate::workspace::{self, VERSION};

pub(super) fn package(packager: &Packager) -> Result<()> {
    let folder = stage(packager)?;
    let archive = packager.archive(&folder)?;
    test(packager, &archive)
}

/// Builds the C library, and returns a directory with the files of its package.
fn stage(packager: &Packager) -> Result<PathBuf> {
    let sh = packager.sh;
    let profile = packager.profile;
    let built = workspace::profile_dir(profile);
    let root = packager.staging_folder("agencysh-c");
    let lib = root.join("lib");
    let build = ["rustc", "--locked", "--profile", profile, "--package", "agencysh-c"];

    let soname = concat!("libagencysh.so.", env!("CARGO_PKG_VERSION_MAJOR"));
    let file_name = format!("libagencysh.so.{VERSION}");
    cmd!(
        sh,
        "cargo {build...} --crate-type cdylib -- -C link-arg=-Wl,-soname,{soname}"
    )
    .run()?;
    cmd!(sh, "install -D {built}/libagencysh.so {lib}/{file_name}").run()?;
    symlink(file_name, lib.join(soname))?;
    symlink(soname, lib.join("libagencysh.so"))?;

    cmd!(sh, "cargo {build...} --crate-type staticlib").run()?;
    cmd!(sh, "install -m 644 {built}/libagencysh.a {lib}").run()?;

    let pkg_config = format!(
        "\
prefix=${{pcfiledir}}/../..
Name: agencysh
Description: Rhai scripts against ArangoDB's agency
Version: {VERSION}
Cflags: -I${{prefix}}/include
Libs: -L${{prefix}}/lib -lagencysh
Libs.private: -lgcc_s -lutil -lrt -lpthread -lm -ldl
"
    );
    sh.write_file(lib.join("pkgconfig/agencysh.pc"), pkg_config)?;
    cmd!(
        sh,
        "install -D -m 644 bindings/c/include/agencysh.h {root}/include/agencysh.h"
    )
    .run()?;
    cmd!(sh, "cp bindings/c/README.md LICENSE {root}").run()?;
    licenses::write(sh, "agencysh-c", &root)?;
    Ok(root)
}

fn test(packager: &Packager, archive: &Path) -> Result<()> {
    let lib = packager.unpack(archive, "library")?.join("lib");
    let flags = packager
        .isolated("pkg-config")
        .env("PKG_CONFIG_PATH", lib.join("pkgconfig"))
        .args(["--cflags", "--libs", "agencysh"])
        .read()?;

    let program = packager.work.join("first");
    packager
        .isolated("cc")
        .args(["xtask/package/first.c", "-o"])
        .arg(&program)
        .args(flags.split_whitespace())
        .run()?;
    Ok(packager.isolated(program).env("LD_LIBRARY_PATH", lib).run()?)
}
