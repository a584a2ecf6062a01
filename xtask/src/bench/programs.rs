//! The benchmarks that run the program. Most of them time the whole process, start-up included.

use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use xshell::{Cmd, Shell, cmd};

use super::stores::{Agency, Store};
use super::table::{Row, Unit};
use super::{Bench, large_tree};
use crate::cluster::Cluster;
use crate::workspace;

/// Start-up takes only milliseconds, so it varies more than other tasks, and extra rounds are cheap.
const STARTUP_ROUNDS_FACTOR: usize = 5;

pub(super) fn startup(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let rounds = bench.size.rounds * STARTUP_ROUNDS_FACTOR;

    let alone = cmd!(sh, "{program} eval 1");
    let with_agents = cmd!(sh, "{program} eval 'agency::current().leader(); 0'");

    Ok(vec![
        Row::measure("Start, evaluate `1`, exit", Unit::Seconds, rounds, || seconds(&alone))?,
        Row::measure(
            "The same with three embedded agents and their election",
            Unit::Seconds,
            rounds,
            || seconds(&with_agents),
        )?,
    ])
}

pub(super) fn scripts(bench: &Bench) -> Result<Vec<Row>> {
    Ok(vec![
        compare_with_python(bench, "Script: a loop of two million steps", "loop", &[])?,
        compare_with_python(bench, "Script: `map` and `filter` with closures", "closures", &[])?,
    ])
}

/// Measures what the host adds to Rhai's own time, with scripts that call none of its functions.
pub(super) fn overhead(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    if !has_gnu_time(bench, "overhead") {
        return Ok(Vec::new());
    }
    let plain = match &bench.plain_rhai {
        Some(plain) => plain.clone(),
        None => build_plain_rhai(sh)?,
    };

    let mut rows = Vec::new();
    for (name, work) in [
        ("assign", "assign to keys and elements"),
        ("default", "count in a map with `??`"),
        ("calls", "call a function"),
        ("module", "call a function of a module"),
    ] {
        let script = format!("xtask/benches/overhead/{name}.rhai");
        check_same_output(&cmd!(sh, "{program} run {script}"), Some(&cmd!(sh, "{plain} {script}")))?;

        rows.push(Row::compare(
            &format!("Script: {work}; processor time"),
            Unit::Seconds,
            bench.size.rounds,
            || Ok(resource_usage(bench, program, &["run", &script])?.processor_seconds),
            "plain `rhai::Engine`",
            Some(|| Ok(resource_usage(bench, &plain, &[&script])?.processor_seconds)),
        )?);
    }
    Ok(rows)
}

fn build_plain_rhai(sh: &Shell) -> Result<PathBuf> {
    // With both packages selected, Cargo gives the dependencies the features that they have in agencysh.
    cmd!(
        sh,
        "cargo build --locked --profile dist --package agencysh --package xtask"
    )
    .args(["--features", "xtask/plain-rhai", "--bin", "plain-rhai"])
    .run()?;
    Ok(workspace::profile_dir("dist").join("plain-rhai"))
}

pub(super) fn tree(bench: &Bench) -> Result<Vec<Row>> {
    let file = large_tree::file(bench)?;
    let task = format!(
        "Script: compare `Plan` and `Current` in {} MB of JSON",
        file.metadata()?.len() / 1_000_000
    );
    let row = compare_with_python(bench, &task, "plan_current", &[&file.to_string_lossy()])?;
    Ok(vec![row])
}

/// Runs the same JavaScript in agencysh and in arangosh, against one emulated cluster.
pub(super) fn javascript(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, size, .. } = bench;
    let servers = ["--agents", "1", "--dbservers", "1", "--coordinators", "1"];
    let cluster = Cluster::start(program, &bench.folder.join("javascript"), &servers)?;
    let endpoint = cluster.coordinator_url()?.replace("http:", "tcp:");

    let mut rows = Vec::new();
    for (name, work) in [
        ("start", "connect, ask for the version, exit"),
        ("requests", "insert and read 1500 documents, one at a time"),
        ("batches", "insert and query 40000 documents in batches"),
        ("assertions", "120000 assertions"),
        ("plan", "build and compare `Plan` and `Current` of 4000 collections"),
        ("expected", "search a graph of 30000 vertices, and sort them"),
    ] {
        let script = format!("xtask/benches/javascript/{name}.js");
        let own = cmd!(sh, "{program} run --endpoint {endpoint} {script}");
        let peer = bench.arangosh.installed().map(|arangosh| {
            cmd!(
                sh,
                "{arangosh} --quiet --server.endpoint {endpoint} --server.authentication false"
            )
            .args(["--javascript.execute", &script])
        });

        check_same_output(&own, peer.as_ref())?;
        let task = format!("JavaScript: {work}");
        rows.push(compare_commands(&task, size.rounds, &own, bench.arangosh.name, peer)?);
    }
    Ok(rows)
}

/// The script takes the times itself, because start-up would make the ratios look better than they are.
pub(super) fn text(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let output = cmd!(sh, "{program} run --endpoint none xtask/benches/javascript/text.js")
        .env("TEXT_LINES", bench.size.text_lines.to_string())
        .read()?;

    let mut rows = Vec::new();
    for line in output.lines() {
        let (ratio, operation) = line.split_once('\t').context("unexpected output of text.js")?;
        let task = format!("Four times the text: {operation}");
        rows.push(Row::measure(&task, Unit::Factor, 1, || Ok(ratio.parse()?))?);
    }
    Ok(rows)
}

pub(super) fn doctor(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let file = large_tree::file(bench)?;

    let doctor = cmd!(sh, "{program} doctor --dump {file}");
    let parse = "import json, sys; json.load(open(sys.argv[1]))";
    let python = bench
        .python
        .installed()
        .map(|python| cmd!(sh, "{python} -c {parse} {file}"));

    let task = format!("`doctor` on {} collections", bench.size.collections);
    let row = compare_commands(&task, bench.size.rounds, &doctor, "Python, parsing only", python)?;
    Ok(vec![row])
}

pub(super) fn dump(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let tree = large_tree::file(bench)?;

    // The servers of the tree do not exist, and the supervision must not start to replace them.
    let options = ["--from", &tree.to_string_lossy(), "--supervision-grace-period", "3600"];
    let agency = Agency::start(bench, "dump", &options)?;
    let topology = &agency.cluster.topology_file;

    let archive = bench.folder.join("dump.zip");
    let dump = cmd!(sh, "{program} --topology {topology} dump --output {archive}");
    let requests = dump_requests(bench, &agency)?;
    let curl = bench.curl.installed().map(|curl| cmd!(sh, "{curl} {requests...}"));

    let row = Row::compare(
        &format!("`dump` of three agents with {} collections", bench.size.collections),
        Unit::Seconds,
        bench.size.rounds,
        || {
            sh.remove_path(&archive)?;
            seconds(&dump)
        },
        "curl, download only",
        curl.map(|curl| move || seconds(&curl)),
    )?;
    Ok(vec![row])
}

/// The arguments with which curl saves what a dump contains: configuration, log and tree of each agent.
fn dump_requests(bench: &Bench, agency: &Agency) -> Result<Vec<String>> {
    let leader = agency.leader()?;
    let mut requests = Vec::new();

    for (index, address) in agency.addresses().iter().enumerate() {
        // A follower would redirect a read.
        let tree = if index == leader { "read" } else { "stores" };

        for route in ["config", "state", tree] {
            let file = bench.folder.join(format!("{route}{index}.json"));
            let mut request = vec![format!("http://{address}/_api/agency/{route}")];
            request.extend(["--silent", "--fail", "--output", &file.to_string_lossy()].map(String::from));
            if route == "read" {
                request.extend(["--data", r#"[["/"]]"#].map(String::from));
            }
            requests.push(request);
        }
    }
    Ok(requests.join(&"--next".to_owned()))
}

pub(super) fn requests(bench: &Bench) -> Result<Vec<Row>> {
    let agency = Agency::start(bench, "requests", &["--agents", "1"])?;
    let address = agency.leader_address()?.to_string();
    let count = bench.size.requests.to_string();

    let task = format!("Script: {count} reads from an agent, one at a time");
    Ok(vec![compare_with_python(bench, &task, "reads", &[&address, &count])?])
}

/// The script takes the time itself. The memory includes that of the agent, which runs in the same process.
pub(super) fn tasks(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let arguments = |count| ["run", "--embedded=1,0,0", "xtask/benches/tasks.rhai", count];
    let seconds_of = |count| -> Result<f64> { Ok(cmd!(sh, "{program}").args(arguments(count)).read()?.parse()?) };

    let mut rows = vec![Row::compare(
        "100 tasks that each wait for a request of 50 ms",
        Unit::Seconds,
        bench.size.rounds,
        || seconds_of("100"),
        "one task",
        Some(|| seconds_of("1")),
    )?];
    if has_gnu_time(bench, "tasks") {
        let peak = || Ok(resource_usage(bench, program, &arguments("1000"))?.peak_megabytes);
        rows.push(Row::measure("1000 such tasks; peak memory", Unit::Megabytes, 1, peak)?);
    }
    Ok(rows)
}

/// The script takes the time itself. A ratio of 10 is linear.
pub(super) fn questions(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let shards = "on 100,000 shards";
    let inputs = [
        ("select", shards),
        ("group_by", shards),
        ("count_by", shards),
        ("search_logs", "in 100 MB"),
    ];
    let rows = inputs.into_iter().map(|(question, input)| {
        let seconds_of = |size: &str| -> Result<f64> {
            let run = cmd!(
                sh,
                "{program} run --processes=1,0,0 xtask/benches/questions.rhai {question} {size}"
            );
            Ok(run.read()?.parse()?)
        };
        let task = format!("`{question}` {input}");
        let tenth = Some(|| seconds_of("10000"));
        Row::compare(
            &task,
            Unit::Seconds,
            bench.size.rounds,
            || seconds_of("100000"),
            "a tenth",
            tenth,
        )
    });
    rows.collect()
}

pub(super) fn simulation(bench: &Bench) -> Result<Vec<Row>> {
    let Bench { sh, program, .. } = bench;
    let test = "scripts/scenarios/shard_failover_test.rhai";

    let simulated = cmd!(sh, "{program} test --backend simulated {test}");
    let real = cmd!(sh, "{program} test --backend embedded {test}");

    let task = "A test of a shard's failover, in simulated time";
    let row = compare_commands(task, bench.size.rounds, &simulated, "real time", Some(real))?;
    Ok(vec![row])
}

/// One round for each size: with a fixed seed, every run does the same work.
pub(super) fn large_cluster(bench: &Bench) -> Result<Vec<Row>> {
    if !has_gnu_time(bench, "large-cluster") {
        return Ok(Vec::new());
    }

    let mut rows = Vec::new();
    for count in bench.cluster_sizes.iter().map(usize::to_string) {
        let script = "xtask/benches/large_cluster.rhai";
        let usage = resource_usage(
            bench,
            &bench.program,
            &["run", "--simulated=3,5,1", "--seed=1", script, &count],
        )?;

        let task = format!("Simulation: create {count} collections, fail a DB-server; processor time");
        rows.push(Row::measure(&task, Unit::Seconds, 1, || Ok(usage.processor_seconds))?);
        rows.push(Row::measure("The same; peak memory", Unit::Megabytes, 1, || {
            Ok(usage.peak_megabytes)
        })?);
    }
    Ok(rows)
}

/// Compares `xtask/benches/NAME.rhai` with `xtask/benches/NAME.py`, which must print the same.
fn compare_with_python(bench: &Bench, task: &str, name: &str, arguments: &[&str]) -> Result<Row> {
    let Bench { sh, program, .. } = bench;
    let own = cmd!(sh, "{program} run xtask/benches/{name}.rhai {arguments...}");
    let python = bench
        .python
        .installed()
        .map(|python| cmd!(sh, "{python} xtask/benches/{name}.py {arguments...}"));

    check_same_output(&own, python.as_ref())?;
    compare_commands(task, bench.size.rounds, &own, bench.python.name, python)
}

fn check_same_output(own: &Cmd, peer: Option<&Cmd>) -> Result<()> {
    let Some(peer) = peer else { return Ok(()) };
    let actual = own.read()?;
    let expected = peer.read()?;
    ensure!(actual == expected, "`{own}` prints '{actual}' instead of '{expected}'");
    Ok(())
}

fn compare_commands(task: &str, rounds: usize, own: &Cmd, peer_name: &str, peer: Option<Cmd>) -> Result<Row> {
    Row::compare(
        task,
        Unit::Seconds,
        rounds,
        || seconds(own),
        peer_name,
        peer.map(|peer| move || seconds(&peer)),
    )
}

fn seconds(command: &Cmd) -> Result<f64> {
    let start = Instant::now();
    command.output()?;
    Ok(start.elapsed().as_secs_f64())
}

struct ResourceUsage {
    processor_seconds: f64,
    peak_megabytes: f64,
}

/// Returns whether [`resource_usage`] works, and otherwise says that the benchmark is skipped.
fn has_gnu_time(bench: &Bench, benchmark: &str) -> bool {
    let is_installed = cmd!(bench.sh, "time --version").output().is_ok();
    if !is_installed {
        eprintln!("skipping '{benchmark}': GNU time is not installed");
    }
    is_installed
}

fn resource_usage(bench: &Bench, program: &Path, arguments: &[&str]) -> Result<ResourceUsage> {
    let Bench { sh, folder, .. } = bench;
    let file = folder.join("usage.json");
    cmd!(sh, "time --format [%U,%S,%M] --output {file} {program} {arguments...}").read()?;

    let [user, system, kibibytes]: [f64; 3] =
        serde_json::from_str(&sh.read_file(&file)?).context("unexpected output of GNU time")?;
    Ok(ResourceUsage {
        processor_seconds: user + system,
        peak_megabytes: kibibytes * 1024.0 / 1e6,
    })
}
