//! Runs ArangoDB's `scripts/unittest`, unedited, with agencysh as its arangosh.

use std::os::unix::fs::symlink;
use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use super::{Tally, run_logged};

/// A suite that needs a real server.
struct RealSuite {
    name: &'static str,
    options: &'static str,
    /// The number of tests that the options select.
    tests: usize,
}

const REAL_SUITES: [RealSuite; 9] = [
    RealSuite {
        name: "shell_client",
        options: "--test shell-insert-overwrite.js",
        tests: 41,
    },
    RealSuite {
        name: "shell_client_aql",
        options: "--test aql-operators.js",
        tests: 58,
    },
    RealSuite {
        name: "authentication",
        options: "--test permission-resolution",
        tests: 2,
    },
    RealSuite {
        name: "server_parameters",
        options: "--test test-return-queue-time-header-off.js",
        tests: 1,
    },
    RealSuite {
        name: "server_permissions",
        options: "--test test-hardened-rest-apis.js",
        tests: 20,
    },
    RealSuite {
        name: "server_secrets",
        options: "",
        tests: 2,
    },
    RealSuite {
        name: "replication_aql",
        options: "",
        tests: 12,
    },
    RealSuite {
        name: "load_balancing",
        options: "--cluster true --agencySize 1 --test response-header",
        tests: 5,
    },
    RealSuite {
        name: "restart",
        options: "--cluster true --agencySize 1 --test test-restart-coordinator-transactions",
        tests: 1,
    },
];

/// Shows that a failure reaches the framework's report.
const FAILING_SUITE: &str = r#"
const jsunity = require("jsunity");
jsunity.run(function failing() { return { testFails() { assertEqual(1, 2); } }; });
return jsunity.done();
"#;

const EMULATOR: &str = "#!/bin/sh\nexec \"$(dirname \"$0\")/agencysh\" arangod \"$@\"\n";
const REPORT: &str = "out/UNITTEST_RESULT.json";

pub(super) fn run(sh: &Shell, program: &Path, arangod: Option<&Path>, tally: &mut Tally<'_>) -> Result<()> {
    install(sh, "build", program, arangod)?;

    sh.write_file("tests/js/client/agency/deliberate-failure.js", FAILING_SUITE)?;
    tally.check("deliberate-failure", 0, || {
        unittest(sh, "deliberate-failure", "agency --test deliberate-failure.js", 1)
    });
    tally.check("agency", 36, || {
        unittest(sh, "agency", "agency --test agency-test.js", 0)
    });

    if arangod.is_none() {
        println!(
            "skipped {} suites of the framework, which need --arangod",
            REAL_SUITES.len()
        );
        return Ok(());
    }
    for RealSuite { name, options, tests } in REAL_SUITES {
        tally.check(name, tests, || unittest(sh, name, &format!("{name} {options}"), 0));
    }
    Ok(())
}

/// Creates the files that the framework expects of a build. The client tools are those beside arangod.
pub(super) fn install(sh: &Shell, build: &str, program: &Path, arangod: Option<&Path>) -> Result<()> {
    sh.copy_file("etc/testing/server.pem", sh.create_dir("UnitTests")?)?;
    sh.remove_path(build)?;
    let bin = sh.create_dir(format!("{build}/bin"))?;
    for tool in ["bench", "dump", "export", "import", "restore"] {
        let name = format!("arango{tool}");
        match arangod.map(|arangod| arangod.with_file_name(&name)) {
            Some(real) if real.is_file() => symlink(real, bin.join(name))?,
            _ => sh.write_file(bin.join(name), "")?,
        }
    }

    // The framework would resolve a link, and the program needs this name.
    sh.copy_file(program, bin.join("arangosh"))?;
    if let Some(arangod) = arangod {
        ensure!(arangod.is_file(), "--arangod: there is no file {}", arangod.display());
        return Ok(symlink(arangod, bin.join("arangod"))?);
    }
    symlink(program, bin.join("agencysh"))?;
    sh.write_file(bin.join("arangod"), EMULATOR)?;
    Ok(cmd!(sh, "chmod +x {bin}/arangod").quiet().run()?)
}

/// Runs the framework, which has to report exactly `failures` failed tests. Returns the number of passed ones.
fn unittest(sh: &Shell, name: &str, arguments: &str, failures: usize) -> Result<usize> {
    sh.remove_path(REPORT)?;
    let data = sh.create_temp_dir()?;
    let arguments = arguments.split_whitespace();
    let command = cmd!(sh, "bash scripts/unittest {arguments...} --build build").env("TMPDIR", data.path());
    let (status, _) = run_logged(sh, name, command)?;

    let report = serde_json::from_str(&sh.read_file(REPORT)?)?;
    let failed = count_tests(&report, false);
    ensure!(failed == failures, "{failed} tests failed instead of {failures}");
    ensure!(status.success() == (failed == 0), "the framework ended with {status}");
    Ok(count_tests(&report, true))
}

/// Counts the tests with this status. The report nests them in suites and files, which have a status too.
fn count_tests(report: &Value, status: bool) -> usize {
    let Some(members) = report.as_object() else {
        return 0;
    };

    let mut count = 0;
    for (name, value) in members {
        let is_test = name.starts_with("test") && !name.contains('/') && value["status"].is_boolean();
        if !is_test {
            count += count_tests(value, status);
        } else if value["status"] == status {
            count += 1;
        }
    }
    count
}
