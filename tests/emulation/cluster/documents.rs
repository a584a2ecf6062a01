//! The HTTP API of documents: DS5 to DS21 (documents.md).

use std::time::Duration;

use agencysh_client::http::{HttpClient, HttpOptions, Request, Response};
use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, JsonResponse, TestCluster};
use crate::simulated;

/// A collection named `c`.
pub(crate) struct Collection<'a> {
    pub(crate) cluster: &'a TestCluster,
    pub(crate) database: &'static str,
    pub(crate) id: String,
}

/// Runs a test with each replication version.
pub(crate) fn with_both_versions(properties: &Value, test: impl Fn(&Collection<'_>)) {
    for database in ["_system", DATABASE] {
        let cluster = TestCluster::with_members(4, 1);
        test(&Collection::create(&cluster, database, properties.clone()));
    }
}

impl<'a> Collection<'a> {
    pub(crate) fn create(cluster: &'a TestCluster, database: &'static str, mut properties: Value) -> Self {
        properties["name"] = json!("c");
        let path = format!("/_db/{database}/_api/collection");
        let created = cluster.send_to_coordinator("POST", &path, Some(properties));
        assert_eq!(created.status, 200, "{created:?}");
        Self {
            cluster,
            database,
            id: created.body["id"].as_str().unwrap().to_owned(),
        }
    }

    /// The path of its documents, followed by `rest`.
    pub(crate) fn path(&self, rest: &str) -> String {
        format!("/_db/{}/_api/document/c{rest}", self.database)
    }

    /// A request about its documents; null is no body.
    pub(crate) fn send(&self, method: &str, rest: &str, body: Value) -> JsonResponse {
        self.cluster
            .send_to_coordinator(method, &self.path(rest), Some(body).filter(|body| !body.is_null()))
    }

    /// A request about the collection.
    fn manage(&self, method: &str, rest: &str, body: Option<Value>) -> JsonResponse {
        let path = format!("/_db/{}/_api/collection/c/{rest}", self.database);
        self.cluster.send_to_coordinator(method, &path, body)
    }

    /// A request about its documents with one more header, and a body that need not be JSON.
    fn with_header(&self, method: &str, rest: &str, header: (&str, &str), body: &str) -> Response {
        let url = self.cluster.control.find("coordinator1").unwrap().url + self.path(rest).as_str();
        let request = Request::new(method, url)
            .header(header.0, header.1)
            .body(body.to_owned());

        let http = HttpClient::new(HttpOptions::default()).unwrap();
        http.send(request.timeout(Duration::from_secs(10)), &simulated::control())
            .unwrap()
    }

    /// The attributes of a document that do not begin with `_`.
    fn content(&self, key: &str) -> Value {
        let mut document = self.send("GET", &format!("/{key}"), Value::Null).body;
        document
            .as_object_mut()
            .unwrap()
            .retain(|name, _| !name.starts_with('_'));
        document
    }

    pub(crate) fn count(&self) -> u64 {
        self.manage("GET", "count", None).body["count"].as_u64().unwrap()
    }
}

fn header<'a>(response: &'a Response, name: &str) -> &'a str {
    response
        .headers
        .iter()
        .find(|(key, _)| key == name)
        .map_or("", |(_, value)| value)
}

fn error_numbers(response: &JsonResponse) -> Value {
    response
        .body
        .as_array()
        .unwrap()
        .iter()
        .map(|element| element["errorNum"].clone())
        .collect()
}

/// Spec: DS5, DS7, DS8, DS11
#[test]
fn a_document_is_inserted_read_replaced_updated_and_removed() {
    with_both_versions(&json!({ "numberOfShards": 3, "replicationFactor": 2 }), |c| {
        let content = json!({ "n": 9_007_199_254_740_993_u64, "x": 1.5, "list": [null, {}] });
        let mut body = content.clone();
        body["_id"] = json!("other/1");
        body["_rev"] = json!("mine");
        let inserted = c.send("POST", "", body);
        let key = inserted.body["_key"].as_str().unwrap();
        let first = &inserted.body["_rev"];
        assert_eq!(
            inserted.body,
            json!({ "_id": format!("c/{key}"), "_key": key, "_rev": first })
        );
        assert_eq!((inserted.status, c.content(key)), (202, content));
        assert_ne!(first, "mine");

        let next = c.send("POST", "", json!({}));
        let next: u64 = next.body["_key"].as_str().unwrap().parse().unwrap();
        assert!(next > key.parse::<u64>().unwrap());

        let path = format!("/{key}");
        let replaced = c.send(
            "PUT",
            &format!("{path}?waitForSync=true"),
            json!({ "a": 1, "_key": "x" }),
        );
        assert_eq!(
            (replaced.status, &replaced.body["_oldRev"], c.content(key)),
            (201, first, json!({ "a": 1 }))
        );

        let returning_both = format!("{path}?returnOld=true&returnNew=true");
        let updated = c.send("PATCH", &returning_both, json!({ "b": 2 })).body;
        assert_eq!(
            (&updated["old"]["_rev"], &updated["new"]["a"]),
            (&replaced.body["_rev"], &json!(1))
        );

        let removed = c.send("DELETE", &path, Value::Null);
        assert_eq!(
            (removed.status, &removed.body["_rev"], c.count()),
            (202, &updated["_rev"], 1)
        );
        c.send("GET", &path, Value::Null).assert_error(404, 1202);
    });
}

/// Spec: DS6, DS9
#[test]
fn invalid_documents_are_refused() {
    let cluster = TestCluster::with_members(1, 1);
    let c = Collection::create(&cluster, "_system", json!({}));
    c.send("POST", "", json!({ "_key": "a" }));
    let deep = (0..190).fold("1".to_owned(), |inner, _| format!("{{\"a\":{inner}}}"));

    c.send("POST", "", json!({ "_key": "a" })).assert_error(409, 1210);
    c.send("POST", "", json!({ "_key": "a/b" })).assert_error(400, 1221);
    JsonResponse::from(c.with_header("POST", "", ("a", "b"), &deep)).assert_error(400, 10);
    JsonResponse::from(c.with_header("POST", "", ("x-arango-trx-id", "1"), "{}")).assert_error(501, 9);
    assert_eq!(c.count(), 1);
}

/// Spec: DS10
#[test]
fn an_update_merges_objects() {
    let cluster = TestCluster::with_members(1, 1);
    let c = Collection::create(&cluster, "_system", json!({}));
    let patch = json!({ "a": { "x": null, "z": [null] }, "b": null });

    for (options, expected) in [
        ("", json!({ "a": { "x": null, "y": 2, "z": [null] }, "b": null })),
        ("?keepNull=false", json!({ "a": { "y": 2, "z": [null] } })),
        (
            "?mergeObjects=false",
            json!({ "a": { "x": null, "z": [null] }, "b": null }),
        ),
    ] {
        c.send(
            "POST",
            "?overwrite=true",
            json!({ "_key": "k", "a": { "x": 1, "y": 2, "z": [1, 2] }, "b": 3 }),
        );
        c.send("PATCH", &format!("/k{options}"), patch.clone());
        assert_eq!(c.content("k"), expected, "{options}");
    }
}

/// Spec: DS12
#[test]
fn the_overwrite_mode_decides_about_an_existing_key() {
    let cluster = TestCluster::with_members(1, 1);
    let c = Collection::create(&cluster, "_system", json!({}));

    for (mode, expected) in [
        ("ignore", json!({ "a": 1 })),
        ("update", json!({ "a": 1, "b": 2 })),
        ("replace", json!({ "b": 2 })),
    ] {
        c.send("POST", "", json!({ "_key": mode, "a": 1 }));
        let second = c.send(
            "POST",
            &format!("?overwriteMode={mode}"),
            json!({ "_key": mode, "b": 2 }),
        );
        assert_eq!(
            (c.content(mode), second.body["_oldRev"].is_null()),
            (expected, mode == "ignore")
        );
    }
}

/// Spec: DS13
#[test]
fn a_revision_is_a_precondition() {
    let cluster = TestCluster::with_members(1, 1);
    let c = Collection::create(&cluster, "_system", json!({}));
    let revision = c.send("POST", "", json!({ "_key": "k" })).body["_rev"].take();
    let quoted = revision.to_string();

    let read = c.with_header("HEAD", "/k", ("if-none-match", "\"old\""), "");
    assert_eq!(
        (read.status, header(&read, "etag"), read.body.len()),
        (200, &*quoted, 0)
    );
    assert_eq!(c.with_header("GET", "/k", ("if-none-match", &quoted), "").status, 304);
    for method in ["GET", "PUT", "PATCH", "DELETE"] {
        let refused = JsonResponse::from(c.with_header(method, "/k", ("if-match", "\"old\""), "{}"));
        refused.assert_error(412, 1200);
        assert_eq!(refused.body["_rev"], revision);
    }

    c.send("PUT", "/k?ignoreRevs=false", json!({ "_rev": "old" }))
        .assert_error(412, 1200);
    assert_eq!(c.with_header("PUT", "/k", ("if-match", &quoted), "{}").status, 202);
    assert_eq!(c.send("PUT", "/k", json!({ "_rev": "old" })).status, 202);
}

/// Spec: DS14, DS15
#[test]
fn a_list_keeps_its_order_across_shards_and_errors() {
    with_both_versions(&json!({ "numberOfShards": 4, "replicationFactor": 2 }), |c| {
        let keys: Vec<String> = (0..40).rev().map(|number| format!("k{number}")).collect();
        let inserted = c.send("POST", "", keys.iter().map(|key| json!({ "_key": key })).collect());
        let listed = inserted
            .body
            .as_array()
            .unwrap()
            .iter()
            .map(|meta| meta["_key"].as_str().unwrap());
        assert_eq!(listed.collect::<Vec<_>>(), keys);

        let body = r#"[{"_key": "n"}, {"_key": "n"}, 5, {"_key": "k1"}]"#;
        let mixed = c.with_header("POST", "", ("a", "b"), body);
        assert_eq!(
            (mixed.status, header(&mixed, "x-arango-error-codes")),
            (202, r#"{"1210":2,"1227":1}"#)
        );
        assert_eq!(error_numbers(&mixed.into()), json!([null, 1210, 1227, 1210]));

        let selectors = json!(["k1", "c/k2", { "_key": "k3" }, "none", "other/k4", 7]);
        for (method, rest) in [("PUT", "?onlyget=true"), ("DELETE", "")] {
            assert_eq!(
                error_numbers(&c.send(method, rest, selectors.clone())),
                json!([null, null, null, 1202, 1213, 1205])
            );
        }

        assert_eq!(
            c.send("PATCH", "?silent=true", json!([{ "_key": "k5", "a": 1 }])).body,
            json!([])
        );
        assert_eq!((c.content("k5"), c.count()), (json!({ "a": 1 }), 38));

        assert_eq!(c.manage("PUT", "truncate", None).status, 200);
        assert_eq!(c.count(), 0);
    });
}

/// Spec: DS16, DS18
#[test]
fn documents_are_spread_evenly() {
    let cluster = TestCluster::with_members(2, 1);
    let c = Collection::create(&cluster, "_system", json!({ "numberOfShards": 4 }));
    c.send("POST", "?silent=true", json!(vec![json!({}); 4000]));

    let counts = c.manage("GET", "count?details=true", None).body["count"].take();
    let mut per_shard = counts.as_object().unwrap().values();
    assert_eq!(per_shard.len(), 4, "{counts}");
    assert!(
        per_shard.all(|count| (900..1100).contains(&count.as_u64().unwrap())),
        "{counts}"
    );
}

/// Spec: DS19
#[test]
fn other_shard_keys_choose_the_shard_and_cannot_change() {
    let cluster = TestCluster::with_members(2, 1);
    let c = Collection::create(&cluster, "_system", json!({ "numberOfShards": 5, "shardKeys": ["x"] }));
    let inserted = c
        .send("POST", "", json!([{ "x": 1 }, { "x": 1.0 }, { "x": 1, "y": 2 }]))
        .body;
    let path = format!("/{}", inserted[0]["_key"].as_str().unwrap());

    let shard = c.manage("PUT", "responsibleShard", Some(json!({ "x": 1 }))).body["shardId"].take();
    assert_eq!(
        c.manage("GET", "count?details=true", None).body["count"][shard.as_str().unwrap()],
        3
    );
    c.send("PATCH", &path, json!({ "x": 2 })).assert_error(400, 1469);
}

/// Spec: DS19
#[test]
fn a_shard_key_that_is_a_sub_attribute_is_not_implemented() {
    let cluster = TestCluster::with_members(1, 1);
    let c = Collection::create(&cluster, "_system", json!({ "shardKeys": ["a.b"] }));
    c.send("POST", "", json!({ "a": { "b": 1 } })).assert_error(501, 9);
}

/// Spec: DS22
#[test]
fn a_cursor_that_allows_retries_is_not_implemented() {
    let cluster = TestCluster::with_members(1, 1);
    let query = |allow_retry: bool| {
        let body = json!({ "query": "RETURN 1", "options": { "allowRetry": allow_retry } });
        cluster.send_to_coordinator("POST", "/_api/cursor", Some(body))
    };

    query(true).assert_error(501, 9);
    assert_eq!(query(false).body["result"], json!([1]));
}
