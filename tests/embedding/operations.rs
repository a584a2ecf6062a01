//! Rust, Rhai and Python agree on the operations of an agency that they share.
//!
//! The cases are in `bindings/python/tests/operations.json`, and `test_operations.py` there runs them in Python. Each
//! sets the key `T` to `before` and makes a `call`, which `returns` a value or `throws` an error of a kind. Then `T`
//! must equal `after`, or be unchanged. The result "index" stands for the log index of the write.
//!
//! Callbacks are given as values: the one that the callback of `update` returns, and the one that `wait_until` waits
//! for. `watch` returns the first value. `transact` returns its last result, or 412 after a failed precondition, for
//! which Python raises an exception where the others return a status.

use std::ops::ControlFlow;

use agencysh::unstable::launch_cluster;
use agencysh::{Host, Permissions};
use agencysh_client::{AgencyClient, ClientError};
use agencysh_cluster::{Cluster, LaunchOptions};
use serde_json::{Value, json};

use crate::TIMEOUT;

const CASES: &str = include_str!("../../bindings/python/tests/operations.json");

/// Runs all cases. `call` gets the name and the arguments, and returns the result or the kind of the error.
fn assert_agrees(agency: &AgencyClient, call: impl Fn(&str, &[Value]) -> Result<Value, String>) {
    for case in serde_json::from_str::<Vec<Value>>(CASES).unwrap() {
        let index = agency.set("T", case["before"].clone()).unwrap();
        let expected = match case["throws"].as_str() {
            Some(kind) => Err(kind.to_owned()),
            None if case["returns"] == "index" => Ok(json!(index + 1)),
            None => Ok(case["returns"].clone()),
        };

        let (name, arguments) = case["call"].as_array().unwrap().split_first().unwrap();
        assert_eq!(call(name.as_str().unwrap(), arguments), expected, "{case}");

        let after = case.get("after").unwrap_or(&case["before"]);
        assert_eq!(agency.get("T").unwrap().as_ref(), Some(after), "{case}");
    }
}

fn call_in_rust(agency: &AgencyClient, name: &str, arguments: &[Value]) -> Result<Value, ClientError> {
    let path = arguments[0].as_str().unwrap_or_default();
    let value = |at: usize| arguments[at].clone();
    let optional = |at| Some(value(at)).filter(|value| !value.is_null());

    Ok(match name {
        "get" => json!(agency.get(path)?),
        "exists" => json!(agency.exists(path)?),
        "set" => json!(agency.set(path, value(1))?),
        "remove" => json!(agency.remove(path)?),
        "push" => json!(agency.push(path, value(1))?),
        "increment" => json!(agency.increment(path, value(1).as_i64().unwrap())?),
        "cas" => json!(agency.cas(path, optional(1), optional(2))?),
        "update" => json!(agency.update::<ClientError>(path, |_| Ok(optional(1)))?),
        "wait_until" => {
            let is_reached = |current: Option<&Value>| Ok::<_, ClientError>(current == optional(1).as_ref());
            json!(agency.wait_until(path, TIMEOUT, is_reached)?)
        }
        "read" => match arguments[0].as_array() {
            Some(paths) => agency.find(&paths.iter().filter_map(Value::as_str).collect::<Vec<_>>())?,
            None => agency.find(&[path])?,
        },
        "watch" => {
            let mut first = Value::Null;
            agency.watch(path, TIMEOUT, |current| {
                first = json!(current);
                Ok::<_, ClientError>(ControlFlow::Break(()))
            })?;
            first
        }
        "transact" => {
            let items = arguments[0].as_array().unwrap().iter();
            let items: Result<Vec<_>, _> = items.map(AgencyClient::parse_transact_request_item).collect();
            match agency.transact(&items?)? {
                (200, mut results) => results.pop().unwrap(),
                (status, _) => json!(status),
            }
        }
        other => panic!("unknown operation {other}"),
    })
}

fn call_in_rhai(host: &Host, name: &str, arguments: &[Value]) -> Result<Value, String> {
    let call = match name {
        "update" => "agency.update(a[0], |old| a[1] ?? old)".to_owned(),
        "wait_until" => "agency.wait_until(a[0], |value| value == a[1])".to_owned(),
        "watch" => "let first; agency.watch(a[0], |value| { first = value; true }); first".to_owned(),
        "transact" => "let r = agency.transact(a[0]); if r.code == 200 { r.results[-1] } else { r.code }".to_owned(),
        _ => {
            let list: Vec<String> = (0..arguments.len()).map(|at| format!("a[{at}]")).collect();
            format!("agency.{name}({})", list.join(", "))
        }
    };

    let script = format!(
        "let agency = agency::current(); let a = json::parse(`{}`); {call}",
        json!(arguments)
    );
    let result = host.eval(&script).map_err(|error| error.kind().to_owned())?;
    Ok(result.to_json().unwrap())
}

/// Launches an agent that writes nothing by itself, so that the index of the next write is known.
fn launch() -> Cluster {
    let options = LaunchOptions {
        supervision: false,
        ..LaunchOptions::embedded(1, 0, 0)
    };
    launch_cluster(options).unwrap()
}

#[test]
fn rust_agrees_with_the_table() {
    let cluster = launch();
    let agency = cluster.agency().unwrap();
    assert_agrees(&agency, |name, arguments| {
        call_in_rust(&agency, name, arguments).map_err(|error| error.kind().to_owned())
    });
}

#[test]
fn rhai_agrees_with_the_table() {
    let cluster = launch();
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(cluster.clone())
        .build()
        .unwrap();
    assert_agrees(&cluster.agency().unwrap(), |name, arguments| {
        call_in_rhai(&host, name, arguments)
    });
}

#[test]
fn the_client_reads_transacts_and_watches() {
    let cluster = agencysh::Cluster::launch(agencysh::LaunchOptions::embedded(1, 0, 0)).unwrap();
    let agency = cluster.agency().unwrap();
    assert!(!agency.exists("list").unwrap());
    agency.push("list", json!(1)).unwrap();
    assert_eq!(agency.read(&["list"]).unwrap(), json!({"arango": {"list": [1]}}));

    let items = [json!([{"n": 1}]), json!([{"n": 2}, {"n": {"old": 7}}]), json!(["n"])];
    let results = agency.transact(&items).unwrap();
    assert!(results[0].is_some());
    assert_eq!(results[1..], [None, Some(json!({"arango": {"n": 1}}))]);

    let has_ended = agency.watch("n", crate::TIMEOUT, |value| {
        if value == Some(&json!(2)) {
            return std::ops::ControlFlow::Break(());
        }
        agency.set("n", json!(2)).unwrap();
        std::ops::ControlFlow::Continue(())
    });
    assert!(has_ended.unwrap());
}
