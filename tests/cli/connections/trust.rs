//! Which servers are trusted, and which of them get credentials, for every way to send a request.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use agencysh_test_support::tls::{self_signed, start_tls, start_tls_asking_for, start_tls_with};

use crate::running_cluster::RunningCluster;
use crate::server::{MockServer, json, redirect};
use crate::support::{Folder, agencysh, assert_contains, assert_exit, output_of, program};

/// Expressions that send a request to `url`, which is also the target of the run.
const TO_THE_TARGET: &[&str] = &[
    "agency::current().get(`x`)",
    "arango::version()",
    "cluster::current().servers()",
];

/// Expressions that send a request to `url` with the trust settings of the run.
const WITH_SETTINGS_OF_RUN: &[&str] = &[
    "http::get(url)",
    "http::download(url, `downloaded`)",
    "agency::connect(#{ endpoints: url }).get(`x`)",
    "arango::reconnect(url)",
    "cluster::adopt(#{ agents: [url] }).find(`agent1`).request(`GET`, `/`)",
    "cluster::adopt(snapshot).agency().get(`x`)",
];

/// The same for arangosh's API.
const OF_ARANGOSH: &[&str] = &[
    "internal::download(url)",
    "request::get(url)",
    "connection::reconnect(url)",
];

/// Expressions that send a request to `url`, and trust the file `ca`.
const WITH_OWN_CA: &[&str] = &[
    "http::get(url, #{ ca_file: ca })",
    "agency::connect(#{ endpoints: url, ca_file: ca }).get(`x`)",
    "arango::reconnect(url, #{ ca_file: ca })",
    "cluster::adopt(#{ agents: [url], ca_file: ca }).agency().get(`x`)",
];

fn recorded(name: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/recordings/certificates");
    std::fs::read_to_string(folder.join(name)).unwrap()
}

/// Joins the certificates with these names, which are separated by commas.
fn bundle(names: &str) -> String {
    names.split(',').map(|name| recorded(&format!("{name}.pem"))).collect()
}

/// A TLS server that counts its requests, and a CA file for its clients.
struct Setup {
    folder: Folder,
    url: String,
    ca: String,
    requests: Arc<AtomicUsize>,
}

impl Setup {
    fn new(chain: &str, trusted: &str) -> Self {
        let requests = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&requests);
        let url = start_tls_with(&bundle(chain), &recorded("server.key"), move |_| {
            counter.fetch_add(1, Ordering::SeqCst);
            crate::server::respond(401, &[("Connection", "close")], "{}")
        });

        let folder = Folder::new();
        let ca = folder.file("ca.pem", bundle(trusted));
        Self {
            folder,
            url: url.replace("127.0.0.1", "localhost"),
            ca,
            requests,
        }
    }

    /// Returns whether a request has arrived since the last call.
    fn was_reached(&self) -> bool {
        self.requests.swap(0, Ordering::SeqCst) > 0
    }

    /// Checks for each expression whether its request arrives.
    fn assert_reach(&self, options: &[&str], expressions: &[&str], expected: bool, row: &str) {
        let requests = Arc::clone(&self.requests);
        let witness = MockServer::start(move |_| json(200, &(requests.swap(0, Ordering::SeqCst) > 0).to_string()));

        let mut script = String::from(
            r#"let url = env::args()[0];
            let ca = env::args()[1];
            let agent = #{ name: "agent1", instanceRole: "agent", url: url, endpoint: url, upAndRunning: true };
            let snapshot = #{ instanceCount: 1, arangods: [agent] };"#,
        );
        // Loading these modules takes longer than the requests.
        if expressions.iter().any(|expression| OF_ARANGOSH.contains(expression)) {
            script += r#"import "arangosh/internal" as internal;
                import "arangosh/request" as request;
                import "arangosh/arango" as connection;"#;
        }
        for expression in expressions {
            script += &format!(
                "try {{ {expression}; }} catch {{}} print(http::get(`{}`).body);\n",
                witness.url
            );
        }

        let command = ["eval", &script, &self.url, &self.ca];
        let result = output_of(program().current_dir(self.folder.path()).args(options).args(command));
        assert_eq!(result.stdout.lines().count(), expressions.len(), "{}", result.stderr);
        for (expression, arrived) in expressions.iter().zip(result.stdout.lines()) {
            assert_eq!(arrived, expected.to_string(), "{row}: {options:?} {expression}");
        }
    }
}

#[test]
fn no_way_to_send_a_request_accepts_a_certificate_that_curl_refuses() {
    for row in recorded("table.tsv").lines().skip(1) {
        let [chain, trusted, curl, reason] = row.split('\t').collect::<Vec<_>>().try_into().unwrap();
        let is_accepted = curl == "accepts" && reason == "-";
        let setup = Setup::new(chain, trusted);

        let target = ["--endpoint", &setup.url, "--ca-file", &setup.ca];
        setup.assert_reach(
            &target,
            &[TO_THE_TARGET, WITH_SETTINGS_OF_RUN, OF_ARANGOSH].concat(),
            is_accepted,
            row,
        );
        setup.assert_reach(&["--endpoint=none", "--insecure"], WITH_OWN_CA, is_accepted, row);
        let over_http2 = [
            "--endpoint",
            &setup.url.replace("https:", "h2s:"),
            "--ca-file",
            &setup.ca,
        ];
        setup.assert_reach(&over_http2, &["arango::version()"], is_accepted, row);

        for command in [&["get", "Plan"][..], &["status"], &["dump"]] {
            let result = output_of(program().current_dir(setup.folder.path()).args(target).args(command));
            assert_eq!(
                setup.was_reached(),
                is_accepted,
                "{row}: {command:?}: {}",
                result.stderr
            );
            if !is_accepted && command[0] == "get" {
                assert!(result.stderr.contains(reason), "{row}: {}", result.stderr);
            }
        }
    }
}

#[test]
fn any_certificate_is_accepted_only_if_the_run_or_the_call_says_so() {
    let setup = Setup::new("server", "other-root");
    setup.assert_reach(&["--endpoint=none"], WITH_SETTINGS_OF_RUN, false, "no CA");
    setup.assert_reach(&["--endpoint=none"], OF_ARANGOSH, false, "no CA");
    setup.assert_reach(&["--endpoint", &setup.url], OF_ARANGOSH, false, "the target");
    setup.assert_reach(
        &["--endpoint", &setup.url, "--insecure"],
        OF_ARANGOSH,
        true,
        "the target",
    );
    setup.assert_reach(
        &["--endpoint=127.0.0.1:1", "--insecure"],
        OF_ARANGOSH,
        false,
        "another target",
    );
    setup.assert_reach(
        &["--endpoint=none", "--ca-file", &setup.ca],
        OF_ARANGOSH,
        false,
        "another CA",
    );
    setup.assert_reach(
        &["--endpoint=none", "--insecure"],
        WITH_SETTINGS_OF_RUN,
        true,
        "insecure",
    );

    let unverified = [
        "http::get(url, #{ insecure: true })",
        r#"{ import "arangosh/request" as request; request::get(url, #{ verifyCertificates: false }) }"#,
        "agency::connect(#{ endpoints: url, insecure: true }).get(`x`)",
    ];
    setup.assert_reach(&["--endpoint=none"], &unverified, true, "insecure call");
    let refused = agencysh(&["eval", &format!("http::get(`{}`)", setup.url)]);
    assert_eq!(refused.code, Some(4));

    let root = setup.folder.file("root.pem", bundle("root"));
    for options in [&["--ca-file", &root][..], &["--ca-file", &setup.ca, "--insecure"]] {
        setup.assert_reach(options, &["arango::reconnect(url)"], true, "no target");
    }
}

#[test]
fn a_program_named_arangosh_verifies_only_with_a_ca() {
    let setup = Setup::new("server", "other-root");
    let link = setup.folder.install_program("bin/arangosh");

    for (options, expected) in [(&[][..], true), (&["--ca-file", &setup.ca][..], false)] {
        let mut command = std::process::Command::new(&link);
        command
            .env("HOME", setup.folder.path())
            .args(["--server.endpoint", &setup.url])
            .args(options);
        command
            .args(["--javascript.execute-string", "db._version()"])
            .output()
            .unwrap();
        assert_eq!(setup.was_reached(), expected, "{options:?}");
    }
}

#[test]
fn a_program_named_arangosh_verifies_all_but_its_target_and_loopback() {
    let setup = Setup::new("server", "other-root");
    let link = setup.folder.install_program("bin/arangosh");
    let local = &setup.url;
    let remote = &local.replace("localhost", "db.test");
    let port = local.rsplit(':').next().unwrap();
    let location = remote.clone();
    let redirecting = start_tls(move |_| redirect(307, &location));

    let get = |url: &str| format!("require('@arangodb/request').get('{url}')");
    let verified = format!("require('internal').download('{local}', '', {{ verifyCertificates: true }})");
    let reconnect = |url: &str| format!("arango.reconnect('{url}', '_system', 'root', '')");
    for (target, code, expected) in [
        ("none", get(local), true),
        ("none", reconnect(local), true),
        ("none", verified, false),
        ("none", get(remote), false),
        ("none", reconnect(remote), false),
        ("none", get(&redirecting), false),
        (&redirecting, get(&redirecting), false),
        (remote, get(remote), true),
        (remote, reconnect(remote), true),
    ] {
        let mut command = assert_cmd::Command::new(&link);
        command
            .env("HOME", setup.folder.path())
            .args(["--server.endpoint", target])
            .arg(format!("--connect-to=db.test:{port}:127.0.0.1:{port}"))
            .args(["--javascript.execute-string", &code]);
        let result = output_of(&mut command);
        assert_eq!(setup.was_reached(), expected, "{target}: {code}: {}", result.stdout);
    }
}

#[test]
fn the_target_is_asked_for_its_servers_before_one_is_refused_as_untrusted() {
    let cluster = RunningCluster::start(&["--agents", "3", "--tls"]);
    let urls: Vec<_> = cluster.agents().iter().map(|agent| agent["url"].clone()).collect();

    let code = format!("print(http::get({} + `/_api/version`).code)", urls[1]);
    let result = agencysh(&["--endpoint", urls[0].as_str().unwrap(), "--insecure", "eval", &code]);
    assert_eq!(result.stdout, "200\n", "{}", result.stderr);
}

#[test]
fn an_agency_client_follows_a_redirect_with_credentials_only_to_a_host_of_the_pool() {
    for (is_in_pool, options, is_followed) in [
        (false, &["--jwt-token=t"][..], false),
        (true, &["--jwt-token=t"], true),
        (false, &[], true),
    ] {
        let other = MockServer::start(|_| json(401, "{}"));
        let location = other.url.replace("127.0.0.1", "localhost");
        let config = serde_json::json!({"configuration": {"pool": {"A": location}}}).to_string();
        let gateway = MockServer::start(move |request| match &*request.target {
            "/_api/agency/config" if is_in_pool => json(200, &config),
            path => redirect(307, &format!("{location}{path}")),
        });

        let result = agencysh(&[&["get", "Plan", "--endpoint", &gateway.url], options].concat());
        assert_eq!(!other.requests().is_empty(), is_followed, "{}", result.stderr);
    }
}

#[test]
fn verify_depth_limits_the_intermediate_authorities() {
    let setup = Setup::new("below-second,second,intermediate", "root");
    for (depth, expected) in [(1, false), (2, true)] {
        let call = format!("http::get(url, #{{ ca_file: ca, verify_depth: {depth} }})");
        setup.assert_reach(&["--endpoint=none"], &[&call], expected, "two intermediates");
    }
}

#[test]
fn the_command_line_outranks_the_environment() {
    let setup = Setup::new("server", "other-root");
    let arguments = ["get", "Plan", "--endpoint", &setup.url, "--ca-file", &setup.ca];
    let result = output_of(program().env("AGENCYSH_INSECURE", "true").args(arguments));
    assert_contains(&result.stderr, "not signed by a trusted authority");

    for variable in ["AGENCYSH_USERNAME", "AGENCYSH_JWT_SECRET_FILE", "AGENCYSH_JWT_TOKEN"] {
        let server = MockServer::start(|_| json(401, "{}"));
        let arguments = ["get", "Plan", "--endpoint", &server.url, "--jwt-token", "given"];
        output_of(program().env(variable, "exported").args(arguments));
        assert_eq!(
            server.requests()[0].header("authorization"),
            Some("bearer given"),
            "{variable}"
        );
    }
}

#[test]
fn credentials_reach_only_the_servers_that_they_are_meant_for() {
    // Each server redirects to the URL in its query, and otherwise responds with the credentials that it got.
    let servers = [(); 3].map(|()| {
        MockServer::start(|request| match request.target.split_once('?') {
            Some((_, location)) => redirect(307, location),
            None => json(200, request.header("authorization").unwrap_or("none")),
        })
    });
    let [first, second, neighbour] = servers.each_ref().map(|server| server.url.as_str());
    let [second, stranger] = [second, neighbour].map(|url| url.replace("127.0.0.1", "localhost"));

    let as_arangosh = "jwt_token: `own`, arangosh_defaults: true";
    for (url, options, expected) in [
        (first.to_owned(), "", "bearer target"),
        (first.to_owned(), "jwt_token: ``", "none"),
        (first.to_owned(), "headers: #{ Authorization: `own` }", "own"),
        (first.to_owned(), "arangosh_defaults: true", "none"),
        (neighbour.to_owned(), "", "none"),
        (format!("{first}/?{second}"), "", "bearer target"),
        (format!("{first}/?{neighbour}"), "", "none"),
        (format!("{neighbour}/?{first}"), "", "none"),
        (format!("{first}/?{neighbour}"), "jwt_token: `own`", "bearer own"),
        (format!("{first}/?{second}"), "jwt_token: `own`", "bearer own"),
        (format!("{first}/?{stranger}"), "jwt_token: `own`", "none"),
        (format!("{first}/?{stranger}/?{first}"), "jwt_token: `own`", "none"),
        (format!("{first}/?{neighbour}"), as_arangosh, "bearer own"),
        (format!("{first}/?{second}"), as_arangosh, "bearer own"),
        (format!("{first}/?{stranger}"), as_arangosh, "none"),
        (
            format!("{first}/?{stranger}").replacen("//", "//ann:pw@", 1),
            "arangosh_defaults: true",
            "none",
        ),
    ] {
        let code = format!("print(http::get(`{url}`, #{{ {options} }}).body)");
        let result = agencysh(&[
            "--endpoint",
            first,
            "--endpoint",
            &second,
            "--jwt-token=target",
            "eval",
            &code,
        ]);
        assert_eq!(result.stdout.trim(), expected, "{code}: {}", result.stderr);
    }
}

#[test]
fn a_client_certificate_follows_no_redirect_to_another_host() {
    let folder = Folder::new();
    let (certificate, key) = self_signed();
    let file = folder.file("client.pem", format!("{certificate}{key}"));
    let [first, neighbour] = [(); 2].map(|()| {
        start_tls_asking_for(&certificate, |request, is_presented| {
            match request.target.split_once('?') {
                Some((_, location)) => redirect(307, location),
                None => json(200, &is_presented.to_string()),
            }
        })
    });
    let stranger = neighbour.replace("127.0.0.1", "localhost");

    for (target, url, expected) in [
        (&*first, first.clone(), true),
        (&*first, neighbour.clone(), false),
        (&*first, format!("{first}/?{neighbour}"), false),
        (&*first, format!("{first}/?{stranger}"), false),
        (&*first, format!("{stranger}/?{first}"), false),
        ("none", format!("{first}/?{neighbour}"), true),
        ("none", format!("{first}/?{stranger}"), false),
    ] {
        for as_arangosh in [false, true] {
            let code =
                format!("print(http::get(`{url}`, #{{ insecure: true, arangosh_defaults: {as_arangosh} }}).body)");
            let result = agencysh(&["--endpoint", target, "--client-cert", &file, "eval", &code]);
            assert_eq!(
                result.stdout.trim(),
                expected.to_string(),
                "{target}: {code}: {}",
                result.stderr
            );
        }
    }
}

#[test]
fn the_credentials_of_the_target_stay_below_its_path_prefix() {
    let proxy = MockServer::start(|_| json(200, "{}"));
    let endpoint = format!("{}/graphs", proxy.url);

    for (path, is_below) in [
        ("/_api/document/a%2Fb..c", true),
        ("/../../../other", false),
        ("/..%2f..%2f..%2fother", false),
        ("/%2e%2e%5Cother", false),
        ("/..;/other", false),
    ] {
        for call in ["http::get", "arango::get"] {
            let before = proxy.requests().len();
            let code = format!("{call}(`{path}`)");
            agencysh(&["--endpoint", &endpoint, "--jwt-token=t", "eval", &code]);

            let has_token = proxy.requests()[before..]
                .iter()
                .any(|request| request.header("authorization").is_some());
            assert_eq!(has_token, is_below, "{code}");
        }
    }
}

#[test]
fn every_client_of_a_topology_has_the_secret_of_the_command_line() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret");
    let cluster = RunningCluster::start(&["--agents", "1", "--tls", "--jwt-secret-file", &secret]);
    let text = std::fs::read_to_string(cluster.file()).unwrap();
    let topology = folder.file("topology.json", text.replace(&secret, "/no/such/secret"));

    let code = r#"
        let path = "/_api/agency/config";
        for cluster in [cluster::current(), cluster::adopt(cluster::current().snapshot())] {
            print(cluster.find("agent1").request("GET", path).code);
        }
        let url = cluster::current().find("agent1").url;
        print(http::get(url + path).code);
        print(agency::connect(#{ endpoints: url }).request("GET", path).code);"#;
    let result = agencysh(&["--topology", &topology, "--jwt-secret-file", &secret, "eval", code]);
    assert_eq!(result.stdout, "200\n".repeat(4), "{}", result.stderr);
}

#[test]
fn the_ca_of_the_command_line_outranks_that_of_a_topology() {
    let setup = Setup::new("server", "root");
    let other = setup.folder.file("other.pem", "no certificate");
    let agent = serde_json::json!({
        "name": "agent1", "id": "A", "role": "agent", "pid": 0, "url": setup.url, "endpoint": setup.url,
        "data": "", "log": "",
    });
    let description = serde_json::json!({"agents": [agent], "ca_file": other});
    let topology = setup.folder.file("topology.json", description.to_string());

    let agent = "#{ name: `agent1`, instanceRole: `agent`, url: url, endpoint: url, upAndRunning: true }";
    let snapshot = format!("#{{ instanceCount: 1, caFile: `{other}`, arangods: [{agent}] }}");
    let another_target = MockServer::start(|_| json(401, "{}"));

    for source in [format!("`{topology}`"), snapshot] {
        let code = format!("let url = `{}`; cluster::adopt({source}).agency().get(`x`)", setup.url);
        for target in [&*setup.url, "none", &another_target.url] {
            let result = agencysh(&["--endpoint", target, "--ca-file", &setup.ca, "eval", &code]);
            // The server refuses the request, but only after the handshake.
            assert_contains(&result.stderr, "agency.unauthorized");
        }
    }
}

#[test]
fn a_reconnect_has_the_credentials_of_the_target_and_no_others() {
    let [target, stranger] = [(); 2].map(|()| MockServer::start(|_| json(200, r#"{"server": "arango"}"#)));
    let code = format!(
        "arango::reconnect(`{}`); arango::reconnect(`{}`)",
        target.url, stranger.url
    );
    agencysh(&["--endpoint", &target.url, "--jwt-token=t", "eval", &code]);

    assert_eq!(target.requests()[0].header("authorization"), Some("bearer t"));
    let first = &stranger.requests()[0];
    assert!(first.target.contains("/_api/version"));
    assert_eq!(
        first.header("authorization"),
        Some("Basic cm9vdDo="),
        "the default user"
    );
}

#[test]
fn a_target_beside_a_dump_is_refused() {
    let folder = Folder::new();
    let dump = folder.file("dump.json", r#"[{"arango": {"Plan": {"Version": 1}}}]"#);
    for command in ["status", "get Plan --dump", "ui --html /dev/null"] {
        let line = format!("--endpoint 127.0.0.1:1 {command} {dump}");
        let result = agencysh(&line.split(' ').collect::<Vec<_>>());
        assert_exit(&result, 2, "--endpoint");
    }
}

#[test]
fn a_reconnect_does_not_carry_credentials_from_verified_tls_to_plain_http() {
    let setup = Setup::new("server", "root");
    let plain = MockServer::start(|_| json(200, "{}"));
    let code = format!("arango::reconnect(`{}`, #{{ keep_credentials: true }})", plain.url);

    let result = agencysh(&[
        "--endpoint",
        &setup.url,
        "--ca-file",
        &setup.ca,
        "--jwt-token=t",
        "eval",
        &code,
    ]);
    assert_contains(&result.stderr, "not sent without TLS");
    assert!(plain.requests().is_empty());
}

#[test]
fn each_reconnect_logs_in() {
    let logins = AtomicUsize::new(0);
    let server = MockServer::start(move |request| {
        let is_refused = request.target == "/_open/auth" && logins.fetch_add(1, Ordering::SeqCst) > 0;
        if is_refused {
            json(401, "{}")
        } else {
            json(200, r#"{"jwt": "a.b.c"}"#)
        }
    });

    let code = "for i in 0..2 { print(arango::reconnect(env::args()[0], #{ username: `ann`, password: `old` })); }";
    let result = agencysh(&["--endpoint=none", "eval", code, &server.url]);
    assert_eq!(result.stdout, "true\n");
    assert_contains(&result.stderr, "arango.refused");
}

#[test]
fn the_paths_in_a_snapshot_obey_the_file_system_root() {
    let folder = Folder::new();
    for member in ["arangods[0].logFile", "rootDir", "caFile"] {
        let code = format!(
            "let snapshot = cluster::launch(#{{ backend: `embedded`, agents: 1 }}).snapshot();
             snapshot.{member} = `/etc/passwd`; cluster::adopt(snapshot)"
        );
        let result = agencysh(&[
            "--embedded=1",
            "--fs-root",
            folder.path().to_str().unwrap(),
            "eval",
            &code,
        ]);
        assert_contains(&result.stderr, "permission.files");
    }
}

#[test]
fn a_reconnect_of_arangosh_shows_the_credentials_to_no_other_host() {
    let server = MockServer::start(|_| json(200, r#"{"server": "arango", "version": "3.12.0"}"#));
    let address = server.url.trim_start_matches("http://");
    let mappings = format!("--connect-to=one.example:1:{address},one.example:2:{address},two.example:1:{address}");

    let back = "shell::reconnect(`tcp://one.example:1`)";
    for (host, has_token) in [("one.example:2", true), ("two.example:1", false)] {
        let code = format!("import `arangosh/arango` as shell; shell::reconnect(`tcp://{host}`); {back}");
        let result = agencysh(&["--endpoint=one.example:1", "--jwt-token=t", &mappings, "eval", &code]);
        assert_eq!(result.code, Some(0), "{result:?}");

        let mut requests = server.requests();
        assert_eq!(requests.last().unwrap().header("authorization"), Some("bearer t"));
        requests.retain(|request| request.header("host") == Some(host));
        assert!(!requests.is_empty());
        for request in requests {
            assert_eq!(request.header("authorization") == Some("bearer t"), has_token);
        }
    }
}
