//! Primitive values, and the conversion, comparison and copying of any value.

pub(crate) mod coercion;
pub(crate) mod convert;
pub(crate) mod deep;
pub(crate) mod equality;
pub mod null;
pub mod number;
pub(crate) mod parsed_json;
pub mod predicates;
