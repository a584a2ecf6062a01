//! Login with a password, and sessions.

use std::sync::Arc;

use agencysh_client::JwtSecret;
use agencysh_client::auth::sign_session;
use agencysh_store::ErrorCode;
use axum::response::Response;
use serde_json::json;

use super::record::{find_user, password_hash};
use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{self, JsonBody};
use crate::member::AgencyView;
use crate::web::{ApiError, ApiRequest, ApiResult, UserDirectory, response};

/// The users in the local copy of the agency's tree.
#[derive(Clone, Debug)]
pub(crate) struct AgencyUsers(pub(crate) AgencyView);

impl UserDirectory for AgencyUsers {
    fn has_password(&self, user: &str, password: &str) -> bool {
        let user = find_user(&self.0.tree(), user);
        user.is_ok_and(|user| user.active && user.hash == password_hash(&user.salt, password))
    }

    fn is_active(&self, user: &str) -> bool {
        find_user(&self.0.tree(), user).is_ok_and(|user| user.active)
    }
}

impl Coordinator {
    /// `POST /_open/auth`: a session token for a user with a password.
    pub(super) async fn log_in(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let Some(secret) = &self.session_secret else {
            return Ok(without_session());
        };

        let body = JsonBody::read(&request).await?;
        let name = body.required_string("username")?;
        let password = body.required_string("password")?;
        if !AgencyUsers(self.view().clone()).has_password(name, password) {
            return Err(ApiError::new(ErrorCode::HttpUnauthorized, "Wrong credentials"));
        }
        start_session(secret, name)
    }

    /// `POST /_api/user/<user>`: whether the user could log in with the password `passwd`.
    pub(super) async fn check_password(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let user = self.named_user(&request)?;
        let body = JsonBody::read(&request).await?;
        let password = body.string("passwd")?.unwrap_or_default();

        let is_valid = AgencyUsers(self.view().clone()).has_password(&user.user, password);
        http_json::ok(json!({ "result": is_valid }))
    }

    /// `POST /_open/auth/renew`: a new session token for the user of the current one.
    pub(super) async fn renew_session(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let Some(secret) = &self.session_secret else {
            return Ok(without_session());
        };

        match &request.user {
            Some(name) => start_session(secret, name),
            None => Err(ApiError::Unauthorized { silent: false }),
        }
    }
}

fn start_session(secret: &JwtSecret, name: &str) -> ApiResult {
    let token = sign_session(secret, name).map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(response::ok(&json!({ "jwt": token })))
}

/// Without authentication ArangoDB accepts every login, and responds with this text in place of a token.
fn without_session() -> Response {
    response::ok(&json!({ "jwt": "invalid" }))
}
