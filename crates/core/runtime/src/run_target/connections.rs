//! The current connection of `arango` and `db`, and earlier ones.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};

use agencysh_client::connection::{Connection, ConnectionError, ConnectionOptions, SharedConnectionSettings};
use agencysh_control::RunControl;

use super::identity::{ClusterId, SeenClusters};
use crate::kinds;
use crate::prelude::*;

/// Returns the options of the run's first connection when a script first uses it.
pub type FirstConnector = Arc<dyn Fn(&RunControl) -> Result<ConnectionOptions> + Send + Sync>;

/// What `arango` is connected to.
#[derive(Clone)]
pub(super) enum CurrentConnection {
    /// The first server of the target, which has not been used yet.
    Unopened {
        connector: FirstConnector,
        database: String,
    },
    Open(Arc<Connection>),
    None(NoConnection),
}

/// Why there is no connection.
#[derive(Clone)]
pub(super) struct NoConnection {
    /// The message of the error for a use of it.
    reason: String,
    /// Set if the connection was given up in doubt.
    pub(super) doubt: Option<Doubt>,
}

/// What is remembered of a connection that was given up in doubt.
#[derive(Clone)]
pub(super) struct Doubt {
    /// A reconnect may keep its database and credentials.
    pub(super) last: Option<Arc<Connection>>,
    /// The cluster in which the following tests have to end, unless that is the one of `last`.
    pub(super) home: Option<ClusterId>,
}

/// All that a reconnect changes. Each task has its own.
#[derive(Clone)]
struct ConnectionState {
    current: CurrentConnection,
    by_handle: HashMap<String, Arc<Connection>>,
    /// For each cluster, the last connection that has led to it.
    by_cluster: HashMap<ClusterId, Arc<Connection>>,
    settings: SharedConnectionSettings,
}

/// The connections of a task that waits for its turn. Tasks share a [`Connection`], with its sockets and its login, but
/// not its database.
pub struct TaskConnections {
    state: ConnectionState,
    databases: Vec<(Arc<Connection>, String)>,
}

/// The connections of a run.
pub struct Connections {
    state: Mutex<ConnectionState>,
    /// The connection to the first server of the target, so that all tasks get the same one.
    first: Mutex<Weak<Connection>>,
    /// Part of each handle.
    salt: Mutex<u128>,
    pub(super) seen: SeenClusters,
}

impl Default for Connections {
    fn default() -> Self {
        Self::none(SharedConnectionSettings::default())
    }
}

impl Connections {
    fn new(current: CurrentConnection, settings: SharedConnectionSettings) -> Self {
        let state = ConnectionState {
            current,
            by_handle: HashMap::new(),
            by_cluster: HashMap::new(),
            settings,
        };
        Self {
            state: Mutex::new(state),
            first: Mutex::default(),
            salt: Mutex::new(rand::random()),
            seen: SeenClusters::default(),
        }
    }

    /// The connections of a run without a target.
    pub fn none(settings: SharedConnectionSettings) -> Self {
        let reason = "there is no current server: give the run a target, or use arango::reconnect(endpoint)";
        Self::missing(reason.to_owned(), settings)
    }

    /// As [`Self::none`], with a message that says why there is no server.
    pub fn missing(reason: String, settings: SharedConnectionSettings) -> Self {
        Self::new(CurrentConnection::None(NoConnection { reason, doubt: None }), settings)
    }

    /// Connects to `database` on first use. After an error the next use tries again.
    pub fn lazy(connector: FirstConnector, database: String, settings: SharedConnectionSettings) -> Self {
        Self::new(CurrentConnection::Unopened { connector, database }, settings)
    }

    /// Takes over the connections of an earlier run on the same target, with their handles and settings.
    pub fn resume(&self, earlier: &Self) {
        let mut resumed = lock(&earlier.state).clone();
        // Its connector and its numbers of clusters belong to the earlier run.
        resumed.by_cluster.clear();
        match &mut resumed.current {
            CurrentConnection::Unopened { .. } => resumed.current = self.state(),
            CurrentConnection::None(NoConnection { doubt: Some(doubt), .. }) => {
                doubt.home = doubt.home.and(Some(ClusterId::TARGET))
            }
            _ => {}
        }

        *lock(&self.state) = resumed;
        *lock(&self.first) = lock(&earlier.first).clone();
        *lock(&self.salt) = *lock(&earlier.salt);
    }

    pub(super) fn state(&self) -> CurrentConnection {
        lock(&self.state).current.clone()
    }

    /// The current connection.
    ///
    /// # Errors
    /// `arango.no_connection`. Also fails if the servers of the target do not start.
    pub fn current(&self, control: &RunControl) -> Result<Arc<Connection>> {
        match self.state() {
            CurrentConnection::Open(connection) => Ok(connection),
            CurrentConnection::Unopened { connector, database } => {
                let first = self.open_first(&connector, control)?;
                // Another thread may have connected meanwhile.
                if matches!(self.state(), CurrentConnection::Unopened { .. }) {
                    first.set_database(&database);
                    self.select(first);
                }
                self.current(control)
            }
            CurrentConnection::None(NoConnection { reason, doubt }) => {
                let error = NativeError::arango(
                    kinds::ARANGO_NO_CONNECTION,
                    ErrorCode::SimpleClientCouldNotConnect,
                    reason,
                );
                Err(match doubt {
                    Some(_) => error.with_context("in_doubt", true),
                    None => error,
                })
            }
        }
    }

    fn open_first(&self, connector: &FirstConnector, control: &RunControl) -> Result<Arc<Connection>> {
        let mut first = lock(&self.first);
        if let Some(connection) = first.upgrade() {
            return Ok(connection);
        }

        let connection = Connection::new(connector(control)?).map_err(|error| {
            let kind = match &error {
                ConnectionError::Http(error) => error.kind(),
                other => other.kind(),
            };
            NativeError::arango(kind, ErrorCode::BadParameter, with_causes(&error))
        })?;
        let connection = Arc::new(connection);
        *first = Arc::downgrade(&connection);
        Ok(connection)
    }

    /// As [`Self::current`], for its database and credentials, which outlast a doubt. Nothing may be sent to it.
    ///
    /// # Errors
    /// As [`Self::current`].
    pub fn last(&self, control: &RunControl) -> Result<Arc<Connection>> {
        match self.doubt().and_then(|doubt| doubt.last) {
            Some(last) => Ok(last),
            None => self.current(control),
        }
    }

    /// Returns the current connection if it exists already.
    pub fn existing(&self) -> Option<Arc<Connection>> {
        match &lock(&self.state).current {
            CurrentConnection::Open(connection) => Some(Arc::clone(connection)),
            _ => None,
        }
    }

    /// Returns the current connection if a script has chosen it, and not the host.
    pub fn reconnected(&self) -> Option<Arc<Connection>> {
        let current = self.existing()?;
        let is_first = lock(&self.first).ptr_eq(&Arc::downgrade(&current));
        if is_first { None } else { Some(current) }
    }

    /// Returns whether there is a current server, connected or not.
    pub fn has_server(&self) -> bool {
        !matches!(lock(&self.state).current, CurrentConnection::None(_))
    }

    /// Returns whether the connection has been given up in doubt.
    pub fn is_in_doubt(&self) -> bool {
        self.doubt().is_some()
    }

    pub(super) fn doubt(&self) -> Option<Doubt> {
        match self.state() {
            CurrentConnection::None(none) => none.doubt,
            _ => None,
        }
    }

    /// The name of the current database, if there is one. This starts no server.
    pub fn database(&self) -> Option<String> {
        match self.state() {
            CurrentConnection::Unopened { database, .. } => Some(database),
            CurrentConnection::Open(connection) => Some(connection.database()),
            CurrentConnection::None(none) => Some(none.doubt?.last?.database()),
        }
    }

    /// The settings of all connections.
    pub fn settings(&self) -> SharedConnectionSettings {
        lock(&self.state).settings
    }

    /// Changes the settings of all connections.
    pub fn change_settings(&self, change: impl FnOnce(&mut SharedConnectionSettings)) {
        change(&mut lock(&self.state).settings);
    }

    /// Makes a connection current. It replaces an earlier one with the same handle, whose token would still be accepted
    /// after the password has changed.
    pub(super) fn select(&self, connection: Arc<Connection>) {
        let handle = self.handle_of(&connection);
        let mut state = lock(&self.state);
        state.by_handle.insert(handle, Arc::clone(&connection));
        state.current = CurrentConnection::Open(connection);
    }

    /// Leaves the run without a connection, until the next reconnect.
    pub(super) fn give_up(&self, reason: &str, doubt: Option<Doubt>) {
        let reason = format!("not connected: {reason}");
        lock(&self.state).current = CurrentConnection::None(NoConnection { reason, doubt });
    }

    pub(super) fn latest_in(&self, cluster: ClusterId) -> Option<Arc<Connection>> {
        lock(&self.state).by_cluster.get(&cluster).cloned()
    }

    pub(super) fn set_latest_in(&self, cluster: ClusterId, connection: Arc<Connection>) {
        lock(&self.state).by_cluster.insert(cluster, connection);
    }

    /// The handle of a connection, without its database.
    pub fn handle_of(&self, connection: &Connection) -> String {
        connection.handle(*lock(&self.salt))
    }

    /// Returns the connection with a handle.
    pub fn with_handle(&self, handle: &str) -> Option<Arc<Connection>> {
        lock(&self.state).by_handle.get(handle).cloned()
    }

    /// Closes the connection with a handle; returns whether there was one.
    pub fn drop_handle(&self, handle: &str) -> bool {
        let Some(dropped) = lock(&self.state).by_handle.remove(handle) else {
            return false;
        };
        if self.existing().is_some_and(|current| Arc::ptr_eq(&current, &dropped)) {
            self.give_up("the connection has been closed", None);
        }
        true
    }

    /// Closes all connections but the current one.
    pub fn drop_other_handles(&self) {
        let current = self.existing().map(|current| self.handle_of(&current));
        let mut state = lock(&self.state);
        state.by_handle.retain(|handle, _| Some(handle) == current.as_ref());
    }

    /// Returns a copy of the connections, for a task.
    pub fn save(&self) -> TaskConnections {
        let state = lock(&self.state).clone();
        let with_database = |connection: &Arc<Connection>| (Arc::clone(connection), connection.database());
        let databases = state.by_handle.values().map(with_database).collect();
        TaskConnections { state, databases }
    }

    /// Exchanges the connections with those of a task.
    pub fn swap(&self, task: &mut TaskConnections) {
        let TaskConnections { state, databases } = std::mem::replace(task, self.save());
        for (connection, database) in databases {
            connection.set_database(&database);
        }
        *lock(&self.state) = state;
    }
}
