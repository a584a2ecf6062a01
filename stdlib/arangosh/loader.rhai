//! arangosh's `module`, which is its loader of modules.
//!
//! Our loader has other parts, so none of the members exists. A script may still require the module, and only the use
//! of a member that arangosh has ends the run.
//!
//! ```rhai
//! assert::equal(js::require("module").nothing, ());
//! ```
