//! Lists of what the emulator cannot create: graphs, views, analyzers, services, functions, tasks and transactions.
//!
//! Drivers read them when they open a database. They are empty, except for the built-in analyzers and the views of a
//! loaded dump.

use agencysh_model::paths;
use agencysh_store::{ErrorCode, Value};
use serde_json::{Value as Json, json};

use super::http_json::{self, ok};
use super::{Coordinator, fallback_error};
use crate::web::analyzers::built_in_analyzers;
use crate::web::{ApiRequest, ApiResult, Routes, response};

/// Responds to a read of one list.
type List = fn(&Coordinator, &ApiRequest) -> ApiResult;

/// The path and the handler of each list. Their responses differ in how the array is wrapped.
const LISTS: [(&str, List); 7] = [
    ("/_api/analyzer", |_, _| http_json::result(built_in_analyzers())),
    ("/_api/aqlfunction", |_, _| http_json::result(json!([]))),
    ("/_api/foxx", |_, _| Ok(response::ok(&json!([])))),
    ("/_api/gharial", |_, _| ok(json!({ "graphs": [] }))),
    ("/_api/tasks", |_, _| Ok(response::ok(&json!([])))),
    ("/_api/transaction", |_, _| {
        Ok(response::ok(&json!({ "transactions": [] })))
    }),
    ("/_api/view", views),
];

pub(super) fn routes() -> Routes<Coordinator> {
    let mut routes = Routes::<Coordinator>::new().any("/_api/view/{name}", async |this, request| view(&this, &request));
    for (path, list) in LISTS {
        // Creating such an object is valid but not implemented, so the request must not get status 405.
        routes = routes.any(path, move |this, request| async move {
            if request.is_read() {
                list(&this, &request)
            } else {
                Err(fallback_error(&request))
            }
        });
    }
    routes
}

fn views(coordinator: &Coordinator, request: &ApiRequest) -> ApiResult {
    let tree = coordinator.view().tree();
    let views = tree.node(paths::PLAN_VIEWS).child(&*request.database).children();
    http_json::result(views.map(|(_, view)| view_summary(view.value())).collect::<Vec<Json>>())
}

/// Looks up a view. arangosh does so for each `db.NAME` that is not a collection, and tests do so to clean up.
fn view(coordinator: &Coordinator, request: &ApiRequest) -> ApiResult {
    let name = request.path_parameter("name");
    let tree = coordinator.view().tree();
    let views = tree.node(paths::PLAN_VIEWS).child(&*request.database).children();
    let mut views = views.map(|(_, view)| view_summary(view.value()));

    match views.find(|view| view["name"] == name || view["id"] == name) {
        Some(view) if request.is_read() => ok(view),
        Some(_) => Err(fallback_error(request)),
        None => Err(ErrorCode::ArangoDataSourceNotFound.into()),
    }
}

fn view_summary(view: Option<&Value>) -> Json {
    ["id", "name", "type", "globallyUniqueId"]
        .into_iter()
        .filter_map(|key| Some((key, Json::from(view?.get(key)?))))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    #[tokio::test(start_paused = true)]
    async fn what_cannot_be_created_can_be_listed() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");

        for (path, _) in LISTS {
            assert_eq!(coordinator.status(&format!("GET {path}"), None).await, 200, "{path}");
            assert_eq!(coordinator.status(&format!("POST {path}"), None).await, 501, "{path}");
        }
        assert_eq!(coordinator.send("GET /_api/gharial", None).await.1["graphs"], json!([]));

        let view = json!({"id": "9", "name": "v", "type": "arangosearch", "links": {}});
        cluster.set("/arango/Plan/Views/_system/9", view);
        for (request, status) in [
            ("GET /_api/view/v", 200),
            ("GET /_api/view/w", 404),
            ("DELETE /_api/view/v", 501),
        ] {
            assert_eq!(coordinator.status(request, None).await, status, "{request}");
        }
        let listed = coordinator.send("GET /_api/view", None).await.1;
        assert_eq!(
            listed["result"],
            json!([{"id": "9", "name": "v", "type": "arangosearch"}])
        );
    }
}
