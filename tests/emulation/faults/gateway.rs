//! An HTTP gateway in front of an agent that delays and loses writes, and answers 502 and 504.

use std::sync::{Arc, Mutex};

use agencysh_client::http::{Endpoint, HttpClient, HttpOptions, Request};
use agencysh_control::RunControl;
use rand::RngExt;
use rand::rngs::StdRng;

use crate::server::{MockResponse, MockServer, ReceivedRequest, json, respond};

/// Of this many writes, one meets a fault.
const WRITES_PER_FAULT: u32 = 12;

/// A request that the gateway holds back, and the number of requests that are still to overtake it.
struct LateRequest {
    target: String,
    body: String,
    overtaking: u32,
}

struct Network {
    agent: String,
    http: HttpClient,
    random: Mutex<StdRng>,
    late: Mutex<Vec<LateRequest>>,
}

pub struct Gateway {
    server: MockServer,
    network: Arc<Network>,
}

impl Gateway {
    pub fn start(agent: &str, random: StdRng) -> Self {
        let http = HttpClient::new(HttpOptions::default()).unwrap();
        let network = Arc::new(Network {
            agent: format!("http://{agent}"),
            http,
            random: Mutex::new(random),
            late: Mutex::default(),
        });

        let shared = Arc::clone(&network);
        let server = MockServer::start(move |request| shared.handle(request));
        Self { server, network }
    }

    pub fn endpoint(&self) -> Endpoint {
        Endpoint::parse(&self.server.url).unwrap()
    }

    /// Delivers all requests that it still holds.
    pub fn flush(&self) {
        self.network.deliver_late(u32::MAX);
    }
}

impl Network {
    fn handle(&self, request: &ReceivedRequest) -> MockResponse {
        self.deliver_late(1);

        let forward = || self.forward(&request.method, &request.target, &request.body);
        let is_write = request.target.ends_with("/write") || request.target.ends_with("/transact");
        if !is_write || self.draw(WRITES_PER_FAULT) > 0 {
            return forward();
        }

        // The request is delivered at once, late, or never.
        match self.draw(5) {
            0 | 1 => drop(forward()),
            2 | 3 => self.late.lock().unwrap().push(LateRequest {
                target: request.target.clone(),
                body: request.body.clone(),
                overtaking: self.draw(20),
            }),
            _ => {}
        }

        // The client cannot tell which of these has happened.
        match self.draw(4) {
            0 => MockResponse::RawClose(Vec::new()),
            1 => respond(502, &[], "<html>Bad Gateway</html>"),
            2 => json(503, r#"{"message":"upstream timed out"}"#),
            _ => respond(504, &[], "gateway timeout"),
        }
    }

    /// A random number below `limit`.
    fn draw(&self, limit: u32) -> u32 {
        self.random.lock().unwrap().random_range(0..limit)
    }

    /// Counts requests that overtake the late ones, and delivers those whose turn it is.
    fn deliver_late(&self, overtaking: u32) {
        let is_due = |request: &mut LateRequest| {
            request.overtaking = request.overtaking.saturating_sub(overtaking);
            request.overtaking == 0
        };
        let due: Vec<LateRequest> = self.late.lock().unwrap().extract_if(.., is_due).collect();
        for request in due {
            self.forward("POST", &request.target, &request.body);
        }
    }

    /// Follows a redirect itself, as a load balancer may: so a late request reaches a later leader.
    fn forward(&self, method: &str, target: &str, body: &str) -> MockResponse {
        let send = |url: String| {
            let request = Request::new(method, url).body(body.as_bytes());
            self.http.send(request, &RunControl::default())
        };

        let response = send(format!("{}{target}", self.agent)).and_then(|response| match response.header("location") {
            Some(leader) => send(leader.to_owned()),
            None => Ok(response),
        });
        match response {
            Ok(response) if response.status != 307 => json(response.status, &String::from_utf8_lossy(&response.body)),
            _ => respond(502, &[], "<html>Bad Gateway</html>"),
        }
    }
}
