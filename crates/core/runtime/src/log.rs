//! Log messages of scripts, and the levels of their topics.
//!
//! Messages come from two sources. Those of the script go straight to the sink. The client and the servers in this
//! process may run on other threads, so they write to a queue, which the thread of the script drains into the sink.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use agencysh_logging::TopicLevels;
use agencysh_logging::queue::{LogQueue, QueuedLine};
use agencysh_logging::secrets::mask;
use agencysh_os::suggestion::nearest_within;

use crate::NativeContext;
use crate::kinds;
use crate::prelude::*;
use crate::printing::{escape_control_characters, masked};

pub use agencysh_logging::{LogLevel, LogLevelError};

/// One line of a script's log.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct LogRecord {
    /// Time of the message.
    pub time: SystemTime,
    /// Severity.
    pub level: LogLevel,
    /// Topic in lower case.
    pub topic: String,
    /// The message, unescaped.
    pub message: String,
}

impl LogRecord {
    /// Formats time, process id, level, topic and message, with control characters escaped.
    pub fn line(&self) -> String {
        let time = self.timestamp();
        let pid = std::process::id();
        let text = escape_control_characters(&self.message);
        format!("{time} [{pid}] {} {{{}}} {text}", self.level, self.topic)
    }

    /// Formats the record as one line of JSON.
    pub fn json(&self) -> String {
        let record = serde_json::json!({
            "time": self.timestamp(),
            "pid": std::process::id(),
            "level": self.level.to_string(),
            "topic": self.topic,
            "message": self.message,
        });
        record.to_string()
    }

    fn timestamp(&self) -> String {
        let format =
            ::time::macros::format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:6]Z");
        ::time::OffsetDateTime::from(self.time)
            .format(&format)
            .unwrap_or_default()
    }
}

/// A record for an error that has happened outside of a script. `message` has to be masked already.
pub fn error_record(message: String) -> LogRecord {
    LogRecord {
        time: SystemTime::now(),
        level: LogLevel::Error,
        topic: GENERAL_TOPIC.to_owned(),
        message,
    }
}

/// Receives each log record.
pub type LogFunction = Arc<dyn Fn(&LogRecord) + Send + Sync>;

/// Destination of log records; by default they are discarded.
#[derive(Clone, Default)]
pub struct LogSink(pub Option<LogFunction>);

/// Receives the notices of a run in place of its notes.
#[derive(Default)]
pub struct NoticeSink(pub std::sync::OnceLock<crate::OutputSink>);

/// Writes a note that the user has to see even if the run succeeds. The test runner, which shows the output of a test
/// only after a failure, passes these on.
pub fn notice(run: &Run, line: &str) {
    match run.extension::<NoticeSink>().0.get() {
        Some(sink) => sink(line),
        None => run.note(line),
    }
}

/// Logs a message if its level is enabled.
pub fn log(run: &Run, level: LogLevel, topic: &str, message: &Dynamic) -> Result<()> {
    let sink = run.extension::<LogSink>();
    // A greater level is more verbose.
    if level > run.extension::<LogLevels>().level(topic)? {
        return Ok(());
    }
    let Some(sink) = &sink.0 else { return Ok(()) };

    // Log queued lines first, since they are older than this message.
    log_queued_lines(run);

    match message.read_lock::<Array>() {
        Some(lines) => {
            for line in lines.iter() {
                write_record(run, sink, level, topic, line);
            }
        }
        None => write_record(run, sink, level, topic, message),
    }
    Ok(())
}

/// Passes one message to the sink, unless the output limit is exceeded.
fn write_record(run: &Run, sink: &LogFunction, level: LogLevel, topic: &str, message: &Dynamic) {
    let text = message.read_lock::<ImmutableString>().map(|text| text.to_string());
    let message = mask(&text.unwrap_or_else(|| masked(message)));
    if run.count_output(message.len()) {
        sink(&LogRecord {
            time: run.control.environment().system_now(),
            level,
            topic: topic.to_lowercase(),
            message,
        });
    }
}

/// Lets the client log at once on the current thread, so that its lines appear while it waits.
pub fn log_on_this_thread(run: &Arc<NativeContext>) {
    // A client may outlive the run.
    let weak = Arc::downgrade(run);
    run.extension::<LogLevels>().queue.set_consumer(move || {
        if let Some(run) = weak.upgrade() {
            log_queued_lines(&run);
        }
    });
}

/// Logs the lines that the client and the servers in this process have written since the last call. Must be called on
/// the thread of the script, like everything that reaches the sink.
#[cold]
pub fn log_queued_lines(run: &NativeContext) {
    // Drain the lines even if there is no sink, so that they do not pile up.
    let lines = run.extension::<LogLevels>().queue.take();
    let Some(sink) = &run.extension::<LogSink>().0 else {
        return;
    };

    for QueuedLine {
        time,
        level,
        topic,
        text,
    } in lines
    {
        if run.count_output(text.len()) {
            sink(&LogRecord {
                time,
                level,
                topic: topic.name().to_owned(),
                message: mask(&text),
            });
        }
    }
}

/// Default topic.
pub const GENERAL_TOPIC: &str = "general";

/// The log levels of a run.
#[derive(Debug)]
pub struct LogLevels {
    topics: Mutex<TopicLevels>,
    /// The levels that were set for topics which ArangoDB does not have.
    custom: Mutex<BTreeMap<String, LogLevel>>,
    queue: Arc<LogQueue>,
}

impl Default for LogLevels {
    fn default() -> Self {
        Self::with_own_queue(TopicLevels::default(), BTreeMap::new())
    }
}

impl Clone for LogLevels {
    fn clone(&self) -> Self {
        let topics = lock(&self.topics).clone();
        Self::with_own_queue(topics, lock(&self.custom).clone())
    }
}

impl LogLevels {
    fn with_own_queue(topics: TopicLevels, custom: BTreeMap<String, LogLevel>) -> Self {
        let queue = Arc::new(LogQueue::default());
        queue.set_levels(&topics);
        Self {
            topics: Mutex::new(topics),
            custom: Mutex::new(custom),
            queue,
        }
    }

    /// Returns the level of a topic.
    ///
    /// # Errors
    /// `logging.unknown_topic` (number 10).
    pub fn level(&self, topic: &str) -> Result<LogLevel> {
        let topics = lock(&self.topics);
        if let Ok(level) = topics.get(topic) {
            return Ok(level);
        }

        let level = lock(&self.custom).get(&custom_topic(topic, &topics)?).copied();
        Ok(level.unwrap_or_else(|| topics.level_of(GENERAL_TOPIC)))
    }

    /// Returns the levels of ArangoDB's topics, and of the custom topics that have one.
    pub fn all(&self) -> BTreeMap<String, LogLevel> {
        let topics = lock(&self.topics);
        let mut levels = lock(&self.custom).clone();
        levels.extend(
            topics
                .iter()
                .map(|(topic, _)| (topic.to_owned(), topics.level_of(topic))),
        );
        levels
    }

    /// Applies `level`, `topic=level` or `all=level`. Topics without a level of their own follow `general`.
    ///
    /// # Errors
    /// Fails with `logging.unknown_level` or `logging.unknown_topic` (number 10), in which case no level changes.
    pub fn set(&self, spec: &str) -> Result<()> {
        let (topic, level) = spec.split_once('=').unwrap_or((GENERAL_TOPIC, spec));
        let is_general = topic.trim().eq_ignore_ascii_case(GENERAL_TOPIC);

        let mut topics = lock(&self.topics);
        let mut custom = lock(&self.custom);
        // `general=level` is treated like a bare level.
        match topics.apply_setting(if is_general { level } else { spec }) {
            // ArangoDB has no such topic, so it is a custom one. The level `default` makes it follow `general` again.
            Err(LogLevelError::Topic { topic }) => {
                custom.insert(custom_topic(&topic, &topics)?, level.parse()?);
                custom.retain(|_, level| *level != LogLevel::Default);
            }
            Ok(()) if topic.trim().eq_ignore_ascii_case("all") => custom.clear(),
            result => result?,
        }
        self.queue.set_levels(&topics);
        Ok(())
    }

    /// The log to which the client and the servers in this process write for this run.
    pub fn queue(&self) -> &Arc<LogQueue> {
        &self.queue
    }
}

/// Checks the name of a custom topic, and returns it in lower case.
fn custom_topic(name: &str, built_in: &TopicLevels) -> Result<String> {
    let name = name.to_ascii_lowercase();
    let invalid = |advice: &str| {
        let message = format!("unknown log topic '{name}': {advice}");
        NativeError::arango(kinds::LOGGING_UNKNOWN_TOPIC, ErrorCode::BadParameter, message)
    };

    let is_word = name
        .chars()
        .all(|letter| letter.is_alphanumeric() || "_-.".contains(letter));
    if !is_word || name.is_empty() || name == "all" {
        return Err(invalid(
            "the topic comes before the message, and is one word other than 'all'",
        ));
    }

    // A wider search would reject ordinary words, such as `sql` for `aql` or `restart` for `restore`.
    let others = built_in.iter().map(|(topic, _)| topic).filter(|topic| **topic != name);
    if name.len() > 3
        && let Some(topic) = nearest_within(1, &name, others)
    {
        return Err(invalid(&format!(
            "did you mean '{topic}'? Your own topic needs a less similar name"
        )));
    }
    Ok(name)
}
