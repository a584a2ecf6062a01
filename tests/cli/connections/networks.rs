//! Clusters behind proxies and forwarded ports, and unrelated servers that listen at a cluster's addresses.

use std::collections::BTreeSet;

use agencysh_cluster::Role;
use agencysh_test_support::relay::{MockProxy, Relay, address_of};
use agencysh_test_support::tls::{start_tls, start_tls_with};

use crate::running_cluster::RunningCluster;
use crate::server::{MockServer, closed_port, json, redirect};
use crate::support::{
    Folder, agencysh, agencysh_in, assert_contains, assert_exit, assert_prints, embedded, output_of, program,
};

/// A server that accepts every request, and shows the ids of another cluster.
fn stranger() -> MockServer {
    let identity = r#"{
        "serverInfo": {"persistedId": "PRMR-stranger"},
        "leaderId": "AGNT-stranger",
        "configuration": {"id": "AGNT-stranger", "agency size": 1, "pool": {"AGNT-stranger": "tcp://127.0.0.1:1"}}
    }"#;
    MockServer::start(move |_| json(200, identity))
}

/// Sends requests to the learnt addresses in every way that a script has, and prints those that did not fail.
const EVERY_REQUEST: &str = r#"
    import "agency/servers" as servers;
    import "arangosh/internal" as internal;

    let given = http::endpoint_to_url(arango::endpoint());
    let home = arango::handle();
    fs::write("child.rhai", `arango::request("PUT", "/x", ())`);

    for server in cluster::current().servers().filter(|server| server.url != given) {
        let ways = #{
            handle: || server.request("PUT", "/x"),
            fail_point: || server.fail_at("x"),
            http: || http::post(server.url + "/x", ""),
            download: || http::download(server.url + "/x", "file"),
            redirect: || http::get(`${env::get("REDIRECTOR")}/${server.url}/x`),
            arangosh: || if internal::download(server.url + "/x").code == 500 { throw "refused" },
            login: || arango::reconnect(server.endpoint, #{ username: "root", warn: false }),
            connect: || agency::connect(#{ endpoints: server.url, timeout: 0.1, discovery: false }).set("x", 1),
            adopt: || cluster::adopt(#{ agents: [server.url] }).find("agent1").request("PUT", "/x"),
            by_url: || agency::current().request("PUT", "/x", #{ agent: server.url }),
            by_id: || agency::current().request("PUT", "/x", #{ agent: server.id }),
            config: || agency::current().config(server.id),
            forced: || {
                try { arango::reconnect(server.endpoint, #{ force: true, warn: false }); } catch {}
                let writer = writer::start("_system", "orders");
                process::status(process::start_script("child.rhai").pid, #{ wait: true });
                writer.stop();
                db::create("orders")
            },
        };
        for name in ways.keys() {
            let way = ways[name];
            try {
                way.call();
                print(`${name} has reached the stranger in place of ${server.name}`);
            } catch (error) {
                if type_of(error) == "map" && error.kind.split(".")[0] !in ["http", "agency"] { print(error); }
            }
            arango::use_handle(home);
        }
    }
    try { servers::set_maintenance(false, #{ timeout: 1 }); } catch {}
"#;

#[test]
fn a_stranger_at_a_learnt_address_gets_nothing_but_the_question_for_its_id() {
    let cluster = embedded(3, 2, 2);
    let leader = cluster.find(&cluster.agency().unwrap().leader().unwrap().id).unwrap();
    let mut agents = cluster.servers_with(Role::Agent).unwrap().into_iter();
    let follower = agents.find(|agent| agent.url != leader.url).unwrap();
    let coordinator = cluster.frontend().unwrap();
    let redirector = MockServer::start(|request| redirect(307, &request.target[1..]));

    let cases = [
        (&leader, None),
        (&leader, Some("--no-discovery")),
        (&coordinator, None),
        (&follower, None),
    ];
    agencysh_test_support::parallel::check_all(cases.len(), &cases, |(given, option)| {
        let stranger = stranger();
        let folder = Folder::new();
        let run = |arguments: &[&str]| {
            let mappings = format!(
                "{}::,{}::,::{}",
                address_of(&given.url),
                address_of(&redirector.url),
                address_of(&stranger.url)
            );
            let mut command = program();
            command.current_dir(folder.path()).env("REDIRECTOR", &redirector.url);
            output_of(
                command
                    .args(["--endpoint", &given.url, "--connect-to", &mappings])
                    .args(option)
                    .args(arguments),
            )
        };

        if given.url == follower.url {
            assert_exit(&run(&["set", "x", "1", "--timeout=3"]), 3, "AGNT-stranger");
            let raw = format!("http::post(`{}/_api/agency/write`, `[[{{}}]]`)", given.url);
            assert_exit(&run(&["eval", &raw]), 3, "AGNT-stranger");
        } else {
            assert_prints(&run(&["eval", EVERY_REQUEST]), "");
        }
        for command in [&["status"][..], &["shards", "--checksums"], &["dump"]] {
            let result = run(command);
            assert_ne!(result.code, Some(2), "{result:?}");
        }

        let mut asked: BTreeSet<_> = stranger
            .requests()
            .iter()
            .map(|request| format!("{} {}", request.method, request.target))
            .collect();
        asked.remove("GET /_admin/status");
        assert_eq!(Vec::from_iter(asked), ["GET /_api/agency/config"], "{}", given.name);
        Ok(())
    });
}

#[test]
fn an_address_that_a_script_reads_from_the_tree_is_a_learnt_one() {
    let cluster = embedded(1, 0, 0);
    let stranger = stranger();
    let register = |id: &str| {
        let path = format!("Current/ServersRegistered/{id}/endpoint");
        cluster
            .agency()
            .unwrap()
            .set(&path, stranger.url.clone().into())
            .unwrap();
    };
    let post = |read: &str| {
        let script = format!("http::post(agency::current().{read}(`Current/ServersRegistered`).own.endpoint, ``).code");
        agencysh(&["--endpoint", &cluster.frontend().unwrap().url, "eval", &script])
    };

    register("own");
    assert_exit(&post("get"), 3, "is PRMR-stranger, and not own");
    assert_exit(&post("tree"), 3, "is PRMR-stranger, and not own");

    // A new server may have the address of one that has failed.
    register("PRMR-stranger");
    assert_prints(&post("get"), "200\n");
}

#[test]
fn a_learnt_server_that_refuses_the_question_gets_nothing_else() {
    let cluster = embedded(1, 1, 0);
    let agent = cluster.find("agent1").unwrap().url;
    let refusing = MockServer::start(|_| json(401, "{}"));
    let mapping = format!(
        "{}:{}",
        address_of(&cluster.find("dbserver1").unwrap().url),
        address_of(&refusing.url)
    );

    let script = "cluster::current().find(`dbserver1`).request(`PUT`, `/x`)";
    let result = agencysh(&[
        "--endpoint",
        &agent,
        "--jwt-token=token-1",
        "--connect-to",
        &mapping,
        "eval",
        script,
    ]);
    assert_exit(&result, 3, "it rejects the credentials");
    let [question] = &refusing.requests()[..] else {
        panic!("{:?}", refusing.requests())
    };
    assert_eq!(question.target, "/_admin/status");
    assert_eq!(question.header("authorization"), Some("bearer token-1"));
}

#[test]
fn a_proxy_carries_the_requests_of_a_script_and_of_its_child() {
    let cluster = embedded(1, 1, 1);
    let folder = Folder::new();
    folder.file(
        "child.rhai",
        "cluster::current().find(`coordinator1`).request(`GET`, `/_api/version`);",
    );
    // Only the child uses the coordinator.
    let script = format!(
        "cluster::current().servers(); http::get(`{}/_api/version`);
         process::status(process::start_script(`child.rhai`).pid, #{{ wait: true }}).exit",
        cluster.find("dbserver1").unwrap().url,
    );
    let name = address_of(&cluster.find("agent1").unwrap().url).replace("127.0.0.1", "agent.invalid");

    for (scheme, protocol) in [("http", "http"), ("socks5", "http"), ("http", "h2")] {
        let proxy = MockProxy::start();
        let endpoint = format!("{protocol}://{name}");
        assert_prints(
            &agencysh_in(
                &folder,
                &["--proxy", &proxy.url(scheme), "--endpoint", &endpoint, "eval", &script],
            ),
            "0\n",
        );

        let members =
            ["dbserver1", "coordinator1"].map(|member| address_of(&cluster.find(member).unwrap().url).to_owned());
        let mut expected = BTreeSet::from(members);
        expected.insert(name.clone());
        assert_eq!(BTreeSet::from_iter(proxy.tunnels()), expected);
    }
}

#[test]
fn an_error_of_the_proxy_names_it_and_nothing_goes_around_it() {
    let proxy = MockProxy::start();
    let server = stranger();
    let get = |proxy: &str, endpoint: &str| {
        agencysh(&[
            "get",
            "x",
            "--connect-timeout=1",
            "--proxy",
            proxy,
            "--endpoint",
            endpoint,
        ])
    };

    for scheme in ["http", "socks5"] {
        let shown = format!("{scheme}://{}", proxy.address);
        let rejected = get(&proxy.url(scheme).replace("open", "shut"), &server.url);
        assert_exit(
            &rejected,
            3,
            &format!("the proxy {shown} rejects the user name or the password"),
        );
        assert!(!rejected.stderr.contains("sesame"));

        assert_exit(&get(&shown, &server.url), 3, "requires a user name");
        assert_exit(
            &get(&proxy.url(scheme), &closed_port()),
            3,
            &format!("the proxy {shown} cannot reach it"),
        );
        assert_exit(&get(&shown, "unix:///socket"), 3, "cannot lead to a Unix socket");
    }
    assert_exit(&get(&closed_port(), &server.url), 3, "cannot be reached");
    assert_exit(&get("ftp://gate", &server.url), 2, "--proxy");
    assert!(server.requests().is_empty());
}

#[test]
fn the_proxy_variables_are_for_other_servers_outside_this_machine() {
    let proxy = MockProxy::start();
    let hook = stranger();
    let remote = hook.url.replace("127.0.0.1", "hook.invalid");
    // The resolver rejects a name with an empty label without asking a name server.
    let target = hook.url.replace("127.0.0.1", "target..invalid");

    let script = format!(
        "http::get(`{}`); http::get(`{remote}`); try {{ http::get(`/x`, #{{ timeout: 1 }}); }} catch {{}}",
        hook.url
    );
    let mut command = program();
    command
        .env("http_proxy", proxy.url("socks5"))
        .env("no_proxy", "other.invalid");
    assert_prints(&output_of(command.args(["--endpoint", &target, "eval", &script])), "");
    assert_eq!(proxy.tunnels(), [address_of(&remote)]);
}

#[test]
fn other_servers_are_verified_with_the_authorities_of_the_machine() {
    let folder = Folder::new();
    let mut params = rcgen::CertificateParams::default();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.distinguished_name.push(rcgen::DnType::CommonName, "authority");
    let authority = rcgen::CertifiedIssuer::self_signed(params, rcgen::KeyPair::generate().unwrap()).unwrap();
    let ca_file = folder.file("ca.pem", authority.pem());

    let key = rcgen::KeyPair::generate().unwrap();
    let certificate = rcgen::CertificateParams::new(["127.0.0.1".to_owned()])
        .unwrap()
        .signed_by(&key, &authority)
        .unwrap();
    let hook = start_tls_with(&certificate.pem(), &key.serialize_pem(), |_| json(200, "{}"));
    let location = hook.clone();
    let target = start_tls(move |request| match &*request.target {
        "/away" => redirect(307, &location),
        _ => json(404, "{}"),
    });

    for url in [&hook, "/away"] {
        let script = format!("http::get(`{url}`).code");
        let arguments = [
            "--endpoint",
            &target,
            "--insecure",
            "--ca-file",
            &ca_file,
            "eval",
            &script,
        ];
        assert_exit(&agencysh(&arguments), 4, address_of(&hook));
        assert_prints(
            &output_of(program().env("SSL_CERT_FILE", &ca_file).args(arguments)),
            "200\n",
        );
    }
}

#[test]
fn the_certificates_of_the_machine_are_checked_like_those_of_a_ca_file() {
    let folder = Folder::new();
    let mut params = rcgen::CertificateParams::default();
    params.distinguished_name.push(rcgen::DnType::CommonName, "printer");
    let printer = rcgen::CertifiedIssuer::self_signed(params, rcgen::KeyPair::generate().unwrap()).unwrap();
    let key = rcgen::KeyPair::generate().unwrap();
    let params = rcgen::CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    let certificate = params.signed_by(&key, &printer).unwrap();
    let url = start_tls_with(&certificate.pem(), &key.serialize_pem(), |_| json(200, "{}"));

    let script = format!("http::get(`{url}`).code");
    let trusting = |file: String| output_of(program().env("SSL_CERT_FILE", file).args(["eval", &script]));
    assert_exit(
        &trusting(folder.file("issuer.pem", printer.pem())),
        4,
        "is not an authority",
    );
    assert_exit(&trusting(folder.path_of("missing.pem")), 4, "missing.pem");
    assert_exit(&trusting(folder.file("empty.pem", "")), 4, "empty.pem");
    assert_prints(&trusting(folder.file("own.pem", certificate.pem())), "200\n");
    let mut piped = program();
    piped.env("SSL_CERT_FILE", "/dev/stdin").write_stdin(certificate.pem());
    assert_prints(&output_of(piped.args(["eval", &script])), "200\n");

    // The certificates of a directory do not take the place of a file that has none.
    folder.file("directory/own.pem", certificate.pem());
    let with_directory = |file: &str| {
        let mut command = program();
        command.env("SSL_CERT_DIR", folder.path_of("directory"));
        output_of(command.env("SSL_CERT_FILE", file).args(["eval", &script]))
    };
    assert_prints(&with_directory(""), "200\n");
    for file in [
        folder.path_of("missing.pem"),
        folder.path_of("empty.pem"),
        folder.path_of("directory"),
        folder.file("key.pem", key.serialize_pem()),
    ] {
        assert_exit(&with_directory(&file), 4, &format!("SSL_CERT_FILE={file}"));
    }
}

/// The guide's recipe for Kubernetes, with relays in place of `kubectl port-forward`.
#[test]
fn forwarded_ports_lead_to_the_whole_cluster_with_verified_tls() {
    let folder = Folder::new();
    folder.file("secrets/..data/token", "a-mounted-secret");
    std::os::unix::fs::symlink("..data/token", folder.path().join("secrets/token")).unwrap();
    let secret = format!("--jwt-secret-file={}", folder.path_of("secrets"));
    let cluster = RunningCluster::start(&["--agents=3", "--dbservers=1", "--coordinators=1", "--tls", &secret]);
    let topology = agencysh_cluster::Topology::read(&cluster.topology).unwrap();

    let mut mappings: Vec<String> = topology
        .servers()
        .map(|server| format!("{}:{}", address_of(&server.url), Relay::to(&server.url).address))
        .collect();
    mappings.push(format!("other.invalid::{}", address_of(&topology.agents[0].url)));
    let run = |endpoint: &str, arguments: &[&str]| {
        let mut command = program();
        command
            .env("AGENCYSH_CONNECT_TO", mappings.join(","))
            .env("AGENCYSH_CA_FILE", topology.ca_file.as_ref().unwrap());
        output_of(command.args(["--endpoint", endpoint, &secret]).args(arguments))
    };

    let script =
        "cluster::current().servers().filter(|server| server.request(`GET`, `/_api/version`).code == 200).len()";
    assert_prints(&run(&topology.agents[0].url, &["eval", script]), "5\n");
    assert_contains(
        &run(&topology.agents[0].url, &["status"]).stdout,
        "Nothing is unavailable",
    );
    // The certificate is valid for the address of the connection, but not for this name.
    assert_exit(&run("ssl://other.invalid", &["get", "Plan"]), 4, "other.invalid");
}

#[test]
fn a_child_script_has_the_agency_and_the_connection_of_its_parent() {
    let folder = Folder::new();
    folder.file("child.rhai", "agency::current().set(`Role`, arango::role());");
    let script =
        "process::status(process::start_script(`child.rhai`).pid, #{ wait: true }); agency::current().get(`Role`)";
    assert_prints(
        &agencysh_in(&folder, &["--embedded=1,1,1", "eval", script]),
        "COORDINATOR\n",
    );
}

#[test]
fn a_dash_is_stdin_for_set_and_stdout_for_dump() {
    let cluster = embedded(1, 0, 0);
    let endpoint = format!("--endpoint={}", cluster.frontend().unwrap().url);
    let set = |input: &str| output_of(program().args([&endpoint, "set", "Note", "-"]).write_stdin(input));
    assert_eq!(set("{\n\"by\": \"me\"}\n").code, Some(0));
    assert_exit(&set(""), 2, "stdin is empty");

    let folder = Folder::new();
    for format in ["zip", "gzip"] {
        let mut dump = program();
        dump.current_dir(folder.path()).env("TMPDIR", folder.path_of("missing"));
        let archive = dump
            .args([&endpoint, "dump", "--output", "-", "--pack", format])
            .output()
            .unwrap()
            .stdout;
        assert_prints(
            &output_of(program().args(["get", "Note/by", "-"]).write_stdin(archive)),
            "me\n",
        );
    }
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn all_functions_of_arango_have_the_same_user_and_the_same_numbers() {
    let server = MockServer::start(|_| json(200, r#"{"count": 2.0}"#));
    let script =
        "for body in [arango::get(`/x`), arango::response(`GET`, `/x`).parsed_body, arango::request(`GET`, `/x`, ())] {
        print(body.count);
    }";
    assert_prints(&agencysh(&["--endpoint", &server.url, "eval", script]), "2\n2\n2\n");

    let requests = server.requests();
    let users: Vec<_> = requests.iter().map(|request| request.header("authorization")).collect();
    assert_eq!(users, [Some("Basic cm9vdDo="); 3]);
}

#[test]
fn without_discovery_or_network_only_the_given_servers_are_used() {
    let cluster = embedded(1, 1, 1);
    let agent = cluster.find("agent1").unwrap().url;
    // The cluster knows the coordinator under another name.
    let coordinator = cluster.frontend().unwrap().url.replace("127.0.0.1", "localhost");
    let write = "cluster::current().agency().set(`x`, 1)";

    for (endpoints, script, needs_discovery) in [
        (vec![&coordinator], write, true),
        (vec![&coordinator, &agent], write, false),
        (vec![&agent], "db::collections()", true),
        (vec![&agent, &coordinator], "db::collections()", false),
    ] {
        for restriction in [None, Some("--no-discovery"), Some("--no-net")] {
            let mut arguments: Vec<_> = endpoints.iter().flat_map(|url| ["--endpoint", url]).collect();
            arguments.extend(restriction);
            arguments.extend(["eval", script]);
            let result = agencysh(&arguments);
            let is_refused = needs_discovery && restriction.is_some();
            assert_eq!(result.code != Some(0), is_refused, "{arguments:?}: {result:?}");
        }
    }
}

#[test]
fn the_tree_names_the_servers_while_an_agent_holds_up_the_health_report() {
    let cluster = embedded(3, 2, 1);
    let leader = cluster.agency().unwrap().leader().unwrap().id;
    let agents = cluster.agency().unwrap().agents().unwrap();
    let hanging = agents.into_iter().find(|agent| agent.id != leader).unwrap().id;
    cluster.suspend(&hanging).unwrap();

    let coordinator = MockServer::start(move |request| {
        if request.target.ends_with("/cluster/health") {
            return json(504, "{}");
        }
        let timeout = std::time::Duration::from_secs(60);
        let response = cluster
            .request("coordinator1", "GET", &request.target, None, timeout)
            .unwrap();
        json(response.status, &String::from_utf8_lossy(&response.body))
    });

    let script = "
        assert::equal(cluster::current().servers().len(), 6);
        assert(cluster::current().leader() == agency::current().leader());
        cluster::current().agency().set(`x`, 1);
        print(agency::current().health().agents.filter(|agent| !agent.reachable)[0].id)";
    let result = agencysh(&["--endpoint", &coordinator.url, "eval", script]);
    assert_eq!(result.stdout.trim(), hanging, "{result:?}");
    assert_contains(
        &agencysh(&["--endpoint", &coordinator.url, "status"]).stdout,
        &hanging[..13],
    );
}
