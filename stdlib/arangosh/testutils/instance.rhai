//! The part of arangosh's `@arangodb/testutils/instance` that tests use; the run starts the servers.
//!
//! ```rhai
//! import "arangosh/testutils/instance" as inst;
//! assert::equal(inst::instanceRole.dbServer, "dbserver");
//! ```

export const instanceRole = js::object(#{
    agent: "agent",
    coordinator: "coordinator",
    dbServer: "dbserver",
    dbserver: "dbserver",
    single: "single",
});
