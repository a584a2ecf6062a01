//! Callbacks for output and log records.

use std::ffi::{c_char, c_void};
use std::time::UNIX_EPOCH;

use agencysh_rs::{LogLevel as ScriptLogLevel, LogRecord};

use crate::callback::UserPointer;
use crate::text::to_c;

/// Receives a string: `length` bytes of UTF-8 followed by a NUL byte, valid during the call. It may contain NUL bytes.
pub type TextFunction = Option<unsafe extern "C" fn(text: *const c_char, length: usize, user: *mut c_void)>;

/// Receives a log record of a script, valid during the call.
pub type LogFunction = Option<unsafe extern "C" fn(record: *const Record, user: *mut c_void)>;

/// Severity of a log record.
#[repr(C)]
#[derive(Debug, Clone, Copy)]
pub enum LogLevel {
    /// Unrecoverable error.
    Fatal = 0,
    /// Error.
    Error = 1,
    /// Warning.
    Warning = 2,
    /// Information.
    Info = 3,
    /// Debugging information.
    Debug = 4,
    /// Every step.
    Trace = 5,
}

/// A log record of a script. Later versions may append members.
#[repr(C)]
#[derive(Debug)]
pub struct Record {
    /// Unix timestamp in seconds.
    pub time: f64,
    /// Severity.
    pub level: LogLevel,
    /// Log topic, such as "agency".
    pub topic: *const c_char,
    /// The message, a string as for agencysh_text_function.
    pub message: *const c_char,
    /// Length of the message in bytes.
    pub message_length: usize,
}

/// A function that is not NULL, with its `user` pointer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sink<F> {
    function: F,
    user: UserPointer,
}

pub(crate) type TextSink = Sink<unsafe extern "C" fn(*const c_char, usize, *mut c_void)>;
pub(crate) type RecordSink = Sink<unsafe extern "C" fn(*const Record, *mut c_void)>;

impl<F> Sink<F> {
    pub(crate) fn new(function: F, user: *mut c_void) -> Self {
        let user = UserPointer(user);
        Self { function, user }
    }
}

impl TextSink {
    pub(crate) fn write(&self, text: &str) {
        let bytes = nul_terminated(text);
        // SAFETY: the program registered the function for these arguments, and the string is valid during the call
        unsafe { (self.function)(bytes.as_ptr().cast(), text.len(), self.user.pointer()) }
    }
}

impl RecordSink {
    pub(crate) fn write(&self, record: &LogRecord) {
        let topic = to_c(&record.topic);
        let message = nul_terminated(&record.message);
        let time = record.time.duration_since(UNIX_EPOCH).unwrap_or_default();
        let record = Record {
            time: time.as_secs_f64(),
            level: record.level.into(),
            topic: topic.as_ptr(),
            message: message.as_ptr().cast(),
            message_length: record.message.len(),
        };

        // SAFETY: the program registered the function for these arguments, and the record is valid during the call
        unsafe { (self.function)(&raw const record, self.user.pointer()) }
    }
}

/// A string with a NUL byte appended; unlike `CString` it may contain others.
fn nul_terminated(text: &str) -> String {
    [text, "\0"].concat()
}

impl From<ScriptLogLevel> for LogLevel {
    fn from(level: ScriptLogLevel) -> Self {
        match level {
            ScriptLogLevel::Fatal => Self::Fatal,
            ScriptLogLevel::Error => Self::Error,
            ScriptLogLevel::Warning => Self::Warning,
            ScriptLogLevel::Default | ScriptLogLevel::Info => Self::Info,
            ScriptLogLevel::Debug => Self::Debug,
            ScriptLogLevel::Trace => Self::Trace,
        }
    }
}
