//! The ports of arangosh's `SYS_*` and `FS_*` functions: files, the network, processes, time, randomness and
//! cryptography. `command_line` is the part of `env` that parses the arguments of a script.
//!
//! The doc comment of each function names its equivalent in arangosh, so a search for `SYS_DOWNLOAD` finds its port.

pub mod command_line;
pub(crate) mod crypto;
pub mod env;
pub mod fs;
pub(crate) mod http;
pub(crate) mod jwt;
pub mod log;
pub(crate) mod net;
pub(crate) mod process;
pub(crate) mod random;
pub(crate) mod term;
pub(crate) mod time;
pub mod wait;
