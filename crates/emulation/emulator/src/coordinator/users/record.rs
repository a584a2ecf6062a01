//! The record of a user in the agency, with the password and the access levels.

use std::collections::BTreeMap;

use agencysh_model::{Transaction, Tree};
use agencysh_store::{ErrorCode, Value};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};
use sha2::{Digest, Sha256};

use super::routes::MEMBERS;
use super::{USERS_COLLECTION, is_users_collection};
use crate::coordinator::Coordinator;
use crate::coordinator::collections::all_collections;
use crate::coordinator::http_json::JsonBody;
use crate::coordinator::lookup::SYSTEM_DATABASE;
use crate::environment;
use crate::web::{ApiError, ApiResult, unsupported};

const USERS: &str = "/agencysh/Users";

pub(super) const ROOT_USER: &str = "root";

/// Matches all databases and collections without an access level of their own.
pub(super) const WILDCARD: &str = "*";

/// Access level of a user. The variants are ordered: each permits everything that the previous one does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum AccessLevel {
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
pub(super) struct User {
    pub(super) user: String,
    pub(super) active: bool,
    extra: Json,
    pub(super) salt: String,
    /// SHA-256 of salt and password.
    pub(super) hash: String,
    databases: BTreeMap<String, DatabaseAccess>,
}

impl User {
    pub(super) fn new(name: &str) -> Self {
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

    pub(super) fn grant(&mut self, database: &str, level: AccessLevel) {
        self.set_level(database, None, Some(level));
    }

    /// Fails for root if a change has taken its write access to `_system`.
    pub(super) fn check_keeps_access(&self) -> ApiResult<()> {
        let level = self.databases.get(SYSTEM_DATABASE).and_then(|access| access.level);
        if self.user == ROOT_USER && level != Some(AccessLevel::Rw) {
            let message = "the access level of 'root' to _system cannot be lowered";
            return Err(ApiError::new(ErrorCode::Forbidden, message));
        }
        Ok(())
    }

    /// Sets or removes the access level for a database, or for a collection in it.
    pub(super) fn set_level(&mut self, database: &str, collection: Option<&str>, level: Option<AccessLevel>) {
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
    pub(super) fn apply(mut self, body: &JsonBody) -> Self {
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
    pub(super) fn level(&self, database: &str) -> AccessLevel {
        let level = |name| self.databases.get(name)?.level;
        level(database).or_else(|| level(WILDCARD)).unwrap_or_default()
    }

    /// The effective level for a collection: the one granted for it, else the one for `*` in its database, else the
    /// effective level for the database.
    pub(super) fn collection_level(&self, database: &str, collection: &str) -> AccessLevel {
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
    pub(super) fn granted_levels(&self, tree: &Tree, database: &str) -> Json {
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
    pub(super) fn document(&self) -> Value {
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

    pub(super) fn summary(&self) -> Json {
        json!({ "user": self.user, "active": self.active, "extra": self.extra })
    }

    pub(super) fn path(&self) -> String {
        format!("{USERS}/{}", utf8_percent_encode(&self.user, NON_ALPHANUMERIC))
    }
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

pub(super) fn password_hash(salt: &str, password: &str) -> String {
    hex::encode(Sha256::digest(format!("{salt}{password}")))
}

/// All users. Before the first change there is only `root`.
pub(super) fn users(tree: &Tree) -> Vec<User> {
    if !tree.has(USERS) {
        return vec![User::root()];
    }
    let users = tree
        .children(USERS)
        .map(|(_, user)| serde_json::from_value(user.into()));
    // Skip a malformed entry: it grants nothing, and must not lock out the other users.
    users.filter_map(Result::ok).collect()
}

pub(super) fn find_user(tree: &Tree, name: &str) -> ApiResult<User> {
    let user = users(tree).into_iter().find(|user| user.user == name);
    user.ok_or_else(|| ApiError::from(ErrorCode::UserNotFound))
}

impl Coordinator {
    /// Writes a user. `condition` is given the transaction and the user's path, and adds a precondition, as
    /// `Transaction::when_missing` does. Returns false if that precondition fails.
    pub(super) async fn write_user(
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

    pub(super) async fn change_user(&self, user: &User) -> ApiResult<()> {
        if self.write_user(user, Transaction::when_exists).await? {
            Ok(())
        } else {
            Err(ErrorCode::UserNotFound.into())
        }
    }
}
