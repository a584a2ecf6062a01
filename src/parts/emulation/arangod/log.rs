//! Log of an emulated server: to stderr, stdout and files, with levels that can be changed at runtime.
//!
//! arangod sets levels by topic, whereas `tracing` filters by crate. The emulator's crate logs as the topic `agency`,
//! this crate as `general`, and all others as `replication`. Each output is a layer whose filter is rebuilt when the
//! levels change. One more layer keeps the last messages for clients.

use std::fmt::{Debug, Write as _};
use std::fs::{File, metadata};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::sync::Mutex;

use agencysh_emulator::agent::{LogControl, LogLevel, LogLevelError, LogMessages, TopicLevels};
use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::subscriber::set_global_default;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};
use tracing_subscriber::{Registry, fmt, reload};

use crate::console::output::{LogDestination, LogDestinationError, open_log_file};

type BoxedLayer = Box<dyn Layer<Registry> + Send + Sync>;

/// An invalid logging option.
#[derive(Debug, thiserror::Error)]
pub(super) enum LogOptionError {
    #[error("{option} '{setting}' is invalid: {error}")]
    Level {
        option: &'static str,
        setting: String,
        error: LogLevelError,
    },
    #[error("--log.output: {0}")]
    Output(LogDestinationError),
    #[error(transparent)]
    File(#[from] LogDestinationError),
}

/// Starts logging to all given outputs, or to stderr.
pub(super) fn init(specs: &[String], outputs: &[String], file: Option<&Path>) -> Result<LogControl, LogOptionError> {
    let levels = with_settings(TopicLevels::default(), "--log.level", specs)?;
    let mut outputs: Vec<FilteredOutput> = outputs
        .iter()
        .map(|text| FilteredOutput::parse(text))
        .collect::<Result<_, _>>()?;
    if let Some(path) = file {
        let destination = LogDestination::parse(&format!("file://{}", path.display()))?;
        outputs.push(FilteredOutput::unfiltered(destination));
    }
    if outputs.is_empty() {
        outputs.push(FilteredOutput::unfiltered(LogDestination::Stderr));
    }

    install_subscriber(outputs, levels)
}

/// Opens the outputs and sends the log of the process to them. The result changes their levels at runtime.
fn install_subscriber(outputs: Vec<FilteredOutput>, levels: TopicLevels) -> Result<LogControl, LogOptionError> {
    // Each output has its own filter, as a global one could not select topics.
    let mut handles = Vec::new();
    let mut layers: Vec<BoxedLayer> = Vec::new();
    for output in outputs {
        let (filter, handle) = reload::Layer::new(output.filter(&levels));
        layers.push(output.layer()?.with_filter(filter).boxed());
        handles.push((handle, output));
    }

    let messages = LogMessages::default();
    // This output is never written to. It only provides the filter.
    let all = FilteredOutput::unfiltered(LogDestination::Stderr);
    let (filter, handle) = reload::Layer::new(all.filter(&levels));
    layers.push(MessageLayer(messages.clone()).with_filter(filter).boxed());
    handles.push((handle, all));

    // This fails only if there is a subscriber already, and the process installs just one.
    let _ = set_global_default(Registry::default().with(layers));

    let control = LogControl::new(levels, move |levels| {
        for (handle, output) in &handles {
            // This fails only if the subscriber is gone, but it lives as long as the process.
            let _ = handle.reload(output.filter(levels));
        }
    });
    Ok(control.with_messages(messages))
}

/// Keeps the last messages for clients.
struct MessageLayer(LogMessages);

impl<S: Subscriber> Layer<S> for MessageLayer {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let metadata = event.metadata();
        let topic = match metadata.target().split("::").next() {
            Some("agencysh_emulator") => "agency",
            Some("agencysh") => "general",
            _ => "replication",
        };
        let level = match *metadata.level() {
            Level::ERROR => LogLevel::Error,
            Level::WARN => LogLevel::Warning,
            Level::INFO => LogLevel::Info,
            Level::DEBUG => LogLevel::Debug,
            Level::TRACE => LogLevel::Trace,
        };

        let mut text = MessageText::default();
        event.record(&mut text);
        self.0.add(level, topic, text.0);
    }
}

/// The message of an event, followed by its fields.
#[derive(Default)]
struct MessageText(String);

impl Visit for MessageText {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        // Writing to a string cannot fail.
        let _ = match field.name() {
            "message" => write!(self.0, "{value:?}"),
            name => write!(self.0, " {name}={value:?}"),
        };
    }
}

/// Applies settings such as `agency=debug`; ignores unknown topics, which other versions of arangod have.
fn with_settings(
    mut levels: TopicLevels,
    option: &'static str,
    settings: &[impl AsRef<str>],
) -> Result<TopicLevels, LogOptionError> {
    for setting in settings.iter().map(AsRef::as_ref) {
        match levels.apply_setting(setting) {
            Ok(()) | Err(LogLevelError::Topic { .. }) => {}
            Err(error) => {
                let setting = setting.to_owned();
                return Err(LogOptionError::Level { option, setting, error });
            }
        }
    }
    Ok(levels)
}

/// A log destination with its own filter.
struct FilteredOutput {
    destination: LogDestination,
    /// The only topic for this output; `None` or `all` for every topic.
    topic: Option<String>,
    /// Upper limits in addition to the global levels.
    max_levels: TopicLevels,
}

impl FilteredOutput {
    fn unfiltered(destination: LogDestination) -> Self {
        let mut max_levels = TopicLevels::default();
        // This fails only for an unknown topic.
        let _ = max_levels.set("all", LogLevel::Trace);
        Self {
            destination,
            topic: None,
            max_levels,
        }
    }

    /// Parses a destination, optionally as `TOPIC=DEST` and followed by `;TOPIC=LEVEL,…`.
    fn parse(text: &str) -> Result<Self, LogOptionError> {
        let (destination, settings) = text.split_once(';').unwrap_or((text, ""));
        // An `=` after `://` is part of a path, as in `file:///tmp/a=b`.
        let (topic, destination) = match destination.split_once('=') {
            Some((topic, rest)) if !rest.contains('=') && !topic.contains("://") => {
                (Some(topic.trim().to_ascii_lowercase()), rest)
            }
            _ => (None, destination),
        };

        let destination = LogDestination::parse(destination).map_err(LogOptionError::Output)?;
        let settings: Vec<&str> = settings
            .split(',')
            .filter(|setting| !setting.trim().is_empty())
            .collect();
        let all = Self::unfiltered(destination);
        let max_levels = with_settings(all.max_levels, "--log.output", &settings)?;
        Ok(Self {
            topic,
            max_levels,
            ..all
        })
    }

    /// The filter of this output for the given global levels. Openraft logs under the topic `replication`. For that
    /// topic, the default level `info` is too verbose and is treated as `warning`.
    fn filter(&self, levels: &TopicLevels) -> Targets {
        let raft = match self.level(levels, "replication") {
            LevelFilter::INFO => LevelFilter::WARN,
            level => level,
        };
        Targets::new()
            .with_default(raft)
            .with_target("agencysh", self.level(levels, "general"))
            .with_target("agencysh_emulator", self.level(levels, "agency"))
    }

    fn level(&self, levels: &TopicLevels, topic: &str) -> LevelFilter {
        if self.topic.as_deref().is_some_and(|only| only != topic && only != "all") {
            return LevelFilter::OFF;
        }
        level_filter(levels.level_of(topic).min(self.max_levels.level_of(topic)))
    }

    fn layer(&self) -> Result<BoxedLayer, LogOptionError> {
        let layer = fmt::layer().with_ansi(false).with_target(false);
        Ok(match &self.destination {
            LogDestination::Stdout => layer.with_writer(io::stdout).boxed(),
            LogDestination::Stderr => layer.with_writer(io::stderr).boxed(),
            LogDestination::File(path) => {
                let file = ReopeningLogFile {
                    path: path.clone(),
                    file: open_log_file(path)?,
                };
                layer.with_writer(Mutex::new(file)).boxed()
            }
        })
    }
}

/// A log file, created again after it was moved or deleted, as by logrotate or ArangoDB's starter.
struct ReopeningLogFile {
    path: String,
    file: File,
}

impl ReopeningLogFile {
    fn was_moved(&self) -> io::Result<bool> {
        let open = self.file.metadata()?;
        let Ok(at_path) = metadata(&self.path) else {
            return Ok(true);
        };
        Ok((at_path.dev(), at_path.ino()) != (open.dev(), open.ino()))
    }
}

impl io::Write for ReopeningLogFile {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        if self.was_moved()?
            && let Ok(file) = open_log_file(&self.path)
        {
            self.file = file;
        }
        self.file.write(text)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

fn level_filter(level: LogLevel) -> LevelFilter {
    match level {
        LogLevel::Fatal => LevelFilter::OFF,
        LogLevel::Error => LevelFilter::ERROR,
        LogLevel::Warning => LevelFilter::WARN,
        LogLevel::Default | LogLevel::Info => LevelFilter::INFO,
        LogLevel::Debug => LevelFilter::DEBUG,
        LogLevel::Trace => LevelFilter::TRACE,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passes(output: &str, target: &str, level: tracing::Level) -> bool {
        let output = FilteredOutput::parse(output).unwrap();
        output.filter(&TopicLevels::default()).would_enable(target, &level)
    }

    #[test]
    fn outputs_are_filtered_by_topic_and_level() {
        const AGENT: &str = "agencysh_emulator::agent";
        const OTHER: &str = "agencysh::cli";

        assert!(passes("-", AGENT, Level::INFO) && passes("-", OTHER, Level::INFO));
        assert!(!passes("-", AGENT, Level::DEBUG) && !passes("-", "openraft", Level::INFO));
        assert!(passes("-", "openraft", Level::WARN));

        assert!(!passes("-;all=error", AGENT, Level::WARN));
        assert!(passes("-;all=error", AGENT, Level::ERROR));
        assert!(!passes("-;all=trace", AGENT, Level::DEBUG), "not logged at all");

        assert!(passes("+;general=error,agency=info", AGENT, Level::INFO));
        assert!(!passes("+;general=error,agency=info", OTHER, Level::INFO));
        assert!(passes("agency=file:///tmp/x", AGENT, Level::INFO));
        assert!(!passes("agency=file:///tmp/x", OTHER, Level::ERROR));
    }

    #[test]
    fn invalid_outputs_are_rejected() {
        for output in ["", "/tmp/x", "syslog://x", "file://", "agency=", "-;agency=loud"] {
            assert!(FilteredOutput::parse(output).is_err(), "{output}");
        }
        assert!(FilteredOutput::parse("file:///tmp/a=b").is_ok());
    }
}
