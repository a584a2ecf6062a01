//! The changes that scripts make by the rules of the commands.

use std::time::{Duration, SystemTime};

use agencysh_client::{AgencyClient, ChangeDecider, CheckedWrite, CommitFailure, Mirror};
use agencysh_model::repair::{self, Decision};
use agencysh_model::{AdviceTarget, Change, JobState, Refusal, Scope, Snapshot, paths};
use agencysh_runtime::prelude::*;
use serde::Deserialize;

use crate::advice_target;
use crate::agency::{During, to_int};
use crate::kinds;
use crate::system::wait::{Attempts, Wait, WaitAttempt};

/// Converts the refusal of a change, for commands and scripts alike.
pub fn refusal_error(refusal: &Refusal, target: &AdviceTarget) -> NativeError {
    let message = refusal.advice().text_for(target);
    match refusal {
        Refusal::UnknownName(_) => NativeError::plain(kinds::USAGE_NAME, message),
        Refusal::WrongState(_) | Refusal::NotYet { .. } => {
            NativeError::plain(kinds::CHANGE_REFUSED, format!("nothing is changed: {message}"))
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

/// One call of `model::apply`. It waits while its change is refused, and decides again after a conflict.
struct ScriptChange<'a, 'w> {
    run: &'a Run,
    agency: &'a AgencyClient,
    request: ChangeRequest,
    reserved_id: Option<u64>,
    waits_while_refused: bool,
    mirror: Mirror,
    scope: Scope,
    attempts: &'a mut Attempts<'w>,
}

impl ChangeDecider for ScriptChange<'_, '_> {
    type Error = NativeError;

    fn decide(&mut self) -> Result<Option<Change>> {
        loop {
            let outcome = self.read_and_decide().and_then(|decided| self.attempt_of(decided));
            if let Some(change) = self.attempts.end(outcome)? {
                return Ok(Some(change));
            }
            if !self.attempts.begin() {
                return Ok(None);
            }
        }
    }

    fn retry(&mut self, change: &Change, failure: CommitFailure) -> Result<bool> {
        let error = match failure {
            CommitFailure::QueueChanged(list) => conflict(&[list]),
            CommitFailure::Overtaken => conflict(&change.required_job_lists()),
            CommitFailure::Outdated(paths) => conflict(&paths),
            CommitFailure::Error(error) => error.into(),
        };
        self.attempts.end::<()>(Err(error))?;
        Ok(self.attempts.begin())
    }
}

impl ScriptChange<'_, '_> {
    /// Says whether to send a change, to wait, or to fail.
    fn attempt_of(&self, decided: Result<Change, Refusal>) -> Result<WaitAttempt<Change>> {
        let refused = |refusal| refusal_error(&refusal, &advice_target(self.run, self.agency));
        match decided {
            Ok(change) => Ok(WaitAttempt::Done(change)),
            Err(Refusal::NotYet { until, .. }) => {
                Ok(WaitAttempt::NotYet(format!("it has to wait until {until}").into()))
            }
            Err(refusal @ Refusal::WrongState(_)) if self.waits_while_refused => {
                Ok(WaitAttempt::NotYet(refused(refusal).message().into()))
            }
            Err(refusal) => Err(refused(refusal)),
        }
    }

    fn read_and_decide(&mut self) -> Result<Result<Change, Refusal>> {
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
    NativeError::plain(
        kinds::AGENCY_CONFLICT,
        format!("conflict with another client at {paths}"),
    )
}

#[natives("model")]
pub mod natives {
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
        wait.kinds.push(kinds::AGENCY_CONFLICT.to_owned());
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

        let sleep = |pause| run.control.sleep(pause);
        let change = wait.with_attempts(run, sleep, |attempts| {
            if !attempts.begin() {
                return Ok(None);
            }
            agency.commit(&mut ScriptChange {
                run,
                agency: &agency,
                request,
                reserved_id: job_id,
                waits_while_refused,
                mirror: Mirror::default(),
                scope,
                attempts,
            })
        })?;
        Ok(change.job().map_or(Dynamic::UNIT, |job| job.to_owned().into()))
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
}
