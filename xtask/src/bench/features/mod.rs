//! `cargo xtask bench features`: times each feature through each interface, at a usual size and at ten times that.
//!
//! * `list`: the table of features
//! * `cell`: the measurement of one feature, through one interface, at one size
//! * `report`: growth and ratios
//!
//! In `xtask/benches/features/`, `files.rhai` and `cluster.rhai` generate the inputs, and each interface but the
//! command has a driver. A driver runs in the directory of the inputs, and finds the cluster, if there is one, through
//! `AGENCYSH_TOPOLOGY`. Its arguments are a feature and a budget in seconds. It repeats the call until the budget is
//! used up, and up to ten times as long to get three calls. It prints `[durations in seconds, last result]` as JSON.

mod cell;
mod list;
mod report;

use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use cell::{Cell, Setup};
use clap::builder::PossibleValuesParser;
use list::Feature;
use report::Report;
use xshell::cmd;

use super::Bench;
use super::stores::Agency;
use crate::workspace;

pub(super) const NAME: &str = "features";

/// After this time, a feature gets no further round.
const TIME_FOR_ROUNDS: Duration = Duration::from_secs(10);

const RUST_DRIVER: &str = "bench_driver";

#[derive(clap::Args)]
pub(super) struct FeatureOptions {
    /// The rows of `features` to run [default: all]
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = feature_names())]
    feature: Vec<String>,
    /// The seed for the inputs of `features` [default: a random one]
    #[arg(long, value_name = "N")]
    seed: Option<u32>,
    /// The example `bench_driver`, built like --program [default: without --program, build it with the profile `dist`]
    #[arg(long, value_name = "PATH", value_parser = workspace::parse_program)]
    rust_driver: Option<PathBuf>,
}

fn feature_names() -> PossibleValuesParser {
    let features = list::with_cluster().into_iter().chain(list::without_cluster());
    PossibleValuesParser::new(features.map(|feature| feature.name))
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Interface {
    Command,
    Rhai,
    JavaScript,
    Python,
    Rust,
}

/// The interfaces that can be measured, each with the program that runs it.
type Programs = Vec<(Interface, PathBuf)>;

pub(super) fn run(bench: &Bench, options: &super::Options) -> Result<()> {
    let programs = find_programs(bench, options)?;
    let selected = &options.features.feature;
    let [with_cluster, without_cluster] = [list::with_cluster(), list::without_cluster()].map(|mut features| {
        features.retain(|feature| selected.is_empty() || selected.iter().any(|name| name == feature.name));
        features
    });

    let random_seed = || RandomState::new().hash_one(0) as u32;
    let seed = options.features.seed.unwrap_or_else(random_seed);
    let sizes = [bench.size.feature_size, 10 * bench.size.feature_size];
    let mut report = Report::new(sizes);

    let inputs = sizes.map(|size| (size, bench.folder.join(format!("{NAME}{size}"))));
    for (size, folder) in &inputs {
        bench.sh.create_dir(folder)?;
        generate(bench, folder, seed, "files.rhai", &["--endpoint", "none"], *size)?;
    }

    // These come first, so that no servers compete for the cores.
    let setups = inputs
        .each_ref()
        .map(|(size, folder)| Setup::new(bench, folder, *size, None));
    for feature in &without_cluster {
        measure(&setups, feature, &programs, &mut report);
    }

    if !with_cluster.is_empty() {
        let mut agencies = Vec::new();
        for (size, folder) in &inputs {
            let servers = ["--agents", "1", "--dbservers", "3", "--coordinators", "1"];
            let agency = Agency::start(bench, &format!("{NAME}{size}/cluster"), &servers)?;
            let topology = agency.cluster.topology_file.to_string_lossy();
            generate(bench, folder, seed, "cluster.rhai", &["--topology", &topology], *size)?;
            agencies.push(agency);
        }

        let setups = inputs.iter().zip(&agencies);
        let setups =
            Vec::from_iter(setups.map(|((size, folder), agency)| Setup::new(bench, folder, *size, Some(agency))));
        for feature in &with_cluster {
            measure(&setups, feature, &programs, &mut report);
        }
    }

    println!("{report}\nThe inputs come from --seed {seed}.\n");
    ensure!(
        !options.quick || report.is_complete(),
        "some features could not be measured"
    );
    Ok(())
}

fn find_programs(bench: &Bench, options: &super::Options) -> Result<Programs> {
    let Bench { sh, program, .. } = bench;
    let built_in = [Interface::Command, Interface::Rhai, Interface::JavaScript];
    let mut programs = Vec::from(built_in.map(|interface| (interface, program.clone())));

    let python = &bench.python.program;
    if cmd!(sh, "{python} -c 'import agencysh'").output().is_ok() {
        programs.push((Interface::Python, python.clone()));
    } else {
        println!("Python is left out: the interpreter of --python lacks the package agencysh.\n");
    }

    if let Some(driver) = &options.features.rust_driver {
        programs.push((Interface::Rust, driver.clone()));
    } else if options.program.is_none() {
        cmd!(
            sh,
            "cargo build --locked --profile dist --package agencysh --example {RUST_DRIVER}"
        )
        .run()?;
        programs.push((
            Interface::Rust,
            workspace::profile_dir("dist").join("examples").join(RUST_DRIVER),
        ));
    } else {
        println!("Rust is left out: --program needs a --rust-driver of the same build.\n");
    }
    Ok(programs)
}

fn script_path(name: &str) -> PathBuf {
    workspace::root().join("xtask/benches/features").join(name)
}

fn generate(bench: &Bench, folder: &Path, seed: u32, script: &str, target: &[&str], size: usize) -> Result<()> {
    let Bench { sh, program, .. } = bench;
    let script = script_path(script);
    let seed = seed.to_string();
    let size = size.to_string();

    let _folder = sh.push_dir(folder);
    Ok(cmd!(sh, "{program} run --seed {seed} {target...} {script} {size}").run()?)
}

/// Measures all cells of a feature in turn, and keeps the best round of each. The speed of a machine changes by more
/// within minutes than the cells differ.
fn measure(setups: &[Setup], feature: &Feature, programs: &Programs, report: &mut Report) {
    let offered = programs
        .iter()
        .filter(|(interface, _)| feature.is_offered_by(*interface));
    let cases = Vec::from_iter(offered.flat_map(|program| setups.iter().map(move |setup| (program, setup))));
    let round = || {
        cases.iter().map(|((interface, program), setup)| {
            setup.measure(feature, *interface, program).unwrap_or_else(|error| {
                eprintln!("{}, {interface:?}, size {}: {error:#}", feature.name, setup.size);
                Cell::from_error(&error)
            })
        })
    };

    let start = Instant::now();
    let mut best = Vec::from_iter(round());
    for _ in 1..setups[0].rounds() {
        if start.elapsed() < TIME_FOR_ROUNDS {
            best = Vec::from_iter(best.into_iter().zip(round()).map(|(earlier, cell)| earlier.best(cell)));
        }
    }
    for (((interface, _), _), cell) in cases.iter().zip(best) {
        report.add(feature.name, *interface, cell);
    }
}
