//! A harness that starts three agents itself, and lets a script kill and restart them.
//!
//! Its arguments are the command of a server: `agencysh arangod`, or the path of a real arangod.

#![allow(clippy::disallowed_methods, reason = "a harness starts programs")]

use std::collections::HashMap;
use std::error::Error;
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use agencysh::{Action, Cluster, Host, RunningServers, ServerControl};

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

struct Process {
    command: Command,
    child: Child,
}

impl Process {
    fn kill(&mut self) -> std::io::Result<()> {
        self.child.kill()?;
        self.child.wait().map(drop)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.kill());
    }
}

struct Processes(Mutex<HashMap<String, Process>>);

impl ServerControl for Processes {
    fn supports(&self, action: &Action) -> bool {
        matches!(action, Action::Kill(_) | Action::Restart(_))
    }

    fn act(&self, server: &str, action: &Action) -> Result<()> {
        let mut processes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let process = processes.get_mut(server).ok_or("no such server")?;
        process.kill()?;
        if let Action::Restart(_) = action {
            process.child = process.command.spawn()?;
        }
        Ok(())
    }
}

fn free_endpoint() -> Result<String> {
    Ok(format!("tcp://{}", TcpListener::bind("127.0.0.1:0")?.local_addr()?))
}

pub(crate) fn run(arangod: &[String]) -> Result<()> {
    let (program, arguments) = arangod.split_first().ok_or("name the command of a server")?;
    let folder = tempfile::tempdir()?;
    let agents = [free_endpoint()?, free_endpoint()?, free_endpoint()?];

    let mut processes = HashMap::new();
    for (name, endpoint) in ["agent1", "agent2", "agent3"].into_iter().zip(&agents) {
        let mut command = Command::new(program);
        command
            .args(arguments)
            .args(["--configuration=none", "--server.authentication=false"])
            .args(["--agency.activate=true", "--agency.size=3"])
            .args(["--server.endpoint", endpoint, "--agency.my-address", endpoint])
            .args(agents.iter().map(|agent| format!("--agency.endpoint={agent}")))
            .arg("--database.directory")
            .arg(folder.path().join(name))
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        let child = command.spawn()?;
        processes.insert(name.to_owned(), Process { command, child });
    }

    let listed = serde_json::json!({ "agents": agents });
    let servers = RunningServers::new(&agents)?; // also takes credentials and TLS settings
    let harness = Processes(Mutex::new(processes));
    let cluster = Cluster::attach(&listed, servers, harness, Duration::from_secs(60))?;
    let host = Host::builder().target(cluster).build()?;
    host.eval(
        r#"
        agency::set("Shop/open", true);
        let leader = cluster::leader();
        leader.kill();
        assert(agency::get("Shop/open"));

        leader.restart();
        servers::rolling_restart();
        assert(agency::get("Shop/open"));
        "#,
    )?;
    Ok(())
}

fn main() -> Result<()> {
    run(&std::env::args().skip(1).collect::<Vec<_>>())
}
