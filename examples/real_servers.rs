//! Starts three real agents, kills their leader, and writes a key from a script. It needs no Cargo feature.
//!
//! Its argument is the path of an arangod. Without one, it uses the installed arangod.

use agencysh::{Action, Cluster, Host, HostError, LaunchOptions};
use serde_json::json;

pub(crate) fn run(arangod: &str) -> Result<(), HostError> {
    let options = LaunchOptions::from_json(&json!({ "arangod": arangod, "agents": 3 }))?;
    let cluster = Cluster::launch(options)?;
    let agency = cluster.agency()?;
    cluster.act(&agency.leader()?.id, &Action::KILL)?;

    // The write is retried until the other two agents have elected a leader.
    let host = Host::builder().target(cluster).build()?;
    host.eval(r#"agency::set("Shop/open", true)"#)?;
    assert_eq!(agency.get("Shop/open")?, Some(json!(true)));
    Ok(())
}

fn main() -> Result<(), HostError> {
    run(std::env::args().nth(1).as_deref().unwrap_or("arangod"))
}
