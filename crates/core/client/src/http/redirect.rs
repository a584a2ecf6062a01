//! Where a redirect leads, and whether a request may follow it.

use agencysh_control::RunControl;
use agencysh_logging::LogLevel;

use super::record::logged_url;
use super::{Endpoint, HttpError, Request, Response, Result};
use crate::log;

/// The absolute URL in a `Location` header.
pub(super) fn redirect_target(url: &str, response: &Response) -> Result<String> {
    let bad = || HttpError::BadRedirect { url: url.to_owned() };
    let location = response
        .header("location")
        .filter(|value| value.is_ascii())
        .ok_or_else(bad)?;
    let target = url::Url::parse(url)
        .and_then(|base| base.join(location))
        .map_err(|_| bad())?;
    if !matches!(target.scheme(), "http" | "https" | "h2" | "h2s") || !target.has_host() {
        return Err(bad());
    }
    Ok(target.into())
}

/// Gives `location` the scheme `h2` or `h2s` if it stays on a server that was reached by HTTP/2.
pub(super) fn keep_http_version(from: &Endpoint, mut location: String) -> String {
    if from.is_http2() && from.serves(&location) && location.starts_with("http") {
        location.replace_range(.."http".len(), "h2");
    }
    location
}

/// Checks whether a redirect may be followed.
///
/// # Errors
/// [`HttpError::PlaintextAuth`] if a confidential request is redirected from TLS to plain HTTP.
/// [`HttpError::BadRedirect`] if the target is another Unix socket, because a server must not choose one.
pub(super) fn check_redirect(from: &Endpoint, to: &Endpoint, is_confidential: bool) -> Result<()> {
    if is_confidential && from.is_tls() && !to.is_tls() {
        return Err(HttpError::PlaintextAuth {
            endpoint: to.to_string(),
        });
    }
    if matches!(to, Endpoint::Unix { .. }) && from != to {
        return Err(HttpError::BadRedirect { url: from.url() });
    }
    Ok(())
}

/// Points a request at the target of a redirect, and logs that.
pub(super) fn readdress(request: &mut Request, location: String, control: &RunControl) {
    log::http(control, LogLevel::Debug, || {
        format!("{} redirects to {}", logged_url(&request.url), logged_url(&location))
    });
    request.recipient = None;
    request.url = location;
    request.server = None;

    // The caller's headers were meant for the first server; only the type of a body is kept.
    let has_body = !request.body.is_empty();
    request
        .headers
        .retain(|(name, _)| has_body && name.eq_ignore_ascii_case("content-type"));
}
