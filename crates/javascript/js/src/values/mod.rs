//! Primitive values, and the conversion, comparison and copying of any value.

pub(crate) mod coercion;
pub(crate) mod convert;
pub(crate) mod deep;
pub(crate) mod equality;
pub mod null;
pub mod number;
pub mod predicates;
