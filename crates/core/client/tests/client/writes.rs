//! The agency client sends a write again only when the first request cannot apply any more.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh_client::{AgencyClient, ClientError, ClientOptions, Transaction};
use serde_json::{Value, json as value};

use crate::mocks::{MockAgent, Mocks};
use crate::server::{MockResponse, json, respond};

/// An agent that reports term 1 and commit index 40 before the first write.
struct Agent {
    /// The term after the first write.
    term: u64,
    /// Responses to writes, in order; later ones get index 50.
    writes: Vec<MockResponse>,
    /// Results of inquiries, in order; the last one is repeated.
    inquiries: &'static [&'static str],
    has_compacted: bool,
}

impl Agent {
    /// An agent that loses the response to the first write.
    fn losing(term: u64, inquiries: &'static [&'static str]) -> Self {
        Self {
            term,
            writes: vec![MockResponse::RawClose(Vec::new())],
            inquiries,
            has_compacted: false,
        }
    }

    fn start(self) -> (MockAgent, AgencyClient) {
        let Self {
            term,
            writes,
            inquiries,
            has_compacted,
        } = self;
        let writes = Mutex::new(writes.into_iter());
        let inquired = AtomicUsize::new(0);

        let mocks = Mocks::new();
        let server = mocks.agent(move |request| match request.target.rsplit('/').next().unwrap() {
            "config" => json(200, r#"{"term":1,"commitIndex":40}"#),
            "read" => json(200, &value!([{ ".agency": { "term": term } }]).to_string()),
            "write" => writes
                .lock()
                .unwrap()
                .next()
                .unwrap_or_else(|| json(200, r#"{"results":[50]}"#)),
            "transact" => writes.lock().unwrap().next().unwrap_or_else(|| json(200, "[50,{}]")),
            "inquire" => {
                let turn = inquired.fetch_add(1, Ordering::SeqCst).min(inquiries.len() - 1);
                json(200, &format!(r#"{{"results":{}}}"#, inquiries[turn]))
            }
            // The remaining requests are polls.
            _ if has_compacted => json(200, r#"{"result":{"commitIndex":45,"firstIndex":0,"readDB":{}}}"#),
            _ => json(
                200,
                r#"{"result":{"commitIndex":45,"firstIndex":40,"log":[{"index":40,"query":{}}]}}"#,
            ),
        });

        let client = mocks.client_with(&[&server.url], ClientOptions::default());
        (server, client)
    }
}

/// The bodies of all requests that write.
fn sent(server: &MockAgent) -> Vec<Value> {
    let mut requests = server.requests();
    requests.retain(|request| request.target.ends_with("/write") || request.target.ends_with("/transact"));
    requests
        .iter()
        .map(|request| serde_json::from_str(&request.body).unwrap())
        .collect()
}

fn two_writes() -> [Transaction; 2] {
    [
        Transaction::new().operation("/a", value!(1)),
        Transaction::new().operation("/b", value!(2)),
    ]
}

#[track_caller]
fn assert_unknown<T: std::fmt::Debug>(result: Result<T, ClientError>) {
    assert!(matches!(result, Err(ClientError::UnknownOutcome { .. })), "{result:?}");
}

#[test]
fn a_write_that_may_only_be_late_is_not_sent_again() {
    let responses: [fn() -> MockResponse; 4] = [
        || MockResponse::RawClose(Vec::new()),
        || respond(502, &[], "<html>Bad Gateway</html>"),
        || respond(504, &[], "gateway timeout"),
        || json(503, r#"{"message":"upstream timed out"}"#),
    ];
    for response in responses {
        let (server, client) = Agent {
            writes: vec![response()],
            ..Agent::losing(1, &["[0]"])
        }
        .start();
        let environment = client.control().environment();
        let begin = environment.now();

        assert_unknown(client.set("x", value!(1)));
        assert_eq!(sent(&server).len(), 1);
        assert_eq!(environment.since(begin).as_secs(), 2, "the time for a late request");
    }
}

#[test]
fn a_late_write_that_arrives_during_the_inquiries_has_its_index() {
    let (server, client) = Agent::losing(1, &["[0]", "[42]"]).start();
    assert_eq!(client.set("x", value!(1)).unwrap(), 42);
    assert_eq!(sent(&server).len(), 1);
}

#[test]
fn after_a_failover_a_lost_write_is_sent_again_with_its_id_and_the_new_term() {
    let (server, client) = Agent::losing(2, &["[0]"]).start();
    assert_eq!(client.set("x", value!(1)).unwrap(), 50);

    let sent = sent(&server);
    assert_eq!(sent[0][0][1]["/.agency/term"], value!({ "old": 1 }));
    assert_eq!(sent[1][0][1]["/.agency/term"], value!({ "old": 2 }));
    assert_eq!(sent[0][0][2], sent[1][0][2]);
}

#[test]
fn a_write_that_the_agent_itself_has_turned_down_is_sent_again() {
    let writes = vec![json(
        503,
        r#"{"error":true,"code":503,"errorNum":21003,"errorMessage":"queue full"}"#,
    )];
    let (_server, client) = Agent {
        writes,
        ..Agent::losing(1, &["[0]"])
    }
    .start();
    assert_eq!(client.set("x", value!(1)).unwrap(), 50);
}

#[test]
fn a_leader_that_may_have_forgotten_the_write_is_not_believed() {
    let (server, client) = Agent {
        has_compacted: true,
        ..Agent::losing(2, &["[0]"])
    }
    .start();
    assert_unknown(client.set("x", value!(1)));
    assert_eq!(sent(&server).len(), 1);
}

#[test]
fn no_transaction_is_sent_again_after_a_later_one_was_applied() {
    let (server, client) = Agent::losing(2, &["[0,43]"]).start();
    let outcome = client.write(&two_writes()).unwrap();
    assert_eq!((outcome.status, outcome.results), (412, vec![0, 43]));
    assert_eq!(sent(&server).len(), 1);
}

#[test]
fn only_the_transactions_after_the_last_applied_one_are_sent_again() {
    let (server, client) = Agent::losing(2, &["[43,0]"]).start();
    let outcome = client.write(&two_writes()).unwrap();
    assert_eq!((outcome.status, outcome.results), (200, vec![43, 50]));
    assert_eq!(sent(&server)[1][0][0], value!({ "/b": 2 }));
}

#[test]
fn a_failed_precondition_is_the_callers_only_if_the_term_is_the_same() {
    for (term, expected) in [(1, (412, vec![0])), (2, (200, vec![50]))] {
        let writes = vec![json(412, r#"{"results":[0]}"#)];
        let (_server, client) = Agent {
            writes,
            ..Agent::losing(term, &[])
        }
        .start();
        let outcome = client.write(&two_writes()[..1]).unwrap();
        assert_eq!((outcome.status, outcome.results), expected);
    }
}

#[test]
fn a_lost_transact_follows_the_same_rules() {
    let items = [value!([{ "/a": 1 }]), value!(["/a"])];

    let (_server, client) = Agent::losing(2, &["[0]", "[50]"]).start();
    assert_eq!(client.transact(&items).unwrap(), (200, vec![value!(50), value!({})]));

    // The result of the read is lost.
    let (_server, client) = Agent::losing(2, &["[43]"]).start();
    assert_unknown(client.transact(&items));

    let (_server, client) = Agent::losing(1, &["[43]"]).start();
    assert_eq!(client.transact(&items[..1]).unwrap(), (200, vec![value!(43)]));
}

#[test]
fn the_index_of_a_transact_counts_only_if_an_inquiry_confirms_it() {
    let transact = |inquiries| {
        let writes = vec![json(200, "[41,{}]")];
        let (_server, client) = Agent {
            writes,
            ..Agent::losing(2, inquiries)
        }
        .start();
        client.transact(&[value!([{ "/a": 1 }]), value!(["/a"])])
    };

    assert_eq!(transact(&["[41]"]).unwrap().1[0], 41);
    assert_eq!(transact(&["[0]", "[0]", "[50]"]).unwrap().1[0], 50);
    assert_unknown(transact(&["null"]));
}

#[test]
fn an_earlier_use_of_a_client_id_is_no_proof_of_a_lost_write() {
    let write = |term, inquiries| {
        let (_server, client) = Agent::losing(term, inquiries).start();
        client.write(&[Transaction::new().set("/a", 1).with_client_id("nightly")])
    };

    // Another client has used the id after index 40, the last one that this client knows.
    assert_unknown(write(1, &["[42]"]));
    assert_eq!(write(2, &["[42]"]).unwrap().results, [50]);
    assert_eq!(write(1, &["[42]", "[44]"]).unwrap().results, [44]);
    assert_unknown(write(2, &["[0]", "[7]"]));
}

#[test]
fn a_request_that_would_harm_a_real_agent_is_not_sent() {
    let (server, client) = Agent::losing(1, &[]).start();
    for (item, kind) in [
        (value!([{}]), "argument.invalid"),
        (value!([{ "/a": 1 }, {}, "id", 0]), "argument.invalid"),
        (
            value!([{ "/a": { "op": "erase", "pos": -1 }, "/b": { "op": 7 } }]),
            "argument.invalid",
        ),
        (value!([{ "/.agency/term": 1 }]), "agency.forbidden"),
    ] {
        assert_eq!(client.transact(&[item]).unwrap_err().kind(), kind);
    }

    let [first, last] = two_writes();
    let malformed = Transaction::new().set("/c", value!({ "d/e": 1 }));
    assert_eq!(
        client.write(&[first, malformed, last]).unwrap_err().kind(),
        "argument.invalid"
    );
    assert!(server.requests().is_empty());
}

#[test]
fn a_rejected_request_may_have_applied_its_first_transactions() {
    let writes = vec![json(400, r#"{"message":"Invalid transaction syntax"}"#)];
    let (_server, client) = Agent {
        writes,
        ..Agent::losing(1, &[])
    }
    .start();
    assert_unknown(client.write(&two_writes()));
}

#[test]
fn a_failed_precondition_in_an_early_chunk_determines_the_status() {
    let writes = vec![json(200, &value!({ "results": Vec::from_iter(0..30) }).to_string())];
    let (_server, client) = Agent {
        writes,
        ..Agent::losing(1, &[])
    }
    .start();
    let transactions = vec![Transaction::new().set("/a", 1).when("/b", value!(1)); 30];
    assert_eq!(client.write(&transactions).unwrap().status, 412);
}
