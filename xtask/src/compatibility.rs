//! `cargo xtask compatibility`: runs python-arango and arangojs from their registries against an emulated cluster.
//!
//! The checks are in `tests/compatibility`; `docs/reference/compatibility.md` has the results.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use crate::cluster::Cluster;
use crate::python::VirtualEnvironment;
use crate::workspace::{self, Python};

const PYTHON_PACKAGES: [&str; 2] = ["python-arango==8.3.7", "pytest==9.2.0"];
const ARANGOJS_PACKAGE: &str = "arangojs@10.4.0";

/// The commit of python-arango whose tests are run; its package does not contain them.
const PYTHON_ARANGO_COMMIT: &str = "ea9c3864cd7915c3c1174763d1c4e11b59f5f5fb";
const PYTHON_ARANGO_TESTS: [&str; 3] = [
    "tests/test_document.py",
    "tests/test_collection.py",
    "tests/test_cursor.py",
];

const JWT_SECRET: &str = "a secret of thirty-two characters";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The program under test
    #[arg(default_value = "agencysh", value_parser = workspace::parse_program)]
    program: PathBuf,
    /// A clone of python-arango
    #[arg(long, value_name = "URL", env = "PYTHON_ARANGO_REPOSITORY")]
    #[arg(default_value = "https://github.com/arangodb/python-arango")]
    python_arango_repository: String,
    #[command(flatten)]
    python: Python,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    let temporary = sh.create_temp_dir()?;
    let work = temporary.path();

    // Node and pytest find the drivers and the plugin only beside the checks.
    workspace::copy_contents(&sh, "tests/compatibility", work)?;
    sh.change_dir(work);
    let python = install_drivers(&sh, options, work)?.python();

    sh.write_file("secret", JWT_SECRET)?;
    let servers = [
        "--agents=1",
        "--dbservers=2",
        "--coordinators=1",
        "--jwt-secret-file=secret",
    ];
    let cluster = Cluster::start(&options.program, work, &servers)?;
    let url = cluster.coordinator_url()?;
    let (_, port) = url.rsplit_once(':').context("the coordinator's URL has no port")?;

    let checks = [
        cmd!(
            sh,
            "{python} -W ignore::DeprecationWarning python_arango.py {url} secret"
        ),
        cmd!(
            sh,
            "{python} -m pytest -p python_arango_suite -qq --tb=short -W ignore {PYTHON_ARANGO_TESTS...}"
        )
        .args(["--cluster", "--port", port])
        .args(["--password", "", "--secret", JWT_SECRET])
        .args(["--skip", "backup"]),
        cmd!(sh, "node arangojs.mjs {url}"),
    ];

    // A failure does not keep the other checks from running.
    let mut failures = Vec::new();
    for check in &checks {
        if let Err(error) = check.run() {
            failures.push(error.to_string());
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    Ok(())
}

/// Installs both drivers and the tests of python-arango into `work`, the directory of the shell.
fn install_drivers(sh: &Shell, options: &Options, work: &Path) -> Result<VirtualEnvironment> {
    let environment = VirtualEnvironment::open(sh, &options.python.interpreter, &work.join("venv"))?;
    environment.pip(sh).arg("install").args(PYTHON_PACKAGES).run()?;

    let repository = &options.python_arango_repository;
    cmd!(sh, "git clone --quiet --bare {repository} python-arango.git").run()?;
    cmd!(
        sh,
        "git -C python-arango.git archive --output {work}/tests.tar {PYTHON_ARANGO_COMMIT} tests"
    )
    .run()?;
    cmd!(sh, "tar -xf tests.tar").run()?;

    cmd!(sh, "npm install --silent --no-audit --no-fund {ARANGOJS_PACKAGE}").run()?;
    Ok(environment)
}
