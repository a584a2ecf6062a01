//! The text of an error with its chain of sources.

use std::error::Error;

/// Returns the message of an error with all its causes, outermost first.
pub fn with_causes(error: &dyn Error) -> String {
    let texts = std::iter::once(error.to_string()).chain(causes(error));
    texts.collect::<Vec<_>>().join(": ")
}

/// Returns the messages of an error's causes, outermost first.
pub fn causes(error: &dyn Error) -> impl Iterator<Item = String> {
    std::iter::successors(error.source(), |&cause| cause.source()).map(ToString::to_string)
}
