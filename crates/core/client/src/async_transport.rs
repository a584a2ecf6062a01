//! The clock, randomness and network that an async runtime or a simulation provides to the client.

use std::pin::Pin;
use std::time::{Duration, Instant};

use crate::http::{HttpError, Request, Response};

/// The result of an operation of an [`AsyncTransport`].
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Clock, randomness and network of an [`AsyncAgencyClient`](crate::AsyncAgencyClient), provided by the runtime of its
/// program.
pub trait AsyncTransport: Send + Sync {
    /// Monotonic time.
    fn now(&self) -> Instant;

    /// A random number.
    fn random(&self) -> u64;

    /// Waits for `duration`.
    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()>;

    /// Sends a request within its timeout, without following redirects.
    fn send(&self, request: Request) -> BoxFuture<'_, Result<Response, HttpError>>;
}
