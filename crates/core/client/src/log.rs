//! The log of the client. Its lines go to the host of the `RunControl`, or without a host to `tracing`.
//!
//! A line may have methods, endpoints, paths, statuses and kinds of errors. Headers, queries and bodies may hold
//! secrets, and so may the messages of errors, which quote them.

use agencysh_control::RunControl;
use agencysh_logging::LogLevel;
use agencysh_logging::queue::{LogTopic, QueuedLine};

/// Returns whether a topic is logged at the level `debug`.
pub(crate) fn is_enabled(control: &RunControl, topic: LogTopic) -> bool {
    match control.services().log() {
        Some(log) => log.is_enabled(topic, LogLevel::Debug),
        None => tracing::enabled!(tracing::Level::DEBUG),
    }
}

/// Logs a step of the agency client.
pub(crate) fn agency(control: &RunControl, text: impl Fn() -> String) {
    write(control, LogTopic::AgencyComm, LogLevel::Debug, text);
}

/// Logs trouble of the agency client that its caller does not see as an error.
pub(crate) fn warning(control: &RunControl, text: &str) {
    write(control, LogTopic::AgencyComm, LogLevel::Warning, || text.to_owned());
}

/// Logs a step of an HTTP request, at the level `debug` or `trace`.
pub(crate) fn http(control: &RunControl, level: LogLevel, text: impl Fn() -> String) {
    write(control, LogTopic::HttpClient, level, text);
}

/// Calls `text` only if the line is logged.
fn write(control: &RunControl, topic: LogTopic, level: LogLevel, text: impl Fn() -> String) {
    match control.services().log() {
        Some(log) if log.is_enabled(topic, level) => {
            log.push(QueuedLine {
                time: control.environment().system_now(),
                level,
                topic,
                text: text(),
            });
            log.flush();
        }
        Some(_) => {}
        None if level == LogLevel::Warning => tracing::warn!(topic = topic.name(), "{}", text()),
        None if level == LogLevel::Trace => tracing::trace!(topic = topic.name(), "{}", text()),
        None => tracing::debug!(topic = topic.name(), "{}", text()),
    }
}
