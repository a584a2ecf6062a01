//! The options that help with each kind of error.
//!
//! Errors of the library describe their remedy without naming an option, because a program that embeds the library has
//! none of ours. Whatever reports such an error to a user of the command line adds the options from here.

use std::path::Path;

use agencysh_model::words::path_word;
use agencysh_natives::Permission;

use crate::host::ScriptError;
use crate::host::kinds;

/// Says which options help with errors of a kind.
pub(crate) fn for_kind(kind: &str) -> Option<&'static str> {
    Some(match kind {
        kinds::PERMISSION_FILES => "name its directory with --fs-root",
        kinds::PERMISSION_NETWORK => "name the server with --endpoint or --net, or remove --no-net",
        kinds::PERMISSION_PORTS => "remove --no-net and --no-port-test; arangosh needs --javascript.allow-port-testing",
        kinds::PERMISSION_ENVIRONMENT => "name the variable with --env",
        kinds::PERMISSION_PROCESSES => "remove --no-exec; arangosh needs --javascript.allow-external-process-control",
        kinds::PERMISSION_AGENCY_WRITES => "remove --read-only",

        kinds::DEADLINE_REACHED => "--deadline sets the time limit",
        kinds::TEST_DEADLINE => "--deadline sets the time limit of all tests",
        kinds::TEST_TIMEOUT => "--test-timeout sets the time limit of a test",
        kinds::LIMIT_OPERATIONS => "--max-operations sets this limit",
        kinds::LIMIT_MEMORY => "--max-memory sets this limit",
        kinds::LIMIT_OUTPUT => "--max-output sets this limit",
        kinds::LIMIT_SIZE => "--max-string, --max-array and --max-map set these limits",

        kinds::AGENCY_NO_TARGET | kinds::ARANGO_NO_CONNECTION => "start the run with --endpoint or --embedded",
        kinds::ARANGO_NO_COORDINATOR => {
            "--endpoint also takes a coordinator; --embedded=3,3,1 starts one, as do --simulated=3,3,1 and, in a test, \
             `fn cluster() { #{ dbservers: 3, coordinators: 1 } }`"
        }
        kinds::AGENCY_UNREACHABLE => "--embedded starts an agency of its own",
        kinds::AGENCY_REDIRECT_UNKNOWN => "add that agent with --endpoint, or remove --no-discovery",
        kinds::AGENCY_UNAUTHORIZED => "--jwt-secret-file names the file with the secret",
        kinds::HTTP_TLS => "the options for the target are --ca-file and --insecure",
        kinds::HTTP_TLS_CLIENT => "--client-cert and --client-key name the certificate and its key",
        kinds::HTTP_WRONG_SERVER | kinds::AGENCY_LEADER_OUT_OF_REACH => {
            "--proxy or --connect-to gives access to the cluster's own addresses"
        }
        kinds::HTTP_PLAINTEXT_AUTH => "--endpoint can be given several times",

        kinds::CLUSTER_NOT_OURS => "a run controls the servers of --simulated, --embedded, --processes or --topology",
        kinds::CLUSTER_UNSUPPORTED => "--simulated, --embedded and --processes choose the backend",
        kinds::CLUSTER_NO_TOPOLOGY => "--topology names the file",
        kinds::CLUSTER_OTHER_AGENTS => "--agents and --port-base set their number and their ports",
        kinds::CLUSTER_OTHER_TLS => "--tls decides whether they use TLS",

        kinds::IMPORT_NOT_FOUND => "--module-path and agencysh.toml name directories with modules",
        kinds::USAGE_AT => "--at selects a point in time in a dump; `agencysh dump --endpoint URL` takes one",
        kinds::USAGE_AGENT => "--agent chooses an agent in a dump",
        kinds::USAGE_FORCE => "--dry-run shows the change, --force accepts it",
        kinds::USAGE_VALUE => "--string treats the value as a string",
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
    if error.kind == kinds::IMPORT_NOT_FOUND && module.is_some_and(|module| module.starts_with(['.', '/'])) {
        return None;
    }

    if error.kind == kinds::ARANGO_NO_CONNECTION && error.context.contains_key("in_doubt") {
        return Some("reconnect to the server that the following code is meant for".to_owned());
    }

    // An empty agency helps to try a script, but not a command such as `status`.
    if error.kind == kinds::AGENCY_UNREACHABLE && error.hint.is_none() {
        return None;
    }

    // An error that Rhai raises in JavaScript is about the translation.
    let is_from_rhai = error.kind.starts_with("script.") && error.kind != kinds::SCRIPT_THROWN && error.hint.is_some();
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
