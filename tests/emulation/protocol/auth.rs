//! Authentication (agency-protocol.md §11).

use agencysh_client::JwtSecret;
use agencysh_client::auth::{TOKEN_LIFETIME, sign};
use agencysh_emulator::agent::JwtSecrets;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};

use crate::protocol::support::{Agency, Response, send, try_send, wait_until};

const ACTIVE: &[u8] = b"s3cret";
const PASSIVE: &[u8] = b"older";

fn secret(bytes: &[u8]) -> JwtSecret {
    JwtSecret::new(bytes).unwrap()
}

/// An agency with an active and a passive secret.
fn authenticated_agency(agents: usize) -> Agency {
    Agency::start_configured(agents, |config| {
        let secrets = vec![secret(ACTIVE), secret(PASSIVE)];
        config.authentication = Some(JwtSecrets::new(secrets));
    })
}

fn token_of(key: &[u8], claims: &Value) -> String {
    let header = Header::new(Algorithm::HS256);
    jsonwebtoken::encode(&header, claims, &EncodingKey::from_secret(key)).unwrap()
}

fn get(url: &str, authorization: &str) -> Response {
    send("GET", url, &[("authorization", authorization)], b"")
}

/// Spec: AU1
#[test]
fn superuser_tokens_are_accepted() {
    let agency = authenticated_agency(3);
    let claims = json!({"iss": "arangodb", "server_id": 7, "iat": "whatever", "exp": 4e9});
    let (url, _) = &agency.members()[0];
    let token = token_of(ACTIVE, &claims);
    assert_eq!(
        get(&format!("{url}/_api/version"), &format!("bearer {token}")).status,
        200
    );

    // Agents need tokens for each other, too, to elect a leader.
    wait_until("a successful write", || {
        let authorization = format!("bearer {}", sign(&secret(ACTIVE), "test", TOKEN_LIFETIME).unwrap());
        agency.members().iter().any(|(url, _)| {
            let url = format!("{url}/_api/agency/write");
            let response = send("POST", &url, &[("authorization", &authorization)], br#"[[{"a":1}]]"#);
            response.status == 200 && response.results()[0] > 0
        })
    });
}

/// Spec: AU2
#[test]
fn all_other_requests_get_401() {
    let agency = authenticated_agency(1);
    let (url, _) = &agency.members()[0];
    let read = format!("{url}/_api/agency/read");
    let good = json!({"iss": "arangodb", "server_id": "x"});
    let expired = json!({"iss": "arangodb", "server_id": "x", "exp": 1});
    let user = json!({"iss": "arangodb", "server_id": "x", "preferred_username": "root"});
    let other_algorithm =
        jsonwebtoken::encode(&Header::new(Algorithm::HS512), &good, &EncodingKey::from_secret(ACTIVE));
    let untyped = Header {
        typ: None,
        ..Header::new(Algorithm::HS256)
    };
    let untyped = jsonwebtoken::encode(&untyped, &good, &EncodingKey::from_secret(ACTIVE));

    for authorization in [
        String::new(),
        "bearer".to_owned(),
        "bearer a.b.c".to_owned(),
        "basic cm9vdDo=".to_owned(),
        format!("bearer {}", token_of(b"wrong", &good)),
        format!("bearer {}", other_algorithm.unwrap()),
        format!("bearer {}", untyped.unwrap()),
        format!("bearer {}", token_of(ACTIVE, &user)),
        format!("bearer {}", token_of(ACTIVE, &expired)),
    ] {
        let response = send("POST", &read, &[("authorization", &authorization)], b"[[\"/\"]]");
        response.assert_error(401, 11);
        assert_eq!(
            response.json()["errorMessage"],
            "not authorized to execute this request"
        );

        let challenges: Vec<&str> = response
            .headers
            .get_all("www-authenticate")
            .iter()
            .map(|value| value.to_str().unwrap())
            .collect();
        let expected = [
            r#"Basic, realm="ArangoDB""#,
            r#"Bearer, token_type="JWT", realm="ArangoDB""#,
        ];
        assert_eq!(challenges, expected);
    }

    send("POST", &read, &[], b"[[\"/\"]]").assert_error(401, 11);
    let silent = send("GET", &read, &[("x-omit-www-authenticate", "1")], b"");
    silent.assert_error(401, 11);
    assert!(silent.headers.get("www-authenticate").is_none());
}

/// Spec: AU2
#[test]
fn authentication_comes_before_all_other_checks() {
    let agency = authenticated_agency(1);
    let (url, _) = &agency.members()[0];
    for (method, path) in [
        ("GET", "/_api/agency/nope"),
        ("DELETE", "/_api/agency/read"),
        ("GET", "/_nothing"),
        ("GET", "//_api///version"),
        ("GET", "/_db/nope/_api/version"),
        ("POST", "/_api/agency_priv/raft-vote"),
        ("PUT", "/_api/job/1"),
    ] {
        send(method, &format!("{url}{path}"), &[], b"").assert_error(401, 11);
    }

    // An async request without a token is rejected immediately.
    let deferred = [("x-arango-async", "store")];
    send(
        "POST",
        &format!("{url}/_api/agency/write"),
        &deferred,
        br#"[[{"a":1}]]"#,
    )
    .assert_error(401, 11);
    assert_eq!(send("HEAD", &format!("{url}/_api/version"), &[], b"").body, b"");
}

/// Spec: AU3
#[test]
fn allowed_paths_are_enforced_and_passive_secrets_accepted() {
    let agency = authenticated_agency(1);
    let (url, _) = &agency.members()[0];
    let claims = json!({"iss": "arangodb", "server_id": "x", "allowed_paths": ["/_api/version"]});
    let authorization = format!("bearer {}", token_of(PASSIVE, &claims));
    assert_eq!(get(&format!("{url}/_api/version"), &authorization).status, 200);
    get(&format!("{url}/_admin/status"), &authorization).assert_error(401, 11);
    get(&format!("{url}/_api/version/"), &authorization).assert_error(401, 11);
}

/// Spec: AU4
#[test]
fn options_and_public_paths_need_no_token() {
    let agency = authenticated_agency(1);
    let (url, _) = &agency.members()[0];
    assert_eq!(
        send("OPTIONS", &format!("{url}/_api/agency/read"), &[], b"").status,
        200
    );
    assert_eq!(
        send("GET", &format!("{url}/_admin/server/availability"), &[], b"").status,
        200
    );
    send("GET", &format!("{url}/nothing"), &[], b"").assert_error(501, 9);
}

#[test]
fn secrets_are_never_returned() {
    let agency = authenticated_agency(1);
    let (url, _) = &agency.members()[0];
    let authorization = format!("bearer {}", sign(&secret(ACTIVE), "x", TOKEN_LIFETIME).unwrap());
    for path in ["config", "state", "stores"] {
        let response = get(&format!("{url}/_api/agency/{path}"), &authorization);
        assert!(!String::from_utf8_lossy(&response.body).contains("s3cret"), "{path}");
    }

    let authentication = JwtSecrets::new(vec![secret(ACTIVE)]);
    assert!(!format!("{authentication:?}").contains("s3cret"));
}

#[test]
fn without_a_secret_all_tokens_are_rejected() {
    let agency = Agency::start_configured(1, |config| config.authentication = Some(JwtSecrets::new(vec![])));
    let (url, _) = &agency.members()[0];
    let authorization = format!("bearer {}", sign(&secret(b"x"), "x", TOKEN_LIFETIME).unwrap());
    let response = try_send(
        "GET",
        &format!("{url}/_api/version"),
        &[("authorization", &authorization)],
        b"",
    );
    response.unwrap().assert_error(401, 11);
}

#[test]
fn foreign_web_pages_cannot_write_without_authentication() {
    let agency = Agency::start(1);
    let url = agency.leader();
    let increment = |headers: &[(&str, &str)]| {
        let body = br#"[[{"/count": {"op": "increment"}}]]"#;
        let headers = [headers, &[("content-type", "text/plain")]].concat();
        send("POST", &format!("{url}/_api/agency/write"), &headers, body)
    };

    for headers in [
        &[("origin", "https://evil.example")][..],
        &[("origin", "null")],
        &[("origin", "http://localhost.evil.example")],
        &[("origin", "http://evil.example"), ("x-arango-async", "true")],
        &[("origin", "http://evil.example:8531"), ("host", "evil.example:8531")],
        &[("sec-fetch-site", "cross-site")],
    ] {
        increment(headers).assert_error(403, 403);
    }

    for headers in [
        &[][..],
        &[("host", "agent.internal")],
        &[("origin", "http://localhost:3000"), ("sec-fetch-site", "cross-site")],
        &[("origin", "http://[::1]:3000")],
    ] {
        assert_eq!(increment(headers).status, 200, "{headers:?}");
    }

    assert_eq!(agency.post("read", &json!([["/count"]])).json(), json!([{"count": 4}]));
}
