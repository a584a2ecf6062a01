//! Methods of `Instance`.

use std::time::Duration;

use agencysh_runtime::prelude::*;
use nix::sys::signal::Signal;

use super::wait::wait_for;
use super::{Action, Instance, Role, status_json};
use crate::response::{lossy_string, response_map};

const DEFAULT_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Changes the state of an instance, if the run may.
fn act(run: &Run, instance: &Instance, action: Action) -> Result<()> {
    run.require(Permission::Processes)?;
    run.deadline.check()?;
    Ok(instance.cluster().act(instance.name(), &action)?)
}

/// The id under which the supervision records the health of an instance.
fn supervised_id(instance: &Instance) -> Result<String> {
    let server = instance.server()?;
    server.id.filter(|_| server.role != Role::Agent).ok_or_else(|| {
        let message = format!(
            "{} has no health status: only registered DB-servers and coordinators have one",
            server.name
        );
        NativeError::arango("usage.role", ErrorCode::BadParameter, message)
    })
}

/// Parses command-line arguments: an array of strings, or a map of option names and values.
fn parse_arguments(arguments: &Dynamic) -> Result<Vec<String>> {
    if let Some(map) = arguments.read_lock::<Map>() {
        let mut argv = Vec::new();
        for (name, value) in map.iter() {
            let values = value.clone().into_array().unwrap_or_else(|_| vec![value.clone()]);
            argv.extend(values.iter().flat_map(|value| [format!("--{name}"), value.to_string()]));
        }
        return Ok(argv);
    }

    let argv = arguments.clone().into_array();
    let argv = argv.and_then(|argv| argv.into_iter().map(Dynamic::into_string).collect());
    argv.map_err(|_| wrong_type("arguments", "an array of strings, or a map of options", arguments))
}

#[natives("instance")]
pub mod natives {
    /// Suspends an instance, as SIGSTOP does: it sends nothing, and requests to it wait.
    ///
    /// `instance.suspend() -> ()`
    ///
    /// Errors: `cluster.wrong_state` (10) when it is not running; `cluster.not_ours` (11) when this run cannot control
    /// it.
    /// arangosh equivalent: `instance.suspend()`.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.suspend();
    /// assert::equal(dbserver.state, "suspended");
    /// ```
    fn suspend(run: &Run, instance: &mut Instance) -> Result<()> {
        act(run, instance, Action::Suspend)
    }

    /// Resumes a suspended instance.
    ///
    /// `instance.resume() -> ()`
    ///
    /// Errors: `cluster.wrong_state` (10) when it is not suspended; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.resume()`.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.suspend();
    /// dbserver.resume();
    /// assert::equal(dbserver.state, "running");
    /// ```
    fn resume(run: &Run, instance: &mut Instance) -> Result<()> {
        act(run, instance, Action::Resume)
    }

    /// Kills an instance, as a crash would, and waits until it has ended.
    ///
    /// `instance.kill(signal?: integer) -> ()`
    ///
    /// `signal` defaults to `process::SIGKILL`; servers inside this process treat all signals alike. The server does
    /// not unregister from the agency.
    /// Errors: `cluster.wrong_state` (10) when it is not running; `argument.invalid` (10) for an unknown signal;
    /// `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.killWithCoreDump()`, and signal 9 to its process.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.kill();
    /// assert::equal(dbserver.state, "stopped");
    /// assert(agency::current().exists("Current/DBServers/" + dbserver.id));
    /// ```
    fn kill(run: &Run, instance: &mut Instance, signal: Option<INT>) -> Result<()> {
        let number = i32::try_from(signal.unwrap_or(Signal::SIGKILL as INT)).unwrap_or_default();
        act(run, instance, Action::Kill(number))
    }

    /// Kills an instance as a crash of its machine would: it loses the data that it has not synced to its disk.
    ///
    /// `instance.power_off() -> ()`
    ///
    /// A DB-server loses the entries of replicated logs that it got without `waitForSync` in the last 5 s. An agent
    /// loses only writes that it has not confirmed. `restart` starts it again.
    /// Errors: `cluster.unsupported` (9) unless it is inside this process; `cluster.wrong_state` (10) when it is not
    /// running.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.power_off();
    /// assert::equal(dbserver.state, "stopped");
    /// dbserver.restart();
    /// ```
    fn power_off(run: &Run, instance: &mut Instance) -> Result<()> {
        act(run, instance, Action::PowerOff)
    }

    /// Stops an instance gracefully and waits until it has ended; it is killed if that takes too long.
    ///
    /// `instance.stop() -> ()`
    ///
    /// A DB-server or coordinator unregisters from the agency.
    /// Errors: `cluster.wrong_state` (10) when it is not running; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.shutdownArangod(false)`.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.stop();
    /// assert::equal(dbserver.state, "stopped");
    /// ```
    fn stop(run: &Run, instance: &mut Instance) -> Result<()> {
        act(run, instance, Action::Stop)
    }

    /// Restarts an instance with the same id and endpoint.
    ///
    /// `instance.restart(arguments?: array | map) -> ()`
    ///
    /// `arguments` are command-line options that replace those with the same names, as an array or as a map such as
    /// `#{ "log.level": "agency=trace" }`; they also apply to later restarts. A running instance is stopped first.
    /// Returns when it responds, a DB-server or coordinator when it is registered again, within 60 s.
    /// Errors: `cluster.not_ready` and `cluster.ended_at_start` (4) when it does not come back; `cluster.unsupported`
    /// (9) for arguments of a server inside this process; `cluster.not_ours` (11).
    /// arangosh equivalent: `instance.restartOneInstance(moreArgs)`.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// let before = dbserver.status();
    /// dbserver.restart();
    /// assert(dbserver.pid != before.pid && dbserver.port == before.port);
    /// assert::equal(agency::current().get("Current/ServersKnown/" + dbserver.id + "/rebootId"), 2);
    /// ```
    fn restart(run: &Run, instance: &mut Instance, arguments: Option<Dynamic>) -> Result<()> {
        let arguments = arguments.unwrap_or_else(|| rhai::Array::new().into());
        act(run, instance, Action::Restart(parse_arguments(&arguments)?))
    }

    /// Waits until the supervision says that a DB-server or coordinator is FAILED.
    ///
    /// `instance.wait_until_failed(options?: map) -> ()`
    ///
    /// Option: `timeout` (120 s).
    /// Errors: `wait.timeout` and `deadline.reached`, as for `shard.wait_for_failover`; `usage.role` (10) for an agent.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.suspend();
    /// dbserver.wait_until_failed();
    /// ```
    #[options("timeout")]
    fn wait_until_failed(run: &Run, instance: &mut Instance, options: CallOptions) -> Result<()> {
        let id = supervised_id(instance)?;
        let goal = format!("{} to be FAILED", instance.name());
        wait_for(run, instance.cluster(), &goal, &options, |seen| {
            if seen.tree.server(&id).is_failed() {
                Ok(())
            } else {
                Err(seen.describe(&id))
            }
        })
    }

    /// Waits until a DB-server or coordinator runs, is GOOD, and sends heartbeats.
    ///
    /// `instance.wait_until_healthy(options?: map) -> ()`
    ///
    /// A server stays GOOD for some seconds after a fault. So only a heartbeat that it sends during the wait counts,
    /// and the wait takes about a second at least. Option: `timeout` (120 s).
    /// Errors: `wait.timeout` and `deadline.reached`, as for `shard.wait_for_failover`; `usage.role` (10) for an agent.
    ///
    /// ```rhai
    /// let dbserver = cluster::current().find("dbserver1");
    /// dbserver.restart();
    /// dbserver.wait_until_healthy();
    /// ```
    #[options("timeout")]
    fn wait_until_healthy(run: &Run, instance: &mut Instance, options: CallOptions) -> Result<()> {
        let id = supervised_id(instance)?;
        let goal = format!("{} to be healthy", instance.name());
        wait_for(run, instance.cluster(), &goal, &options, |seen| seen.check_server(&id))
    }

    /// Returns the properties of an instance as a map.
    ///
    /// `instance.status() -> map`
    ///
    /// The keys are those listed at `cluster.instances`, without `cluster` and `short_name`.
    /// Errors: `cluster.unknown_server` (10) when it is no longer part of the cluster.
    /// arangosh equivalent: `instance.getStructure()`, `instance.status()`.
    ///
    /// ```rhai
    /// let status = cluster::current().find("agent1").status();
    /// assert::equal(status.state, "running");
    /// assert::equal(status.exit_status, ());
    /// ```
    fn status(instance: &mut Instance) -> Result<Dynamic> {
        Ok(from_json(status_json(instance.server()?).into()))
    }

    /// Returns the last lines of an instance's log.
    ///
    /// `instance.log_tail(lines: integer) -> string`
    ///
    /// `lines` is the maximum number of lines. Servers inside this process have no log of their own: the string is
    /// empty.
    /// Errors: `cluster.no_log` (2) when the file cannot be read.
    ///
    /// ```rhai
    /// print(cluster::current().find("agent1").log_tail(10));
    /// ```
    fn log_tail(run: &Run, instance: &mut Instance, max_lines: INT) -> Result<String> {
        let Some(path) = instance.server()?.log_file else {
            return Ok(String::new());
        };

        let log = run.permitted_host_path(&path)?.read().map_err(|error| {
            let message = format!("cannot read the log of {}: {error}", instance.name());
            NativeError::arango("cluster.no_log", ErrorCode::SysError, message)
        })?;

        let log = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = log.lines().collect();
        let max_lines = usize::try_from(max_lines).unwrap_or_default();
        let start = lines.len().saturating_sub(max_lines);
        Ok(lines[start..].join("\n"))
    }

    /// Sends an HTTP request to an instance, with the credentials of its cluster; redirects are not followed.
    ///
    /// `instance.request(method: string, path: string, options?: map) -> map`
    ///
    /// Options: `json` (any value, sent as the body) and `timeout` (10, seconds, limited by the deadline). Returns
    /// `code`, `message`, `headers`, `body`, as `http::request` does.
    /// Errors: `http.unreachable`, `http.timeout` and others (2001) without a response; `permission.agency_writes`
    /// (11).
    /// arangosh equivalent: `agencyMgr.getAnyAgent(agent, path, method, body)`, which followed redirects.
    ///
    /// ```rhai
    /// let agent = cluster::current().find("agent1");
    /// let response = agent.request("GET", "/_api/agency/config");
    /// assert::equal(response.code, 200);
    /// assert::equal(json::parse(response.body).configuration.id, agent.id);
    /// ```
    #[options("json", "timeout")]
    fn request(run: &Run, instance: &mut Instance, method: &str, path: &str, options: CallOptions) -> Result<Map> {
        run.check_send_to_arangodb(method, path)?;
        let body = options.value("json")?.map(to_json).transpose()?;
        let timeout = options.duration("timeout")?.unwrap_or(DEFAULT_REQUEST_TIMEOUT);

        let mut response = instance
            .cluster()
            .request(instance.name(), method, path, body.as_ref(), timeout)?;

        let body = lossy_string(std::mem::take(&mut response.body));
        let mut map = response_map(response);
        map.insert("body".into(), body.into());
        Ok(map)
    }
}
