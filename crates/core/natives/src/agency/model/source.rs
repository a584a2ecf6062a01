//! The source that a command reads: a dump among its arguments, or else the agency of the run.

use std::sync::{Arc, OnceLock};

use agencysh_client::{AgencyClient, ClientError, possible_array};
use agencysh_dump::source::{Moment, Source, SourceError};
use agencysh_model::Gap;
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use agencysh_runtime::{NativeContext, argument, resolve};
use agencysh_store::Value;

use crate::agency::within_timeout;
use crate::cluster::dump::open_dump;
use crate::kinds;
use crate::source_error;
use agencysh_runtime::run_target::current_client;

/// Returns whether a command argument looks like the name of a dump, whether or not the file exists.
pub fn is_dump_name(argument: &str) -> bool {
    let has_extension = [".json", ".gz", ".tgz", ".zip"]
        .iter()
        .any(|end| argument.ends_with(end));
    argument == "-" || argument.starts_with("/dev/") || has_extension
}

/// Removes a dump from the paths on a command line, where it is the first or the last argument.
fn take_dump(run: &Run, arguments: &mut Vec<String>) -> Option<String> {
    if is_dump_argument(run, arguments.first()?) {
        return Some(arguments.remove(0));
    }
    arguments.pop_if(|last| is_dump_argument(run, last))
}

fn is_dump_argument(run: &Run, argument: &str) -> bool {
    if is_dump_name(argument) {
        return true;
    }
    // Require a dot, or an agency path such as `/` would be mistaken for a file.
    argument.contains('.') && resolve(run, argument).is_ok_and(|path| path.is_file())
}

/// The option with which a command was told to read servers. Such a command must not read a dump instead.
#[derive(Default)]
pub struct TargetOption(pub OnceLock<&'static str>);

/// Opens the source of a command: the dump at a path (optionally at a moment in its log), or else the run's agency.
///
/// # Errors
/// `usage.dump`, `usage.at`, `permission.files`, `agency.no_target`.
pub fn open_source(run: &Arc<Run>, dump: Option<&str>, at: Option<Moment>) -> Result<Source> {
    let Some(path) = dump else {
        if at.is_some() {
            return Err(NativeError::plain(
                kinds::USAGE_AT,
                "reading an earlier state needs a dump",
            ));
        }
        return Ok(Source::Live(current_client(run)?));
    };

    if let Some(option) = run.extension::<TargetOption>().0.get() {
        let message = format!("--{option} has no effect, because the dump '{path}' is read; leave out one of the two");
        return Err(NativeError::plain(kinds::USAGE_DUMP, message));
    }

    let dump = open_dump(run, path, |error| source_error(SourceError::Dump(error)))?;
    Ok(Source::of_dump(dump, at, run.control.clone()))
}

fn path_error(error: ClientError) -> NativeError {
    NativeError::plain(kinds::USAGE_PATH, error.to_string())
}

/// Reads absolute paths, and the arrays that they may point into. Without a leader, an agent's own copy has to do.
fn read_live(agency: &AgencyClient, paths: &[String]) -> Result<(Value, Option<Gap>)> {
    let read = |paths: &[&str]| Source::Live(agency.clone()).read(paths).map_err(source_error);
    let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
    let (tree, gap) = read(&paths)?;

    let wider = Vec::from_iter(paths.iter().map(|path| possible_array(&tree, path).unwrap_or(path)));
    if wider == paths { Ok((tree, gap)) } else { read(&wider) }
}

#[natives("model")]
pub mod natives {
    /// Returns the absolute form of a path, or throws an error of this `kind` if `agency::set` would refuse it.
    ///
    /// `model::writable_path(path: string, kind: string) -> string`
    ///
    /// Internal: `state::update` and the commands for keys use it.
    /// Errors: that of `kind`.
    ///
    /// ```rhai
    /// assert::equal(model::writable_path("Shop/open", "usage.path"), "/arango/Shop/open");
    /// ```
    fn writable_path(path: &str, kind: &str) -> Result<String> {
        AgencyClient::writable_path(path).map_err(|error| {
            let refusal = NativeError::plain(kind, error.to_string()).with_context("path", path.to_owned());
            match error {
                ClientError::Wildcard { .. } if kind == error.kind() => refusal.with_context("mistake", true),
                _ => refusal,
            }
        })
    }

    /// Reads the paths on a command line as `get` does: from a dump, or else through an agent or a coordinator.
    ///
    /// `model::read_paths(arguments: array, options?: map) -> map`
    ///
    /// Internal: the commands for keys use it.
    /// The first or the last of the `arguments` may be a dump instead of a path. Returns the `paths`, a `tree` that
    /// contains at least these paths, and `gap`: `()`, or why the tree is an agent's own copy, which may be stale.
    /// Option `dump: string`: a file.
    /// Option `at: string`: a log index or a time in the dump.
    /// Option `agent: string`: whose tree to read from the dump; the leader's by default.
    /// Option `fallback: string = "/"`: the path to read if none is given.
    /// Option `timeout: seconds`: defaults to the client's timeout.
    /// Errors: `usage.dump`, `usage.at`, `usage.agent`, `usage.path`; those of `agency::read`.
    ///
    /// ```rhai
    /// let read = model::read_paths(["Plan/Version"]);
    /// assert::equal([read.tree.arango.Plan.Version, read.gap], [1, ()]);
    /// ```
    fn read_paths(ctx: &Call, arguments: Array, options: CallOptions) -> Result<Map> {
        let run = &NativeContext::of(ctx)?;
        let at = options.string("at")?.map(|text| text.parse::<Moment>()).transpose();
        let at = at.map_err(|problem| NativeError::plain(kinds::USAGE_AT, format!("invalid moment: {problem}")))?;

        let paths = arguments
            .iter()
            .map(|path| Ok(argument::string(path, "a path")?.to_string()));
        let mut paths = paths.collect::<Result<Vec<_>>>()?;
        let dump = options.string("dump")?.or_else(|| take_dump(run, &mut paths));
        if paths.is_empty() {
            paths.push(options.string("fallback")?.unwrap_or_default());
        }

        let absolute = paths
            .iter()
            .map(|path| AgencyClient::literal_path(path).map_err(path_error));
        let absolute = absolute.collect::<Result<Vec<_>>>()?;

        let agent = options.string("agent")?;
        if agent.is_some() && dump.is_none() {
            return Err(NativeError::plain(
                kinds::USAGE_AGENT,
                "choosing an agent needs a dump; `agencysh dump --endpoint URL` takes one",
            ));
        }

        let (tree, gap) = match open_source(run, dump.as_deref(), at)? {
            Source::Dump(dump) => dump.tree(agent.as_deref()).map_err(source_error)?,
            Source::Live(agency) => within_timeout(&agency, &options, |agency| read_live(agency, &absolute))?,
        };
        Ok(Map::from([
            ("paths".into(), paths.into()),
            ("tree".into(), to_tree(&tree)),
            ("gap".into(), gap.map_or(Dynamic::UNIT, |gap| gap.to_string().into())),
        ]))
    }
}
