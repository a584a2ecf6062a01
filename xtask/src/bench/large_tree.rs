//! The agency's tree of a large, healthy cluster: that of a small one with additional collections.

use std::path::PathBuf;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::stores::{Agency, Store};
use super::{Bench, http};

const SHARDS: usize = 3;

/// Above all ids of a new cluster.
const FIRST_ID: usize = 100_000_000;

/// Returns the path of a JSON file with the tree; the first call of a run writes it.
pub(super) fn file(bench: &Bench) -> Result<PathBuf> {
    let path = bench.folder.join("tree.json");
    if path.exists() {
        return Ok(path);
    }

    let agency = Agency::start(bench, "tree", &["--dbservers", "3", "--coordinators", "1"])?;
    let mut response = http::json(
        agency.leader_address()?,
        "POST",
        "/_api/agency/read",
        r#"[["/arango"]]"#,
    )?;
    let mut tree = response[0].take();
    add_collections(&mut tree["arango"], bench.size.collections).context("the new cluster's tree is incomplete")?;

    bench.sh.write_file(&path, tree.to_string())?;
    Ok(path)
}

/// Adds copies of the collection `_users`, with two replicas of each shard.
fn add_collections(tree: &mut Value, count: usize) -> Option<()> {
    let servers: Vec<String> = tree["Plan"]["DBServers"].as_object()?.keys().cloned().collect();
    let collections = tree["Plan"]["Collections"]["_system"].as_object()?;
    let (users_id, users) = collections
        .iter()
        .find(|(_, collection)| collection["name"] == "_users")?;
    let users_shard = tree["Current"]["Collections"]["_system"][users_id]
        .as_object()?
        .values()
        .next()?
        .clone();

    let mut users = users.clone();
    // The copies have other shards than the prototype of the system collections.
    users.as_object_mut()?.remove("distributeShardsLike");

    // Each collection takes one id for itself and one for each shard.
    let ids = (FIRST_ID..).step_by(1 + SHARDS);
    for (number, id) in ids.take(count).enumerate() {
        let mut planned = users.clone();
        planned["id"] = json!(id.to_string());
        planned["name"] = json!(format!("c{number}"));
        planned["isSystem"] = json!(false);
        planned["numberOfShards"] = json!(SHARDS);
        planned["shards"] = json!({});

        let mut current = json!({});
        for shard in 1..=SHARDS {
            let name = format!("s{}", id + shard);
            let replicas = json!([0, 1].map(|replica| &servers[(number + shard + replica) % servers.len()]));
            current[&name] = users_shard.clone();
            current[&name]["servers"] = replicas.clone();
            current[&name]["failoverCandidates"] = replicas.clone();
            planned["shards"][&name] = replicas;
        }

        tree["Plan"]["Collections"]["_system"][id.to_string()] = planned;
        tree["Current"]["Collections"]["_system"][id.to_string()] = current;
    }

    tree["Sync"]["LatestID"] = json!(FIRST_ID + count * (1 + SHARDS));
    Some(())
}
