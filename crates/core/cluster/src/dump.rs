//! Dumps of the agents of a cluster.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_dump::{
    AgentProcessState, DumpDestination, DumpOptions, DumpProgress, DumpTarget, cluster_dump_stem, discover_agents,
    dump_agency,
};

use crate::{Cluster, Result, Role, Server, State};

impl Cluster {
    /// Writes a dump of all reachable agents to a zip archive in `folder` and returns its path.
    ///
    /// # Errors
    /// The archive cannot be written. It is not an error if agents do not respond.
    pub fn dump(&self, folder: impl Into<PathBuf>) -> Result<PathBuf> {
        let number = u64::try_from(self.number()).ok();
        let stem = cluster_dump_stem(number.unwrap_or(1));
        let destination = DumpDestination::Folder {
            folder: folder.into(),
            stem,
        };
        let options = DumpOptions {
            number,
            ..DumpOptions::new(destination)
        };

        let client = self.agency()?;
        let agents = self.dump_targets(options.total_timeout)?;
        let check_stop = || self.control().check();
        let ignore_progress = &mut |_: DumpProgress<'_>| {};
        Ok(dump_agency(&client, &agents, &options, &check_stop, ignore_progress)?.archive)
    }

    /// The servers to ask in [`dump_agency`]. `timeout` limits the search for those of a discovered cluster, which
    /// needs no leader, and may find only a coordinator.
    ///
    /// # Errors
    /// The servers do not start.
    pub fn dump_targets(&self, timeout: Duration) -> Result<Vec<DumpTarget>> {
        if self.backend().given_agency().is_some() {
            let mut targets = discover_agents(&self.agency()?, timeout);
            // A harness's names are used only if all agents have one, so that no name occurs twice.
            let listed = |target: &DumpTarget| self.backend().cached_server(target.id.as_deref()?);
            if let Some(servers) = targets.iter().map(listed).collect::<Option<Vec<_>>>() {
                for (target, server) in targets.iter_mut().zip(servers) {
                    target.name = server.name;
                }
            }
            return Ok(targets);
        }
        Ok(self
            .servers_with(Role::Agent)?
            .into_iter()
            .map(DumpTarget::from)
            .collect())
    }
}

impl From<Server> for DumpTarget {
    fn from(server: Server) -> Self {
        let state = match server.state {
            // The dump finds out by itself whether an attached agent responds.
            State::Running | State::Unknown | State::Unreachable => AgentProcessState::Alive,
            State::Suspended => AgentProcessState::Suspended,
            State::Stopped | State::Crashed => AgentProcessState::Dead {
                end: describe_end(&server),
            },
        };
        Self {
            pid: server.process_id(),
            name: server.name,
            id: server.id,
            url: server.url,
            state,
        }
    }
}

fn describe_end(server: &Server) -> String {
    let exit = server.exit.unwrap_or_default();
    let how = match (exit.signal, exit.code) {
        (Some(signal), _) => format!("signal {signal}"),
        (None, Some(code)) => format!("exit code {code}"),
        (None, None) => server.state.to_string(),
    };
    if server.state == State::Crashed {
        format!("{how} (crashed)")
    } else {
        how
    }
}
