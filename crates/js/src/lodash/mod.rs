//! The functions of lodash.
//!
//! There is a file for each group of functions; `iteration` has the most common ones, such as `each` and `map`.

pub mod aggregation;
pub(crate) mod arguments;
pub mod arrays;
pub(crate) mod iteratee;
pub mod iteration;
pub mod objects;
pub(crate) mod path;
pub mod random;
pub mod slices;
