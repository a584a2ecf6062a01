//! Creates dumps.

use std::path::PathBuf;
use std::time::Duration;

use crate::cluster::Clusters;
use crate::{cluster_error, dump_error};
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
use serde_json::{Map as JsonMap, Value, json};

use crate::cluster::identifier;

/// Dumps all agents, or only `agent`.
pub(super) fn dump(run: &Run, agency: &Dynamic, agent: Option<&Dynamic>, options: &CallOptions) -> Result<Map> {
    let agent = agent.map(identifier).transpose()?;
    let source = DumpSubject::from_dynamic(run, agency)?;
    let mut dump = dump_options(run, options, &source, options.string("reason")?)?;
    dump.total_timeout = options.timeout()?.unwrap_or_default();

    // Finding the agents counts towards the timeout, and may take half of it.
    let limit = run.control.independent_after(dump.total_timeout);
    let (client, mut agents) = source.agents(&limit.independent_after(dump.total_timeout / 2))?;
    dump.total_timeout = limit.clamp(dump.total_timeout);
    if let Some(agent) = agent {
        retain_agent(&mut agents, agent)?;
    }

    register_secrets(options)?;
    #[expect(clippy::disallowed_methods, reason = "`dump_options` has checked the path")]
    let completed = dump_agency(&client, &agents, &dump, &|| run.control.check(), &mut |_| {}).map_err(dump_error)?;
    Ok(to_map(&completed))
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

/// Returns whether `dump::if_not_yet` should take a dump for this reason.
///
/// Each switch comes from the call, or else from the options of the cluster, and is on by default. Despite its name,
/// `dump_agency_on_error` applies to all reasons. A cluster that has not been started is never dumped.
fn is_dump_wanted(source: &DumpSubject, reason: &str, options: &CallOptions) -> Result<bool> {
    let launch_options = source.options();
    let is_enabled = |key| {
        let of_cluster = launch_options.get(key).and_then(Value::as_bool);
        options.bool(key).map(|given| given.or(of_cluster).unwrap_or(true))
    };

    if !is_enabled("dump_agency_on_error")? {
        return Ok(false);
    }
    if reason == "shutdown" && !is_enabled("dump_agency_on_shutdown")? {
        return Ok(false);
    }
    Ok(source.cluster().is_none_or(|cluster| cluster.backend().is_started()))
}

/// Calls `dump::if_not_yet` for a cluster that is about to shut down.
pub(crate) fn before_shutdown(run: &Run, cluster: &Cluster) -> Result<Dynamic> {
    let defaults = CallOptions::new(None, crate::declared_options("dump::if_not_yet"))?;
    natives::if_not_yet(run, Dynamic::from(cluster.clone()), "shutdown", defaults)
}

/// Makes the strings of the option `secrets` count as credentials.
fn register_secrets(options: &CallOptions) -> Result<()> {
    for secret in options.strings("secrets")?.unwrap_or_default() {
        if secret.chars().count() < MIN_CREDENTIAL_CHARACTERS {
            return Err(crate::NativeError::bad_parameter(format!(
                "each of the 'secrets' needs at least {MIN_CREDENTIAL_CHARACTERS} characters \
                 to be distinguished from other text"
            )));
        }
        register(&secret);
    }
    Ok(())
}

/// Reads the options of a dump; `number` and `output` default to the cluster's settings.
fn dump_options(run: &Run, options: &CallOptions, source: &DumpSubject, reason: Option<String>) -> Result<DumpOptions> {
    let number = options.int("number")?.unwrap_or_else(|| source.number());
    let number = u64::try_from(number).map_err(|_| NativeError::bad_parameter("the number must not be negative"))?;
    let format = match options.string("format")?.as_deref() {
        None | Some("zip") => DumpFormat::Zip,
        Some("gzip") => DumpFormat::Gzip,
        Some("json") => DumpFormat::Folder,
        Some(other) => bail!("the format must be zip, gzip or json, not '{other}'"),
    };

    let path = output_path(run, options, source)?;
    let destination = DumpDestination::of_output(path, cluster_dump_stem(number));

    let mut dump = DumpOptions {
        format,
        number: Some(number),
        ..DumpOptions::new(destination)
    };
    dump.request_timeout = options.duration("request_timeout")?.unwrap_or_default();
    dump.reason = reason.unwrap_or(dump.reason);
    dump.test = options.string("test")?;
    Ok(dump)
}

/// Returns where a dump goes: to the option `output`, or else into the cluster's output directory.
fn output_path(run: &Run, options: &CallOptions, source: &DumpSubject) -> Result<PathBuf> {
    let launch_options = source.options();
    let folder = launch_options
        .get("output_directory")
        .and_then(Value::as_str)
        .unwrap_or("out");
    let output = options.string("output")?;
    let mut path: PathBuf = resolve(run, output.as_deref().unwrap_or(folder))?.into();
    if output.is_none_or(|output| output.ends_with('/')) {
        // Pushing an empty component appends the slash that marks a directory.
        path.push("");
    }
    Ok(path)
}

/// The result of a dump, as `dump::agency` documents it.
fn to_map(dump: &CompletedDump) -> Map {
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

/// A cluster, or an agency without further information.
enum DumpSubject {
    Cluster(Cluster),
    Agency(AgencyClient),
}

impl DumpSubject {
    /// Accepts a cluster or an agency.
    fn from_dynamic(run: &Run, value: &Dynamic) -> Result<Self> {
        if let Some(cluster) = value.read_lock::<Cluster>() {
            // A cluster that is known only through its agency cannot list its servers without a leader.
            let given = cluster.backend().given_agency().cloned();
            return Ok(given.map_or_else(|| Self::Cluster(cluster.clone()), Self::Agency));
        }
        let Some(client) = value.read_lock::<AgencyClient>().map(|client| client.clone()) else {
            return Err(wrong_type("the first argument", "a Cluster or an Agency", value));
        };

        // The run's cluster is preferred, as it also knows the server processes.
        match run.extension::<Clusters>().current() {
            Ok(cluster) if is_client_of(cluster, &client) => Ok(Self::Cluster(cluster.clone())),
            _ => Ok(Self::Agency(client)),
        }
    }

    fn cluster(&self) -> Option<&Cluster> {
        match self {
            Self::Cluster(cluster) => Some(cluster),
            Self::Agency(_) => None,
        }
    }

    /// Number of the cluster; 0 for an agency alone.
    fn number(&self) -> i64 {
        self.cluster().map_or(0, Cluster::number)
    }

    fn options(&self) -> JsonMap<String, Value> {
        self.cluster()
            .map(|cluster| cluster.backend().options())
            .unwrap_or_default()
    }

    /// Identifies the agency across calls, so that it is dumped only once for each reason.
    fn key(&self) -> String {
        match self {
            Self::Cluster(cluster) => cluster.number().to_string(),
            Self::Agency(client) => {
                let mut endpoints = client.endpoints();
                endpoints.sort_unstable();
                endpoints.join(" ")
            }
        }
    }

    /// Returns the client of the agency, and its agents.
    fn agents(&self, control: &RunControl) -> Result<(AgencyClient, Vec<DumpTarget>)> {
        let (client, mut agents) = match self {
            Self::Agency(client) => (client.clone(), Vec::new()),
            Self::Cluster(cluster) => (
                cluster.agency().map_err(cluster_error)?,
                cluster.dump_targets().map_err(cluster_error)?,
            ),
        };
        if agents.is_empty() {
            agents = discover_agents(&client, control.remaining().unwrap_or(Duration::MAX));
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
    /// let agency = agency::current();
    /// let options = #{ output: fs::temp_dir(), test: "test_it" };
    /// assert(dump::if_not_yet(agency, "test_failed", options).archive.ends_with(".zip"));
    /// assert::equal(dump::if_not_yet(agency, "test_failed", options), ());
    /// options.dump_agency_on_error = false;
    /// assert::equal(dump::if_not_yet(agency, "forced", options), ());
    /// ```
    fn if_not_yet(run: &Run, agency: Dynamic, reason: &str, options: CallOptions) -> Result<Dynamic> {
        // The test is part of the key by which repeated dumps are recognized, so each failed test gets its own dump.
        let test = match reason {
            "shutdown" | "forced" => String::new(),
            "test_failed" => options.string("test")?.unwrap_or_default(),
            _ => bail!("the reason must be shutdown, test_failed or forced, not '{reason}'"),
        };

        let source = DumpSubject::from_dynamic(run, &agency)?;
        if !is_dump_wanted(&source, reason, &options)? {
            return Ok(Dynamic::UNIT);
        }

        let test_timeout = options.duration("one_test_timeout")?.unwrap_or_default();
        let mut dump = dump_options(run, &options, &source, Some(reason.to_owned()))?;
        dump.total_timeout = options.timeout()?.unwrap_or_else(|| failure_dump_timeout(test_timeout));

        // A dump is often taken because the script's deadline has passed, so only the run's deadline applies.
        run.control.check_run()?;
        let timeout = run
            .control
            .run_remaining()
            .unwrap_or(Duration::MAX)
            .min(dump.total_timeout);
        let control = run.control.independent_after(timeout);

        let completed = run
            .extension::<DumpDeduplicator>()
            .dump_once([&source.key(), reason, &test], || {
                register_secrets(&options)?;
                let (client, agents) = source.agents(&control)?;

                // Finding the agents may have used up some of the time.
                dump.total_timeout = control.clamp(dump.total_timeout);
                #[expect(clippy::disallowed_methods, reason = "`dump_options` has checked the path")]
                let completed = dump_agency(&client, &agents, &dump, &|| run.control.check_run(), &mut |_| {});
                completed.map_err(dump_error)
            })?;
        Ok(completed.map_or(Dynamic::UNIT, |result| to_map(&result).into()))
    }
}
