//! arangosh's module `@arangodb/arango-statement`.
//!
//! ```rhai
//! import "arangosh/arango_statement" as statements;
//! let statement = js::construct(statements::ArangoStatement, js::require("arangosh/db"), #{ query: "RETURN 1" });
//! assert::equal(statement.getQuery(), "RETURN 1");
//! ```

import "<stdlib>/arangosh/support/api" as api;

export const ArangoStatement = api::class_of("ArangoStatement", "statement", |db, data| db._createStatement(data));
