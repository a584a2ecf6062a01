//! An emulated cluster in processes, for the tasks that need servers.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

/// A running `agencysh cluster up`. Dropping it stops the servers.
pub(crate) struct Cluster {
    process: Child,
    pub(crate) topology_file: PathBuf,
}

/// The parts of the topology file that the tasks need.
#[derive(Deserialize)]
pub(crate) struct Topology {
    pub(crate) agents: Vec<Server>,
    #[serde(default)]
    coordinators: Vec<Server>,
}

#[derive(Deserialize)]
pub(crate) struct Server {
    pub(crate) name: String,
    pub(crate) url: String,
    /// Missing while the server is not running.
    pub(crate) pid: Option<u32>,
}

impl Cluster {
    /// Starts a cluster with its files in `folder`, and waits until it is ready.
    ///
    /// `options` are passed to `cluster up`; paths in them are relative to `folder`.
    pub(crate) fn start(program: &Path, folder: &Path, options: &[&str]) -> Result<Self> {
        fs::create_dir_all(folder)?;
        let log = folder.join("cluster.log");
        let mut process = Command::new(program)
            .args(["cluster", "up", "--topology", "topology.json", "--data", "data"])
            .args(options)
            .current_dir(folder)
            .stdout(Stdio::piped())
            .stderr(File::create(&log)?)
            .spawn()
            .with_context(|| format!("cannot start {}", program.display()))?;

        let mut line = String::new();
        let read = BufReader::new(process.stdout.as_mut().expect("stdout is a pipe")).read_line(&mut line);
        // Construct this before the check, so that dropping it also stops a cluster that never became ready.
        let cluster = Self {
            process,
            topology_file: folder.join("topology.json"),
        };

        if read.is_err() || !line.starts_with("ready") {
            bail!("the cluster did not start:\n{}", fs::read_to_string(log)?);
        }
        Ok(cluster)
    }

    pub(crate) fn coordinator_url(&self) -> Result<String> {
        let coordinator = self.topology()?.coordinators.pop();
        Ok(coordinator.context("the cluster has no coordinator")?.url)
    }

    /// Reads the topology file, which changes when a server restarts.
    pub(crate) fn topology(&self) -> Result<Topology> {
        let text = fs::read_to_string(&self.topology_file)?;
        serde_json::from_str(&text).with_context(|| format!("cannot parse {}", self.topology_file.display()))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // The signal is not SIGKILL, so that the process stops its servers first.
        if send_signal(self.process.id(), "TERM").is_ok() {
            let _ = self.process.wait();
        }
    }
}

/// Sends a signal such as `TERM` to a process.
pub(crate) fn send_signal(pid: u32, signal: &str) -> Result<()> {
    // Use the shell's built-in, since minimal systems have no `kill` binary.
    let status = Command::new("sh")
        .args(["-c", &format!("kill -s {signal} {pid}")])
        .status()?;
    ensure!(status.success(), "cannot send SIG{signal} to process {pid}");
    Ok(())
}
