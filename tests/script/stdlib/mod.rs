//! The agency manager and `db`, where a test needs mock servers or copies. Most of their tests are in `tests/stdlib`.

mod agents;
#[cfg(feature = "emulator")]
mod copies;
mod db_requests;
