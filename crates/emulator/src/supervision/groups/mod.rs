//! Collection groups: collections that share their replicated logs.
//!
//! A group is checked when it or the health of servers has changed; at most one row of the decision table applies to
//! it, and becomes one transaction.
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
