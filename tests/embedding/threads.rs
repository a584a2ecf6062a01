//! Hosts and threads.

use std::time::Duration;

use agencysh::{Host, LaunchOptions, RunningServers, Script};
use serde_json::json;

use crate::{TIMEOUT, endpoints_of, eval_json, wait_until};

#[test]
fn hosts_on_several_threads_use_their_own_agencies() {
    std::thread::scope(|scope| {
        let runs: Vec<_> = (0..4)
            .map(|number: i64| {
                scope.spawn(move || {
                    let host = Host::builder()
                        .target(LaunchOptions::embedded(1, 0, 0))
                        .build()
                        .unwrap();
                    let code = format!("agency::current().set(\"Test/Number\", {number})");
                    host.eval(&code).unwrap();
                    let value = eval_json(&host, "agency::current().get(\"Test\")");
                    assert_eq!(value, json!({"Number": number}));
                    host.agency().unwrap().agents().unwrap()[0].endpoint.clone()
                })
            })
            .collect();

        let mut endpoints: Vec<_> = runs.into_iter().map(|run| run.join().unwrap()).collect();
        endpoints.sort();
        endpoints.dedup();
        assert_eq!(endpoints.len(), 4);
    });
}

#[test]
fn interrupts_and_deadlines_affect_one_host() {
    let hosts: Vec<Host> = [None, Some(Duration::from_millis(50)), None]
        .into_iter()
        .map(|limit| match limit {
            Some(limit) => Host::builder().deadline(limit),
            None => Host::builder(),
        })
        .map(|builder| builder.build().unwrap())
        .collect();

    std::thread::scope(|scope| {
        let runs: Vec<_> = hosts
            .iter()
            .map(|host| scope.spawn(|| host.eval("sleep(600)")))
            .collect();
        wait_until("the deadline of the second host", || runs[1].is_finished());
        // An interrupt before the run is ignored, so it is repeated.
        while !runs[0].is_finished() {
            hosts[0].interrupt_handle().interrupt();
            std::thread::sleep(Duration::from_millis(1));
        }

        assert!(!runs[2].is_finished(), "this run was not stopped");
        while !runs[2].is_finished() {
            hosts[2].interrupt_handle().interrupt();
            std::thread::sleep(Duration::from_millis(1));
        }

        let mut errors = runs.into_iter().map(|run| run.join().unwrap().unwrap_err());
        assert!(errors.next().unwrap().is_interrupted());
        assert!(errors.next().unwrap().is_deadline());
        assert!(errors.next().unwrap().is_interrupted());
    });
}

#[test]
fn runs_of_one_host_from_several_threads_are_serialized() {
    let host = Host::builder().deadline(TIMEOUT).build().unwrap();
    host.run(Script::text("a.rhai", "fn twice(x) { x * 2 }")).unwrap();
    std::thread::scope(|scope| {
        for number in 0..8 {
            let host = &host;
            scope.spawn(move || {
                assert_eq!(host.call("twice", json!([number])).unwrap(), number * 2);
            });
        }
    });
}

#[test]
fn a_client_created_after_a_deadline_is_usable() {
    let agent = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let target = RunningServers::new(endpoints_of(&agent)).unwrap();
    let host = Host::builder()
        .target(target)
        .deadline(Duration::from_millis(30))
        .build()
        .unwrap();

    assert!(host.eval("loop { }").unwrap_err().is_deadline());

    let agency = host.agency().unwrap();
    agency.set("Test/Number", json!(2)).unwrap();
    assert!(host.eval("loop { }").unwrap_err().is_deadline());
    assert_eq!(agency.get("Test/Number").unwrap(), Some(json!(2)));

    let none = Host::builder().build().unwrap();
    assert_eq!(none.agency().unwrap_err().kind(), "agency.no_target");
    assert_eq!(none.cluster().unwrap_err().kind(), "cluster.not_ours");
}
