//! The commands that run, check, test, port and format scripts. Start reading with `run`.

pub(super) mod check;
pub(super) mod fmt;
pub(super) mod init;
pub(super) mod lsp;
pub(super) mod port;
pub(super) mod run;
pub(super) mod script_files;
pub(super) mod test;
pub(super) mod watch;
