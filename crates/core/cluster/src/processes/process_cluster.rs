//! The processes of a cluster: monitoring, control requests, restarts, additional servers and shutdown.

use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use agencysh_os::atomic_file;
use agencysh_os::directory_lock::DirectoryLock;
use agencysh_os::poll;
use nix::sys::signal::Signal;

use super::control::{ControlRequest, ControlResponse, ControlSocket, PendingRequest, ServerStatus};
use super::options::{ClusterOptions, server_name};
use super::server::{ServerProcess, UnexpectedExit};
use super::startup::START_TIMEOUT;
use super::topology::TOPOLOGY_FILE;
use super::{Installation, ProcessClusterError, Result, ports};
use crate::backend::no_faults;
use crate::{Action, ClusterError, Role, State, Topology, TopologyServer};

/// Time between SIGTERM and SIGKILL.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// Time limit for writing the response to `cluster down` before this process ends.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A running cluster; its servers are stopped when it is dropped.
#[derive(Debug)]
pub struct ProcessCluster {
    pub(super) options: ClusterOptions,
    pub(super) installation: Installation,
    pub(super) processes: Vec<ServerProcess>,
    /// Unexpected exits so far.
    pub(super) exits: Vec<UnexpectedExit>,
    pub(super) control: ControlSocket,
    /// Keeps other clusters out of the data directory.
    pub(super) _lock: DirectoryLock,
}

impl ProcessCluster {
    /// The servers and how to reach them.
    pub fn topology(&self) -> Topology {
        Topology {
            version: 1,
            agents: self.servers_with(Role::Agent),
            dbservers: self.servers_with(Role::DbServer),
            coordinators: self.servers_with(Role::Coordinator),
            single: self.servers_with(Role::Single).pop(),
            jwt_secret_file: self.options.launch.jwt_secret_file.clone(),
            ca_file: self.ca_file(),
            control: Some(self.control.path.clone()),
            launch: Some(crate::TopologyLaunch {
                arangod: self.options.launch.arangod.clone(),
                supervision: self.options.launch.is_supervised(),
                wait_for_sync: self.options.launch.wait_for_sync,
            }),
        }
    }

    fn servers_with(&self, role: Role) -> Vec<TopologyServer> {
        let servers = self.processes.iter().map(|process| &process.status.server);
        servers.filter(|server| server.role == role).cloned().collect()
    }

    pub(super) fn write_topology(&self) -> Result<()> {
        self.topology().write(&self.options.topology)
    }

    /// Returns whether the topology is in a file that this cluster may update and remove. A pipe gets it only once.
    fn owns_topology_file(&self) -> bool {
        let path = &self.options.topology;
        let is_of_other = || Topology::read(path).is_ok_and(|file: Topology| file.control != self.topology().control);
        !atomic_file::is_stream(path) && TOPOLOGY_FILE.check(path).is_ok() && !is_of_other()
    }

    /// Executes a control request and sends its response. Returns true if it has stopped the cluster.
    pub(super) fn handle_request(&mut self, pending: &PendingRequest) -> bool {
        let PendingRequest {
            request,
            response,
            written,
        } = pending;

        if *request == ControlRequest::Down {
            self.shutdown(STOP_TIMEOUT);
            // The client may have disconnected, so that sending fails.
            let _ = response.send(ControlResponse::Done(self.status()));
            // This process may exit now, so the response must be written first.
            let _ = written.recv_timeout(RESPONSE_TIMEOUT);
            return true;
        }

        self.processes.iter_mut().for_each(ServerProcess::detect_suspension);
        let result = match request {
            ControlRequest::Act { server, action } => self.act(server, action),
            ControlRequest::Restart { server, arguments } => {
                let run = RunControl::default();
                self.restart(server, arguments, &run).map_err(Into::into)
            }
            // Every successful response has the status, and `Down` was handled above.
            ControlRequest::Status | ControlRequest::Down => Ok(()),
        };
        // The client may have disconnected.
        let _ = response.send(match result {
            Ok(()) => ControlResponse::Done(self.status()),
            Err(error) => ControlResponse::Refused(error.to_string()),
        });

        if self.owns_topology_file() {
            // If the file cannot be written, readers see the previous content.
            let _ = self.write_topology();
        }
        false
    }

    /// Stops all servers and removes the topology file. Servers that are still running after the timeout are killed.
    pub fn shutdown(&mut self, timeout: Duration) {
        self.stop_all(timeout);
        if self.owns_topology_file() {
            // The file may have been removed already.
            let _ = std::fs::remove_file(&self.options.topology);
        }
    }

    /// Stops all servers: the agents last, because the others unregister there.
    pub(super) fn stop_all(&mut self, timeout: Duration) {
        let begin = Instant::now();
        for role in Role::ALL.into_iter().rev() {
            let processes = self.processes.iter_mut().rev();
            let processes = processes.filter(|process| process.status.server.role == role);
            // Each role gets some time, even if the previous role has used up the timeout.
            let remaining = timeout.saturating_sub(begin.elapsed()).max(STOP_TIMEOUT.min(timeout));
            stop(processes.collect(), remaining);
        }
    }

    /// Stops the processes from this index on and removes them.
    pub(super) fn remove_processes_from(&mut self, first: usize) {
        stop(self.processes[first..].iter_mut().collect(), STOP_TIMEOUT);
        self.processes.truncate(first);
    }

    /// Polls all processes, records those that have ended unexpectedly since the last call, and returns them.
    pub(super) fn check_processes(&mut self) -> &[UnexpectedExit] {
        let known = self.exits.len();
        for process in &mut self.processes {
            self.exits.append(&mut process.crashes_at_stop);
        }
        self.exits.extend(
            self.processes
                .iter_mut()
                .filter_map(ServerProcess::poll_unexpected_exit),
        );
        &self.exits[known..]
    }

    /// State of all servers.
    pub fn status(&self) -> Vec<ServerStatus> {
        let mut statuses = Vec::new();
        for process in &self.processes {
            let arguments = process.command.arguments.iter();
            statuses.push(ServerStatus {
                arguments: arguments
                    .map(|argument| argument.to_string_lossy().into_owned())
                    .collect(),
                ..process.status.clone()
            });
        }
        statuses
    }

    pub(super) fn index_of(&self, server: &str) -> Result<usize> {
        let index = self.processes.iter().position(|process| process.name() == server);
        index.ok_or_else(|| ProcessClusterError::UnknownServer {
            name: server.to_owned(),
        })
    }

    /// Changes the state of the server with this name. A restart does not wait until it is ready.
    pub(super) fn act(&mut self, server: &str, action: &Action) -> crate::Result<()> {
        let index = self.index_of(server)?;
        let process = &mut self.processes[index];
        process.detect_suspension();
        action.check(server, process.status.state)?;

        match action {
            Action::Suspend => process.suspend(),
            Action::Resume => {
                process.signal(Signal::SIGCONT);
                process.status.state = State::Running;
            }
            Action::Kill(number) => {
                let is_suspended = process.status.state == State::Suspended;
                process.signal(parse_signal(*number)?);
                // A suspended process handles most signals only after SIGCONT; see `stop` for why others get none.
                if is_suspended {
                    process.signal(Signal::SIGCONT);
                }
                process.wait_stopped();
            }
            Action::PowerOff => return Err(no_faults()),
            Action::Stop => stop(vec![process], STOP_TIMEOUT),
            Action::Restart(arguments) => {
                stop(vec![&mut *process], STOP_TIMEOUT);
                process.restart(arguments)?;
            }
        }
        Ok(())
    }

    /// Starts a server again, after stopping it if it runs; `arguments` replace options with the same names. Returns
    /// when the server responds and, if it is a member, has registered again.
    ///
    /// # Errors
    /// There is no such server, or it does not start.
    pub fn restart(&mut self, server: &str, arguments: &[String], run: &RunControl) -> Result<()> {
        let index = self.index_of(server)?;
        let readiness = self.readiness()?;
        // A member has registered again when its reboot id has grown.
        let reboot_id = readiness.reboot_id(&self.processes[index]);
        stop(vec![&mut self.processes[index]], STOP_TIMEOUT);

        let process = &mut self.processes[index];
        let old_arguments = process.command.arguments.clone();
        process.restart(arguments)?;

        let ready = self.wait_ready(index..index + 1, START_TIMEOUT, run, |processes| {
            let process = &processes[0];
            if !readiness.responds(process) {
                return Some(format!("{} does not respond", process.name()));
            }
            if let Some(before) = reboot_id
                && readiness.reboot_id(process).is_none_or(|current| current <= before)
            {
                return Some(format!("{} is not registered again", process.name()));
            }
            None
        });

        // An option that the server rejects must not prevent all later restarts.
        if !self.processes[index].is_alive() {
            self.processes[index].command.arguments = old_arguments;
        }
        ready?;
        self.write_topology()
    }

    /// Starts an additional DB-server and returns its name.
    ///
    /// # Errors
    /// It does not start, or is not ready in time.
    pub fn add_dbserver(&mut self, run: &RunControl) -> Result<String> {
        let role = Role::DbServer;
        let mut number = 1;
        while self.index_of(&server_name(role, number)).is_ok() {
            number += 1;
        }
        let name = server_name(role, number);

        let servers = [(role, number)];
        let first = self.processes.len();
        let fixed_ports = None;
        let reserved = ports::reserve(&self.options, &servers, fixed_ports)?;
        self.start_servers(&servers, reserved, &self.agents())?;

        let ready = self.wait_members(first, START_TIMEOUT, run);
        if let Err(error) = ready.and_then(|()| self.write_topology()) {
            self.remove_processes_from(first);
            return Err(error);
        }
        Ok(name)
    }
}

impl Drop for ProcessCluster {
    fn drop(&mut self) {
        self.stop_all(STOP_TIMEOUT);
    }
}

pub(crate) fn parse_signal(number: i32) -> crate::Result<Signal> {
    Signal::try_from(number).map_err(|_| ClusterError::InvalidArgument(format!("invalid signal number {number}")))
}

/// Sends SIGTERM to all processes, and SIGKILL to those that are still running after the timeout.
fn stop(mut processes: Vec<&mut ServerProcess>, timeout: Duration) {
    processes.retain(|process| process.is_alive());
    for process in &mut processes {
        // A suspended process needs SIGCONT to handle SIGTERM. If SIGCONT were sent later, it could discard the SIGSTOP
        // by which LeakSanitizer stops the threads at exit, and the process would hang.
        process.signal(Signal::SIGCONT);
        process.signal(Signal::SIGTERM);
    }

    let begin = Instant::now();
    for process in &mut processes {
        if !poll::until(timeout.saturating_sub(begin.elapsed()), || process.poll_stopped()) {
            process.status.was_killed = true;
            process.signal(Signal::SIGKILL);
            process.wait_stopped();
        }
    }
}
