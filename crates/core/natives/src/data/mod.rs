//! Functions on values, which need neither a server nor the operating system.

pub(crate) mod cell;
pub(crate) mod json;
pub(crate) mod json_parsing;
pub(crate) mod regex;
pub(crate) mod table;
pub(crate) mod vpack;
