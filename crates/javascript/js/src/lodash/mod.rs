//! The functions of lodash.
//!
//! The functions are grouped by subject:
//!
//! * [`iteration`]: the most common ones, such as `each`, `map` and `filter`
//! * [`aggregation`]: grouping, sorting, counting and summing
//! * [`arrays`], [`slices`]: whole arrays, and their parts by position
//! * [`objects`]: reading, copying and merging properties
//! * [`random`]: random numbers, samples and shuffling
//!
//! They share three modules:
//!
//! * `arguments`: reads an argument as a list or a collection
//! * `iteratee`: callbacks, and shorthands for them such as a property name
//! * `path`: property paths such as `a.b[0]`

pub mod aggregation;
pub(crate) mod arguments;
pub mod arrays;
pub(crate) mod iteratee;
pub mod iteration;
pub mod objects;
pub(crate) mod path;
pub mod random;
pub mod slices;
