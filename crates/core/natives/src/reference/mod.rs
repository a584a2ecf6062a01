//! What the reference says of the built-in functions besides their doc comments: which names of arangosh they replace,
//! and which permissions they need.

pub mod arangosh_names;
pub(crate) mod required_permissions;
