//! Credentials of one connection.
//!
//! Users log in once and then send the server's token. Agents and DB-servers have no login: they receive user and
//! password with each request.

use std::sync::Mutex;
use std::time::Duration;

use agencysh_os::lock;

use super::Result;
use super::message::ServerResponse;
use crate::auth;
use crate::http::{Auth, Endpoint, HttpError};

/// Login endpoint of coordinators and single servers.
pub(super) const LOGIN_PATH: &str = "/_open/auth";

/// A token with less than this time left is renewed before a request.
const RENEW_BEFORE: Duration = Duration::from_secs(300);

/// The credentials that resulted from the last login: the server's token, or user and password.
#[derive(Default)]
pub(super) struct LoginCache(Mutex<Option<Auth>>);

impl LoginCache {
    /// The credentials for a request; `None` if a login must come first.
    pub(super) fn current(&self) -> Option<Auth> {
        lock(&self.0).clone().filter(|auth| match auth {
            Auth::Bearer(token) => auth::remaining_lifetime(token).is_none_or(|left| left > RENEW_BEFORE),
            Auth::Basic { .. } => true,
        })
    }

    /// Stores the result of a login with `user`; returns `false` if authentication failed.
    ///
    /// # Errors
    /// The response has no token.
    pub(super) fn store_login(&self, response: &ServerResponse, user: &Auth, endpoint: &Endpoint) -> Result<bool> {
        let auth = match response.status {
            // The server has no login.
            404 | 501 => user.clone(),
            200..300 => match response.member("jwt").and_then(serde_json::Value::as_str) {
                // A server without authentication has no tokens. It still notes the user, for example in its queries.
                Some("invalid") => user.clone(),
                Some(token) => Auth::Bearer(token.to_owned()),
                None => {
                    let reason = format!("{LOGIN_PATH} returned no token");
                    let endpoint = endpoint.to_string();
                    return Err(HttpError::Protocol { endpoint, reason }.into());
                }
            },
            _ => return Ok(false),
        };

        *lock(&self.0) = Some(auth);
        Ok(true)
    }

    /// Forgets the last login: the server may have a new secret.
    pub(super) fn forget(&self) {
        *lock(&self.0) = None;
    }
}
