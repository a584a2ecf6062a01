//! Embedding a host: building it, its first evaluation, and calls of script functions.
//!
//! `cargo bench --bench embed [-- ROUNDS]` builds ROUNDS hosts, one after the other, and makes a hundred times as many calls
//! of each kind in one host, after some to warm up. Each call is timed on its own.

#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a benchmark prints, and fails by panicking"
)]

use agencysh::Host;
use serde_json::{Value, json};

mod common;

/// Calls for each round.
const CALLS: usize = 100;

const SCRIPT: &str = "fn f(x) { x + 1 } fn same(map) { map }";

/// The same in a script that imports a module.
const IMPORTING: &str = "import \"assert\" as assert; fn f(x) { x + 1 }";

fn main() {
    let rounds = common::number_argument(200);
    println!("{:44}{:>10}{:>10}{:>6}", "", "median", "99 %", "unit");
    // initializes everything that exists once per process
    first_eval();
    print_row("host built", &samples(rounds, || drop(build())), 1e3, "ms");
    print_row(
        "host built, first eval, dropped",
        &samples(rounds, first_eval),
        1e3,
        "ms",
    );
    let host = build();
    drop(host.run_str("embed", SCRIPT, &[] as &[&str]).unwrap());
    print_calls(rounds, "call of fn f(x) { x + 1 }", &host, "f", &json!([1]));
    let members = (0..10).map(|number| (format!("member{number}"), json!(number)));
    let map = Value::Object(members.collect());
    print_calls(
        rounds,
        "call with a map of ten members in and out",
        &host,
        "same",
        &json!([map]),
    );
    drop(host.run_str("embed", IMPORTING, &[] as &[&str]).unwrap());
    print_calls(rounds, "call in a script with an import", &host, "f", &json!([1]));
    let evals = samples(rounds * CALLS / 10, || drop(host.eval("1 + 1").unwrap()));
    print_row("eval of 1 + 1", &evals, 1e6, "µs");
}

fn build() -> Host {
    Host::builder().build().unwrap()
}

fn first_eval() {
    drop(build().eval("1").unwrap());
}

fn print_calls(rounds: usize, name: &str, host: &Host, function: &str, arguments: &Value) {
    let call = || drop(host.call(function, arguments.clone()).unwrap());
    (0..CALLS).for_each(|_| call());
    print_row(name, &samples(rounds * CALLS, call), 1e6, "µs");
}

/// Seconds that each of `count` runs took, in ascending order.
fn samples(count: usize, work: impl Fn()) -> Vec<f64> {
    common::sorted(count.max(1), |_| common::seconds(&work))
}

fn print_row(name: &str, sorted: &[f64], scale: f64, unit: &str) {
    let percentile = |n: usize| sorted[(sorted.len() * n / 100).min(sorted.len() - 1)] * scale;
    println!("{name:44}{:10.2}{:10.2}{unit:>6}", percentile(50), percentile(99));
}
