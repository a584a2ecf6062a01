//! The built-in functions that create a dump: an archive with the configuration, the log and the tree of each agent.
//!
//! [`dump_agency`] fetches the data and writes the archive. This module turns the arguments of a script into its
//! options, finds the agents, and sets the deadline. There are two kinds of dumps:
//!
//! * `dump::agency` and `dump::agent` always take a dump, and stop at the script's deadline: `dump_now`.
//! * `dump::if_not_yet` preserves evidence after a failure or before a shutdown. It can be disabled, takes one dump for
//!   each `DumpReason`, and works even after the script's deadline: `dump_if_not_yet`.
//!
//! The defaults of most options are declared in the doc comments of the built-in functions, and [`CallOptions`] fills
//! them in. The `unwrap_or_default` on such an option therefore never takes effect.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_client::http::Endpoint;
use agencysh_cluster::Cluster;
use agencysh_control::RunControl;
use agencysh_dump::{
    CompletedDump, DumpDeduplicator, DumpDestination, DumpError, DumpFormat, DumpOptions, DumpTarget,
    cluster_dump_stem, discover_agents, dump_agency, failure_dump_timeout,
};
use agencysh_logging::secrets::{MIN_CREDENTIAL_CHARACTERS, register};
use agencysh_runtime::prelude::*;
use agencysh_runtime::resolve;
use serde_json::{Value, json};

use crate::cluster::identifier;
use crate::{cluster_error, dump_error};

/// Where a dump goes if neither the call nor the cluster names a path.
const DEFAULT_OUTPUT_DIRECTORY: &str = "out";

/// Dumps all agents, or `only_agent`.
pub(super) fn dump_now(
    run: &Run,
    agency: &Dynamic,
    only_agent: Option<&Dynamic>,
    options: &CallOptions,
) -> Result<Map> {
    let only_agent = only_agent.map(identifier).transpose()?;
    let agency = AgencyToDump::from_argument(run, agency)?;
    let reason = options.string("reason")?;
    let mut dump_options = read_dump_options(run, &agency, options)?;
    if let Some(reason) = reason {
        dump_options.reason = reason;
    }

    // Finding the agents counts towards the timeout, and may take half of it.
    let timeout = options.timeout()?.unwrap_or_default();
    let deadline = run.control.independent_after(timeout);
    let (client, mut agents) = agency.find_agents(&deadline.independent_after(timeout / 2))?;
    dump_options.total_timeout = deadline.clamp(timeout);
    if let Some(agent) = only_agent {
        retain_agent(&mut agents, agent)?;
    }

    register_secrets(options)?;
    let check_stop = || run.control.check();
    #[expect(clippy::disallowed_methods, reason = "`output_path` has checked the path")]
    let dump = dump_agency(&client, &agents, &dump_options, &check_stop, &mut |_| {}).map_err(dump_error)?;
    Ok(result_map(&dump))
}

/// Calls `dump::if_not_yet` for a cluster that is about to shut down.
pub(crate) fn before_shutdown(run: &Run, cluster: &Cluster) -> Result<Dynamic> {
    let defaults = CallOptions::new(None, crate::LIBRARY.options("dump::if_not_yet"))?;
    dump_if_not_yet(run, &Dynamic::from(cluster.clone()), DumpReason::Shutdown, &defaults)
}

/// Dumps all agents. Returns `()` if such dumps are disabled, or if this run has already taken one for this reason.
fn dump_if_not_yet(run: &Run, agency: &Dynamic, reason: DumpReason, options: &CallOptions) -> Result<Dynamic> {
    // The test is part of the key by which repeated dumps are recognized, so each failed test gets its own dump.
    let test = match reason {
        DumpReason::TestFailed => options.string("test")?.unwrap_or_default(),
        DumpReason::Shutdown | DumpReason::Forced => String::new(),
    };

    let agency = AgencyToDump::from_argument(run, agency)?;
    if !is_dump_wanted(&agency, reason, options)? {
        return Ok(Dynamic::UNIT);
    }

    let test_timeout = options.duration("one_test_timeout")?.unwrap_or_default();
    let mut dump_options = read_dump_options(run, &agency, options)?;
    dump_options.reason = reason.name().to_owned();
    let timeout = options.timeout()?.unwrap_or_else(|| failure_dump_timeout(test_timeout));

    // A script can set a deadline of its own within that of the whole run. The dump is often taken because the script's
    // deadline has passed, so only the run's applies.
    let check_stop = || run.control.check_run();
    check_stop()?;
    let run_remaining = run.control.run_remaining().unwrap_or(Duration::MAX);
    let deadline = run.control.independent_after(timeout.min(run_remaining));

    let deduplicator = run.extension::<DumpDeduplicator>();
    let dump = deduplicator.dump_once([&agency.deduplication_key(), reason.name(), &test], || {
        register_secrets(options)?;
        let (client, agents) = agency.find_agents(&deadline)?;

        // Finding the agents may have used up some of the time.
        dump_options.total_timeout = deadline.clamp(timeout);
        #[expect(clippy::disallowed_methods, reason = "`output_path` has checked the path")]
        let dump = dump_agency(&client, &agents, &dump_options, &check_stop, &mut |_| {});
        dump.map_err(dump_error)
    })?;
    Ok(dump.map_or(Dynamic::UNIT, |dump| result_map(&dump).into()))
}

/// The occasion of a call of `dump::if_not_yet`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DumpReason {
    Shutdown,
    TestFailed,
    Forced,
}

impl DumpReason {
    fn parse(name: &str) -> Result<Self> {
        for reason in [Self::Shutdown, Self::TestFailed, Self::Forced] {
            if reason.name() == name {
                return Ok(reason);
            }
        }
        bail!("the reason must be shutdown, test_failed or forced, not '{name}'")
    }

    /// Its name in scripts, and in the manifest of the dump.
    fn name(self) -> &'static str {
        match self {
            Self::Shutdown => "shutdown",
            Self::TestFailed => "test_failed",
            Self::Forced => "forced",
        }
    }
}

/// Returns whether dumps for this reason are enabled, and there is something to dump.
fn is_dump_wanted(agency: &AgencyToDump, reason: DumpReason, options: &CallOptions) -> Result<bool> {
    // Despite its name, this switch applies to all reasons.
    if !is_switch_on("dump_agency_on_error", agency, options)? {
        return Ok(false);
    }
    if reason == DumpReason::Shutdown && !is_switch_on("dump_agency_on_shutdown", agency, options)? {
        return Ok(false);
    }

    // A cluster starts when it is first used, and a dump must not start it.
    Ok(agency.cluster().is_none_or(|cluster| cluster.backend().is_started()))
}

/// Reads a boolean option from the call, or else from the options of the cluster. It is true by default.
fn is_switch_on(name: &str, agency: &AgencyToDump, options: &CallOptions) -> Result<bool> {
    let of_call = options.bool(name)?;
    let of_cluster = agency.cluster_option(name).as_bool();
    Ok(of_call.or(of_cluster).unwrap_or(true))
}

/// Reads the options that both kinds of dumps have in common. The caller sets the reason and the total timeout.
fn read_dump_options(run: &Run, agency: &AgencyToDump, options: &CallOptions) -> Result<DumpOptions> {
    let number = options.int("number")?.unwrap_or_else(|| agency.cluster_number());
    let number = u64::try_from(number).map_err(|_| NativeError::bad_parameter("the number must not be negative"))?;
    let format = match options.string("format")?.as_deref() {
        None | Some("zip") => DumpFormat::Zip,
        Some("gzip") => DumpFormat::Gzip,
        Some("json") => DumpFormat::Folder,
        Some(other) => bail!("the format must be zip, gzip or json, not '{other}'"),
    };

    let path = output_path(run, agency, options)?;
    let destination = DumpDestination::of_output(path, cluster_dump_stem(number));

    Ok(DumpOptions {
        format,
        number: Some(number),
        request_timeout: options.duration("request_timeout")?.unwrap_or_default(),
        test: options.string("test")?,
        ..DumpOptions::new(destination)
    })
}

/// Returns the option `output`, or else the cluster's output directory. Fails if the script may not access that path.
fn output_path(run: &Run, agency: &AgencyToDump, options: &CallOptions) -> Result<PathBuf> {
    let cluster_directory = agency.cluster_option("output_directory");
    let directory = cluster_directory.as_str().unwrap_or(DEFAULT_OUTPUT_DIRECTORY);
    let output = options.string("output")?;

    let mut path: PathBuf = resolve(run, output.as_deref().unwrap_or(directory))?.into();
    if output.is_none_or(|output| output.ends_with('/')) {
        // Pushing an empty component appends the slash that marks a directory, which need not exist yet.
        path.push("");
    }
    Ok(path)
}

/// Registers the strings of the option `secrets` as credentials, so that they are masked in the dump and from now on.
fn register_secrets(options: &CallOptions) -> Result<()> {
    for secret in options.strings("secrets")?.unwrap_or_default() {
        if secret.chars().count() < MIN_CREDENTIAL_CHARACTERS {
            return Err(NativeError::bad_parameter(format!(
                "each of the 'secrets' needs at least {MIN_CREDENTIAL_CHARACTERS} characters \
                 to be distinguished from other text"
            )));
        }
        register(&secret);
    }
    Ok(())
}

/// Keeps only the agent with this name, id or endpoint. If there is none, the error lists the names of all agents.
fn retain_agent(agents: &mut Vec<DumpTarget>, agent: String) -> Result<()> {
    let known = agents.iter().map(|target| &*target.name).collect::<Vec<_>>().join(", ");
    let url = Endpoint::parse(&agent).map_or_else(|_| agent.clone(), |endpoint| endpoint.url());

    agents.retain(|target| target.name == agent || target.id.as_deref() == Some(&*agent) || target.url == url);
    if agents.is_empty() {
        return Err(dump_error(DumpError::UnknownAgent { agent, known }));
    }
    Ok(())
}

/// Converts a dump to the map that scripts get, with its path, its files, and the errors and skipped agents.
fn result_map(dump: &CompletedDump) -> Map {
    let agents = &dump.manifest.agents;
    let files = agents.iter().flat_map(|agent| &agent.files).map(|file| &*file.name);
    let mut errors = Vec::new();
    let mut skipped = Vec::new();
    for agent in agents {
        for error in &agent.errors {
            let mut error = json!(error);
            error["agent"] = agent.name.clone().into();
            errors.push(error);
        }
        if let Some(reason) = &agent.skipped {
            skipped.push(json!({ "agent": agent.name, "reason": reason }));
        }
    }

    let map = json!({
        "archive": dump.archive.to_string_lossy(),
        "files": files.chain(["manifest.json"]).collect::<Vec<_>>(),
        "errors": errors,
        "skipped": skipped,
    });
    from_json(map).cast()
}

/// The first argument of the built-in functions.
enum AgencyToDump {
    /// The agency of a cluster that knows its server processes, and has a number and options.
    OfCluster(Cluster),
    /// An agency of which only the endpoints are known.
    EndpointsOnly(AgencyClient),
}

impl AgencyToDump {
    /// Accepts a script's `Cluster` or `Agency`.
    fn from_argument(run: &Run, value: &Dynamic) -> Result<Self> {
        if let Some(cluster) = value.read_lock::<Cluster>() {
            return Ok(match cluster.backend().given_agency() {
                // Such a cluster is the same as `agency::current()`, and must not be dumped a second time.
                Some(client) if !cluster.backend().has_harness() => Self::EndpointsOnly(client.clone()),
                _ => Self::OfCluster(cluster.clone()),
            });
        }
        let Some(client) = value.read_lock::<AgencyClient>().map(|client| client.clone()) else {
            return Err(wrong_type("the first argument", "a Cluster or an Agency", value));
        };

        // The run's cluster is preferred, as it also knows the server processes.
        match run.target.clusters.current() {
            Ok(cluster) if is_client_of(cluster, &client) => Ok(Self::OfCluster(cluster.clone())),
            _ => Ok(Self::EndpointsOnly(client)),
        }
    }

    fn cluster(&self) -> Option<&Cluster> {
        match self {
            Self::OfCluster(cluster) => Some(cluster),
            Self::EndpointsOnly(_) => None,
        }
    }

    /// The number that tells the clusters of a run apart in file names; 0 without a cluster.
    fn cluster_number(&self) -> i64 {
        self.cluster().map_or(0, Cluster::number)
    }

    /// Returns an option with which the cluster was launched; null if there is no such option, or no cluster.
    fn cluster_option(&self, name: &str) -> Value {
        let Some(cluster) = self.cluster() else {
            return Value::Null;
        };
        cluster.backend().options().get(name).cloned().unwrap_or_default()
    }

    /// Identifies the agency across calls, so that it is dumped only once for each reason.
    fn deduplication_key(&self) -> String {
        match self {
            Self::OfCluster(cluster) => cluster.number().to_string(),
            Self::EndpointsOnly(client) => {
                let mut endpoints = client.endpoints();
                endpoints.sort_unstable();
                endpoints.join(" ")
            }
        }
    }

    /// Returns a client and the list of agents. Unless the cluster has that list, the agency is asked until `deadline`.
    fn find_agents(&self, deadline: &RunControl) -> Result<(AgencyClient, Vec<DumpTarget>)> {
        let client = match self {
            Self::OfCluster(cluster) => cluster.agency().map_err(cluster_error)?,
            Self::EndpointsOnly(client) => client.clone(),
        };

        let timeout = deadline.remaining().unwrap_or(Duration::MAX);
        let mut agents = match self {
            Self::OfCluster(cluster) => cluster.dump_targets(timeout).map_err(cluster_error)?,
            Self::EndpointsOnly(_) => Vec::new(),
        };
        if agents.is_empty() {
            agents = discover_agents(&client, timeout);
        }
        Ok((client, agents))
    }
}

/// Returns whether `client` is connected to the agents of a running cluster.
fn is_client_of(cluster: &Cluster, client: &AgencyClient) -> bool {
    // Asking an unused cluster for its agents would start them.
    if !cluster.backend().is_started() {
        return false;
    }

    let endpoints = client.endpoints();
    let urls = cluster.agent_urls().unwrap_or_default();
    urls.iter().any(|url| endpoints.contains(url))
}

#[natives("dump")]
pub mod natives {
    /// Takes a dump unless there is one for the same reason, even after the script's deadline.
    ///
    /// `dump::if_not_yet(cluster: Cluster | Agency, reason: string, options?: map) -> map | ()`
    ///
    /// `reason` is `shutdown` or `forced` (one dump each), or `test_failed` (one for each `test`). Returns `()` when
    /// there is nothing to do. A failed dump may be retried.
    /// Options of `agency` except `reason` and `timeout`.
    /// Option `timeout: seconds`: for the whole dump; by default a tenth of `one_test_timeout`, but at most 90.
    /// Option `one_test_timeout: seconds = 900`.
    /// Option `dump_agency_on_error: boolean`: false disables all dumps; by default the cluster's setting, or true.
    /// Option `dump_agency_on_shutdown: boolean`: by default the cluster's setting, or true.
    /// Errors: `argument.invalid` (number 10) for another reason; those of `dump::agency`.
    /// arangosh equivalent: `agencyMgr.dumpAgencyIfNotYet(forceTerminate, timeoutReached)`, which did nothing after a
    /// timeout.
    ///
    /// ```rhai
    /// let options = #{ output: fs::temp_dir(), test: "test_it" };
    /// assert(dump::if_not_yet(agency::current(), "test_failed", options).archive.ends_with(".zip"));
    /// assert::equal(dump::if_not_yet(agency::current(), "test_failed", options), ());
    /// options.dump_agency_on_error = false;
    /// assert::equal(dump::if_not_yet(agency::current(), "forced", options), ());
    /// ```
    fn if_not_yet(run: &Run, agency: Dynamic, reason: &str, options: CallOptions) -> Result<Dynamic> {
        dump_if_not_yet(run, &agency, DumpReason::parse(reason)?, &options)
    }
}
