//! The agency client learns the other agents from one endpoint, and verifies their addresses.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use agencysh_client::http::{AllowedHosts, Endpoint};
use agencysh_client::{AgencyClient, ClientError, ClientOptions, Discovery};
use agencysh_cluster::Cluster;
use agencysh_in_process::EmulatorSettings;
use serde_json::json as value;

use crate::agents::leader_response;
use crate::mocks::{MockAgent, Mocks};
use crate::server::{MockResponse, ReceivedRequest, json, redirect};
use crate::simulated;

const CONFIG: &str = "/_api/agency/config";
const READ: &str = "/_api/agency/read";

fn client_of(url: &str) -> AgencyClient {
    let options = ClientOptions::default().endpoint(Endpoint::parse(url).unwrap());
    options.build(simulated::control()).unwrap()
}

/// Checks that reads, writes and a watch go on after `fault` has hit some agents, for a client of the agent `given`.
fn assert_survives(cluster: &Cluster, given: usize, lost: &[usize], fault: fn(&Cluster, &str)) {
    let agents = cluster.servers().unwrap();
    let [reader, writer, watcher] = [(); 3].map(|()| client_of(&agents[given].url));
    writer.set("x", value!(1)).unwrap();
    reader.get("x").unwrap();

    let mut seen = Vec::new();
    let watched = watcher.watch("x", Duration::from_secs(120), |current| {
        seen.extend(current.cloned());
        if seen.len() > 1 {
            return Ok::<_, ClientError>(ControlFlow::Break(()));
        }

        for &index in lost {
            fault(cluster, &agents[index].name);
        }
        writer.increment("x", 1)?;
        assert_eq!(reader.get("x")?, Some(value!(2)), "{given} without {lost:?}");
        Ok(ControlFlow::Continue(()))
    });
    assert!(matches!(watched, Ok(true)), "{given} without {lost:?}: {watched:?}");
    assert_eq!(seen, [1, 2]);
}

/// Spec: M29
#[test]
fn one_endpoint_is_enough_whichever_minority_is_killed() {
    let pairs = (0..5).flat_map(|first| (0..first).map(move |second| vec![first, second]));
    let of_three = (0..3).map(|lost| (3, vec![lost]));

    for (size, lost) in of_three.chain(pairs.map(|lost| (5, lost))) {
        let cluster = simulated::launch(simulated::options(size, 0, 0), EmulatorSettings::default());
        for given in 0..size {
            assert_survives(&cluster, given, &lost, |cluster, name| cluster.kill(name).unwrap());
            for &index in &lost {
                cluster.restart(&format!("agent{}", index + 1)).unwrap();
            }
        }
    }
}

/// Spec: M29
#[test]
fn the_client_leaves_an_agent_that_hangs_or_is_cut_off() {
    let faults: [fn(&Cluster, &str); 2] = [
        |cluster, name| cluster.suspend(name).unwrap(),
        |cluster, name| {
            let others = ["agent1", "agent2", "agent3"]
                .into_iter()
                .filter(|other| *other != name);
            cluster.partition(&[vec![name], others.collect()]).unwrap();
        },
    ];

    for fault in faults {
        for given in 0..3 {
            let cluster = simulated::launch(simulated::options(3, 0, 0), EmulatorSettings::default());
            assert_survives(&cluster, given, &[given], fault);
        }
    }
}

/// The configuration of the agent `id`, in an agency of the agents `a` and `b` on the first two ports of the mocks.
fn config(id: &str, leader: &str) -> MockResponse {
    let pool = value!({ "a": "tcp://mock.invalid:8531", "b": "tcp://mock.invalid:8532" });
    let config = value!({ "leaderId": leader, "configuration": { "id": id, "pool": pool } });
    json(200, &config.to_string())
}

/// Adds an agent that leads its agency.
fn leader(mocks: &Mocks, id: &'static str) -> MockAgent {
    mocks.agent(move |request| match &*request.target {
        CONFIG => config(id, id),
        _ => leader_response(request),
    })
}

/// Adds the agent `a`, which redirects to `b`.
fn follower(mocks: &Mocks) -> MockAgent {
    mocks.agent(|request| match &*request.target {
        CONFIG => config("a", "b"),
        target => redirect(307, &format!("http://mock.invalid:8532{target}")),
    })
}

/// Adds the leader `a`, which refuses connections while the flag is set.
fn unreliable_leader(mocks: &Mocks) -> (MockAgent, Arc<AtomicBool>) {
    let is_down = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_down);
    let agent = mocks.agent(move |request: &ReceivedRequest| match &*request.target {
        _ if flag.load(Ordering::SeqCst) => None,
        CONFIG => Some(config("a", "a")),
        _ => Some(leader_response(request)),
    });
    (agent, is_down)
}

fn targets(agent: &MockAgent) -> Vec<String> {
    agent.requests().into_iter().map(|request| request.target).collect()
}

/// Spec: M29
#[test]
fn discovery_costs_one_request() {
    let mocks = Mocks::new();
    let follower = follower(&mocks);
    let leader = leader(&mocks, "b");
    let client = mocks.client_with(&[&follower.url], ClientOptions::default());

    for _ in 0..2 {
        assert_eq!(client.get("x").unwrap(), Some(value!(1)));
    }
    assert_eq!(targets(&follower), [CONFIG]);
    assert_eq!(targets(&leader), [CONFIG, READ, READ]);
}

/// Spec: M29
#[test]
fn another_agency_at_a_learnt_address_gets_no_read_and_no_write() {
    for is_redirected in [true, false] {
        let mocks = Mocks::new();
        let (given, is_down) = if is_redirected {
            (follower(&mocks), Arc::default())
        } else {
            unreliable_leader(&mocks)
        };
        let stranger = leader(&mocks, "stranger");
        let client = mocks.client_with(&[&given.url], ClientOptions::default());
        client.config(None).unwrap();

        is_down.store(true, Ordering::SeqCst);
        client.get("x").unwrap_err();
        client.set("x", value!(2)).unwrap_err();

        let mut asked = targets(&stranger);
        asked.dedup();
        assert_eq!(asked, [CONFIG]);
        assert_eq!(client.endpoints(), [given.url]);
    }
}

/// Spec: M29
#[test]
fn a_learnt_address_is_given_up_when_another_agency_takes_its_port() {
    let mocks = Mocks::new();
    let given = follower(&mocks);
    let is_replaced = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_replaced);
    let learnt = mocks.agent(move |request| match &*request.target {
        CONFIG if flag.load(Ordering::SeqCst) => config("stranger", "stranger"),
        CONFIG => config("b", "b"),
        _ => leader_response(request),
    });
    let client = mocks.client_with(&[&given.url], ClientOptions::default());
    client.get("x").unwrap();

    is_replaced.store(true, Ordering::SeqCst);
    client.set("x", value!(2)).unwrap_err();
    assert!(!targets(&learnt).contains(&"/_api/agency/write".to_owned()));
}

/// Spec: M29
#[test]
fn a_learnt_address_is_used_only_if_the_options_allow_it() {
    type Restriction = fn(&mut ClientOptions);
    let cases: [(&str, Restriction, bool); 4] = [
        ("http:", |_| (), true),
        ("http:", |options| options.discovery = Discovery::Off, false),
        ("https:", |_| (), false),
        (
            "http:",
            |options| {
                let given = Endpoint::parse("tcp://mock.invalid:8531").unwrap();
                options.hosts = Some(AllowedHosts::default().with_endpoints(&[given]).into());
            },
            false,
        ),
    ];

    for (scheme, restrict, is_used) in cases {
        let mocks = Mocks::new();
        let ((given, is_down), other) = (unreliable_leader(&mocks), leader(&mocks, "b"));
        let mut options = ClientOptions::default();
        restrict(&mut options);
        let client = mocks.client_with(&[&given.url.replace("http:", scheme)], options);
        client.get("x").unwrap();
        assert!(other.requests().is_empty(), "a working endpoint needs no other");

        is_down.store(true, Ordering::SeqCst);
        assert_eq!(client.get("x").is_ok(), is_used, "{scheme}");
        assert_eq!(!other.requests().is_empty(), is_used, "{scheme}");
    }
}

/// Spec: M29
#[test]
fn a_silent_address_hardly_delays_a_proxy_that_works() {
    let mocks = Mocks::new();
    let proxy = mocks.agent(|request| match &*request.target {
        CONFIG => config("a", "b"),
        _ => leader_response(request),
    });
    mocks.agent(|_| MockResponse::Hang);

    let client = mocks.client_with(&[&proxy.url], ClientOptions::default());
    for _ in 0..3 {
        client.get("x").unwrap();
    }
    assert!(mocks.clock.elapsed() < Duration::from_millis(200));
}

#[test]
fn a_failure_is_remembered_by_the_next_operation() {
    let mocks = Mocks::new();
    let clock = mocks.clock.clone();
    let given = mocks.agent(move |request| match &*request.target {
        _ if clock.elapsed() > Duration::from_secs(1) => MockResponse::Hang,
        CONFIG => config("a", "a"),
        _ => leader_response(request),
    });
    leader(&mocks, "b");
    let client = mocks
        .client_with(&[&given.url], ClientOptions::default())
        .with_timeout(Duration::from_secs(1));
    client.get("x").unwrap();

    mocks.clock.advance(Duration::from_secs(1));
    assert_eq!(client.get("x").unwrap_err().kind(), "agency.timeout");
    client.get("x").unwrap();
}

#[test]
fn only_the_first_listing_waits_long_for_a_health_report() {
    let cluster = simulated::launch(simulated::options(3, 1, 1), EmulatorSettings::default());
    let agents = cluster.agency().unwrap().agents().unwrap();
    let follower = agents.iter().find(|agent| !agent.is_leader).unwrap();
    let client = client_of(&cluster.find("coordinator1").unwrap().url);
    cluster.suspend(&follower.id).unwrap();

    // These times are virtual.
    let (_, first) = simulated::timed(|| client.servers().unwrap());
    let (list, second) = simulated::timed(|| client.with_control(simulated::control()).servers().unwrap());
    assert_eq!((list.agents.len(), list.members.len()), (3, 2));
    assert!(second * 4 < first, "{first:?}, then {second:?}");
}
