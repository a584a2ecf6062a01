//! `cargo xtask book`: generates the reference pages, and builds the book from `docs/`.

use anyhow::{Context, Result};
use xshell::cmd;

use crate::workspace;

pub(crate) fn run() -> Result<()> {
    let sh = workspace::shell()?;
    cmd!(sh, "mdbook --version")
        .read()
        .context("mdBook 0.5 is needed (install it with `cargo install mdbook --locked`)")?;

    // The pages of `js` and of arangosh's modules are not committed.
    let agencysh = workspace::build_program(&sh, "dev")?;
    cmd!(sh, "{agencysh} doc --markdown docs/reference").run()?;

    let output = workspace::target_dir().join("book");
    cmd!(sh, "mdbook build docs --dest-dir {output}").run()?;

    println!("{}", output.join("index.html").display());
    Ok(())
}
