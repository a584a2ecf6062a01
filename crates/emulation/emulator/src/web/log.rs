//! Log levels of a server, which can be changed at run time, and its last log messages.
//!
//! The library installs no logger. The owner of the process is notified of changes and applies them to
//! its own log.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use agencysh_model::timestamp::timestamp;
use agencysh_store::Value;
use axum::http::Method;
use axum::response::Response;
use serde_json::{Map, Value as Json, json};

use super::{ApiError, ApiRequest, ApiResult, body, response};
use crate::{environment, lock};

pub use agencysh_logging::{LogLevel, LogLevelError, TopicLevels};

/// Number of log messages that are kept for clients.
const MAX_ENTRIES: usize = 2048;

/// All levels. The position of each is the number that clients use for it.
const LEVELS: [LogLevel; 6] = [
    LogLevel::Fatal,
    LogLevel::Error,
    LogLevel::Warning,
    LogLevel::Info,
    LogLevel::Debug,
    LogLevel::Trace,
];

/// Log levels of a running server. Clones share them.
#[derive(Clone, derive_more::Debug)]
pub struct LogControl {
    levels: Arc<Mutex<TopicLevels>>,
    /// The level of the topic `agency`, which is checked at every step of Raft.
    agency_level: Arc<AtomicU8>,
    initial_levels: TopicLevels,
    #[debug(skip)]
    on_change: Arc<dyn Fn(&TopicLevels) + Send + Sync>,
    #[debug(skip)]
    messages: LogMessages,
}

impl LogControl {
    /// `on_change` is called with the new levels after every change.
    pub fn new(levels: TopicLevels, on_change: impl Fn(&TopicLevels) + Send + Sync + 'static) -> Self {
        Self {
            agency_level: Arc::new(AtomicU8::new(levels.level_of("agency") as u8)),
            initial_levels: levels.clone(),
            levels: Arc::new(Mutex::new(levels)),
            on_change: Arc::new(on_change),
            messages: LogMessages::default(),
        }
    }

    /// The last messages.
    pub fn messages(&self) -> &LogMessages {
        &self.messages
    }

    /// Uses a message buffer that already receives the log of the process.
    #[must_use]
    pub fn with_messages(self, messages: LogMessages) -> Self {
        Self { messages, ..self }
    }

    /// Returns whether the topic `agency` has at least this level.
    pub(crate) fn is_agency_enabled(&self, level: LogLevel) -> bool {
        level as u8 <= self.agency_level.load(Ordering::Relaxed)
    }

    /// The current levels.
    pub fn levels(&self) -> TopicLevels {
        lock(&self.levels).clone()
    }

    /// Changes the levels; nothing changes if `change` fails.
    ///
    /// # Errors
    /// Returns any error from `change`.
    pub fn change<E>(&self, change: impl FnOnce(&mut TopicLevels) -> Result<(), E>) -> Result<TopicLevels, E> {
        let mut levels = lock(&self.levels);
        let mut changed = levels.clone();
        change(&mut changed)?;

        (self.on_change)(&changed);
        self.agency_level
            .store(changed.level_of("agency") as u8, Ordering::Relaxed);
        levels.clone_from(&changed);
        Ok(changed)
    }
}

impl Default for LogControl {
    /// The log of a server that has no process of its own.
    fn default() -> Self {
        Self::new(TopicLevels::default(), |_| {})
    }
}

/// Responds with the level of each topic. `PUT` first changes some of them, and `DELETE` first resets all.
pub(crate) async fn respond(control: &LogControl, request: &ApiRequest) -> ApiResult {
    let levels = match request.method {
        Method::GET => control.levels(),
        Method::PUT => change_levels(control, request).await?,
        Method::DELETE => control.change(|levels| {
            levels.clone_from(&control.initial_levels);
            Ok::<(), ApiError>(())
        })?,
        _ => return Err(ApiError::MethodNotSupported),
    };
    Ok(levels_response(&levels))
}

/// Applies the levels in the body of a request, and returns all levels.
async fn change_levels(control: &LogControl, request: &ApiRequest) -> ApiResult<TopicLevels> {
    let changes = body::parse(&request.headers, request.body()?).await?;
    let changes = changes.map_err(|error| ApiError::invalid_request(error.to_string()))?;
    let Some(changes @ Value::Object(_)) = changes else {
        return Err(ApiError::invalid_request(
            "expecting an object of log topics and levels",
        ));
    };

    let changes = Json::from(changes);
    let levels = control.change(|levels| apply(levels, &changes))?;
    log_info!("log levels changed changes={changes}");
    Ok(levels)
}

/// Applies an object such as `{"all": "info", "agency": "trace"}`. After an error, `levels` may be partly changed.
fn apply(levels: &mut TopicLevels, changes: &Json) -> ApiResult<()> {
    let changes = changes.as_object().into_iter().flatten();
    // `all` comes first, so that it does not override single topics
    let (all, topics): (Vec<_>, Vec<_>) = changes.partition(|(topic, _)| *topic == "all");
    for (topic, level) in all.into_iter().chain(topics) {
        let level = level
            .as_str()
            .ok_or_else(|| ApiError::invalid_request(format!("the log level of '{topic}' is not a string")))?;
        levels.set(topic, level.parse::<LogLevel>()?)?;
    }
    Ok(())
}

impl From<LogLevelError> for ApiError {
    fn from(error: LogLevelError) -> Self {
        Self::invalid_request(error.to_string())
    }
}

fn levels_response(levels: &TopicLevels) -> Response {
    let levels = levels
        .iter()
        .map(|(topic, level)| (topic.to_owned(), level.to_string().into()));
    response::ok(&Json::Object(levels.collect::<Map<String, Json>>()))
}

#[derive(Clone, Debug)]
struct LogMessage {
    id: u64,
    level: LogLevel,
    topic: &'static str,
    time: SystemTime,
    text: String,
}

/// The part of the log that a request asks for.
struct LogPage {
    /// The number of matching messages on all pages.
    total: usize,
    messages: Vec<LogMessage>,
}

/// Keeps the last log messages. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct LogMessages(Arc<Mutex<VecDeque<LogMessage>>>);

impl LogMessages {
    /// Adds a message; the oldest one is dropped if there are too many.
    pub fn add(&self, level: LogLevel, topic: &'static str, text: String) {
        let mut messages = lock(&self.0);
        let id = messages.back().map_or(0, |last| last.id + 1);
        messages.push_back(LogMessage {
            id,
            level,
            topic,
            time: environment::system_now(),
            text,
        });
        if messages.len() > MAX_ENTRIES {
            messages.pop_front();
        }
    }

    /// Filters, sorts and pages the messages by the parameters of a request.
    fn select(&self, request: &ApiRequest) -> ApiResult<LogPage> {
        let only = level_parameter(request, "level")?;
        let max = level_parameter(request, "upto")?.unwrap_or(LogLevel::Info);
        let start = request.number("start")?.unwrap_or(0);
        let offset = request.number("offset")?;
        let size = request.number("size")?;
        let search = request.parameter("search").unwrap_or_default().to_lowercase();

        let mut selected: Vec<LogMessage> = lock(&self.0).iter().cloned().collect();
        selected.retain(|message| {
            let has_level = match only {
                Some(level) => message.level == level,
                None => message.level <= max,
            };
            has_level && message.id >= start && message.text.to_lowercase().contains(&search)
        });
        if request.parameter("sort").as_deref() == Some("desc") {
            selected.reverse();
        }

        let total = selected.len();
        let page = selected.into_iter().skip(offset.unwrap_or(0) as usize);
        let messages = page.take(size.unwrap_or(u64::MAX) as usize).collect();
        Ok(LogPage { total, messages })
    }

    /// Handles `/_admin/log/entries`.
    pub(super) fn entries(&self, request: &ApiRequest) -> ApiResult {
        let LogPage { total, messages } = self.select(request)?;
        let messages = messages.iter().map(|message| {
            json!({
                "id": message.id,
                "topic": message.topic,
                "level": message.level.to_string(),
                "date": timestamp(message.time),
                "message": message.text,
            })
        });
        let messages: Vec<Json> = messages.collect();
        Ok(response::ok(&json!({ "total": total, "messages": messages })))
    }

    /// Handles `/_admin/log`, the older form.
    pub(super) fn entries_as_columns(&self, request: &ApiRequest) -> ApiResult {
        let LogPage { total, messages } = self.select(request)?;
        let column = |value: fn(&LogMessage) -> Json| messages.iter().map(value).collect::<Vec<Json>>();
        Ok(response::ok(&json!({
            "totalAmount": total,
            "lid": column(|message| message.id.into()),
            "topic": column(|message| message.topic.into()),
            "level": column(|message| level_number(message.level).into()),
            "timestamp": column(|message| {
                message.time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs().into()
            }),
            "text": column(|message| message.text.as_str().into()),
        })))
    }
}

fn level_parameter(request: &ApiRequest, name: &str) -> ApiResult<Option<LogLevel>> {
    request.parameter(name).map(|text| parse_level(&text)).transpose()
}

/// Parses the number or the name of a level.
fn parse_level(text: &str) -> ApiResult<LogLevel> {
    if let Ok(number) = text.parse::<usize>()
        && let Some(level) = LEVELS.get(number)
    {
        return Ok(*level);
    }
    text.parse().map_err(|_| ApiError::BadParameter)
}

fn level_number(level: LogLevel) -> usize {
    LEVELS.iter().position(|known| *known == level).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_that_fails_changes_nothing() {
        let reported = Arc::new(Mutex::new(Vec::new()));
        let observed = reported.clone();
        let control = LogControl::new(TopicLevels::default(), move |levels| {
            observed.lock().unwrap().push(levels.level_of("agency"));
        });
        let failed = control.change(|levels| {
            levels.set("agency", LogLevel::Trace)?;
            levels.set("nothing", LogLevel::Trace)
        });
        assert!(failed.is_err() && control.levels() == TopicLevels::default());

        control.change(|levels| levels.set("agency", LogLevel::Debug)).unwrap();
        assert_eq!(*reported.lock().unwrap(), [LogLevel::Debug]);
    }
}
