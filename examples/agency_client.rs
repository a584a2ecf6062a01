//! The library without scripts: a cluster, a client of its agency, and the agency's tree on its own.
//!
//! ```sh
//! cargo run --example agency_client
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::time::Duration;

use agencysh::client::{ClientError, Endpoint, Outcome, RunControl, Transaction};
use agencysh::store::{self, Store, Value as AgencyValue};
use agencysh::{AgencyClient, Cluster, LaunchOptions};
use serde_json::json;

type AnyError = Box<dyn std::error::Error>;

/// Creates a client of running agents.
fn connect(endpoints: &[String]) -> Result<AgencyClient, AnyError> {
    let mut options = AgencyClient::builder().timeout(Duration::from_secs(10));
    for endpoint in endpoints {
        options = options.endpoint(Endpoint::parse(endpoint)?);
    }
    // requests fail after the deadline, or after `interrupt` was called on it
    Ok(options.build(RunControl::after(Some(Duration::from_secs(60))))?)
}

/// Reads, writes and preconditions.
fn use_client(agency: &AgencyClient) -> Result<i64, AnyError> {
    agency.set("Jobs/Next", 1.into())?;
    agency.increment("Jobs/Next", 2)?;
    assert!(agency.cas("Jobs/Owner", None, "me".into())?, "the key does not exist");
    assert!(!agency.cas("Jobs/Owner", None, "you".into())?, "the key exists");

    // a write with a precondition
    let done = Transaction::new().push("/arango/Jobs/Done", 7);
    let outcome = agency.write(&[done.when_equal("/arango/Jobs/Owner", "you")])?;
    assert!(matches!(outcome.outcome(0), Outcome::PreconditionFailed));

    // read, modify and write; retried when another client was faster
    agency.update("Jobs/Next", |next| {
        Ok::<_, ClientError>(Some(json!(next.and_then(|next| next.as_i64()).unwrap_or(0) * 2)))
    })?;

    let next = agency.get("Jobs/Next")?;
    Ok(next.and_then(|next| next.as_i64()).unwrap_or_default())
}

/// The tree of an agent as a data structure, without server or threads.
fn use_store() -> Result<AgencyValue, AnyError> {
    let mut store = Store::default();
    let initial = store::parse(br#"{"/a/b": {"op": "set", "new": 1}, "/a/c": {"op": "push", "new": "x"}}"#)?;
    store.apply(initial.as_object().ok_or("no operations")?)?;

    // copies are cheap, and later writes do not change them
    let before = store.clone();
    let increment = store::parse(br#"{"/a/b": {"op": "increment"}}"#)?;
    store.apply(increment.as_object().ok_or("no operations")?)?;
    assert_ne!(before, store);

    Ok(store.get("/a/b").cloned().ok_or("key not found")?)
}

fn main() -> Result<(), AnyError> {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0))?;
    let endpoints: Vec<String> = cluster.servers()?.into_iter().map(|agent| agent.endpoint).collect();
    let agency = connect(&endpoints)?;
    let next = use_client(&agency)?;

    println!("the next job is {next}; the store has {:?}", use_store()?);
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

    #[test]
    fn the_store_increments() {
        assert_eq!(use_store().unwrap(), AgencyValue::from(2));
    }
}
