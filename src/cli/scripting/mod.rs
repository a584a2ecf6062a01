//! The commands that run and format scripts. Start reading with `run`.

pub(crate) mod fmt;
pub(crate) mod run;
pub(crate) mod script_files;
pub(crate) mod watch;
