//! A cluster of `agencysh cluster up`.

use std::io::{BufRead, BufReader, Read};
use std::path::PathBuf;
use std::process::{Child, ChildStderr, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::program::{Folder, ProgramOutput, agencysh, binary, pid_of};

/// A cluster that is stopped at the end of the test.
pub struct RunningCluster {
    pub process: Child,
    stderr: ChildStderr,
    pub topology: PathBuf,
    folder: Option<Folder>,
}

impl RunningCluster {
    pub fn start(args: &[&str]) -> Self {
        Self::start_in(Folder::new(), args)
    }

    pub fn start_in(folder: Folder, args: &[&str]) -> Self {
        let topology = folder.path().join("topology.json");
        let mut process = Command::new(binary())
            .args(["cluster", "up", "--topology"])
            .arg(&topology)
            .arg("--data")
            .arg(folder.path().join("data"))
            .args(args)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let stderr = process.stderr.take().unwrap();

        let mut ready = String::new();
        BufReader::new(process.stdout.as_mut().unwrap())
            .read_line(&mut ready)
            .unwrap();
        let mut cluster = Self {
            process,
            stderr,
            topology,
            folder: Some(folder),
        };

        if ready.trim() != format!("ready: {}", cluster.topology.display()) {
            let mut text = String::new();
            cluster.stderr.read_to_string(&mut text).unwrap();
            panic!("{ready:?}: {text}");
        }
        cluster
    }

    pub fn file(&self) -> &str {
        self.topology.to_str().unwrap()
    }

    /// The data directory.
    pub fn data(&self) -> PathBuf {
        self.folder.as_ref().unwrap().path().join("data")
    }

    /// Runs `cluster` with these arguments for this cluster.
    pub fn control(&self, args: &[&str]) -> ProgramOutput {
        agencysh(&[&["cluster"], args, &["--topology", self.file()]].concat())
    }

    /// Runs code against this cluster.
    pub fn eval(&self, code: &str) -> String {
        self.eval_with(&[], code)
    }

    pub fn eval_with(&self, options: &[&str], code: &str) -> String {
        let result = agencysh(&[&["--topology", self.file()], options, &["eval", code]].concat());
        assert_eq!(result.code, Some(0), "{}", result.stderr);
        result.stdout
    }

    pub fn agents(&self) -> Vec<Value> {
        let text = std::fs::read(&self.topology).unwrap();
        serde_json::from_slice::<Value>(&text).unwrap()["agents"]
            .as_array()
            .unwrap()
            .clone()
    }

    pub fn pid(&self, index: usize) -> Pid {
        Pid::from_raw(i32::try_from(self.agents()[index]["pid"].as_u64().unwrap()).unwrap())
    }

    /// Stops the cluster; returns its directory.
    pub fn down(mut self) -> Folder {
        assert_eq!(self.control(&["down"]).code, Some(0));
        assert_eq!(self.process.wait().unwrap().code(), Some(0));
        self.folder.take().unwrap()
    }

    /// Waits for the exit of the cluster; returns exit code and stderr.
    pub fn ended(mut self) -> (Option<i32>, String) {
        let code = self.process.wait().unwrap().code();
        let mut text = String::new();
        self.stderr.read_to_string(&mut text).unwrap();
        (code, text)
    }
}

impl Drop for RunningCluster {
    fn drop(&mut self) {
        if matches!(self.process.try_wait(), Ok(None)) {
            // Do not use SIGKILL, so that the cluster shuts down its servers and cleans up.
            let pid = pid_of(&self.process);
            kill(pid, Signal::SIGTERM).unwrap();
            self.process.wait().unwrap();
        }
    }
}
