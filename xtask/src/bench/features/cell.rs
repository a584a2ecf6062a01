//! Measures one feature through one interface at one size, and checks that it has done its work.

use std::fs::File;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fmt, thread};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use super::list::{CommandLine, Evidence, Feature};
use super::{Interface, script_path};
use crate::bench::stores::{Agency, Store};
use crate::bench::table::median;
use crate::bench::{Bench, http};
use crate::cluster::send_signal;

/// For one process.
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);

/// The start of a process varies by about this much, so a command that adds less cannot be measured.
const MIN_COMMAND_SECONDS: f64 = 0.002;

/// The commands that inspect a cluster report problems with this exit code, and `check` its findings with 1.
const EXIT_CODES: [i32; 3] = [0, 1, 5];

/// The prefix of the names of all generated records.
const ITEM: &str = "item";

#[derive(Clone, Copy)]
pub(super) enum Cell {
    /// The median of the calls.
    Seconds(f64),
    /// A command takes no longer than its start.
    WithinStart,
    TimedOut,
    Failed,
}

impl Cell {
    /// The quicker of two rounds, unless one has failed.
    pub(super) fn best(self, other: Self) -> Self {
        match (self, other) {
            (Self::Seconds(first), Self::Seconds(second)) => Self::Seconds(first.min(second)),
            (failure @ (Self::TimedOut | Self::Failed), _) | (_, failure @ (Self::TimedOut | Self::Failed)) => failure,
            // A slow start hides the time of a command, so a round with a time says more.
            (Self::WithinStart, other) | (other, Self::WithinStart) => other,
        }
    }

    pub(super) fn from_error(error: &anyhow::Error) -> Self {
        if error.is::<TimedOut>() {
            Self::TimedOut
        } else {
            Self::Failed
        }
    }
}

#[derive(Debug)]
struct TimedOut;

impl fmt::Display for TimedOut {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "not finished after {TIMEOUT:?}")
    }
}

impl std::error::Error for TimedOut {}

/// The inputs of one size.
pub(super) struct Setup<'a> {
    bench: &'a Bench,
    folder: &'a Path,
    pub(super) size: usize,
    agency: Option<&'a Agency>,
}

/// The calls of one cell.
struct Calls {
    durations: Vec<f64>,
    /// Of the last one.
    result: Value,
    last_process: Finished,
}

struct Finished {
    seconds: f64,
    stdout: String,
    stderr: String,
}

impl<'a> Setup<'a> {
    pub(super) fn new(bench: &'a Bench, folder: &'a Path, size: usize, agency: Option<&'a Agency>) -> Self {
        Self {
            bench,
            folder,
            size,
            agency,
        }
    }

    pub(super) fn rounds(&self) -> usize {
        self.bench.size.rounds
    }

    /// Times the start of a command, including its connection if there is a cluster.
    fn start_seconds(&self) -> Result<f64> {
        let mut start = self.process(&self.bench.program);
        match self.agency {
            Some(_) => start.args(["eval", "agency::exists(`Bench`)"]),
            None => start.arg("--version"),
        };
        Ok(finish(start)?.seconds)
    }

    pub(super) fn measure(&self, feature: &Feature, interface: Interface, program: &Path) -> Result<Cell> {
        if feature.evidence == Evidence::Stored {
            let remove = r#"[[{"/arango/Bench/written": {"op": "delete"}}]]"#;
            http::json(self.agent()?, "POST", "/_api/agency/write", remove)?;
        }

        let command = feature.command.as_ref().filter(|_| interface == Interface::Command);
        let calls = match command {
            Some(line) => self.call_command(line)?,
            None => self.call_driver(feature, interface, program)?,
        };
        self.check(feature, &calls)?;

        let seconds = median(calls.durations);
        Ok(match command {
            Some(_) if seconds < MIN_COMMAND_SECONDS => Cell::WithinStart,
            _ => Cell::Seconds(seconds),
        })
    }

    fn check(&self, feature: &Feature, calls: &Calls) -> Result<()> {
        let count = match feature.evidence {
            Evidence::Result if calls.result == true => Value::from(1),
            Evidence::Result => calls.result.clone(),
            Evidence::Stored => {
                let stored = http::json(
                    self.agent()?,
                    "POST",
                    "/_api/agency/read",
                    r#"[["/arango/Bench/written"]]"#,
                )?;
                Value::from(stored.to_string().matches(ITEM).count())
            }
            Evidence::Logged => Value::from(calls.last_process.stderr.matches(ITEM).count() / calls.durations.len()),
        };

        let expected = (feature.expected)(self.size);
        ensure!(
            count == expected,
            "the result is {count} instead of {expected}\n{:.2000}",
            calls.last_process.stderr
        );
        Ok(())
    }

    fn agent(&self) -> Result<SocketAddr> {
        Ok(self.agency.context("the feature has no cluster")?.addresses()[0])
    }

    /// Repeats a command by the same rule as the drivers repeat their calls. Each duration is less that of a start just
    /// before it, since the load of the machine changes.
    fn call_command(&self, line: &CommandLine) -> Result<Calls> {
        let budget = self.bench.size.feature_seconds;
        let mut durations = Vec::new();
        let mut total = 0.0;
        loop {
            let command = self.command(line)?;
            let start_seconds = self.start_seconds()?;
            let finished = finish(command)?;
            durations.push(finished.seconds - start_seconds);

            total += finished.seconds;
            if total >= 10.0 * budget || (total >= budget && durations.len() >= 3) {
                let count = [&finished.stdout, &finished.stderr].map(|text| text.matches(line.counted).count());
                return Ok(Calls {
                    durations,
                    result: Value::from(count[0] + count[1]),
                    last_process: finished,
                });
            }
        }
    }

    fn command(&self, line: &CommandLine) -> Result<Command> {
        let mut command = self.process(&self.bench.program);
        if let Some((arguments, input)) = line.arguments.split_once(" < ") {
            command.args(arguments.split(' '));
            command.stdin(File::open(self.folder.join(input))?);
        } else {
            command.args(line.arguments.split(' '));
        }

        if let Some(code) = line.arguments_from {
            let mut eval = self.process(&self.bench.program);
            eval.args(["eval", code]);
            command.args(finish(eval)?.stdout.split_whitespace());
        }
        Ok(command)
    }

    fn call_driver(&self, feature: &Feature, interface: Interface, program: &Path) -> Result<Calls> {
        let target: &[&str] = if self.agency.is_some() {
            &[]
        } else {
            &["--endpoint", "none"]
        };
        let mut driver = self.process(program);
        match interface {
            Interface::Rhai => driver.arg("run").args(target).arg(script_path("driver.rhai")),
            Interface::JavaScript => driver.arg("run").args(target).arg(script_path("driver.js")),
            Interface::Python => driver.arg(script_path("driver.py")),
            Interface::Rust | Interface::Command => &mut driver,
        }
        .args([feature.name, &self.bench.size.feature_seconds.to_string()]);

        let finished = finish(driver)?;
        let (durations, result) = serde_json::from_str(&finished.stdout)
            .with_context(|| format!("the driver has no result\n{:.2000}", finished.stderr))?;
        Ok(Calls {
            durations,
            result,
            last_process: finished,
        })
    }

    fn process(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.folder).stdin(Stdio::null());

        // The features write, so they must never reach a cluster that the caller's environment names.
        command.env_remove("AGENCYSH_ENDPOINT").env_remove("AGENCYSH_TOPOLOGY");
        if let Some(agency) = self.agency {
            command.env("AGENCYSH_TOPOLOGY", &agency.cluster.topology_file);
        }
        command
    }
}

/// Runs a process, and kills it after [`TIMEOUT`].
fn finish(mut command: Command) -> Result<Finished> {
    let start = Instant::now();
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let pid = child.id();

    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        // After a timeout, nobody waits for the output.
        let _ = sender.send(child.wait_with_output());
    });
    let Ok(output) = receiver.recv_timeout(TIMEOUT) else {
        send_signal(pid, "KILL")?;
        bail!(TimedOut);
    };
    let seconds = start.elapsed().as_secs_f64();

    let output = output?;
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    let has_result = output.status.code().is_some_and(|code| EXIT_CODES.contains(&code));
    ensure!(has_result, "{}\n{stderr:.2000}", output.status);
    Ok(Finished {
        seconds,
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr,
    })
}
