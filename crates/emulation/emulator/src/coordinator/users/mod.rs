//! Users: login with a password, `/_api/user`, and the access levels of users.
//!
//! Users are in the agency, outside of `/arango`. A new cluster has the user `root` with an empty password.

mod access;
mod login;
mod record;
mod routes;

pub(crate) use login::AgencyUsers;
pub(super) use routes::routes;

use super::lookup::SYSTEM_DATABASE;

const USERS_COLLECTION: &str = "_users";

/// Returns whether this is the collection in which ArangoDB stores its users.
pub(super) fn is_users_collection(database: &str, collection: &str) -> bool {
    database == SYSTEM_DATABASE && collection == USERS_COLLECTION
}

#[cfg(test)]
mod tests {
    use agencysh_model::Transaction;
    use serde_json::json;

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
