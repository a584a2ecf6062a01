//! Users: login with a password, `/_api/user`, and the access levels of users.
//!
//! Users are in the agency, outside of `/arango`. A new cluster has the user `root` with an empty password.
//!
//! Access is checked in two steps. `authorize` compares the path of a request with the user's level for a database, and
//! `authorize_documents` checks the level for a collection once that is known. A request without a user passes both.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_client::JwtSecret;
use agencysh_client::auth::sign_session;
use agencysh_model::{Transaction, Tree, paths};
use agencysh_store::{ErrorCode, Value};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};
use sha2::{Digest, Sha256};

use super::Coordinator;
use super::collections::{all_collections, find_collection};
use super::documents::{CollectionAccess, not_emulated};
use super::http_json::{self, JsonBody, bad_request, object, success};
use super::lookup::SYSTEM_DATABASE;
use crate::environment;
use crate::member::AgencyView;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, UserDirectory, response, unsupported};

const USERS: &str = "/agencysh/Users";
const USERS_COLLECTION: &str = "_users";
/// The members of a user's definition.
const MEMBERS: &[&str] = &["user", "username", "passwd", "active", "extra"];
const ROOT_USER: &str = "root";
/// Matches all databases and collections without an access level of their own.
const WILDCARD: &str = "*";

/// Access level of a user. The variants are ordered: each permits everything that the previous one does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum AccessLevel {
    #[default]
    None,
    /// Read only.
    Ro,
    /// Read and write.
    Rw,
}

impl AccessLevel {
    /// The form in a document of `_users`.
    fn document(self) -> Json {
        json!({ "permissions": { "read": self >= Self::Ro, "write": self == Self::Rw } })
    }
}

/// The levels that were explicitly granted for a database and its collections. Absent ones are inherited.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct DatabaseAccess {
    level: Option<AccessLevel>,
    #[serde(default)]
    collections: BTreeMap<String, AccessLevel>,
}

impl DatabaseAccess {
    /// The form in a document of `_users`.
    fn document(&self) -> Json {
        let collections = self
            .collections
            .iter()
            .map(|(name, level)| (name.clone(), level.document()));
        let mut document = self.level.map_or(json!({}), AccessLevel::document);
        document["collections"] = Map::from_iter(collections).into();
        document
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct User {
    user: String,
    active: bool,
    extra: Json,
    salt: String,
    /// SHA-256 of salt and password.
    hash: String,
    databases: BTreeMap<String, DatabaseAccess>,
}

impl User {
    fn new(name: &str) -> Self {
        // The salt is not random until a password is set: the implicit root must be identical on all coordinators.
        let salt = hex::encode(&Sha256::digest(name)[..4]);
        let hash = password_hash(&salt, "");
        let mut user = Self {
            user: name.to_owned(),
            active: true,
            extra: json!({}),
            salt,
            hash,
            databases: BTreeMap::new(),
        };

        // Root keeps this access even if it is replaced.
        if name == ROOT_USER {
            user.grant(SYSTEM_DATABASE, AccessLevel::Rw);
        }
        user
    }

    /// The first user of a cluster.
    fn root() -> Self {
        let mut root = Self::new(ROOT_USER);
        root.grant(WILDCARD, AccessLevel::Rw);
        root
    }

    fn grant(&mut self, database: &str, level: AccessLevel) {
        self.set_level(database, None, Some(level));
    }

    /// Fails for root if a change has taken its write access to `_system`.
    fn check_keeps_access(&self) -> ApiResult<()> {
        let level = self.databases.get(SYSTEM_DATABASE).and_then(|access| access.level);
        if self.user == ROOT_USER && level != Some(AccessLevel::Rw) {
            let message = "the access level of 'root' to _system cannot be lowered";
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        Ok(())
    }

    /// Sets or removes the access level for a database, or for a collection in it.
    fn set_level(&mut self, database: &str, collection: Option<&str>, level: Option<AccessLevel>) {
        let access = self.databases.entry(database.to_owned()).or_default();
        match (collection, level) {
            (None, level) => access.level = level,
            (Some(name), None) => {
                access.collections.remove(name);
            }
            (Some(name), Some(level)) => {
                access.collections.insert(name.to_owned(), level);
            }
        }
    }

    /// Applies the definition in a request. As in ArangoDB, a member of the wrong type counts as absent.
    fn apply(mut self, body: &JsonBody) -> Self {
        unsupported::note_unserved("user attribute", body.names(), MEMBERS);

        if let Some(Json::String(password)) = body.get("passwd") {
            self.salt = environment::uuid().to_string();
            self.hash = password_hash(&self.salt, password);
        }
        self.active = body.get("active").and_then(Json::as_bool).unwrap_or(self.active);
        if let Some(extra @ Json::Object(_)) = body.get("extra") {
            merge(&mut self.extra, extra);
        }
        self
    }

    /// The effective level for a database: the one granted for it, else the one for `*`, else no access.
    fn level(&self, database: &str) -> AccessLevel {
        let level = |name| self.databases.get(name)?.level;
        level(database).or_else(|| level(WILDCARD)).unwrap_or_default()
    }

    /// The effective level for a collection: the one granted for it, else the one for `*` in its database, else the
    /// effective level for the database.
    fn collection_level(&self, database: &str, collection: &str) -> AccessLevel {
        // The levels of system collections cannot be granted.
        if is_users_collection(database, collection) {
            return AccessLevel::None;
        }
        match collection {
            "_queues" => return AccessLevel::Ro,
            "_frontend" => return AccessLevel::Rw,
            _ if collection.starts_with('_') => return self.level(database),
            _ => {}
        }

        let level = |database: &str, name| self.databases.get(database)?.collections.get(name).copied();
        let own = level(database, collection).or_else(|| level(database, WILDCARD));
        own.unwrap_or_else(|| self.level(database))
    }

    /// The levels that were granted for a database and each of its collections, without the inherited ones.
    fn granted_levels(&self, tree: &Tree, database: &str) -> Json {
        let access = self.databases.get(database).cloned().unwrap_or_default();
        let describe = |level: Option<&AccessLevel>| level.map_or(json!("undefined"), |level| json!(level));

        let names = all_collections(tree, database)
            .into_iter()
            .map(|collection| collection.name);
        let collections = names.chain([WILDCARD.to_owned()]).map(|name| {
            let level = describe(access.collections.get(&name));
            (name, level)
        });
        json!({ "permission": describe(access.level.as_ref()), "collections": Map::from_iter(collections) })
    }

    /// The user as a document of `_users`.
    fn document(&self) -> Value {
        let databases = self
            .databases
            .iter()
            .map(|(name, access)| (name.clone(), access.document()));
        let key = short_hash(&self.user);
        let mut document = json!({
            "_id": format!("{USERS_COLLECTION}/{key}"),
            "_key": key,
            "_rev": short_hash(&json!(self).to_string()),
            "user": self.user,
            "source": "LOCAL",
            "authData": {
                "active": self.active,
                "simple": { "hash": self.hash, "salt": self.salt, "method": "sha256" },
            },
            "databases": Map::from_iter(databases),
        });
        if self.extra != json!({}) {
            document["userData"] = self.extra.clone();
        }
        document.into()
    }

    fn summary(&self) -> Json {
        json!({ "user": self.user, "active": self.active, "extra": self.extra })
    }

    fn path(&self) -> String {
        format!("{USERS}/{}", utf8_percent_encode(&self.user, NON_ALPHANUMERIC))
    }
}

/// Returns whether this is the collection in which ArangoDB stores its users.
pub(super) fn is_users_collection(database: &str, collection: &str) -> bool {
    database == SYSTEM_DATABASE && collection == USERS_COLLECTION
}

/// Merges objects recursively, and keeps null.
fn merge(stored: &mut Json, patch: &Json) {
    match (stored, patch) {
        (Json::Object(stored), Json::Object(patch)) => {
            for (name, value) in patch {
                merge(stored.entry(name).or_insert(Json::Null), value);
            }
        }
        (stored, _) => *stored = patch.clone(),
    }
}

fn short_hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..8])
}

fn password_hash(salt: &str, password: &str) -> String {
    hex::encode(Sha256::digest(format!("{salt}{password}")))
}

/// All users. Before the first change there is only `root`.
fn users(tree: &Tree) -> Vec<User> {
    if !tree.has(USERS) {
        return vec![User::root()];
    }
    let users = tree
        .children(USERS)
        .map(|(_, user)| serde_json::from_value(user.into()));
    // Skip a malformed entry: it grants nothing, and must not lock out the other users.
    users.filter_map(Result::ok).collect()
}

fn find_user(tree: &Tree, name: &str) -> ApiResult<User> {
    let user = users(tree).into_iter().find(|user| user.user == name);
    user.ok_or_else(|| ApiError::from(ErrorCode::UserNotFound))
}

/// The users in the local copy of the agency's tree.
#[derive(Clone, Debug)]
pub(crate) struct AgencyUsers(pub(crate) AgencyView);

impl UserDirectory for AgencyUsers {
    fn has_password(&self, user: &str, password: &str) -> bool {
        let user = find_user(&self.0.tree(), user);
        user.is_ok_and(|user| user.active && user.hash == password_hash(&user.salt, password))
    }

    fn is_active(&self, user: &str) -> bool {
        find_user(&self.0.tree(), user).is_ok_and(|user| user.active)
    }
}

/// The endpoints below `/_api/user` and `/_open`.
pub(super) fn routes() -> Routes<Coordinator> {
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

fn start_session(secret: &JwtSecret, name: &str) -> ApiResult {
    let token = sign_session(secret, name).map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(response::ok(&json!({ "jwt": token })))
}

/// Without authentication ArangoDB accepts every login, and responds with this text in place of a token.
fn without_session() -> Response {
    response::ok(&json!({ "jwt": "invalid" }))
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
    /// `POST /_open/auth`: a session token for a user with a password.
    async fn log_in(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let Some(secret) = &self.session_secret else {
            return Ok(without_session());
        };

        let body = JsonBody::read(&request).await?;
        let name = body.required_string("username")?;
        let password = body.required_string("password")?;
        if !AgencyUsers(self.view().clone()).has_password(name, password) {
            return Err(ApiError::new(ErrorCode::HttpUnauthorized, "Wrong credentials"));
        }
        start_session(secret, name)
    }

    /// `POST /_api/user/<user>`: whether the user could log in with the password `passwd`.
    async fn check_password(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let user = self.named_user(&request)?;
        let body = JsonBody::read(&request).await?;
        let password = body.string("passwd")?.unwrap_or_default();

        let is_valid = AgencyUsers(self.view().clone()).has_password(&user.user, password);
        http_json::ok(json!({ "result": is_valid }))
    }

    /// `POST /_open/auth/renew`: a new session token for the user of the current one.
    async fn renew_session(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let Some(secret) = &self.session_secret else {
            return Ok(without_session());
        };

        match &request.user {
            Some(name) => start_session(secret, name),
            None => Err(ApiError::Unauthorized { silent: false }),
        }
    }

    /// Checks whether the user of a request may send it.
    ///
    /// With few exceptions, the user needs at least read access to the request's database, or is unauthorized.
    /// Administrative requests also need write access, to that database or to `_system`, or are forbidden.
    pub(crate) fn authorize(&self, request: &ApiRequest) -> ApiResult<()> {
        let Some(name) = &request.user else { return Ok(()) };
        let unauthorized = ApiError::Unauthorized { silent: false };
        let Ok(user) = find_user(&self.view().tree(), name) else {
            return Err(unauthorized);
        };

        let is_read = request.is_read();
        // The path is decoded as for the lookup, so that `/%5fapi` is as protected as `/_api`.
        let segments = request.path.decoded_segments();
        let segments: Vec<&str> = segments.iter().map(|segment| &**segment).collect();

        let needs_write_access_to = match segments.as_slice() {
            ["_api", "database", "user"] | ["_open", ..] => return Ok(()),
            // Users may read and change their own account, but not delete it.
            ["_api", "user", own] if **name == **own && request.method != Method::DELETE => {
                return Ok(());
            }
            // The agency dump needs the same rights, because it has the password hashes of all users.
            ["_api", "user", ..]
            | ["_api", "cluster", "agency-dump" | "cluster-info", ..]
            | ["_admin", "support-info"] => Some(SYSTEM_DATABASE),
            // The entries of a shard's log are its documents, and the server's log concerns all databases.
            ["_api" | "_admin", "log", ..] => Some(SYSTEM_DATABASE),
            ["_admin", "cluster", "shardDistribution" | "shardStatistics"] => Some(SYSTEM_DATABASE),
            // Monitoring reads the metrics of all servers through one coordinator.
            ["_admin", "metrics"] | ["_admin", "metrics", "v2"] if is_read => None,
            // The server that `serverId` names sees a superuser, so it cannot check anything itself.
            ["_admin", ..] if request.parameter("serverId").is_some() => Some(SYSTEM_DATABASE),
            ["_admin", ..] | ["_api", "database", ..] if !is_read => Some(SYSTEM_DATABASE),
            // These requests are left to `authorize_documents`.
            ["_api", "collection", _, "truncate" | "responsibleShard"] => None,
            ["_api", "collection" | "index", ..] if !is_read => Some(&*request.database),
            _ => None,
        };

        if user.level(&request.database) == AccessLevel::None {
            return Err(unauthorized);
        }

        match needs_write_access_to {
            Some(database) if user.level(database) < AccessLevel::Rw => Err(ErrorCode::Forbidden.into()),
            _ => Ok(()),
        }
    }

    /// Checks whether the user of a request may read or write the documents of a collection.
    pub(super) fn authorize_documents(
        &self,
        request: &ApiRequest,
        collection: &str,
        access: CollectionAccess,
    ) -> ApiResult<()> {
        let Some(name) = &request.user else { return Ok(()) };
        let user = find_user(&self.view().tree(), name).map_err(|_| ApiError::Unauthorized { silent: false })?;

        match (user.collection_level(&request.database, collection), access) {
            (AccessLevel::None, _) => Err(ErrorCode::Forbidden.into()),
            (AccessLevel::Ro, CollectionAccess::Write) => Err(ErrorCode::ArangoReadOnly.into()),
            _ => Ok(()),
        }
    }

    /// Writes a user. `condition` is given the transaction and the user's path, and adds a precondition, as
    /// `Transaction::when_missing` does. Returns false if that precondition fails.
    async fn write_user(
        &self,
        user: &User,
        condition: impl FnOnce(Transaction, String) -> Transaction,
    ) -> ApiResult<bool> {
        // Until the first change, `root` exists only implicitly. It has to be stored now, or it would disappear.
        let root = User::root();
        if !self.view().tree().has(USERS) {
            self.write(Transaction::new().set(root.path(), &root).when_missing(USERS))
                .await?;
        }

        let transaction = Transaction::new().set(user.path(), user);
        self.write(condition(transaction, user.path())).await
    }

    async fn change_user(&self, user: &User) -> ApiResult<()> {
        if self.write_user(user, Transaction::when_exists).await? {
            Ok(())
        } else {
            Err(ErrorCode::UserNotFound.into())
        }
    }

    /// Grants read and write access on a new database to its creator and to the users listed in the request.
    pub(super) async fn add_database_users(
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
    fn named_user(&self, request: &ApiRequest) -> ApiResult<User> {
        find_user(&self.view().tree(), request.path_parameter("user"))
    }

    /// The documents of `_users` for a query.
    pub(super) async fn user_documents(&self, request: &ApiRequest) -> ApiResult<Vec<Value>> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::{TestCluster, parse_request};

    #[tokio::test(start_paused = true)]
    async fn a_new_cluster_has_root_and_others_are_added_and_removed() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        let log_in = async |user: &str, password: &str| {
            let body = json!({ "username": user, "password": password });
            coordinator.status("POST /_open/auth", Some(body)).await
        };
        assert_eq!((log_in("root", "").await, log_in("root", "x").await), (200, 401));

        for (request, body, status) in [
            ("POST /_api/user", json!({"user": "a/b", "passwd": "x"}), 201),
            ("PATCH /_api/user/a%2Fb", json!({"extra": {"x": 1}}), 200),
            ("PUT /_api/user/a%2Fb/database/_system", json!({"grant": "ro"}), 200),
        ] {
            assert_eq!(coordinator.status(request, Some(body)).await, status, "{request}");
        }
        assert_eq!((log_in("a/b", "x").await, log_in("root", "").await), (200, 200));
        let (_, response) = coordinator.send("GET /_api/user/a%2Fb/database/_system", None).await;
        assert_eq!(response["result"], "ro");
        assert_eq!(coordinator.status("DELETE /_api/user/a%2Fb", None).await, 202);
        assert_eq!(log_in("a/b", "x").await, 401);

        // The user is gone for other coordinators, too.
        let (_, all) = cluster.coordinator("CRDN-2").send("GET /_api/user", None).await;
        assert_eq!(all["result"], json!([{"user": "root", "active": true, "extra": {}}]));
    }

    #[tokio::test(start_paused = true)]
    async fn root_keeps_its_access_to_the_system_database() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");

        for (request, body, status) in [
            ("PUT /_api/user/root", Some(json!({"passwd": "x"})), 200),
            (
                "PUT /_api/user/root/database/_system",
                Some(json!({"grant": "ro"})),
                403,
            ),
            ("DELETE /_api/user/root/database/_system", None, 403),
            ("DELETE /_api/user/root", None, 403),
        ] {
            assert_eq!(coordinator.status(request, body).await, status, "{request}");
            let (_, response) = coordinator.send("GET /_api/user/root/database/_system", None).await;
            assert_eq!(response["result"], "rw", "{request}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn changing_an_index_needs_write_access_to_its_collection() {
        let cluster = TestCluster::bootstrapped();
        let collection = json!({ "id": "7", "name": "c", "shards": { "s8": ["PRMR-a"] } });
        let coordinator = cluster.coordinator("CRDN-1");
        let plan = Transaction::new().set("/arango/Plan/Collections/_system/7", collection);
        coordinator.write(plan).await.unwrap();
        coordinator.send("POST /_api/user", Some(json!({"user": "u"}))).await;

        // With access, the requests fail later: there is no definition, and no such index.
        for (level, statuses) in [("ro", [403, 403]), ("rw", [400, 404])] {
            let grant = Some(json!({ "grant": level }));
            coordinator.send("PUT /_api/user/u/database/_system/c", grant).await;

            let lines = ["POST /_api/index?collection=c", "DELETE /_api/index/c/9"];
            for (line, status) in lines.into_iter().zip(statuses) {
                let mut request = parse_request(line, None);
                request.user = Some("u".into());
                assert_eq!(coordinator.respond(request).await.unwrap().status(), status, "{line}");
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn users_do_only_what_their_access_levels_allow() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");
        coordinator.send("POST /_api/user", Some(json!({"user": "u"}))).await;
        let grant = |level: &str| Some(json!({ "grant": level }));
        coordinator.send("PUT /_api/user/u/database/d", grant("ro")).await;
        let authorized = |request: &str| {
            let mut request = parse_request(request, None);
            request.user = Some("u".into());
            coordinator.authorize(&request).is_ok()
        };

        for (request, expected) in [
            ("GET /_db/d/_api/collection", true),
            ("GET /_db/d/_api/cluster/agency-dump", false),
            ("GET /_db/d/_api/log/12", false),
            ("GET /_db/d/_api/log/12/tail", false),
            ("POST /_db/d/_api/collection", false),
            ("GET /_api/version", false),
            ("GET /_api/user/u", true),
            ("GET /_api/user", false),
            ("GET /_api/database/user", true),
            ("DELETE /_db/d/_admin/shutdown", false),
            ("POST /_db/d/%5fapi/collection", false),
            ("PUT /_db/d/_api/%75ser/u/database/_system", false),
        ] {
            assert_eq!(authorized(request), expected, "{request}");
        }

        coordinator.send("PUT /_api/user/u/database/d", grant("rw")).await;
        assert!(authorized("POST /_db/d/_api/collection") && !authorized("POST /_api/database"));
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn logs_and_forwarded_requests_need_an_administrator() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");
        coordinator.send("POST /_api/user", Some(json!({"user": "u"}))).await;
        let grant = Some(json!({"grant": "rw"}));
        coordinator.send("PUT /_api/user/u/database/d", grant).await;
        let authorized = |user: &str, request: &str| {
            let mut request = parse_request(request, None);
            request.user = Some(user.into());
            coordinator.authorize(&request).is_ok()
        };

        for (request, is_for_all_users) in [
            ("GET /_db/d/_admin/log", false),
            ("GET /_db/d/_admin/log/level", false),
            ("GET /_db/d/_admin/log/entries?serverId=PRMR-a", false),
            ("GET /_db/d/_admin/status", true),
            ("GET /_db/d/_admin/status?serverId=PRMR-a", false),
            ("GET /_db/d/_admin/status?server%49d=PRMR-a", false),
            ("GET /_db/d/_admin/metrics/v2?serverId=PRMR-a", true),
            ("POST /_db/d/_admin/metrics?serverId=PRMR-a", false),
            ("GET /_db/d/_admin/cluster/health", true),
            ("GET /_db/d/_admin/cluster/shardDistribution", false),
            ("GET /_db/d/_admin/cluster/shardStatistics", false),
            ("GET /_db/d/_api/log", false),
            ("POST /_db/d/_api/log/12/insert", false),
        ] {
            assert_eq!(authorized("u", request), is_for_all_users, "{request}");
            assert!(authorized("root", request), "{request}");
        }
    }
}
