//! Reads a group with its collections and logs.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_agency::{Value, from_value};
use agencysh_model::collection::{CollectionEntry, CollectionId, ShardId};
use agencysh_model::{GroupPlan, GroupTarget, LogPlan, LogTarget, Tree, paths};

/// Maximum number of ids for one action; a group that needs more is skipped.
const MAX_NEW_IDS: u64 = 200_000;

/// A group that has a Target.
#[derive(Clone, Debug)]
pub(super) struct Group {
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

impl Group {
    /// Reads a group; `None` if it has no valid Target, or an invalid Plan. Adds a message to `errors` for each invalid entry.
    pub(super) fn read(tree: &Tree, database: &str, id: &str, errors: &mut Vec<String>) -> Option<Self> {
        let path = paths::target_group(database, id);
        let read = || -> Result<Option<(GroupTarget, Option<GroupPlan>)>, String> {
            let Some(target) = tree.read::<GroupTarget>(&path)? else {
                return Ok(None);
            };
            if target.id.to_string() != id {
                return Err(format!("{path} has the id {}", target.id));
            }
            Ok(Some((target, tree.read(&paths::plan_group(database, id))?)))
        };
        let (target, plan) = valid(read(), errors).flatten()?;
        let sheaves = plan.iter().flat_map(|plan| &plan.shard_sheaves);
        let logs = sheaves
            .map(|sheaf| GroupLog::read(tree, database, target.id, sheaf.replicated_log, errors))
            .collect();

        let planned = plan.iter().flat_map(|plan| plan.collections.keys());
        let ids: BTreeSet<_> = target.collections.keys().chain(planned).collect();
        let ids = ids.into_iter().filter(|id| !id.is_empty());
        let collections = ids.filter_map(|id| {
            let group = target.collections.contains_key(id).then_some(target.id);
            let collection = valid(GroupCollection::read(tree, database, id, group), errors)?;
            Some((id.clone(), collection))
        });
        let collections = collections.collect();
        let target_version = tree.target_version(&paths::current_group(database, id));
        let group = Self {
            target,
            plan,
            target_version,
            collections,
            logs,
        };

        if group.max_new_ids() > MAX_NEW_IDS {
            errors.push(format!("{path} would have too many shards"));
            return None;
        }
        Some(group)
    }

    /// Returns the maximum number of ids that the next action needs.
    pub(super) fn max_new_ids(&self) -> u64 {
        let is_new =
            |(id, collection): &(&CollectionId, &GroupCollection)| collection.target.is_some() && !self.is_planned(id);
        let new = self.collections.iter().filter(is_new).count() as u64;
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
    fn read(tree: &Tree, database: &str, id: &str, group: Option<u64>) -> Result<Self, String> {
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
            return Err(format!("{path} is missing or belongs to another group"));
        }

        let path = paths::plan_collection(database, id);
        let plan: Option<CollectionEntry> = tree.read(&path)?;

        // The names of shards are keys.
        let mut shards = plan.iter().flat_map(|plan| &plan.shard_order).flatten();
        if shards.any(|shard| shard.contains('/')) {
            return Err(format!("{path} has a shard whose name contains a slash"));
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
    fn read(tree: &Tree, database: &str, group: u64, id: u64, errors: &mut Vec<String>) -> Self {
        let path = paths::target_log(database, id);
        let target: Option<LogTarget> = valid(tree.read(&path), errors).flatten();
        let has_other_group = target.as_ref().and_then(group_of).is_some_and(|it| it != group);
        if has_other_group || !tree.has(&path) {
            errors.push(format!("{path} is missing or belongs to another group"));
        }

        Self {
            id,
            has_other_group,
            target: target.filter(|target| !has_other_group && target.id == id),
            plan: valid(tree.read(&paths::plan_log(database, id)), errors).flatten(),
            target_version: tree.target_version(&paths::current_log(database, id)),
        }
    }
}

/// Returns the group to which a log belongs.
fn group_of(log: &LogTarget) -> Option<u64> {
    let parameters = log.properties.implementation.parameters.as_ref()?;
    from_value(parameters.get("groupId")?).ok()
}

/// Returns a valid entry, or else adds its error to `errors`.
fn valid<T>(entry: Result<T, String>, errors: &mut Vec<String>) -> Option<T> {
    entry.map_err(|error| errors.push(error)).ok()
}
