//! Sequential reads of one small value from one agent: by a script, by plain ureq, by Python's clients.
//!
//! `cargo bench --bench gets [-- COUNT [ROUNDS]]` starts an agent in its own process. The clients take turns; medians
//! and ratios are printed. Python's clients are skipped where they are not installed (`pip install httpx`).

#![allow(clippy::print_stdout, reason = "a benchmark prints its figures")]
#![allow(clippy::unwrap_used, reason = "a benchmark fails by panicking")]

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Instant;

mod common;

use common::median;

const AGENCYSH: &str = env!("CARGO_BIN_EXE_agencysh");
const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/bench");

/// An agent in its own process, which is killed on drop.
struct Agent {
    process: Child,
    address: String,
}

impl Agent {
    fn start() -> Self {
        let script = format!("{SCRIPTS}/serve.rhai");
        let mut process = Command::new(AGENCYSH)
            .args(["run", "--embedded=1", &script])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(process.stdout.as_mut().unwrap())
            .read_line(&mut line)
            .unwrap();
        let address = line.trim().trim_start_matches("tcp://").to_owned();
        Self { process, address }
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // it may have exited already
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Name, and a function that returns requests per second, or nothing if the client is not installed.
type Client<'a> = (&'a str, Box<dyn Fn() -> Option<f64> + 'a>);

fn main() {
    let mut numbers = std::env::args().skip(1).filter_map(|argument| argument.parse().ok());
    let count: usize = numbers.next().unwrap_or(10_000);
    let rounds = numbers.next().unwrap_or(5);
    let agent = Agent::start();
    let address = agent.address.as_str();
    let script = || {
        let endpoint = format!("tcp://{address}");
        let script = format!("{SCRIPTS}/gets.rhai");
        by_command(AGENCYSH, &["run", "--endpoint", &endpoint, &script, &count.to_string()])
    };
    let python = |file: &str| by_command("python3", &[&format!("{SCRIPTS}/{file}"), address, &count.to_string()]);
    let clients: Vec<Client<'_>> = vec![
        ("ureq", Box::new(|| Some(by_ureq(address, count)))),
        ("script, agency.get", Box::new(script)),
        ("Python http.client", Box::new(|| python("gets_http_client.py"))),
        ("Python httpx", Box::new(|| python("gets_httpx.py"))),
    ];
    let mut rates: Vec<Vec<f64>> = clients.iter().map(|_| Vec::new()).collect();
    for _ in 0..rounds {
        for ((_, run), rates) in clients.iter().zip(&mut rates) {
            rates.extend(run());
        }
    }
    let script_rate = median(&mut rates[1].clone());
    println!("{:<22}{:>12}{:>22}", "client", "requests/s", "script / client");
    for ((name, _), rates) in clients.iter().zip(&mut rates) {
        match median(rates) {
            rate if rate > 0.0 => println!("{name:<22}{rate:>12.0}{:>22.2}", script_rate / rate),
            _ => println!("{name:<22}{:>12}", "not installed"),
        }
    }
}

fn by_ureq(address: &str, count: usize) -> f64 {
    let agent = ureq::Agent::new_with_defaults();
    let url = format!("http://{address}/_api/agency/read");
    let get = || {
        let mut response = agent
            .post(&url)
            .header("content-type", "application/json")
            .send(r#"[["/arango/bench/value"]]"#)
            .unwrap();
        let body = response.body_mut().read_to_vec().unwrap();
        let value: serde_json::Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(value[0]["arango"]["bench"]["value"], 1);
    };
    (0..200).for_each(|_| get());
    let start = Instant::now();
    (0..count).for_each(|_| get());
    count as f64 / start.elapsed().as_secs_f64()
}

fn by_command(program: &str, arguments: &[&str]) -> Option<f64> {
    let output = Command::new(program)
        .args(arguments)
        .stderr(Stdio::null())
        .output()
        .ok()?;
    String::from_utf8(output.stdout).ok()?.trim().parse().ok()
}
