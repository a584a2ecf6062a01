//! The methods that change the settings of running servers: the timing of agents, and log levels.

use agencysh_runtime::argument::{self, as_float};
use agencysh_runtime::check_keys;
use agencysh_runtime::prelude::*;
use serde_json::{Value, json};

use super::{running_servers, send};
use crate::cluster::{Cluster, Role, ServerHandle};
use crate::cluster_error;
use crate::kinds;

/// The names of one setting of an agent.
struct AgentSetting {
    /// The key that scripts use.
    option: &'static str,
    /// The key in the body of `PUT /_api/agency/config`.
    request_key: &'static str,
    /// The key in the response to `GET /_api/agency/config`.
    response_key: &'static str,
}

const AGENT_SETTINGS: [AgentSetting; 5] = [
    AgentSetting {
        option: "supervision_delay_add_follower",
        request_key: "delayAddFollower",
        response_key: "supervision delay add follower job time",
    },
    AgentSetting {
        option: "supervision_delay_failed_follower",
        request_key: "delayFailedFollower",
        response_key: "supervision delay failed follower job time",
    },
    AgentSetting {
        option: "supervision_failed_leader_adds_follower",
        request_key: "failedLeaderAddsFollower",
        response_key: "supervision FailedLeader job adds a new follower",
    },
    AgentSetting {
        option: "supervision_grace_period",
        request_key: "gracePeriod",
        response_key: "supervision grace period",
    },
    AgentSetting {
        option: "supervision_ok_threshold",
        request_key: "okThreshold",
        response_key: "supervision ok threshold",
    },
];

/// Calls `change` for each server, also after a failure. `change` returns the previous settings of its server, and
/// these are collected by server name, so that a script can restore them.
///
/// # Errors
/// `cluster.not_configured` if any failed, with all failures and results in its context.
fn change_all(
    servers: &[ServerHandle],
    run: &Run,
    description: &str,
    change: impl Fn(&ServerHandle) -> Result<Dynamic>,
) -> Result<Map> {
    let mut previous = Map::new();
    let mut failures = Map::new();
    for server in servers {
        match change(server) {
            Ok(result) => {
                previous.insert(server.name().into(), result);
            }
            Err(error) => {
                failures.insert(server.name().into(), error.message().to_owned().into());
            }
        }
        run.control.check()?;
    }

    if failures.is_empty() {
        return Ok(previous);
    }

    let names: Vec<String> = failures.keys().map(ToString::to_string).collect();
    let message = format!("{description} failed on {}", names.join(", "));
    let error = NativeError::arango(kinds::CLUSTER_NOT_CONFIGURED, ErrorCode::Internal, message);
    Err(error
        .with_context("failures", failures)
        .with_context("previous", previous))
}

/// Validates settings. This happens before the first request, because agents ignore invalid values.
fn check_settings(settings: &Map) -> Result<()> {
    check_keys(settings, &AGENT_SETTINGS.map(|setting| setting.option))?;
    settings.iter().try_for_each(|(key, value)| check_setting(key, value))
}

/// Validates the result of an earlier `configure_agents`: a map from each agent's name to its settings, or to `()`.
fn check_settings_by_agent(by_agent: &Map) -> Result<()> {
    for (agent, value) in by_agent.iter().filter(|(_, value)| !value.is_unit()) {
        let settings = value
            .read_lock::<Map>()
            .ok_or_else(|| argument::wrong_type(agent, "a map", value))?;
        check_settings(&settings)?;
    }
    Ok(())
}

fn check_setting(key: &str, value: &Dynamic) -> Result<()> {
    let number = as_float(value);
    let (is_valid, expected) = match key {
        "supervision_failed_leader_adds_follower" => (value.is_bool(), "a boolean"),
        "supervision_delay_add_follower" | "supervision_delay_failed_follower" => (
            number.is_some_and(|number| number >= 0.0 && number.fract() == 0.0),
            "a non-negative whole number of seconds",
        ),
        _ => (
            number.is_some_and(|number| number > 0.0 && number.is_finite()),
            "a positive number of seconds",
        ),
    };

    ensure!(is_valid, "'{key}' must be {expected}, not {value}");
    Ok(())
}

/// Changes settings of an agent; returns their previous values.
fn configure_agent(run: &Run, agent: &ServerHandle, changes: &Map) -> Result<Dynamic> {
    let path = "/_api/agency/config";
    let before = send(agent, "GET", path, None, run)?;

    let mut requested = Map::new();
    let mut previous = Map::new();
    for setting in &AGENT_SETTINGS {
        let Some(new) = changes.get(setting.option) else {
            continue;
        };
        requested.insert(setting.request_key.into(), new.clone());
        if let Some(old) = before["configuration"].get(setting.response_key) {
            previous.insert(setting.option.into(), from_json(old.clone()));
        }
    }

    let body = to_json(&Dynamic::from_map(requested))?;
    send(agent, "PUT", path, Some(&body), run)?;
    Ok(Dynamic::from_map(previous))
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("cluster")]
pub mod natives {
    /// Changes the configuration of all running agents.
    ///
    /// `cluster.configure_agents(changes: map, options?: map) -> map`
    ///
    /// `changes` has any of `supervision_grace_period`, `supervision_ok_threshold`, `supervision_delay_add_follower`,
    /// `supervision_delay_failed_follower` (seconds; the delays in whole seconds) and
    /// `supervision_failed_leader_adds_follower`; or it is the result of an earlier call, which is
    /// restored. Returns the previous values by agent name. To delay the replacement of a failed follower, set both
    /// delays, because either job replaces it.
    /// Errors: `argument.invalid` (10) before any agent is changed; `cluster.not_configured` (4) after all were tried,
    /// with `failures` and `previous` in its `context`.
    /// arangosh equivalent: `agencyMgr.delaySupervisionFailoverActions(value)`, which stopped at the first failure.
    ///
    /// ```rhai
    /// let before = cluster::configure_agents(#{ supervision_delay_add_follower: 7 });
    /// assert::equal(before.agent1.supervision_delay_add_follower, 0);
    /// assert::equal(cluster::configure_agents(before).agent1.supervision_delay_add_follower, 7);
    /// ```
    fn configure_agents(run: &Run, cluster: &mut Cluster, changes: Map, options: CallOptions) -> Result<Map> {
        options.within_timeout(&run.control, || {
            cluster.check_writable("configure agents").map_err(cluster_error)?;
            let known = cluster.servers_with(Role::Agent).map_err(cluster_error)?;
            // If the keys are names of agents, the argument is the result of an earlier call.
            let is_restore =
                !changes.is_empty() && changes.keys().all(|key| known.iter().any(|agent| agent.name == **key));
            if is_restore {
                check_settings_by_agent(&changes)?;
            } else {
                check_settings(&changes)?;
            }

            let agents = running_servers(cluster, Some(Role::Agent))?;
            change_all(&agents, run, "the change of the configuration", |agent| {
                if !is_restore {
                    return configure_agent(run, agent, &changes);
                }
                match changes.get(agent.name()).and_then(|own| own.clone().try_cast::<Map>()) {
                    Some(previous) => configure_agent(run, agent, &previous),
                    None => Ok(Dynamic::UNIT),
                }
            })
        })
    }

    /// Sets a log level of all running servers, or of those with one role.
    ///
    /// `cluster.set_log_level(role: string | (), topic: string, level: string, options?: map) -> map`
    ///
    /// `role` is `()` for all; `topic` is a log topic such as `agency`; `level` one of its levels, such as `trace`.
    /// Returns the previous levels by server name.
    /// Errors: `argument.invalid` (10) for another role; `cluster.not_configured` (4) after all were tried.
    /// arangosh equivalent: `instance.setLogLevel(level)` and PUT `/_admin/log/level`.
    ///
    /// ```rhai
    /// let before = cluster::set_log_level("agent", "supervision", "debug");
    /// assert::equal(before.keys(), ["agent1", "agent2", "agent3"]);
    /// cluster::set_log_level((), "supervision", before.agent1);
    /// ```
    fn set_log_level(
        run: &Run,
        cluster: &mut Cluster,
        role: Dynamic,
        topic: &str,
        level: &str,
        options: CallOptions,
    ) -> Result<Map> {
        options.within_timeout(&run.control, || {
            cluster.check_writable("set log levels").map_err(cluster_error)?;
            let role = if role.is_unit() {
                None
            } else {
                Some(argument::string(&role, "role")?.parse().map_err(cluster_error)?)
            };

            let servers = running_servers(cluster, role)?;
            change_all(&servers, run, "the change of the log level", |server| {
                let path = "/_admin/log/level";
                let before = send(server, "GET", path, None, run)?;
                send(server, "PUT", path, Some(&json!({ topic: level })), run)?;
                let before = before.get(topic).and_then(Value::as_str).unwrap_or_default();
                Ok(before.to_lowercase().into())
            })
        })
    }
}
