//! The functions of lodash.

pub mod aggregation;
pub mod arrays;
pub mod iteration;
pub mod objects;
pub mod random;
pub mod slices;
