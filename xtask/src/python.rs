//! `cargo xtask python`: installs the package into a virtual environment, and tests it there.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xshell::{Cmd, Shell, cmd};

use crate::workspace::{self, Python};

/// The oldest versions that the plugin supports, which are those of Debian 12.
const OLDEST_PYTEST: [&str; 2] = ["pytest==7.2.1", "pluggy==1.0.0"];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The virtual environment, created if necessary [default: target/python]
    #[arg(value_name = "DIR", value_parser = workspace::parse_path)]
    environment: Option<PathBuf>,
    /// Cargo's profile; `dev` builds faster
    #[arg(long, default_value = "release")]
    profile: String,
    #[command(flatten)]
    python: Python,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    let folder = options
        .environment
        .clone()
        .unwrap_or_else(|| workspace::target_dir().join("python"));
    let environment = VirtualEnvironment::open(&sh, &options.python.interpreter, &folder)?;
    environment
        .pip(&sh)
        .args(["install", "--requirement", "bindings/python/requirements-test.txt"])
        .run()?;

    let build_options = format!("--profile {} --features reuse-test-build", options.profile);
    environment
        .pip(&sh)
        .args(["install", "--force-reinstall", "--no-deps", "./bindings/python"])
        .env("MATURIN_PEP517_ARGS", build_options)
        .run()?;
    test(&sh, &environment.python())
}

/// Runs the tests outside the source directory, so that they import the installed package.
fn test(sh: &Shell, python: &Path) -> Result<()> {
    let temporary = sh.create_temp_dir()?;
    let work = temporary.path();
    workspace::copy_contents(sh, "bindings/python/tests", &work.join("tests"))?;
    sh.copy_file("bindings/python/pyproject.toml", work)?;

    // These tables are shared with the tests in Rust.
    for (folder, table) in [
        ("tests/embedding", "verdicts.json"),
        ("tests/embedding/testing", "three_runners.json"),
        ("tests/cli/connections", "five_rules.json"),
        ("tests/cli/connections", "targets.json"),
    ] {
        sh.copy_file(Path::new(folder).join(table), sh.create_dir(work.join(folder))?)?;
    }
    workspace::copy_contents(sh, "examples/pytest_harness", &work.join("examples/pytest_harness"))?;
    // The examples of this page are tests.
    sh.copy_file("docs/guides/embedding.md", sh.create_dir(work.join("docs/guides"))?)?;

    // Some tests crash a server, whose directory is then kept.
    let leftovers = sh.create_temp_dir()?;
    let _leftovers = sh.push_env("TMPDIR", leftovers.path());

    let _directory = sh.push_dir(work);
    cmd!(sh, "{python} -m pytest -p no:cacheprovider --numprocesses 2 tests")
        // The default would be too long there for the paths of Unix sockets.
        .arg("--basetemp")
        .arg(leftovers.path().join("t"))
        .run()?;

    // The tests with a harness use every hook of the plugin.
    let oldest = work.join("oldest");
    cmd!(
        sh,
        "{python} -m pip install --quiet --target {oldest} {OLDEST_PYTEST...}"
    )
    .run()?;
    cmd!(
        sh,
        "{python} -m pytest -p no:cacheprovider --numprocesses 2 tests/plugin/test_own_servers.py"
    )
    .arg("--basetemp")
    .arg(leftovers.path().join("o"))
    .env("PYTHONPATH", oldest)
    .run()?;

    cmd!(sh, "{python} -m mypy --strict --package agencysh").run()?;
    cmd!(sh, "{python} -m mypy --strict tests/test_manager.py").run()?;
    cmd!(sh, "{python} -m mypy.stubtest agencysh").run()?;
    Ok(())
}

/// A virtual environment of Python.
pub(crate) struct VirtualEnvironment {
    folder: PathBuf,
}

impl VirtualEnvironment {
    /// Creates the environment, unless it exists.
    pub(crate) fn open(sh: &Shell, interpreter: &Path, folder: &Path) -> Result<Self> {
        let environment = Self {
            folder: folder.to_owned(),
        };
        if !environment.python().exists() {
            cmd!(sh, "{interpreter} -m venv {folder}").run()?;
        }
        Ok(environment)
    }

    /// The path of a program that a package has installed.
    pub(crate) fn program(&self, name: &str) -> PathBuf {
        self.folder.join("bin").join(name)
    }

    pub(crate) fn python(&self) -> PathBuf {
        self.program("python")
    }

    /// A pip command. The caller appends the subcommand.
    pub(crate) fn pip<'a>(&self, sh: &'a Shell) -> Cmd<'a> {
        let python = self.python();
        cmd!(sh, "{python} -m pip --quiet --disable-pip-version-check")
    }
}
