//! Operations of `AgencyClient` on a minimal leader.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Condvar, Mutex};
use std::time::{Duration, Instant};

use crate::server::{MockResponse, MockServer, ReceivedRequest, json as respond_json};
use crate::wait::{TIMEOUT, with_doubled_timeout};
use agencysh::client::{AgencyClient, ClientError, ClientOptions};
use agencysh::deadline::Deadline;
use agencysh::http::Endpoint;
use agencysh::natives::agency::AgencyTarget;
use agencysh::natives::{NativeContext, register};
use rhai::{Dynamic, Engine};
use serde_json::{Value, json};

/// Values by path, and the raft log. Supports only writes of leaves.
#[derive(Default)]
struct Leader {
    values: BTreeMap<String, Value>,
    log: Vec<Value>,
}

impl Leader {
    fn write(&mut self, transaction: &Value) -> u64 {
        let holds = transaction[1].as_object().unwrap().iter().all(|(path, condition)| {
            let found = self.values.get(path);
            match condition.get("old") {
                Some(old) => found == Some(old),
                None => found.is_none(),
            }
        });
        if !holds {
            return 0;
        }
        for (path, operation) in transaction[0].as_object().unwrap() {
            let old = self.values.get(path).and_then(Value::as_i64).unwrap_or(0);
            match operation["op"].as_str().unwrap() {
                "set" => self.values.insert(path.clone(), operation["new"].clone()),
                "delete" => self.values.remove(path),
                "increment" => {
                    let step = operation["step"].as_i64().unwrap();
                    self.values.insert(path.clone(), json!(old + step))
                }
                other => panic!("unexpected operator {other}"),
            };
        }
        self.log.push(transaction[0].clone());
        self.log.len() as u64
    }

    fn read(&self, path: &str) -> Value {
        let mut tree = self.values.get(path).cloned();
        for segment in path.rsplit('/').filter(|segment| !segment.is_empty()) {
            tree = Some(match tree {
                Some(inner) => json!({ segment: inner }),
                None => json!({}),
            });
        }
        tree.unwrap_or_default()
    }
}

#[derive(Clone, Default)]
struct Agency(Arc<(Mutex<Leader>, Condvar)>);

impl Agency {
    fn respond(&self, request: &ReceivedRequest) -> MockResponse {
        let body: Value = serde_json::from_str(&request.body).unwrap_or_default();
        let (leader, changed) = &*self.0;
        let mut leader = leader.lock().unwrap();
        let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
        match path {
            "/_api/agency/read" => {
                respond_json(200, &json!([leader.read(body[0][0].as_str().unwrap())]).to_string())
            }
            "/_api/agency/write" => {
                let index = leader.write(&body[0]);
                changed.notify_all();
                respond_json(
                    if index > 0 { 200 } else { 412 },
                    &json!({ "results": [index] }).to_string(),
                )
            }
            "/_api/agency/config" => respond_json(
                200,
                &json!({"leaderId": "AGNT-1", "commitIndex": leader.log.len()}).to_string(),
            ),
            "/_api/agency/poll" => {
                let mut parameters = query.split('&').map(|part| part.split_once('=').unwrap().1);
                let from: usize = parameters.next().unwrap().parse().unwrap();
                let wait = Duration::from_secs_f64(parameters.next().unwrap().parse().unwrap());
                let (leader, _) = changed
                    .wait_timeout_while(leader, wait, |leader| leader.log.len() < from)
                    .unwrap();
                let commit = leader.log.len();
                let log: Vec<Value> = (from..=commit)
                    .map(|at| json!({"index": at, "query": leader.log[at - 1]}))
                    .collect();
                let mut result = json!({"commitIndex": commit, "log": log});
                if commit >= from {
                    result["firstIndex"] = from.into();
                }
                respond_json(
                    200,
                    &json!({"error": false, "code": 200, "result": result}).to_string(),
                )
            }
            other => panic!("unexpected {other}"),
        }
    }
}

fn start() -> AgencyClient {
    let agency = Agency::default();
    let server = MockServer::start(move |request| agency.respond(request));
    let options = ClientOptions {
        endpoints: vec![Endpoint::parse(&server.url).unwrap()],
        ..ClientOptions::default()
    };
    AgencyClient::new(options, Deadline::default()).unwrap()
}

#[test]
fn values_are_set_read_incremented_and_removed() {
    let client = start();
    assert_eq!(client.get("a/b").unwrap(), None);
    assert_eq!(client.set("a/b", json!({"new": [1, null]})).unwrap(), 1);
    assert_eq!(client.get("/arango/a//b/").unwrap(), Some(json!({"new": [1, null]})));
    assert!(client.increment("n", 5).unwrap() == 2 && client.get("n").unwrap() == Some(json!(5)));
    client.remove("n").unwrap();
    assert!(!client.exists("n").unwrap());
}

#[test]
fn cas_returns_whether_the_value_was_replaced() {
    let client = start();
    assert!(client.cas("x", None, json!(1)).unwrap());
    assert!(!client.cas("x", None, json!(2)).unwrap());
    assert!(!client.cas("x", Some(json!(7)), json!(2)).unwrap());
    assert!(client.cas("x", Some(json!(1)), json!(2)).unwrap());
}

#[test]
fn concurrent_updates_lose_nothing() {
    let client = start();
    let adders: Vec<_> = (0..4)
        .map(|_| {
            let client = client.clone();
            std::thread::spawn(move || {
                for _ in 0..10 {
                    let plus_one = |old: Option<&Value>| {
                        Ok::<_, ClientError>(Some(json!(
                            old.and_then(Value::as_i64).unwrap_or(0) + 1
                        )))
                    };
                    client.update("sum", plus_one).unwrap();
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
    let other = start();
    let attempt = |timeout: Duration| {
        let conflict = |_: Option<&Value>| {
            other.increment("x", 1)?;
            Ok::<_, ClientError>(Some(json!("mine")))
        };
        other.clone().with_timeout(timeout).update("x", conflict).unwrap_err()
    };
    let has_retried =
        |error: &ClientError| matches!(error, ClientError::CasExhausted { tries: 2.., .. });
    let error = with_doubled_timeout(300, attempt, has_retried);
    assert!(has_retried(&error), "{error:?}");
}

#[test]
fn s2_unique_ids_are_never_returned_twice() {
    let client = start();
    let drawers: Vec<_> = (0..3)
        .map(|_| {
            let client = client.clone();
            std::thread::spawn(move || {
                (0..5).map(|_| client.unique_id(3).unwrap()).collect::<Vec<_>>()
            })
        })
        .collect();
    let mut firsts: Vec<u64> =
        drawers.into_iter().flat_map(|drawer| drawer.join().unwrap()).collect();
    firsts.sort_unstable();
    assert_eq!(firsts, (0..15).map(|at| 1 + 3 * at).collect::<Vec<u64>>());
    assert!(client.unique_id(0).is_err());
}

#[test]
fn wait_until_returns_when_the_change_is_committed() {
    let client = start();
    let writer = client.clone();
    let (first_check, is_waiting) = std::sync::mpsc::channel();
    let setter = std::thread::spawn(move || {
        is_waiting.recv().unwrap();
        writer.set("other", json!(1)).unwrap();
        writer.set("x", json!(1)).unwrap();
        writer.set("x", json!(2)).unwrap();
    });
    let is_two = |value: Option<&Value>| {
        // only the first check is awaited
        let _ = first_check.send(());
        Ok::<_, ClientError>(value == Some(&json!(2)))
    };
    let begin = Instant::now();
    assert_eq!(client.wait_until("x", TIMEOUT, is_two).unwrap(), Some(json!(2)));
    assert!(begin.elapsed() < TIMEOUT / 2);
    setter.join().unwrap();
}

#[test]
fn wait_until_fails_after_its_timeout() {
    let client = start();
    let never = |_: Option<&Value>| Ok::<_, ClientError>(false);
    // the first read has to fit into the timeout
    let error = with_doubled_timeout(
        200,
        |timeout| client.wait_until("x", timeout, never).unwrap_err(),
        |error| error.kind() == "agency.wait_timeout",
    );
    assert_eq!(error.kind(), "agency.wait_timeout");
}

#[test]
fn watch_returns_the_current_value_and_each_change() {
    let client = start();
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
    let target = AgencyTarget::lazy(Arc::new(move |_| Ok(client.clone())));
    let mut engine = Engine::new();
    register(&mut engine, NativeContext::builder().extension(Arc::new(target)).build());
    let script = r#"
        let a = agency::current();
        a.set("x", #{ "new": 1 });
        let updated = a.update("x", |old| { old["new"] += agency::current().get("x")["new"]; old });
        let swapped = a.cas("y", (), 5);
        let written = a.write([[#{ "z": #{ "op": "set", "new": 9 } }, #{ "z": #{ "oldEmpty": true } }]]);
        let failed = a.write([[#{ "z": #{ "op": "set", "new": 9 } }, #{ "z": #{ "old": 1 } }]]);
        let waited = a.wait_until("z", |value| value == 9, 60);
        [updated["new"], swapped, written.applied, failed.code, failed.results, waited, a.unique_id(2), type_of(a)]
    "#;
    let result: Dynamic = engine.eval(script).unwrap();
    assert_eq!(result.to_string(), r#"[2, true, true, 412, [0], 9, 1, "Agency"]"#);
}
