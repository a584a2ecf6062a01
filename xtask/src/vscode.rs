//! `cargo xtask vscode`: packs the extension for Visual Studio Code.

use std::path::PathBuf;

use anyhow::Result;
use xshell::cmd;

use crate::workspace::{self, VERSION};

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The directory for agencysh-VERSION.vsix [default: target/packages]
    #[arg(value_name = "DIR", value_parser = workspace::parse_path)]
    output: Option<PathBuf>,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    let output = sh.create_dir(options.output.clone().unwrap_or_else(workspace::packages_dir))?;

    // Work in a copy, so that npm leaves nothing in the checkout.
    let work = sh.create_temp_dir()?;
    workspace::copy_contents(&sh, "crates/editor/vscode", work.path())?;
    sh.copy_file("LICENSE", work.path())?;
    sh.change_dir(work.path());

    cmd!(
        sh,
        "npm install --no-fund --no-audit --no-package-lock --loglevel=error"
    )
    .run()?;
    cmd!(sh, "npm run --silent build").run()?;
    cmd!(sh, "npx vsce package {VERSION} --out {output}/agencysh-{VERSION}.vsix")
        .args([
            "--no-git-tag-version",
            "--no-update-package-json",
            "--no-dependencies",
            "--allow-missing-repository",
        ])
        .run()?;
    Ok(())
}
