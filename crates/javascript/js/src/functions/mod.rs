//! Functions as values and as objects, their calls, and generators.

pub mod function;
pub(crate) mod function_members;
pub(crate) mod function_object;
pub mod generator;
pub(crate) mod native;
