//! The shards that jobs work on, and the servers that may get them.

use agencysh_model::{Collection, Role, Shard, Tree};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

/// The shards of collections that have replication version 1 and no `distributeShardsLike`. Other shards move with
/// them.
pub(super) fn prototype_shards(tree: &Tree) -> impl Iterator<Item = Shard<'_>> {
    let prototypes = tree.collections().filter(is_prototype);
    prototypes.flat_map(|collection| collection.shards())
}

/// Returns whether a collection has replication version 1 and no `distributeShardsLike`.
pub(super) fn is_prototype(collection: &Collection<'_>) -> bool {
    collection.distribute_shards_like().is_none() && !collection.has_logs()
}

/// The servers that may get a new shard, except those for which `excluded` is true.
pub(super) fn eligible_servers(tree: &Tree, excluded: impl Fn(&str) -> bool) -> impl Iterator<Item = &str> {
    let servers = tree.planned_servers(Role::DbServer);
    servers
        .filter(move |server| !excluded(server.id) && server.accepts_shards())
        .map(|server| server.id)
}

/// Chooses a server at random.
pub(super) fn choose_random<'a>(servers: impl Iterator<Item = &'a str>, random: &mut StdRng) -> Option<&'a str> {
    servers.collect::<Vec<_>>().choose(random).copied()
}
