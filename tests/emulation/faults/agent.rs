//! An agent in its own process.

use std::ffi::OsString;
use std::fs::OpenOptions;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::LazyLock;
use std::time::Duration;

use agencysh_cluster::processes::{ServerSettings, server_arguments};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

/// Number of log lines that are printed after a failure.
const TAIL_LINES: usize = 12;

const MAX_RESPONSE_BYTES: u64 = 64 << 20;

pub struct Agent {
    pub id: String,
    /// `host:port`
    pub address: String,
    args: Vec<OsString>,
    log: PathBuf,
    child: Option<Child>,
}

impl Agent {
    pub fn start(id: String, address: &str, settings: &ServerSettings, extra_args: &[&str]) -> Self {
        let mut args = vec![OsString::from("arangod")];
        args.extend(server_arguments(settings));
        args.extend(extra_args.iter().map(OsString::from));

        let mut agent = Self {
            id,
            address: address.to_owned(),
            args,
            log: settings.home.join("log"),
            child: None,
        };
        agent.restart();
        agent
    }

    /// Starts the process again with the same data folder.
    pub fn restart(&mut self) {
        assert!(self.child.is_none(), "{} is already running", self.id);

        let log = OpenOptions::new().create(true).append(true).open(&self.log).unwrap();
        let child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .args(&self.args)
            .stdin(Stdio::null())
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .spawn()
            .unwrap();
        self.child = Some(child);
    }

    /// Sends SIGKILL without waiting for the exit, so that several agents can die at once.
    pub fn send_kill(&mut self) {
        self.signal(Signal::SIGKILL);
    }

    /// Waits for the exit of the process.
    pub fn reap(&mut self) {
        if let Some(mut child) = self.child.take() {
            let _ = child.wait();
        }
    }

    pub fn is_running(&self) -> bool {
        self.child.is_some()
    }

    pub fn pid(&self) -> Pid {
        let child = self.child.as_ref().expect("the agent has no process");
        Pid::from_raw(i32::try_from(child.id()).unwrap())
    }

    fn signal(&mut self, signal: Signal) {
        if let Some(child) = &mut self.child {
            assert!(
                matches!(child.try_wait(), Ok(None)),
                "{} has exited:\n{}",
                self.id,
                self.tail()
            );
            kill(self.pid(), signal).unwrap();
        }
    }

    /// Returns the last lines of the log.
    pub fn tail(&self) -> String {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n")
    }

    /// Returns `/_api/agency/config`, or nothing if the request fails.
    pub fn config(&self) -> Option<Value> {
        fetch_config(&self.address)
    }

    /// Returns `/_api/agency/state`, or nothing if the request fails.
    pub fn state(&self) -> Option<Value> {
        get(&self.address, "/_api/agency/state")
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

pub fn fetch_config(address: &str) -> Option<Value> {
    get(address, "/_api/agency/config")
}

/// Returns true if the agent with this configuration considers itself the leader.
pub fn is_leader(config: &Value) -> bool {
    config["leaderId"] == config["configuration"]["id"] && config["leaderId"] != json!("")
}

fn get(address: &str, path: &str) -> Option<Value> {
    static CLIENT: LazyLock<ureq::Agent> = LazyLock::new(|| {
        let timeout = Some(Duration::from_secs(10));
        // This avoids `timeout_global`, with which ureq detaches a thread for each request: see `spawn_detached`.
        let config = ureq::Agent::config_builder().timeout_connect(timeout);
        config
            .timeout_recv_response(timeout)
            .timeout_recv_body(timeout)
            .build()
            .new_agent()
    });

    let mut response = CLIENT.get(format!("http://{address}{path}")).call().ok()?;
    let body = response.body_mut().with_config().limit(MAX_RESPONSE_BYTES);
    let text = body.read_to_vec().ok()?;
    serde_json::from_slice(&text).ok()
}

pub fn home_folder(folder: &Path, number: usize) -> PathBuf {
    folder.join(format!("agent{number}"))
}
