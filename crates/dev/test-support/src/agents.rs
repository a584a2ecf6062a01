//! Mock agents, and a client for them.

use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions, Discovery};
use agencysh_control::RunControl;

use crate::server::{MockResponse, MockServer, ReceivedRequest, json, redirect};

pub const NO_LEADER: &str = r#"{"message":"No leader"}"#;

/// Responses of a leader: `/arango/x` is 1, writes get index 7, and client ids are unknown.
pub fn leader_response(request: &ReceivedRequest) -> MockResponse {
    match request.target.as_str() {
        "/_api/agency/read" => json(200, r#"[{"arango":{"x":1}}]"#),
        "/_api/agency/write" => json(200, r#"{"results":[7]}"#),
        "/_api/agency/inquire" => json(404, r#"{"results":[0],"inquired":true}"#),
        _ => json(200, "{}"),
    }
}

/// Starts an agent that redirects all requests to the leader.
pub fn follower_of(leader: &MockServer) -> MockServer {
    let url = leader.url.clone();
    MockServer::start(move |request| redirect(307, &format!("{url}{}", request.target)))
}

pub fn client_with(urls: &[&str], configure: impl FnOnce(&mut ClientOptions)) -> AgencyClient {
    let mut options = ClientOptions {
        endpoints: urls.iter().map(|url| Endpoint::parse(url).unwrap()).collect(),
        timeout: Duration::from_secs(20),
        // Most mock agents know neither terms nor each other.
        fence_writes: false,
        discovery: Discovery::Redirects,
        ..ClientOptions::default()
    };
    configure(&mut options);
    AgencyClient::new(options, RunControl::default()).unwrap()
}

pub fn client(urls: &[&str]) -> AgencyClient {
    client_with(urls, |_| ())
}
