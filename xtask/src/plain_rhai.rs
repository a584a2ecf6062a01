//! `plain-rhai FILE` runs a script in a plain `rhai::Engine`: the baseline of `cargo xtask bench overhead`.
//!
//! It has the allocator of agencysh and the same features of Rhai, so any difference in time is the cost of the host.

use std::path::PathBuf;

use anyhow::{Context, Result};
use rhai::Engine;
use rhai::module_resolvers::FileModuleResolver;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> Result<()> {
    let script = PathBuf::from(std::env::args_os().nth(1).context("usage: plain-rhai FILE")?);
    let directory = script.parent().context("the script must be a file")?;

    let mut engine = Engine::new();
    engine.set_module_resolver(FileModuleResolver::new_with_path(directory));
    Ok(engine.run_file(script)?)
}
