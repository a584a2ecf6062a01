//! The general administration endpoints of an agent: log levels and shutdown.

use agencysh_client::JwtSecret;
use agencysh_client::auth::{TOKEN_LIFETIME, sign};
use agencysh_emulator::agent::JwtSecrets;
use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, send, try_send, wait_for, wait_until};

fn put_levels(url: &str, body: &Value) -> Response {
    send(
        "PUT",
        &format!("{url}/_admin/log/level"),
        &[],
        body.to_string().as_bytes(),
    )
}

#[test]
fn log_levels_are_returned_by_topic_in_upper_case() {
    let agency = Agency::start(1);
    let url = agency.leader();
    let shown = send("GET", &format!("{url}/_admin/log/level"), &[], b"");
    assert_eq!(shown.status, 200);

    let levels = shown.json();
    for (topic, level) in [
        ("agency", "INFO"),
        ("threads", "WARNING"),
        ("requests", "FATAL"),
        ("config", "DEFAULT"),
    ] {
        assert_eq!(levels[topic], json!(level), "{topic}");
    }

    assert_eq!(levels.as_object().map(|object| object.len()), Some(47));
}

#[test]
fn log_levels_are_changed_for_one_topic_or_for_all() {
    let agency = Agency::start(1);
    let url = agency.leader();
    let changed = put_levels(&url, &json!({ "Agency": "Debug", "supervision": "err" }));
    assert_eq!(changed.status, 200);
    assert_eq!(changed.json()["agency"], json!("DEBUG"));
    assert_eq!(changed.json()["supervision"], json!("ERROR"));

    let all = put_levels(&url, &json!({ "agency": "info", "all": "trace" })).json();
    assert_eq!((&all["agency"], &all["threads"]), (&json!("INFO"), &json!("TRACE")));
    assert_eq!(put_levels(&url, &json!({})).json(), all);
    assert_eq!(send("GET", &format!("{url}/_admin/log/level"), &[], b"").json(), all);
}

#[test]
fn invalid_log_levels_are_rejected_and_change_nothing() {
    let agency = Agency::start(1);
    let url = agency.leader();
    let before = put_levels(&url, &json!({})).json();

    for (body, part) in [
        (json!({ "agency": "trace", "agencies": "info" }), "agencies"),
        (json!({ "agency": "loud" }), "loud"),
        (json!({ "agency": 7 }), "'agency'"),
        (json!("info"), "object"),
        (json!(["agency"]), "object"),
    ] {
        let response = put_levels(&url, &body);
        response.assert_error(400, 400);
        let text = response.json()["errorMessage"].as_str().unwrap().to_owned();
        assert!(text.contains(part), "{body}: {text}");
    }

    send("PUT", &format!("{url}/_admin/log/level"), &[], b"{").assert_error(400, 400);
    send("PUT", &format!("{url}/_admin/log/level"), &[], b"").assert_error(400, 400);
    send("POST", &format!("{url}/_admin/log/level"), &[], b"{}").assert_error(405, 405);
    assert_eq!(put_levels(&url, &json!({})).json(), before);
}

#[test]
fn an_agent_responds_to_a_shutdown_request_and_exits() {
    let agency = Agency::simulated(3);
    let id = agency.leader_id();
    let url = agency.url_of(&id);
    for method in ["GET", "POST", "PUT"] {
        send(method, &format!("{url}/_admin/shutdown"), &[], b"").assert_error(405, 405);
    }

    send("DELETE", &format!("{url}/_admin/shutdown"), &[], b"").assert_json(200, json!("OK"));
    wait_for("shutdown of the agent", || {
        try_send("GET", &format!("{url}/_api/version"), &[], b"").err()
    });
    wait_for("another leader", || {
        agency.current_leader_id().filter(|leader| *leader != id)
    });
    assert!(!agency.ids().contains(&id));
    agency.write_once(json!({ "after": 1 }), "after");
}

#[test]
fn an_agent_can_be_restarted_after_a_shutdown_request() {
    let folder = tempfile::tempdir().unwrap();
    let agency = Agency::start_in(folder.path(), |_| {});
    let (url, id) = agency.members().remove(1);

    for _ in 0..2 {
        send("DELETE", &format!("{url}/_admin/shutdown"), &[], b"").assert_json(200, json!("OK"));
        wait_until("shutdown of the agent", || !agency.ids().contains(&id));

        // It has released its directory and its port.
        agency.cluster.restart(&id).unwrap();
        assert_eq!(agency.members().len(), 3);
    }
}

#[test]
fn a_shutdown_request_needs_a_token() {
    let secret = || JwtSecret::new(b"s3cret").unwrap();
    let agency = Agency::start_configured(1, move |config| {
        config.authentication = Some(JwtSecrets::new(vec![secret()]));
    });

    let (url, _) = agency.members().remove(0);
    let shutdown_url = format!("{url}/_admin/shutdown");
    send("DELETE", &shutdown_url, &[], b"").assert_error(401, 11);
    let authorization = format!("bearer {}", sign(&secret(), "test", TOKEN_LIFETIME).unwrap());
    send("DELETE", &shutdown_url, &[("authorization", &authorization)], b"").assert_json(200, json!("OK"));
    wait_for("shutdown of the agent", || {
        try_send("GET", &shutdown_url, &[], b"").err()
    });
}

#[test]
fn a_harness_can_wait_for_an_agent_and_look_for_leftovers() {
    let agency = Agency::start(1);
    let request = |method, path| send(method, &format!("{}/_api/{path}", agency.leader()), &[], b"");

    assert_eq!(request("POST", "version").json()["server"], "arango");
    assert_eq!(request("GET", "database/current").json()["result"]["name"], "_system");
    assert_eq!(request("GET", "analyzer").json()["result"][0]["name"], "identity");
    assert_eq!(request("GET", "transaction").json(), json!({ "transactions": [] }));
    assert_eq!(request("POST", "analyzer").status, 501);
}
