//! Authentication of requests.
//!
//! All servers accept superuser tokens (agency-protocol.md §11). Coordinators also accept the password or session token
//! of a user. Without either, only `OPTIONS` and public paths are allowed. A server without secrets treats everyone as
//! a superuser, but refuses writes from foreign web pages.

use std::fmt::Debug;
use std::sync::Arc;

use agencysh_client::{JwtSecret, TokenSource, auth};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, header};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;

use super::service::query_parameter;
use super::{ApiError, ApiResult, RequestPath, cors};

static OMIT_AUTHENTICATE: HeaderName = HeaderName::from_static("x-omit-www-authenticate");

/// Prefixes of the paths below `/_` that need no token.
const PUBLIC_PATHS: [&str; 3] = ["/_admin/server/availability", "/_open/", "/_admin/aardvark/"];

/// JWT secrets of a server; never shown by `Debug`.
#[derive(Clone, Debug)]
pub struct JwtSecrets {
    /// Never empty: if there is no secret, `new` adds a random one, which no client knows.
    secrets: Arc<[JwtSecret]>,
    own_tokens: Arc<TokenSource>,
}

impl JwtSecrets {
    /// Accepts tokens signed with any of these secrets. The first one signs requests to other
    /// servers. Without a secret, every request is rejected.
    pub fn new(mut secrets: Vec<JwtSecret>) -> Self {
        if secrets.is_empty() {
            secrets.push(JwtSecret::random());
        }
        let own_tokens = Arc::new(TokenSource::new(secrets[0].clone(), "agent"));
        Self {
            secrets: secrets.into(),
            own_tokens,
        }
    }

    /// The secret that signs tokens.
    pub(crate) fn secret(&self) -> &JwtSecret {
        &self.secrets[0]
    }

    /// Tokens for requests to other servers.
    pub(crate) fn own_tokens(&self) -> Arc<TokenSource> {
        Arc::clone(&self.own_tokens)
    }
}

/// Users that may log in.
pub(crate) trait UserDirectory: Debug + Send + Sync {
    /// Returns whether an active user has this password.
    fn has_password(&self, user: &str, password: &str) -> bool;

    fn is_active(&self, user: &str) -> bool;
}

/// Access rights of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AccessRights {
    /// A user has authenticated with a password or a session token.
    User(Arc<str>),
    /// The request has a token for its path, or authentication is off.
    Superuser,
    /// The request has no such token, but its path or method is public.
    Public,
}

/// Authenticates a request; only coordinators have `users`. This comes before the path lookup, so that
/// a 401 does not reveal which endpoints exist.
pub(crate) fn authenticate(
    authentication: Option<&JwtSecrets>,
    users: Option<&dyn UserDirectory>,
    head: &Parts,
) -> ApiResult<AccessRights> {
    let Some(JwtSecrets { secrets, .. }) = authentication else {
        // Listening on loopback keeps other machines out, but not their web pages in the user's browser.
        if cors::is_foreign_write(head) {
            return Err(ApiError::forbidden(
                "a server without authentication accepts no writes from web pages of other machines; \
                 start it with a JWT secret, or serve the page from localhost",
            ));
        }
        return Ok(AccessRights::Superuser);
    };

    let header = head.headers.get(header::AUTHORIZATION);
    if let Some(header) = header
        && let Some(users) = users
        && let Some(user) = authenticate_user(header, secrets, users)
    {
        return Ok(AccessRights::User(user.into()));
    }

    let raw_path = head.uri.path();
    let claims = header
        .and_then(bearer_token)
        .and_then(|token| auth::verify(token, secrets).ok());
    if claims.is_some_and(|claims| claims.allows(raw_path)) {
        return Ok(AccessRights::Superuser);
    }

    // A coordinator would forward such a request with its own token.
    let names_server = query_parameter(head.uri.query(), "serverId").is_some();
    if head.method == Method::OPTIONS || (is_public(raw_path) && !names_server) {
        return Ok(AccessRights::Public);
    }
    Err(ApiError::Unauthorized {
        silent: head.headers.contains_key(&OMIT_AUTHENTICATE),
    })
}

/// The user of a valid session token, or of a valid password.
fn authenticate_user(header: &HeaderValue, secrets: &[JwtSecret], users: &dyn UserDirectory) -> Option<String> {
    if let Some(token) = bearer_token(header) {
        let user = auth::verify_session(token, secrets).ok()?;
        return if users.is_active(&user) { Some(user) } else { None };
    }

    let (scheme, credentials) = header.to_str().ok()?.split_once(' ')?;
    let credentials = BASE64_STANDARD.decode(credentials.trim()).ok()?;
    let credentials = String::from_utf8(credentials).ok()?;
    let (user, password) = credentials.split_once(':')?;
    if !scheme.eq_ignore_ascii_case("basic") || !users.has_password(user, password) {
        return None;
    }
    Some(user.to_owned())
}

/// Returns whether a path needs no token: it does not start with `/_`, or it starts with one of `PUBLIC_PATHS`.
///
/// Coordinators percent-decode a path for the lookup, so `/%5fapi` has to be as protected as `/_api`.
fn is_public(raw_path: &str) -> bool {
    let path = RequestPath::new(raw_path).text;
    let path = percent_encoding::percent_decode_str(&path).decode_utf8_lossy();
    let is_system_path = path.trim_start_matches('/').starts_with('_');
    !is_system_path || PUBLIC_PATHS.iter().any(|public| path.starts_with(public))
}

/// Returns whether a request is a login, the only public one that needs a body.
pub(super) fn is_login(head: &Parts) -> bool {
    RequestPath::new(head.uri.path()).text.starts_with("/_open/")
}

/// The token of `bearer TOKEN`; the scheme is case-insensitive.
fn bearer_token(value: &HeaderValue) -> Option<&str> {
    let (scheme, token) = value.to_str().ok()?.split_once(' ')?;
    if !scheme.eq_ignore_ascii_case("bearer") {
        return None;
    }
    Some(token.trim())
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    fn check_access(method: &str, path: &str, token: Option<&str>) -> Result<AccessRights, ApiError> {
        let secrets = vec![JwtSecret::new(b"s3cret").unwrap()];
        let mut request = Request::builder().method(method).uri(path);
        if let Some(token) = token {
            request = request.header("authorization", token);
        }
        let (head, ()) = request.body(()).unwrap().into_parts();
        authenticate(Some(&JwtSecrets::new(secrets)), None, &head)
    }

    /// Spec: AU4
    #[test]
    fn only_some_paths_and_options_are_open() {
        for path in [
            "/",
            "/foo",
            "/_admin/server/availability",
            "/_db/_system/_admin/server/availability",
            "/_open/auth",
            "/_admin/aardvark/index.html",
        ] {
            assert_eq!(check_access("GET", path, None), Ok(AccessRights::Public), "{path}");
        }

        for path in [
            "/_api/version",
            "//_api//version",
            "/_admin/status",
            "/_nope",
            "/_db/x/_api",
            "/%5fapi/version",
            "/%5Fapi/version",
            "/_db/x/%5fapi/version",
            "/%2f_api/version",
            "/_%6fpen",
            "/_admin/server/availability?serverId=PRMR-a",
        ] {
            assert!(check_access("GET", path, None).is_err(), "{path}");
            assert_eq!(check_access("OPTIONS", path, None), Ok(AccessRights::Public), "{path}");
        }
    }

    /// Spec: AU1
    #[test]
    fn the_scheme_is_read_in_any_case() {
        let token = auth::sign(&JwtSecret::new(b"s3cret").unwrap(), "x", auth::TOKEN_LIFETIME).unwrap();
        for scheme in ["bearer", "Bearer", "BEARER"] {
            let authorization = format!("{scheme} {token}");
            for path in ["/_api/version", "/"] {
                assert_eq!(
                    check_access("GET", path, Some(&authorization)),
                    Ok(AccessRights::Superuser)
                );
            }
        }

        for header in ["", &token, &format!("basic {token}"), &format!("bearer{token}")] {
            assert!(check_access("GET", "/_api/version", Some(header)).is_err(), "{header}");
        }
    }
}
