//! `dump`: creates and reads archives with the state of all agents.
//!
//! This file has the functions; `create` implements the ones that create a dump.

pub mod create;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_dump::DumpError;
use agencysh_model::Gap;
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::{script_value, to_tree};
use agencysh_runtime::{argument, resolve, stop_error};
use agencysh_store::{CancelCheck, LenientParseError, diff_trees};
use rhai::serde::to_dynamic;

use crate::cluster::identifier;
use crate::dump_error;
pub(crate) use create::before_shutdown;

/// Reads one file of a dump. `read` gets a callback that tells it when to stop.
pub(crate) fn read_part<T>(run: &Run, read: impl FnOnce(CancelCheck<'_>) -> Result<T, DumpError>) -> Result<T> {
    read(&run.control.cancel_check()).map_err(|error| read_error(run, error, dump_error))
}

/// Explains a cancelled or forbidden read; `convert` is for all other errors.
fn read_error(run: &Run, error: DumpError, convert: fn(DumpError) -> NativeError) -> NativeError {
    match error {
        DumpError::Malformed {
            source: LenientParseError::Cancelled,
            ..
        } => stop_error(run),
        // The dump error only says that the file is forbidden. The permission error also says why.
        DumpError::Forbidden { ref path } => run
            .permitted_path(path, FinalSymlink::Follow)
            .err()
            .unwrap_or_else(|| dump_error(error)),
        other => convert(other),
    }
}

/// Opens a dump with the permissions of a run; `-` is the standard input.
/// `convert` decides how errors of the dump itself are reported.
///
/// # Errors
/// `dump.unreadable`, `dump.malformed`, `permission.files`.
#[expect(clippy::disallowed_methods, reason = "the dump checks each file that it reads")]
pub(crate) fn open_dump(run: &Run, path: &str, convert: fn(DumpError) -> NativeError) -> Result<agencysh_dump::Dump> {
    run.require(Permission::Files)?;
    let path = if path == "-" {
        PathBuf::from(path)
    } else {
        resolve(run, path)?.into()
    };

    // The dump outlives this call.
    let run_permissions = run.with_same_permissions();
    let may_read =
        Arc::new(move |path: &Path| path == "-" || run_permissions.permitted_path(path, FinalSymlink::Follow).is_ok());
    agencysh_dump::Dump::open_restricted(&path, may_read, &run.control.cancel_check())
        .map_err(|error| read_error(run, error, convert))
}

/// The path of a dump, which is given as such or as the result of `dump::agency`.
fn path_of(source: &Dynamic, subject: &str) -> Result<String> {
    let archive = source
        .read_lock::<Map>()
        .and_then(|taken| taken.get("archive").cloned());
    let path = archive.unwrap_or_else(|| source.clone()).into_string();
    path.map_err(|_| argument::wrong_type(subject, "a path or the result of dump::agency", source))
}

/// Reads the tree of a `Dump`, or of the dump at a path; `subject` names the argument in errors.
fn tree_of(run: &Run, source: &Dynamic, subject: &str, agent: Option<&str>) -> Result<agencysh_store::Value> {
    let dump = match source.clone().try_cast::<agencysh_dump::Dump>() {
        Some(dump) => dump,
        None => open_dump(run, &path_of(source, subject)?, dump_error)?,
    };
    read_tree(run, &dump, agent)
}

/// Reads a tree, and says so if it may be stale.
fn read_tree(run: &Run, dump: &agencysh_dump::Dump, agent: Option<&str>) -> Result<agencysh_store::Value> {
    let (tree, gap) = read_part(run, |check| dump.tree(agent, check))?;
    note_gaps(run, &gap);
    Ok(tree)
}

/// Tells the user what could not be read, as a command does.
pub fn note_gaps<'a>(run: &Run, gaps: impl IntoIterator<Item = &'a Gap>) {
    for gap in gaps {
        run.note(&crate::escape_control_characters(&gap.to_string()));
    }
}

#[natives("dump")]
pub mod natives {
    /// An open dump.
    pub type Dump = agencysh_dump::Dump;

    /// Dumps the configuration, the state with the log, and the tree of every reachable agent, with secrets masked.
    ///
    /// `dump::agency(cluster: Cluster | Agency, options?: map) -> map`
    ///
    /// Returns `archive`, its path; `files`, the names of the files in the archive; `errors`, an array of maps with
    /// `agent`, `file`, `kind`, `status`, `message`; `skipped`, an array of maps with `agent` and `reason`. Existing
    /// files are not overwritten.
    /// Option `output: string`: the file to write, or its directory if the path is a directory or ends with `/`; by
    ///   default the cluster's `output_directory`, or "out".
    /// Option `number: integer`: for the file name; by default the cluster's, or 0 for agents alone.
    /// Option `format: string = "zip"`: or "gzip" or "json".
    /// Option `request_timeout: seconds = 15`: for each of three requests to an agent.
    /// Option `timeout: seconds = 300`: for the whole dump.
    /// Option `reason: string`: why the dump is taken.
    /// Option `test: string`: the test that has caused it.
    /// Option `secrets: array`: further strings that count as credentials from now on.
    /// Errors: `dump.failed` (number 15) when the archive cannot be written; `permission.files` (11). Unreachable
    /// agents are listed in the result.
    /// arangosh equivalent: `agencyMgr.dumpAgency()`, which overwrites earlier dumps.
    ///
    /// ```rhai
    /// agency::set("Test/password", "sesame");
    /// let directory = fs::temp_dir();
    /// let taken = dump::agency(agency::current(), #{ output: directory, reason: "to see" });
    /// assert::equal(taken.archive, `${directory}/agencydump_${cluster::current().number}.zip`);
    /// assert(taken.errors.is_empty() && "agencyPlan_agent1.json" in taken.files);
    /// assert::equal(dump::open(taken).tree().arango.Test.password, "***");
    /// assert::equal(dump::diff(taken, taken.archive), []);
    /// ```
    fn agency(run: &Run, agency: Dynamic, options: CallOptions) -> Result<Map> {
        create::dump_now(run, &agency, None, &options)
    }

    /// Dumps a single agent.
    ///
    /// `dump::agent(cluster: Cluster | Agency, agent: string | Server, options?: map) -> map`
    ///
    /// `agent` is an id, a name such as `agent1`, a URL, or a server of the cluster. The result is as for
    /// `dump::agency`.
    /// Options of `agency`.
    /// Errors: `agency.unknown_agent` (number 10); and those of `dump::agency`.
    /// arangosh equivalent: `agencyMgr.dumpAgent(agent, path, method, name, dir)`, once for each file.
    ///
    /// ```rhai
    /// let taken = dump::agent(agency::current(), agency::leader(), #{ output: fs::temp_dir(), format: "json" });
    /// assert::equal(taken.files.len(), 4);
    /// assert(fs::exists(taken.archive + "/manifest.json"));
    /// ```
    fn agent(run: &Run, agency: Dynamic, agent: Dynamic, options: CallOptions) -> Result<Map> {
        create::dump_now(run, &agency, Some(&agent), &options)
    }

    /// Opens a dump: a zip archive, a gzip or plain JSON file, or a directory; recordings of other tools, too.
    ///
    /// `dump::open(path: string | map) -> Dump`
    ///
    /// The result of `dump::agency` can be passed instead of the path of its archive.
    /// Each file in it may have up to 4 GiB. `-` is the standard input; pipes and devices are read completely.
    /// Errors: `dump.unreadable` (number 14), `dump.malformed` (37), `dump.too_large` (2), `permission.files` (11).
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/state.json";
    /// fs::write(path, `{"agency": {"arango": {"a": 1}}, "log": []}`);
    /// assert::equal(dump::open(path).tree().arango.a, 1);
    /// ```
    fn open(run: &Run, path: Dynamic) -> Result<Dump> {
        open_dump(run, &path_of(&path, "the dump")?, dump_error)
    }

    /// Returns the differences between the trees of two dumps, sorted by path.
    ///
    /// `dump::diff(before: Dump | string | map, after: Dump | string | map, options?: map) -> array`
    ///
    /// A dump may also be given as for `dump::open`.
    /// Each element is a map of `path`, `before` and `after`; `before` or `after` is omitted if there was no such
    /// value. Arrays are compared as a whole.
    /// Option `agent: any`: selects the tree, as for `tree`.
    /// Errors: those of `dump::open` and `tree`.
    ///
    /// ```rhai
    /// let directory = fs::temp_dir();
    /// fs::write(directory + "/a.json", `{"agency": {"arango": {"a": 1, "b": 2}}}`);
    /// fs::write(directory + "/b.json", `{"agency": {"arango": {"a": 3, "c": 2}}}`);
    /// let found = dump::diff(directory + "/a.json", directory + "/b.json");
    /// assert::equal(found.len(), 3);
    /// assert::equal(found[0], #{ path: "/arango/a", before: 1, after: 3 });
    /// assert::equal(found[2], #{ path: "/arango/c", after: 2 });
    /// ```
    fn diff(run: &Run, before: Dynamic, after: Dynamic, options: CallOptions) -> Result<Array> {
        let agent = options.value("agent")?.map(identifier).transpose()?;
        let before = tree_of(run, &before, "the first dump", agent.as_deref())?;
        let after = tree_of(run, &after, "the second dump", agent.as_deref())?;

        let changes = diff_trees(&before, &after, &run.control.cancel_check()).map_err(|_| stop_error(run))?;
        let maps = changes.into_iter().map(|change| {
            let mut map = Map::new();
            map.insert("path".into(), change.path.into());
            if let Some(before) = &change.before {
                map.insert("before".into(), script_value(run, before)?);
            }
            if let Some(after) = &change.after {
                map.insert("after".into(), script_value(run, after)?);
            }
            Ok(Dynamic::from(map))
        });
        maps.collect()
    }

    /// Returns the agents in a dump.
    ///
    /// `dump.agents() -> array`
    ///
    /// Each element is a map as in the manifest: `name`, `id`, `pid`, `url`, `state`, `leader`, `skipped`, `files`,
    /// `errors` … Plain recordings and dumps through a coordinator list none.
    ///
    /// ```rhai
    /// let taken = dump::agency(agency::current(), #{ output: fs::temp_dir() });
    /// let agents = dump::open(taken.archive).agents();
    /// assert::equal(agents[0].name, "agent1");
    /// assert(agents[0].leader);
    /// ```
    fn agents(dump: &mut Dump) -> Result<Array> {
        let agents = dump.agents().iter();
        let agents = agents.filter(|agent| !agent.is_coordinator());
        agents.map(|agent| Ok(to_dynamic(agent)?)).collect()
    }

    /// Returns the tree of an agent, read-only.
    ///
    /// `dump.tree(agent?: Server | string) -> Tree`
    ///
    /// A `Tree` is read like a map and passed in constant time, see `json::tree`; `to_map()` returns a mutable copy.
    /// `agent` is an id, name, process or URL; by default the leader. If the dump lacks that, it is the newest
    /// follower, and a note on stderr says that its copy may be stale.
    /// Errors: `agency.unknown_agent` (number 10), `dump.missing` (14), `dump.malformed` (37), `dump.too_large` (2).
    ///
    /// ```rhai
    /// agency::set("Test/tree", 7);
    /// let taken = dump::agency(agency::current(), #{ output: fs::temp_dir() });
    /// assert::equal(dump::open(taken.archive).tree("agent1").arango.Test.tree, 7);
    /// ```
    fn tree(run: &Run, dump: &mut Dump, agent: Option<Dynamic>) -> Result<Dynamic> {
        let agent = agent.as_ref().map(identifier).transpose()?;
        Ok(to_tree(&read_tree(run, dump, agent.as_deref())?))
    }

    /// Returns the configuration of an agent.
    ///
    /// `dump.config(agent?: Server | string) -> map`
    ///
    /// `agent` as for `tree`.
    /// Errors: those of `tree`.
    ///
    /// ```rhai
    /// let taken = dump::agency(agency::current(), #{ output: fs::temp_dir() });
    /// let config = dump::open(taken.archive).config();
    /// assert::equal(config.leaderId, agency::leader());
    /// ```
    fn config(run: &Run, dump: &mut Dump, agent: Option<Dynamic>) -> Result<Dynamic> {
        let agent = agent.as_ref().map(identifier).transpose()?;
        script_value(run, &read_part(run, |check| dump.config(agent.as_deref(), check))?)
    }

    /// Returns the raft log of an agent.
    ///
    /// `dump.log(agent?: Server | string) -> array`
    ///
    /// `agent` as for `tree`. Entries are as the agent returned them: `_key`, `term`, `request`, `clientId`,
    /// `timestamp` …
    /// Errors: those of `tree`.
    ///
    /// ```rhai
    /// agency::set("Test/log", 7);
    /// let taken = dump::agency(agency::current(), #{ output: fs::temp_dir() });
    /// let log = dump::open(taken.archive).log();
    /// assert("/arango/Test/log" in log[-1].request);
    /// ```
    fn log(run: &Run, dump: &mut Dump, agent: Option<Dynamic>) -> Result<Dynamic> {
        let agent = agent.as_ref().map(identifier).transpose()?;
        let log = read_part(run, |check| dump.log(agent.as_deref(), check))?;
        if agent.is_none() {
            note_gaps(run, &read_part(run, |check| dump.leader_gap(check))?);
        }
        script_value(run, &log)
    }
}
