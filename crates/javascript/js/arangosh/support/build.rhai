//! Facts about the build of ArangoDB. arangosh has them as constants, because it is built together with the server.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/build" as build;
//! assert::equal(build::details().platform, env::platform());
//! ```

import "<stdlib>/arangosh/support/requests" as requests;

// The release of arangosh whose API these modules have.
export const API_VERSION = "3.12.0";

// The facts of the `program` beside the shell, and those of each server by its endpoint.
const CACHE = cell::create(#{});

/// Returns the facts as strings by their names, such as `failure-tests`.
///
/// `build::details() -> map`
///
/// They come from the current server, or else from the `arangod` beside this program, or else describe this program.
/// If this program's file is named `arangosh`, that `arangod` comes first.
/// Errors: an Error if `arangod --version` fails.
fn details() {
    let is_arangosh = env::program().ends_with("/arangosh");
    let facts = if is_arangosh { of_program() ?? of_server() } else { of_server() ?? of_program() };

    let own = #{
        arm: `${env::arch() in ["arm", "aarch64"]}`,
        license: "community",
        platform: env::platform(),
        "server-version": global::API_VERSION,
        "v8-version": "none",
    };
    own + js::plain(facts ?? #{})
}

/// Returns the cached facts of the `arangod` beside this program; `()` if there is none, or the run may not start it.
private fn of_program() {
    let cache = global::CACHE;
    if "program" !in cache.get() {
        let facts = js::value(ask_program());
        cache.modify(|| this.program = facts);
    }
    cache.get().program
}

/// Runs `arangod --version`, and collects its lines of the form `name: value`. Returns `()` if it cannot be run.
private fn ask_program() {
    let program = fs::join(env::program(), "..", "arangod");
    let result = ();
    try {
        result = process::arangod_version();
    } catch (error) {
        if error.kind == "simulation.unsupported" || error.kind.starts_with("permission.") {
            return;
        }
        throw error;
    }
    if result == () {
        return;
    }
    if result?.exit != 0 {
        throw js::error(`'${program} --version' failed; repair or remove that program: ${result.stderr}`);
    }

    let facts = #{};
    for line in result.stdout.split("\n") {
        let parts = line.split(": ", 2);
        if parts.len() == 2 {
            facts[parts[0]] = parts[1];
        }
    }
    facts
}

/// Returns the facts of the current server, which are requested once for each endpoint; `()` if no server responds.
private fn of_server() {
    let cache = global::CACHE;
    let endpoint = requests::if_connected(|| arango::endpoint()) ?? return;
    if endpoint !in cache.get() && arango::is_connected() {
        let version = requests::send("GET", "/_api/version?details=true");
        cache.modify(|| this[endpoint] = js::assign(js::pick(version, ["license"]), version.details));
    }
    cache.get().get(endpoint)
}
