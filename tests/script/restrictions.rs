//! Permissions and limits of a host.

use std::time::Duration;

use agencysh::unstable::CATALOGUE;
use agencysh::unstable::Target;
use agencysh::{Host, HostBuilder, HostError, Limits, Permission, Permissions};
use agencysh_client::ClientAuth;
use agencysh_client::http::Endpoint;
#[cfg(feature = "emulator")]
use agencysh_cluster::{BackendKind, Cluster, LaunchOptions};
#[cfg(feature = "emulator")]
use agencysh_natives::required_permissions;
use agencysh_runtime::reference::NativeDoc;

use crate::server::{MockServer, json, redirect};
use crate::stop_cause::{STOP_AFTER, assert_ends_soon};
use crate::wait::assert_eq_with_doubled_timeout;

fn host(permissions: Permissions) -> HostBuilder {
    Host::builder().permissions(permissions)
}

fn failure(builder: HostBuilder, script: &str) -> HostError {
    builder.build().unwrap().eval(script).expect_err(script)
}

fn assert_denied(builder: HostBuilder, script: &str, kind: &str) {
    assert_denied_by(&builder.build().unwrap(), script, kind);
}

fn assert_denied_by(host: &Host, script: &str, kind: &str) {
    let error = host.eval(script).expect_err(script);
    assert_eq!((error.kind(), error.error_num()), (kind, Some(11)), "{script}: {error}");
    assert!(
        error.message().contains("in the run's permissions"),
        "no remedy: {}",
        error.message()
    );
}

fn eval_json(builder: HostBuilder, script: &str) -> serde_json::Value {
    builder.build().unwrap().eval(script).unwrap().to_json().unwrap()
}

#[test]
fn the_library_grants_access_to_the_target_only() {
    for (script, kind) in [
        ("fs::exists(\"/\")", "permission.files"),
        ("http::get(\"http://127.0.0.1:1/\")", "permission.network"),
        ("net::can_connect(\"127.0.0.1:1\")", "permission.network"),
        ("net::port_free(8529)", "permission.ports"),
        ("net::find_free_port(20000, 30000)", "permission.ports"),
        ("process::run(`true`, [])", "permission.processes"),
        ("env::get(\"PATH\")", "permission.environment"),
        (
            "agency::connect(#{ endpoints: \"tcp://127.0.0.1:1\" })",
            "permission.network",
        ),
    ] {
        assert_denied(Host::builder(), script, kind);
    }
}

#[cfg(feature = "emulator")]
#[test]
fn a_read_only_run_rejects_all_writes() {
    let builder = || host(Permissions::all().read_only()).target(LaunchOptions::embedded(1, 0, 0));
    assert_eq!(eval_json(builder(), "agency::current().get(\"Plan/Version\")"), 1);
    assert_eq!(
        eval_json(
            builder(),
            "agency::current().transact([[\"/arango/Plan/Version\"]]).code"
        ),
        200,
        "a transaction that only reads is a read"
    );

    let read = "arango::post(\"/_api/agency/read\", [[\"/arango/Plan/Version\"]])[0].arango.Plan.Version";
    assert_eq!(eval_json(builder(), read), 1);

    let host = builder().build().unwrap();
    for script in [
        "agency::current().set(\"Test/x\", 1)",
        "agency::current().remove(\"Plan\")",
        "agency::current().cas(\"Test/x\", (), 1)",
        "agency::current().increment(\"Plan/Version\")",
        "agency::current().update(\"Plan/Version\", |v| v + 1)",
        "agency::current().write([[#{ \"Test/x\": 1 }]])",
        "agency::current().transact([[\"/arango\"], [#{ \"/arango/Test/x\": 1 }]])",
        "agency::current().transient([[#{ \"/arango/Test/x\": 1 }]])",
        "agency::current().unique_id()",
        "http::post(\"http://127.0.0.1:1/_api/agency/write\", \"[]\")",
        "arango::post(\"/_api/agency/write\", [])",
        "http::request(\"put\", \"http://127.0.0.1:1/_db/x/_api/agency/config\", #{ json: #{} })",
        // writes through a coordinator
        "arango::put(\"/_admin/cluster/maintenance\", \"on\")",
        "arango::delete(\"/_api/database/shop\")",
        "arango::post(\"/service/on/a/coordinator\", #{})",
        "http::delete(\"http://127.0.0.1:1/_api/collection/c\")",
        "cluster::current().find(\"agent1\").request(\"PUT\", \"/_admin/cluster/maintenance\", #{ json: \"on\" })",
        // writes disguised as reads
        "agency::current().request(\"POST\", \"/_api/agency/config\", #{ json: #{} })",
        "agency::current().request(\"POST\", \"/_api/agency/write#/_api/agency/read\", #{ json: [] })",
        "arango::get(\"/_api/agency_priv/requestVote?term=9\")",
    ] {
        assert_denied_by(&host, script, "permission.agency_writes");
    }
}

#[cfg(feature = "emulator")]
#[test]
fn without_process_control_no_request_can_stop_a_server() {
    let builder = host(Permissions::all().deny(Permission::Processes)).target(LaunchOptions::embedded(1, 0, 0));
    let host = builder.build().unwrap();
    for script in [
        "arango::delete(\"/_admin/shutdown\")",
        "http::delete(\"http://127.0.0.1:1/_admin/shutdown\")",
        "agency::current().request(\"DELETE\", \"/_admin/shutdown\")",
        "cluster::current().find(\"agent1\").request(\"DELETE\", \"/_admin/shutdown\")",
        "arango::post(\"/_admin/execute\", \"require('internal').executeExternal('sh')\")",
    ] {
        assert_denied_by(&host, script, "permission.processes");
    }
}

#[cfg(feature = "emulator")]
#[test]
fn servers_inside_the_process_are_controlled_without_a_permission() {
    let script = r#"
        let cluster = cluster::current();
        let server = cluster.add_dbserver();
        server.suspend();
        server.resume();
        server.kill();
        server.restart();
        cluster.partition([[server]]);
        cluster.heal();
        assert::throws(|| cluster::launch(#{ backend: "processes" }), "permission.processes");
        cluster.shutdown().clean
    "#;
    for target in [LaunchOptions::simulated(1, 1, 0), LaunchOptions::embedded(1, 1, 0)] {
        assert_eq!(eval_json(host(Permissions::none()).target(target), script), true);
    }
}

#[test]
fn only_permitted_servers_can_be_reached() {
    let server = MockServer::start(|_| json(200, "1"));
    let other = MockServer::start_on("127.0.0.2", |_| json(200, "2"));
    let permissions = || Permissions::all().host("127.0.0.1").unwrap();
    let get = |url: &str| format!("http::get(\"{url}/\").code");

    assert_eq!(eval_json(host(permissions()), &get(&server.url)), 200);
    assert_denied(host(permissions()), &get(&other.url), "permission.network");
    let address = other.url.trim_start_matches("http://");
    assert_denied(
        host(permissions()),
        &format!("net::can_connect(\"{address}\")"),
        "permission.network",
    );
    assert_denied(
        host(permissions()),
        &format!("agency::connect(#{{ endpoints: \"{address}\" }}).get(\"x\")"),
        "permission.network",
    );
    assert!(other.requests().is_empty(), "a request was sent");
}

#[test]
fn redirects_to_other_servers_are_not_followed() {
    let other = MockServer::start_on("127.0.0.2", |_| json(200, "2"));
    let location = format!("{}/", other.url);
    let server = MockServer::start(move |_| redirect(307, &location));
    let permissions = || Permissions::all().host("127.0.0.1").unwrap();

    assert_denied(
        host(permissions()),
        &format!("http::get(\"{}/\")", server.url),
        "permission.network",
    );
    let agency = format!("agency::connect(#{{ endpoints: \"{}\" }}).read(\"/\")", server.url);
    assert_denied(host(permissions()), &agency, "permission.network");
    assert!(other.requests().is_empty(), "a request was sent");
}

#[test]
fn without_network_the_target_redirects_only_to_its_own_endpoints() {
    let other = MockServer::start(|_| json(200, "[{}]"));
    let location = format!("{}/_api/agency/read", other.url);
    let server = MockServer::start(move |_| redirect(307, &location));
    let endpoint = |server: &MockServer| Endpoint::parse(&server.url).unwrap();
    let read = "agency::current().read(\"/\")";
    let target = |endpoints| Target::agency(endpoints, ClientAuth::None);
    let no_net = || host(Permissions::all().deny(Permission::Network));

    assert_denied(
        no_net().target(target(vec![endpoint(&server)])),
        read,
        "permission.network",
    );
    assert!(other.requests().is_empty(), "a request was sent");

    let both = vec![endpoint(&server), endpoint(&other)];
    assert_eq!(eval_json(no_net().target(target(both)), read), serde_json::json!({}));
}

#[test]
fn a_unix_socket_needs_its_own_permission() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("socket");
    let _listener = std::os::unix::net::UnixListener::bind(&path).unwrap();
    let path = path.to_str().unwrap();
    let script = |timeout: Duration| {
        let seconds = timeout.as_secs_f64();
        format!("agency::connect(#{{ endpoints: \"unix://{path}\", timeout: {seconds} }}).read(\"/\")")
    };

    assert_denied(
        host(Permissions::all().host("127.0.0.1").unwrap()),
        &script(Duration::from_secs(30)),
        "permission.network",
    );

    // The request is sent and times out.
    let attempt = |timeout: Duration| {
        let allowed = host(Permissions::all().host(&format!("unix:{path}")).unwrap());
        failure(allowed, &script(timeout)).kind().to_owned()
    };
    assert_eq_with_doubled_timeout(200, attempt, "agency.timeout".to_owned());
}

#[test]
fn only_permitted_variables_are_visible() {
    let builder = || host(Permissions::all().variable("HOME").variable("PERMITTED_*"));
    assert_denied(builder(), "env::get(\"PATH\")", "permission.environment");
    assert_denied(builder(), "env::set(\"PATH\", \"x\")", "permission.environment");
    let script = "env::set(\"PERMITTED_A\", 1); [env::get(\"PERMITTED_A\"), \"PATH\" in env::all()]";
    assert_eq!(eval_json(builder(), script), serde_json::json!(["1", false]));
}

/// Files such as `/proc/self/environ` have the whole environment.
#[cfg(target_os = "linux")]
#[test]
fn the_environment_cannot_be_read_from_proc() {
    for code in [
        "fs::read(e)",
        "fs::read_blob(\"/proc/thread-self/environ\")",
        "fs::read_lines(`/proc/${process::id()}/task/${process::id()}/environ`)",
        "fs::read(\"/dev/fd/../environ\")",
        "fs::read(\"/proc/self/root/proc/self/environ\")",
        "fs::read(f + \"/link.rhai\")",
        "fs::read(f + \"/proc/1/../self/environ\")",
        "fs::adler32(e)",
        "fs::each_json_line(e, |line, n| ())",
        "fs::copy_file(e, f + \"/copy\")",
        "fs::copy_dir(e, f + \"/copy\")",
        "fs::rename(e, f + \"/moved\")",
        "fs::zip(f + \"/a.zip\", \"/proc/self\", [\"environ\"])",
        "json::read(e)",
        "json::read_tree(e)",
        "arango::send_file(\"/x\", e)",
        "process::run(\"cat\", [], #{ stdin: #{ file: e }, capture: true })",
        "import `${f}/link` as l;",
    ] {
        let folder = tempfile::tempdir().unwrap();
        let script = format!(
            "let f = {:?}; let e = \"/proc/self/environ\"; fs::symlink(e, f + \"/link.rhai\"); \
             fs::symlink(\"/proc\", f + \"/proc\"); {code}",
            folder.path()
        );

        let builder = host(Permissions::all().variable("PERMITTED_*"));
        assert_denied(builder, &script, "permission.environment");
    }

    assert!(eval_json(host(Permissions::all()), "fs::read(\"/proc/self/environ\")").is_string());
}

#[cfg(feature = "emulator")]
#[test]
fn adopted_clusters_have_the_restrictions_of_the_run() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("root");
    let secret = folder.path().join("secret");
    std::fs::create_dir(&root).unwrap();
    std::fs::write(&secret, "hidden").unwrap();
    let adopt = |options: &str| format!("cluster::adopt(#{{ agents: [\"http://127.0.0.1:1\"]{options} }}).agency()");

    let hosts = Permissions::all().host("allowed.test").unwrap();
    assert_denied(host(hosts), &adopt(""), "permission.network");
    for option in ["jwt_secret_file", "ca_file"] {
        let files = Permissions::all().files_below(&root).unwrap();
        let script = adopt(&format!(", {option}: {secret:?}"));
        assert_denied(host(files), &script, "permission.files");
    }
}

#[cfg(feature = "emulator")]
#[test]
fn launched_servers_get_only_the_permitted_variables() {
    let folder = tempfile::tempdir().unwrap();
    let program = folder.path().join("arangod");
    let seen = folder.path().join("seen");
    let script = format!("#!/bin/sh\necho server-version: 3.12.0\n/usr/bin/env >> {seen:?}\n");
    std::fs::write(&program, script).unwrap();
    let executable = std::os::unix::fs::PermissionsExt::from_mode(0o700);
    std::fs::set_permissions(&program, executable).unwrap();

    let script = format!("cluster::launch(#{{ agents: 1, backend: \"processes\", arangod: {program:?} }})");
    failure(host(Permissions::all().variable("HOME")), &script);
    let seen = std::fs::read_to_string(seen).unwrap();
    assert!(seen.contains("\nTMPDIR=") || seen.starts_with("TMPDIR="), "{seen}");
    assert!(!seen.contains("CARGO"), "{seen}");
}

/// A permitted folder with links out of it, next to a secret.
struct RestrictedFolder {
    folder: tempfile::TempDir,
}

impl RestrictedFolder {
    fn new() -> Self {
        let folder = Self {
            folder: tempfile::tempdir().unwrap(),
        };
        std::fs::create_dir_all(folder.path("root/sub")).unwrap();
        std::fs::create_dir(folder.path("outside")).unwrap();
        std::fs::write(folder.path("outside/secret"), "secret").unwrap();
        std::fs::write(folder.path("root/sub/file"), "file").unwrap();

        for (target, link) in [
            (folder.path("outside/secret"), "root/to-secret"),
            (folder.path("outside"), "root/to-outside"),
            (folder.path("outside/new"), "root/to-new"),
            ("../../outside".into(), "root/sub/relative"),
        ] {
            std::os::unix::fs::symlink(target, folder.path(link)).unwrap();
        }

        folder
    }

    fn path(&self, name: &str) -> std::path::PathBuf {
        self.folder.path().join(name)
    }

    fn host(&self) -> HostBuilder {
        host(Permissions::all().files_below(self.path("root")).unwrap())
    }

    /// Returns a script with `r` for the permitted folder and `o` for the one outside.
    fn script(&self, code: &str) -> String {
        format!(
            "let r = {:?}; let o = {:?}; {code}",
            self.path("root"),
            self.path("outside")
        )
    }
}

#[test]
fn files_can_be_used_below_a_permitted_folder() {
    let folder = RestrictedFolder::new();
    let script = folder.script(
        "fs::write(r + \"/a\", \"1\"); fs::copy_dir(r + \"/sub\", r + \"/copy\"); \
         fs::rename(r + \"/a\", r + \"/sub/b\"); fs::remove_file(r + \"/to-secret\"); \
         let t = fs::temp_file(); fs::write(t, \"temporary\"); fs::remove_file(t); \
         [fs::read(r + \"/sub/../sub/b\"), fs::read(r + \"/copy/file\"), fs::is_symlink(r + \"/to-new\")]",
    );
    assert_eq!(
        eval_json(folder.host(), &script),
        serde_json::json!(["1", "file", true])
    );
    assert!(
        folder.path("outside/secret").exists(),
        "the link was removed, not its target"
    );
}

#[test]
fn links_and_dots_do_not_leave_a_permitted_folder() {
    let folder = RestrictedFolder::new();
    for code in [
        "fs::read(o + \"/secret\")",
        "fs::read(r + \"/../outside/secret\")",
        "fs::read(r + \"/to-secret\")",
        "fs::read(r + \"/to-outside/secret\")",
        "fs::read(r + \"/sub/relative/secret\")",
        "fs::read_blob(r + \"/to-secret\")",
        "fs::read_lines(r + \"/to-secret\")",
        "fs::read_gzip(r + \"/to-secret\")",
        "fs::adler32(r + \"/to-secret\")",
        "fs::exists(o)",
        "fs::size(r + \"/to-secret\")",
        "fs::list(r + \"/to-outside\")",
        "fs::list_tree(r + \"/to-outside\")",
        "fs::write(r + \"/to-new\", \"x\")",
        "fs::write(r + \"/to-outside/x\", \"x\", #{ atomic: true })",
        "fs::write_gzip(r + \"/to-secret\", \"x\")",
        "fs::append(r + \"/to-secret\", \"x\")",
        "fs::create_dir(r + \"/to-outside/d\")",
        "fs::create_dir_all(r + \"/../outside/d/e\")",
        "fs::remove_file(r + \"/to-outside/secret\")",
        "fs::remove_dir(o)",
        "fs::remove_dir_all(r + \"/to-outside/\", true)",
        "fs::rename(r + \"/sub/file\", o + \"/stolen\")",
        "fs::rename(o + \"/secret\", r + \"/secret\")",
        "fs::copy_file(o + \"/secret\", r + \"/secret\")",
        "fs::copy_file(r + \"/to-secret\", r + \"/secret\")",
        "fs::copy_file(r + \"/sub/file\", r + \"/to-outside\")",
        "fs::copy_dir(r + \"/to-outside/\", r + \"/copy\")",
        "fs::symlink(r, o + \"/link\")",
        "fs::symlink(o, r + \"/mine\"); fs::read(r + \"/mine/secret\")",
        "fs::set_mode(r + \"/to-secret\", \"0777\")",
        "fs::zip(r + \"/a.zip\", r, [\"to-secret\"])",
        "fs::zip(r + \"/a.zip\", o, [\"secret\"])",
        "fs::zip(o + \"/a.zip\", r, [\"sub/file\"])",
        "fs::zip(r + \"/b.zip\", r + \"/sub\", [\"file\"]); fs::unzip(r + \"/b.zip\", o)",
        "fs::each_csv_row(r + \"/to-secret\", |row, n| ())",
        "fs::each_json_line(r + \"/to-secret\", |row, n| ())",
        "http::download(\"http://127.0.0.1:1/\", r + \"/to-new\")",
        "http::get(\"https://127.0.0.1:1/\", #{ ca_file: o + \"/secret\" })",
        "arango::send_file(\"/x\", r + \"/to-secret\")",
        "agency::connect(#{ endpoints: \"tcp://127.0.0.1:1\", jwt_secret_file: o + \"/secret\" })",
        "process::run(\"true\", [], #{ stdout: #{ file: r + \"/to-new\" } })",
        "net::port_free(\"unix://\" + o + \"/socket\")",
        "process::run(\"true\", [], #{ cwd: o })",
        "process::start(\"true\", [], #{ cwd: r + \"/to-outside\" })",
    ] {
        assert_denied(folder.host(), &folder.script(code), "permission.files");
    }

    let left: Vec<_> = std::fs::read_dir(folder.path("outside")).unwrap().flatten().collect();
    assert_eq!(left.len(), 1, "{left:?}");
    assert_eq!(std::fs::read(folder.path("outside/secret")).unwrap(), b"secret");
}

#[test]
fn a_link_that_replaces_the_temporary_folder_is_not_followed_outside() {
    let folder = RestrictedFolder::new();
    let builder = || folder.host().temp_dir(folder.path("root/temporary"));
    let moved = "fs::symlink(o, r + \"/temporary\");";

    for code in [
        "fs::read(o + \"/secret\")",
        "fs::temp_dir()",
        "fs::temp_file(\"\", true)",
    ] {
        assert_denied(
            builder(),
            &folder.script(&format!("{moved} {code}")),
            "permission.files",
        );
        std::fs::remove_file(folder.path("root/temporary")).unwrap();
    }

    let script = folder.script(
        "fs::write(fs::temp_file(), \"x\"); fs::remove_dir_all(fs::temp_dir(), true); \
         fs::exists(fs::temp_file(\"sub\", true))",
    );
    assert_eq!(eval_json(builder(), &script), true, "it is recreated");
}

#[test]
fn home_dir_needs_the_permission_for_its_variable() {
    let only_path = Permissions::all().variable("PATH");
    assert_denied(host(only_path), "fs::home_dir()", "permission.environment");

    let only_home = Permissions::all().variable("HOME");
    assert!(eval_json(host(only_home), "fs::home_dir()").is_string());
}

#[test]
fn host_names_are_resolved_only_for_permitted_servers() {
    let permissions = || Permissions::all().host("127.0.0.1").unwrap();
    for call in ["port_free", "udp_port_free"] {
        let script = format!("net::{call}(\"a-secret.invalid:1\")");
        assert_denied(host(permissions()), &script, "permission.network");
        let local = format!("net::{call}(\"localhost:0\") && net::{call}(\"127.0.0.1:0\")");
        assert_eq!(eval_json(host(permissions()), &local), true, "{call}");
    }
}

#[test]
fn spelling_and_redirects_do_not_hide_a_write() {
    let server = MockServer::start(|request| match request.target.as_str() {
        "/redirects" => redirect(307, "/_api/agency/write"),
        _ => json(200, "[]"),
    });
    let url = &server.url;
    let builder = || host(Permissions::all().read_only());

    for path in [
        "/x/../_api/agency/write?a b",
        "/_api/agency\\\\write?a b",
        "/_api/agency/wr\\tite",
    ] {
        let script = format!("http::post(\"{url}{path}\", \"[]\")");
        assert_denied(builder(), &script, "permission.agency_writes");
    }

    let script = format!("http::post(\"{url}/redirects\", \"[]\").code");
    for builder in [builder(), host(Permissions::all().deny(Permission::Processes))] {
        assert_eq!(eval_json(builder, &script), 307, "the redirect is returned");
    }

    let seen: Vec<String> = server.requests().iter().map(|request| request.target.clone()).collect();
    assert_eq!(seen, ["/redirects", "/redirects"]);
}

#[test]
fn programs_get_only_the_permitted_variables() {
    let builder = host(Permissions::all().variable("PERMITTED_*"));
    let script = "env::set(\"PERMITTED_A\", 7); process::run(\"env\", [], #{ capture: true }).stdout";
    assert_eq!(eval_json(builder, script), "PERMITTED_A=7\n");
}

/// Permissions and the kinds of their errors.
#[cfg(feature = "emulator")]
const PERMISSIONS: [(Permission, &str); 6] = [
    (Permission::AgencyWrites, "permission.agency_writes"),
    (Permission::Processes, "permission.processes"),
    (Permission::Network, "permission.network"),
    (Permission::Ports, "permission.ports"),
    (Permission::Files, "permission.files"),
    (Permission::Environment, "permission.environment"),
];

/// Returns an expression that fits a parameter of the function. `f` is an existing folder, `s` a string.
#[cfg(feature = "emulator")]
fn sample_argument(doc: &NativeDoc, name: &str, types: &str) -> &'static str {
    let first_type = types.split(" | ").next().unwrap();
    match (name.trim_end_matches('?'), first_type) {
        ("pid", _) => "2147483647",
        ("server" | "called", _) | (_, "Server") => "\"dbserver1\"",
        ("agent", _) => "\"agent1\"",
        ("method", _) => "\"PUT\"",
        ("reason", _) => "\"forced\"",
        ("url", _) => "\"http://127.0.0.1:1/\"",
        ("address" | "endpoint", _) => "\"127.0.0.1:1\"",
        ("timeout" | "seconds", _) => "0",
        ("path" | "file" | "from" | "to" | "archive" | "link" | "base_dir" | "out_dir", "string") => "f + \"/\" + s",
        ("options", _) if doc.namespace == "dump" => "#{ output: f }",
        ("options", _) if doc.name.starts_with("wait_") => "#{ timeout: 0.1 }",
        (_, "string") => "s",
        (_, "integer" | "number") => "1",
        (_, "float") => "0.5",
        (_, "boolean") => "true",
        (_, "array") => "[]",
        (_, "map") => "#{}",
        (_, "blob") => "blob(1)",
        (_, "function") => "|x| x",
        (_, "Agency") => "agency::current()",
        (_, "Cluster") => "cluster::current()",
        (_, "Dump") => "f",
        (_, "Model") => "model::read(#{})",
        _ => "()",
    }
}

/// Returns a call of a function with all its parameters, derived from its signature.
#[cfg(feature = "emulator")]
fn call_of(doc: &NativeDoc) -> String {
    let name = &doc.signature.callee;
    let parameters = doc.signature.parameters.iter();
    let arguments: Vec<&str> = parameters
        .filter_map(|parameter| parameter.label.split_once(": "))
        .map(|(parameter, types)| sample_argument(doc, parameter, types))
        .collect();
    let arguments = arguments.join(", ");

    let receiver = match name.split_once('.') {
        None => return format!("{name}({arguments})"),
        Some(("agency", _)) => "agency::current()",
        Some(("cell", _)) => "cell::create(1)",
        Some(("cluster", _)) => "cluster::current()",
        Some(("server", _)) => "cluster::current().find(\"dbserver1\")",
        Some(("shard", _)) => "cluster::current().shards(\"_users\")[0]",
        Some(("writer", _)) => "writer::start(s, s)",
        Some(("dump", _)) => "dump::open(f)",
        Some(("model", _)) => "model::read(#{})",
        Some((unknown, _)) => panic!("{}: no sample for the receiver '{unknown}'", doc.signature),
    };
    format!("{receiver}.{}({arguments})", doc.name)
}

/// Calls every function without process control and without `permission`. Returns those that do not match the table of
/// permissions.
#[cfg(feature = "emulator")]
fn mismatches(cluster: &Cluster, permission: Permission) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    let temporary = tempfile::tempdir().unwrap();
    // Process control is always denied, as all threads use the same servers.
    let denied = [permission, Permission::Processes];
    let permissions = Permissions::all().deny(permission).deny(Permission::Processes);
    let host = host(permissions)
        .target(cluster.clone())
        .temp_dir(temporary.path())
        .deadline(Duration::from_secs(5))
        .build()
        .unwrap();

    let mut mismatches = Vec::new();
    for doc in CATALOGUE.built_in_reference() {
        let name = doc.full_name();
        let Some(needs) = required_permissions(&CATALOGUE, &name) else {
            mismatches.push(format!("{name} is not in the table of permissions"));
            continue;
        };

        let script = format!(
            "let f = {:?}; let s = \"{permission:?}\"; {}",
            folder.path(),
            call_of(doc)
        );
        let denial = match host.eval(&script) {
            Err(error) if error.kind().starts_with("permission.") => {
                assert_eq!(error.error_num(), Some(11), "{script}: {error}");
                // The receiver of a method may need a permission itself.
                let function = error.context().get("func").and_then(|func| func.as_str());
                if function == Some(&*name) {
                    Some(error.kind().to_owned())
                } else {
                    None
                }
            }
            _ => None,
        };

        let fits = match &denial {
            Some(kind) => {
                let (permission, _) = PERMISSIONS.iter().find(|(_, known)| known == kind).unwrap();
                needs.always.contains(permission) || needs.sometimes.contains(permission)
            }
            None => !needs.always.iter().any(|permission| denied.contains(permission)),
        };

        if !fits {
            mismatches.push(format!("{permission:?} denied, {script}: {denial:?}, but {needs:?}"));
        }
    }

    if permission == Permission::Files {
        let left = std::fs::read_dir(folder.path()).unwrap().count();
        assert_eq!(left, 0, "functions without the permission write files");
    }
    mismatches
}

#[cfg(feature = "emulator")]
#[test]
fn all_functions_match_the_table_of_permissions() {
    let options = LaunchOptions {
        backend: BackendKind::Processes,
        program: Some(env!("CARGO_BIN_EXE_agencysh").into()),
        agents: 1,
        dbservers: 1,
        coordinators: 1,
        ..LaunchOptions::default()
    };
    let cluster = agencysh::unstable::launch_cluster(options).unwrap();
    let before = cluster.servers().unwrap();

    let mismatches: Vec<String> = std::thread::scope(|scope| {
        let threads = PERMISSIONS.map(|(permission, _)| {
            let cluster = &cluster;
            scope.spawn(move || mismatches(cluster, permission))
        });
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
    assert_eq!(
        cluster.servers().unwrap(),
        before,
        "a function without the permission controls servers"
    );

    let written = cluster
        .agency()
        .unwrap()
        .get(&format!("{:?}", Permission::AgencyWrites))
        .unwrap();
    assert_eq!(written, None, "a function without the permission writes to the agency");
}

fn limited(change: impl FnOnce(&mut Limits)) -> HostBuilder {
    let mut limits = Limits::default();
    change(&mut limits);

    // The deadline keeps a failing test from hanging.
    Host::builder().limits(limits).deadline(Duration::from_secs(120))
}

#[test]
fn an_infinite_loop_ends_at_the_limit_of_operations() {
    let builder = limited(|limits| limits.operations = Some(10_000));
    let error = failure(builder, "loop { try { loop {} } catch {} }");
    assert_eq!(error.kind(), "limit.operations", "{error}");

    let builder = limited(|limits| limits.operations = Some(10_000));
    let error = failure(
        builder,
        "let a = [1, 2, 3]; for i in 0..1000 { a.filter(|x| { let y = x; y += 1; y > 0 }); }",
    );
    assert_eq!(error.kind(), "limit.operations", "callbacks count as well: {error}");
}

#[test]
fn values_have_a_maximal_size() {
    for script in [
        "let s = \"ab\"; loop { s += s; }",
        "let a = [1]; loop { a += a; }",
        "let m = #{}; let i = 0; loop { m.set(`k${i}`, 1); i += 1; }",
        "let s = \"\"; s.pad(1001, 'x')",
        "let s = \"\"; s.pad(100, 'x'); s.replace(\"x\", s)",
        "let a = []; a.pad(1001, 1)",
        "blob(1001)",
        "let s = \"\"; s.pad(999, ' '); (s + s).split(' ')",
        "json::parse(\"[\" + term::capture(|| for i in 0..400 { term::write(\"1,\") }) + \"1]\").map(|x| [x, x])",
    ] {
        let builder = limited(|limits| {
            limits.string_size = Some(1000);
            limits.array_size = Some(1000);
            limits.map_size = Some(1000);
        });
        assert_eq!(failure(builder, script).kind(), "limit.size", "{script}");
    }
}

/// Each of these single calls would take minutes.
#[test]
fn a_single_call_ends_with_the_run() {
    for script in [
        "let a = []; a.pad(60000000, 1); a",
        "let s = \"\"; s.pad(260000000, 'x'); s",
        "let s = \"\"; s.pad(1000000, 'x'); \
         s.replace(\"x\", \"yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy\"); s.split(\"\")",
        "let a = []; for i in 0..1000 { a.push(i * 7919 % 1000) } for i in 0..15 { a += a } a.sort(); a",
        "crypto::pbkdf2(\"salt\", \"password\", 100000000, 20)",
    ] {
        let host = host(Permissions::none()).deadline(STOP_AFTER).build().unwrap();
        assert_ends_soon(script, || {
            assert_eq!(host.eval(script).unwrap_err().kind(), "deadline.reached", "{script}");
        });
    }
}

#[test]
fn the_call_depth_is_limited() {
    let builder = limited(|limits| limits.call_depth = 10);
    let error = failure(builder, "fn f(n) { if n > 0 { f(n - 1) } } f(20);");
    assert_eq!(error.kind(), "script.stack_overflow");
    assert!(error.message().contains("10 levels"), "{}", error.message());
}

#[test]
fn the_output_limit_ends_a_run_even_inside_try() {
    for script in [
        "loop { try { print(\"0123456789\"); } catch {} }",
        "loop { log::info(\"0123456789\"); }",
        "term::capture(|| loop { print(\"0123456789\"); })",
    ] {
        let written = std::sync::Arc::new(std::sync::Mutex::new(String::new()));
        let sink = std::sync::Arc::clone(&written);
        let builder = limited(|limits| limits.output = Some(1000))
            .output(move |text| sink.lock().unwrap().push_str(text))
            .log_sink(|_| {});
        assert_eq!(failure(builder, script).kind(), "limit.output", "{script}");
        assert!(written.lock().unwrap().len() <= 1000);
    }
}

#[test]
fn the_output_limit_applies_to_each_run() {
    let host = limited(|limits| limits.output = Some(100)).build().unwrap();
    for _ in 0..3 {
        host.eval("print(\"0123456789012345678901234567890123456789\")")
            .unwrap();
    }
}
