//! arangosh's module `@arangodb/arango-collection`.
//!
//! ```rhai
//! import "arangosh/arango_collection" as collections;
//! assert::equal(collections::ArangoCollection.TYPE_EDGE, 3);
//! ```

import "<stdlib>/arangosh/support/api" as api;

export const ArangoCollection = js::assign(
    api::class_of("ArangoCollection", "collection", |db, name| db._collection(name)),
    #{ STATUS_DELETED: 5, STATUS_LOADED: 3, TYPE_DOCUMENT: 2, TYPE_EDGE: 3 },
);
