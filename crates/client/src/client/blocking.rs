//! Runs the asynchronous functions of the protocol for the blocking client.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// Runs an operation of a blocking client.
pub(super) fn finish<T>(operation: impl Future<Output = T>) -> T {
    match pin!(operation).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => unreachable!("only a client with an `AsyncTransport` yields"),
    }
}
