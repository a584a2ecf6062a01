//! The agency and etcd as processes, behind one trait, so that both get the same load and the same faults.

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use xshell::{Shell, cmd};

use super::{Bench, http};
use crate::cluster::{Cluster, send_signal};

const ETCD_MEMBERS: usize = 3;
const ELECTION_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone, Copy)]
pub(super) enum Operation<'a> {
    Read,
    Write { value: &'a str },
}

pub(super) struct MemberStatus {
    id: String,
    /// The leader according to this member.
    leader_id: String,
}

/// A replicated key-value store. Its members are identified by their index in `addresses`.
pub(super) trait Store: Sync {
    fn addresses(&self) -> &[SocketAddr];

    /// Path and body of the POST request for an operation on a key.
    fn request(&self, operation: Operation, key: &str) -> (&'static str, String);

    /// Returns `None` if the member does not respond.
    fn status(&self, member: usize) -> Option<MemberStatus>;

    /// Sends SIGKILL.
    fn kill(&mut self, member: usize) -> Result<()>;

    fn restart(&mut self, member: usize) -> Result<()>;

    /// Waits until all members agree on a leader, and returns it.
    fn leader(&self) -> Result<usize> {
        let start = Instant::now();

        while start.elapsed() < ELECTION_TIMEOUT {
            let statuses: Option<Vec<_>> = (0..self.addresses().len()).map(|member| self.status(member)).collect();
            if let Some(leader) = statuses.as_deref().and_then(agreed_leader) {
                return Ok(leader);
            }
            thread::sleep(POLL_INTERVAL);
        }
        bail!("no leader after {ELECTION_TIMEOUT:?}")
    }

    fn leader_address(&self) -> Result<SocketAddr> {
        Ok(self.addresses()[self.leader()?])
    }
}

fn agreed_leader(statuses: &[MemberStatus]) -> Option<usize> {
    statuses
        .iter()
        .position(|candidate| statuses.iter().all(|status| status.leader_id == candidate.id))
}

/// The agents of `agencysh cluster up`.
pub(super) struct Agency {
    pub(super) cluster: Cluster,
    program: PathBuf,
    addresses: Vec<SocketAddr>,
}

impl Agency {
    /// Starts the agents. `name` names the data directory, and `options` are passed to `cluster up`.
    pub(super) fn start(bench: &Bench, name: &str, options: &[&str]) -> Result<Self> {
        let cluster = Cluster::start(&bench.program, &bench.folder.join(name), options)?;
        let agents = cluster.topology()?.agents;
        let addresses = agents
            .iter()
            .map(|agent| agent.url.trim_start_matches("http://").parse());
        Ok(Self {
            cluster,
            program: bench.program.clone(),
            addresses: addresses.collect::<Result<_, _>>()?,
        })
    }
}

impl Store for Agency {
    fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    fn request(&self, operation: Operation, key: &str) -> (&'static str, String) {
        match operation {
            Operation::Read => ("/_api/agency/read", format!(r#"[["{key}"]]"#)),
            Operation::Write { value } => (
                "/_api/agency/write",
                format!(r#"[[{{"{key}":{{"op":"set","new":"{value}"}}}}]]"#),
            ),
        }
    }

    fn status(&self, member: usize) -> Option<MemberStatus> {
        let config = http::json(self.addresses[member], "GET", "/_api/agency/config", "").ok()?;
        Some(MemberStatus {
            id: config["configuration"]["id"].as_str()?.to_owned(),
            leader_id: config["leaderId"].as_str()?.to_owned(),
        })
    }

    fn kill(&mut self, member: usize) -> Result<()> {
        let pid = self.cluster.topology()?.agents[member]
            .pid
            .context("the agent is not running")?;
        send_signal(pid, "KILL")
    }

    fn restart(&mut self, member: usize) -> Result<()> {
        let name = &self.cluster.topology()?.agents[member].name;
        let program = &self.program;
        let topology = &self.cluster.topology_file;
        let sh = Shell::new()?;
        let restart = cmd!(sh, "{program} --topology {topology} cluster restart {name}");

        let output = restart.ignore_status().output()?;
        let message = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "cannot restart {name}: {message}");
        Ok(())
    }
}

/// Three members of etcd with their default settings, used through their JSON gateway.
pub(super) struct Etcd {
    program: PathBuf,
    folder: PathBuf,
    addresses: Vec<SocketAddr>,
    peer_addresses: Vec<SocketAddr>,
    processes: Vec<Child>,
}

impl Etcd {
    /// Starts the members. `name` names the data directory. Returns `None` if etcd is not installed.
    pub(super) fn start(bench: &Bench, name: &str) -> Result<Option<Self>> {
        let Some(program) = bench.etcd.installed() else {
            return Ok(None);
        };

        let mut addresses = free_addresses(2 * ETCD_MEMBERS)?;
        let mut etcd = Self {
            program: program.to_owned(),
            folder: bench.folder.join(name),
            peer_addresses: addresses.split_off(ETCD_MEMBERS),
            addresses,
            processes: Vec::new(),
        };

        for member in 0..ETCD_MEMBERS {
            etcd.processes.push(etcd.spawn(member)?);
        }
        Ok(Some(etcd))
    }

    fn spawn(&self, member: usize) -> Result<Child> {
        let peers = self.peer_addresses.iter().enumerate();
        let members: Vec<String> = peers
            .map(|(index, address)| format!("m{index}=http://{address}"))
            .collect();
        let client_url = format!("http://{}", self.addresses[member]);
        let peer_url = format!("http://{}", self.peer_addresses[member]);
        let name = format!("m{member}");

        Command::new(&self.program)
            .args(["--name", &name])
            .args(["--initial-cluster", &members.join(",")])
            .args(["--log-level", "error"])
            .args(["--listen-client-urls", &client_url])
            .args(["--advertise-client-urls", &client_url])
            .args(["--listen-peer-urls", &peer_url])
            .args(["--initial-advertise-peer-urls", &peer_url])
            .arg("--data-dir")
            .arg(self.folder.join(&name))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .context("cannot start etcd")
    }
}

impl Store for Etcd {
    fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    fn request(&self, operation: Operation, key: &str) -> (&'static str, String) {
        let key = BASE64_STANDARD.encode(key);
        match operation {
            Operation::Read => ("/v3/kv/range", format!(r#"{{"key":"{key}"}}"#)),
            Operation::Write { value } => (
                "/v3/kv/put",
                format!(r#"{{"key":"{key}","value":"{}"}}"#, BASE64_STANDARD.encode(value)),
            ),
        }
    }

    fn status(&self, member: usize) -> Option<MemberStatus> {
        let status = http::json(self.addresses[member], "POST", "/v3/maintenance/status", "{}").ok()?;
        Some(MemberStatus {
            id: status["header"]["member_id"].as_str()?.to_owned(),
            leader_id: status["leader"].as_str()?.to_owned(),
        })
    }

    fn kill(&mut self, member: usize) -> Result<()> {
        self.processes[member].kill()?;
        self.processes[member].wait()?;
        Ok(())
    }

    fn restart(&mut self, member: usize) -> Result<()> {
        self.processes[member] = self.spawn(member)?;
        Ok(())
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        for member in 0..self.processes.len() {
            // A failure must not keep the other members running.
            let _ = self.kill(member);
        }
    }
}

/// The members of etcd must know each other's ports before they start, so they cannot bind port 0 themselves.
fn free_addresses(count: usize) -> Result<Vec<SocketAddr>> {
    // Hold all listeners at once, so that their ports differ.
    let listeners = (0..count)
        .map(|_| TcpListener::bind("127.0.0.1:0"))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(listeners
        .iter()
        .map(TcpListener::local_addr)
        .collect::<Result<_, _>>()?)
}
