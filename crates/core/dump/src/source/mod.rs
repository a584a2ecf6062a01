//! Read-only access to a cluster through an agent, a coordinator or a dump.
//!
//! * `live`: tree, log and changes of a running agency; `client/route.rs` finds out where they can be read
//! * `recorded`: a dump, at its end or at a moment of its log
//! * `moment`: times and indexes as people write them

pub(crate) mod live;
mod moment;
mod recorded;

use std::ops::ControlFlow;
use std::sync::Arc;

use agencysh_client::{AgencyClient, ClientError};
use agencysh_control::{RunControl, Stop};
use agencysh_model::{Gap, Revision, Snapshot, Tree};
use agencysh_store::Value;

pub use live::{LogFollower, LogRound};
pub use moment::{LogPosition, Moment, ParseMomentError};
pub use recorded::DumpAt;

use crate::replay::ReplayError;
use crate::{Dump, DumpError};

/// A source that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The servers cannot be read, or the run was stopped.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The dump cannot be read.
    #[error(transparent)]
    Dump(DumpError),
    /// The log cannot be replayed up to the requested moment.
    #[error(transparent)]
    Replay(#[from] ReplayError),
    /// The source does not have what was requested, such as a moment outside its log.
    #[error("{0}")]
    Unavailable(String),
}

impl From<Stop> for SourceError {
    fn from(stop: Stop) -> Self {
        Self::Client(stop.into())
    }
}

impl SourceError {
    /// Converts a dump error. If reading was cancelled, returns the reason why the run was stopped instead.
    fn of_dump(error: DumpError, control: &RunControl) -> Self {
        match error.or_stop_of(control) {
            DumpError::Stopped(stop) => stop.into(),
            other => Self::Dump(other),
        }
    }
}

/// A cluster that can be read. Clones share connections and what has been parsed.
#[derive(Clone, Debug)]
pub enum Source {
    /// The endpoints of agents, which may be forwarded ports, or of a coordinator.
    Live(AgencyClient),
    /// A dump.
    Dump(Arc<DumpAt>),
}

impl Source {
    /// A dump at its end, or at a moment of its log. Reading ends when `control` stops.
    pub fn of_dump(dump: Dump, at: Option<Moment>, control: RunControl) -> Self {
        Self::Dump(Arc::new(DumpAt::new(dump, at, control)))
    }

    /// Masks the secrets of a dump, which another program may have taken. A running cluster stays as it is.
    ///
    /// # Errors
    /// The dump cannot be read.
    pub fn masked(self) -> Result<Self, SourceError> {
        match self {
            Self::Dump(dump) => Ok(Self::Dump(Arc::new(dump.masked()?))),
            live @ Self::Live(_) => Ok(live),
        }
    }

    /// Returns whether the source can change.
    pub fn is_live(&self) -> bool {
        matches!(self, Self::Live(_))
    }

    /// The tree and the agents. If the leader cannot be read, the tree is an agent's own copy, and a gap says so.
    ///
    /// # Errors
    /// No server responds, or the dump has no tree or does not cover the moment.
    pub fn snapshot(&self) -> Result<Snapshot, SourceError> {
        self.snapshot_of(&[])
    }

    /// Like [`Self::snapshot`], but a running cluster only has to supply `paths`. An empty list means everything.
    ///
    /// # Errors
    /// As for [`Self::snapshot`].
    pub fn snapshot_of(&self, paths: &[&str]) -> Result<Snapshot, SourceError> {
        let mut snapshot = match self {
            Self::Live(client) => live::snapshot(client, paths)?,
            Self::Dump(dump) => dump.snapshot()?,
        };
        if paths.is_empty() {
            self.add_restarts(&mut snapshot)?;
        }
        Ok(snapshot)
    }

    /// Adds the restarts in the log to a snapshot of this source, if a server may keep restarting.
    ///
    /// # Errors
    /// The run was stopped. If the log cannot be read, the snapshot stays as it is.
    pub fn add_restarts(&self, snapshot: &mut Snapshot) -> Result<(), SourceError> {
        if snapshot.may_have_restart_loop() {
            self.add_history(snapshot)?;
        }
        Ok(())
    }

    /// Adds the restarts and the last election in the log to a snapshot.
    fn add_history(&self, snapshot: &mut Snapshot) -> Result<(), SourceError> {
        let mut before = Tree::default();
        let mut term: Option<u64> = None;
        let read = self.history(&mut |revision| {
            let after = Tree::new(revision.tree.clone());
            // The first tree of the cluster has nothing to be compared with.
            if before.has(agencysh_model::paths::ROOT) {
                if let Some(old_term) = term
                    && let Some(new_term) = revision.term
                    && new_term > old_term
                {
                    snapshot.elected = revision.time;
                }
                if let Some(time) = revision.time {
                    snapshot.add_restarts(&before, &after, time);
                }
            }
            before = after;
            term = revision.term;
        });
        // The history only adds detail, so a log that cannot be read is no error.
        match read {
            Err(stopped @ SourceError::Client(ClientError::Stopped(_))) => Err(stopped),
            _ => Ok(()),
        }
    }

    /// The snapshot on which every diagnosis rests: [`Self::snapshot`], followed by [`Self::add_checks`].
    ///
    /// # Errors
    /// As for [`Self::snapshot`].
    pub fn checked_snapshot(&self) -> Result<Snapshot, SourceError> {
        let mut snapshot = self.snapshot()?;
        self.add_checks(&mut snapshot)?;
        Ok(snapshot)
    }

    /// Adds the result of [`AgencyClient::check_servers`] to a whole snapshot of this source, and the last election if
    /// a server is down. A dump has the result of the check that was made when it was taken.
    ///
    /// # Errors
    /// The run was stopped.
    pub fn add_checks(&self, snapshot: &mut Snapshot) -> Result<(), SourceError> {
        if let Self::Live(client) = self {
            client.check_servers(snapshot)?;
        }

        // Only the log shows whether a new leader is still waiting for a server that is down.
        if snapshot.lacks_heartbeats() && !snapshot.may_have_restart_loop() {
            self.add_history(snapshot)?;
        }
        Ok(())
    }

    /// A tree with at least these paths, which need not be a cluster's tree. The gap is as for [`Self::snapshot`].
    ///
    /// # Errors
    /// As for [`Self::snapshot`].
    pub fn read(&self, paths: &[&str]) -> Result<(Value, Option<Gap>), SourceError> {
        match self {
            Self::Live(client) => Ok(live::read(client, paths)?),
            Self::Dump(dump) => dump.tree(None),
        }
    }

    /// Calls `visit` for the oldest known tree, and after each later entry of the log, up to the moment of a dump.
    ///
    /// Returns a gap if there is no log, if it breaks off, or if it is not the leader's.
    ///
    /// # Errors
    /// As for [`Self::snapshot`].
    pub fn history(&self, visit: &mut dyn FnMut(&Revision)) -> Result<Option<Gap>, SourceError> {
        match self {
            Self::Live(client) => live::history(client, visit),
            Self::Dump(dump) => dump.history(visit),
        }
    }

    /// Calls `visit` for each revision after `last`, until `visit` breaks. When the leader is lost, `visit` gets a gap;
    /// revisions resume once there is a leader again. If `last` is the default, the current revision comes first.
    ///
    /// # Errors
    /// The run was stopped, the credentials are rejected, or this is a dump.
    pub fn follow(
        &self,
        last: Revision,
        visit: &mut dyn FnMut(Result<&Revision, &Gap>) -> ControlFlow<()>,
    ) -> Result<(), SourceError> {
        let repeats_when_idle = false;
        self.follow_revisions(last, repeats_when_idle, visit)
    }

    /// Like [`Self::follow`], but while nothing changes it repeats the latest revision every few seconds.
    ///
    /// # Errors
    /// As for [`Self::follow`].
    pub fn follow_with_repeats(
        &self,
        last: Revision,
        visit: &mut dyn FnMut(Result<&Revision, &Gap>) -> ControlFlow<()>,
    ) -> Result<(), SourceError> {
        let repeats_when_idle = true;
        self.follow_revisions(last, repeats_when_idle, visit)
    }

    fn follow_revisions(
        &self,
        last: Revision,
        repeats_when_idle: bool,
        visit: &mut dyn FnMut(Result<&Revision, &Gap>) -> ControlFlow<()>,
    ) -> Result<(), SourceError> {
        match self {
            Self::Live(client) => live::follow(client, last, repeats_when_idle, visit),
            Self::Dump(_) => Err(SourceError::Unavailable(
                "a dump does not change; name the endpoint of a running agency to follow it".to_owned(),
            )),
        }
    }
}
