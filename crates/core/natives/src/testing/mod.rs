//! `assert` and `test`: what a test calls. They are the interface to any runner, and also work without one.

pub(crate) mod assertions;
pub mod test;
pub mod unused_function;
