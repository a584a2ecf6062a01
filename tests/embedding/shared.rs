//! One cluster shared by several hosts.

use std::time::Duration;

use agencysh::{Cluster, Host, LaunchOptions, Permission, Permissions, State, Target};
use serde_json::json;

use crate::eval_json;
use crate::wait::{wait_closed, wait_for};

fn host(cluster: &Cluster) -> Host {
    Host::builder().target(Target::Shared(cluster.clone())).build().unwrap()
}

#[test]
fn hosts_of_one_cluster_see_the_same_data() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let (writer, reader) = (host(&cluster), host(&cluster));
    writer.eval("agency::current().set(\"Test/By\", \"one\")").unwrap();

    assert_eq!(eval_json(&reader, "agency::current().get(\"Test/By\")"), "one");
    assert_eq!(reader.agency().unwrap().get("Test/By").unwrap(), Some(json!("one")));
    assert_eq!(cluster.agency().unwrap().get("Test/By").unwrap(), Some(json!("one")));
}

#[test]
fn a_deadline_of_one_host_does_not_affect_the_others() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let limited = Host::builder()
        .target(Target::Shared(cluster.clone()))
        .deadline(Duration::from_millis(200))
        .build()
        .unwrap();
    let patient = host(&cluster);

    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| {
            let code = "let a = agency::current(); a.wait_until(\"Test/Ready\", |v| v == true); a.get(\"Test/Ready\")";
            eval_json(&patient, code)
        });
        let wait = "agency::current().wait_until(\"Test/Never\", |v| v == true)";
        assert!(limited.eval(wait).unwrap_err().is_deadline());
        limited.interrupt_handle().interrupt();
        cluster.agency().unwrap().set("Test/Ready", json!(true)).unwrap();
        assert_eq!(waiting.join().unwrap(), true);
    });

    // On a busy machine even this run can reach its own deadline.
    let read = "agency::current().get(\"Test/Ready\")";
    let outcome = wait_for("a run within its deadline", || limited.eval(read).ok());
    assert_eq!(outcome.to_json().unwrap(), true);
}

#[test]
fn a_shared_cluster_ends_with_its_last_user() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let host = host(&cluster);
    let url = cluster.servers().unwrap()[0].url.clone();
    let connection = std::net::TcpStream::connect(url.trim_start_matches("http://")).unwrap();

    drop(cluster);
    assert_eq!(eval_json(&host, "agency::current().agents().len()"), 1);
    drop(host);
    wait_closed(connection);
}

#[test]
fn scripts_and_the_program_control_the_same_servers() {
    let cluster = Cluster::launch(LaunchOptions::simulated(3, 0, 0).with_seed(1)).unwrap();
    let host = Host::builder()
        .target(Target::Shared(cluster.clone()))
        .permissions(Permissions::none().allow(Permission::Processes))
        .build()
        .unwrap();

    let leader = cluster.agency().unwrap().leader().unwrap().id;
    cluster.kill(&leader).unwrap();
    let states = "cluster::current().servers().map(|server| server.state())";
    let states = eval_json(&host, states);
    let stopped = states
        .as_array()
        .unwrap()
        .iter()
        .filter(|state| *state == "stopped")
        .count();
    assert_eq!(stopped, 1, "{states}");

    host.eval(&format!("cluster::current().find(\"{leader}\").restart()"))
        .unwrap();
    let servers = host.cluster().unwrap().servers().unwrap();
    assert!(
        servers.iter().all(|server| server.state == State::Running),
        "{servers:?}"
    );
}

#[test]
fn tests_can_use_a_shared_cluster() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    cluster.agency().unwrap().set("Test/Number", json!(7)).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let script = "fn test_number() { if agency::current().get(\"Test/Number\") != 7 { throw \"no\" } }";
    std::fs::write(folder.path().join("a_test.rhai"), script).unwrap();
    let paths = [folder.path().to_owned()];

    let run = host(&cluster)
        .tests(&paths, Default::default(), &Default::default(), &())
        .unwrap();
    assert!(run.succeeded(), "{}", run.to_json());
    assert_eq!(run.tests(), 1);
}
