//! The checkout that the tasks work in: its directories, its version, and a shell for it.

use std::collections::BTreeMap;
use std::path::{self, Path, PathBuf};
use std::{env, io};

use anyhow::Result;
use serde::Deserialize;
use xshell::{Shell, cmd};

/// The version of all crates and packages.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The root of the repository.
///
/// It is looked up at run time, since checkouts that share a target directory also share this program.
pub(crate) fn root() -> PathBuf {
    let current = env::current_dir().expect("Cargo has started this program in an existing directory");
    let root = current
        .ancestors()
        .find(|folder| folder.join("xtask/Cargo.toml").is_file());
    root.expect("the alias `cargo xtask` exists only inside the repository")
        .to_owned()
}

/// Cargo's target directory, as an absolute path.
pub(crate) fn target_dir() -> PathBuf {
    root().join(env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()))
}

/// The directory into which Cargo writes the programs and libraries of a profile.
pub(crate) fn profile_dir(profile: &str) -> PathBuf {
    target_dir().join(profile_name(profile))
}

/// The name of a profile's directory.
pub(crate) fn profile_name(profile: &str) -> &str {
    if profile == "dev" { "debug" } else { profile }
}

/// The directory for packages, unless a task is given another one.
pub(crate) fn packages_dir() -> PathBuf {
    target_dir().join("packages")
}

/// A shell in the root of the repository.
pub(crate) fn shell() -> Result<Shell> {
    let sh = Shell::new()?;
    sh.change_dir(root());
    // maturin starts Cargo in another directory, where a relative path would point somewhere else.
    sh.set_var("CARGO_TARGET_DIR", target_dir());
    Ok(sh)
}

/// The files of the checkout that Git does not ignore, by their paths from the root.
pub(crate) fn files(sh: &Shell) -> Result<Vec<PathBuf>> {
    // Include untracked files, so that the result is the same before and after a commit.
    let list = cmd!(sh, "git ls-files -z --cached --others --exclude-standard").read()?;

    // Git also lists files whose deletion is not staged yet
    let paths = list.split_terminator('\0').map(PathBuf::from);
    Ok(paths.filter(|path| path.is_file()).collect())
}

/// A member of the workspace, as `cargo metadata` describes it.
#[derive(Deserialize)]
pub(crate) struct Package {
    pub(crate) name: String,
    pub(crate) version: String,
    /// The registries that may have the package; `None` stands for all.
    pub(crate) publish: Option<Vec<String>>,
    pub(crate) manifest_path: PathBuf,
    /// Its features, each with what it enables.
    pub(crate) features: BTreeMap<String, Vec<String>>,
    pub(crate) dependencies: Vec<Dependency>,
}

/// A dependency in a manifest, whether it is enabled or not.
#[derive(Deserialize)]
pub(crate) struct Dependency {
    pub(crate) name: String,
    /// The version requirement; `*` if there is none.
    pub(crate) req: String,
    /// `dev`, `build`, or `None` for a normal dependency.
    pub(crate) kind: Option<String>,
    /// The directory of a local package.
    pub(crate) path: Option<PathBuf>,
}

/// The members of the workspace.
pub(crate) fn packages(sh: &Shell) -> Result<Vec<Package>> {
    #[derive(Deserialize)]
    struct Metadata {
        packages: Vec<Package>,
    }

    let metadata = cmd!(sh, "cargo metadata --format-version 1 --no-deps").read()?;
    Ok(serde_json::from_str::<Metadata>(&metadata)?.packages)
}

/// Builds the `agencysh` binary, and returns its path.
pub(crate) fn build_program(sh: &Shell, profile: &str) -> Result<PathBuf> {
    cmd!(sh, "cargo build --locked --profile {profile} --package agencysh").run()?;
    Ok(profile_dir(profile).join("agencysh"))
}

/// Copies the contents of a directory into another one, which is created if necessary.
pub(crate) fn copy_contents(sh: &Shell, from: impl AsRef<Path>, to: &Path) -> Result<()> {
    let from = from.as_ref();
    sh.create_dir(to)?;
    Ok(cmd!(sh, "cp -R {from}/. {to}").quiet().run()?)
}

/// Parses an argument that is a path. The result is absolute, so it stays valid when a task changes its directory.
pub(crate) fn parse_path(argument: &str) -> io::Result<PathBuf> {
    path::absolute(argument)
}

/// Parses an argument that is a program: a path, or a name to look up in `PATH`.
pub(crate) fn parse_program(argument: &str) -> io::Result<PathBuf> {
    if argument.contains('/') {
        parse_path(argument)
    } else {
        Ok(argument.into())
    }
}

/// The option `--python` of several tasks.
#[derive(clap::Args)]
pub(crate) struct Python {
    /// The Python interpreter
    #[arg(
        long = "python",
        value_name = "PROGRAM",
        env = "AGENCYSH_PYTHON",
        default_value = "python3"
    )]
    #[arg(value_parser = parse_program)]
    pub(crate) interpreter: PathBuf,
}
