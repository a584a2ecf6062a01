//! Reads a model from an agency, a cluster or a dump: once, or until it is as a script wants it.

use std::time::Duration;

use agencysh_client::{AgencyClient, Mirror};
use agencysh_cluster::Cluster;
use agencysh_dump::Dump;
use agencysh_dump::source::Source;
use agencysh_model::{Agents, LivenessReport, Scope, Snapshot, paths};
use agencysh_runtime::prelude::*;

use super::progress::Progress;
use super::{Model, rows};
use crate::agency::{strings, within_timeout};
use crate::cluster::dump::{note_gaps, read_part};
use crate::cluster::wait::{heartbeat_wait, liveness_of, observe_until};
use crate::system::wait::{Wait, WaitAttempt, condition};
use crate::{cluster_error, source_error};

/// The time for which a read of a whole `Cluster` waits for an election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// The scope of a model of a `Cluster`, before the rules have added to it.
fn with_servers(wanted: &[ImmutableString]) -> Scope {
    Scope::of(wanted.iter().map(ImmutableString::as_str).chain(paths::SERVER_STATE))
}

/// Checks the paths that a script has given, and ends each at the array that it points into, if any.
fn paths_to_read(agency: &AgencyClient, paths: &[ImmutableString]) -> Result<Vec<ImmutableString>> {
    let paths: Vec<&str> = paths.iter().map(ImmutableString::as_str).collect();
    Ok(agency.paths_to_read(&paths)?.into_iter().map(Into::into).collect())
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
            within_timeout(&agency, &options, |agency| {
                model_of_agency(agency, &paths_to_read(agency, &paths)?)
            })?
        } else if let Some(cluster) = source.read_lock::<Cluster>() {
            let agency = cluster.agency().map_err(cluster_error)?;
            within_timeout(&agency, &options, |agency| {
                model_of_cluster(&cluster, agency, &paths_to_read(agency, &paths)?)
            })?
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
            Model::new(snapshot, &Scope::whole())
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
            let model = Model::new(snapshot, &wanted);
            let is_secret = false;
            condition(ctx, run, is_secret, || {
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
}
