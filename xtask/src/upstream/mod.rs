//! `cargo xtask upstream`: runs ArangoDB's own tests, its maintenance tasks and its test framework with agencysh.
//!
//! Their files are not part of this repository. The task works on a copy of the checkouts, in `target/upstream`.

mod framework;
mod maintenance;
mod suites;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use xshell::{Cmd, Shell, cmd};

use crate::workspace;

/// The directories of ArangoDB that the tests need.
const DIRECTORIES: [&str; 4] = ["js", "tests/js", "etc", "scripts"];

/// The dump suites create their data with this submodule, which a checkout may lack.
const TEST_DATA_SUBMODULE: &str = "3rdParty/rta-makedata";

/// Words that the fork `DarbotLM/ddb` has renamed, with ArangoDB's originals.
const RENAMED_WORDS: [(&str, &str); 4] = [
    ("darbotdb", "arangodb"),
    ("ERROR_DDB_", "ERROR_ARANGO_"),
    ("dbdump_BIN", "ARANGODUMP_BIN"),
    ("dbdump", "arangodump"),
];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// A checkout of ArangoDB 3.12, which is only read and need not be built
    #[arg(value_parser = workspace::parse_path)]
    checkout: PathBuf,
    /// The parts to run [default: all]
    #[arg(value_enum, value_name = "PART", requires_if("maintenance", "maintenance"))]
    parts: Vec<Part>,
    /// A checkout of arangodb/cluster-maintenance, without which that part is skipped
    #[arg(long, value_name = "DIR", value_parser = workspace::parse_path)]
    maintenance: Option<PathBuf>,
    /// The server for the framework [default: the emulator, which serves only the agency's suite]
    #[arg(long, value_name = "FILE", value_parser = workspace::parse_path)]
    arangod: Option<PathBuf>,
    /// The real shell. With it, the part `jobs` runs each job with both shells, and compares the verdicts of its tests
    #[arg(long, value_name = "FILE", value_parser = workspace::parse_path, requires = "arangod")]
    arangosh: Option<PathBuf>,
    /// Pick random files from a job until the real shell has run for this long [default: all files]
    #[arg(long, value_name = "SECONDS", requires = "arangosh")]
    sample: Option<u32>,
    /// Run only the suites, tasks and jobs with this word in their name
    #[arg(long, value_name = "WORD")]
    filter: Option<String>,
    /// The agencysh to run [default: a development build]
    #[arg(long, value_name = "FILE", value_parser = workspace::parse_path)]
    program: Option<PathBuf>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Part {
    /// The agency's suite, ported, in simulated time
    Agency,
    /// Eleven suites of replication 2, likewise
    Replication2,
    /// Ten suites on failover and moving shards, likewise
    Resilience,
    /// Three ported maintenance tasks on five dumps, which must print what the originals print in Node.js
    Maintenance,
    /// scripts/unittest, with agencysh in the place of arangosh
    Framework,
    /// The list of the members of the client's modules that scripts cannot reach
    Members,
    /// The table of ArangoDB's CI jobs in docs/guides/replace_arangosh.md, which is renewed
    Jobs,
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let sh = workspace::shell()?;
    let program = match &options.program {
        Some(program) => program.clone(),
        None => workspace::build_program(&sh, "dev")?,
    };
    let parts = match options.parts.as_slice() {
        [] => Part::value_variants(),
        selected => selected,
    };
    enter_copy(&sh, &options.checkout)?;

    let filter = options.filter.as_deref();
    let mut ported = Tally::new(filter);
    let mut unittest = Tally::new(filter);
    let mut skipped = "";
    for part in parts {
        match part {
            Part::Agency => suites::AGENCY.run(&sh, &program, &mut ported),
            Part::Replication2 => suites::REPLICATION2.run(&sh, &program, &mut ported),
            Part::Resilience => suites::RESILIENCE.run(&sh, &program, &mut ported),
            Part::Maintenance => match &options.maintenance {
                Some(checkout) => maintenance::run(&sh, &program, checkout, &mut ported)?,
                None => skipped = "; the maintenance tasks were skipped, as they need --maintenance",
            },
            Part::Members => list_missing_members(&sh, &program)?,
            Part::Jobs => update_jobs_table(&sh, &program, options)?,
            Part::Framework => framework::run(&sh, &program, options.arangod.as_deref(), &mut unittest)?,
        }
    }

    println!("{} ported tests passed{skipped}", ported.passed);
    println!("{} tests passed in scripts/unittest", unittest.passed);
    let failed = [ported.failed, unittest.failed].concat();
    ensure!(
        failed.is_empty(),
        "these have failed: {}\nTheir output is in {}.",
        failed.join(", "),
        sh.current_dir().join("logs").display()
    );

    let are_only_reports = parts.iter().all(|part| matches!(part, Part::Members | Part::Jobs));
    ensure!(
        ported.passed + unittest.passed > 0 || are_only_reports,
        "no test has passed; check the parts and --filter"
    );
    Ok(())
}

fn list_missing_members(sh: &Shell, program: &Path) -> Result<()> {
    let script = workspace::root().join("xtask/src/upstream/members.js");
    let command = cmd!(
        sh,
        "{program} --simulated=1,1,1 --javascript.startup-directory js {script}"
    );
    Ok(command.run()?)
}

/// Runs `jobs.js`, which compares the shells and replaces the last table of the guide.
fn update_jobs_table(sh: &Shell, program: &Path, options: &Options) -> Result<()> {
    if let Some(arangosh) = &options.arangosh {
        framework::install(sh, "build", program, options.arangod.as_deref())?;
        framework::install(sh, "build-real", arangosh, options.arangod.as_deref())?;
    }

    let settings = serde_json::json!({
        "definitions": options.checkout.join("tests/test-definitions.yml"),
        "results": workspace::root().join("tests/recordings/arangosh/jobs.json"),
        "guide": workspace::root().join("docs/guides/replace_arangosh.md"),
        "program": program,
        "compares": options.arangosh.is_some(),
        "filter": options.filter,
        "sample": options.sample,
    });
    let script = workspace::root().join("xtask/src/upstream/jobs.js");
    let command = cmd!(
        sh,
        "{program} --server.endpoint none --javascript.startup-directory js {script}"
    );
    Ok(command.arg(settings.to_string()).run()?)
}

/// Makes a new copy of the checkout, which becomes the directory of the shell.
fn enter_copy(sh: &Shell, checkout: &Path) -> Result<()> {
    let copy = workspace::target_dir().join("upstream");
    sh.remove_path(&copy)?;
    for directory in DIRECTORIES {
        let source = checkout.join(directory);
        ensure!(
            source.is_dir(),
            "{} is missing: name a checkout of ArangoDB",
            source.display()
        );
        workspace::copy_contents(sh, source, &copy.join(directory))?;
    }
    if checkout.join(TEST_DATA_SUBMODULE).is_dir() {
        workspace::copy_contents(sh, checkout.join(TEST_DATA_SUBMODULE), &copy.join(TEST_DATA_SUBMODULE))?;
    }
    sh.change_dir(&copy);
    restore_renamed_words(sh)
}

fn restore_renamed_words(sh: &Shell) -> Result<()> {
    for file in cmd!(sh, "find . -type f ( -name *.js -o -name *.inc )").read()?.lines() {
        // Test data need not be UTF-8.
        let Ok(mut text) = String::from_utf8(sh.read_binary_file(file)?) else {
            continue;
        };
        for (renamed, original) in RENAMED_WORDS {
            text = text.replace(renamed, original);
        }
        sh.write_file(file, text)?;
    }
    Ok(())
}

/// Runs a command with its output in `logs/NAME.log`, and returns its status and that output.
fn run_logged(sh: &Shell, name: &str, command: Cmd<'_>) -> Result<(ExitStatus, String)> {
    let path = sh.create_dir("logs")?.join(format!("{}.log", name.replace('/', "-")));
    let log = File::create(&path)?;
    let context = format!("cannot run `{command}`");
    let status = Command::from(command)
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log)
        .status()
        .context(context)?;
    Ok((status, String::from_utf8_lossy(&fs::read(path)?).into_owned()))
}

/// The results so far.
struct Tally<'a> {
    filter: Option<&'a str>,
    /// The number of tests in the suites that have passed.
    passed: usize,
    /// The names of the other suites.
    failed: Vec<String>,
}

impl<'a> Tally<'a> {
    fn new(filter: Option<&'a str>) -> Self {
        Self {
            filter,
            passed: 0,
            failed: Vec::new(),
        }
    }

    /// Runs a suite if the filter selects it. `suite` returns the number of its passed tests.
    ///
    /// Fewer than `expected` are a failure, since a suite also succeeds if it leaves out its tests.
    fn check(&mut self, name: &str, expected: usize, suite: impl FnOnce() -> Result<usize>) {
        if self.filter.is_some_and(|word| !name.contains(word)) {
            return;
        }

        let result = suite().and_then(|passed| {
            ensure!(passed >= expected, "only {passed} of {expected} tests were run");
            Ok(passed)
        });
        match result {
            Ok(passed) => {
                println!("ok      {name}: {passed} passed");
                self.passed += passed;
            }
            Err(error) => {
                println!("FAILED  {name}: {error:#}");
                self.failed.push(name.to_owned());
            }
        }
    }
}
