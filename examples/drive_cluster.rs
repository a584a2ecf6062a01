//! A test of a failover: agents in this process, whose leader is killed.
//!
//! ```sh
//! cargo test --example drive_cluster
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use agencysh::{Action, Cluster, LaunchOptions};

/// Kills the leader; returns the id of the next one.
fn replace_leader(cluster: &Cluster) -> Result<String, Box<dyn std::error::Error>> {
    let agency = cluster.agency()?;
    let before = agency.leader()?.id;
    cluster.act(&before, &Action::KILL)?;

    // Requests are retried until there is a new leader.
    agency.set("Test/Survived", before.into())?;
    Ok(agency.leader()?.id)
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let cluster = Cluster::launch(LaunchOptions::embedded(3, 0, 0))?;
    println!("the new leader is {}", replace_leader(&cluster)?);
    cluster.shutdown()?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use agencysh::{Host, State};

    use super::*;

    #[test]
    fn what_was_written_outlives_the_leader() -> Result<(), Box<dyn std::error::Error>> {
        let cluster = Cluster::launch(LaunchOptions::embedded(3, 0, 0))?;
        let agency = cluster.agency()?;
        let first = agency.leader()?.id;
        agency.set("Test/Before", 1.into())?;

        let second = replace_leader(&cluster)?;
        assert_ne!(first, second);
        assert_eq!(agency.get("Test/Before")?, Some(1.into()));
        assert_eq!(agency.get("Test/Survived")?, Some(first.clone().into()));

        // The first leader returns as a follower, and a script waits for it.
        cluster.act(&first, &Action::Restart(Vec::new()))?;
        let host = Host::builder()
            .target(cluster.clone())
            .deadline(Duration::from_secs(60))
            .build()?;
        let followers = "
            while !agency::health().healthy { sleep(0.05); }
            agency::agents().len()";
        assert_eq!(host.eval(followers)?.to_json()?, 3);
        assert!(cluster.servers()?.iter().all(|agent| agent.state == State::Running));
        Ok(())
    }

    #[test]
    fn the_example_runs() {
        main().unwrap();
    }
}
