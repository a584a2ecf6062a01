//! Metadata of the built-in functions for the reference: the names of arangosh that they replace, and the permissions
//! that they need.

pub mod arangosh_names;
pub(crate) mod required_permissions;
