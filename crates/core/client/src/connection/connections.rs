//! The current connection of a run, and earlier ones.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_os::lock;
use md5::{Digest, Md5};

use super::Result;
use super::connection::{Connection, ConnectionOptions};
use super::settings::SharedConnectionSettings;
use crate::ClientAuth;
use agencysh_control::RunControl;

/// Timeout for checking a new connection.
const VERIFY_TIMEOUT: Duration = Duration::from_secs(30);

/// The connections of a run by handle; at most one is current.
#[derive(Debug)]
pub struct Connections {
    /// Prevents guessing passwords from handles.
    salt: [u8; 16],
    state: Mutex<ConnectionsState>,
}

#[derive(Debug, Default, Clone)]
struct ConnectionsState {
    /// Handle of the current connection.
    current: Option<String>,
    by_handle: HashMap<String, Arc<Connection>>,
    settings: SharedConnectionSettings,
}

/// The connections of a task that is waiting for its turn. Tasks share a [`Connection`], but not its database.
#[derive(Debug)]
pub struct SavedConnections {
    state: ConnectionsState,
    databases: Vec<(Arc<Connection>, String)>,
}

impl Connections {
    /// No connections yet.
    pub fn new(settings: SharedConnectionSettings) -> Self {
        let state = Mutex::new(ConnectionsState {
            settings,
            ..ConnectionsState::default()
        });
        Self {
            salt: rand::random(),
            state,
        }
    }

    /// The current connection.
    pub fn current(&self) -> Option<Arc<Connection>> {
        let state = lock(&self.state);
        state.by_handle.get(state.current.as_ref()?).cloned()
    }

    /// Settings of all connections.
    pub fn settings(&self) -> SharedConnectionSettings {
        lock(&self.state).settings
    }

    /// Changes the settings of all connections.
    pub fn change_settings(&self, change: impl FnOnce(&mut SharedConnectionSettings)) {
        change(&mut lock(&self.state).settings);
    }

    /// Returns a copy of the connections, with their present databases.
    pub fn save(&self) -> SavedConnections {
        let state = lock(&self.state).clone();
        let with_database = |connection: &Arc<Connection>| (Arc::clone(connection), connection.database());
        let databases = state.by_handle.values().map(with_database).collect();
        SavedConnections { state, databases }
    }

    /// Exchanges the connections and their databases with saved ones.
    pub fn swap(&self, saved: &mut SavedConnections) {
        let SavedConnections { state, databases } = std::mem::replace(saved, self.save());
        for (connection, database) in databases {
            connection.set_database(&database);
        }
        *lock(&self.state) = state;
    }

    /// Makes a connection current without checking it.
    pub fn set_current(&self, connection: Arc<Connection>) {
        let handle = self.handle_of(&connection);
        let mut state = lock(&self.state);
        state.by_handle.insert(handle.clone(), connection);
        state.current = Some(handle);
    }

    /// Checks a connection and makes it current. It replaces an earlier one with the same handle, whose token
    /// would still be accepted after the password has changed.
    ///
    /// # Errors
    /// Fails with a [`ConnectionError`](super::ConnectionError), in which case the current connection stays the same.
    pub fn reconnect(&self, options: ConnectionOptions, control: &RunControl) -> Result<()> {
        let database = options.database.clone();
        let connection = Arc::new(Connection::new(options)?);

        connection.details(&database, VERIFY_TIMEOUT, self.settings(), control)?;
        self.set_current(connection);
        Ok(())
    }

    /// Makes the connection with this handle current; returns whether there is one. A suffix `/NAME` sets its database.
    pub fn use_handle(&self, handle: &str) -> bool {
        let (handle, database) = handle.split_once('/').unwrap_or((handle, ""));
        let mut state = lock(&self.state);
        let Some(connection) = state.by_handle.get(handle) else {
            return false;
        };
        if !database.is_empty() {
            connection.set_database(database);
        }
        state.current = Some(handle.to_owned());
        true
    }

    /// Removes the connection with this handle; returns whether there was one.
    pub fn drop_handle(&self, handle: &str) -> bool {
        let (handle, _database) = handle.split_once('/').unwrap_or((handle, ""));
        lock(&self.state).by_handle.remove(handle).is_some()
    }

    /// Removes all connections but the current one.
    pub fn drop_other_handles(&self) {
        let mut state = lock(&self.state);
        let current = state.current.clone();
        state.by_handle.retain(|handle, _| Some(handle) == current.as_ref());
    }

    /// Handle of a connection: salted MD5 of server and credentials, in hex.
    pub fn handle_of(&self, connection: &Connection) -> String {
        let credentials = match connection.auth() {
            ClientAuth::None => Vec::new(),
            ClientAuth::Signed(source) => vec!["secret".as_bytes(), source.secret().identity()],
            ClientAuth::Token(token) => vec!["token".as_bytes(), token.as_bytes()],
            ClientAuth::Basic { username, password } => {
                vec!["user".as_bytes(), username.as_bytes(), password.as_bytes()]
            }
        };

        let identity = (self.salt, connection.endpoint().to_string(), credentials);
        // This never fails, because the parts are strings and bytes.
        hex::encode(Md5::digest(serde_json::to_vec(&identity).unwrap_or_default()))
    }
}
