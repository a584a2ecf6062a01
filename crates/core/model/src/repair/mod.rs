//! The changes that an operator asks for. Each function decides on one [`Step`] of a [`Change`](crate::Change).
//!
//! Servers are given by id, short name or endpoint.

pub mod collection;
pub mod job;
pub mod maintenance;
pub mod rebalance;
pub mod server;
pub mod shard;

use crate::words::listed;
use crate::{Advice, Refusal, Role, Server, Snapshot, Step, advice};

/// The result of a decision.
pub type Decision = Result<Step, Refusal>;

/// Returns a [`Refusal::WrongState`] with a formatted message, or with the parts of an [`Advice`] in brackets.
macro_rules! refuse {
    ([$($part:expr),+ $(,)?]) => {
        return Err($crate::Refusal::WrongState($crate::advice![$($part),+]))
    };
    ($($message:tt)+) => {
        return Err($crate::Refusal::WrongState(format!($($message)+).into()))
    };
}
use refuse;

/// The end of a message about a state that `doctor` explains.
pub fn see_doctor() -> Advice {
    advice!["; see `", Advice::inspection("doctor"), "`"]
}

/// The command that fixes the findings with an id.
pub fn fix_command(id: &str) -> Advice {
    Advice::command(format!("doctor --fix {id}"))
}

/// Finds a server by any of its names.
///
/// # Errors
/// There is none, or it has another role.
pub fn find_server<'a>(snapshot: &'a Snapshot, name: &str, role: Option<Role>) -> Result<Server<'a>, Refusal> {
    let has_role = |server: &Server<'_>| role.is_none() || server.role() == role;
    if let Some(server) = snapshot.tree.find_server(name).filter(has_role) {
        return Ok(server);
    }

    let known = snapshot.tree.known_servers().into_iter().filter(has_role);
    let known = listed(known.map(|server| server.name()));
    let kind = if role == Some(Role::DbServer) {
        "DB-server"
    } else {
        "server"
    };
    let hint = if name.contains("://") {
        "; a server that was shut down has no endpoint in the agency, so use its name"
    } else {
        ""
    };
    Err(Refusal::UnknownName(
        format!("unknown {kind} '{name}'; the cluster has {known}{hint}").into(),
    ))
}
