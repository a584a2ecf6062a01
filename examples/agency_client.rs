//! The library without scripts: a cluster, and a client of its agency.
//!
//! ```sh
//! cargo run --example agency_client
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::time::Duration;

use agencysh::{AgencyClient, Cluster, Host, LaunchOptions, RunningServers};
use serde_json::json;

type AnyError = Box<dyn std::error::Error>;

/// Creates a client of running agents.
fn connect(endpoints: &[String]) -> Result<AgencyClient, AnyError> {
    let host = Host::builder().target(RunningServers::new(endpoints)?).build()?;
    // Each operation may take ten seconds, and all of them together a minute.
    let agency = host.agency()?.with_timeout(Duration::from_secs(10));
    Ok(agency.with_deadline(Duration::from_secs(60)))
}

/// Reads, writes and preconditions.
fn use_client(agency: &AgencyClient) -> Result<i64, AnyError> {
    agency.set("Jobs/Next", 1.into())?;
    agency.increment("Jobs/Next", 2)?;
    let lock = |owner: &str| agency.cas("Jobs/Owner", None, Some(owner.into()));
    assert!(lock("me")?, "the key does not exist");
    assert!(!lock("you")?, "the key exists");

    // This write has a precondition.
    let done = json!([{ "Jobs/Done": { "op": "push", "new": 7 } }, { "Jobs/Owner": "you" }]);
    assert_eq!(agency.write(&done)?, None);

    // This reads, modifies and writes the value, and retries if another client was faster.
    agency.update("Jobs/Next", |next| Some(json!(next?.as_i64()? * 2)))?;

    let next = agency.get("Jobs/Next")?;
    Ok(next.and_then(|next| next.as_i64()).unwrap_or_default())
}

fn main() -> Result<(), AnyError> {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0))?;
    let endpoints: Vec<String> = cluster.servers()?.into_iter().map(|agent| agent.endpoint).collect();
    let agency = connect(&endpoints)?;
    let next = use_client(&agency)?;

    println!("the next job is {next}");
    assert_eq!(next, 6);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_runs() {
        main().unwrap();
    }
}
