//! Log levels by topic, as in `arangod` and arangosh.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// Minimum severity of logged messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LogLevel {
    /// The global level.
    Default,
    /// Fatal errors.
    Fatal,
    /// Errors.
    Error,
    /// Warnings and errors.
    Warning,
    /// Events, warnings and errors.
    Info,
    /// Details for debugging.
    Debug,
    /// Everything.
    Trace,
}

impl fmt::Display for LogLevel {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(&format!("{self:?}").to_ascii_uppercase())
    }
}

impl FromStr for LogLevel {
    type Err = LogLevelError;

    fn from_str(text: &str) -> Result<Self, LogLevelError> {
        Ok(match text.trim().to_ascii_lowercase().as_str() {
            "default" => Self::Default,
            "fatal" => Self::Fatal,
            "error" | "err" => Self::Error,
            "warning" | "warn" => Self::Warning,
            "info" => Self::Info,
            "debug" => Self::Debug,
            "trace" => Self::Trace,
            _ => return Err(LogLevelError::Level { level: text.to_owned() }),
        })
    }
}

/// Errors of setting a log level.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum LogLevelError {
    /// Unknown level.
    #[error("unknown log level '{level}', expected fatal, error, warning, info, debug, trace or default")]
    Level { level: String },
    /// Unknown topic.
    #[error("unknown log topic '{topic}', expected one of all, {}", topic_names())]
    Topic { topic: String },
}

/// All log topics of `arangod`, grouped by their default level.
#[rustfmt::skip]
const TOPICS: [(LogLevel, &[&str]); 4] = [
    (LogLevel::Default, &["authorization", "backup", "bench", "config", "crash"]),
    (LogLevel::Fatal, &["development", "requests", "views"]),
    (LogLevel::Warning, &[
        "agencystore", "authentication", "httpclient", "rep-state", "rep-wal", "replication2", "rocksdb", "ssl",
        "threads", "trx", "ttl", "v8",
    ]),
    (LogLevel::Info, &[
        "agency", "agencycomm", "aql", "arangosearch", "cache", "cluster", "communication", "deprecation", "dump",
        "engines", "flush", "general", "graphs", "heartbeat", "libiresearch", "license", "maintenance", "memory",
        "queries", "replication", "restore", "security", "startup", "statistics", "supervision", "syscall",
        "validation",
    ]),
];

fn topic_names() -> String {
    TopicLevels::default().topics.into_keys().collect::<Vec<_>>().join(", ")
}

/// Log level of each topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicLevels {
    global: LogLevel,
    topics: BTreeMap<&'static str, LogLevel>,
}

impl Default for TopicLevels {
    fn default() -> Self {
        let topics = TOPICS
            .into_iter()
            .flat_map(|(level, topics)| topics.iter().map(move |&topic| (topic, level)));
        Self {
            global: LogLevel::Info,
            topics: topics.collect(),
        }
    }
}

impl TopicLevels {
    /// Sets the level of a topic, or of every topic for `all`.
    ///
    /// # Errors
    /// Unknown topic.
    pub fn set(&mut self, topic: &str, level: LogLevel) -> Result<(), LogLevelError> {
        let topic = topic.trim().to_ascii_lowercase();
        if topic == "all" {
            self.set_global(level);
            self.topics.values_mut().for_each(|current| *current = level);
            return Ok(());
        }

        match self.topics.get_mut(topic.as_str()) {
            Some(current) => *current = level,
            None => return Err(LogLevelError::Topic { topic }),
        }
        Ok(())
    }

    /// Applies a setting `LEVEL` or `TOPIC=LEVEL`. The first form sets the topic `general` and the
    /// global level.
    ///
    /// # Errors
    /// Unknown topic or level.
    pub fn apply_setting(&mut self, setting: &str) -> Result<(), LogLevelError> {
        if let Some((topic, level)) = setting.split_once('=') {
            return self.set(topic, level.parse()?);
        }

        let level = setting.parse()?;
        self.set_global(level);
        self.set("general", level)
    }

    fn set_global(&mut self, level: LogLevel) {
        // The global level is what `Default` stands for, so it cannot be `Default` itself.
        self.global = if level == LogLevel::Default {
            LogLevel::Info
        } else {
            level
        };
    }

    /// The effective level of a topic, case-insensitive.
    ///
    /// # Errors
    /// Unknown topic.
    pub fn get(&self, topic: &str) -> Result<LogLevel, LogLevelError> {
        let topic = topic.to_ascii_lowercase();
        match self.topics.get(topic.as_str()) {
            Some(LogLevel::Default) => Ok(self.global),
            Some(level) => Ok(*level),
            None => Err(LogLevelError::Topic { topic }),
        }
    }

    /// The effective level of a topic; `Fatal` for an unknown one.
    pub fn level_of(&self, topic: &str) -> LogLevel {
        self.get(topic).unwrap_or(LogLevel::Fatal)
    }

    /// Topics in alphabetical order and their levels.
    pub fn iter(&self) -> impl Iterator<Item = (&'static str, LogLevel)> + '_ {
        self.topics.iter().map(|(topic, level)| (*topic, *level))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_read_as_arangod_reads_them() {
        let mut levels = TopicLevels::default();
        levels.apply_setting("debug").unwrap();
        assert_eq!(levels.level_of("general"), LogLevel::Debug);
        assert_eq!(levels.level_of("crash"), LogLevel::Debug, "it has no level of its own");
        assert_eq!(levels.level_of("agency"), LogLevel::Info);

        levels.apply_setting(" Agency = WARN ").unwrap();
        assert_eq!(levels.level_of("agency"), LogLevel::Warning);
        levels.apply_setting("all=error").unwrap();
        assert!(levels.iter().all(|(_, level)| level == LogLevel::Error));

        levels.apply_setting("agency=default").unwrap();
        assert_eq!(levels.level_of("agency"), LogLevel::Error);
    }

    #[test]
    fn errors_name_the_unknown_topic_or_level() {
        let mut levels = TopicLevels::default();
        let message = |error: LogLevelError| error.to_string();
        assert!(message(levels.apply_setting("agency=loud").unwrap_err()).contains("'loud'"));
        assert!(message(levels.apply_setting("agencies=info").unwrap_err()).contains("'agencies'"));
        assert!(levels.apply_setting("a=b=c").is_err());
        assert_eq!(levels, TopicLevels::default());
    }
}
