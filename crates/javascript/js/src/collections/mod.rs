//! Arrays, sets and maps, and the iteration over them.

pub(crate) mod array_like;
pub(crate) mod array_methods;
pub(crate) mod collection;
pub(crate) mod entries;
pub(crate) mod holes;
pub(crate) mod iteration;
pub(crate) mod list_iterators;
pub(crate) mod rhai_collections;
