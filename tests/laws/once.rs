//! Law 1, *once*: whatever happens to one of its requests, a change is applied at most once, and the call reports the
//! truth. A lost read does not fail it.

use std::sync::mpsc;
use std::time::Duration;

use agencysh::HostError;
use agencysh_client::http::{HttpError, HttpPhase, Request};
use agencysh_cluster::Cluster;
use ureq::http;

use crate::gate::{Exchange, Interception, Reply};
use crate::operation::{Exemption, Operation};
use crate::runner::Law;
use crate::world::World;

/// Long enough for an election, and for the timeout of a probe.
const FAULT_DURATION: Duration = Duration::from_millis(2100);

#[derive(Clone, Copy, Debug)]
enum Fault {
    LostRequest,
    LostResponse,
    SlowResponse,
    /// The connection breaks, and the request arrives after the call has ended.
    LateRequest,
    /// For a moment, the leading agent still serves reads and accepts writes, but it can commit none of them.
    LeaderCutOff,
    /// The leading agent stops while it handles the request, and goes on after the others have replaced it.
    LeaderSuspended,
}

#[derive(Debug)]
struct Case {
    request: usize,
    fault: Fault,
}

#[test]
fn a_change_is_applied_once_and_reported_truly() {
    let law = Law {
        test: "once::",
        agents: 3,
        sampled_in_full: &[
            "agency::write",
            "agency::transient",
            "agency::config",
            "jobs::clean_out",
        ],
        sample_step: 16,
        cases,
        check,
    };
    law.check_table();
}

fn cases(world: &mut World, operation: &Operation) -> Vec<Case> {
    let mut cases = Vec::new();
    if operation.is_exempt(Exemption::Once) {
        return cases;
    }

    for (request, listed) in world.requests_of(operation).iter().enumerate() {
        // A read has no effect, so it makes no difference whether or when it arrives if its response does not.
        let mut faults = vec![Fault::LostResponse, Fault::SlowResponse];
        if listed.is_write {
            faults.extend([Fault::LostRequest, Fault::LateRequest]);
        }
        if !operation.is_exempt(Exemption::Elections) {
            faults.push(Fault::LeaderSuspended);
            if listed.is_write {
                faults.push(Fault::LeaderCutOff);
            }
        }
        cases.extend(faults.into_iter().map(|fault| Case { request, fault }));
    }
    cases
}

fn check(world: &mut World, operation: &Operation, &Case { request, fault }: &Case) {
    world.prepare(operation);
    let before = world.measure(operation);

    let cluster = world.cluster.clone();
    let (hold_back, held_back) = mpsc::channel();
    let handle = Box::new(move |exchange| disturb(exchange, fault, &cluster, &hold_back));
    let call = world.call(
        &operation.call(),
        Some(Interception {
            number: request,
            handle,
        }),
    );
    for late in held_back.try_iter() {
        drop(late.send());
    }

    if let Err(error) = &call.result {
        let disturbed = &call.requests[request];
        let is_in_doubt = disturbed.is_write && outcome(error) == Some("unknown");
        assert!(
            is_in_doubt,
            "a fault of {disturbed:?} has failed the call: {}",
            error.report()
        );
    }
    check_report(world, operation, before, call.result.as_ref().err());
}

pub(crate) fn outcome(error: &HostError) -> Option<&str> {
    error.context().get("outcome")?.as_str()
}

/// Checks that the effect of a call, which was measured as `before`, is what the call has reported.
pub(crate) fn check_report(world: &World, operation: &Operation, before: Option<f64>, error: Option<&HostError>) {
    if operation.effect.is_none() {
        return;
    }
    // A request that is still under way gets time to arrive.
    world.cluster.control().sleep(Duration::from_millis(100)).unwrap();

    let possible = match error.map(outcome) {
        None | Some(Some("changed")) => 1.0..=1.0,
        Some(Some("unchanged")) => 0.0..=0.0,
        Some(_) => 0.0..=1.0,
    };
    let times = world
        .times_applied(operation, before)
        .expect("the effect cannot be measured");
    let report = error.map_or("success", HostError::message);
    assert!(
        possible.contains(&times),
        "it was applied {times} times, and has reported: {report}"
    );
}

fn disturb(exchange: Exchange, fault: Fault, cluster: &Cluster, hold_back: &mpsc::Sender<Exchange>) -> Reply {
    let endpoint = exchange.request.uri().to_string();
    let timeout = exchange.timeout;
    let control = cluster.control();
    let start = control.environment().now();

    let response = match fault {
        Fault::LostRequest => None,
        Fault::LostResponse => {
            drop(exchange.send());
            None
        }
        Fault::SlowResponse => {
            let response = exchange.send();
            control.sleep(FAULT_DURATION).unwrap();
            Some(response?)
        }
        Fault::LateRequest => {
            hold_back.send(exchange).unwrap();
            None
        }
        Fault::LeaderCutOff => {
            cluster.partition(&[[leader_of(cluster)]]).unwrap();
            let response = exchange.send();
            control.sleep(FAULT_DURATION).unwrap();
            cluster.heal().unwrap();
            Some(response?)
        }
        Fault::LeaderSuspended => send_while_suspending_leader(exchange, cluster),
    };

    if control.environment().since(start) > timeout {
        return Err(HttpError::Timeout {
            endpoint,
            after: timeout,
            phase: HttpPhase::Read,
        });
    }
    response.ok_or(HttpError::Closed { endpoint })
}

fn leader_of(cluster: &Cluster) -> String {
    cluster.agency().unwrap().leader().unwrap().id
}

fn send_while_suspending_leader(exchange: Exchange, cluster: &Cluster) -> Option<http::Response<Vec<u8>>> {
    let control = cluster.control();
    let leader = leader_of(cluster);
    let (head, body) = exchange.request.into_parts();
    // A request takes up to 3 ms to arrive. A batch gets the time to log and replicate some of its chunks.
    let is_batch = body.len() > 20_000;
    let head_start = Duration::from_millis(if is_batch { 9 } else { 3 });

    let request = Request::new(head.method.as_str(), head.uri.to_string())
        .body(body)
        .timeout(exchange.timeout);
    let (sender, received) = mpsc::channel();
    let client: agencysh_client::simulation::SimulatedClient =
        Box::new(|transport| Box::pin(async move { drop(sender.send(transport.send(request).await)) }));
    exchange.network.spawn_client(client).unwrap();

    control.sleep(head_start).unwrap();
    cluster.suspend(&leader).unwrap();
    control.sleep(FAULT_DURATION).unwrap();
    cluster.resume(&leader).unwrap();

    let response = loop {
        control.sleep(Duration::from_millis(50)).unwrap();
        if let Ok(response) = received.try_recv() {
            break response.ok()?;
        }
    };
    let mut converted = http::Response::builder().status(response.status);
    for (name, value) in response.headers {
        converted = converted.header(name, value);
    }
    Some(converted.body(response.body).unwrap())
}
