//! Reads a group with its collections and logs.
//!
//! Anyone can write to the agency, so entries may be invalid. An invalid collection or log is recorded as an error, and
//! the rest of its group is still supervised.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::collection::{CollectionEntry, CollectionId, ShardId};
use agencysh_model::{GroupPlan, GroupTarget, LogPlan, LogTarget, Tree, paths};
use agencysh_store::{Value, from_value};

use crate::supervision::InvalidEntry;

/// Maximum number of ids for one action; a group that needs more is skipped.
const MAX_NEW_IDS: u64 = 200_000;

/// A group that has a Target.
#[derive(Clone, Debug)]
pub(super) struct CollectionGroup {
    pub(super) target: GroupTarget,
    pub(super) plan: Option<GroupPlan>,
    /// Version of the Target to which the group has converged.
    pub(super) target_version: Option<u64>,
    /// All readable collections in Target or Plan.
    pub(super) collections: BTreeMap<CollectionId, GroupCollection>,
    /// The logs in the order of the shard sheaves.
    pub(super) logs: Vec<GroupLog>,
}

/// A collection of a group. One that is no longer in the Target has neither `target` nor `plan`.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupCollection {
    pub(super) target: Option<CollectionEntry>,
    pub(super) plan: Option<CollectionEntry>,
    /// Reports by shard.
    pub(super) current: Option<Value>,
}

/// A log of a group. Unreadable parts are `None`.
#[derive(Clone, Debug)]
pub(super) struct GroupLog {
    pub(super) id: u64,
    /// True if the Target of the log names another group; only that group may change the log.
    pub(super) has_other_group: bool,
    pub(super) target: Option<LogTarget>,
    pub(super) plan: Option<LogPlan>,
    /// Version of the Target to which the log has converged.
    pub(super) target_version: Option<u64>,
}

impl CollectionGroup {
    /// Reads a group; `None` if it has no valid Target, an invalid Plan, or so many shards that it needs more than
    /// [`MAX_NEW_IDS`] ids. Adds each invalid entry to `errors`.
    pub(super) fn read(tree: &Tree, database: &str, id: &str, errors: &mut Vec<InvalidEntry>) -> Option<Self> {
        let (target, plan) = ok_or_record(read_target_and_plan(tree, database, id), errors).flatten()?;

        let sheaves = plan.iter().flat_map(|plan| &plan.shard_sheaves);
        let logs = sheaves
            .map(|sheaf| GroupLog::read(tree, database, target.id, sheaf.replicated_log, errors))
            .collect();

        let planned = plan.iter().flat_map(|plan| plan.collections.keys());
        let ids: BTreeSet<_> = target.collections.keys().chain(planned).collect();
        let mut collections = BTreeMap::new();
        for id in ids.into_iter().filter(|id| !id.is_empty()) {
            let is_in_target = target.collections.contains_key(id);
            let group = if is_in_target { Some(target.id) } else { None };
            if let Some(collection) = ok_or_record(GroupCollection::read(tree, database, id, group), errors) {
                collections.insert(id.clone(), collection);
            }
        }

        let target_version = tree.target_version(&paths::current_group(database, id));
        let group = Self {
            target,
            plan,
            target_version,
            collections,
            logs,
        };

        if group.max_new_ids() > MAX_NEW_IDS {
            let path = paths::target_group(database, id);
            errors.push(InvalidEntry::TooManyShards { path });
            return None;
        }
        Some(group)
    }

    /// Returns the maximum number of ids that the next action needs.
    pub(super) fn max_new_ids(&self) -> u64 {
        let new = self
            .collections
            .iter()
            .filter(|(id, collection)| collection.target.is_some() && !self.is_planned(id))
            .count() as u64;

        // Each shard needs an id, and so does each log of a new group.
        match &self.plan {
            Some(plan) => new.saturating_mul(plan.shard_sheaves.len() as u64),
            None => (new + 1).saturating_mul(self.target.attributes.immutable.number_of_shards),
        }
    }

    /// Returns whether a collection is in the Plan.
    pub(super) fn is_planned(&self, id: &CollectionId) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.collections.contains_key(id))
            && self
                .collections
                .get(id)
                .is_some_and(|collection| collection.plan.is_some())
    }
}

impl GroupCollection {
    /// Reads a collection; `group` is absent if it is no longer in the Target of its group.
    fn read(tree: &Tree, database: &str, id: &str, group: Option<u64>) -> Result<Self, InvalidEntry> {
        let current = tree.get(&paths::current_collection(database, id)).cloned();
        if group.is_none() {
            return Ok(Self {
                current,
                ..Self::default()
            });
        }

        let path = paths::target_collection(database, id);
        let target = tree
            .read(&path)?
            .filter(|target: &CollectionEntry| target.group_id == group);
        if target.is_none() {
            return Err(InvalidEntry::NotInGroup { path });
        }

        let path = paths::plan_collection(database, id);
        let plan: Option<CollectionEntry> = tree.read(&path)?;

        // Shard names are used as keys, so they have to be valid ones.
        let mut shards = plan.iter().flat_map(|plan| &plan.shard_order).flatten();
        if shards.any(|shard| shard.contains('/')) {
            return Err(InvalidEntry::SlashInShardName { path });
        }
        Ok(Self { target, plan, current })
    }

    /// The planned shards.
    pub(super) fn shards(&self) -> &[ShardId] {
        self.plan
            .as_ref()
            .and_then(|plan| plan.shard_order.as_deref())
            .unwrap_or_default()
    }

    /// Returns the report about a shard.
    pub(super) fn current_shard(&self, shard: &str) -> Option<&Value> {
        self.current
            .as_ref()?
            .get(shard)
            .filter(|report| report.as_object().is_some())
    }
}

impl GroupLog {
    /// Reads a log of a group. A Target that names another group or has the wrong id is left out, so that it is never
    /// changed on behalf of this group.
    fn read(tree: &Tree, database: &str, group: u64, id: u64, errors: &mut Vec<InvalidEntry>) -> Self {
        let path = paths::target_log(database, id);
        let target: Option<LogTarget> = ok_or_record(tree.read(&path), errors).flatten();
        let has_other_group = target.as_ref().and_then(group_of).is_some_and(|owner| owner != group);
        if has_other_group || !tree.has(&path) {
            errors.push(InvalidEntry::NotInGroup { path });
        }

        Self {
            id,
            has_other_group,
            target: target.filter(|target| !has_other_group && target.id == id),
            plan: ok_or_record(tree.read(&paths::plan_log(database, id)), errors).flatten(),
            target_version: tree.target_version(&paths::current_log(database, id)),
        }
    }
}

/// Reads the entries of a group itself; `None` without a Target.
fn read_target_and_plan(
    tree: &Tree,
    database: &str,
    id: &str,
) -> Result<Option<(GroupTarget, Option<GroupPlan>)>, InvalidEntry> {
    let path = paths::target_group(database, id);
    let Some(target) = tree.read::<GroupTarget>(&path)? else {
        return Ok(None);
    };
    if target.id.to_string() != id {
        return Err(InvalidEntry::WrongId { path, id: target.id });
    }

    let plan = tree.read(&paths::plan_group(database, id))?;
    Ok(Some((target, plan)))
}

/// Returns the group to which a log belongs.
fn group_of(log: &LogTarget) -> Option<u64> {
    let parameters = log.properties.implementation.parameters.as_ref()?;
    from_value(parameters.get("groupId")?).ok()
}

/// Returns a valid entry, or else adds its error to `errors`.
fn ok_or_record<T>(entry: Result<T, impl Into<InvalidEntry>>, errors: &mut Vec<InvalidEntry>) -> Option<T> {
    match entry {
        Ok(entry) => Some(entry),
        Err(error) => {
            errors.push(error.into());
            None
        }
    }
}
