//! Collection groups: collections that share their replicated logs.
//!
//! A group is checked when it or the health of servers has changed; at most one row of the decision table applies to
//! it, and becomes one transaction.
//!
//! * `stage`: the stage of a round; finds the groups that have to be checked
//! * `group`: reads a group with its collections and logs
//! * `decision`: the decision table, and the changes of logs
//! * `collections`: creates groups, changes the collections of a group
//! * `action`: the actions and their transactions

mod action;
mod collections;
mod decision;
mod group;
mod stage;

#[cfg(test)]
mod tests;

use action::GroupAction;
use decision::{ClusterServers, decide, log_config, replica_count};
use group::{Group, GroupCollection};
pub(super) use stage::GroupSupervisor;
