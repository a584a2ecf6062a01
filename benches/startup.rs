//! Time and peak memory of whole processes: a trivial evaluation, and one that waits for the embedded agency.
//!
//! `cargo bench --bench startup [-- ROUNDS [PROGRAM…]]` runs the programs in turns, drops the first round and prints medians and the
//! ratio to node. Programs that are not installed are skipped. Each `PROGRAM` is the path of a build of agencysh to measure instead of this one.
//!
//! A process inherits the peak memory of the process that forked it, so each program is started by a copy of this small one.

#![allow(
    clippy::print_stdout,
    clippy::disallowed_methods,
    reason = "a benchmark prints its figures, and may call `exit`"
)]

use std::process::{Command, Stdio};
use std::time::Instant;

use nix::sys::resource::{UsageWho, getrusage};

mod common;

/// Name and command line.
type Program<'a> = (String, Vec<&'a str>);

fn programs(arguments: &[String]) -> Vec<Program<'_>> {
    let mut builds: Vec<&str> = arguments
        .iter()
        .map(String::as_str)
        .filter(|it| it.contains('/'))
        .collect();
    if builds.is_empty() {
        builds.push(env!("CARGO_BIN_EXE_agencysh"));
    }
    let mut programs = Vec::new();
    for (case, code) in [("1", "1"), ("with a leader", "agency::current().leader(); 0")] {
        for &build in &builds {
            let name = build.rsplit('/').next().unwrap_or(build);
            programs.push((format!("{name} eval {case}"), vec![build, "eval", code]));
        }
    }
    let peers = [vec!["node", "-e", "1"], vec!["python3", "-c", "1"]];
    programs.extend(peers.map(|command| (command.join(" "), command)));
    programs
}

struct Figure {
    milliseconds: f64,
    megabytes: f64,
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if arguments.first().is_some_and(|argument| argument == "--one") {
        return measure_one(&arguments[1..]);
    }
    let rounds = common::number_argument(15);
    let programs = programs(&arguments);
    let mut figures: Vec<Option<Vec<Figure>>> = programs.iter().map(|_| Some(Vec::new())).collect();
    for round in 0..=rounds {
        for ((_, command), figures) in programs.iter().zip(&mut figures) {
            match (measure(command), figures.as_mut()) {
                (Some(figure), Some(figures)) if round > 0 => figures.push(figure),
                (Some(_), _) => {}
                (None, _) => *figures = None,
            }
        }
    }
    report(&programs, &figures);
}

/// Runs a command and prints its wall time in milliseconds and its peak memory in kilobytes.
fn measure_one(command: &[String]) {
    let start = Instant::now();
    let status = Command::new(&command[0])
        .args(&command[1..])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .status();
    let milliseconds = start.elapsed().as_secs_f64() * 1000.0;
    // any exit code is fine: `eval 1` exits with 1
    if status.is_err() {
        std::process::exit(1);
    }
    let usage = getrusage(UsageWho::RUSAGE_CHILDREN).expect("RUSAGE_CHILDREN is valid");
    println!("{milliseconds} {}", usage.max_rss());
}

fn measure(command: &[&str]) -> Option<Figure> {
    let this = std::env::current_exe().expect("a running program has a path");
    let output = Command::new(this)
        .arg("--one")
        .args(command)
        .stderr(Stdio::null())
        .output()
        .ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let (milliseconds, kilobytes) = text.trim().split_once(' ')?;
    Some(Figure {
        milliseconds: milliseconds.parse().ok()?,
        megabytes: kilobytes.parse::<f64>().ok()? / 1024.0,
    })
}

fn report(programs: &[Program<'_>], figures: &[Option<Vec<Figure>>]) {
    let medians: Vec<Option<(f64, f64, f64, f64)>> = figures
        .iter()
        .map(|figures| {
            let figures = figures.as_ref()?;
            let mut times: Vec<f64> = figures.iter().map(|figure| figure.milliseconds).collect();
            let mut sizes: Vec<f64> = figures.iter().map(|figure| figure.megabytes).collect();
            let (time, size) = (common::median(&mut times), common::median(&mut sizes));
            Some((time, times[0], times[times.len() - 1], size))
        })
        .collect();
    let node = medians[programs
        .iter()
        .position(|(name, _)| name.starts_with("node"))
        .unwrap_or(0)];
    println!(
        "{:34}{:>8}{:>18}{:>8}{:>11}{:>13}",
        "program", "ms", "[min-max]", "MB", "time/node", "memory/node"
    );
    for ((name, _), medians) in programs.iter().zip(&medians) {
        let Some((time, min, max, size)) = medians else {
            println!("{name:34}not installed or failed");
            continue;
        };
        let range = format!("[{min:.1}-{max:.1}]");
        let ratios = node.map_or(String::new(), |(t, _, _, s)| {
            format!("{:>11.3}{:>13.3}", time / t, size / s)
        });
        println!("{name:34}{time:8.1}{range:>18}{size:8.1}{ratios}");
    }
}
