//! Lets a member's agency client use the clock and the network of the member's environment.

use std::io;
use std::time::{Duration, Instant};

use agencysh_client::AsyncTransport;
use agencysh_client::http::{Endpoint, HttpError, HttpOptions, HttpPhase, Request, Response};
use axum::http::Method;

use super::{PeerClient, PeerError};
use crate::environment;
use crate::web::BoxFuture;
use crate::web::peer_client::PeerRequest;

impl AsyncTransport for PeerClient {
    fn now(&self) -> Instant {
        tokio::time::Instant::now().into_std()
    }

    fn random(&self) -> u64 {
        environment::random()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(tokio::time::sleep(duration))
    }

    fn send(&self, request: Request) -> BoxFuture<'_, Result<Response, HttpError>> {
        Box::pin(send(self, request))
    }
}

/// The peer client adds the token and the content type.
async fn send(peers: &PeerClient, request: Request) -> Result<Response, HttpError> {
    let Request {
        method,
        url,
        body,
        timeout,
        max_body_bytes,
        ..
    } = request;
    let (endpoint, target) = Endpoint::split_url(&url).map_err(|error| bad_request(&url, error))?;
    let method = Method::try_from(method.as_str()).map_err(|error| bad_request(&url, error))?;
    let timeout = timeout.unwrap_or_else(|| HttpOptions::default().timeout);
    if timeout.is_zero() {
        return Err(HttpError::NoTimeLeft { url });
    }

    let request = PeerRequest {
        method,
        endpoint: &endpoint.url(),
        target,
        header: None,
        body: body.into(),
        timeout,
        max_response_bytes: usize::try_from(max_body_bytes).unwrap_or(usize::MAX),
    };
    let response = peers.exchange(request).await;
    let response = response.map_err(|error| to_http_error(error, &url, &endpoint, timeout))?;

    let (head, body) = response.into_parts();
    let headers = head.headers.iter();
    let headers = headers.map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into()));
    Ok(Response {
        status: head.status.as_u16(),
        message: head.status.canonical_reason().unwrap_or_default().to_owned(),
        headers: headers.collect(),
        body: body.into(),
        url,
        endpoint,
    })
}

fn bad_request(url: &str, reason: impl ToString) -> HttpError {
    HttpError::BadRequest {
        url: url.to_owned(),
        reason: reason.to_string(),
    }
}

fn to_http_error(error: PeerError, url: &str, endpoint: &Endpoint, timeout: Duration) -> HttpError {
    let endpoint = endpoint.to_string();
    match error {
        PeerError::Unreachable { source, .. } => HttpError::Unreachable {
            endpoint,
            source: io::Error::other(source),
        },
        PeerError::Timeout { .. } => HttpError::Timeout {
            endpoint,
            after: timeout,
            phase: HttpPhase::Read,
        },
        PeerError::InvalidEndpoint { .. } | PeerError::NoToken { .. } => bad_request(url, error),
        _ => HttpError::Broken {
            endpoint,
            phase: HttpPhase::Read,
            source: io::Error::other(error),
        },
    }
}
