//! arangosh's module `@arangodb/arango-transaction`.
//!
//! ```rhai
//! import "arangosh/arango_transaction" as transactions;
//! assert::equal(js::construct(transactions::ArangoTransaction, js::require("arangosh/db"), 4711).id(), "4711");
//! ```

import "<stdlib>/arangosh/support/api" as api;

export const ArangoTransaction = api::class_of(
    "ArangoTransaction",
    "transaction",
    |db, data| db._createTransaction(data),
);
