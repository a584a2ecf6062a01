//! The macros with which a server logs.
//!
//! A message goes to `tracing`, where the owner of a server's process collects it. Servers inside another program
//! share that process, so each of them also keeps its own latest messages.

use std::fmt::Arguments;

use agencysh_logging::LogLevel;

use crate::environment;

macro_rules! log_error {
    ($($message:tt)+) => { $crate::server_log::write(::agencysh_logging::LogLevel::Error, format_args!($($message)+)) };
}

macro_rules! log_warn {
    ($($message:tt)+) => {
        $crate::server_log::write(::agencysh_logging::LogLevel::Warning, format_args!($($message)+))
    };
}

macro_rules! log_info {
    ($($message:tt)+) => { $crate::server_log::write(::agencysh_logging::LogLevel::Info, format_args!($($message)+)) };
}

macro_rules! log_debug {
    ($($message:tt)+) => { $crate::server_log::write(::agencysh_logging::LogLevel::Debug, format_args!($($message)+)) };
}

macro_rules! log_trace {
    ($($message:tt)+) => { $crate::server_log::write(::agencysh_logging::LogLevel::Trace, format_args!($($message)+)) };
}

/// Logs a message of the current server. The emulator has all its messages under the topic `agency`.
pub(crate) fn write(level: LogLevel, message: Arguments<'_>) {
    match level {
        LogLevel::Fatal | LogLevel::Error => tracing::error!("{message}"),
        LogLevel::Warning => tracing::warn!("{message}"),
        LogLevel::Default | LogLevel::Info => tracing::info!("{message}"),
        LogLevel::Debug => tracing::debug!("{message}"),
        LogLevel::Trace => tracing::trace!("{message}"),
    }

    environment::with_own_log(|log| {
        if log.is_agency_enabled(level) {
            log.messages().add(level, "agency", message.to_string());
        }
    });
}
