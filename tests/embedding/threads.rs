//! Hosts and threads.

use std::time::Duration;

use agencysh::{Host, LaunchOptions, RunningServers, Script};
use serde_json::json;

use crate::{TIMEOUT, endpoints_of, eval_json};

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
    let (sender, begun) = std::sync::mpsc::channel();
    let builder = Host::builder().output(move |_| sender.send(()).unwrap());
    let hosts = [builder.clone().build().unwrap(), builder.build().unwrap()];
    let limited = Host::builder().deadline(Duration::from_millis(50)).build().unwrap();

    std::thread::scope(|scope| {
        let runs = hosts.each_ref().map(|host| {
            let run = scope.spawn(move || host.eval("print(1); sleep(600)"));
            begun.recv_timeout(TIMEOUT).unwrap();
            run
        });
        assert!(limited.eval("sleep(600)").unwrap_err().is_deadline());

        for (host, run) in hosts.iter().zip(runs) {
            assert!(!run.is_finished(), "this run was not stopped");
            host.interrupt_handle().interrupt();
            assert!(run.join().unwrap().unwrap_err().is_interrupted());
        }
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
