//! The shards of a DB-server with replication version 1: synchronous replication, and catching up.
//!
//! The invariant: every server that Current lists for a shard, as in sync or as a candidate, has every acknowledged
//! write. So a leader acknowledges a write only when each listed server has confirmed it or has been removed from the
//! lists, and it can change the lists only while the Plan names it.
//!
//! * `follower`: handles the messages from the leader
//! * `leader`: writes, dropping followers, and copying the shard to them
//! * `shard`: one shard on this server, and its task
//!
//! Start with `shard`. `leader` and `follower` each add the methods and the state of one role to it.

mod follower;
mod leader;
mod shard;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use agencysh_model::tree::{changed_database_entries, changed_keys};
use agencysh_model::{Tree, paths};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::shard::{Context, LocalShard, Placement};
use super::store::{ShardStore, StoreError};
use crate::documents::ShardName;
use crate::member::{Member, MemberTiming};
use crate::web::statistics::Counter;
use crate::{environment, lock};

pub(super) use follower::{LeaderMessage, MESSAGE_PATH};

/// A change below these paths may concern any shard.
const SERVER_PATHS: [&str; 2] = [paths::HEALTH, paths::KNOWN_SERVERS];

/// Each refresh checks this many shards, round-robin. Changes in the agency are handled without waiting for a refresh.
const SHARDS_PER_REFRESH: usize = 100;

/// All shards that are planned for this server, or of which it has a copy.
pub(super) struct LocalShards {
    context: Arc<Context>,
    /// The errors of the store; taken by [`Self::run`].
    failures: Mutex<Option<mpsc::UnboundedReceiver<StoreError>>>,
    known: Mutex<KnownShards>,
}

#[derive(Default)]
struct KnownShards {
    /// The agency's tree at the last update.
    tree: Tree,
    /// Each shard with its task, which ends when the collection has been dropped.
    shards: BTreeMap<ShardName, (Arc<LocalShard>, JoinSet<()>)>,
    /// The position in `shards` at which the next refresh begins.
    next_to_refresh: usize,
}

impl LocalShards {
    pub(super) fn new(member: Arc<Member>, store: ShardStore, timing: MemberTiming) -> Self {
        let (failures, receiver) = mpsc::unbounded_channel();
        let context = Arc::new(Context {
            member,
            store,
            timing,
            dropped_followers: Counter::default(),
            failures,
        });

        Self {
            context,
            failures: Mutex::new(Some(receiver)),
            known: Mutex::default(),
        }
    }

    /// How often this server has dropped a follower that did not confirm a write.
    pub(super) fn dropped_followers(&self) -> u64 {
        self.context.dropped_followers.get()
    }

    /// Follows the Plan until the store fails.
    pub(super) async fn run(&self) -> Result<(), StoreError> {
        let Some(mut failures) = lock(&self.failures).take() else {
            return Ok(());
        };
        let view = &self.context.member.view;
        let mut changes = view.changes();

        // Before the first poll, every collection would seem to be dropped.
        view.wait_for_index(1).await;

        // A stored shard that is no longer planned has to be deleted.
        for name in self.context.store.names() {
            self.wake_or_start(&mut lock(&self.known), name);
        }

        let mut next_refresh = Instant::now();
        loop {
            tokio::select! {
                biased;
                Some(error) = failures.recv() => return Err(error),
                () = tokio::time::sleep_until(next_refresh) => {
                    next_refresh = Instant::now() + self.context.timing.refresh_interval;
                    self.refresh();
                }
                _ = changes.changed() => self.update(&mut lock(&self.known)),
            }
        }
    }

    /// The shard with this name, according to the latest tree.
    pub(super) fn get(&self, name: &ShardName) -> Option<Arc<LocalShard>> {
        let mut known = lock(&self.known);
        self.update(&mut known);
        known.shards.get(name).map(|(shard, _)| Arc::clone(shard))
    }

    /// Starts the shards that are newly planned for this server, and wakes those that a change may concern.
    fn update(&self, known: &mut KnownShards) {
        let tree = self.context.member.view.tree();
        let mut before = std::mem::replace(&mut known.tree, tree.clone());
        if before.root().ptr_eq(tree.root()) {
            return;
        }

        let has_new_version = |database: &Arc<str>| {
            before.has(&paths::plan_database(database))
                && before.uses_replication2(database) != tree.uses_replication2(database)
        };
        let changed_databases = changed_keys(&before, &tree, paths::PLAN_DATABASES);
        if changed_databases.iter().any(has_new_version) {
            // Compared with an empty tree, everything counts as changed.
            before = Tree::default();
        }

        self.apply_plan_changes(known, &before, &tree);

        for (database, collection) in changed_database_entries(&before, &tree, paths::CURRENT_COLLECTIONS) {
            for shard in changed_keys(&before, &tree, &paths::current_collection(&database, &collection)) {
                if let Some((shard, _)) = known.shards.get(&shard_name(&database, &collection, shard)) {
                    shard.wake();
                }
            }
        }

        if !tree.is_same_at(&before, &SERVER_PATHS) {
            for (shard, _) in known.shards.values() {
                shard.wake();
            }
        }
    }

    /// Starts or wakes the shards whose planned servers have changed. Any other change to a collection wakes all its
    /// shards.
    fn apply_plan_changes(&self, known: &mut KnownShards, before: &Tree, tree: &Tree) {
        for (database, collection) in changed_database_entries(before, tree, paths::PLAN_COLLECTIONS) {
            let planned = paths::plan_collection(&database, &collection);
            for shard in changed_keys(before, tree, &format!("{planned}/shards")) {
                let name = shard_name(&database, &collection, shard);
                if known.shards.contains_key(&name) || self.is_planned(tree, &name) {
                    self.wake_or_start(known, name);
                }
            }

            let changed_properties = changed_keys(before, tree, &planned);
            if changed_properties.iter().any(|key| &**key != "shards") {
                // The shards of a collection are adjacent in the map, and the empty name sorts before all of them.
                let start = shard_name(&database, &collection, "".into());
                for (name, (shard, _)) in known.shards.range(start..) {
                    if name.database != database || name.collection != collection {
                        break;
                    }
                    shard.wake();
                }
            }
        }
    }

    fn is_planned(&self, tree: &Tree, name: &ShardName) -> bool {
        Placement::read(tree, name).has(&self.context.member.id)
    }

    /// Forgets dropped shards, and checks some of the others: a failure point may have been removed.
    fn refresh(&self) {
        let known = &mut *lock(&self.known);
        self.update(known);

        self.remove_ended(known);

        if known.next_to_refresh >= known.shards.len() {
            known.next_to_refresh = 0;
        }
        let due = known.shards.values().skip(known.next_to_refresh);
        for (shard, _) in due.take(SHARDS_PER_REFRESH) {
            shard.wake();
        }
        known.next_to_refresh += SHARDS_PER_REFRESH;
    }

    /// Removes the shards whose tasks have ended, and starts those again that are planned or stored here.
    fn remove_ended(&self, known: &mut KnownShards) {
        let mut ended = Vec::new();
        for (name, (_, task)) in &mut known.shards {
            if task.try_join_next().is_some() {
                ended.push(name.clone());
            }
        }

        for name in ended {
            known.shards.remove(&name);
            // Its collection may have been restored.
            if self.is_planned(&known.tree, &name) || self.context.store.get(&name).is_some() {
                self.wake_or_start(known, name);
            }
        }
    }

    fn wake_or_start(&self, known: &mut KnownShards, name: ShardName) {
        if let Some((shard, _)) = known.shards.get(&name) {
            shard.wake();
            return;
        }

        let shard = Arc::new(LocalShard::new(name.clone(), Arc::clone(&self.context)));
        let mut task = JoinSet::new();
        environment::spawn_in(&mut task, Arc::clone(&shard).run());
        known.shards.insert(name, (shard, task));
    }
}

fn shard_name(database: &Arc<str>, collection: &Arc<str>, shard: Arc<str>) -> ShardName {
    ShardName {
        database: database.clone(),
        collection: collection.clone(),
        shard,
    }
}
