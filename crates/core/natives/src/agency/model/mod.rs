//! `model`: the typed view of a cluster, for scripts.

mod progress;
mod rows;

use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};

use agencysh_client::{AgencyClient, CheckedWrite, CommitResult, Mirror};
use agencysh_cluster::Cluster;
use agencysh_dump::Dump;
use agencysh_dump::source::{Moment, Source, SourceError};
use agencysh_model::repair::{self, Decision};
use agencysh_model::{
    AdviceTarget, Agents, Change, JobState, LivenessReport, Reads, Refusal, Scope, Snapshot, Transaction, Tree, paths,
};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use agencysh_runtime::{NativeContext, argument, resolve};
use agencysh_store::{absolute_path, segments};
use serde::Deserialize;
use serde_json::json;

use self::progress::Progress;
use crate::agency::dump::{note_gaps, open_dump, read_part};
use crate::agency::{During, current_client, strings, to_int, within_timeout};
use crate::cluster::wait::{heartbeat_wait, liveness_of, observe_until};
use crate::system::wait::{CONFLICT_KIND, Wait, WaitAttempt, condition};
use crate::{advice_target, cluster_error, source_error};

/// The time for which a read of a whole `Cluster` waits for an election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// A cluster at one moment.
#[derive(Clone, Debug)]
pub struct Model {
    snapshot: Arc<Snapshot>,
    /// The tree that answers the script's questions: that of `snapshot`, but it may know of more servers that are down.
    tree: Tree,
    /// The paths that the script has asked for. The tree may have more, which their rules have needed.
    wanted: Arc<Scope>,
    /// The paths that the script has looked at, through any copy of this model.
    reads: Arc<Mutex<Reads>>,
}

impl Model {
    fn new(snapshot: Snapshot, wanted: &Scope) -> Self {
        Self {
            tree: snapshot.tree.clone(),
            snapshot: Arc::new(snapshot),
            wanted: Arc::new(wanted.clone()),
            reads: Arc::default(),
        }
    }

    /// Marks the servers that a backend knows to be down. The diagnosis ignores this, as the commands cannot know it.
    fn with_down_servers(mut self, known: LivenessReport) -> Self {
        let mut report = self.tree.liveness().clone();
        report.unverified.retain(|id| !known.silent.contains_key(id));
        report.silent.extend(known.silent);
        self.tree = self.tree.with_liveness(report);
        self
    }

    /// The snapshot for a diagnosis, which depends on all that was read.
    pub fn snapshot(&self) -> Snapshot {
        self.ask(|tree| paths::CLUSTER.map(|path| tree.get(path).is_some()));
        Snapshot {
            tree: self.snapshot.tree.without_misses(),
            ..Snapshot::clone(&self.snapshot)
        }
    }

    /// Returns the answer to a question, and records all that it has looked at. Every answer comes from here.
    fn ask<T>(&self, question: impl FnOnce(&Tree) -> T) -> T {
        let tree = self.tree.without_misses().recording_all();
        let answer = question(&tree);
        lock(&self.reads).extend(tree.take_reads());
        answer
    }

    /// Returns the result of a rule, and fails if that depends on a part that was not read.
    fn evaluate<T>(&self, rule: impl FnOnce(&Tree) -> T) -> Result<T> {
        self.ask(|tree| {
            let result = rule(tree);
            match tree.misses().first() {
                Some(path) => Err(not_read(path)),
                None => Ok(result),
            }
        })
    }

    /// Fails unless the script has asked for a whole entry of a list. `entry` is its path there; `*` is any key.
    fn require_some_of(&self, list: &str, entry: &str) -> Result<()> {
        let includes_entry = |path: &str| {
            let mut pattern = segments(list).chain(segments(entry));
            segments(path).all(|key| pattern.next().is_some_and(|next| next == "*" || next == key))
        };
        if self.wanted.paths().into_iter().any(includes_entry) {
            Ok(())
        } else {
            Err(not_read(list))
        }
    }
}

fn not_read(path: &str) -> NativeError {
    let message = format!("{} was not read; add it to the paths of the model", paths::short(path));
    NativeError::plain("model.not_read", message)
}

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
            return Err(NativeError::plain("usage.at", "reading an earlier state needs a dump"));
        }
        return Ok(Source::Live(current_client(run)?));
    };

    if let Some(option) = run.extension::<TargetOption>().0.get() {
        let message = format!("--{option} has no effect, because the dump '{path}' is read; leave out one of the two");
        return Err(NativeError::plain("usage.dump", message));
    }

    let dump = open_dump(run, path, |error| source_error(SourceError::Dump(error)))?;
    Ok(Source::of_dump(dump, at, run.control.clone()))
}

/// Converts the refusal of a change, for commands and scripts alike.
pub fn refusal_error(refusal: &Refusal, target: &AdviceTarget) -> NativeError {
    let message = refusal.advice().text_for(target);
    match refusal {
        Refusal::UnknownName(_) => NativeError::plain("usage.name", message),
        Refusal::WrongState(_) | Refusal::NotYet { .. } => {
            NativeError::plain("change.refused", format!("nothing is changed: {message}"))
        }
    }
}

/// A change that a script asks for.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
enum ChangeRequest {
    MoveShard {
        shard: String,
        from: Option<String>,
        to: String,
        database: Option<String>,
        collection_id: Option<String>,
    },
    CleanOut {
        server: String,
    },
    Resign {
        server: String,
        undo_moves: bool,
    },
    AbortJob {
        id: String,
    },
    RemoveServer {
        server: String,
    },
    MaintenanceOn {
        seconds: u64,
    },
    MaintenanceOff {
        force: bool,
    },
    OwnMaintenanceOn {
        until: u32,
    },
    OwnMaintenanceOff {
        until: u32,
    },
}

fn from_unix_time(seconds: u32) -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(seconds.into())
}

impl ChangeRequest {
    fn decide(&self, snapshot: &Snapshot) -> Decision {
        match self {
            Self::MoveShard {
                shard,
                from,
                to,
                database,
                collection_id,
            } => {
                let place = database.as_ref().zip(collection_id.as_ref());
                let shard = match place.and_then(|(database, id)| snapshot.tree.collection(database, id)?.shard(shard))
                {
                    Some(shard) => shard,
                    None => repair::shard::find_shard(snapshot, shard)?,
                };
                let from = from.as_deref().or(shard.leader()).unwrap_or_default();
                repair::shard::move_replica_of(snapshot, shard, from, to)
            }
            Self::CleanOut { server } => repair::server::clean_out(snapshot, server),
            Self::Resign { server, undo_moves } => repair::server::resign(snapshot, server, *undo_moves),
            Self::AbortJob { id } => repair::job::abort(snapshot, id),
            Self::RemoveServer { server } => repair::server::remove(snapshot, server),
            Self::MaintenanceOn { seconds } => repair::maintenance::start(snapshot, Duration::from_secs(*seconds)),
            Self::MaintenanceOff { force } => repair::maintenance::stop(snapshot, *force),
            Self::OwnMaintenanceOn { until } => repair::maintenance::start_own(snapshot, from_unix_time(*until)),
            Self::OwnMaintenanceOff { until } => Ok(repair::maintenance::stop_own(snapshot, from_unix_time(*until))),
        }
    }
}

/// The attempts of one call of `model::apply`.
struct ChangeAttempts<'a> {
    agency: &'a AgencyClient,
    request: ChangeRequest,
    reserved_id: Option<u64>,
    mirror: Mirror,
    scope: Scope,
    /// A decision that still holds, although its write has failed.
    kept: Option<Change>,
}

impl ChangeAttempts<'_> {
    /// Makes one attempt at the change, and returns the id of its job.
    fn next(&mut self) -> Result<Result<Option<String>, Refusal>> {
        let decided = match self.kept.take() {
            Some(change) => Ok(change),
            None => self.decide()?,
        };
        let change = match decided {
            Ok(change) => change,
            Err(refusal) => return Ok(Err(refusal)),
        };

        match self.agency.commit(&change)? {
            CommitResult::Applied => Ok(Ok(change.job().map(str::to_owned))),
            CommitResult::QueueChanged(list) => {
                self.kept = Some(change);
                Err(conflict(&[list]))
            }
            CommitResult::Overtaken => Err(conflict(&change.required_job_lists())),
            CommitResult::Outdated(paths) => Err(conflict(&paths)),
        }
    }

    fn decide(&mut self) -> Result<Result<Change, Refusal>> {
        let mut now = None;
        self.mirror.evaluate(self.agency, &mut self.scope, |tree| {
            // The time comes after the first read, which has found an agent that responds.
            if now.is_none() {
                now = self.agency.cluster_time()?;
            }
            let snapshot = Snapshot {
                tree: tree.clone(),
                now,
                reserved_id: self.reserved_id,
                ..Snapshot::default()
            };
            let change = Change::of(&snapshot, |snapshot| self.request.decide(snapshot));
            // The transaction has the values of its preconditions, so building it shows what else has to be read.
            Ok(change.inspect(|change| drop(change.transaction())))
        })?
    }
}

fn client_of(agency: Dynamic) -> Result<AgencyClient> {
    agency
        .try_cast::<AgencyClient>()
        .ok_or_else(|| NativeError::wrong_type("expected an Agency"))
}

/// The error for a write whose preconditions have failed at these paths.
fn conflict(paths: &[String]) -> NativeError {
    let paths = if paths.is_empty() {
        "a value that has changed since".to_owned()
    } else {
        paths.join(", ")
    };
    NativeError::plain(CONFLICT_KIND, format!("conflict with another client at {paths}"))
}

/// The scope of a model of a `Cluster`, before the rules have added to it.
fn with_servers(wanted: &[ImmutableString]) -> Scope {
    Scope::of(wanted.iter().map(ImmutableString::as_str).chain(paths::SERVER_STATE))
}

/// Reads an agency. A follower's copy does not stand in for the tree of a leader that exists.
fn snapshot_of_agency(agency: &AgencyClient, wanted: &[&str]) -> Result<Snapshot> {
    let read = || Source::Live(agency.clone()).snapshot_of(wanted).map_err(source_error);
    let snapshot = read()?;
    if snapshot.gaps.is_empty() || snapshot.agents.leader_id.is_none() {
        return Ok(snapshot);
    }

    // This waits for a leader that can be reached, or fails as any read does.
    agency.get(paths::PLAN_VERSION)?;
    read()
}

/// Adds what `agencysh doctor` finds out beyond the tree and the agents, and returns the model of it all.
fn checked_model(source: &Source, mut snapshot: Snapshot) -> Result<Model> {
    source.add_checks(&mut snapshot).map_err(source_error)?;
    Ok(Model::new(snapshot, &Scope::whole()))
}

/// Reads these paths of an agency, or all of it if there are none.
fn model_of_agency(agency: &AgencyClient, paths: &[ImmutableString]) -> Result<Model> {
    let paths: Vec<&str> = paths.iter().map(ImmutableString::as_str).collect();
    let mut snapshot = snapshot_of_agency(agency, &paths)?;
    if paths.is_empty() {
        return checked_model(&Source::Live(agency.clone()), snapshot);
    }

    let wanted = Scope::of(paths);
    snapshot.tree = snapshot.tree.within(&wanted);
    Ok(Model::new(snapshot, &wanted))
}

/// Reads these paths of a cluster, or all of it if there are none.
fn model_of_cluster(cluster: &Cluster, agency: &AgencyClient, paths: &[ImmutableString]) -> Result<Model> {
    if !paths.is_empty() {
        let wanted = with_servers(paths);
        return Ok(Model::new(snapshot_of_cluster(cluster, agency, &wanted)?, &wanted));
    }

    // A test that has just stopped the leader wants the tree of its successor.
    let mut snapshot = snapshot_of_agency(agency, &[])?;
    if snapshot.agents.leader_id.is_none() && elects_leader(agency) {
        snapshot = snapshot_of_agency(agency, &[])?;
    }

    // The servers of an attached cluster are listed by the leader.
    let mut known = LivenessReport::default();
    if snapshot.agents.leader_id.is_some() {
        known = liveness_of(&cluster.servers_for_diagnosis().map_err(cluster_error)?);
    }
    Ok(checked_model(&Source::Live(agency.clone()), snapshot)?.with_down_servers(known))
}

/// Waits for a leader, but leaves half of the time for diagnosing an agency that gets none.
fn elects_leader(agency: &AgencyClient) -> bool {
    let timeout = ELECTION_TIMEOUT.min(agency.timeout() / 2);
    agency.clone().with_timeout(timeout).get(paths::PLAN_VERSION).is_ok()
}

/// Reads these paths and what their rules need, and adds what the backend knows about the servers.
fn snapshot_of_cluster(cluster: &Cluster, agency: &AgencyClient, wanted: &Scope) -> Result<Snapshot> {
    let liveness = liveness_of(&cluster.servers_for_diagnosis().map_err(cluster_error)?);
    let tree = agency.evaluate_from(wanted.clone(), |tree| {
        let tree = tree.with_liveness(liveness.clone());
        rows::look_at_subjects(&tree, wanted);
        tree
    })?;
    // The time takes a request, and only the end of a maintenance is compared with it.
    let now = if wanted.covers(paths::MAINTENANCE) {
        agency.cluster_time()?
    } else {
        None
    };
    Ok(Snapshot {
        tree,
        now,
        ..Snapshot::default()
    })
}

/// Option `timeout: seconds`: limits the call with all its retries; defaults to the client's timeout, usually 30.
#[natives("model")]
pub mod natives {
    /// A cluster at one moment.
    pub type Model = super::Model;

    /// Reads a cluster once, from an agency or a dump, into the model that `doctor` and the repairs use.
    ///
    /// `model::read(source: Agency | Cluster | Dump | map, paths?: array, options?: map) -> Model`
    ///
    /// A map is a tree with `arango` in it, such as the result of `agency::read`. Only for an agency without a leader,
    /// and for a dump that lacks it, is another agent's copy used; a note on stderr then says that it may be stale.
    /// For a `Cluster`, the call first waits up to 10 seconds for an election.
    /// Without `paths`, the servers are checked as by `agencysh doctor`, which takes a few seconds if one has just
    /// died. A server that is found or known to be down is BAD, even before the supervision has noticed.
    /// If `paths` are given, only these are read from an agency, and there is no such check. The rest does not count as
    /// missing: a method that needs it raises `model.not_read`, and the map of a server, shard or log lacks the keys
    /// that depend on it. If that is `job`, `log`, `maintenance` or `problem`, for which `()` means none, the whole
    /// list raises the error.
    /// The paths of a `Cluster` are read only from the leader, always with the state of its DB-servers and
    /// coordinators, and without that of its agents. For the path of one collection, shard or log in the Plan, the
    /// entries on which its state depends are read as well.
    /// Errors: `argument.type` (number 10); those of `agency::health`, `agency::read` and `dump.tree`.
    ///
    /// ```rhai
    /// let cluster = model::read(agency::current());
    /// assert::equal(cluster.get("Plan/Databases/_system/name"), "_system");
    /// assert::throws(|| model::read(agency::current(), ["Plan"]).get("Sync"), "model.not_read");
    /// ```
    fn read(run: &Run, source: Dynamic, paths: Option<Dynamic>, options: CallOptions) -> Result<Model> {
        // The options may take the place of the paths. An empty list of paths stands for the whole tree.
        let (paths, options) = match paths {
            Some(map) if map.is_map() => (Vec::new(), options.replaced_by(map)?),
            Some(paths) => (strings(&paths, "a path")?, options),
            None => (Vec::new(), options),
        };

        let model = if let Some(agency) = source.read_lock::<AgencyClient>() {
            within_timeout(&agency, &options, |agency| model_of_agency(agency, &paths))?
        } else if let Some(cluster) = source.read_lock::<Cluster>() {
            let agency = cluster.agency().map_err(cluster_error)?;
            within_timeout(&agency, &options, |agency| model_of_cluster(&cluster, agency, &paths))?
        } else if let Some(dump) = source.read_lock::<Dump>() {
            let mut snapshot = read_part(run, |cancel| dump.snapshot(cancel))?;
            let source = Source::of_dump(dump.clone(), None, run.control.clone());
            source.add_restarts(&mut snapshot).map_err(source_error)?;
            checked_model(&source, snapshot)?
        } else if let Some(map) = source.read_lock::<Map>() {
            ensure!(
                !map.contains_key("archive"),
                "this map describes a dump: write model::read(dump::open(taken))"
            );
            let snapshot = Snapshot::of_dump(to_json(&source)?.into(), None, Agents::default());
            super::Model::new(snapshot, &Scope::whole())
        } else {
            return Err(NativeError::wrong_type(
                "the source must be an Agency, a Cluster, a Dump or a map",
            ));
        };
        note_gaps(run, &model.snapshot.gaps);
        Ok(model)
    }

    /// Waits until a function returns true for the model of a cluster. Otherwise it should return the observed state.
    ///
    /// `model::wait_for(cluster: Cluster, paths: array, check: function, options?: map) -> ()`
    ///
    /// Internal: the manager's waits use it.
    /// The model is that of `model::read(cluster, paths)`, but without the time. A log in it has a `problem` until its
    /// leader and a quorum have shown that they are alive: by a heartbeat during the wait, or by committing a term or a
    /// configuration that was not planned at its start.
    /// Option `since: any`: an earlier model of the same call, which stands for the start. A log that it lacks is new.
    /// Option `timeout: seconds = 120`.
    /// Option `heartbeats: boolean = true`: without them, a log is judged by its records alone.
    /// Option `label: string = "the cluster"`: completes "waiting for …" in errors.
    /// Errors: as for `wait::poll`.
    ///
    /// ```rhai
    /// let paths = ["Target", "Plan", "Current"];
    /// model::wait_for(cluster::current(), paths, |model| model.logs().all(|log| log.problem == ()));
    /// ```
    fn wait_for(
        ctx: &Call,
        run: &Run,
        cluster: Dynamic,
        paths: Dynamic,
        check: FnPtr,
        options: CallOptions,
    ) -> Result<()> {
        let cluster = cluster
            .try_cast::<Cluster>()
            .ok_or_else(|| NativeError::wrong_type("expected a Cluster"))?;
        let wanted = with_servers(&strings(&paths, "a path")?);

        let label = options.string("label")?.unwrap_or_default();
        let needs_heartbeats = options.is_set("heartbeats")?;
        let since = options.value("since")?.map(|since| since.clone().try_cast::<Model>());
        let since = since
            .map(|model| model.ok_or_else(|| NativeError::wrong_type("expected a Model")))
            .transpose()?;
        let progress = Progress::new(&wanted, since.as_ref().map(|model| &model.tree));

        // With an agent, a change ends the pause.
        let wait = if needs_heartbeats || cluster.agency().map_err(cluster_error)?.reads_from_agents() {
            heartbeat_wait(run, &label, &options)?
        } else {
            Wait::new(run, &label, &options)?
        };
        observe_until(run, &cluster, wait, wanted.clone(), Mirror::following(), |seen| {
            let tree = if needs_heartbeats && !progress.shows_life(&seen.tree_with_states()) {
                seen.tree_with_liveness()
            } else {
                seen.tree_with_states()
            };
            // After a miss, this result is dropped, and the script must not see the tree.
            if tree.known(|| rows::look_at_subjects(&tree, &wanted)).is_none() {
                return Ok(WaitAttempt::NotYet(Dynamic::UNIT));
            }

            // Listing the logs in the observed tree itself would make the wait read all of them.
            let copy = seen.tree_with_states().without_misses();
            let snapshot = Snapshot {
                tree,
                ..Snapshot::default()
            };
            let model = super::Model::new(snapshot, &wanted);
            condition(ctx, run, &check, || {
                let verdict: Dynamic = check.call_within_context(ctx, (model,))?;
                if verdict.as_bool() == Ok(true) {
                    return Ok(WaitAttempt::Done(()));
                }
                if !verdict.is_string() {
                    return Ok(WaitAttempt::NotYet(verdict));
                }
                let awaited = copy.logs().filter(|log| wanted.covers(&log.plan.path()));
                let missing = seen.with_stall_advice(verdict.to_string(), awaited);
                Ok(WaitAttempt::NotYet(missing.into()))
            })
        })
    }

    /// Changes a cluster by the rules of the commands, and returns the id of the job that does the work, or `()`.
    ///
    /// `model::apply(agency: Agency, change: map, options?: map) -> string | ()`
    ///
    /// Internal: the agency manager makes its changes with it.
    /// `jobs`, `servers::set_maintenance` and `server.remove` are built on this function, and wait for the effect, too.
    /// The `type` of a change is "move_shard" with `shard`, `from` and `to`; "clean_out" or "remove_server" with
    /// `server`; "resign" with `server` and `undo_moves`; "abort_job" with `id`; "maintenance_on" with `seconds`; or
    /// "maintenance_off" with `force`. If the same job is open already, its id is returned. While another clean-out or
    /// resignation is open, a clean-out waits for its end, and a resignation for its start.
    /// "own_maintenance_on" and "own_maintenance_off" leave the maintenance of other clients alone. Both take its end
    /// as `until`, in whole Unix seconds by the cluster's clock. The `database` and `collection_id` of a shard are
    /// optional, and save a search of the whole tree. Without `from`, the leader moves.
    /// Option `job_id: integer`: a result of `agency::unique_id`. Without it, a new job conflicts with every client
    ///   that takes an id.
    /// Option `wait: boolean = false`: waits while the change is refused, as `wait::poll` does.
    /// Option `label: string = "the change"`: completes "waiting for …" in errors.
    /// Option `timeout: seconds`: defaults to the client's timeout, or to 120 for such a wait.
    /// Errors: `change.refused` if the command would refuse it; `usage.name` for an unknown server, shard or open job;
    /// `agency.conflict` if conflicts use up the timeout, and `wait.timeout` if a wait does; `argument.invalid` (number
    /// 10); those of `agency::write`.
    ///
    /// ```rhai
    /// agency::set("Target/HotBackup/Create", "2999-01-01T00:00:00Z");
    /// assert::throws(|| model::apply(agency::current(), #{ type: "maintenance_on", seconds: 60 }), "change.refused");
    /// ```
    fn apply(run: &Run, agency: Dynamic, change: Map, options: CallOptions) -> Result<Dynamic> {
        let agency = client_of(agency)?;
        // The write would be refused only after the wait.
        agency.check_writable()?;
        let request = serde_json::from_value::<ChangeRequest>(to_json(&change.into())?);
        let request = request.map_err(|error| NativeError::bad_parameter(format!("invalid change: {error}")))?;

        let waits_while_refused = options.is_set("wait")?;
        let mut wait = Wait::new(run, &options.string("label")?.unwrap_or_default(), &options)?;
        wait.kinds.push(CONFLICT_KIND.to_owned());
        if !waits_while_refused {
            wait.timeout = options.timeout()?.unwrap_or(agency.timeout());
        }

        let mut scope = Scope::servers();
        let job_id = options
            .int("job_id")?
            .map(|id| integer_in_range(id, 1, INT::MAX, "job_id"))
            .transpose()?;
        if let Some(id) = job_id {
            scope.add(JobState::ALL.map(|state| paths::job(state, id)));
        }

        let mut attempts = ChangeAttempts {
            agency: &agency,
            request,
            reserved_id: job_id,
            mirror: Mirror::default(),
            scope,
            kept: None,
        };
        let refused = |refusal| refusal_error(&refusal, &advice_target(run, &agency));
        let job = wait.until(run, || match attempts.next()? {
            Ok(job) => Ok(WaitAttempt::Done(job)),
            Err(Refusal::NotYet { until, .. }) => {
                Ok(WaitAttempt::NotYet(format!("it has to wait until {until}").into()))
            }
            Err(refusal @ Refusal::WrongState(_)) if waits_while_refused => {
                Ok(WaitAttempt::NotYet(refused(refusal).message().into()))
            }
            Err(refusal) => Err(refused(refusal)),
        })?;
        Ok(job.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Sends one transaction, unless it would destroy an array or a map by accident.
    ///
    /// `model::commit(agency: Agency, transaction: array) -> map`
    ///
    /// Internal: the agency manager sends its transactions with it.
    /// `transaction` is `[operations, preconditions]`. Returns either its log `index`, or the paths of the `failed`
    /// preconditions.
    /// Errors: those of `agency::push` and `agency::increment`.
    ///
    /// ```rhai
    /// let creation = [#{ "Shop/queue": [] }, #{ "Shop/queue": #{ oldEmpty: true } }];
    /// assert(model::commit(agency::current(), creation).index > 0);
    /// assert::equal(model::commit(agency::current(), creation).failed, ["/arango/Shop/queue"]);
    /// ```
    fn commit(agency: Dynamic, transaction: Array) -> Result<Map> {
        let agency = client_of(agency)?;
        agency.check_writable()?;

        let transaction = AgencyClient::parse_transaction(&to_json(&transaction.into())?)?;
        match agency.write_checked(&transaction).during("write", None)? {
            CheckedWrite::Applied { index } => Ok(map_of([("index", to_int(index).into())])),
            CheckedWrite::PreconditionFailed { paths } => Ok(map_of([("failed", from_json(paths.into()))])),
        }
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
    /// Errors: `usage.dump`, `usage.at`, `usage.agent`; those of `agency::read`.
    ///
    /// ```rhai
    /// let read = model::read_paths(["Plan/Version"]);
    /// assert::equal([read.tree.arango.Plan.Version, read.gap], [1, ()]);
    /// ```
    fn read_paths(ctx: &Call, arguments: Array, options: CallOptions) -> Result<Map> {
        let run = &NativeContext::of(ctx)?;
        let at = options.string("at")?.map(|text| text.parse::<Moment>()).transpose();
        let at = at.map_err(|problem| NativeError::plain("usage.at", format!("invalid moment: {problem}")))?;

        let paths = arguments
            .iter()
            .map(|path| Ok(argument::string(path, "a path")?.to_string()));
        let mut paths = paths.collect::<Result<Vec<_>>>()?;
        let dump = options.string("dump")?.or_else(|| take_dump(run, &mut paths));
        if paths.is_empty() {
            paths.push(options.string("fallback")?.unwrap_or_default());
        }

        let agent = options.string("agent")?;
        if agent.is_some() && dump.is_none() {
            return Err(NativeError::plain(
                "usage.agent",
                "choosing an agent needs a dump; `agencysh dump --endpoint URL` takes one",
            ));
        }

        let (tree, gap) = match open_source(run, dump.as_deref(), at)? {
            Source::Dump(dump) => dump.tree(agent.as_deref()).map_err(source_error)?,
            Source::Live(agency) => within_timeout(&agency, &options, |agency| {
                Source::Live(agency.clone())
                    .read(&paths.iter().map(String::as_str).collect::<Vec<_>>())
                    .map_err(source_error)
            })?,
        };
        Ok(Map::from([
            ("paths".into(), paths.into()),
            ("tree".into(), to_tree(&tree)),
            ("gap".into(), gap.map_or(Dynamic::UNIT, |gap| gap.to_string().into())),
        ]))
    }

    /// Returns the value at a path of the model's tree, or `()`.
    ///
    /// `model.get(path: string) -> any`
    ///
    /// `path` is relative to `/arango` unless it begins with `/`. A map or an array is a `Tree`, see `json::tree`.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// assert::equal(model::read(#{ arango: #{ Plan: #{ Version: 7 } } }).get("Plan/Version"), 7);
    /// ```
    fn get(model: &mut Model, path: &str) -> Result<Dynamic> {
        model.evaluate(|tree| tree.get(&absolute_path(path)).map(to_tree).unwrap_or_default())
    }

    /// Returns the preconditions under which all answers that the model has given so far still hold.
    ///
    /// `model.preconditions() -> map`
    ///
    /// They are keyed by absolute path, as `agency::write` takes them. Each answer adds the values from which it was
    /// derived, and a diagnosis adds all that was read. The time, the agents and the state of a server's process are
    /// not in the tree, and so cannot be required.
    ///
    /// ```rhai
    /// let plan = model::read(#{ arango: #{ Plan: #{ Version: 7, Databases: #{} } } });
    /// plan.get("Plan/Version");
    /// assert::equal(plan.preconditions(), #{ "/arango/Plan/Version": #{ old: 7 } });
    /// ```
    fn preconditions(model: &mut Model) -> Dynamic {
        let required = lock(&model.reads).add_preconditions(Transaction::new(), &model.snapshot.tree.without_misses());
        from_json(required.preconditions().clone().into())
    }

    /// Returns why a new term would leave a replicated log without a working leader, or `()`.
    ///
    /// `model.election_problem(database: string, id: integer) -> string | ()`
    ///
    /// Internal: `log.bump_term` uses it.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let logs = #{ shop: #{ "12": #{ currentTerm: #{ leader: #{ serverId: "A" } } } } };
    /// let health = #{ A: #{ Status: "FAILED" } };
    /// let seen = model::read(#{ arango: #{ Plan: #{ ReplicatedLogs: logs }, Supervision: #{ Health: health } } });
    /// assert::contains(seen.election_problem("shop", 12), "is FAILED");
    /// ```
    fn election_problem(model: &mut Model, database: &str, id: INT) -> Result<Dynamic> {
        let problem = model.evaluate(|tree| tree.log(database, id.to_string().into())?.election_problem())?;
        Ok(problem.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Returns why a replicated log could not become ready with a new Target, or `()`.
    ///
    /// `model.target_problem(database: string, target: map, leader: string | ()) -> string | ()`
    ///
    /// Internal: the methods of a log use it.
    /// `leader` is the id of a server that has to take over.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let target = #{ id: 12, config: #{ writeConcern: 2 }, participants: #{ A: #{} } };
    /// assert::contains(model::read(#{}).target_problem("shop", target, ()), "needs 2 participants");
    /// ```
    fn target_problem(model: &mut Model, database: &str, target: Map, leader: Dynamic) -> Result<Dynamic> {
        let leader = if leader.is_unit() {
            None
        } else {
            Some(argument::string(&leader, "the leader")?)
        };
        let target = Tree::from(to_json(&target.into())?);
        let problem = model.evaluate(|tree| tree.target_problem(database, &target.node("/"), leader.as_deref()))?;
        Ok(problem.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Returns whether the supervision is in maintenance mode, whose end is compared with the cluster's clock.
    ///
    /// `model.is_in_maintenance() -> boolean`
    ///
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// assert(model::read(#{ arango: #{ Supervision: #{ Maintenance: "on" } } }).is_in_maintenance());
    /// ```
    fn is_in_maintenance(model: &mut Model) -> Result<bool> {
        model.evaluate(|tree| tree.maintenance(model.snapshot.now).is_active())
    }

    /// Returns the time of the model by the cluster's clock, in Unix seconds; `()` if it is unknown.
    ///
    /// `model.time() -> float | ()`
    ///
    /// For some paths of a `Cluster`, it is known only if they include `Supervision/Maintenance`.
    ///
    /// ```rhai
    /// let skew = model::read(cluster::current()).time() - time::now();
    /// assert(skew.abs() < 60);
    /// ```
    fn time(model: &mut Model) -> Dynamic {
        let since_1970 = model
            .snapshot
            .now
            .and_then(|now| now.duration_since(SystemTime::UNIX_EPOCH).ok());
        since_1970.map_or(Dynamic::UNIT, |time| time.as_secs_f64().into())
    }

    /// Returns the state of the agents.
    ///
    /// `model.agents() -> map`
    ///
    /// It has `leader_id` and `agents` as in the result of `agency::health`, and `supervision_disabled`. A dump of the
    /// tree alone has no agents.
    ///
    /// ```rhai
    /// let state = model::read(agency::current()).agents();
    /// assert::equal(state.agents.filter(|agent| agent.leading).map(|agent| agent.id), [state.leader_id]);
    /// ```
    fn agents(model: &mut Model) -> Dynamic {
        let mut state = json!(model.snapshot.agents);
        state["supervision_disabled"] = json!(model.snapshot.agents.is_supervision_disabled());
        from_json(state)
    }

    /// Lists the DB-servers and coordinators that are planned, are registered or have a health record.
    ///
    /// `model.servers() -> array`
    ///
    /// Each is a map of `id`, `short_name`, `role` (`dbserver` or `coordinator`), `status` (`GOOD`, `BAD`, `FAILED`),
    /// `endpoint`, `reboot_id`, `registered`, `maintenance` (its end), `accepts_shards`, and `shards` and `logs`, the
    /// numbers `led` and `followed` according to the Plan. Unknown values are `()`.
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let health = #{ "PRMR-1": #{ ShortName: "DBServer0001", Status: "FAILED" } };
    /// let servers = model::read(#{ arango: #{ Supervision: #{ Health: health } } }).servers();
    /// let failed = servers.filter(|server| server.status == "FAILED");
    /// assert::equal(failed.map(|server| server.short_name), ["DBServer0001"]);
    /// ```
    fn servers(model: &mut Model) -> Result<Array> {
        model.evaluate(|tree| tree.known_servers().len())?;
        model.ask(rows::servers)
    }

    /// Lists the planned shards within the model's paths, with the servers that hold every write or may take over.
    ///
    /// `model.shards() -> array`
    ///
    /// Each is a map of `name`, `database`, `collection`, `collection_id`, `write_concern`, `log` (its id, or `()`).
    /// Ids of servers: `leader`; `planned`; `in_sync`; `complete_copies`, which are planned and hold every acknowledged
    /// write; `successors`, the followers that may lead all shards with the same `prototype` in `distributeShardsLike`.
    /// Its state: `job` (the id of a running one, or `()`), `locked`, `building`, `resigned`.
    /// `lags_behind_log` is true while the shard lists other servers than its replicated log has.
    /// Errors: `model.not_read`, `deadline.script`.
    ///
    /// ```rhai
    /// let report = #{ servers: ["A"], failoverCandidates: ["A", "C"] };
    /// let shard = model::read(#{ arango: #{
    ///     Plan: #{ Collections: #{ shop: #{ "7": #{ name: "orders", shards: #{ s8: ["A", "B", "C"] } } } } },
    ///     Current: #{ Collections: #{ shop: #{ "7": #{ s8: report } } } },
    /// } }).shards()[0];
    /// assert::equal([shard.in_sync, shard.complete_copies], [["A"], ["A", "C"]]);
    /// ```
    fn shards(run: &Run, model: &mut Model) -> Result<Array> {
        model.require_some_of(paths::PLAN_COLLECTIONS, "*/*/shards/*")?;
        model.ask(|tree| rows::shards(run, tree, &model.wanted))
    }

    /// Lists the planned replicated logs within the model's paths.
    ///
    /// `model.logs() -> array`
    ///
    /// Each is a map of `database`, `id`, `term`, `leader`, `established`, `participants`, `write_concern`, `voters`
    /// (the participants that would vote in an election, and may be elected), `required_votes`, `can_elect` (an
    /// election would succeed now), `readable` (its leader serves requests), `problem` (why it is not ready, or `()`)
    /// and `shards` (the names of those that it replicates).
    /// Errors: `model.not_read`.
    ///
    /// ```rhai
    /// let plan = #{ currentTerm: #{ term: 2 }, participantsConfig: #{ participants: #{ A: #{}, B: #{} } } };
    /// let logs = model::read(#{ arango: #{ Plan: #{ ReplicatedLogs: #{ shop: #{ "12": plan } } } } }).logs();
    /// assert::equal(logs.filter(|log| log.leader == ()).map(|log| log.id), ["12"]);
    /// ```
    fn logs(model: &mut Model) -> Result<Array> {
        model.require_some_of(paths::PLAN_LOGS, "*/*")?;
        model.ask(|tree| rows::logs(tree, &model.wanted))
    }
}
