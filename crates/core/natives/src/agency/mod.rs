//! `agency`: the agency client for scripts.
//!
//! `agency::current()` and `agency::connect(…)` return an `Agency`, which has all other functions as methods. The
//! catalogue adds their short forms, such as `agency::get(…)`. Paths are relative to `/arango` unless they start with
//! `/`.
//!
//! `connect` creates the client; `reading`, `writing`, `watching` and `invariant` have the methods.
//!
//! The namespace `model` is the typed view of the agency's tree.

mod connect;
pub mod invariant;
pub(crate) mod model;
pub mod reading;
pub mod watching;
pub mod writing;

use agencysh_client::{AgencyClient, AgencyRequest, MAX_RESPONSE_DEPTH};
use agencysh_runtime::JsonParser;
use agencysh_runtime::argument;
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::current_client;
use agencysh_store::absolute_path;
use serde_json::Value;

use crate::cluster::{ServerHandle, agent_handles, identifier};
use crate::handle_trait::Handle;
use crate::system::http::response::text_response;
use crate::system::http::{new_request, set_body};
use crate::system::wait::within_timeout;

/// Adds the requested agency operation to the context of an error.
trait During<T> {
    /// Adds `op`, and the absolute path as `key` if the operation has one.
    fn during<'a>(self, operation: &str, path: impl Into<Option<&'a str>>) -> Result<T>;
}

impl<T, E: Into<NativeError>> During<T> for Result<T, E> {
    fn during<'a>(self, operation: &str, path: impl Into<Option<&'a str>>) -> Result<T> {
        self.map_err(|error| {
            let error = error.into().with_context("op", operation.to_owned());
            match path.into() {
                Some(path) => error.with_context("key", absolute_path(path)),
                None => error,
            }
        })
    }
}

/// Resolves a `Server`, or one of its names, to an agent id. Other strings are left to the client to check.
fn agent_id(ctx: &Call, agency: &AgencyClient, agent: &Dynamic) -> Result<String> {
    let name = identifier(agent)?;
    if name.starts_with("AGNT-") || name.contains("://") {
        return Ok(name);
    }

    let ids: Vec<String> = agency.agents()?.into_iter().map(|agent| agent.id).collect();
    let agents = agent_handles(Run::of(ctx)?.as_ref(), agency, &ids)?;
    for (agent, id) in agents.iter().zip(ids) {
        if agent.has_any_name(&[&name])? {
            return Ok(id);
        }
    }
    Ok(name)
}

/// Treats a map in the position of the optional agent as the options, as in `agency::config(#{ timeout: 5 })`.
fn agent_and_options(agent: Option<Dynamic>, options: CallOptions) -> Result<(Option<Dynamic>, CallOptions)> {
    match agent {
        Some(map) if map.is_map() => Ok((None, options.replaced_by(map)?)),
        agent => Ok((agent, options)),
    }
}

/// One string, or an array of strings.
pub fn strings(value: &Dynamic, subject: &str) -> Result<Vec<ImmutableString>> {
    match value.read_lock::<Array>() {
        Some(items) => items.iter().map(|item| argument::string(item, subject)).collect(),
        None => Ok(vec![argument::string(value, subject)?]),
    }
}

/// Returns a parser that turns responses directly into script values, and stops at the deadline.
fn response_parser(run: &Run) -> JsonParser<'_> {
    JsonParser::new(&run.control, MAX_RESPONSE_DEPTH)
}

/// Converts a log index or an id to a script's signed integer, saturating at the maximum.
fn to_int(number: u64) -> INT {
    INT::try_from(number).unwrap_or(INT::MAX)
}

/// Calls a script's function with the value at a path; `()` if there is none.
fn call_with(ctx: &Call, function: &FnPtr, value: Option<&Value>) -> Result<Dynamic> {
    let value = value.cloned().map_or(Dynamic::UNIT, from_json);
    Ok(function.call_within_context(ctx, (value,))?)
}

/// Option `timeout: seconds`: limits the call with all its retries; defaults to the client's timeout, usually 30.
#[natives("agency")]
pub mod natives {
    /// An agency client.
    pub type Agency = AgencyClient;

    /// Creates an agency client, which connects on first use.
    ///
    /// `agency::connect(options: map) -> Agency`
    ///
    /// If all endpoints belong to the run's target, the client has its credentials and trust settings. The
    /// client stays with the agency that it first reaches: finding a different one at its endpoints raises
    /// `agency.other_agency`. At most one of `jwt_secret`, `jwt_secret_file`, `jwt_token` and `username` can be given.
    /// Option `endpoints: string | array`: required.
    /// Option `timeout: seconds = 30`: for one operation with all its retries.
    /// Option `connect_timeout: seconds = 5`.
    /// Option `discovery: boolean = true`: discovers the other agents; otherwise a redirect to one of them is an error.
    /// Option `velocypack: boolean = false`: see `agency::with_velocypack`.
    /// Option `jwt_secret: string`: signs the tokens.
    /// Option `jwt_secret_file: string`: a file with that secret, or a directory whose first file is used.
    /// Option `jwt_token: string`: a signed token; an empty one sends no credentials.
    /// Option `username: string`.
    /// Option `password: string`.
    /// Option `ca_file: string`: a PEM file with the certificates to trust.
    /// Option `insecure: boolean`: accepts any certificate.
    /// Option `client_cert: string`: a PEM file, for servers that require a client certificate.
    /// Option `client_key: string`: the PEM file with its key.
    /// Option `proxy: string`: as `--proxy`. With this or `connect_to`, the client has neither the run's route nor the
    ///   credentials of its target, and needs the permission to connect to all servers.
    /// Option `connect_to: string | array`: as `--connect-to`.
    /// Errors: `argument.invalid`, `argument.type`, `agency.no_endpoints`, `endpoint.invalid`, `auth.empty_secret`,
    /// `auth.secret_too_long`, `auth.secret_unreadable`, `http.ca_file`, `http.client_cert` (all 10);
    /// `permission.network`, `permission.files` (11).
    ///
    /// ```rhai
    /// let agency = agency::connect(#{ endpoints: ["tcp://127.0.0.1:8531"], jwt_secret: "secret", timeout: 5 });
    /// ```
    fn connect(run: &Run, options: CallOptions) -> Result<Agency> {
        connect::connect(run, &options)
    }

    /// Returns the client of the agency that this run was started with.
    ///
    /// `agency::current() -> Agency`
    ///
    /// Errors: `agency.no_target` (2001) when the run has none.
    ///
    /// ```rhai
    /// let agencies = [agency::current(), agency::connect(#{ endpoints: agency::endpoints() })];
    /// assert(agencies.all(|each| each.exists("Plan")));
    /// ```
    fn current(run: &Run) -> Result<Agency> {
        current_client(run)
    }

    /// Returns the configuration and Raft status of an agent.
    ///
    /// `agency.config(agent?: Server | string, options?: map) -> map`
    ///
    /// `agent` is a `Server`, or its id or name; it defaults to the presumed leader.
    /// Errors: `agency.unknown_agent` (10), and as for `get`.
    /// arangosh equivalent: `/_api/agency/config`.
    ///
    /// ```rhai
    /// let config = agency::config();
    /// print(`${config.leaderId} leads in term ${config.term}`);
    /// assert::equal(agency::config(agency::leader()).configuration.id, agency::leader());
    /// ```
    fn config(ctx: &Call, agency: &mut Agency, agent: Option<Dynamic>, options: CallOptions) -> Result<Dynamic> {
        let (agent, options) = agent_and_options(agent, options)?;
        within_timeout(agency, &options, |agency| {
            let agent = agent.map(|agent| agent_id(ctx, agency, &agent)).transpose()?;
            Ok(from_json(agency.config(agent.as_deref())?))
        })
    }

    /// Returns the tree and the Raft log of one agent, which can be very large.
    ///
    /// `agency.state(agent?: Server | string, options?: map) -> map`
    ///
    /// `agent` is a `Server`, or its id or name; it defaults to the presumed leader.
    /// Errors: `agency.unknown_agent` (10), and as for `get`.
    /// arangosh equivalent: `/_api/agency/state`, `dumpAgency`.
    ///
    /// ```rhai
    /// agency::set("Shop/open", true);
    /// assert::equal(agency::state().agency.arango.Shop, #{ open: true });
    /// ```
    fn state(
        ctx: &Call,
        run: &Run,
        agency: &mut Agency,
        agent: Option<Dynamic>,
        options: CallOptions,
    ) -> Result<Dynamic> {
        let (agent, options) = agent_and_options(agent, options)?;
        within_timeout(agency, &options, |agency| {
            let agent = agent.map(|agent| agent_id(ctx, agency, &agent)).transpose()?;
            Ok(agency.state_into(agent.as_deref(), &response_parser(run))?)
        })
    }

    /// Returns the leading agent; waits for an election if there is none.
    ///
    /// `agency.leader(options?: map) -> Server`
    ///
    /// Errors: as for `get`.
    /// arangosh equivalent: `agencyMgr.leader`.
    ///
    /// ```rhai
    /// print(`the leader is ${agency::leader()}`);
    /// ```
    fn leader(run: &Run, agency: &mut Agency, options: CallOptions) -> Result<ServerHandle> {
        within_timeout(agency, &options, |agency| {
            let id = agency.leader()?.id;
            // There is exactly one handle for each id.
            Ok(agent_handles(run, agency, &[id])?.remove(0))
        })
    }

    /// Lists the agents, each as a `Server`, in the order of their ids.
    ///
    /// `agency.agents(options?: map) -> array`
    ///
    /// Errors: as for `get`.
    /// arangosh equivalent: `agencyMgr.agents`.
    ///
    /// ```rhai
    /// for agent in agency::agents() {
    ///     print(agent);
    /// }
    /// ```
    fn agents(run: &Run, agency: &mut Agency, options: CallOptions) -> Result<Array> {
        within_timeout(agency, &options, |agency| {
            let ids: Vec<String> = agency.agents()?.into_iter().map(|agent| agent.id).collect();
            let agents = agent_handles(run, agency, &ids)?;
            Ok(agents.into_iter().map(Dynamic::from).collect())
        })
    }

    /// Checks the health of all agents.
    ///
    /// `agency.health(options?: map) -> map`
    ///
    /// Returns `healthy` (all respond and name the same leader), `leader_id` and `agents` (maps of `id`, `endpoint`,
    /// `leading`, `reachable`, `leader_id`, `term`, `commit_index`, `error`).
    /// Errors: as for `get`.
    ///
    /// ```rhai
    /// let health = agency::health();
    /// print(`the leader is ${health.leader_id}`);
    /// ```
    fn health(agency: &mut Agency, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            Ok(rhai::serde::to_dynamic(agency.health()?)?)
        })
    }

    /// Sends any HTTP request to the leader, or to a given agent; returns the response whatever its status.
    ///
    /// `agency.request(method: string, path: string, options?: map) -> map`
    ///
    /// The response is as for `http::request`. A POST request needs a body. With the option `agent` the request is sent
    /// once and redirects are returned as responses; without it redirects are followed and the request is retried while
    /// there is no leader.
    /// A batch that is repeated after a redirect or "no leader" may have been applied in part, so use `write` for
    /// changes.
    /// Options of `server::request` except `timeout`.
    /// Option `timeout: seconds`: defaults to the client's timeout.
    /// Option `agent: any`: a `Server`, or any of its names.
    /// Errors: `argument.invalid` (10); `agency.unknown_agent` (10); `agency.no_leader` (503), `agency.redirect_loop`
    /// (503), `agency.redirect_unknown` (600), `agency.timeout` (408), `agency.unreachable` (2001), `agency.reset`
    /// (2003).
    /// arangosh equivalent: `agencyMgr.getAgency`, `agencyMgr.postAgency`, `agencyMgr.call`, `agencyMgr.getAnyAgent`.
    ///
    /// ```rhai
    /// let response = agency::request("POST", "/_api/agency/read", #{ json: [["/arango/Plan"]] });
    /// assert::equal(response.code, 200);
    /// assert::equal(agency::request("GET", "/_api/agency/config", #{ agent: agency::leader() }).code, 200);
    /// ```
    fn request(
        ctx: &Call,
        run: &Run,
        agency: &mut AgencyClient,
        method: &str,
        path: &str,
        options: CallOptions,
    ) -> Result<Map> {
        let mut message = new_request(method, path, &options)?;
        run.check_server_control(&message)?;
        // The client chooses the content type, which may be VelocyPack, unless the script names one.
        let headers = message.headers.clone();
        set_body(&mut message, None, &options)?;
        let body = match message.body.as_slice() {
            [] => None,
            bytes => Some(bytes),
        };
        let request = AgencyRequest {
            method: &message.method,
            target: path,
            body,
            headers: &headers,
        };

        within_timeout(agency, &options, |agency| {
            let response = match options.value("agent")? {
                Some(agent) => agency.send_to_agent(&agent_id(ctx, agency, agent)?, &request),
                None => agency.send(&request),
            };
            response
                .map(text_response)
                .during(&format!("{} {path}", message.method), None)
        })
    }

    /// Returns a client of the same agency that sends and accepts VelocyPack, or JSON again.
    ///
    /// `agency.with_velocypack(on: boolean) -> Agency`
    ///
    /// JSON is the default. The format applies to all requests and responses, and changes no result.
    ///
    /// ```rhai
    /// let agency = agency::with_velocypack(true);
    /// let response = agency.request("GET", "/_api/agency/config");
    /// assert::equal(response.headers["content-type"], "application/x-velocypack");
    /// ```
    fn with_velocypack(agency: &mut AgencyClient, on: bool) -> AgencyClient {
        agency.clone().with_velocypack(on)
    }

    /// Lists the known endpoints of the agency, given or verified by discovery, the presumed leader first.
    ///
    /// `agency.endpoints() -> array`
    ///
    /// arangosh equivalent: `agencyMgr.endpoints`, `agencyMgr.urls`.
    ///
    /// ```rhai
    /// for endpoint in agency::endpoints() {
    ///     print(endpoint);
    /// }
    /// ```
    fn endpoints(agency: &mut AgencyClient) -> Result<Array> {
        Ok(agency.endpoints().into_iter().map(Dynamic::from).collect())
    }
}
