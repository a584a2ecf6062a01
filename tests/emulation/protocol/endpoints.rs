//! Endpoints and routing (agency-protocol.md).

use serde_json::json;

use crate::protocol::support::{Agency, Response, config, send, shared, unique, wait_for, wait_until};

/// Method and name of the endpoints that only the leader serves.
const LEADER_ENDPOINTS: [(&str, &str); 6] = [
    ("POST", "read"),
    ("POST", "write"),
    ("POST", "transact"),
    ("POST", "transient"),
    ("POST", "inquire"),
    ("GET", "poll"),
];

/// Spec: E1
#[test]
fn unknown_missing_or_extra_segment_is_not_found() {
    let leader = shared().leader();
    for path in [
        "/_api/agency",
        "/_api/agency/",
        "/_api/agency/nothing",
        "/_api/agency/read/more",
        "/_api/agency_priv/nothing",
    ] {
        let response = send("POST", &format!("{leader}{path}"), &[], b"[]");
        response.assert_error(404, 404);
        assert_eq!(response.json()["errorMessage"], json!("not found"));
    }
}

/// Spec: E2
#[test]
fn the_method_is_checked_before_body_and_leadership() {
    let agency = shared();
    for url in [agency.leader(), agency.follower()] {
        for endpoint in ["read", "write", "transact", "transient", "inquire", "store"] {
            let response = send("PUT", &format!("{url}/_api/agency/{endpoint}"), &[], b"{");
            response.assert_error(405, 405);
            assert_eq!(response.json()["errorMessage"], json!("method not supported"));
        }

        for endpoint in ["poll", "state", "stores"] {
            send("POST", &format!("{url}/_api/agency/{endpoint}"), &[], b"{").assert_error(405, 405);
        }
    }
}

/// Spec: E4
#[test]
fn followers_redirect_to_the_leader_without_the_query() {
    let agency = shared();
    wait_for("a redirect to the leader", || {
        let leader = agency.leader();
        let follower = agency.follower();
        for (method, endpoint) in LEADER_ENDPOINTS {
            let url = format!("{follower}//_api/agency//{endpoint}?index=7&timeout=1");
            let response = send(method, &url, &[], b"[[\"/\"]]");
            if response.status != 307 {
                return None;
            }
            let location = response.header("location")?.to_owned();
            if location != format!("{leader}/_api/agency/{endpoint}") {
                return None;
            }

            assert!(response.body.is_empty());
            assert_eq!(response.header("content-length"), Some("0"));
        }

        Some(())
    });
}

/// Spec: E5
#[test]
fn without_a_leader_the_status_is_503() {
    let agency = Agency::simulated(3);
    let survivor = agency.follower();
    agency.stop_all_but(&survivor);
    wait_until("the remaining agent without a leader", || {
        config(&survivor)["leaderId"] == ""
    });

    for (method, endpoint) in LEADER_ENDPOINTS {
        let url = format!("{survivor}/_api/agency/{endpoint}");
        let response = send(method, &url, &[], b"[[\"/\"]]");
        response.assert_message(503, "No leader");
    }

    let state = format!("{survivor}/_api/agency/state?redirectToLeader=true");
    send("GET", &state, &[], b"").assert_message(503, "No leader");
}

/// Spec: E6
#[test]
fn local_endpoints_never_redirect() {
    let follower = shared().follower();
    let get = |path: &str| send("GET", &format!("{follower}/_api/agency/{path}"), &[], b"").status;
    assert_eq!(get("config"), 200);
    assert_eq!(get("stores"), 200);
    assert_eq!(get("state"), 200);
    assert_eq!(get("state?redirectToLeader=false"), 200);
    assert_eq!(get("state?redirectToLeader=true"), 307);

    let store = format!("{follower}/_api/agency/store");
    assert_eq!(send("POST", &store, &[], b"0").status, 200);
    let config = format!("{follower}/_api/agency/config");
    assert_eq!(send("PUT", &config, &[], b"{}").status, 200);
}

/// Spec: E7
#[test]
fn malformed_body_on_a_follower_is_400() {
    let follower = shared().follower();
    for endpoint in ["write", "transact", "transient"] {
        let url = format!("{follower}/_api/agency/{endpoint}");
        assert_eq!(send("POST", &url, &[], b"[[{").status, 400);
        assert_eq!(send("POST", &url, &[], b"{}").status, 400);
        assert_eq!(send("POST", &url, &[], b"[]").status, 400);
        assert_eq!(send("POST", &url, &[], b"[[{\"/e7\":1}]]").status, 307);
    }

    let read = format!("{follower}/_api/agency/read");
    assert_eq!(send("POST", &read, &[], b"[[").status, 400);
}

/// Spec: E8
#[test]
fn unknown_path_outside_the_agency_is_not_implemented() {
    let leader = shared().leader();
    for path in ["/", "/_api/agencyfoo", "/_api/collection", "/nothing"] {
        let response = send("GET", &format!("{leader}{path}"), &[], b"");
        response.assert_error(501, 9);
        let text = format!("'{path}' not implemented");
        assert_eq!(response.json()["errorMessage"], json!(text));
    }
}

/// Spec: E9
#[test]
fn availability_and_other_general_endpoints_are_supported() {
    let leader = shared().leader();
    let get = |path: &str| send("GET", &format!("{leader}{path}"), &[], b"");
    let available = json!({ "error": false, "code": 200, "mode": "default" });
    get("/_admin/server/availability").assert_json(200, available.clone());
    get("/_admin/server/mode").assert_json(200, available);
    let version = json!({ "server": "arango", "license": "community", "version": "3.12.7" });
    get("/_api/version").assert_json(200, version.clone());
    get("/_admin/version").assert_json(200, version);
    let details = get("/_api/version?details=true").json();
    assert_eq!(details["details"]["role"], json!("AGENT"));

    let status = get("/_admin/status").json();
    assert_eq!(status["serverInfo"]["role"], json!("AGENT"));
    for key in ["term", "id", "endpoint", "leaderId", "leading"] {
        assert!(!status["agent"][key].is_null(), "{key} in {status}");
    }
}

/// Spec: E10
#[test]
fn unparsable_json_is_a_message_object() {
    let agency = shared();
    for endpoint in ["write", "transact", "transient", "read"] {
        for body in ["[[", "[[{\"a\":1}", "nope", "[1,]", "[] []", "\u{7}"] {
            let response = agency.post_raw(endpoint, body);
            assert_eq!(response.status, 400, "{endpoint} {body}");
            let body = response.json();
            assert!(body["message"].is_string(), "{body}");
            assert_eq!(body.as_object().map(|object| object.len()), Some(1));
        }
    }
}

/// Spec: E11
#[test]
fn async_requests_store_their_responses() {
    let agency = Agency::start(1);
    let leader = agency.leader();
    let next = agency.commit_index() + 1;
    let poll = format!("{leader}/_api/agency/poll?index={next}&timeout=60");
    let response = send("GET", &poll, &[("x-arango-async", "store")], b"");
    assert_eq!((response.status, response.body.len()), (202, 0));
    let id: u64 = response.header("x-arango-async-id").unwrap().parse().unwrap();
    assert!(id > 0);

    let job = format!("{leader}/_api/job/{id}");
    assert_eq!(send("GET", &job, &[], b"").status, 204);
    assert_eq!(send("PUT", &job, &[], b"").status, 204);
    let pending = send("GET", &format!("{leader}/_api/job/pending"), &[], b"");
    pending.assert_json(200, json!([id.to_string()]));

    agency.write(json!([[{ "e11": 1 }]]));
    let finished = send("GET", &job, &[], b"");
    assert_eq!((finished.status, finished.body.len()), (200, 0));
    send("GET", &format!("{leader}/_api/job/done"), &[], b"").assert_json(200, json!([id.to_string()]));

    let stored = send("PUT", &job, &[], b"ignored");
    assert_eq!(stored.status, 200);
    assert_eq!(stored.header("x-arango-async-id"), Some(&*id.to_string()));
    assert_eq!(stored.json()["result"]["firstIndex"], json!(next));
    send("GET", &job, &[], b"").assert_error(404, 404);
    send("PUT", &job, &[], b"").assert_error(404, 404);

    // Other values of the header are ignored.
    let write = format!("{leader}/_api/agency/write");
    let response = send("POST", &write, &[("x-arango-async", "STORE")], b"[]");
    response.assert_message(400, "Empty request");

    // `true` stores no response
    let key = unique("e11");
    let body = json!([[{ &key: 1 }]]).to_string();
    let response = send("POST", &write, &[("x-arango-async", "true")], body.as_bytes());
    assert_eq!(response.status, 202);
    assert!(response.header("x-arango-async-id").is_none());
    wait_until("the write without a response", || {
        agency.read(&key) == json!({ &key: 1 })
    });
}

/// Starts an async `GET` whose response is stored, and returns the id of its job.
fn start_job(url: &str) -> String {
    let response = send("GET", url, &[("x-arango-async", "store")], b"");
    assert_eq!(response.status, 202);
    response.header("x-arango-async-id").unwrap().to_owned()
}

/// Spec: E11
#[test]
fn jobs_are_listed_expired_and_cancelled() {
    let agency = Agency::start(1);
    let leader = agency.leader();
    let job = |method: &str, rest: &str| send(method, &format!("{leader}/_api/job/{rest}"), &[], b"");

    job("GET", "done").assert_json(200, json!([]));
    job("GET", "pending").assert_json(200, json!([]));

    let waiting: Vec<String> = (0..3)
        .map(|_| start_job(&format!("{leader}/_api/agency/poll?index=99999")))
        .collect();
    let done: Vec<String> = (0..3).map(|_| start_job(&format!("{leader}/_api/version"))).collect();
    job("GET", "pending").assert_json(200, json!(waiting));
    job("GET", "done").assert_json(200, json!(done));
    job("GET", "done?count=2").assert_json(200, json!(done[..2]));
    job("GET", "done?count=0").assert_json(200, json!([]));
    job("GET", "pending?count=x").assert_json(200, json!(waiting));

    let acknowledged = json!({ "result": true });
    job("DELETE", "expired?stamp=1").assert_json(200, acknowledged.clone());
    job("GET", "done").assert_json(200, json!(done));
    job("PUT", &format!("{}/cancel", waiting[0])).assert_json(200, acknowledged.clone());
    job("DELETE", &waiting[1]).assert_json(200, acknowledged.clone());
    job("DELETE", &done[0]).assert_json(200, acknowledged.clone());
    job("GET", "pending").assert_json(200, json!(waiting[2..]));
    job("DELETE", "expired?stamp=99999999999").assert_json(200, acknowledged.clone());
    job("GET", "done").assert_json(200, json!([]));
    job("GET", "pending").assert_json(200, json!(waiting[2..]));
    job("DELETE", "all").assert_json(200, acknowledged);

    for gone in [&waiting[0], &waiting[1], &done[0], &done[1]] {
        for (method, rest) in [("GET", ""), ("PUT", ""), ("PUT", "/cancel"), ("DELETE", "")] {
            job(method, &format!("{gone}{rest}")).assert_error(404, 404);
        }
    }

    for unknown in ["0", "99999"] {
        job("GET", unknown).assert_error(404, 404);
    }
    for (method, rest) in [("GET", ""), ("GET", "1/2"), ("PUT", "1/2"), ("DELETE", "expired")] {
        job(method, rest).assert_error(400, 400);
    }
    for (method, rest) in [("POST", "1"), ("PATCH", "done"), ("POST", "")] {
        job(method, rest).assert_error(405, 405);
    }
}

/// Sends an async request, and waits for its stored response.
fn send_async(url: &str, method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
    let headers = [&[("x-arango-async", "store")], headers].concat();
    let response = send(method, &format!("{url}{path}"), &headers, body);
    assert_eq!((response.status, response.body.len()), (202, 0), "{path}");

    let job = format!("{url}/_api/job/{}", response.header("x-arango-async-id").unwrap());
    wait_for("the stored response", || {
        let response = send("PUT", &job, &[], b"");
        if response.status == 204 { None } else { Some(response) }
    })
}

/// Spec: E11
#[test]
fn errors_and_redirects_are_stored_as_well() {
    let agency = shared();
    let follower = agency.follower();
    let leader = agency.leader();

    send_async(&leader, "GET", "/nothing", &[], b"").assert_error(501, 9);
    send_async(&leader, "GET", "/_db/x/_api/version", &[], b"").assert_error(404, 1228);
    send_async(&leader, "PUT", "/_api/agency/read", &[], b"").assert_error(405, 405);
    assert_eq!(send_async(&leader, "POST", "/_api/agency/write", &[], b"[").status, 400);

    let chunked = [("transfer-encoding", "chunked")];
    send_async(&leader, "POST", "/_api/agency/read", &chunked, b"[[]]").assert_error(501, 9);

    let redirect = send_async(&follower, "POST", "/_api/agency/read", &[], b"[[]]");
    assert_eq!((redirect.status, redirect.body.len()), (307, 0));
    assert_eq!(
        redirect.header("location"),
        Some(&*format!("{leader}/_api/agency/read"))
    );
    assert!(redirect.header("x-arango-async-id").is_some());
}
