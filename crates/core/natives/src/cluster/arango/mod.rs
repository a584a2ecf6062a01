//! `arango`: requests to the current server of the run, as with arangosh's `arango` object.
//!
//! At first this is the server that the run was started with; `arango::reconnect` selects another one.
//! `request` and the verbs return the body of a response or throw, and `response` returns a response of any status.

pub mod connections;
pub(crate) mod data_server;
mod error;
pub(crate) mod excursion;
mod membership;
pub(crate) mod origin;
mod position;
pub mod requests;
mod target_guard;
mod task_connections;
pub mod verbs;

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, Weak};

use agencysh_client::connection::{
    Connection, ConnectionOptions, Connections, SYSTEM_DATABASE, SharedConnectionSettings,
};
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;
use error::to_script_error;

pub use position::ClusterPosition;
pub use target_guard::TargetGuard;
pub(crate) use task_connections::TaskConnections;

/// Returns the options of the run's first connection when a script first uses it.
pub type ArangoConnector = Arc<dyn Fn(&RunControl) -> Result<ConnectionOptions> + Send + Sync>;

/// The connections of `arango::` functions.
///
/// The host adds it to the context:
/// `NativeContext::builder().extension(Arc::new(ArangoTarget::lazy(connector, …)))`.
pub struct ArangoTarget {
    pub(super) connections: Connections,
    /// Set until the first connection exists.
    first: Mutex<Option<ArangoConnector>>,
    /// That connection, so that all tasks get the same one.
    first_connection: Mutex<Weak<Connection>>,
    /// The database of that connection, which is known without starting or contacting a server.
    first_database: String,
    /// The server and the user of that connection, once it exists.
    first_login: OnceLock<(String, String)>,
    /// Set once a script has selected a server itself.
    has_reconnected: AtomicBool,
    excursion: Mutex<Option<excursion::Excursion>>,
    /// How often the target has been replaced.
    replacements: AtomicU32,
    /// How often another server has been selected, and the URL of the last one.
    moves: Mutex<(u32, Option<String>)>,
    /// The connections that have been current. The latest is last.
    selected: Mutex<Vec<Weak<Connection>>>,
    /// The message of the error for a use without a server.
    no_server: String,
}

/// The server and the user of a connection. One without a user has the rights of root.
fn login_of(connection: &Connection) -> (String, String) {
    let user = match connection.user() {
        "" => "root",
        name => name,
    };
    (connection.endpoint().url(), user.to_owned())
}

impl Default for ArangoTarget {
    fn default() -> Self {
        Self::none(SharedConnectionSettings::default())
    }
}

impl ArangoTarget {
    /// Creates a target without a current server.
    pub fn none(settings: SharedConnectionSettings) -> Self {
        Self {
            connections: Connections::new(settings),
            first: Mutex::default(),
            first_connection: Mutex::default(),
            first_database: SYSTEM_DATABASE.to_owned(),
            first_login: OnceLock::new(),
            has_reconnected: AtomicBool::new(false),
            excursion: Mutex::default(),
            replacements: AtomicU32::new(0),
            moves: Mutex::default(),
            selected: Mutex::default(),
            no_server: "there is no current server: give the run a target, or use arango::reconnect(endpoint)"
                .to_owned(),
        }
    }

    /// As [`Self::none`], with a message that says why there is no server.
    pub fn missing(message: String, settings: SharedConnectionSettings) -> Self {
        Self {
            no_server: message,
            ..Self::none(settings)
        }
    }

    /// Connects on first use, to `database` or else to `_system`. After an error the next use tries again.
    pub fn lazy(connector: ArangoConnector, database: Option<String>, settings: SharedConnectionSettings) -> Self {
        Self {
            first: Mutex::new(Some(connector)),
            first_database: database.unwrap_or_else(|| SYSTEM_DATABASE.to_owned()),
            ..Self::none(settings)
        }
    }

    /// The name of the current database.
    pub(crate) fn database(&self) -> String {
        match self.existing() {
            Some(connection) => connection.database(),
            None => self.first_database.clone(),
        }
    }

    /// Returns the current connection if it exists already.
    pub fn existing(&self) -> Option<Arc<Connection>> {
        self.connections.current()
    }

    /// Returns whether a script has selected a server itself, which need not belong to the run's target.
    pub fn has_reconnected(&self) -> bool {
        self.has_reconnected.load(Ordering::Relaxed)
    }

    /// Returns a number that changes whenever a reconnect or a new target selects another server.
    pub fn selection_number(&self) -> u32 {
        lock(&self.moves).0
    }

    /// Returns whether the current server, user or database may differ from those with which the run has begun.
    pub fn has_switched(&self) -> bool {
        let Some(current) = self.existing() else { return false };
        let has_other_login = self.has_reconnected() && self.first_login.get() != Some(&login_of(&current));
        has_other_login || current.database() != self.first_database
    }

    /// Makes the server of a new target the current one, without contacting it. The handles of earlier connections
    /// expire, since code that returns to a saved one would return to the former cluster.
    ///
    /// # Errors
    /// The options are invalid.
    pub fn replace(&self, options: ConnectionOptions) -> Result<()> {
        self.select(options)?;
        self.connections.drop_other_handles();
        self.replacements.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Makes a server the current one, without contacting it.
    fn select(&self, options: ConnectionOptions) -> Result<()> {
        let connection = Connection::new(options).map_err(|error| to_script_error(error, "arango", None))?;
        self.connections.set_current(Arc::new(connection));
        self.has_reconnected.store(false, Ordering::Relaxed);
        self.record_selection();
        Ok(())
    }

    /// The current connection.
    ///
    /// # Errors
    /// `arango.no_connection` if there is no server to connect to. Also fails if the connector does.
    pub fn current(&self, control: &RunControl) -> Result<Arc<Connection>> {
        if let Some(current) = self.connections.current() {
            return Ok(current);
        }

        let mut first = lock(&self.first);
        // Another thread may have connected while this one waited for the lock.
        if let Some(current) = self.connections.current() {
            return Ok(current);
        }

        let Some(connector) = &*first else {
            return Err(NativeError::arango(
                "arango.no_connection",
                ErrorCode::SimpleClientCouldNotConnect,
                self.no_server.clone(),
            ));
        };

        let shared = lock(&self.first_connection).upgrade();
        let connection = match shared {
            Some(connection) => connection,
            None => Connection::new(connector(control)?)
                .map_err(|error| to_script_error(error, "arango", None))?
                .into(),
        };
        connection.set_database(&self.first_database);
        *lock(&self.first_connection) = Arc::downgrade(&connection);
        lock(&self.selected).push(Arc::downgrade(&connection));

        self.first_login.get_or_init(|| login_of(&connection));
        self.connections.set_current(Arc::clone(&connection));
        *first = None;
        Ok(connection)
    }

    /// Returns whether there is a current server, connected or not.
    fn has_server(&self) -> bool {
        // The order matters: `first` is cleared only after the connection has become current.
        lock(&self.first).is_some() || self.connections.current().is_some()
    }

    /// Notes that a script has selected a server itself, and drops the connector for the run's first server.
    fn mark_reconnected(&self) {
        self.has_reconnected.store(true, Ordering::Relaxed);
        *lock(&self.first) = None;
        self.record_selection();
    }

    fn record_selection(&self) {
        *lock(&self.excursion) = None;
        let Some(current) = self.existing() else { return };

        let url = current.endpoint().url();
        let (count, last) = &mut *lock(&self.moves);
        if last.as_ref().or(self.first_login.get().map(|(first, _)| first)) != Some(&url) {
            *count += 1;
        }
        *last = Some(url);

        let current = Arc::downgrade(&current);

        let mut selected = lock(&self.selected);
        selected.retain(|earlier| earlier.strong_count() > 0 && !earlier.ptr_eq(&current));
        selected.push(current);
    }

    /// Returns the open connections that have been current since `earlier` last was. The latest is first.
    fn selected_after(&self, earlier: &Arc<Connection>) -> Vec<Arc<Connection>> {
        let selected = lock(&self.selected);
        let open = selected.iter().rev().filter_map(Weak::upgrade);
        open.take_while(|later| !Arc::ptr_eq(later, earlier)).collect()
    }
}
