//! Cost of a call of a built-in function in a script's loop, compared with any function call in the engine.
//!
//! `cargo bench --bench calls [-- ROUNDS]` runs the same loop in a host and in a bare engine with the same settings, in
//! turns, and prints nanoseconds per iteration without the empty loop, and the ratio. The bare engine calls a function
//! that does the same work without a host; it is in a module, as built-in functions are. The minimum of all rounds counts,
//! as other load on the machine only adds time.

#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::cast_precision_loss,
    reason = "a benchmark prints, and fails by panicking"
)]

use std::net::IpAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use agencysh::Host;
use agencysh::natives::NAMESPACES;
use rand::Rng as _;
use rhai::{Engine, FLOAT, INT, Module};

mod common;

const ITERATIONS: usize = 100_000;

/// Name and the two loop bodies that are compared.
type Pair = (&'static str, &'static str, &'static str);

const CALLS: &[Pair] = &[
    ("time::now()", "x = time::now();", "x = plain::now();"),
    ("random::float()", "x = random::float();", "x = plain::random();"),
    (
        "net::ip_version(text)",
        "x = net::ip_version(\"::1\");",
        "x = plain::ip_version(\"::1\");",
    ),
];

const INTERPOLATION: Pair = ("interpolation", "x = `/a/${i}/x`;", "x = `/a/${i}/x`;");

fn main() {
    let rounds = common::number_argument(21);
    let host = Host::builder().build().unwrap();
    let in_host = |body: &str| {
        drop(host.eval(&script(body)).unwrap());
    };
    let (bare, interning) = (bare(false), bare(true));
    let in_bare = |body: &str| bare.run(&script(body)).unwrap();
    let in_interning = |body: &str| interning.run(&script(body)).unwrap();
    println!("{:30}{:>8}{:>8}{:>8}", "built-in / bare engine", "ns", "ns", "ratio");
    for pair in CALLS {
        compare(rounds, pair, &in_host, &in_bare);
    }
    println!("host / bare engine with interned strings");
    compare(rounds, &INTERPOLATION, &in_host, &in_interning);
}

fn script(body: &str) -> String {
    format!("let x = (); let map = #{{a: 1, b: 2, c: 3}}; for i in 0..{ITERATIONS} {{ {body} }}")
}

/// An engine with those settings of a host that cost time, without its functions.
fn bare(has_interned_strings: bool) -> Engine {
    let mut engine = Engine::new();
    engine
        .set_max_call_levels(256)
        .set_max_expr_depths(256, 256)
        .set_strict_variables(true);
    if !has_interned_strings {
        engine.set_max_strings_interned(0);
    }
    // the same checks of deadline and cancellation as in a host
    let (cancelled, expired) = (AtomicBool::new(false), AtomicBool::new(false));
    let (operations, start) = (AtomicU32::new(0), Mutex::new(Instant::now()));
    engine.on_progress(move |_| {
        let operation = operations.load(Ordering::Relaxed).wrapping_add(1);
        operations.store(operation, Ordering::Relaxed);
        let is_checked = expired.load(Ordering::Relaxed) || operation.is_multiple_of(1024);
        let is_late = is_checked && start.lock().is_ok_and(|start| start.elapsed().as_secs() > 3600);
        (cancelled.load(Ordering::Relaxed) || is_late).then_some(rhai::Dynamic::UNIT)
    });
    let mut module = Module::new();
    module.set_native_fn("now", || -> Result<FLOAT, _> {
        Ok(SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_secs_f64())
    });
    module.set_native_fn("random", || -> Result<FLOAT, _> {
        Ok((rand::rng().next_u64() >> 11) as FLOAT / (1_u64 << 53) as FLOAT)
    });
    module.set_native_fn("ip_version", |text: &str| -> Result<INT, _> {
        Ok(match text.parse() {
            Ok(IpAddr::V4(_)) => 4,
            Ok(IpAddr::V6(_)) => 6,
            Err(_) => 0,
        })
    });
    // as many modules to search as in a host
    for (name, _) in NAMESPACES {
        engine.register_static_module(format!("{name}_"), Module::new().into());
    }
    engine.register_static_module("plain", module.into());
    engine
}

/// Runs both bodies and both empty loops in turns, and prints the minimal times.
fn compare(rounds: usize, pair: &Pair, left: &dyn Fn(&str), right: &dyn Fn(&str)) {
    let (name, left_body, right_body) = pair;
    let mut minima = [f64::INFINITY; 4];
    for _ in 0..rounds {
        let times = [
            nanoseconds(|| left(left_body)),
            nanoseconds(|| left("")),
            nanoseconds(|| right(right_body)),
            nanoseconds(|| right("")),
        ];
        for (minimum, time) in minima.iter_mut().zip(times) {
            *minimum = minimum.min(time);
        }
    }
    let [left, left_empty, right, right_empty] = minima;
    let (left, right) = (left - left_empty, right - right_empty);
    println!("{name:30}{left:8.0}{right:8.0}{:8.2}", left / right);
}

/// Time per iteration.
fn nanoseconds(work: impl FnOnce()) -> f64 {
    common::seconds(work) * 1e9 / ITERATIONS as f64
}
