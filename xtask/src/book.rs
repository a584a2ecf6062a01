//! `cargo xtask book`: builds the book from `docs/`.

use anyhow::{Context, Result};
use xshell::cmd;

use crate::workspace;

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    cmd!(sh, "mdbook --version")
        .read()
        .context("mdBook 0.5 is needed (install it with `cargo install mdbook --locked`)")?;

    let output = workspace::target_dir().join("book");
    cmd!(sh, "mdbook build docs --dest-dir {output}").run()?;

    println!("{}", output.join("index.html").display());
    Ok(())
}
