//! Lets a member's agency client use the clock and the network of the member's environment.

use std::io;
use std::time::{Duration, Instant};

use agencysh_client::AsyncTransport;
use agencysh_client::http::{Endpoint, HttpError, HttpPhase, Request, Response};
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
    let invalid = |reason: String| HttpError::BadRequest {
        url: url.clone(),
        reason,
    };
    let (endpoint, target) = Endpoint::split_url(&url).map_err(|error| invalid(error.to_string()))?;
    let method = Method::try_from(method.as_str()).map_err(|error| invalid(error.to_string()))?;
    let Some(timeout) = timeout.filter(|timeout| !timeout.is_zero()) else {
        return Err(HttpError::NoTimeLeft { url });
    };

    let request = PeerRequest {
        method,
        endpoint: &endpoint.url(),
        target,
        header: None,
        body: body.into(),
        timeout,
        max_response_bytes: usize::try_from(max_body_bytes).unwrap_or(usize::MAX),
    };
    let response = peers.exchange(request).await.map_err(|error| {
        let (endpoint, phase) = (endpoint.to_string(), HttpPhase::Read);
        match error {
            PeerError::Unreachable { source, .. } => HttpError::Unreachable {
                endpoint,
                source: io::Error::other(source),
            },
            PeerError::Timeout { .. } => HttpError::Timeout {
                endpoint,
                after: timeout,
                phase,
            },
            PeerError::InvalidEndpoint { .. } | PeerError::NoToken { .. } => invalid(error.to_string()),
            _ => HttpError::Broken {
                endpoint,
                phase,
                source: io::Error::other(error),
            },
        }
    })?;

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
