//! Options of a cluster of processes, and the command lines derived from them. These use arangod's options, which the
//! emulator accepts too, and are modelled on the starter (`arangodb-helper/arangodb`) and ArangoDB's test runner.
//!
//! A command line has three layers. `server_arguments` gives the options that follow from the settings of one server,
//! `default_arguments` adds those that depend on the whole cluster, and the user's arguments replace any of them.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::http::to_url;
use agencysh_model::SupervisionConfig;
use agencysh_model::bootstrap::system_replication_factor;
use agencysh_os::process_identity::own_identity;

use super::certificates::KEY_FILE;
use super::server::SpawnCommand;
use super::{Installation, LaunchOptions, Role, parent_lock};
use crate::TopologyServer;
use crate::arguments::replace_options;

/// Minimum and maximum of the election timeout of emulated agents: short, but longer than stalls of a busy disk.
const ELECTION_TIMEOUT: (Duration, Duration) = (Duration::from_millis(500), Duration::from_millis(1000));
/// The defaults of arangod. With the emulator's values, real agents log a warning and hold elections without a fault.
const REAL_ELECTION_TIMEOUT: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(5));

/// Options of a cluster of processes.
#[derive(Debug, Clone)]
pub struct ClusterOptions {
    /// Number of servers and their settings.
    pub launch: LaunchOptions,
    /// The server binary, and the arguments that precede its options.
    pub program: Vec<OsString>,
    /// Directory of all data directories and logs.
    pub data: PathBuf,
    /// First of consecutive ports; without it free ports are used.
    pub port_base: Option<u16>,
    /// Destination of core files and sanitizer reports; without it they stay in the server's directory.
    pub output: Option<PathBuf>,
    /// Path of the topology file.
    pub topology: PathBuf,
    /// Initial content of the agency. If this is set, the agency must be empty.
    pub contents: Option<serde_json::Map<String, serde_json::Value>>,
}

impl ClusterOptions {
    pub(super) fn member_count(&self) -> usize {
        self.launch.dbservers + self.launch.coordinators
    }

    pub(super) fn data_directory(&self, role: Role, number: usize) -> PathBuf {
        self.home_directory(role, number).join("data")
    }

    fn home_directory(&self, role: Role, number: usize) -> PathBuf {
        self.data.join(server_name(role, number))
    }

    /// Memory limit of each server of a role: the roles get fixed shares.
    fn memory_of(&self, role: Role) -> Option<u64> {
        let count = match role {
            Role::Agent => self.launch.agents,
            Role::DbServer => self.launch.dbservers,
            Role::Coordinator => self.launch.coordinators,
            Role::Single => 1,
        };
        let percent = match role {
            // Without members, there is no other role to share the memory with.
            _ if self.member_count() == 0 => 100,
            Role::Agent => 8,
            Role::DbServer => 69,
            Role::Coordinator => 23,
            Role::Single => 100,
        };
        Some(self.launch.memory? / 100 * percent / count.max(1) as u64)
    }

    pub(super) fn endpoint(&self, port: u16) -> String {
        let scheme = if self.launch.tls { "ssl" } else { "tcp" };
        format!("{scheme}://127.0.0.1:{port}")
    }

    /// Entry of a server in the topology file, without id and pid.
    pub(super) fn topology_server(&self, (role, number): (Role, usize), endpoint: &str) -> TopologyServer {
        TopologyServer {
            id: String::new(),
            name: server_name(role, number),
            role,
            pid: 0,
            url: to_url(endpoint),
            endpoint: endpoint.to_owned(),
            data: self.data_directory(role, number),
            log: self.home_directory(role, number).join("log"),
        }
    }

    /// The arguments of a server, before the user's arguments are applied.
    fn default_arguments(
        &self,
        installation: &Installation,
        role: Role,
        home: &Path,
        endpoint: &str,
        agents: &[String],
    ) -> Vec<OsString> {
        let is_real = self.launch.arangod.is_some();
        let key_file = if self.launch.tls {
            Some(self.data.join(KEY_FILE))
        } else {
            None
        };
        let supervision = if self.launch.is_supervised() {
            Some(self.launch.supervision_config())
        } else {
            None
        };

        let mut defaults = server_arguments(&ServerSettings {
            installation: installation.clone(),
            role,
            endpoint: endpoint.to_owned(),
            agents: agents.to_vec(),
            home: home.to_owned(),
            jwt_secret_file: self.launch.jwt_secret_file.clone(),
            key_file,
            supervision,
            wait_for_sync: self.launch.wait_for_sync,
            election_timeout: if is_real {
                REAL_ELECTION_TIMEOUT
            } else {
                ELECTION_TIMEOUT
            },
        });
        if role == Role::Coordinator {
            self.add_coordinator_arguments(&mut defaults);
        }

        // Telemetry came with 3.11. Since its removal in 3.12.10, the option is accepted and has no effect.
        if is_real && installation.version >= (3, 11) {
            defaults.extend(["--server.telemetrics-api".into(), "false".into()]);
        }

        defaults
    }

    /// Appends the options of a coordinator that depend on the rest of the cluster.
    fn add_coordinator_arguments(&self, arguments: &mut Vec<OsString>) {
        // A coordinator cannot know whether more DB-servers are about to start.
        let factor = OsString::from(system_replication_factor(self.launch.dbservers).to_string());
        arguments.extend(["--cluster.system-replication-factor".into(), factor.clone()]);

        // This follows ArangoDB's test runner; emulated servers keep the value 1, as they do in-process.
        if self.launch.arangod.is_some() {
            arguments.extend(["--cluster.default-replication-factor".into(), factor]);
        } else if self.launch.dbservers == 0 || self.contents.is_some() {
            // The system collections may never be created, and then the coordinator would never be ready.
            arguments.extend(["--server.early-connections".into(), "true".into()]);
        }
    }

    /// Command that starts a server, given by role and number.
    pub(super) fn server_command(
        &self,
        installation: &Installation,
        (role, number): (Role, usize),
        endpoint: &str,
        agents: &[String],
    ) -> SpawnCommand {
        let home = self.home_directory(role, number);
        let server = self.topology_server((role, number), endpoint);

        let defaults = self.default_arguments(installation, role, &home, endpoint, agents);
        let custom = self.launch.arguments.get(&role.to_string()).into_iter().flatten();
        let custom: Vec<OsString> = custom.map(OsString::from).collect();
        let mut environment = environment(&self.data, &home, self.memory_of(role));
        environment.extend(installation.variables.iter().cloned());

        // The first word is the binary. Any others, such as the subcommand `arangod`, precede the options.
        let mut program = self.program.iter().cloned();
        SpawnCommand {
            server,
            program: absolute_program(program.next().unwrap_or_default()),
            arguments: program.chain(replace_options(&defaults, &custom)).collect(),
            environment,
            hidden_variables: self.launch.hidden_variables.clone(),
            home,
            output: self.output.clone(),
        }
    }
}

/// Server name such as `agent1`; numbers start at 1.
pub(super) fn server_name(role: Role, number: usize) -> String {
    format!("{role}{number}")
}

/// Path that is valid in any working directory; a name without a slash is left to the search in `PATH`.
fn absolute_program(program: OsString) -> OsString {
    if program.to_string_lossy().contains('/') {
        std::path::absolute(&program).map_or(program, Into::into)
    } else {
        program
    }
}

/// Returns the additional variables of the server with the directory `home`, in the cluster below `root`.
fn environment(root: &Path, home: &Path, memory: Option<u64>) -> Vec<(&'static str, OsString)> {
    let mut environment: Vec<(&'static str, OsString)> = vec![
        ("TMPDIR", home.join("tmp").into()),
        ("ARANGODB_SERVER_DIR", home.into()),
        ("ARANGOTEST_ROOT_DIR", root.into()),
        (parent_lock::ENV_VARIABLE, parent_lock::lock_file(root).into()),
        (parent_lock::PROCESS_VARIABLE, own_identity().unwrap_or_default().into()),
    ];
    environment.extend(crate::crash_analysis::sanitizer::environment(home));
    if let Some(bytes) = memory {
        environment.push(("ARANGODB_OVERRIDE_DETECTED_TOTAL_MEMORY", bytes.to_string().into()));
    }
    environment
}

/// Settings of a server on its command line.
#[derive(Debug, Clone)]
pub struct ServerSettings {
    /// Version and directories of the program.
    pub installation: Installation,
    /// Role of the server.
    pub role: Role,
    /// Endpoint on which the server listens and which it advertises.
    pub endpoint: String,
    /// Endpoints of all agents.
    pub agents: Vec<String>,
    /// Directory of all files: `data`, `log`, `tmp` and `apps`.
    pub home: PathBuf,
    /// JWT secret file; without it the server accepts all requests.
    pub jwt_secret_file: Option<PathBuf>,
    /// PEM file with certificate and private key, for TLS.
    pub key_file: Option<PathBuf>,
    /// Supervision of an agent; `None` disables it.
    pub supervision: Option<SupervisionConfig>,
    /// True if writes of an agent wait for the disk.
    pub wait_for_sync: bool,
    /// Minimum and maximum of an agent's election timeout.
    pub election_timeout: (Duration, Duration),
}

/// Command-line arguments of a server.
pub fn server_arguments(settings: &ServerSettings) -> Vec<OsString> {
    let installation = &settings.installation;
    let mut line = ServerCommandLine::default();

    match settings.role {
        Role::Agent => line.add_agency_options(settings),
        Role::DbServer => line.add_member_options("PRIMARY", settings),
        Role::Coordinator => line.add_member_options("COORDINATOR", settings),
        Role::Single => {}
    }

    line.add("server.endpoint", &settings.endpoint);
    if let Some(file) = &settings.key_file {
        let name = if installation.version >= (4, 0) {
            "tls.keyfile"
        } else {
            "ssl.keyfile"
        };
        line.add(name, file);
    }
    match &settings.jwt_secret_file {
        Some(file) => line.add("server.jwt-secret-keyfile", file),
        None => line.add("server.authentication", "false"),
    }

    // A package's configuration file would set the directories and the user of the system service.
    line.add("configuration", "none");
    line.add("database.directory", settings.home.join("data"));
    line.add("temp.path", settings.home.join("tmp"));

    if installation.has_javascript {
        line.add_javascript_options(settings);
    }

    line.add("http.trusted-origin", "all");
    line.add("log.file", settings.home.join("log"));
    line.add("log.level", "agency=info");
    line.arguments
}

/// Arguments of the form `--NAME VALUE`.
#[derive(Default)]
struct ServerCommandLine {
    arguments: Vec<OsString>,
}

impl ServerCommandLine {
    fn add(&mut self, name: &str, value: impl AsRef<OsStr>) {
        self.arguments.push(format!("--{name}").into());
        self.arguments.push(value.as_ref().to_owned());
    }

    /// Adds the options of a DB-server or coordinator. `role` is arangod's name for it.
    fn add_member_options(&mut self, role: &str, settings: &ServerSettings) {
        self.add("cluster.my-role", role);
        self.add("cluster.my-address", &settings.endpoint);
        for endpoint in &settings.agents {
            self.add("cluster.agency-endpoint", endpoint);
        }
    }

    fn add_agency_options(&mut self, settings: &ServerSettings) {
        self.add("agency.activate", "true");
        self.add("agency.size", settings.agents.len().to_string());
        for endpoint in &settings.agents {
            self.add("agency.endpoint", endpoint);
        }
        self.add("agency.my-address", &settings.endpoint);
        self.add("agency.wait-for-sync", settings.wait_for_sync.to_string());

        self.add("agency.supervision", settings.supervision.is_some().to_string());
        if let Some(config) = &settings.supervision {
            self.add("agency.supervision-grace-period", config.grace_period.to_string());
            self.add("agency.supervision-ok-threshold", config.ok_threshold.to_string());
            self.add("agency.supervision-frequency", config.frequency.to_string());
        }

        let (min_timeout, max_timeout) = settings.election_timeout;
        self.add("agency.election-timeout-min", min_timeout.as_secs_f64().to_string());
        self.add("agency.election-timeout-max", max_timeout.as_secs_f64().to_string());
    }

    fn add_javascript_options(&mut self, settings: &ServerSettings) {
        if let Some(folder) = &settings.installation.startup_directory {
            self.add("javascript.startup-directory", folder);
        }
        if let Some(folder) = &settings.installation.module_directory {
            self.add("javascript.module-directory", folder);
        }
        self.add("javascript.app-path", settings.home.join("apps"));
        // The starter copies the scripts, to survive an upgrade of the package; that would slow down every test.
        self.add("javascript.copy-installation", "false");

        let is_frontend = settings.role.is_frontend();
        self.add("foxx.queues", is_frontend.to_string());
        if is_frontend {
            self.add("foxx.force-update-on-startup", "true");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(mut launch: LaunchOptions) -> ClusterOptions {
        launch.default_program = Some("agencysh".into());
        launch.cluster_options(Path::new("/root-of-it")).unwrap()
    }

    /// Spec: M80
    #[test]
    fn all_agents_get_the_same_endpoints() {
        let options = options(LaunchOptions::default());
        let agents: Vec<String> = [1, 2, 3].map(|port| options.endpoint(port)).into();
        let lines: Vec<Vec<OsString>> = agents
            .iter()
            .zip(1..)
            .map(|(own, number)| {
                let server = (Role::Agent, number);
                options
                    .server_command(&Installation::default(), server, own, &agents)
                    .arguments
            })
            .collect();
        let values = |words: &[OsString], option: &str| -> Vec<String> {
            let pairs = words.windows(2).filter(|pair| pair[0] == *option);
            pairs.map(|pair| pair[1].to_string_lossy().into_owned()).collect()
        };

        for (line, own) in lines.iter().zip(&agents) {
            assert_eq!(values(line, "--agency.endpoint"), agents);
            assert_eq!(values(line, "--agency.my-address"), std::slice::from_ref(own));
            for (option, value) in [
                ("--agency.activate", "true"),
                ("--agency.size", "3"),
                ("--agency.supervision", "true"),
                ("--agency.wait-for-sync", "false"),
                ("--agency.supervision-grace-period", "10"),
                ("--agency.supervision-frequency", "1"),
                ("--log.level", "agency=info"),
            ] {
                assert_eq!(values(line, option), [value], "{option}");
            }
        }
    }

    #[test]
    fn given_options_replace_the_defaults() {
        let more = [(
            "agent".to_owned(),
            vec!["--log.level".to_owned(), "agency=trace".to_owned()],
        )];
        let options = options(LaunchOptions {
            arguments: more.into(),
            ..LaunchOptions::default()
        });
        let emulator = Installation::default();
        let agent = (Role::Agent, 1);
        let command = options.server_command(&emulator, agent, "tcp://127.0.0.1:1", &[]);
        let levels = command.arguments.iter().filter(|word| *word == "--log.level").count();
        assert_eq!(
            (levels, command.arguments.last().unwrap().to_str()),
            (1, Some("agency=trace"))
        );
    }

    #[test]
    fn real_servers_get_long_election_timeouts_and_no_telemetry() {
        let options = options(LaunchOptions {
            arangod: Some("arangod".into()),
            ..LaunchOptions::default()
        });

        for (version, has_telemetry) in [((3, 10), false), ((3, 11), true)] {
            let installation = Installation {
                version,
                ..Installation::default()
            };
            let command = options.server_command(&installation, (Role::Agent, 1), "tcp://127.0.0.1:1", &[]);
            let line = command.arguments.join(OsStr::new(" ")).into_string().unwrap();
            assert!(
                line.contains("timeout-min 1 --agency.election-timeout-max 5 "),
                "{line}"
            );
            assert_eq!(line.contains("--server.telemetrics-api false"), has_telemetry, "{line}");
        }
    }

    #[test]
    fn memory_is_shared_out_by_role() {
        let mut launch = LaunchOptions {
            agents: 3,
            dbservers: 2,
            coordinators: 1,
            memory: Some(100_000),
            ..LaunchOptions::default()
        };

        let shares = |launch: &LaunchOptions| {
            let options = options(launch.clone());
            [Role::Agent, Role::DbServer, Role::Coordinator].map(|role| options.memory_of(role))
        };
        assert_eq!(shares(&launch), [Some(2666), Some(34_500), Some(23_000)]);

        (launch.dbservers, launch.coordinators) = (0, 0);
        assert_eq!(shares(&launch)[0], Some(33_333));
        launch.memory = None;
        assert_eq!(shares(&launch)[0], None);
    }
}

#[cfg(test)]
mod command_line_tests {
    use super::*;

    fn settings(role: Role) -> ServerSettings {
        ServerSettings {
            installation: Installation::default(),
            role,
            endpoint: "tcp://127.0.0.1:2".to_owned(),
            agents: vec!["tcp://127.0.0.1:1".to_owned(), "tcp://127.0.0.1:2".to_owned()],
            home: "/d/agent2".into(),
            jwt_secret_file: Some("/d/secret".into()),
            key_file: None,
            supervision: Some(SupervisionConfig::default()),
            wait_for_sync: true,
            election_timeout: (Duration::from_millis(500), Duration::from_secs(2)),
        }
    }

    fn line(settings: &ServerSettings) -> String {
        server_arguments(settings)
            .join(OsStr::new(" "))
            .to_string_lossy()
            .into_owned()
    }

    /// Spec: M80
    #[test]
    fn an_agent_is_started_with_arangods_options() {
        let mut settings = settings(Role::Agent);
        assert_eq!(
            line(&settings),
            "--agency.activate true --agency.size 2 --agency.endpoint tcp://127.0.0.1:1 \
             --agency.endpoint tcp://127.0.0.1:2 --agency.my-address tcp://127.0.0.1:2 \
             --agency.wait-for-sync true --agency.supervision true \
             --agency.supervision-grace-period 10 \
             --agency.supervision-ok-threshold 5 --agency.supervision-frequency 1 \
             --agency.election-timeout-min 0.5 --agency.election-timeout-max 2 \
             --server.endpoint tcp://127.0.0.1:2 --server.jwt-secret-keyfile /d/secret \
             --configuration none --database.directory /d/agent2/data --temp.path /d/agent2/tmp \
             --http.trusted-origin all --log.file /d/agent2/log --log.level agency=info"
        );

        settings.jwt_secret_file = None;
        assert!(line(&settings).contains("--server.authentication false"));
        settings.endpoint = "ssl://127.0.0.1:2".to_owned();
        settings.key_file = Some("/d/server.pem".into());
        let secure = "--server.endpoint ssl://127.0.0.1:2 --ssl.keyfile /d/server.pem";
        assert!(line(&settings).contains(secure), "{}", line(&settings));

        settings.supervision = None;
        assert!(line(&settings).contains("--agency.supervision false --agency.election"));
    }

    #[test]
    fn a_member_is_started_with_arangods_options() {
        let mut settings = settings(Role::DbServer);
        assert_eq!(
            line(&settings),
            "--cluster.my-role PRIMARY --cluster.my-address tcp://127.0.0.1:2 \
             --cluster.agency-endpoint tcp://127.0.0.1:1 \
             --cluster.agency-endpoint tcp://127.0.0.1:2 \
             --server.endpoint tcp://127.0.0.1:2 --server.jwt-secret-keyfile /d/secret \
             --configuration none --database.directory /d/agent2/data --temp.path /d/agent2/tmp \
             --http.trusted-origin all --log.file /d/agent2/log --log.level agency=info"
        );

        settings.role = Role::Coordinator;
        settings.installation.has_javascript = true;
        settings.installation.startup_directory = Some("/js".into());
        let coordinator = line(&settings);
        let own = "--javascript.startup-directory /js --javascript.app-path /d/agent2/apps \
                   --javascript.copy-installation false --foxx.queues true \
                   --foxx.force-update-on-startup true";
        assert!(coordinator.contains(own), "{coordinator}");
    }

    fn words(line: &str) -> Vec<OsString> {
        line.split_whitespace().map(OsString::from).collect()
    }

    /// Spec: ME10
    #[test]
    fn new_options_replace_old_ones_of_their_names() {
        let old = words("--a 1 --b=2 --log.level agency=info --log.level x=debug --c 3");
        assert_eq!(
            replace_options(&old, &words("--log.level agency=trace --b 5")),
            words("--a 1 --c 3 --log.level agency=trace --b 5")
        );
        assert_eq!(replace_options(&old, &words("--a=7")).last().unwrap(), "--a=7");
        assert_eq!(replace_options(&old, &[]), old);
        assert_eq!(
            replace_options(&words("--flag --a 1"), &words("--flag")),
            words("--a 1 --flag")
        );
    }
}
