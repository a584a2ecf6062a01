//! Every built-in function is documented, and every example runs.

use agencysh::unstable::CATALOGUE;
use agencysh::{Host, Permissions, Script};
use agencysh_cluster::LaunchOptions;
use agencysh_natives::reference::arangosh_names::find;
use agencysh_natives::required_permissions;
use agencysh_runtime::reference::NativeDoc;
use agencysh_test_support::parallel::check_all;
use axum::Router;
use axum::extract::{Path, Request};
use axum::http::StatusCode;
use axum::response::IntoResponse;
use axum::routing::{any, get};

/// Their functions need a database and a log or shard first, so they share the example of their module.
const HANDLE_MODULES: [&str; 6] = [
    "agency/handles/job",
    "agency/jobs",
    "agency/handles/log",
    "agency/handles/server",
    "agency/logs",
    "agency/recovery",
];

/// Starts a server with `/echo`, `/status/NNN` and `/json`, and returns its URL.
fn start_fixture_server() -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());

    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();
        runtime.block_on(serve_fixtures(listener));
    });
    url
}

async fn serve_fixtures(listener: std::net::TcpListener) {
    let app = Router::new()
        .route("/echo", any(echo))
        .route("/status/{code}", any(status))
        .route("/json", get(answer));

    let listener = tokio::net::TcpListener::from_std(listener).unwrap();
    axum::serve(listener, app).await.unwrap();
}

fn json_response(value: &serde_json::Value) -> impl IntoResponse + use<> {
    ([("content-type", "application/json")], value.to_string())
}

async fn answer() -> impl IntoResponse {
    json_response(&serde_json::json!({"answer": 42}))
}

async fn echo(request: Request) -> impl IntoResponse {
    let (parts, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap_or_default();
    let headers: serde_json::Map<String, serde_json::Value> = parts
        .headers
        .iter()
        .map(|(name, value)| {
            (
                name.to_string(),
                String::from_utf8_lossy(value.as_bytes()).into_owned().into(),
            )
        })
        .collect();
    json_response(&serde_json::json!({
        "method": parts.method.as_str(),
        "path": parts.uri.path(),
        "query": parts.uri.query(),
        "headers": headers,
        "body": String::from_utf8_lossy(&body),
    }))
}

async fn status(Path(code): Path<u16>) -> impl IntoResponse {
    (
        StatusCode::from_u16(code).unwrap_or(StatusCode::BAD_REQUEST),
        format!("status {code}"),
    )
}

/// Returns whether an example uses the ports or processes of the system, which a simulated run cannot.
fn needs_real_time(doc: &NativeDoc) -> bool {
    let signs = [
        "base_url",
        "process::",
        "net::",
        "test::run_file",
        "http::",
        "127.0.0.1",
        "backend: \"embedded\"",
    ];
    uses_client_tools(doc) || signs.iter().any(|sign| doc.example.contains(sign))
}

fn uses_client_tools(doc: &NativeDoc) -> bool {
    doc.example.contains("_tool(")
}

/// Returns a statement that puts programs without effect in place of ArangoDB's client tools.
fn replace_client_tools(folder: &std::path::Path) -> String {
    for tool in ["arangobench", "arangodump", "arangorestore"] {
        std::os::unix::fs::symlink("/usr/bin/true", folder.join(tool)).unwrap();
    }
    format!("env::set(\"PATH\", {folder:?});")
}

/// Runs an example in its own host, whose cluster starts only if the example uses it.
fn run_example(doc: &NativeDoc, url: &str) -> Result<(), String> {
    let directory = tempfile::tempdir().unwrap();
    let (agents, dbservers, coordinators) = match &*doc.namespace {
        "cluster" => (3, 1, 1),
        "shard" | "arangosh/collection" | "arangosh/replicated_log" | "arangosh/users" => (1, 3, 1),
        "arangosh/cluster_info" | "arangosh/cursor" | "arangosh/example_cursor" | "arangosh/statement" => (1, 1, 1),
        name if HANDLE_MODULES.contains(&name) => (1, 3, 1),
        "arango" | "agency/nemesis" | "agency/servers" | "server" => (1, 1, 1),
        "agency/agents" => (3, 0, 0),
        "db" | "db/collection" | "db/cursor" | "writer" => (1, 2, 1),
        _ => (1, 0, 0),
    };
    let target = if needs_real_time(doc) {
        LaunchOptions::embedded(agents, dbservers, coordinators)
    } else {
        LaunchOptions::simulated(agents, dbservers, coordinators)
    };

    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .server_program(env!("CARGO_BIN_EXE_agencysh"))
        .temp_dir(directory.path())
        .seed(1)
        .build()
        .unwrap();
    let tools = if uses_client_tools(doc) {
        replace_client_tools(directory.path())
    } else {
        String::new()
    };

    let script = format!("{tools}let base_url = {url:?};\n{}\n", doc.example_test);

    match host.run(Script::text("example", &script)) {
        Ok(_) => Ok(()),
        Err(error) => Err(format!("{}: {error}", doc.full_name())),
    }
}

#[test]
fn every_function_has_all_parts_of_its_documentation() {
    let mut missing = Vec::new();
    for doc in all_docs().iter().filter(|doc| !CATALOGUE.is_internal(&doc.namespace)) {
        let can_fail = required_permissions(&CATALOGUE, &doc.full_name())
            .is_some_and(|needs| !needs.always.is_empty() || !needs.sometimes.is_empty());
        let parts = [
            ("summary", doc.summary.is_empty()),
            ("signature", doc.signature.is_empty()),
            ("errors", can_fail && doc.errors.is_empty()),
            ("example", doc.example.is_empty() && !is_thin_module(&doc.namespace)),
        ];
        let absent = parts.iter().filter(|(_, is_missing)| *is_missing);
        missing.extend(absent.map(|(part, _)| format!("{}: {part}", doc.full_name())));

        if !doc.is_method && doc.signature.callee != doc.full_name() {
            missing.push(format!(
                "{}: signature {} names another function",
                doc.full_name(),
                doc.signature
            ));
        }
    }

    assert!(missing.is_empty(), "incomplete documentation:\n{}", missing.join("\n"));
}

#[test]
fn every_option_map_is_declared_once_and_with_valid_defaults() {
    // The keys of these maps are up to the script, or are arangosh's.
    let is_open = |doc: &NativeDoc| {
        ["errors::check_options", "js::arango_error"].contains(&&*doc.full_name())
            || doc.namespace.starts_with("arangosh/")
    };
    let _declares_the_handles = Host::builder().build().unwrap();

    for doc in all_docs()
        .iter()
        .filter(|doc| !doc.signature.is_empty() && !is_open(doc))
    {
        let has_map = doc
            .signature
            .parameters
            .iter()
            .any(|parameter| parameter.name == "options");
        assert_eq!(has_map, !doc.options.is_empty(), "{}", doc.signature);

        for option in &doc.options {
            let place = format!("{} of {}", option.name, doc.signature);
            assert_eq!(
                doc.options.iter().filter(|other| other.name == option.name).count(),
                1,
                "{place}"
            );
            assert_eq!(option.default.is_some(), !option.default_value().is_unit(), "{place}");
            option.check(&option.default_value()).expect(&place);

            // The error names each known type with an article.
            let refusal = option.check(&rhai::Dynamic::from(0..1)).err();
            let expected = refusal
                .as_ref()
                .map_or("a", |error| error.message().split_once("must be ").unwrap().1);
            assert!(expected.split(" or ").all(|noun| noun.starts_with('a')), "{place}");
        }
    }
}

#[test]
fn the_options_of_launch_are_those_that_the_launcher_reads() {
    let launch = find(CATALOGUE.built_in_reference(), "cluster::launch")[0];
    let mut read = serde_json::to_value(LaunchOptions::default()).unwrap();
    let read = read.as_object_mut().unwrap();
    // A launched cluster has the seed of its run.
    read.remove("seed");

    for option in &launch.options {
        let default = read.remove(option.name).expect(option.name);
        if let Some(declared) = option.default
            && !default.is_null()
        {
            assert_eq!(default.to_string().trim_end_matches(".0"), declared, "{}", option.name);
        }
    }
    assert!(read.is_empty(), "{read:?}");
}

/// Returns the documentation of all built-in and library functions.
fn all_docs() -> Vec<NativeDoc> {
    let mut docs = CATALOGUE.built_in_reference().to_vec();
    docs.extend(CATALOGUE.modules_reference().cloned());
    docs
}

/// The functions of these modules are thin, so each module has one example, in its head.
fn is_thin_module(name: &str) -> bool {
    name.starts_with("arangosh/") || name.split('/').next() == Some("db") || HANDLE_MODULES.contains(&name)
}

/// Returns the comment at the head of a module of the standard library.
fn head_of(module: &str) -> NativeDoc {
    let lines = CATALOGUE.module_source(module).unwrap().lines();
    let comment: Vec<&str> = lines.map_while(|line| line.strip_prefix("//!")).collect();
    let head = NativeDoc::parse(module, "(head)", &comment.join("\n"));
    assert!(!head.example.is_empty(), "{module} has no example");
    head
}

#[test]
#[ignore = "run by .ci/run: replays the reference"]
fn every_example_runs() {
    let url = start_fixture_server();
    let mut docs = all_docs();
    docs.retain(|doc| !doc.example.is_empty());
    let modules = CATALOGUE.module_names();
    docs.extend(
        modules
            .iter()
            .filter(|name| is_thin_module(name))
            .map(|name| head_of(name)),
    );

    // Those that wait in real time come first.
    docs.sort_by_key(|doc| !needs_real_time(doc));

    check_all(8, &docs, |doc| run_example(doc, &url));
    assert!(docs.len() > 100, "only {} functions are documented", docs.len());
}

#[test]
fn functions_are_found_by_their_arangosh_name() {
    let docs = CATALOGUE.built_in_reference();
    let names = |text| {
        find(docs, text)
            .into_iter()
            .map(NativeDoc::full_name)
            .collect::<Vec<_>>()
    };
    assert_eq!(names("SYS_RAND"), ["random::int32"]);
    assert_eq!(names("random::digits"), ["random::digits"]);
    assert!(names("no such thing").is_empty());
}
