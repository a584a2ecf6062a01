//! The query parameters that the emulator serves. Any other one is recorded as unsupported.

use super::RequestPath;
use super::unsupported::is_misspelt;
use crate::documents::REQUEST_PATH;

/// The names in `query` that are not served for this path, except misspelt ones and flags that are switched off.
pub(super) fn unserved(path: &RequestPath, query: &str) -> Vec<String> {
    let Some(served) = served(path) else {
        return Vec::new();
    };

    let mut unserved = Vec::new();
    for (name, value) in url::form_urlencoded::parse(query.as_bytes()) {
        // A coordinator forwards any request below `/_admin` to the server that it names.
        let is_forwarded = name == "serverId" && path.text.starts_with("/_admin/");
        let is_served = is_forwarded || served.contains(&&*name);
        let is_switched_off = value == "false" || value == "0";
        if !is_served && !is_switched_off && !is_misspelt(&name, served) {
            unserved.push(name.into_owned());
        }
    }
    unserved
}

/// The parameters that are served, or that have no effect on ArangoDB's responses; `None` if all are.
#[rustfmt::skip]
fn served(path: &RequestPath) -> Option<&'static [&'static str]> {
    if path.text == REQUEST_PATH {
        return None;
    }

    Some(match path.segments()[..] {
        ["_admin", "echo"] | ["_api", "agency" | "agency_priv", ..] => return None,
        ["_admin", "cluster", ..] => &["DBserver", "ServerID", "details", "id", "minimum", "number"],
        ["_admin", "log", ..] => &["level", "offset", "search", "size", "sort", "start", "upto"],
        ["_admin", "metrics", ..] => &["missing", "mode"],
        ["_admin", "shutdown"] => &["remove_from_cluster"],
        ["_admin" | "_api", "version"] => &["details"],
        ["_api", "aqlfunction"] => &["namespace"],
        ["_api", "collection", ..] => &[
            "compact", "details", "enforceReplicationFactor", "excludeSystem", "isSystem", "waitForSync",
            "waitForSyncReplication", "withData", "withRevisions",
        ],
        ["_api", "database", "shardStatistics"] => &["DBserver", "details"],
        ["_api", "document", ..] => &[
            "collection", "ignoreRevs", "keepNull", "mergeObjects", "onlyget", "overwrite", "overwriteMode",
            "refillIndexCaches", "returnNew", "returnOld", "silent", "skipDocumentValidation", "versionAttribute",
            "waitForSync",
        ],
        ["_api", "index", ..] => &["collection", "withHidden", "withStats"],
        ["_api", "job", ..] => &["count", "stamp"],
        ["_api", "log", ..] => &[
            "dontWaitForCommit", "first", "index", "limit", "start", "stop", "useLocalCache", "waitForSync",
        ],
        ["_api", "replication", "clusterInventory"] => &["includeSystem"],
        ["_api", "user", ..] => &["full"],
        _ => &[],
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_served_by_path() {
        for (path, query, expected) in [
            ("/_db/d/_api/document/c", "silent=true&isRestore=true", "isRestore"),
            ("/_api/document/c", "isRestore=false", ""),
            ("/_admin/shutdown", "soft=true&serverId=a", "soft"),
            ("/_api/database", "silent=true&serverId=a", "silent serverId"),
            ("/_admin/echo", "a=1", ""),
        ] {
            assert_eq!(unserved(&RequestPath::new(path), query).join(" "), expected, "{path}");
        }
    }
}
