//! `dump`: creates and reads archives with the state of all agents.

#[doc(hidden)]
pub mod create;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_agency::{CancelCheck, LenientParseError};
use agencysh_client::dump::{DumpError, diff_trees};
use agencysh_runtime::argument;
use agencysh_runtime::prelude::*;
use agencysh_runtime::resolve;
use agencysh_runtime::tree::{script_value, to_tree};
use agencysh_runtime::{cancel_check, stop_error};
use create::COMMON_OPTIONS;
pub(super) use create::before_shutdown;
use rhai::serde::to_dynamic;

/// Reads a file of a dump; `read` stops when its argument says so.
pub(crate) fn read_part<T>(run: &Run, read: impl FnOnce(CancelCheck<'_>) -> Result<T, DumpError>) -> Result<T> {
    read(&cancel_check(&run.deadline)).map_err(|error| match error {
        DumpError::Malformed {
            source: LenientParseError::Cancelled,
            ..
        } => stop_error(run),
        DumpError::Forbidden { ref path } => run
            .permitted_path(path, FinalSymlink::Follow)
            .err()
            .unwrap_or_else(|| error.into()),
        other => other.into(),
    })
}

/// Opens a dump with the permissions of a run; `-` is the standard input.
///
/// # Errors
/// `dump.unreadable`, `dump.malformed`, `permission.files`.
#[expect(clippy::disallowed_methods, reason = "the dump checks each file that it reads")]
pub fn open_dump(run: &Run, path: &str) -> Result<agencysh_client::dump::Dump> {
    run.require(Permission::Files)?;
    let path = if path == "-" {
        PathBuf::from(path)
    } else {
        resolve(run, path)?.into()
    };

    // the dump outlives this call
    let run_permissions = run.with_same_permissions();
    let may_read =
        Arc::new(move |path: &Path| path == "-" || run_permissions.permitted_path(path, FinalSymlink::Follow).is_ok());
    read_part(run, |check| {
        agencysh_client::dump::Dump::open_restricted(&path, may_read, check)
    })
}

#[natives("dump")]
pub mod natives {
    /// An open dump.
    pub type Dump = agencysh_client::dump::Dump;

    /// Dumps the configuration, the state with the log, and the tree of every reachable agent, with secrets masked.
    ///
    /// `dump::agency(cluster: Cluster | Agency, options?: map) -> map`
    ///
    /// `cluster` may also be a map with one under `cluster` or `agency`. Options: `output` (a directory; the cluster's `output_directory`, or "out"), `number`
    /// (in the file name; the cluster's, 0 for agents alone), `format` ("zip", "gzip" or "json"), `request_timeout` (15 s, for each of three requests to an
    /// agent), `timeout` (300 s, for the whole dump), `reason`, `test`, `secrets` (further strings to mask). Returns `archive`, its path; `files`, their names
    /// in it; `errors`, an array of maps with `agent`, `file`, `kind`, `status`, `message`; `skipped`, an array of maps with `agent` and `reason`. Existing
    /// files are not overwritten.
    /// Errors: `dump.failed` (number 15) when the archive cannot be written; `permission.files` (11). Unreachable agents are listed in the result.
    /// arangosh equivalent: `agencyMgr.dumpAgency()`, which overwrote earlier dumps.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// agency.set("Test/password", "sesame");
    /// let taken = dump::agency(agency, #{ output: fixture_dir, reason: "to see" });
    /// assert_eq(taken.archive, `${fixture_dir}/agencydump_${cluster::current().number}.zip`);
    /// assert(taken.errors.is_empty() && "agencyPlan_agent1.json" in taken.files);
    /// assert_eq(dump::open(taken.archive).tree().arango.Test.password, "***");
    /// ```
    #[options(COMMON_OPTIONS, "timeout", "reason")]
    fn agency(run: &Run, agency: Dynamic, options: CallOptions) -> Result<Map> {
        create::dump(run, &agency, None, &options)
    }

    /// Dumps a single agent.
    ///
    /// `dump::agent(cluster: Cluster | Agency, agent: string | Instance, options?: map) -> map`
    ///
    /// `agent` is an id, a name such as `agent1`, a URL, or an instance of the cluster; options and result as for
    /// `dump::agency`.
    /// Errors: `agency.unknown_agent` (number 10); and those of `dump::agency`.
    /// arangosh equivalent: `agencyMgr.dumpAgent(agent, path, method, name, dir)`, once for each file.
    ///
    /// ```rhai
    /// let agency = agency::current();
    /// let taken = dump::agent(agency, agency.leader(), #{ output: fixture_dir, format: "json" });
    /// assert_eq(taken.files.len(), 4);
    /// assert(fs::exists(taken.archive + "/manifest.json"));
    /// ```
    #[options(COMMON_OPTIONS, "timeout", "reason")]
    fn agent(run: &Run, agency: Dynamic, agent: Dynamic, options: CallOptions) -> Result<Map> {
        create::dump(run, &agency, Some(&agent), &options)
    }

    /// Opens a dump: a zip archive, a gzip or plain JSON file, or a directory; recordings of other tools, too.
    ///
    /// `dump::open(path: string) -> Dump`
    ///
    /// Each file in it may have up to 4 GiB. `-` is the standard input; pipes and devices are read completely.
    /// Errors: `dump.unreadable` (number 14), `dump.malformed` (37), `permission.files` (11).
    ///
    /// ```rhai
    /// fs::write(fixture_dir + "/state.json", `{"agency": {"arango": {"a": 1}}, "log": []}`);
    /// assert_eq(dump::open(fixture_dir + "/state.json").tree().arango.a, 1);
    /// ```
    fn open(run: &Run, path: &str) -> Result<Dump> {
        open_dump(run, path)
    }

    /// Returns the differences between the trees of two dumps, sorted by path.
    ///
    /// `dump::diff(before: Dump | string, after: Dump | string, options?: map) -> array`
    ///
    /// Option `agent` selects the tree, as for `tree`. Each element is a map of `path`, `before` and `after`; one of
    /// these is missing where there was no value. Arrays are compared as a whole.
    /// Errors: those of `dump::open` and `tree`.
    ///
    /// ```rhai
    /// fs::write(fixture_dir + "/a.json", `{"agency": {"arango": {"a": 1, "b": 2}}}`);
    /// fs::write(fixture_dir + "/b.json", `{"agency": {"arango": {"a": 3, "c": 2}}}`);
    /// let found = dump::diff(fixture_dir + "/a.json", fixture_dir + "/b.json");
    /// assert_eq(found.len(), 3);
    /// assert_eq(found[0], #{ path: "/arango/a", before: 1, after: 3 });
    /// assert_eq(found[2], #{ path: "/arango/c", after: 2 });
    /// ```
    #[options("agent")]
    fn diff(run: &Run, before: Dynamic, after: Dynamic, options: CallOptions) -> Result<Array> {
        let agent = options.string("agent")?;
        let tree_of = |side: &Dynamic, subject: &str| {
            let dump = match side.clone().try_cast::<Dump>() {
                Some(dump) => dump,
                None => open(
                    run,
                    &argument::string(side, &format!("{subject}, unless it is a Dump,"))?,
                )?,
            };
            read_part(run, |check| dump.tree(agent.as_deref(), check))
        };
        let (before, after) = (tree_of(&before, "the first dump")?, tree_of(&after, "the second dump")?);
        let changes = diff_trees(&before, &after, &cancel_check(&run.deadline)).map_err(|_| stop_error(run))?;
        let found = changes.into_iter().map(|change| {
            let mut map = Map::new();
            map.insert("path".into(), change.path.into());
            for (key, side) in [("before", change.before), ("after", change.after)] {
                if let Some(side) = side {
                    map.insert(key.into(), script_value(run, &side)?);
                }
            }
            Ok(Dynamic::from(map))
        });
        found.collect()
    }

    /// Returns the agents in a dump.
    ///
    /// `dump.agents() -> array`
    ///
    /// Each element is a map as in the manifest: `name`, `id`, `pid`, `url`, `state`, `leader`, `skipped`, `files`,
    /// `errors` … Plain recordings and dumps through a coordinator list none.
    ///
    /// ```rhai
    /// let taken = dump::agency(agency::current(), #{ output: fixture_dir });
    /// let agents = dump::open(taken.archive).agents();
    /// assert_eq(agents[0].name, "agent1");
    /// assert(agents[0].leader);
    /// ```
    fn agents(dump: &mut Dump) -> Result<Array> {
        let agents = dump.agents().iter();
        let agents = agents.filter(|agent| !agent.is_coordinator());
        agents.map(|agent| Ok(to_dynamic(agent)?)).collect()
    }

    /// Returns the manifest of a dump.
    ///
    /// `dump.manifest() -> map | ()`
    ///
    /// It has `reason`, `test`, `cluster`, `started`, `ended` (ISO 8601, UTC), `program`, `version`, `agents`; `()` when the dump has none.
    ///
    /// ```rhai
    /// let taken = dump::agency(agency::current(), #{ output: fixture_dir, number: 7, reason: "to see" });
    /// let manifest = dump::open(taken.archive).manifest();
    /// assert_eq([manifest.cluster, manifest.reason], [7, "to see"]);
    /// ```
    fn manifest(dump: &mut Dump) -> Result<Dynamic> {
        Ok(to_dynamic(dump.manifest())?)
    }

    /// Returns the tree of an agent, read-only.
    ///
    /// `dump.tree(agent?: string) -> Tree`
    ///
    /// A `Tree` is read like a map and passed in constant time, see `json::tree`; `to_map()` returns a copy to change.
    /// `agent` is an id, name, process or URL; by default the leader, or the agent with the most complete dump.
    /// Errors: `agency.unknown_agent` (number 10), `dump.missing` (14), `dump.malformed` (37).
    ///
    /// ```rhai
    /// agency::current().set("Test/tree", 7);
    /// let taken = dump::agency(agency::current(), #{ output: fixture_dir });
    /// assert_eq(dump::open(taken.archive).tree("agent1").arango.Test.tree, 7);
    /// ```
    fn tree(run: &Run, dump: &mut Dump, agent: Option<&str>) -> Result<Dynamic> {
        Ok(to_tree(&read_part(run, |check| dump.tree(agent, check))?))
    }

    /// Returns the configuration of an agent.
    ///
    /// `dump.config(agent?: string) -> map`
    ///
    /// `agent` as for `tree`.
    /// Errors: those of `tree`.
    ///
    /// ```rhai
    /// let taken = dump::agency(agency::current(), #{ output: fixture_dir });
    /// let config = dump::open(taken.archive).config();
    /// assert_eq(config.leaderId, agency::current().leader());
    /// ```
    fn config(run: &Run, dump: &mut Dump, agent: Option<&str>) -> Result<Dynamic> {
        script_value(run, &read_part(run, |check| dump.config(agent, check))?)
    }

    /// Returns the raft log of an agent.
    ///
    /// `dump.log(agent?: string) -> array`
    ///
    /// `agent` as for `tree`. Entries are as the agent returned them: `_key`, `term`, `request`, `clientId`,
    /// `timestamp` …
    /// Errors: those of `tree`.
    ///
    /// ```rhai
    /// agency::current().set("Test/log", 7);
    /// let taken = dump::agency(agency::current(), #{ output: fixture_dir });
    /// let log = dump::open(taken.archive).log();
    /// assert("/arango/Test/log" in log[-1].request);
    /// ```
    fn log(run: &Run, dump: &mut Dump, agent: Option<&str>) -> Result<Dynamic> {
        script_value(run, &read_part(run, |check| dump.log(agent, check))?)
    }
}
