//! TLS: key files of agents, CA files of clients, and error messages.

use std::process::Command;

use nix::sys::signal::{Signal, kill};
use serde_json::Value;

use crate::repl::Repl;
use crate::running_cluster::RunningCluster;
use crate::support::{
    Background, Folder, ProgramOutput, agencysh, assert_contains, assert_exit, assert_prints, output_of, pid_of,
    program,
};
use crate::wait::wait_until;

/// A self-signed certificate for this machine and its key, as PEM.
fn self_signed() -> (String, String) {
    let names = vec!["127.0.0.1".to_owned(), "localhost".to_owned()];
    let certified = rcgen::generate_simple_self_signed(names).unwrap();
    (certified.cert.pem(), certified.signing_key.serialize_pem())
}

#[test]
fn arangod_reports_an_invalid_key_file() {
    let folder = Folder::new();
    let (certificate, key) = self_signed();
    let no_key = folder.file("no-key.pem", &certificate);
    let no_certificate = folder.file("no-certificate.pem", &key);
    let mismatch = folder.file("mismatch.pem", self_signed().0 + key.as_str());

    for (file, part) in [
        ("/no/such.pem", "No such file"),
        (no_key.as_str(), "no private key"),
        (no_certificate.as_str(), "no certificate"),
        (mismatch.as_str(), "belongs to the private key"),
    ] {
        let endpoint = ["arangod", "--agency.activate", "--server.endpoint", "ssl://127.0.0.1:0"];
        let result = agencysh(&[&endpoint[..], &["--ssl.keyfile", file]].concat());
        assert_eq!(result.code, Some(2), "{file}: {}", result.stderr);
        for expected in ["--ssl.keyfile", file, part] {
            assert!(result.stderr.contains(expected), "{expected}: {}", result.stderr);
        }
    }

    let args = ["arangod", "--agency.activate", "--server.endpoint", "ssl://127.0.0.1:0"];
    let result = agencysh(&args);
    assert_exit(&result, 2, "needs --ssl.keyfile");
}

#[test]
fn arangod_warns_if_the_advertised_endpoint_differs_in_tls() {
    let folder = Folder::new();
    let (certificate, key) = self_signed();
    let key_file = folder.file("server.pem", certificate + key.as_str());
    let log = folder.path().join("log");

    let agent = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["arangod", "--agency.activate", "--server.authentication", "false"])
        .args(["--server.endpoint", "ssl://127.0.0.1:0", "--ssl.keyfile", &key_file])
        .args(["--agency.my-address", "tcp://127.0.0.1:1", "--ssl.protocol", "5"])
        .arg("--log.file")
        .arg(&log)
        .spawn();
    let mut agent = Background(agent.unwrap());

    let text = || std::fs::read_to_string(&log).unwrap_or_default();
    wait_until("the agent is ready", || text().contains(" serves at https://"));
    kill(pid_of(&agent.0), Signal::SIGTERM).unwrap();
    assert!(agent.0.wait().unwrap().success());

    assert!(
        text().contains("the advertised endpoint tcp://127.0.0.1:1"),
        "{}",
        text()
    );
    assert!(
        text().contains("the emulator ignores these options: ssl.protocol"),
        "{}",
        text()
    );
}

/// A cluster with TLS.
struct Secure(RunningCluster);

impl Secure {
    /// Starts a cluster without authentication.
    fn of_one() -> Self {
        Self(RunningCluster::start(&["--agents", "1", "--tls"]))
    }

    /// Endpoint of an agent, `ssl://…`.
    fn endpoint(&self) -> String {
        self.0.agents()[0]["endpoint"].as_str().unwrap().to_owned()
    }

    fn ca_file(&self) -> String {
        self.0.data().join("ca.pem").to_string_lossy().into_owned()
    }

    /// Evaluates code against an agent, with additional options.
    fn eval(&self, options: &[&str], code: &str) -> ProgramOutput {
        agencysh(&[&["--endpoint", &self.endpoint()], options, &["eval", code]].concat())
    }
}

const READ: &str = "print(agency::current().get(\"x\"))";

#[track_caller]
fn assert_tls_error(result: &ProgramOutput, kind: &str, hint: &str) {
    assert_exit(result, 4, &format!("error[{kind}]"));
    assert_contains(&result.stderr, hint);
}

#[test]
fn the_topology_of_a_tls_cluster_is_sufficient_for_clients() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret\n");
    let cluster = RunningCluster::start(&["--tls", "--jwt-secret-file", &secret]);
    let topology: Value = serde_json::from_slice(&std::fs::read(cluster.file()).unwrap()).unwrap();
    assert_eq!(topology["ca_file"], cluster.data().join("ca.pem").to_str().unwrap());

    for agent in cluster.agents() {
        let url = agent["url"].as_str().unwrap();
        let endpoint = agent["endpoint"].as_str().unwrap();
        assert!(url.starts_with("https://127.0.0.1:"), "{url}");
        assert_eq!(endpoint, url.replace("https://", "ssl://"));
    }

    assert_eq!(cluster.eval("agency::current().set(\"x\", 41); ()"), "");
    let leader = cluster.eval("agency::current().leader().id");
    assert_eq!(cluster.control(&["kill", leader.trim()]).code, Some(0));
    assert_eq!(cluster.eval("agency::current().increment(\"x\"); ()"), "");
    assert_eq!(cluster.control(&["restart", leader.trim()]).code, Some(0));
    assert_eq!(cluster.eval(READ), "42\n");

    let status = cluster.control(&["status"]);
    assert_eq!((status.code, status.stdout.matches("https://").count()), (Some(0), 3));
    let log = std::fs::read_to_string(cluster.agents()[0]["log"].as_str().unwrap()).unwrap();
    assert!(log.contains("serves at https://"), "{log}");
}

#[test]
fn a_cluster_without_tls_has_no_ca_file() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let topology: Value = serde_json::from_slice(&std::fs::read(cluster.file()).unwrap()).unwrap();
    assert_eq!(topology.get("ca_file"), Some(&Value::Null));
    assert!(!cluster.data().join("ca.pem").exists() && !cluster.data().join("server.pem").exists());

    let url = cluster.agents()[0]["url"]
        .as_str()
        .unwrap()
        .replace("http://", "https://");
    let result = agencysh(&["--endpoint", &url, "eval", READ]);
    assert_tls_error(&result, "http.no_tls", "http:// or tcp://");
}

#[test]
fn clients_trust_the_given_ca_or_any_certificate() {
    let secure = Secure::of_one();
    let ca_file = secure.ca_file();
    let written = secure.eval(&["--ca-file", &ca_file], "agency::current().set(\"x\", 1); ()");
    assert_eq!(written.code, Some(0), "{}", written.stderr);

    let request = |variable: (&str, &str)| {
        let endpoint = secure.endpoint().replace("ssl://", "https://");
        let mut program = program();
        output_of(
            program
                .env(variable.0, variable.1)
                .args(["--endpoint", &endpoint, "eval", READ]),
        )
    };

    for result in [
        secure.eval(&["--ca-file", &ca_file], READ),
        secure.eval(&["--insecure"], READ),
        request(("AGENCYSH_CA_FILE", &ca_file)),
        request(("AGENCYSH_INSECURE", "true")),
    ] {
        assert_prints(&result, "1\n");
    }

    let mut repl = Repl::start_with(&["--endpoint", &secure.endpoint(), "--ca-file", &ca_file]);
    let shown = repl.run("agency::current().get(\"x\") + 41");
    assert!(shown.contains("42"), "{shown}");

    repl.enter("exit");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn an_untrusted_certificate_is_rejected_with_a_hint() {
    let secure = Secure::of_one();
    let endpoint = secure.endpoint();
    let result = secure.eval(&[], READ);
    for hint in ["--ca-file", "--insecure", "not signed by a trusted authority"] {
        assert_tls_error(&result, "http.tls", hint);
    }

    let mut repl = Repl::start_with(&["--endpoint", &endpoint]);
    let shown = repl.run(READ);
    assert!(shown.contains("http.tls") && shown.contains("--ca-file"), "{shown}");

    repl.leave();
}

#[test]
fn plain_http_to_a_tls_port_is_reported_immediately() {
    let secure = Secure::of_one();
    let endpoint = secure.endpoint().replace("ssl://", "http://");
    for code in [READ, "agency::current().set(\"x\", 1)"] {
        let result = agencysh(&["--endpoint", &endpoint, "eval", code]);
        assert_tls_error(&result, "http.tls_only", "https:// or ssl://");
    }

    let status = agencysh(&["--endpoint", &endpoint, "status"]);
    assert_tls_error(&status, "http.tls_only", "https:// or ssl://");
}

#[test]
fn a_ca_file_without_certificates_is_a_usage_error() {
    for file in ["/no/such.pem", "/etc/passwd"] {
        let result = agencysh(&["--endpoint", "ssl://127.0.0.1:1", "--ca-file", file, "eval", READ]);
        assert_eq!(result.code, Some(2), "{}", result.stderr);
        assert!(
            result.stderr.contains("--ca-file") && result.stderr.contains(file),
            "{}",
            result.stderr
        );
    }
}

#[test]
fn every_kind_of_script_has_the_exit_codes_of_failed_connections() {
    let folder = Folder::new();
    let secret = folder.file("secret", "s3cret");
    let secure = Secure(RunningCluster::start(&[
        "--agents",
        "1",
        "--tls",
        "--jwt-secret-file",
        &secret,
    ]));
    let endpoint = secure.endpoint();
    let javascript = folder.file("version.js", "db._version();");
    let test = folder.file("version_test.rhai", "fn test_version() { arango::version(); }");

    for (options, code) in [
        (["--endpoint", "tcp://127.0.0.1:1", "--connect-timeout=0.05"], 3),
        // The certificate is not trusted.
        (["--endpoint", &endpoint, "--jwt-token=wrong"], 4),
        // There are no credentials.
        (["--endpoint", &endpoint, "--insecure"], 4),
    ] {
        for command in [
            ["eval", r#"import "db" as db; db::create("orders")"#],
            ["run", &javascript],
            ["test", &test],
        ] {
            let result = output_of(program().current_dir(folder.path()).args(options).args(command));
            assert_eq!(result.code, Some(code), "{options:?} {command:?}: {}", result.stderr);
        }
    }
}
