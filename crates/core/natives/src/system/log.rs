//! `log`: log messages of scripts by topic and level.

use agencysh_runtime::argument::string;
use agencysh_runtime::log::{GENERAL_TOPIC, log};
use agencysh_runtime::prelude::*;

pub use agencysh_runtime::log::{LogFunction, LogLevel, LogLevelError, LogLevels, LogRecord, LogSink};

/// Parses the level of a message; `default` is only valid for topics.
fn parse_message_level(name: &str) -> Result<LogLevel> {
    match name.parse()? {
        LogLevel::Default => Err(LogLevelError::Level { level: name.to_owned() }.into()),
        level => Ok(level),
    }
}

/// Logs `message`; without it, `topic` is the message and the topic is `general`.
fn write_log(run: &Run, level: LogLevel, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
    match message {
        Some(message) => log(run, level, &string(&topic, "the topic")?, &message),
        None => log(run, level, GENERAL_TOPIC, &topic),
    }
}

#[natives("log")]
pub(crate) mod natives {
    /// Logs a message at level `fatal`; the script continues.
    ///
    /// `log::fatal(topic?: string, message: any) -> ()`
    ///
    /// The topic comes first, `general` by default; an array as `message` logs one line per element. Values other than
    /// strings are written as `term::compact` does. Besides ArangoDB's topics, any word is accepted unless it looks
    /// like a typo of one. Such a topic has the level of `general` until `log::set_level` gives it another.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.fatal(message)`.
    ///
    /// ```rhai
    /// log::fatal("no agent is reachable");
    /// log::fatal("agency", ["agents left:", 0]);
    /// ```
    fn fatal(run: &Run, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, LogLevel::Fatal, topic, message)
    }

    /// Logs a message at level `error`.
    ///
    /// `log::error(topic?: string, message: any) -> ()`
    ///
    /// Arguments as for `log::fatal`.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.error(message)`.
    ///
    /// ```rhai
    /// log::error("the backup has failed");
    /// log::error("agency", ["failed jobs:", 2]);
    /// ```
    fn error(run: &Run, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, LogLevel::Error, topic, message)
    }

    /// Logs a message at level `warning`.
    ///
    /// `log::warn(topic?: string, message: any) -> ()`
    ///
    /// Arguments as for `log::fatal`.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.warn(message)`.
    ///
    /// ```rhai
    /// log::warn("the backup is slow");
    /// log::warn("agency", ["pending jobs:", 12]);
    /// ```
    fn warn(run: &Run, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, LogLevel::Warning, topic, message)
    }

    /// Logs a message at level `info`.
    ///
    /// `log::info(topic?: string, message: any) -> ()`
    ///
    /// Arguments as for `log::fatal`.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.info(message)`.
    ///
    /// ```rhai
    /// log::info("the backup has started");
    /// log::info("agency", ["finished jobs:", 7]);
    /// ```
    fn info(run: &Run, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, LogLevel::Info, topic, message)
    }

    /// Logs a message at level `trace`.
    ///
    /// `log::trace(topic?: string, message: any) -> ()`
    ///
    /// Arguments as for `log::fatal`.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.trace(message)`.
    ///
    /// ```rhai
    /// log::trace("reading the plan");
    /// log::trace("agency", ["commit index:", 4711]);
    /// ```
    fn trace(run: &Run, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, LogLevel::Trace, topic, message)
    }

    /// Logs a message at a level given by name, such as `debug`, which has no function of its own.
    ///
    /// `log::at(level: string, topic?: string, message: any) -> ()`
    ///
    /// `level` is case-insensitive; the topic is `general` by default.
    /// Errors: `logging.unknown_level`, `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG`, `console.topic("topic=level", message)`.
    ///
    /// ```rhai
    /// log::at("debug", "agency", "reading the plan");
    /// ```
    fn at(run: &Run, level: &str, topic: Dynamic, message: Option<Dynamic>) -> Result<()> {
        write_log(run, parse_message_level(level)?, topic, message)
    }

    /// Returns the log level of a topic.
    ///
    /// `log::level(topic?: string) -> string`
    ///
    /// `FATAL`, `ERROR`, `WARNING`, `INFO`, `DEBUG` or `TRACE`; the topic is `general` by default.
    /// Errors: `logging.unknown_topic` (number 10).
    /// arangosh equivalent: `SYS_LOG_LEVEL`, `internal.logLevel()`.
    ///
    /// ```rhai
    /// assert::equal(log::level("agencystore"), "WARNING");
    /// ```
    fn level(run: &Run, topic: Option<&str>) -> Result<String> {
        let level = run.extension::<LogLevels>().level(topic.unwrap_or(GENERAL_TOPIC))?;
        Ok(level.to_string())
    }

    /// Returns the log levels of all topics.
    ///
    /// `log::levels() -> map`
    ///
    /// Maps each topic to its level in upper case.
    /// arangosh equivalent: `internal.logLevel(true)`.
    ///
    /// ```rhai
    /// assert::equal(log::levels().requests, "FATAL");
    /// ```
    fn levels(run: &Run) -> Result<Map> {
        let levels = run.extension::<LogLevels>().all().into_iter();
        Ok(levels
            .map(|(topic, level)| (topic.into(), level.to_string().into()))
            .collect())
    }

    /// Sets log levels.
    ///
    /// `log::set_level(spec: string) -> ()`
    ///
    /// `spec` is `level` for the topic `general`, `topic=level`, or `all=level`; case-insensitive.
    /// `agency=debug` and `agency=trace` also log the Raft trace from simulated and embedded agents.
    /// `httpclient=debug` logs each request, and `agencycomm=debug` each redirect, change of leader, retry and pause.
    /// Errors: `logging.unknown_level`, `logging.unknown_topic` (number 10); then nothing changes.
    /// arangosh equivalent: `internal.logLevel(spec)`.
    ///
    /// ```rhai
    /// log::set_level("agency=debug");
    /// assert(log::is_enabled("debug", "agency"));
    /// ```
    fn set_level(run: &Run, spec: &str) -> Result<()> {
        run.extension::<LogLevels>().set(spec)
    }

    /// Returns whether messages of a level are logged.
    ///
    /// `log::is_enabled(level: string, topic?: string) -> boolean`
    ///
    /// The topic is `general` by default.
    /// Errors: `logging.unknown_level`, `logging.unknown_topic` (number 10).
    ///
    /// ```rhai
    /// assert(log::is_enabled("info"));
    /// assert(!log::is_enabled("debug"));
    /// ```
    fn is_enabled(run: &Run, level: &str, topic: Option<&str>) -> Result<bool> {
        let topic = topic.unwrap_or(GENERAL_TOPIC);
        Ok(parse_message_level(level)? <= run.extension::<LogLevels>().level(topic)?)
    }
}
