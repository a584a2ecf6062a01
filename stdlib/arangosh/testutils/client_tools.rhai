//! The part of arangosh's `@arangodb/testutils/client-tools` that tests use: its member `run`.
//!
//! ```rhai
//! import "arangosh/testutils/client_tools" as client_tools;
//! assert::equal(client_tools::run.joinFinishedBGShells(#{}, js::list([])), 0);
//! ```

export const run = js::require("arangosh/testutils/shells");
