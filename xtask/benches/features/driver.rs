//! Times one feature in Rust. `xtask/src/bench/features/mod.rs` describes the arguments and the output.

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::env;
use std::error::Error;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use agencysh::{Host, Permissions, RunningServers, Script, TestOptions, Verdict};
use serde_json::{Value, json};

type Result<T> = std::result::Result<T, Box<dyn Error>>;
type Call<'a> = Box<dyn Fn() -> Result<Value> + 'a>;

#[allow(clippy::disallowed_methods, reason = "no script names this file")]
fn read_json(name: &str) -> Result<Value> {
    Ok(serde_json::from_slice(&std::fs::read(name)?)?)
}

fn length(list: Option<Value>) -> Value {
    json!(list.as_ref().and_then(Value::as_array).map(Vec::len))
}

fn count_items(collections: Option<Value>) -> Value {
    let collections = collections
        .iter()
        .filter_map(Value::as_object)
        .flat_map(|by_id| by_id.values());
    let names = collections.filter_map(|collection| collection["name"].as_str());
    json!(names.filter(|name| name.starts_with("item")).count())
}

fn call<'a, I: 'a>(input: I, action: impl Fn(&I) -> Result<Value> + 'a) -> Call<'a> {
    Box::new(move || action(&input))
}

/// Makes the input of a feature, which is not timed, and returns the call that is.
fn prepare<'a>(host: &'a Host, feature: &str) -> Result<Call<'a>> {
    let records = read_json("records.json")?;
    let small = || json!(["item"]);

    Ok(match feature {
        "get" => call(host.agency()?, |agency| Ok(length(agency.get("Bench/small")?))),
        "get-large" => call(host.agency()?, |agency| Ok(length(agency.get("Bench/large")?))),
        "set" => call(host.agency()?, move |agency| {
            Ok(agency.set("Bench/written", small())?.into())
        }),
        "set-large" => call(host.agency()?, move |agency| {
            Ok(agency.set("Bench/written", records.clone())?.into())
        }),
        "cas" => call(host.agency()?, move |agency| {
            Ok(agency.cas("Bench/small", Some(small()), Some(small()))?.into())
        }),
        "transaction" => {
            let transactions = read_json("transaction.json")?;
            call(host.agency()?, move |agency| Ok(agency.write(&transactions[0])?.into()))
        }
        "wait" => call(host.agency()?, |agency| {
            let exists = |value: Option<&Value>| value.is_some();
            Ok(length(agency.wait_until(
                "Bench/large",
                Duration::from_secs(30),
                exists,
            )?))
        }),
        "filter-plan" => call(host.agency()?, |agency| {
            Ok(count_items(agency.get("Plan/Collections/_system")?))
        }),
        "dump" => call(host.cluster()?, |cluster| Ok(cluster.dump("dumps")?.is_file().into())),
        "call" => {
            host.run(Script::text("<echo>", "fn echo(value) { value }"))?;
            call(records, move |records| {
                Ok(length(Some(host.call("echo", json!([records]))?)))
            })
        }
        "check" => call("mistake.rhai", move |path| Ok(host.check_file(path)?.len().into())),
        "test" => call([PathBuf::from("sums_test.rhai")], move |paths| {
            Ok(host.tests(paths, TestOptions::default())?.count(Verdict::Passed).into())
        }),
        _ => return Err(format!("unknown feature '{feature}'").into()),
    })
}

fn main() -> Result<()> {
    let mut arguments = env::args().skip(1);
    let feature = arguments.next().ok_or("the feature is missing")?;
    let budget: f64 = arguments.next().ok_or("the budget is missing")?.parse()?;

    let mut builder = Host::builder().permissions(Permissions::all());
    if let Some(topology) = env::var_os("AGENCYSH_TOPOLOGY") {
        builder = builder.target(RunningServers::from_topology(topology)?);
    }
    let host = builder.build()?;
    let action = prepare(&host, &feature)?;

    let mut durations = Vec::new();
    let mut total = 0.0;
    let mut result = Value::Null;
    while total < budget || (durations.len() < 3 && total < 10.0 * budget) {
        let started = Instant::now();
        result = action()?;
        let seconds = started.elapsed().as_secs_f64();
        durations.push(seconds);
        total += seconds;
    }

    println!("{}", json!([durations, result]));
    Ok(())
}
