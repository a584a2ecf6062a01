//! The library `js` and arangosh's modules, called from Rhai.

mod collections;
mod gateway;
#[cfg(feature = "emulator")]
mod porting_page;
mod release_builds;
mod require;
mod values;
