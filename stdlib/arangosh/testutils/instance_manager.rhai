//! arangosh's `@arangodb/testutils/instance-manager`, the launcher of its test runner.
//!
//! Here the run starts the servers, so this module has no members: a file may require it, and each use is reported.
//! Its one object, `global.instanceManager`, is `arangosh/instance_manager`.
//!
//! ```rhai
//! import "arangosh/instance_manager" as instanceManager;
//! assert(instanceManager::checkInstanceAlive());
//! ```
