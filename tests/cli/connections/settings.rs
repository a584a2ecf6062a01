//! Each connection setting has the same effect and the same rules, in whichever way it is given.

use std::collections::BTreeSet;
use std::time::Duration;

use agencysh::unstable::{ConnectionSettings, attach_arguments};
use agencysh::{Host, HostBuilder, HostError, Permissions, RunningServers};
use agencysh_test_support::tls::start_tls_with;
use serde_json::{Value, json};

use crate::server::{MockServer, closed_port, redirect, respond};
use crate::support::{Folder, agencysh, assert_contains};

const READ: &str = "agency::current().get(`x`)";

/// Reads a key at an endpoint, and returns the error. `None` means that these settings cannot be written in this way.
type Way = fn(&str, &Value) -> Option<String>;

const WAYS: [(&str, Way); 6] = [
    ("command line", on_command_line),
    ("agency::connect", |url, settings| {
        let options = with_member(settings, "endpoints", url);
        Some(error_of(
            Ok(Host::builder()),
            &call("agency::connect", &options, ".get(`x`)"),
        ))
    }),
    ("cluster::adopt", |url, settings| {
        let source = with_member(settings, "agents", url);
        Some(error_of(
            Ok(Host::builder()),
            &call("cluster::adopt", &source, ".agency().get(`x`)"),
        ))
    }),
    ("JSON, as for C and Python's Shell", |url, settings| {
        Some(error_of(
            HostBuilder::from_json(&with_member(settings, "endpoints", url)),
            READ,
        ))
    }),
    ("Python's attach", |url, settings| {
        let arguments = attach_arguments(&with_member(settings, "agents", url));
        Some(error_of(
            arguments.map(|(_, servers)| Host::builder().target(servers)),
            READ,
        ))
    }),
    ("RunningServers", |url, settings| {
        let servers = running_servers(url, settings)?;
        Some(error_of(servers.map(|servers| Host::builder().target(servers)), READ))
    }),
];

fn with_member(settings: &Value, name: &str, url: &str) -> Value {
    let mut settings = settings.clone();
    settings[name] = json!([url]);
    settings
}

fn call(function: &str, argument: &Value, rest: &str) -> String {
    format!("{function}(json::parse(`{argument}`)){rest}")
}

fn error_of(builder: Result<HostBuilder, HostError>, code: &str) -> String {
    let result = builder.and_then(|builder| builder.permissions(Permissions::all()).build()?.eval(code));
    result.unwrap_err().to_json().to_string()
}

fn on_command_line(url: &str, settings: &Value) -> Option<String> {
    let mut options = vec![format!("--endpoint={url}")];
    for (name, value) in settings.as_object().unwrap() {
        let text = value.as_str().map_or(value.to_string(), str::to_owned);
        options.push(match name.as_str() {
            "jwt_secret" => return None,
            "password" => format!("--server.password={text}"),
            "insecure" => "--insecure".to_owned(),
            "discovery" => "--no-discovery".to_owned(),
            _ => format!("--{}={text}", name.replace('_', "-")),
        });
    }
    let options = Vec::from_iter(options.iter().map(String::as_str));
    Some(agencysh(&[&options[..], &["eval", READ]].concat()).stderr)
}

fn running_servers(url: &str, settings: &Value) -> Option<Result<RunningServers, HostError>> {
    let text = |name: &str| settings[name].as_str().unwrap_or_default();
    let seconds = |name: &str| Duration::from_secs_f64(settings[name].as_f64().unwrap());
    let servers = RunningServers::new([url]).unwrap();

    let names = Vec::from_iter(settings.as_object().unwrap().keys().map(String::as_str));
    Some(match names[..] {
        [] => Ok(servers),
        ["jwt_secret"] => servers.jwt_secret(text("jwt_secret")),
        ["jwt_secret_file"] => servers.jwt_secret_file(text("jwt_secret_file")),
        ["jwt_token"] => Ok(servers.jwt_token(text("jwt_token"))),
        ["username", "password"] => Ok(servers.user(text("username"), text("password"))),
        ["ca_file"] => Ok(servers.ca_file(text("ca_file"))),
        ["client_cert", "client_key"] => Ok(servers.client_cert(text("client_cert"), text("client_key"))),
        ["insecure"] => Ok(servers.insecure(true)),
        ["proxy"] => servers.proxy(text("proxy")),
        ["connect_to"] => servers.connect_to(text("connect_to")),
        ["timeout"] => Ok(servers.timeout(seconds("timeout"))),
        ["connect_timeout"] => Ok(servers.connect_timeout(seconds("connect_timeout"))),
        ["discovery"] => Ok(servers.discovery(false)),
        // Its methods replace credentials, and so cannot contradict each other.
        _ => return None,
    })
}

#[test]
fn all_ways_have_all_settings_with_the_same_rules() {
    const ANONYMOUS: &str = "no token or secret was given";
    let refuse = |_: &_| respond(401, &[("Connection", "close")], "{}");
    let plain = MockServer::start(refuse).url;
    let certified = rcgen::generate_simple_self_signed(vec!["127.0.0.1".to_owned()]).unwrap();
    let secure = start_tls_with(&certified.cert.pem(), &certified.signing_key.serialize_pem(), refuse);
    let leader = format!("{plain}/_api/agency/read");
    let follower = MockServer::start(move |_| redirect(307, &leader)).url;
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = format!("http://{}", silent.local_addr().unwrap());
    let closed = closed_port();
    let unknown = "http://agent.invalid:1".to_owned();

    let folder = Folder::new();
    let secret = folder.file("secret", "a-long-secret");
    let ca = folder.file("ca.pem", certified.cert.pem());
    let no_key = folder.file("no_key.pem", "");
    let mapping = plain.replace("http://", "agent.invalid:1:");

    let rows = [
        (&plain, json!({}), ANONYMOUS),
        (
            &plain,
            json!({"jwt_secret": "a-long-secret"}),
            "the JWT secret is wrong",
        ),
        (&plain, json!({"jwt_secret": ""}), "secret is empty"),
        (&plain, json!({"jwt_secret_file": secret}), "the JWT secret is wrong"),
        (&plain, json!({"jwt_secret_file": "/no/such"}), "/no/such"),
        (&plain, json!({"jwt_token": "a.b.c"}), "the token is malformed"),
        (&plain, json!({"jwt_token": ""}), ANONYMOUS),
        (&plain, json!({"username": "ann", "password": "x"}), "wrong user name"),
        (&plain, json!({"jwt_token": "a.b.c", "password": "x"}), "password needs"),
        (
            &plain,
            json!({"jwt_token": "a.b.c", "username": "ann"}),
            "cannot be used with",
        ),
        (
            &plain,
            json!({"jwt_token": "a.b.c", "jwt_secret": "x"}),
            "cannot be used with",
        ),
        (
            &plain,
            json!({"jwt_secret_file": secret, "username": "ann"}),
            "cannot be used with",
        ),
        (&secure, json!({}), "SSL: "),
        (&secure, json!({"insecure": true}), ANONYMOUS),
        (&secure, json!({"ca_file": ca}), ANONYMOUS),
        (&secure, json!({"ca_file": "/no/such"}), "cannot use the CA file"),
        (&secure, json!({"client_cert": ca, "client_key": no_key}), "no_key.pem"),
        (&unknown, json!({"connect_to": mapping}), ANONYMOUS),
        (&unknown, json!({"connect_to": "nonsense"}), "HOST:PORT:TO_HOST:TO_PORT"),
        (&unknown, json!({"proxy": plain}), "the proxy"),
        (&unknown, json!({"proxy": "ftp://h:1"}), "socks5://"),
        (&silent, json!({"timeout": 0.25}), "timeout after"),
        (&plain, json!({"timeout": 0}), "seconds above 0"),
        (&closed, json!({"connect_timeout": 0.1}), "no agent can be reached"),
        (&plain, json!({"connect_timeout": 0}), "seconds above 0"),
        (&follower, json!({"discovery": false}), "which is not one of"),
    ];

    let mut covered = BTreeSet::new();
    for (url, settings, expected) in &rows {
        covered.extend(settings.as_object().unwrap().keys().map(String::as_str));
        for (name, way) in WAYS {
            if let Some(error) = way(url, settings) {
                assert!(error.contains(expected), "{name} with {settings}: {error}");
            }
        }
    }
    assert_eq!(covered, ConnectionSettings::NAMES.into());
}

#[test]
fn the_route_of_a_script_gets_no_credentials_of_the_target_and_evades_no_restriction() {
    let stranger = MockServer::start(|_| respond(401, &[], "{}"));
    let mapping = stranger.url.replace("http://", "agent.invalid:1:");
    let target = ["--endpoint=agent.invalid:1", "--jwt-token=a.b.c"];

    for code in [
        format!("agency::connect(#{{ endpoints: `agent.invalid:1`, connect_to: `{mapping}` }}).get(`x`)"),
        format!("cluster::adopt(#{{ agents: [`agent.invalid:1`], connect_to: `{mapping}` }}).agency().get(`x`)"),
    ] {
        let restricted = agencysh(&[&target[..], &["--net=agent.invalid", "eval", &code]].concat());
        assert_contains(&restricted.stderr, "permission.network");
        let allowed = agencysh(&[&target[..], &["eval", &code]].concat());
        assert_contains(&allowed.stderr, "no token or secret was given");
    }
    let requests = stranger.requests();
    assert!(requests.iter().all(|request| request.header("authorization").is_none()));
}
