//! Built-in functions that need a server; the others are tested in `crates/core/natives/tests/natives`.

mod arango;
mod arango_deadlines;
mod arango_login;
mod values;
