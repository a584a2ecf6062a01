//! Collection groups: collections that share their replicated logs.
//!
//! A group is checked when it or the health of servers has changed; at most one row of the decision table applies to
//! it, and becomes one transaction.
//!
//! All collections of a group have the same number of shards. Their n-th shards form a *shard sheaf*, which is stored
//! in the group's n-th log. The Target says what a group should be, and the supervision moves the Plan towards it.
//!
//! * `stage`: the stage of a round; finds the groups that have to be checked
//! * `group`: reads a group with its collections and logs
//! * `servers`: the DB-servers that a group can use
//! * `decision`: the decision table, and the changes of logs
//! * `collections`: creates groups, changes the collections of a group
//! * `action`: the actions and their transactions

mod action;
mod collections;
mod decision;
mod group;
mod servers;
mod stage;

#[cfg(test)]
mod tests;

use action::GroupAction;
use decision::decide;
use group::{CollectionGroup, GroupCollection, GroupLog};
use servers::{ClusterServers, log_config, replica_count};

pub(super) use stage::GroupSupervisor;
