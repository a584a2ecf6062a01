//! Collections: `/_api/collection` (cluster-model.md §6).
//!
//! * `create`: creates collections, including the system collections of databases
//! * `create_request`: body of `POST /_api/collection`
//! * `find`: finds and lists collections in the Plan
//! * `indexes`: `/_api/index`
//! * `replication1`: Plan entries of collections with replication version 1
//! * `replication2`: Target entries of collections with replication version 2
//! * `update`: changes properties, drops collections

mod create;
mod create_request;
mod find;
mod indexes;
mod replication1;
mod replication2;
mod update;

pub(super) use create::system::{FIRST_SYSTEM_COLLECTION, SYSTEM_REPLICATION_FACTOR};
pub(super) use create_request::{EDGE_COLLECTION, ReplicationFactor};
pub(super) use find::{
    Creation, PlannedCollection, all_collections, creation_state, find_collection, is_name_taken, properties,
    server_ids,
};

use super::{Coordinator, documents_not_supported};
use crate::web::Routes;

/// The endpoints below `/_api/collection` and `/_api/index`.
pub(super) fn routes() -> Routes<Coordinator> {
    indexes::routes()
        .get("/_api/collection", async |this, request| {
            this.list_collections(&request)
        })
        .post("/_api/collection", async |this, request| {
            this.create_collection(&request).await
        })
        .get("/_api/collection/{name}", async |this, request| {
            this.show_collection(&request, request.path_parameter("name"))
        })
        .delete("/_api/collection/{name}", async |this, request| {
            this.drop_collection(&request, request.path_parameter("name")).await
        })
        .get("/_api/collection/{name}/properties", async |this, request| {
            this.show_properties(&request, request.path_parameter("name"))
        })
        .put("/_api/collection/{name}/properties", async |this, request| {
            this.update_properties(&request, request.path_parameter("name")).await
        })
        .get("/_api/collection/{name}/shards", async |this, request| {
            this.show_shards(&request, request.path_parameter("name"))
        })
        .any("/_api/collection/{name}/{*rest}", async |this, request| {
            // an unknown collection is reported first
            find_collection(&this.view().tree(), &request.database, request.path_parameter("name"))?;
            Err(documents_not_supported(&request.path.text))
        })
}
