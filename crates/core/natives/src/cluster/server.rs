//! Methods of `Server`.

use std::fs::OpenOptions;
use std::io::{self, Read, Seek, SeekFrom};
use std::time::Duration;

use crate::activity::{Activity, ClusterChange};
use crate::cluster_error;
use agencysh_model::{Scope, paths};
use agencysh_runtime::argument;
use agencysh_runtime::prelude::*;
use nix::sys::signal::Signal;

use super::wait::{CheckResult, Observation, wait_from};
use super::{Action, Role, ServerHandle, status_json};
use crate::kinds;
use crate::system::http::response::text_response;
use crate::system::http::{new_request, set_body};
use crate::system::wait::within_timeout;
use crate::system::wait::{Wait, WaitAttempt};

/// The time that a single server gets to respond during a wait.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// The part of a log that is searched for its last lines.
const MAX_LOG_TAIL_BYTES: u64 = 64 << 20;

fn read_end_of_log(path: &PermittedPath) -> io::Result<Vec<u8>> {
    let mut file = path.open(OpenOptions::new().read(true))?;
    let start = file.metadata()?.len().saturating_sub(MAX_LOG_TAIL_BYTES);
    file.seek(SeekFrom::Start(start))?;

    let mut bytes = Vec::new();
    file.take(MAX_LOG_TAIL_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Changes the state of a server, if the run has permission to.
fn act(run: &Run, server: &ServerHandle, options: &CallOptions, action: Action) -> Result<()> {
    super::methods::require_control(run, server.cluster())?;
    run.control.check()?;

    let change = ClusterChange::Server(server.name().to_owned(), action.clone());
    options.within_timeout(&run.control, || {
        Activity::change(run, change, || server.cluster().act(server.name(), &action)).map_err(cluster_error)
    })
}

/// The id under which the supervision records the health of a server.
fn supervised_id(server: &ServerHandle) -> Result<String> {
    let server = server.identity()?;
    if server.role != Role::Agent
        && let Some(id) = server.id
    {
        return Ok(id);
    }
    let message = format!(
        "{} has no health status: only registered DB-servers and coordinators have one",
        server.name
    );
    Err(NativeError::arango(kinds::USAGE_ROLE, ErrorCode::BadParameter, message))
}

/// Waits until `check` accepts the ids of these DB-servers and coordinators. The wait ends if one is removed.
fn wait_for_members(
    run: &Run,
    servers: &[ServerHandle],
    wait: Wait,
    check: impl Fn(&Observation<'_>, &str) -> CheckResult,
) -> Result<()> {
    let Some(first) = servers.first() else { return Ok(()) };
    let ids = servers.iter().map(supervised_id).collect::<Result<Vec<_>>>()?;
    let entries = |id: &String| [paths::health(id), paths::removed_server(id), paths::short_id(id)];

    wait_from(
        run,
        first.cluster(),
        wait,
        Scope::of(ids.iter().flat_map(entries)),
        |seen| {
            for (server, id) in servers.iter().zip(&ids) {
                // An `Err` here would mean "not yet". So the error is made the result of the wait.
                let known = seen.tree.server(id);
                if known.entry(paths::REMOVED_SERVERS).exists() && known.reboot_id().is_none() {
                    let message = format!("{} has been removed from the cluster", server.name());
                    return Ok(Err(NativeError::arango(
                        kinds::CLUSTER_UNKNOWN_SERVER,
                        ErrorCode::BadParameter,
                        message,
                    )));
                }
                check(seen, id)?;
            }
            Ok(Ok(()))
        },
    )?
}

/// Waits until servers of one cluster are healthy, once for each kind of evidence.
pub(super) fn wait_for_health(run: &Run, servers: &[ServerHandle], options: &CallOptions) -> Result<()> {
    let names: Vec<&str> = servers.iter().map(ServerHandle::name).collect();
    let new_wait = || Wait::new(run, &format!("{} to be healthy", names.join(", ")), options);

    let mut agents = Vec::new();
    let mut members = Vec::new();
    for server in servers {
        let status = server.status()?;
        match status.role {
            Role::Agent => agents.push(status),
            Role::Single => new_wait()?.until(run, || probe_single(server))?,
            Role::DbServer | Role::Coordinator => members.push(server.clone()),
        }
    }

    if !agents.is_empty() {
        let check = |seen: &Observation<'_>| seen.check_agents(Some(&agents));
        wait_from(run, servers[0].cluster(), new_wait()?, Scope::servers(), check)?;
    }
    wait_for_members(run, &members, new_wait()?, |seen, id| seen.check_server(id))
}

/// Asks a single server for its database. One that is still starting may already tell its version.
fn probe_single(server: &ServerHandle) -> Result<WaitAttempt<()>> {
    let response = server
        .cluster()
        .request(server.name(), "GET", "/_api/database/current", None, PROBE_TIMEOUT);
    match response.map_err(cluster_error)?.status {
        ..500 => Ok(WaitAttempt::Done(())),
        status => Ok(WaitAttempt::NotYet(format!("status {status}").into())),
    }
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("server")]
pub mod natives {
    /// Suspends a server, as SIGSTOP does: it sends nothing, and requests to it wait.
    ///
    /// `server.suspend(options?: map) -> ()`
    ///
    /// Errors: `cluster.wrong_state` (10) when it is not running; `cluster.not_ours` (11) when this run cannot control
    /// it.
    /// arangosh equivalent: `instance.suspend()`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.suspend();
    /// assert::equal(dbserver.state(), "suspended");
    /// ```
    fn suspend(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        act(run, server, &options, Action::Suspend)
    }

    /// Resumes a suspended server.
    ///
    /// `server.resume(options?: map) -> ()`
    ///
    /// Errors: `cluster.wrong_state` (10) when it is not suspended; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.resume()`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.suspend();
    /// dbserver.resume();
    /// assert::equal(dbserver.state(), "running");
    /// ```
    fn resume(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        act(run, server, &options, Action::Resume)
    }

    /// Says that the script or its harness is going to stop or restart a server by its own means.
    ///
    /// `server.expect_down() -> ()`
    ///
    /// Otherwise, that fails a test with `cluster.crashed`, even if the server is back. The call applies to the current
    /// test, or to the next one if none is running, until `restart` is called. A server that is down by then may stay
    /// so. A test in Python includes its fixtures. `kill`, `stop`, `suspend` and `restart` do not need the call, and
    /// nor do a signal from `process::kill` and a request to `/_admin/shutdown` or `/_admin/debug/crash`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").expect_down();
    /// ```
    fn expect_down(server: &mut ServerHandle) -> Result<()> {
        server.cluster().expect_down(server.name()).map_err(cluster_error)
    }

    /// Kills a server without a shutdown, and waits until its state is "stopped".
    ///
    /// `server.kill(signal?: integer, options?: map) -> ()`
    ///
    /// `signal` defaults to `process::SIGKILL`; servers inside this process treat all signals alike. The server does
    /// not unregister from the agency.
    /// Errors: `cluster.wrong_state` (10) when it is not running; `argument.invalid` (10) for an unknown signal;
    /// `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.killWithCoreDump()`, and signal 9 to its process.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.kill();
    /// assert::equal(dbserver.state(), "stopped");
    /// assert(agency::exists("Current/DBServers/" + dbserver.id));
    /// ```
    fn kill(run: &Run, server: &mut ServerHandle, signal: Option<INT>, options: CallOptions) -> Result<()> {
        let number = signal.unwrap_or(Signal::SIGKILL as INT);
        let Some(signal) = crate::system::process::signals::by_number(number) else {
            bail!("{number} is not a signal that can be sent");
        };
        act(run, server, &options, Action::Kill(signal as i32))
    }

    /// Kills a server as a crash of its machine would: it loses the data that it has not synced to its disk.
    ///
    /// `server.power_off(options?: map) -> ()`
    ///
    /// A DB-server loses the entries of replicated logs that it got without `waitForSync` in the last 5 s. An agent
    /// loses only writes that it has not confirmed. `restart` starts it again.
    /// Errors: `cluster.unsupported` (9) unless it is inside this process; `cluster.wrong_state` (10) when it is not
    /// running.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.power_off();
    /// assert::equal(dbserver.state(), "stopped");
    /// dbserver.restart();
    /// ```
    fn power_off(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        act(run, server, &options, Action::PowerOff)
    }

    /// Stops a server gracefully and waits until it has ended; it is killed if that takes too long.
    ///
    /// `server.stop(options?: map) -> ()`
    ///
    /// A DB-server or coordinator unregisters from the agency.
    /// Errors: `cluster.wrong_state` (10) when it is not running; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.shutdownArangod(false)`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.stop();
    /// assert::equal(dbserver.state(), "stopped");
    /// ```
    fn stop(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        act(run, server, &options, Action::Stop)
    }

    /// Restarts a server with the same id and endpoint.
    ///
    /// `server.restart(arguments?: array, options?: map) -> ()`
    ///
    /// `arguments` are command-line options that replace those with the same names, such as
    /// `["--log.level", "agency=trace"]`; they also apply to later restarts. A running server is stopped first.
    /// Waits up to 60 s until the server responds and, if it is a DB-server or coordinator, has registered again.
    /// A restarted agent responds, but may not know a leader yet, since the others may still be down.
    /// Errors: `cluster.not_ready` and `cluster.ended_at_start` (4) when it does not come back; `cluster.unsupported`
    /// (9) for arguments of a server inside this process; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.restartOneInstance(moreArgs)`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// let before = dbserver.status();
    /// dbserver.restart();
    /// assert(dbserver.status().pid != before.pid && dbserver.port == before.port);
    /// assert::equal(agency::get("Current/ServersKnown/" + dbserver.id + "/rebootId"), 2);
    /// ```
    fn restart(run: &Run, server: &mut ServerHandle, arguments: Option<Array>, options: CallOptions) -> Result<()> {
        let mut words = Vec::new();
        for word in &arguments.unwrap_or_default() {
            words.push(argument::string(word, "each argument")?.to_string());
        }
        act(run, server, &options, Action::Restart(words))
    }

    /// Returns the health status that the supervision has recorded: "GOOD", "BAD" or "FAILED".
    ///
    /// `server.health(options?: map) -> string | ()`
    ///
    /// It is `()` for an agent, and for a server without a record. A server stays GOOD for some seconds after a fault;
    /// `server.wait_until_healthy` is not misled by that.
    /// Errors: those of `agency::get`.
    /// arangosh equivalent: `agencyMgr.checkServerHealth`.
    ///
    /// ```rhai
    /// assert::equal(cluster::find("dbserver1").health(), "GOOD");
    /// ```
    fn health(server: &mut ServerHandle, options: CallOptions) -> Result<Dynamic> {
        within_timeout(&server.cluster().agency().map_err(cluster_error)?, &options, |agency| {
            let identity = server.identity()?;
            if identity.role == Role::Agent {
                return Ok(Dynamic::UNIT);
            }
            let Some(id) = identity.id else {
                return Ok(Dynamic::UNIT);
            };

            let status = agency.get(&paths::health_status(id))?;
            Ok(from_json(status.unwrap_or_default()))
        })
    }

    /// Waits until the supervision marks a DB-server or coordinator as FAILED.
    ///
    /// `server.wait_until_failed(options?: map) -> ()`
    ///
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll`; `cluster.unknown_server` once it is removed; `usage.role` (10) for an agent.
    /// arangosh equivalent: `agencyMgr.serverFailed`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.suspend();
    /// dbserver.wait_until_failed();
    /// ```
    fn wait_until_failed(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        let goal = format!("{} to be FAILED", server.name());
        let wait = Wait::new(run, &goal, &options)?;
        wait_for_members(run, std::slice::from_ref(server), wait, |seen, id| {
            if seen.tree.server(id).is_failed() {
                Ok(())
            } else {
                Err(seen.describe(id))
            }
        })
    }

    /// Waits until a server is healthy: it runs, is GOOD, and sends heartbeats.
    ///
    /// `server.wait_until_healthy(options?: map) -> ()`
    ///
    /// A server stays GOOD for some seconds after a fault. So only a heartbeat that it sends during the wait counts,
    /// and the wait takes about a second at least. A single server only has to serve a request.
    /// One of several agents has to commit a log entry that the wait sends, and that changes nothing. If the run may
    /// not write to the agency, or reaches only a coordinator, it only has to agree with the majority on the leader,
    /// which an agent that has just been cut off still does.
    /// Option `timeout: seconds = 120`.
    /// Errors: as for `wait::poll`; `cluster.unknown_server` once it is removed.
    /// arangosh equivalent: `agencyMgr.serverHealthy`.
    ///
    /// ```rhai
    /// let dbserver = cluster::find("dbserver1");
    /// dbserver.restart();
    /// dbserver.wait_until_healthy();
    /// ```
    fn wait_until_healthy(run: &Run, server: &mut ServerHandle, options: CallOptions) -> Result<()> {
        wait_for_health(run, std::slice::from_ref(server), &options)
    }

    /// Returns the state of a server's process, such as "running", "suspended", "stopped" or "crashed".
    ///
    /// `server.state() -> string`
    ///
    /// It changes at once, unlike `server.health()`, which is the supervision's view. A server of a harness
    /// or behind an endpoint is asked, for up to a second. It is "stopped" if its own port refuses the connection,
    /// "unreachable" if it does not respond, as when it is suspended or cut off, and "unknown" if it cannot be asked.
    /// A very slow server is therefore "unreachable" too.
    /// Errors: `cluster.unknown_server` (10) when it is no longer part of the cluster.
    ///
    /// ```rhai
    /// assert::equal(cluster::find("agent1").state(), "running");
    /// ```
    fn state(server: &mut ServerHandle) -> Result<String> {
        Ok(server.observed_status()?.state.to_string())
    }

    /// Returns a map with the `pid`, `exit_status`, `arguments` and `state` of a server's process.
    ///
    /// `server.status() -> map`
    ///
    /// `pid` is `()` once the server has been stopped; servers inside this process have placeholder pids starting at
    /// 2147483648. `exit_status` is `()`, or a map with `exit` or `signal`. `arguments` is the command line. Unknown
    /// values are `()`. The map also has the properties that are listed at `cluster::servers`, without `cluster` and
    /// `short_name`.
    /// Errors: `cluster.unknown_server` (10) when it is no longer part of the cluster.
    /// arangosh equivalent: `instance.getStructure()`, `instance.status()`.
    ///
    /// ```rhai
    /// let status = cluster::find("agent1").status();
    /// assert::equal(status.state, "running");
    /// assert::equal(status.exit_status, ());
    /// ```
    fn status(server: &mut ServerHandle) -> Result<Dynamic> {
        let status = server.observed_status()?;
        // A process always has arguments, so an empty list means that they are unknown.
        let knows_arguments = !status.arguments.is_empty() || server.cluster().backend().kind().is_in_process();

        let mut members = status_json(status);
        if !knows_arguments {
            members["arguments"] = serde_json::Value::Null;
        }
        Ok(from_json(members.into()))
    }

    /// Returns the last lines of a server's log.
    ///
    /// `server.log_tail(lines: integer) -> string`
    ///
    /// `lines` is the maximum number of lines. Servers inside this process have no log of their own: the string is
    /// empty.
    /// Errors: `cluster.no_log` (2) when the file is unknown or cannot be read.
    ///
    /// ```rhai
    /// print(cluster::find("agent1").log_tail(10));
    /// ```
    fn log_tail(run: &Run, server: &mut ServerHandle, max_lines: INT) -> Result<String> {
        let Some(path) = server.status()?.log_file else {
            if server.cluster().backend().kind().is_in_process() {
                return Ok(String::new());
            }
            let message = format!("the log of {} is unknown: only its owner knows the file", server.name());
            return Err(NativeError::arango(kinds::CLUSTER_NO_LOG, ErrorCode::SysError, message));
        };

        let log = read_end_of_log(&run.permitted_host_path(&path)?).map_err(|error| {
            let message = format!("cannot read the log of {}: {error}", server.name());
            NativeError::arango(kinds::CLUSTER_NO_LOG, ErrorCode::SysError, message)
        })?;

        let log = String::from_utf8_lossy(&log);
        // A negative number selects no lines.
        let max_lines = usize::try_from(max_lines).unwrap_or(0);
        let mut lines: Vec<&str> = log.lines().rev().take(max_lines).collect();
        lines.reverse();
        Ok(lines.join("\n"))
    }

    /// Sends an HTTP request to a server, with the credentials of its cluster; redirects are not followed.
    ///
    /// `server.request(method: string, path: string, options?: map) -> map`
    ///
    /// The response is that of `http::request`.
    /// Options of `http::request` only `json`, `body`, `headers` and `timeout`.
    /// Errors: `http.unreachable`, `http.timeout` and others (2001) without a response; `permission.agency_writes`
    /// (11).
    /// arangosh equivalent: `agencyMgr.getAnyAgent(agent, path, method, body)`, which followed redirects.
    ///
    /// ```rhai
    /// let agent = cluster::find("agent1");
    /// let response = agent.request("GET", "/_api/agency/config");
    /// assert::equal(response.code, 200);
    /// assert::equal(json::parse(response.body).configuration.id, agent.id);
    /// ```
    fn request(run: &Run, server: &mut ServerHandle, method: &str, path: &str, options: CallOptions) -> Result<Map> {
        let timeout = options.duration("timeout")?.unwrap_or_default();
        let mut request = new_request(method, path, &options)?.timeout(timeout);
        run.check_server_control(&request)?;
        set_body(&mut request, None, &options)?;

        Ok(text_response(
            server.cluster().send(server.name(), request).map_err(cluster_error)?,
        ))
    }
}
