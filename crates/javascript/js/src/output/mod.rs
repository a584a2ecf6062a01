//! Shows values to the user, in `print`, `console` and the REPL.

pub mod console;
pub mod inspection;
pub(crate) mod printing;
