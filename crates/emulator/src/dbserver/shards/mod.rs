//! The shards of a DB-server with replication version 1: synchronous replication, and catching up.
//!
//! The invariant: every server that Current lists for a shard, as in sync or as a candidate, has every acknowledged
//! write. So a leader acknowledges a write only when each listed server has confirmed it or has been removed from the
//! lists, and it can change the lists only while the Plan names it.
//!
//! * `follower`: the messages of a leader, and what a follower does with them
//! * `leader`: writes, dropping followers, and copying the shard to them
//! * `shard`: one shard on this server, and its task
//!
//! Begin with `shard`; `leader` and `follower` continue its `impl`, each with the state of its role.

mod follower;
mod leader;
mod shard;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use agencysh_model::tree::changed_database_entries;
use agencysh_model::{Tree, paths};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::shard::{Context, Placement, Shard};
use super::store::{ShardStore, StoreError};
use crate::documents::ShardName;
use crate::member::{Member, MemberTiming};
use crate::web::statistics::Counter;
use crate::{environment, lock};

pub(super) use follower::{LeaderMessage, MESSAGE_PATH};

/// A change below these paths may concern any shard.
const SERVER_PATHS: [&str; 2] = [paths::HEALTH, paths::KNOWN_SERVERS];

/// All shards that are planned for this server, or of which it has a copy.
pub(super) struct Shards {
    context: Arc<Context>,
    /// The errors of the store; taken by [`Self::run`].
    failures: Mutex<Option<mpsc::UnboundedReceiver<StoreError>>>,
    known: Mutex<KnownShards>,
}

#[derive(Default)]
struct KnownShards {
    /// The agency's tree at the last update.
    tree: Tree,
    /// Each with its task, which ends when its collection has been dropped.
    shards: BTreeMap<ShardName, (Arc<Shard>, JoinSet<()>)>,
}

impl Shards {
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

        // before the first poll, every collection would seem to be dropped
        view.wait_for_index(1).await;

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

    /// The shard with this name, by the latest tree.
    pub(super) fn get(&self, name: &ShardName) -> Option<Arc<Shard>> {
        let mut known = lock(&self.known);
        self.update(&mut known);
        known.shards.get(name).map(|(shard, _)| Arc::clone(shard))
    }

    /// Starts the shards that are newly planned for this server, and wakes those that a change may concern.
    fn update(&self, known: &mut KnownShards) {
        let tree = self.context.member.view.tree();
        let before = std::mem::replace(&mut known.tree, tree.clone());

        let changed = [paths::PLAN_COLLECTIONS, paths::CURRENT_COLLECTIONS].into_iter();
        for (database, collection) in changed.flat_map(|path| changed_database_entries(&before, &tree, path)) {
            let name = |shard: &str| ShardName {
                database: database.clone(),
                collection: collection.clone(),
                shard: shard.into(),
            };
            let shards = format!("{}/shards", paths::plan_collection(&database, &collection));
            for name in tree.children(&shards).map(|(shard, _)| name(shard)) {
                if Placement::read(&tree, &name).has(&self.context.member.id) {
                    self.start(known, name);
                }
            }

            // the shards of a collection are adjacent in the map, and the empty name sorts before all of them
            let own = known.shards.range(name("")..);
            let own = own.take_while(|(name, _)| name.database == database && name.collection == collection);
            own.for_each(|(_, (shard, _))| shard.wake());
        }

        if !tree.is_same_at(&before, &SERVER_PATHS) {
            known.shards.values().for_each(|(shard, _)| shard.wake());
        }
    }

    /// Checks all shards, also stored ones that are not planned, and forgets dropped ones.
    fn refresh(&self) {
        let mut known = lock(&self.known);
        known.shards.retain(|_, (_, task)| task.try_join_next().is_none());

        // compared with an empty tree, everything counts as changed
        known.tree = Tree::default();
        self.update(&mut known);
        for name in self.context.store.names() {
            self.start(&mut known, name);
        }
        known.shards.values().for_each(|(shard, _)| shard.wake());
    }

    /// Starts a shard unless it is known.
    fn start(&self, known: &mut KnownShards, name: ShardName) {
        known.shards.entry(name.clone()).or_insert_with(|| {
            let shard = Arc::new(Shard::new(name, Arc::clone(&self.context)));
            let mut task = JoinSet::new();
            environment::spawn_in(&mut task, Arc::clone(&shard).run());
            (shard, task)
        });
    }
}
