//! Collections: `/_api/collection` (cluster-model.md §6).
//!
//! * `create`: creates collections, including the system collections of databases
//! * `create_request`: body of `POST /_api/collection`
//! * `find`: finds and lists collections in the Plan
//! * `index_definition`: body of `POST /_api/index`
//! * `indexes`: `/_api/index`
//! * `replication1`: Plan entries of collections with replication version 1
//! * `replication2`: Target entries of collections with replication version 2
//! * `update`: changes properties, drops collections

mod create;
mod create_request;
mod find;
mod index_definition;
mod indexes;
mod replication1;
mod replication2;
mod update;

pub(super) use create::system::system_database_collections;
pub(super) use create_request::{DOCUMENT_COLLECTION, DatabaseDefaults, ReplicationFactor, invalid_definition};
pub(super) use find::{
    Creation, PlannedCollection, all_collections, creation_state, find_collection, is_name_taken, properties,
    server_ids,
};

use agencysh_store::ErrorCode;
use axum::http::{HeaderValue, StatusCode};

use super::{Coordinator, documents_not_supported};
use crate::web::routes::encode_segment;
use crate::web::{ApiError, ApiRequest, Routes};

/// The header `Location` of a successful response, if the request is for `/_api/collection/<name>/<operation>`.
pub(super) fn location(request: &ApiRequest) -> Option<HeaderValue> {
    let ["_api", "collection", name, operation] = request.path.segments()[..] else {
        return None;
    };
    let database = encode_segment(&request.database);
    HeaderValue::try_from(format!("/_db/{database}/_api/collection/{name}/{operation}")).ok()
}

fn incomplete_path() -> ApiError {
    ApiError::invalid_request("expected DELETE /_api/collection/<name> or PUT /_api/collection/<name>/<operation>")
}

/// The error for a collection operation for which there is no route.
fn missing_operation(request: &ApiRequest) -> ApiError {
    match request.path_parameter("rest") {
        "rename" => {
            let message = "collections cannot be renamed in a cluster";
            ApiError::numbered(
                StatusCode::NOT_IMPLEMENTED,
                ErrorCode::ClusterUnsupported.number(),
                message,
            )
        }
        "checksum"
        | "compact"
        | "figures"
        | "load"
        | "loadIndexesIntoMemory"
        | "recalculateCount"
        | "revision"
        | "unload" => documents_not_supported(&request.path.text),
        _ => ApiError::NotFound,
    }
}

/// The endpoints below `/_api/collection` and `/_api/index`.
pub(super) fn routes() -> Routes<Coordinator> {
    indexes::routes()
        .get("/_api/collection", Coordinator::list_collections)
        .post("/_api/collection", Coordinator::create_collection)
        // ArangoDB ignores the name in the path
        .post("/_api/collection/{name}", Coordinator::create_collection)
        .delete("/_api/collection", async |_, _| Err(incomplete_path()))
        .put("/_api/collection", async |_, _| Err(incomplete_path()))
        .put("/_api/collection/{name}", async |_, _| Err(incomplete_path()))
        .get("/_api/collection/{name}", async |this, request| {
            this.show_collection(&request, request.path_parameter("name"))
        })
        .delete("/_api/collection/{name}", Coordinator::drop_collection)
        .get("/_api/collection/{name}/properties", Coordinator::show_properties)
        .put("/_api/collection/{name}/properties", Coordinator::update_properties)
        .get("/_api/collection/{name}/shards", Coordinator::show_shards)
        .any("/_api/collection/{name}/{*rest}", async |this, request| {
            // An unknown collection is reported first.
            find_collection(&this.view().tree(), &request.database, request.path_parameter("name"))?;
            Err(missing_operation(&request))
        })
}
