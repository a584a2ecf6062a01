//! Output of the process: data to stdout, everything else to stderr.
//!
//! This file writes values and log lines. Writing returns no error. Instead, stdout counts as *lost*
//! after its first failed write: the run is stopped, and `failure` has the exit code for the process.
//!
//! * `report` prints errors with their source lines and call stacks.
//! * `option_hints` names the command-line options that help with an error.
//! * `status` shows long waits and progress in the last line of a terminal.
//! * `stream` does the actual writes, so that a stalled reader cannot keep the process from exiting.

pub(crate) mod final_error;
pub(crate) mod option_hints;
pub(crate) mod report;
pub(crate) mod status;
pub(crate) mod stream;

use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

use agencysh_logging::{LogLevelError, TopicLevels};
use agencysh_natives::system::log::{LogLevel, LogRecord};
use agencysh_natives::{self as natives, NativeResult, escape_control_characters, escape_within_lines};
use agencysh_os::{LockGuard, lock};
use clap::{ColorChoice, ValueEnum};
use rhai::{Array, Dynamic, ImmutableString};

use super::{ExitCode, interrupt};

/// The exit code that shells report for a process killed by SIGPIPE.
const BROKEN_PIPE: ExitCode = ExitCode(141);

/// Moves the cursor of a terminal home, and erases the screen.
pub(crate) const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";

/// The exit code of the process, once stdout has been lost.
static FAILURE: OnceLock<ExitCode> = OnceLock::new();

/// Set once stderr has been given up, because nobody reads it.
static IS_STDERR_STALLED: AtomicBool = AtomicBool::new(false);

/// Collects the output while [`hold`] runs.
static HELD: Mutex<Option<HeldOutput>> = Mutex::new(None);

/// Output that has not been written yet.
#[derive(Default)]
pub(crate) struct HeldOutput {
    pub(crate) text: String,
    /// The lines for stderr that came after the text had begun, such as the footnotes of a table.
    pub(crate) notes: Vec<String>,
}

/// Runs `work`, and returns its output instead of writing it.
pub(crate) fn hold<T>(work: impl FnOnce() -> T) -> (T, HeldOutput) {
    *lock(&HELD) = Some(HeldOutput::default());
    let result = work();
    (result, lock(&HELD).take().unwrap_or_default())
}

/// Waits for the terminal. The REPL of a paused test keeps it, so that the reports of other tests wait.
pub(crate) fn reserve_terminal() -> LockGuard<'static, ()> {
    static TERMINAL: Mutex<()> = Mutex::new(());
    lock(&TERMINAL)
}

/// Colours of a terminal, as SGR parameters.
pub(crate) mod ansi {
    pub(crate) const PLAIN: u8 = 0;
    pub(crate) const RED: u8 = 31;
    pub(crate) const GREEN: u8 = 32;
    pub(crate) const YELLOW: u8 = 33;
    pub(crate) const CYAN: u8 = 36;

    pub(crate) fn paint(color: u8, text: &str) -> String {
        format!("\x1b[{color}m{text}\x1b[0m")
    }
}

/// Writes to stdout. If that fails, the run is stopped as by a signal, and all further output is dropped.
pub(crate) fn write(text: &str) {
    if let Some(held) = lock(&HELD).as_mut() {
        return held.text.push_str(text);
    }
    write_bytes(text.as_bytes());
}

/// Like [`write`], for binary data. It is never held back.
pub(crate) fn write_bytes(bytes: &[u8]) {
    if failure().is_some() {
        return;
    }

    let Err(error) = status::erased_for_stdout(bytes, || stream::write_all(io::stdout().lock(), bytes)) else {
        return;
    };
    match error.kind() {
        // The run is already ending.
        io::ErrorKind::TimedOut => {
            FAILURE.get_or_init(|| interrupt::pending_exit().unwrap_or(ExitCode::FAILED));
        }
        io::ErrorKind::BrokenPipe => give_up_stdout(BROKEN_PIPE),
        _ => {
            // The disk may be full, for example. Truncated output must not look complete.
            eprintln(&format!("error: the output cannot be written: {error}"));
            give_up_stdout(ExitCode::FAILED);
        }
    }
}

/// Marks stdout as lost and stops the run, so that the process ends with `code`.
fn give_up_stdout(code: ExitCode) {
    FAILURE.get_or_init(|| code);
    interrupt::raise();
}

/// Returns the code with which the process has to end if stdout has been lost.
pub(crate) fn failure() -> Option<ExitCode> {
    FAILURE.get().copied()
}

/// Like [`write`], for untrusted data. On a terminal, control characters are escaped so that they have no effect.
pub(crate) fn write_data(text: &str) {
    if io::stdout().is_terminal() {
        write(&escape_within_lines(text));
    } else {
        write(text);
    }
}

/// Writes one line with untrusted data to stdout. Line breaks are escaped, so the data cannot forge another line.
pub(crate) fn write_line(line: &str) {
    write(&format!("{}\n", escape_control_characters(line)));
}

/// Like [`write_line`], to stderr.
pub(crate) fn note(line: &str) {
    eprintln(&escape_control_characters(line));
}

/// Tells the user that an environment variable has selected the servers.
pub(crate) fn announce(assignment: &str) {
    static ANNOUNCED: std::sync::Mutex<Vec<String>> = std::sync::Mutex::new(Vec::new());

    let mut announced = agencysh_os::lock(&ANNOUNCED);
    if !announced.iter().any(|earlier| earlier == assignment) {
        announced.push(assignment.to_owned());
        eprintln(&format!("note: using {assignment}"));
    }
}

/// Formats indented JSON, and escapes even the control characters that JSON allows in strings.
pub(crate) fn json_text(json: &serde_json::Value) -> String {
    escape_within_lines(&format!("{json:#}"))
}

/// Destination of log lines.
#[derive(Debug, PartialEq)]
pub(crate) enum LogDestination {
    Stdout,
    Stderr,
    File(String),
}

impl LogDestination {
    /// Parses `-`, `+` or `file://PATH`.
    pub(crate) fn parse(text: &str) -> Result<Self, LogDestinationError> {
        match text.trim() {
            "-" | "file://-" => Ok(Self::Stdout),
            "+" | "file://+" => Ok(Self::Stderr),
            text => match text.strip_prefix("file://") {
                None | Some("") => Err(LogDestinationError::Malformed(text.to_owned())),
                Some(path) => Ok(Self::File(path.to_owned())),
            },
        }
    }
}

/// A destination of log lines that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LogDestinationError {
    #[error("'{0}' is not -, + or file://PATH")]
    Malformed(String),
    #[error(transparent)]
    Topic(#[from] LogLevelError),
    #[error("cannot write the log file '{path}': {error}")]
    Unwritable { path: String, error: io::Error },
}

/// Opens a log file to append to it.
pub(crate) fn open_log_file(path: &str) -> Result<File, LogDestinationError> {
    let file = File::options().append(true).create(true).open(path);
    file.map_err(|error| LogDestinationError::Unwritable {
        path: path.to_owned(),
        error,
    })
}

/// An opened destination of log lines.
#[derive(Debug)]
pub(crate) struct LogOutput {
    /// The only topic that is written here.
    topic: Option<String>,
    destination: LogDestination,
    file: Option<File>,
    is_colored: bool,
    /// Set after the first write error, which is the only one reported.
    has_failed: AtomicBool,
}

impl LogOutput {
    /// Opens destinations, each `DEST` or `TOPIC=DEST`. If all have a topic, the other topics go to stderr.
    pub(crate) fn open_all(texts: &[String], color: ColorChoice) -> Result<Vec<Self>, LogDestinationError> {
        let mut outputs: Vec<Self> = Vec::new();
        for text in texts {
            // An option may name stdout, which is also the default under the name arangosh.
            let new = Self::open(text, color)?;
            outputs.retain(|old| old.topic != new.topic || old.destination != new.destination);
            outputs.push(new);
        }
        if outputs.iter().all(|output| output.topic.is_some()) {
            outputs.push(Self::open("+", color)?);
        }
        Ok(outputs)
    }

    /// Opens `DEST` or `TOPIC=DEST`. An `=` after `file://` belongs to the path, in which `$PID` is replaced.
    fn open(text: &str, color: ColorChoice) -> Result<Self, LogDestinationError> {
        let (topic, text) = match text.split_once('=') {
            Some((topic, destination)) if !topic.contains("://") => {
                // This lookup only serves to reject an unknown topic.
                TopicLevels::default().get(topic)?;
                (Some(topic.to_ascii_lowercase()), destination)
            }
            _ => (None, text),
        };

        let destination = LogDestination::parse(&text.replace("$PID", &std::process::id().to_string()))?;
        let (file, is_colored) = match &destination {
            LogDestination::Stdout => (None, is_colored(color, &io::stdout())),
            LogDestination::Stderr => (None, is_colored(color, &io::stderr())),
            LogDestination::File(path) => (Some(open_log_file(path)?), false),
        };
        Ok(Self {
            topic,
            destination,
            file,
            is_colored,
            has_failed: AtomicBool::new(false),
        })
    }

    fn write(&self, line: &str) {
        match (&self.destination, self.file.as_ref()) {
            (LogDestination::Stdout, _) => write(&format!("{line}\n")),
            (LogDestination::File(path), Some(mut file)) => {
                // A full disk does not stop the script.
                if let Err(error) = file.write_all(format!("{line}\n").as_bytes())
                    && !self.has_failed.swap(true, Ordering::Relaxed)
                {
                    eprintln(&format!("warning: cannot write log lines to '{path}': {error}"));
                }
            }
            _ => eprintln(line),
        }
    }
}

/// Writes one log record to the outputs for its topic, or else to those without a topic.
pub(crate) fn log(record: &LogRecord, json: bool, outputs: &[LogOutput]) {
    let line = if json { record.json() } else { record.line() };
    let color = match record.level {
        LogLevel::Fatal | LogLevel::Error => Some(ansi::RED),
        LogLevel::Warning => Some(ansi::YELLOW),
        _ => None,
    };

    // If no output has the record's topic, `topic` is `None`, which selects the outputs without one.
    let mut topics = outputs.iter().filter_map(|output| output.topic.as_ref());
    let topic = topics.find(|topic| **topic == record.topic);
    for output in outputs.iter().filter(|output| output.topic.as_ref() == topic) {
        match color {
            Some(color) if output.is_colored && !json => output.write(&ansi::paint(color, &line)),
            _ => output.write(&line),
        }
    }
}

/// Writes a line to stderr. If text for stdout is being held, the line is held too, so that it does not overtake it.
pub(crate) fn eprintln(line: &str) {
    if let Some(held) = lock(&HELD).as_mut()
        && !held.text.is_empty()
    {
        return held.notes.push(line.to_owned());
    }

    let text = format!("{line}\n");
    status::erased_for(text.as_bytes(), || write_stderr(&text));
}

fn write_stderr(text: &str) {
    if IS_STDERR_STALLED.load(Ordering::SeqCst) {
        return;
    }

    // A closed stderr is not an error.
    let written = stream::write_all(io::stderr().lock(), text.as_bytes());
    if written.is_err_and(|error| error.kind() == io::ErrorKind::TimedOut) {
        IS_STDERR_STALLED.store(true, Ordering::SeqCst);
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum OutputFormat {
    /// Readable text: `eval` prints like `print`, other commands have their own layout
    #[default]
    Text,
    /// Table, if the value has rows
    Table,
    /// JSON
    Json,
    /// YAML
    Yaml,
}

/// Formats a script's value; returns `None` for `()`, except as JSON or YAML.
pub(crate) fn format_value(value: &Dynamic, format: OutputFormat) -> NativeResult<Option<String>> {
    match format {
        OutputFormat::Json => return natives::to_json(value).map(|json| Some(json_text(&json))),
        OutputFormat::Yaml => {
            return natives::to_yaml(value).map(|text| Some(text.trim_end().to_owned()));
        }
        OutputFormat::Table => {
            if let Some(rows) = value.read_lock::<Array>()
                && rows.first().is_some_and(Dynamic::is_map)
            {
                return natives::table(&rows, None).map(Some);
            }
        }
        OutputFormat::Text => {}
    }

    if value.is_unit() {
        return Ok(None);
    }

    let text = value.read_lock::<ImmutableString>().map(|text| text.to_string());
    Ok(Some(text.unwrap_or_else(|| natives::pretty(value))))
}

/// Returns whether the terminal has no control sequences. The line editor has the same list.
pub(crate) fn is_dumb_terminal() -> bool {
    std::env::var_os("TERM").is_some_and(|terminal| ["dumb", "cons25", "emacs"].iter().any(|name| terminal == *name))
}

/// Returns whether somebody types the input, and can see a prompt.
pub(crate) fn is_interactive() -> bool {
    io::stdin().is_terminal() && (io::stdout().is_terminal() || io::stderr().is_terminal())
}

/// Writes a prompt to the terminal, even if stdout is redirected.
pub(crate) fn write_prompt(text: &str) {
    if io::stdout().is_terminal() {
        write(text);
    } else {
        write_stderr(text);
    }
}

/// Returns whether to colour the output to `stream`.
pub(crate) fn is_colored(color: ColorChoice, stream: &impl IsTerminal) -> bool {
    match color {
        ColorChoice::Always => true,
        ColorChoice::Never => false,
        ColorChoice::Auto => {
            let no_color = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
            stream.is_terminal() && !no_color && !is_dumb_terminal()
        }
    }
}

/// Width of text on wide terminals, and in pipes.
const MAX_COLUMNS: usize = 100;

/// Prints `value` in the format that `--format` selects, or prints `lines` if that is readable text.
pub(crate) fn print_data(
    options: &super::GlobalOptions,
    value: serde_json::Value,
    lines: impl FnOnce() -> Vec<String>,
) -> ExitCode {
    if options.format != OutputFormat::Text {
        return options.print(&agencysh_natives::from_json(value));
    }
    for line in lines() {
        write_line(&line);
    }
    ExitCode::OK
}

/// The width at which text is wrapped.
pub(crate) fn columns() -> usize {
    let terminal = terminal_size::terminal_size_of(std::io::stdout());
    terminal.map_or(MAX_COLUMNS, |(width, _)| usize::from(width.0).min(MAX_COLUMNS))
}
