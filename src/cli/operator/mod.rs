//! The commands for those who operate a cluster.
//!
//! Those in `inspect` only read it, and those in `admin` change it. Both get their cluster from `command_context`.

pub(super) mod admin;
pub(super) mod command_context;
pub(super) mod dump;
pub(super) mod inspect;
pub(super) mod replay;
pub(super) mod script_commands;
pub(super) mod ui;
