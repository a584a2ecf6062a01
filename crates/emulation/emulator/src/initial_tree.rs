//! Initial contents of the agency of a new cluster.

use agencysh_model::{Transaction, bootstrap, paths};
use serde_json::Value as Json;

use super::agent::Leadership;
use super::supervision::AgencyAccess;
use crate::environment;

/// Writes the initial tree, unless the agency has one. `None` if the leadership has ended.
pub(super) async fn write(leadership: &Leadership, tree: &Json) -> Option<()> {
    leadership.clone().write(&[write_initial_tree(tree)]).ok()?;
    leadership.wait_for_commit().await.ok()
}

/// The transaction that writes the initial tree into an empty agency.
pub(super) fn write_initial_tree(tree: &Json) -> Transaction {
    Transaction::new().set(paths::ROOT, tree).when_missing(paths::PLAN)
}

/// The initial value of `/arango`. In a simulation, the id of the cluster follows from the seed.
pub fn initial_tree() -> Json {
    bootstrap::initial_tree(&environment::uuid().to_string())
}
