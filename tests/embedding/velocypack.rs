//! The `agency` functions with VelocyPack on the wire.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use agencysh::{Host, Permissions};
use agencysh_client::http::HttpError;
use agencysh_client::simulation::SimulatedNetwork;
use agencysh_cluster::LaunchOptions;
use agencysh_control::{RunControl, Simulation};
use agencysh_store::vpack;
use serde_json::{Value, json};
use ureq::http::{HeaderMap, Request, Response};

use crate::eval_json;

const VELOCYPACK: &str = "application/x-velocypack";

/// Every kind of request, with values that the two formats encode differently.
const OPERATIONS: &str = r#"
    let data = #{ whole: 2.0, half: 0.5, min: -9223372036854775807, text: "ä\n😀", none: (), list: [[], #{}] };
    let deep = 1;
    for level in 0..190 { deep = [deep]; }
    let long_path = "Deep";
    for level in 0..30 { long_path += "/a"; }

    let first = a.set("Test/data", data);
    a.set(long_path, deep);
    let results = #{ deep: `${a.get("Deep")}`.len, data: a.get("Test/data"), whole: type_of(a.get("Test/data/whole")) };
    results.tree = a.tree("Test").data.half;
    results.poll = a.poll(first).log[0].operations;
    results.failed = a.write([[#{ "Test/x": 1 }, #{ "Test/x": 2 }]]).code;
    let written = a.write([[#{ "Test/x": 1 }, #{}, "my-id"]]).results[0];
    results.inquired = a.inquire(["my-id", "other"]) == [written, 0];
    results.transact = a.transact([["Test/x"]]).code;
    results.transient = a.transient([[#{ "Test/t": 1 }], ["Test/t"]])[1];
    results.state = type_of(a.state().log);
    results.healthy = a.health().healthy;
    results.rejected = json::parse(a.request("POST", "/_api/agency/write", #{ json: 5 }).body);
    results
"#;

/// One side of an exchange.
struct Message {
    content_type: String,
    body: Vec<u8>,
}

impl Message {
    fn new(headers: &HeaderMap, body: &[u8]) -> Self {
        let content_type = headers.get("content-type").map_or("", |value| value.to_str().unwrap());
        Self {
            content_type: content_type.to_owned(),
            body: body.to_vec(),
        }
    }
}

/// Records the messages between a client and a simulation, by path.
struct Wiretap {
    simulation: Arc<dyn SimulatedNetwork>,
    messages: Mutex<Vec<(String, Message)>>,
}

impl Simulation for Wiretap {
    fn seed(&self) -> u64 {
        self.simulation.seed()
    }

    fn now(&self) -> Instant {
        self.simulation.now()
    }

    fn system_now(&self) -> SystemTime {
        self.simulation.system_now()
    }

    fn random(&self) -> u64 {
        self.simulation.random()
    }

    fn sleep(&self, duration: Duration, control: &RunControl) {
        self.simulation.sleep(duration, control);
    }
}

impl SimulatedNetwork for Wiretap {
    fn send(
        &self,
        request: Request<Vec<u8>>,
        timeout: Duration,
        control: &RunControl,
    ) -> Result<Response<Vec<u8>>, HttpError> {
        let path = request.uri().path().to_owned();
        let sent = Message::new(request.headers(), request.body());
        let response = self.simulation.send(request, timeout, control)?;

        let received = Message::new(response.headers(), response.body());
        self.messages
            .lock()
            .unwrap()
            .extend([(path.clone(), sent), (path, received)]);
        Ok(response)
    }
}

/// The results of [`OPERATIONS`] with a client, and the messages that have a body.
fn run(client: &str) -> (Value, Vec<(String, Message)>) {
    let builder = || Host::builder().permissions(Permissions::all());
    let owner = builder()
        .target(LaunchOptions::simulated(3, 0, 0))
        .seed(43)
        .build()
        .unwrap();
    let cluster = agencysh_cluster::Cluster::from(owner.cluster().unwrap());
    // This starts the servers, which the host does only on first use.
    cluster.servers().unwrap();

    let simulation = Arc::clone(agencysh_client::simulation::network(cluster.control()).unwrap());
    let tap = Arc::new(Wiretap {
        simulation,
        messages: Mutex::default(),
    });
    let control = RunControl::in_environment(agencysh_client::simulation::environment(tap.clone()));
    let host = builder().target(cluster.with_control(control)).build().unwrap();
    let results = eval_json(&host, &format!("let a = {client}; {OPERATIONS}"));

    let mut messages = std::mem::take(&mut *tap.messages.lock().unwrap());
    messages.retain(|(_, message)| !message.body.is_empty());
    (results, messages)
}

#[test]
fn all_operations_speak_velocypack_and_give_the_same_results() {
    let (expected, messages) = run("agency::current()");
    assert!(
        messages
            .iter()
            .all(|(_, message)| message.content_type.starts_with("application/json"))
    );
    assert_eq!(
        (&expected["inquired"], &expected["failed"]),
        (&json!(true), &json!(412))
    );

    for client in [
        "agency::current().with_velocypack(true)",
        "agency::connect(#{ endpoints: agency::current().endpoints(), velocypack: true })",
    ] {
        let (results, messages) = run(client);
        assert_eq!(results, expected, "{client}");

        for (path, Message { content_type, body }) in &messages {
            assert_eq!(content_type, VELOCYPACK, "{path}");
            assert!(vpack::decode_lenient(body).is_ok(), "{path}");
        }
        for name in [
            "read",
            "write",
            "transact",
            "transient",
            "inquire",
            "poll",
            "config",
            "state",
        ] {
            let expected_path = format!("/_api/agency/{name}");
            assert!(messages.iter().any(|(path, _)| *path == expected_path), "{name}");
        }
    }
}
