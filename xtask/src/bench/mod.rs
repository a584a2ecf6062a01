//! `cargo xtask bench`: compares agencysh with other programs, and prints a table with the figures for
//! `docs/explanation/performance.md`.
//!
//! Start with [`BENCHMARKS`]. Each one returns rows of the table; the scripts that they run are in `xtask/benches/`.
//!
//! * `features`: each feature through each interface, in a table of its own
//! * `programs`: benchmarks that time whole processes
//! * `agency`: throughput and failover of the agency and of etcd
//! * `stores`, `http`: these two as servers, and the client that sends the load
//! * `large_tree`: the agency's tree of a large cluster
//! * `table`: rounds, medians and their presentation

mod agency;
mod features;
mod http;
mod large_tree;
mod programs;
mod stores;
mod table;

use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Context, Result};
use clap::builder::PossibleValuesParser;
use table::Row;
use xshell::{Shell, cmd};

use crate::workspace::{self, Python};

type Benchmark = fn(&Bench) -> Result<Vec<Row>>;

/// In the order of the table.
const BENCHMARKS: [(&str, Benchmark); 15] = [
    ("startup", programs::startup),
    ("scripts", programs::scripts),
    ("overhead", programs::overhead),
    ("tree", programs::tree),
    ("javascript", programs::javascript),
    ("text", programs::text),
    ("doctor", programs::doctor),
    ("dump", programs::dump),
    ("requests", programs::requests),
    ("tasks", programs::tasks),
    ("questions", programs::questions),
    ("throughput", agency::throughput),
    ("failover", agency::failover),
    ("simulation", programs::simulation),
    ("large-cluster", programs::large_cluster),
];

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The benchmarks to run [default: all]
    #[arg(value_name = "NAME", value_parser = benchmark_names())]
    names: Vec<String>,
    /// Measure this program instead of building one with the profile `dist`
    #[arg(long, value_name = "PATH", value_parser = workspace::parse_program)]
    program: Option<PathBuf>,
    /// The baseline of `overhead`, built like --program [default: build it with the profile `dist`]
    #[arg(long, value_name = "PATH", value_parser = workspace::parse_program)]
    plain_rhai: Option<PathBuf>,
    /// ArangoDB's own shell, with which the scripts in JavaScript are compared
    #[arg(long, value_name = "PATH", value_parser = workspace::parse_program, default_value = "arangosh")]
    arangosh: PathBuf,
    /// One short round on a small tree, to test the benchmarks themselves
    #[arg(long)]
    quick: bool,
    /// The numbers of collections for `large-cluster` [default: 800,8000]
    #[arg(long, value_name = "N", value_delimiter = ',')]
    collections: Option<Vec<usize>>,
    #[command(flatten)]
    python: Python,
    #[command(flatten)]
    features: features::FeatureOptions,
}

fn benchmark_names() -> PossibleValuesParser {
    PossibleValuesParser::new([features::NAME].into_iter().chain(BENCHMARKS.map(|(name, _)| name)))
}

/// The state that all benchmarks of a run share.
struct Bench {
    sh: Shell,
    program: PathBuf,
    /// `None` if it has to be built.
    plain_rhai: Option<PathBuf>,
    /// For generated inputs and the data of servers.
    folder: PathBuf,
    size: Size,
    /// The numbers of collections in the runs of `large-cluster`.
    cluster_sizes: Vec<usize>,
    arangosh: Peer,
    python: Peer,
    curl: Peer,
    etcd: Peer,
}

/// How much work the benchmarks do.
struct Size {
    rounds: usize,
    /// Number of collections in the large tree.
    collections: usize,
    /// Numbers of collections created in a simulated cluster, in a smaller and a larger run.
    simulated_collections: [usize; 2],
    /// Number of requests that a script sends in each round.
    requests: usize,
    /// Number of lines in the smaller of two texts.
    text_lines: usize,
    /// The duration of a round of load.
    load_seconds: f64,
    /// The usual number of records, collections and jobs in `features`; a multiple of 20.
    feature_size: usize,
    /// For how long `features` repeats a call.
    feature_seconds: f64,
}

impl Size {
    const FULL: Self = Self {
        rounds: 5,
        collections: 10_000,
        simulated_collections: [800, 8000],
        requests: 10_000,
        text_lines: 5000,
        load_seconds: 2.0,
        feature_size: 1000,
        feature_seconds: 0.1,
    };
    const QUICK: Self = Self {
        rounds: 1,
        collections: 500,
        simulated_collections: [2, 20],
        requests: 500,
        text_lines: 20,
        load_seconds: 0.3,
        feature_size: 20,
        feature_seconds: 0.001,
    };
}

/// Another program that does the same work.
struct Peer {
    name: &'static str,
    program: PathBuf,
    /// `None` if the program is not installed.
    version: Option<String>,
}

impl Peer {
    fn find(sh: &Shell, name: &'static str, program: impl AsRef<Path>) -> Self {
        let program = program.as_ref().to_owned();
        let output = cmd!(sh, "{program} --version")
            .ignore_stderr()
            .read()
            .unwrap_or_default();

        let version = output.split_whitespace().find(|word| word.contains('.'));
        Self {
            name,
            program,
            version: version.map(|version| version.trim_start_matches('v').to_owned()),
        }
    }

    /// The program, if it is installed.
    fn installed(&self) -> Option<&Path> {
        if self.version.is_some() {
            Some(self.program.as_path())
        } else {
            None
        }
    }
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let bench = prepare(options)?;
    let is_selected = |name: &str| options.names.is_empty() || options.names.iter().any(|selected| selected == name);

    if is_selected(features::NAME) {
        features::run(&bench, options).context("the benchmark 'features' failed")?;
    }

    if BENCHMARKS.iter().any(|(name, _)| is_selected(name)) {
        println!("{}", table::HEADER);
    }
    for (name, benchmark) in BENCHMARKS {
        if is_selected(name) {
            for row in benchmark(&bench).with_context(|| format!("the benchmark '{name}' failed"))? {
                println!("{row}");
            }
        }
    }

    let peers = [&bench.arangosh, &bench.python, &bench.curl, &bench.etcd];
    let versions = peers.map(|peer| format!("{} {}", peer.name, peer.version.as_deref().unwrap_or("not installed")));
    println!(
        "\nMeasured on {} cores; {}.",
        thread::available_parallelism()?,
        versions.join(", ")
    );

    // After a failure the directory remains, with the logs of the servers.
    Ok(bench.sh.remove_path(&bench.folder)?)
}

fn prepare(options: &Options) -> Result<Bench> {
    let sh = workspace::shell()?;
    let program = match &options.program {
        Some(program) => program.clone(),
        None => workspace::build_program(&sh, "dist")?,
    };

    // This avoids the system's temporary directory, which may be in memory, where fsync costs nothing.
    let folder = workspace::target_dir().join("bench");
    sh.remove_path(&folder)?;
    sh.create_dir(&folder)?;

    let size = if options.quick { Size::QUICK } else { Size::FULL };
    Ok(Bench {
        program,
        plain_rhai: options.plain_rhai.clone(),
        folder,
        cluster_sizes: options
            .collections
            .clone()
            .unwrap_or_else(|| size.simulated_collections.into()),
        size,
        arangosh: Peer::find(&sh, "arangosh", &options.arangosh),
        python: Peer::find(&sh, "Python", &options.python.interpreter),
        curl: Peer::find(&sh, "curl", "curl"),
        etcd: Peer::find(&sh, "etcd", "etcd"),
        sh,
    })
}
