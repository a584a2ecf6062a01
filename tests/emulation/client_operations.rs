//! Operations of `AgencyClient` on a minimal leader.

use std::collections::{BTreeMap, VecDeque};
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientError, ClientOptions};
use agencysh_control::RunControl;
use agencysh_natives::NativeContext;
use agencysh_runtime::run_target::{RunTarget, TargetAgency};
use agencysh_test_support::engine::register;
use rhai::{Dynamic, Engine};
use serde_json::{Value, json};

use crate::mocks::{Clock, LATENCY, Mocks, default_timeout};
use crate::server::{MockResponse, MockServer, ReceivedRequest, json as respond_json};
use crate::wait::TIMEOUT;

/// Values by path, and the raft log. Supports only writes of leaves.
#[derive(Default)]
struct Leader {
    values: BTreeMap<String, Value>,
    log: Vec<Value>,
    /// Paths and values that another client sets, each a second after a poll has begun to wait.
    later: VecDeque<(&'static str, Value)>,
}

impl Leader {
    /// Returns the index of the new log entry, or 0 if a precondition fails.
    fn write(&mut self, transaction: &Value) -> u64 {
        let holds = transaction[1].as_object().unwrap().iter().all(|(path, condition)| {
            let current = self.values.get(path);
            match condition.get("old") {
                Some(old) => current == Some(old),
                None => current.is_none(),
            }
        });
        if !holds {
            return 0;
        }

        for (path, operation) in transaction[0].as_object().unwrap() {
            match operation["op"].as_str().unwrap() {
                "set" => self.values.insert(path.clone(), operation["new"].clone()),
                "delete" => self.values.remove(path),
                other => panic!("unexpected operator {other}"),
            };
        }

        self.log.push(transaction[0].clone());
        self.log.len() as u64
    }

    fn read(&self, paths: &[Value]) -> Value {
        let mut tree = json!({});
        for path in paths.iter().filter_map(Value::as_str) {
            let Some(value) = self.values.get(path) else { continue };
            let segments = path.split('/').filter(|segment| !segment.is_empty());
            *segments.fold(&mut tree, |parent, segment| &mut parent[segment]) = value.clone();
        }
        tree
    }
}

#[derive(Default)]
struct Agency {
    leader: Mutex<Leader>,
    clock: Clock,
}

impl Agency {
    fn respond(&self, request: &ReceivedRequest) -> MockResponse {
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        let mut leader = self.leader.lock().unwrap();
        let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));

        match path {
            "/_api/agency/read" => {
                let tree = leader.read(body[0].as_array().unwrap());
                respond_json(200, &json!([tree]).to_string())
            }
            "/_api/agency/write" => {
                let index = leader.write(&body[0]);
                let status = if index > 0 { 200 } else { 412 };
                respond_json(status, &json!({ "results": [index] }).to_string())
            }
            "/_api/agency/config" => {
                let config = json!({"leaderId": "AGNT-1", "commitIndex": leader.log.len()});
                respond_json(200, &config.to_string())
            }
            "/_api/agency/poll" => self.poll(&mut leader, query),
            other => panic!("unexpected {other}"),
        }
    }

    /// Responds to a poll with the query `index=…&timeout=…`. Waiting advances the clock.
    fn poll(&self, leader: &mut Leader, query: &str) -> MockResponse {
        let mut parameters = query.split('&').map(|part| part.split_once('=').unwrap().1);
        let first_index: usize = parameters.next().unwrap().parse().unwrap();
        let timeout = Duration::from_secs_f64(parameters.next().unwrap().parse().unwrap());

        if leader.log.len() < first_index {
            if let Some((path, value)) = leader.later.pop_front() {
                self.clock.advance(Duration::from_secs(1));
                leader.write(&json!([{ path: { "op": "set", "new": value } }, {}]));
            } else {
                self.clock.advance(timeout);
            }
        }

        let commit_index = leader.log.len();
        let log: Vec<Value> = (first_index..=commit_index)
            .map(|index| json!({"index": index, "query": leader.log[index - 1]}))
            .collect();
        let mut result = json!({"commitIndex": commit_index, "log": log});
        if commit_index >= first_index {
            result["firstIndex"] = first_index.into();
        }
        respond_json(200, &json!({"error": false, "code": 200, "result": result}).to_string())
    }
}

/// A client in virtual time; see [`Leader::later`].
fn start_mocked(later: &[(&'static str, Value)]) -> (Arc<Mocks>, AgencyClient) {
    let mocks = Mocks::new();
    let leader = Leader {
        later: later.iter().cloned().collect(),
        ..Leader::default()
    };
    let agency = Agency {
        leader: Mutex::new(leader),
        clock: mocks.clock.clone(),
    };

    let server = mocks.agent(move |request| agency.respond(request));
    let client = mocks.client_with(&[&server.url], ClientOptions::default());
    (mocks, client)
}

/// A client on sockets, for operations that do not wait.
fn start() -> AgencyClient {
    let agency = Agency::default();
    let server = MockServer::start(move |request| agency.respond(request));
    let options = ClientOptions {
        endpoints: vec![Endpoint::parse(&server.url).unwrap()],
        ..ClientOptions::default()
    };
    AgencyClient::new(options, RunControl::default()).unwrap()
}

#[test]
fn concurrent_updates_lose_nothing() {
    let client = start();
    let adders: Vec<_> = (0..4)
        .map(|_| {
            let client = client.clone();
            std::thread::spawn(move || {
                for _ in 0..10 {
                    let increment = |old: Option<&Value>| {
                        let sum = old.and_then(Value::as_i64).unwrap_or(0);
                        Ok::<_, ClientError>(Some(json!(sum + 1)))
                    };
                    client.update("sum", increment).unwrap();
                }
            })
        })
        .collect();

    for adder in adders {
        adder.join().unwrap();
    }
    assert_eq!(client.get("sum").unwrap(), Some(json!(40)));
}

#[test]
fn an_update_with_permanent_conflicts_fails() {
    let (mocks, client) = start_mocked(&[]);
    let conflict = |_: Option<&Value>| {
        client.increment("x", 1)?;
        Ok::<_, ClientError>(Some(json!("mine")))
    };

    let error = mocks.takes(default_timeout(), || client.update("x", conflict).unwrap_err());
    assert!(
        matches!(error, ClientError::CasExhausted { tries: 2.., .. }),
        "{error:?}"
    );
}

/// Spec: S2
#[test]
fn unique_ids_are_never_returned_twice() {
    let client = start();
    let threads: Vec<_> = (0..3)
        .map(|_| {
            let client = client.clone();
            std::thread::spawn(move || (0..5).map(|_| client.unique_id(3).unwrap()).collect::<Vec<_>>())
        })
        .collect();

    let mut firsts: Vec<u64> = threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
    firsts.sort_unstable();
    assert_eq!(firsts, (0..15).map(|index| 1 + 3 * index).collect::<Vec<u64>>());
    assert!(client.unique_id(0).is_err());
}

#[test]
fn wait_until_returns_when_the_change_is_committed() {
    let (mocks, client) = start_mocked(&[
        ("/arango/other", json!(1)),
        ("/arango/x", json!(1)),
        ("/arango/x", json!(2)),
    ]);
    let is_two = |value: Option<&Value>| Ok::<_, ClientError>(value == Some(&json!(2)));

    // This takes one request for the commit index, three polls, and a read at first and after each change of value.
    let value = mocks.takes(Duration::from_secs(3) + 7 * LATENCY, || {
        client.wait_until("x", TIMEOUT, is_two)
    });
    assert_eq!(value.unwrap(), Some(json!(2)));
}

#[test]
fn wait_until_fails_after_its_timeout() {
    let (mocks, client) = start_mocked(&[]);
    let never = |_: Option<&Value>| Ok::<_, ClientError>(false);

    // It takes several polls; the last one is on its way for a moment, and then waits for the remaining time.
    let timeout = Duration::from_secs(200);
    let error = mocks.takes(timeout + LATENCY, || {
        client.wait_until("x", timeout, never).unwrap_err()
    });
    assert_eq!(error.kind(), "agency.wait_timeout");
}

#[test]
fn watch_returns_the_current_value_and_each_change() {
    let (_, client) = start_mocked(&[]);
    client.set("x", json!(0)).unwrap();

    let writer = client.clone();
    let mut values = Vec::new();
    let stopped = client
        .watch("x", TIMEOUT, |value| {
            values.push(value.cloned());
            if values.len() == 3 {
                return Ok(ControlFlow::Break(()));
            }
            writer.increment("x", 1)?;
            Ok::<_, ClientError>(ControlFlow::Continue(()))
        })
        .unwrap();

    assert!(stopped);
    assert_eq!(values, [Some(json!(0)), Some(json!(1)), Some(json!(2))]);
}

#[test]
fn scripts_access_the_agency_with_methods() {
    let client = start();
    let mut context = NativeContext::builder();
    context.target = Arc::new(RunTarget {
        agency: TargetAgency::lazy(Arc::new(move |_| Ok(client.clone()))),
        ..RunTarget::default()
    });
    let mut engine = Engine::new();
    register(&mut engine, context);

    let script = r#"
        let a = agency::current();
        a.set("x", #{ "new": 1 });
        let updated = a.update("x", |old| { old["new"] += agency::current().get("x")["new"]; old });
        let swapped = a.cas("y", (), 5);
        let written = a.write([[#{ "z": #{ "op": "set", "new": 9 } }, #{ "z": #{ "oldEmpty": true } }]]);
        let failed = a.write([[#{ "z": #{ "op": "set", "new": 9 } }, #{ "z": #{ "old": 1 } }]]);
        let waited = a.wait_until("z", |value| value == 9, #{ timeout: 60 });
        [updated["new"], swapped, written.applied, failed.code, failed.results, waited, a.unique_id(2), type_of(a)]
    "#;
    let result: Dynamic = engine.eval(script).unwrap();
    assert_eq!(result.to_string(), r#"[2, true, true, 412, [0], 9, 1, "Agency"]"#);
}
