//! Runs the asynchronous functions of the protocol for the blocking client.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// Runs an operation of a blocking client.
///
/// # Panics
/// The operation yields.
pub fn finish<T>(operation: impl Future<Output = T>) -> T {
    match pin!(operation).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => unreachable!("the requests and sleeps of a blocking client never yield"),
    }
}
