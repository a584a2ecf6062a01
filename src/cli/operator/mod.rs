//! The commands for cluster operators.
//!
//! * `inspect` reads a cluster, and `admin` changes it. Both get their cluster from `command_context`.
//! * `dump` takes and shows dumps, `replay` verifies their logs, and `ui` serves a web page.

pub(super) mod admin;
pub(super) mod command_context;
pub(super) mod dump;
pub(super) mod inspect;
pub(super) mod replay;
pub(super) mod ui;
