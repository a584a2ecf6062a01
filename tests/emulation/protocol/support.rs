//! Agencies for tests, and a client without retries.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;

use agencysh::State;
use agencysh_cluster::{Cluster, ClusterError, LaunchOptions};
use agencysh_emulator::agent::{self, AgentConfig, Storage};
use agencysh_in_process::EmulatorSettings;
use serde_json::{Value, json};
use ureq::http::{HeaderMap, Request};
use ureq::tls::TlsConfig;

use crate::simulated;
pub(crate) use crate::simulated::{wait_for, wait_until};
pub(crate) use crate::wait::TIMEOUT;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);

const MAX_RESPONSE_BYTES: u64 = 1 << 30;

#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Response {
    /// Decodes the body from JSON or VelocyPack.
    pub fn json(&self) -> Value {
        if self.header("content-type") == Some("application/x-velocypack") {
            let value = agencysh_store::vpack::decode(&self.body);
            return value.unwrap_or_else(|error| panic!("{error} in {self:?}")).into();
        }
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error} in {self:?}"))
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Checks the status and body.
    #[track_caller]
    pub fn assert_json(&self, status: u16, body: Value) {
        assert_eq!(self.status, status, "{}", String::from_utf8_lossy(&self.body));
        assert_eq!(self.json(), body);
    }

    /// Checks that the body is an error object.
    #[track_caller]
    pub fn assert_error(&self, status: u16, number: u64) {
        assert_eq!(self.status, status, "{}", String::from_utf8_lossy(&self.body));
        let body = self.json();
        assert_eq!(body["error"], json!(true), "{body}");
        assert_eq!(body["code"], json!(status), "{body}");
        assert_eq!(body["errorNum"], json!(number), "{body}");
        assert!(body["errorMessage"].is_string(), "{body}");
    }

    /// Checks that the body only has this `message`.
    #[track_caller]
    pub fn assert_message(&self, status: u16, message: &str) {
        self.assert_json(status, json!({ "message": message }));
    }

    /// Returns the `results` of a write or inquiry.
    #[track_caller]
    pub fn results(&self) -> Vec<u64> {
        let body = self.json();
        let results = body["results"].as_array();
        let results = results.unwrap_or_else(|| panic!("no results in {body}"));
        results.iter().map(|n| n.as_u64().unwrap()).collect()
    }
}

fn client() -> ureq::Agent {
    let timeout = Some(REQUEST_TIMEOUT);
    ureq::Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .max_redirects_will_error(false)
        // This avoids `timeout_global`, with which ureq detaches a thread for each request: see `spawn_detached`.
        .timeout_connect(timeout)
        .timeout_send_body(timeout)
        .timeout_recv_response(timeout)
        .timeout_recv_body(timeout)
        .allow_non_standard_methods(true)
        // The tests use self-signed certificates.
        .tls_config(
            TlsConfig::builder()
                .unversioned_rustls_crypto_provider(agencysh_client::http::crypto_provider().into())
                .disable_verification(true)
                .build(),
        )
        .build()
        .new_agent()
}

/// Sends one request, within the simulation of the test if it has one. Only transport failures are errors.
pub fn try_send(method: &str, url: &str, headers: &[(&str, &str)], body: &[u8]) -> Result<Response, Box<dyn Error>> {
    static CLIENT: LazyLock<ureq::Agent> = LazyLock::new(client);
    let mut request = Request::builder().method(method).uri(url);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }

    let control = simulated::control();
    if let Some(simulation) = agencysh_client::simulation::network(&control) {
        let (head, body) = simulation
            .send(request.body(body.to_vec())?, REQUEST_TIMEOUT, &control)?
            .into_parts();
        return Ok(Response {
            status: head.status.as_u16(),
            headers: head.headers,
            body,
        });
    }

    let mut response = if body.is_empty() && method != "POST" && method != "PUT" {
        CLIENT.run(request.body(())?)?
    } else {
        CLIENT.run(request.body(body)?)?
    };
    let body = response
        .body_mut()
        .with_config()
        .limit(MAX_RESPONSE_BYTES)
        .read_to_vec()?;
    Ok(Response {
        status: response.status().as_u16(),
        headers: response.headers().clone(),
        body,
    })
}

/// Sends one request.
#[track_caller]
pub fn send(method: &str, url: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
    match try_send(method, url, headers, body) {
        Ok(response) => response,
        Err(error) => panic!("{method} {url}: {error}"),
    }
}

/// Returns a key that no other test uses.
pub fn unique(name: &str) -> String {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    format!("{name}-{}", COUNT.fetch_add(1, Ordering::Relaxed))
}

pub struct Agency {
    pub cluster: Cluster,
    /// Ids of the agents that use TLS.
    secure: BTreeSet<String>,
}

/// Returns the agency of all tests on sockets that neither stop agents nor change settings.
pub fn shared() -> &'static Agency {
    static SHARED: LazyLock<Agency> = LazyLock::new(|| Agency::start(3));
    &SHARED
}

/// Election timeouts with which a leader stays when agents are not scheduled for 4 s.
pub fn stable_leader(config: &mut AgentConfig) {
    config.min_ping = Duration::from_secs(1);
    config.max_ping = Duration::from_secs(8);
}

/// Election timeouts with which a leader stays for 600 s without followers.
fn permanent_leader(config: &mut AgentConfig) {
    config.max_ping = Duration::from_secs(600);
}

/// Changes the configuration of each agent.
pub trait Configure: Fn(&mut AgentConfig) + Send + Sync + 'static {}

impl<F: Fn(&mut AgentConfig) + Send + Sync + 'static> Configure for F {}

fn settings(configure: impl Configure) -> EmulatorSettings {
    EmulatorSettings {
        configure_agent: Arc::new(configure),
        ..EmulatorSettings::default()
    }
}

impl Agency {
    /// Starts an empty agency in the simulation of this test.
    pub fn simulated(agents: usize) -> Self {
        Self::simulated_with(agents, |_| {})
    }

    /// As [`Self::simulated`], with a changed configuration.
    pub fn simulated_with(agents: usize, configure: impl Configure) -> Self {
        let options = LaunchOptions {
            empty_agency: true,
            ..simulated::options(agents, 0, 0)
        };
        let cluster = simulated::launch(options, settings(configure));
        Self {
            cluster,
            secure: BTreeSet::new(),
        }
    }

    /// A simulated agency whose leader has lost its followers and stays: it accepts writes and cannot commit them.
    pub fn stalled() -> Self {
        let agency = Self::simulated_with(3, permanent_leader);
        agency.stop_all_but(&agency.leader());
        agency
    }

    /// Starts an empty agency on sockets, with a [`stable_leader`].
    pub fn start(agents: usize) -> Self {
        Self::start_configured(agents, |_| {})
    }

    /// As [`Self::start`], with a changed configuration.
    pub fn start_configured(agents: usize, configure: impl Configure) -> Self {
        let agency = Self::try_start(agents, move |config| {
            stable_leader(config);
            configure(config);
        });
        agency.unwrap()
    }

    /// Starts three agents on sockets, with the persisted state in this directory. The leader may change at any time.
    pub fn start_in(directory: &Path, configure: impl Configure) -> Self {
        Self::try_start_in(directory, 3, configure).unwrap()
    }

    pub fn try_start_in(directory: &Path, agents: usize, configure: impl Configure) -> Result<Self, ClusterError> {
        let directories: Vec<_> = (1..=agents).map(|n| directory.join(format!("agent-{n}"))).collect();
        let ids: Vec<String> = directories
            .iter()
            .map(|directory| agent::agent_id(directory).unwrap())
            .collect();

        Self::try_start(agents, move |config| {
            // The launcher has chosen new ids; replace them by those in the directories.
            let own_index = config.pool.iter().position(|(id, _)| *id == config.id).unwrap();
            for ((id, _), persisted) in config.pool.iter_mut().zip(&ids) {
                id.clone_from(persisted);
            }
            config.id.clone_from(&ids[own_index]);
            config.storage = Storage::Disk(directories[own_index].clone());
            config.wait_for_sync = true;
            configure(config);
        })
    }

    /// Starts an empty agency on sockets, with short election timeouts. The leader may change at any time.
    pub fn try_start(agents: usize, configure: impl Configure) -> Result<Self, ClusterError> {
        let secure = Arc::new(Mutex::new(BTreeSet::new()));
        let recorded = Arc::clone(&secure);
        let settings = settings(move |config| {
            configure(config);
            if config.certificate.is_some() {
                recorded.lock().unwrap().insert(config.id.clone());
            }
        });
        let options = LaunchOptions {
            empty_agency: true,
            ..LaunchOptions::embedded(agents, 0, 0)
        };

        let cluster = agencysh_in_process::launch(options, settings)?;
        let secure = secure.lock().unwrap().clone();
        Ok(Self { cluster, secure })
    }

    /// Returns URL and id of every running agent.
    pub fn members(&self) -> Vec<(String, String)> {
        let agents = self.cluster.servers().unwrap();
        let running = agents.into_iter().filter(|agent| agent.state == State::Running);

        running
            .map(|agent| {
                let id = agent.id.unwrap();
                if self.secure.contains(&id) {
                    (agent.url.replace("http://", "https://"), id)
                } else {
                    (agent.url, id)
                }
            })
            .collect()
    }

    /// Returns the id of every running agent.
    pub fn ids(&self) -> Vec<String> {
        self.members().into_iter().map(|(_, id)| id).collect()
    }

    /// Stops all agents except the one with this URL.
    pub fn stop_all_but(&self, survivor: &str) {
        for (_, id) in self.members().iter().filter(|(url, _)| url != survivor) {
            self.cluster.stop(id).unwrap();
        }
    }

    /// Returns the id of the agent that serves clients. If several do, the one with the highest term wins.
    pub fn current_leader_id(&self) -> Option<String> {
        // A single agent always leads, and may reject requests.
        if self.cluster.servers().unwrap().len() == 1 {
            return self.ids().pop();
        }

        let leaders = self.members().into_iter().filter_map(|(url, id)| {
            let url = format!("{url}/_api/agency/read");
            let read = try_send("POST", &url, &[], br#"[["/.agency/term"]]"#).ok()?;
            if read.status != 200 {
                return None;
            }
            let term = read.json()[0][".agency"]["term"].as_u64();
            Some((term, id))
        });
        leaders.max().map(|(_, id)| id)
    }

    pub fn url_of(&self, id: &str) -> String {
        let members = self.members();
        let member = members.into_iter().find(|(_, other)| other == id);
        member.unwrap_or_else(|| panic!("no agent {id}")).0
    }

    /// Returns the id of the leader; waits for one.
    pub fn leader_id(&self) -> String {
        wait_for("a leader", || self.current_leader_id())
    }

    /// Returns the URL of the leader; waits for one.
    pub fn leader(&self) -> String {
        self.url_of(&self.leader_id())
    }

    /// Returns the URL of an agent that knows another one as its leader.
    pub fn follower(&self) -> String {
        wait_for("a follower", || {
            let leader = self.current_leader_id()?;
            for (url, id) in self.members() {
                let config = config(&url);
                if id != leader && config["leaderId"] == json!(leader) {
                    return Some(url);
                }
            }
            None
        })
    }

    /// Sends a request to the leader; retries it while there is none.
    #[track_caller]
    pub fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Response {
        wait_for("a response of the leader", || {
            let response = send(method, &format!("{}{path}", self.leader()), headers, body);
            // A 503 with a `message` comes before the request is handled; one with an error object may come after.
            match response.status {
                307 => None,
                503 if response.json().get("message").is_some() => None,
                _ => Some(response),
            }
        })
    }

    #[track_caller]
    pub fn post(&self, endpoint: &str, body: &Value) -> Response {
        let path = format!("/_api/agency/{endpoint}");
        self.send("POST", &path, &[], body.to_string().as_bytes())
    }

    #[track_caller]
    pub fn post_raw(&self, endpoint: &str, body: &str) -> Response {
        let path = format!("/_api/agency/{endpoint}");
        self.send("POST", &path, &[], body.as_bytes())
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Response {
        self.send("GET", path, &[], &[])
    }

    /// Checks that all transactions are applied, and returns their indexes.
    #[track_caller]
    pub fn write(&self, transactions: Value) -> Vec<u64> {
        let response = self.post("write", &transactions);
        assert_eq!(response.status, 200, "{}", String::from_utf8_lossy(&response.body));
        let results = response.results();
        assert!(!results.contains(&0), "{results:?}");
        results
    }

    /// Applies operations exactly once, even if the leader changes meanwhile, and returns their index.
    #[track_caller]
    pub fn write_once(&self, operations: Value, client_id: &str) -> u64 {
        let write = json!([[operations, {}, client_id]]);
        let mut is_unknown = false;
        let index = wait_for("an applied write", || {
            let response = if is_unknown {
                self.post("inquire", &json!([client_id]))
            } else {
                self.post("write", &write)
            };
            match response.status {
                200 => return Some(response.results()[0]),
                404 if is_unknown => is_unknown = false,
                503 => is_unknown = true,
                _ => panic!("{response:?}"),
            }
            None
        });
        assert_ne!(index, 0, "{write}");
        index
    }

    /// Returns the tree with this path.
    #[track_caller]
    pub fn read(&self, path: &str) -> Value {
        let response = self.post("read", &json!([[path]]));
        assert_eq!(response.status, 200);
        response.json()[0].clone()
    }

    pub fn commit_index(&self) -> u64 {
        config(&self.leader())["commitIndex"].as_u64().unwrap()
    }
}

/// Returns the committed tree of one agent, also of a follower, without hidden keys.
pub fn committed_tree(url: &str) -> Value {
    send("POST", &format!("{url}/_api/agency/store"), &[], b"[]").json()
}

/// Returns `/_api/agency/config`.
pub fn config(url: &str) -> Value {
    send("GET", &format!("{url}/_api/agency/config"), &[], &[]).json()
}

/// Checks the time from the loss of its followers until a simulated leader resigns: 1.2 s after their last response. It
/// sends heartbeats and checks the responses every 0.1 s, and a test may need as long to notice.
#[track_caller]
pub fn assert_leadership_timeout(elapsed: Duration) {
    assert!((1100..=1400).contains(&elapsed.as_millis()), "{elapsed:?}");
}
