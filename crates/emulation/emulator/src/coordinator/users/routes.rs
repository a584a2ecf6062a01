//! `/_api/user`, and the other requests that read or create users.

use std::sync::Arc;

use agencysh_model::{Transaction, paths};
use agencysh_store::{ErrorCode, Value};
use axum::http::{Method, StatusCode};
use serde_json::{Map, Value as Json, json};

use super::USERS_COLLECTION;
use super::record::{AccessLevel, ROOT_USER, User, WILDCARD, find_user, users};
use crate::coordinator::Coordinator;
use crate::coordinator::collections::find_collection;
use crate::coordinator::documents::{CollectionAccess, not_emulated};
use crate::coordinator::http_json::{self, JsonBody, bad_request, object, success};
use crate::web::{ApiError, ApiRequest, ApiResult, Routes};

/// The members of a user's definition.
pub(super) const MEMBERS: &[&str] = &["user", "username", "passwd", "active", "extra"];

/// The endpoints below `/_api/user` and `/_open`.
pub(in crate::coordinator) fn routes() -> Routes<Coordinator> {
    let mut routes = Routes::<Coordinator>::new();
    for path in [
        "/_api/user/{user}/database/{database}",
        "/_api/user/{user}/database/{database}/{collection}",
    ] {
        routes = routes
            .get(path, Coordinator::show_level)
            .put(path, Coordinator::grant)
            .delete(path, Coordinator::revoke);
    }

    routes
        .get("/_api/user/{user}/database", Coordinator::list_levels)
        .any("/_api/user/{user}/{*rest}", Coordinator::other_user_path)
        .get("/_api/user", async |this, _| this.list_users())
        .post("/_api/user", Coordinator::create_user)
        .get("/_api/user/{user}", async |this, request| {
            http_json::ok(this.named_user(&request)?.summary())
        })
        .post("/_api/user/{user}", Coordinator::check_password)
        .put("/_api/user/{user}", Coordinator::update_user)
        .patch("/_api/user/{user}", Coordinator::update_user)
        .delete("/_api/user/{user}", Coordinator::delete_user)
        .other_methods(async |_, request| Err(unknown_operation(&request)))
        // Users are read from the agency for each request, so there is nothing to reload.
        .post("/_admin/auth/reload", async |_, _| http_json::ok(json!({})))
        .post("/_open/auth", Coordinator::log_in)
        .any("/_open/auth/renew", Coordinator::renew_session)
}

fn unknown_operation(request: &ApiRequest) -> ApiError {
    bad_request(format!(
        "'{} {}' is no operation on users",
        request.method, request.path.text
    ))
}

/// What an access level applies to: a database, or a collection in it.
struct AccessTarget<'a> {
    database: &'a str,
    collection: Option<&'a str>,
}

/// Reads the target from the path of a request.
fn access_target(request: &ApiRequest) -> AccessTarget<'_> {
    let collection = Some(request.path_parameter("collection")).filter(|name| !name.is_empty());
    AccessTarget {
        database: request.path_parameter("database"),
        collection,
    }
}

impl Coordinator {
    /// Grants read and write access on a new database to its creator and to the users listed in the request.
    pub(in crate::coordinator) async fn add_database_users(
        &self,
        request: &ApiRequest,
        database: &str,
        body: &JsonBody,
    ) -> ApiResult<()> {
        let given = body.get("users").and_then(Json::as_array).cloned().unwrap_or_default();
        let given = given.into_iter().map(|user| JsonBody(object(user)));
        for fields in given {
            let name = fields
                .string("username")?
                .or(fields.string("user")?)
                .unwrap_or(ROOT_USER);
            let mut user = match find_user(&self.view().tree(), name) {
                Ok(user) => user,
                Err(_) => User::new(name).apply(&fields),
            };
            user.grant(database, AccessLevel::Rw);
            let unconditionally = |transaction: Transaction, _path: String| transaction;
            self.write_user(&user, unconditionally).await?;
        }

        if let Some(name) = &request.user
            && let Ok(mut creator) = find_user(&self.view().tree(), name)
            && creator.level(database) < AccessLevel::Rw
        {
            creator.grant(database, AccessLevel::Rw);
            self.change_user(&creator).await?;
        }

        Ok(())
    }

    /// The user that the path names.
    pub(super) fn named_user(&self, request: &ApiRequest) -> ApiResult<User> {
        find_user(&self.view().tree(), request.path_parameter("user"))
    }

    /// The documents of `_users` for a query.
    pub(in crate::coordinator) async fn user_documents(&self, request: &ApiRequest) -> ApiResult<Vec<Value>> {
        self.authorize_documents(request, USERS_COLLECTION, CollectionAccess::Read)?;
        self.catch_up().await;
        Ok(users(&self.view().tree()).iter().map(User::document).collect())
    }

    /// The paths below a user that do not concern access levels.
    async fn other_user_path(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        match request.path.segments()[..] {
            [_, _, _user, "config"] if request.is_read() => {
                self.named_user(&request).and(http_json::result(Json::Null))
            }
            [_, _, _user, "config", ..] => Err(not_emulated("settings of users for the web interface")),
            _ => Err(unknown_operation(&request)),
        }
    }

    fn list_users(&self) -> ApiResult {
        http_json::result(users(&self.view().tree()).iter().map(User::summary).collect::<Vec<_>>())
    }

    async fn create_user(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let name = body.get("user").or(body.get("username"));
        let name = name.and_then(Json::as_str).unwrap_or_default();
        if name.is_empty() {
            return Err(ErrorCode::UserInvalidName.into());
        }

        let user = User::new(name).apply(&body);
        if self.write_user(&user, Transaction::when_missing).await? {
            Ok(success(StatusCode::CREATED, user.summary()))
        } else {
            Err(ErrorCode::UserDuplicate.into())
        }
    }

    /// `PATCH` changes a user; `PUT` replaces it, which also resets its access levels.
    async fn update_user(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let mut user = self.named_user(&request)?;
        if request.method == Method::PUT {
            user = User::new(request.path_parameter("user"));
        }

        let user = user.apply(&JsonBody::read(&request).await?);
        self.change_user(&user).await?;
        http_json::ok(user.summary())
    }

    async fn delete_user(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let user = self.named_user(&request)?;
        if user.user == ROOT_USER {
            return Err(ErrorCode::Forbidden.into());
        }

        self.write(Transaction::new().delete(user.path())).await?;
        Ok(success(StatusCode::ACCEPTED, json!({})))
    }

    /// The access levels for the databases that a user may use. With `full`, returns all levels that were granted.
    async fn list_levels(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let user = self.named_user(&request)?;
        let tree = self.view().tree();
        let is_full = request.flag("full", false);

        let mut levels = Map::new();
        for (database, _) in tree.children(paths::PLAN_DATABASES) {
            if is_full {
                levels.insert(database.to_owned(), user.granted_levels(&tree, database));
            } else if user.level(database) > AccessLevel::None {
                levels.insert(database.to_owned(), json!(user.level(database)));
            }
        }
        if is_full {
            levels.insert(WILDCARD.to_owned(), json!({ "permission": user.level(WILDCARD) }));
        }
        http_json::result(levels)
    }

    async fn show_level(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let user = self.named_user(&request)?;
        let AccessTarget { database, collection } = access_target(&request);
        http_json::result(match collection {
            None => json!(user.level(database)),
            Some(collection) => json!(user.collection_level(database, collection)),
        })
    }

    async fn grant(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let mut user = self.named_user(&request)?;
        let body = JsonBody::read(&request).await?;
        let level = serde_json::from_value(body.get("grant").cloned().unwrap_or_default());
        let level: AccessLevel = level.map_err(|_| bad_request("'grant' must be \"rw\", \"ro\" or \"none\""))?;

        let AccessTarget { database, collection } = access_target(&request);
        if let Some(name) = collection.filter(|&name| name != WILDCARD) {
            self.check_database(database)?;
            find_collection(&self.view().tree(), database, name)?;
            if name.starts_with('_') {
                return Err(bad_request(format!(
                    "the access level of the system collection '{name}' is fixed"
                )));
            }
        }

        user.set_level(database, collection, Some(level));
        user.check_keeps_access()?;
        self.change_user(&user).await?;

        let key = collection.map_or(database.to_owned(), |name| format!("{database}/{name}"));
        http_json::ok(json!({ key: level }))
    }

    async fn revoke(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let mut user = self.named_user(&request)?;
        let AccessTarget { database, collection } = access_target(&request);
        user.set_level(database, collection, None);
        user.check_keeps_access()?;
        self.change_user(&user).await?;
        Ok(success(StatusCode::ACCEPTED, json!({})))
    }
}
