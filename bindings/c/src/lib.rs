//! agencysh as a C library: `include/agencysh.h` is generated from this package.
//!
//! * `builder`, `host`, `interrupter`, `error`: handles
//! * `native`, `sinks`, `callback`: functions of the program that scripts and hosts call
//! * `text`: strings and JSON; `tests_options`: options of `agencysh_tests`; `version`
//! * `boundary`: NULL handles and panics
//!
//! All `unsafe` code of agencysh is in this package. It relies on the rules in the header: pointers are NULL, handles
//! that have not been freed, or NUL-terminated strings.
#![allow(clippy::missing_safety_doc, reason = "the header documents it for all functions")]

mod boundary;
pub mod builder;
mod callback;
pub mod error;
pub mod host;
pub mod interrupter;
pub mod native;
pub mod sinks;
mod tests_options;
pub mod text;
pub mod version;
