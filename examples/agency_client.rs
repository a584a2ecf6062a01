//! The library without scripts: a cluster, and a client of its agency.
//!
//! ```sh
//! cargo run --example agency_client
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::time::Duration;

use agencysh::{AgencyClient, ClientError, Cluster, Endpoint, LaunchOptions, Outcome, RunControl, Transaction};
use serde_json::json;

type AnyError = Box<dyn std::error::Error>;

/// Creates a client of running agents.
fn connect(endpoints: &[String]) -> Result<AgencyClient, AnyError> {
    let mut options = AgencyClient::builder().timeout(Duration::from_secs(10));
    for endpoint in endpoints {
        options = options.endpoint(Endpoint::parse(endpoint)?);
    }
    // Requests fail after the deadline, or after `interrupt` has been called on the `RunControl`.
    Ok(options.build(RunControl::after(Some(Duration::from_secs(60))))?)
}

/// Reads, writes and preconditions.
fn use_client(agency: &AgencyClient) -> Result<i64, AnyError> {
    agency.set("Jobs/Next", 1.into())?;
    agency.increment("Jobs/Next", 2)?;
    let lock = |owner: &str| agency.cas("Jobs/Owner", None, Some(owner.into()));
    assert!(lock("me")?, "the key does not exist");
    assert!(!lock("you")?, "the key exists");

    // This write has a precondition.
    let done = Transaction::new().push("/arango/Jobs/Done", 7);
    let outcome = agency.write(&[done.when_equal("/arango/Jobs/Owner", "you")])?;
    assert!(matches!(outcome.outcome(0), Outcome::PreconditionFailed));

    // This reads, modifies and writes the value, and retries if another client was faster.
    agency.update("Jobs/Next", |next| {
        Ok::<_, ClientError>(Some(json!(next.and_then(|next| next.as_i64()).unwrap_or(0) * 2)))
    })?;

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
