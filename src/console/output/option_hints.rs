//! The options that help with each kind of error.
//!
//! Errors of the library describe their remedy without naming an option, because a program that embeds the library has
//! none of ours. Whatever reports such an error to a user of the command line adds the options from here.

use std::path::Path;

use agencysh_model::words::path_word;
use agencysh_natives::Permission;

use crate::host::ScriptError;

/// Says which options help with errors of a kind.
pub(crate) fn for_kind(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "permission.files" => "name its directory with --fs-root",
        "permission.network" => "name the server with --endpoint or --net, or remove --no-net",
        "permission.ports" => "remove --no-net and --no-port-test; arangosh needs --javascript.allow-port-testing",
        "permission.environment" => "name the variable with --env",
        "permission.processes" => "remove --no-exec; arangosh needs --javascript.allow-external-process-control",
        "permission.agency_writes" => "remove --read-only",

        "deadline.reached" => "--deadline sets the time limit",
        "test.deadline" => "--deadline sets the time limit of all tests",
        "test.timeout" => "--test-timeout sets the time limit of a test",
        "limit.operations" => "--max-operations sets this limit",
        "limit.memory" => "--max-memory sets this limit",
        "limit.output" => "--max-output sets this limit",
        "limit.size" => "--max-string, --max-array and --max-map set these limits",

        "agency.no_target" | "arango.no_connection" => "start the run with --endpoint or --embedded",
        "arango.no_coordinator" => {
            "--endpoint also takes a coordinator; --embedded=3,3,1 starts one, as do --simulated=3,3,1 and, in a test, \
             `fn cluster() { #{ dbservers: 3, coordinators: 1 } }`"
        }
        "agency.unreachable" => "--embedded starts an agency of its own",
        "agency.redirect_unknown" => "add that agent with --endpoint, or remove --no-discovery",
        "agency.unauthorized" => "--jwt-secret-file names the file with the secret",
        "http.tls" => "the options for the target are --ca-file and --insecure",
        "http.tls_client" => "--client-cert and --client-key name the certificate and its key",
        "http.wrong_server" | "agency.leader_out_of_reach" => {
            "--proxy or --connect-to gives access to the cluster's own addresses"
        }
        "http.plaintext_auth" => "--endpoint can be given several times",

        "cluster.not_ours" => "a run controls the servers of --simulated, --embedded, --processes or --topology",
        "cluster.unsupported" => "--simulated, --embedded and --processes choose the backend",
        "cluster.no_topology" => "--topology names the file",
        "cluster.other_agents" => "--agents and --port-base set their number and their ports",
        "cluster.other_tls" => "--tls decides whether they use TLS",

        "import.not_found" => "--module-path and agencysh.toml name directories with modules",
        "usage.at" => "--at selects a point in time in a dump; `agencysh dump --endpoint URL` takes one",
        "usage.agent" => "--agent chooses an agent in a dump",
        "usage.force" => "--dry-run shows the change, --force accepts it",
        "usage.value" => "--string treats the value as a string",
        _ => return None,
    })
}

/// A message followed by the options for its kind, for reports that have no separate hint.
pub(crate) fn append(kind: &str, message: &str) -> String {
    for_kind(kind).map_or_else(|| message.to_owned(), |options| join(message, options))
}

/// The error's own hint, followed by the options that help.
pub(crate) fn full_hint(error: &ScriptError) -> Option<String> {
    match (&error.hint, for_error(error)) {
        (Some(hint), Some(options)) => Some(join(hint, &options)),
        (hint, options) => options.or_else(|| hint.clone()),
    }
}

/// Like `for_kind`, but leaves out or replaces advice that would mislead for this particular error.
fn for_error(error: &ScriptError) -> Option<String> {
    // The module path does not apply to a module such as `./helper`.
    let module = error.context.get("module").and_then(|module| module.as_str());
    if error.kind == "import.not_found" && module.is_some_and(|module| module.starts_with(['.', '/'])) {
        return None;
    }

    if error.kind == "arango.no_connection" && error.context.contains_key("in_doubt") {
        return Some("reconnect to the server that the following code is meant for".to_owned());
    }

    // An empty agency helps to try a script, but not a command such as `status`.
    if error.kind == "agency.unreachable" && error.hint.is_none() {
        return None;
    }

    // An error that Rhai raises in JavaScript is about the translation.
    let is_from_rhai = error.kind.starts_with("script.") && error.kind != "script.thrown" && error.hint.is_some();
    if is_from_rhai
        && let Some(location) = &error.location
        && location.source.ends_with(".js")
    {
        return Some(format!(
            "`agencysh port --stdout {}` shows the translation",
            path_word(Path::new(&location.source))
        ));
    }

    for_kind(&error.kind).map(str::to_owned)
}

fn join(text: &str, options: &str) -> String {
    let separator = if text.ends_with('?') { " " } else { "; " };
    format!("{text}{separator}{options}")
}

/// The option that revokes or restricts a permission.
pub(crate) fn restricting_option(permission: Permission) -> &'static str {
    match permission {
        Permission::Files => "--fs-root",
        Permission::Network => "--no-net",
        Permission::Ports => "--no-port-test",
        Permission::Environment => "--env",
        Permission::Processes => "--no-exec",
        Permission::AgencyWrites => "--read-only",
        _ => "(no option)",
    }
}
