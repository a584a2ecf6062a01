//! arangosh's `module`, which is its loader of modules.
//!
//! Our loader is structured differently, so none of the members exists. A script may still require the module, and only
//! the use of a member that arangosh has aborts the script.
//!
//! ```rhai
//! assert::equal(js::require("module").nothing, ());
//! ```
