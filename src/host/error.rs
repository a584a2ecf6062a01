//! Errors of hosts and runs.

use std::any::Any;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use agencysh_client::http::EndpointError;
use agencysh_client::{ClientError, ConnectionSettingsError};
use agencysh_cluster::LaunchError;
use agencysh_control::Stop;
use agencysh_natives::{NativeError, PermissionError, causes, cluster_error};
use agencysh_os::ForkedError;
use agencysh_runtime::script::{Cause, Frame, Location, ScriptError, ScriptFileError};
use serde_json::{Map, Value};

use crate::host::kinds;

/// The error of a script or of any call of this library, or a warning of a check.
///
/// Its [kind](Self::kind) is stable, and is the one that scripts see. Passwords, tokens and keys are masked.
///
/// ```
/// let host = agencysh::Host::builder().build()?;
/// let error = host.run(agencysh::Script::text("main.rhai", "fn f() {\n  throw \"no\";\n}\nf()")).unwrap_err();
/// assert_eq!((error.kind(), error.message()), ("script.thrown", "no"));
/// assert_eq!((error.file(), error.line()), (Some("main.rhai"), Some(2)));
/// assert_eq!(error.trace()[0].function, "f");
/// assert!(!error.is_deadline());
/// assert_eq!(error.to_json()["trace"][0]["line"], 4);
/// # Ok::<(), agencysh::HostError>(())
/// ```
#[derive(Clone)]
pub struct HostError {
    pub(crate) error: Box<ScriptError>,
    /// Whether a script has failed, rather than a call of the library outside of any script.
    is_from_script: bool,
    pub(crate) ending: Option<RunEnding>,
}

/// How a run has failed without a thrown error. This is kept apart from the kind, which a script can choose freely.
#[derive(Debug, Clone)]
pub(crate) enum RunEnding {
    /// The script has called `exit` with this code, which is not 0.
    Exit(i64),
    /// One of the script's suites failed, but the script continued and returned this value.
    FailedSuite(rhai::Dynamic),
    /// A test run has failed, with these results, whose type only the test runner knows.
    FailedTests(Arc<dyn Any + Send + Sync>),
}

impl HostError {
    /// Creates an error, for example for an added function to fail with. A kind has the form `area.reason`.
    pub fn new(kind: impl Into<String>, message: impl Into<String>) -> Self {
        Self::outside_scripts(ScriptError::new(kind, message).without_secrets())
    }

    /// Adds a member to the `context` of the error.
    #[must_use]
    pub fn with_context(mut self, key: &str, value: impl Into<Value>) -> Self {
        *self.error = self.error.with_context(key, value).without_secrets();
        self
    }

    /// Error kind, such as `agency.no_leader`, `script.unknown_variable` or `host.settings`.
    pub fn kind(&self) -> &str {
        &self.error.kind
    }

    /// Error message without location and causes; [`Self::report`] includes both.
    pub fn message(&self) -> &str {
        &self.error.message
    }

    /// ArangoDB's number for the error.
    pub fn error_num(&self) -> Option<i64> {
        self.error.error_num
    }

    /// Details such as `path` or `endpoint`, or the map that the script has thrown.
    pub fn context(&self) -> &Map<String, Value> {
        &self.error.context
    }

    /// A suggested fix.
    pub fn hint(&self) -> Option<&str> {
        self.error.hint.as_deref()
    }

    /// The innermost location in the user's scripts.
    pub fn location(&self) -> Option<&Location> {
        self.error.location.as_ref()
    }

    /// The script file, or a name such as `<eval>`.
    pub fn file(&self) -> Option<&str> {
        self.location().map(|location| location.source.as_str())
    }

    /// The line, counted from 1.
    pub fn line(&self) -> Option<usize> {
        self.location().map(|location| location.line)
    }

    /// Stack trace of the script, the outermost call first.
    pub fn trace(&self) -> &[Frame] {
        &self.error.trace
    }

    /// The deadline, interrupt or limit that ended the run.
    pub fn stop(&self) -> Option<&Stop> {
        self.error.stop.as_ref()
    }

    /// Returns whether a deadline ended the run, including one that the script has set.
    pub fn is_deadline(&self) -> bool {
        self.error.stop_name() == Some("deadline")
    }

    /// Returns whether an interrupt ended the run.
    pub fn is_interrupted(&self) -> bool {
        self.stop() == Some(&Stop::Interrupted)
    }

    /// The code that the script has passed to `exit`, for the kind `script.exit`. It is never 0, which is a success.
    pub fn exit_code(&self) -> Option<i64> {
        match self.ending {
            Some(RunEnding::Exit(code)) => Some(code),
            _ => None,
        }
    }

    /// Returns whether this is a warning of a check, so that the script can be run.
    pub fn is_warning(&self) -> bool {
        self.error.is_warning()
    }

    /// The error as a JSON object.
    ///
    /// `kind`, `name`, `message`, `error_num`, `code` and `context` are as in scripts. `causes` is an array of strings.
    /// `file`, `line`, `column` and `source_line` are the location. `trace` has the outermost call first, and each call
    /// has `function`, `file`, `line` and `column`. `hint` is a suggested fix, and `stop` is `deadline`, `interrupted`
    /// or `limit`. Absent members are null.
    pub fn to_json(&self) -> Value {
        self.error.to_json()
    }

    /// The complete error on several lines, with its causes, its line of code and its stack trace.
    ///
    /// ```
    /// let host = agencysh::Host::builder().build()?;
    /// let error = host.eval("let a = 1;\nb + 1").unwrap_err();
    /// assert!(error.report().starts_with(
    ///     "script.unknown_variable: unknown variable 'b'\n  --> <eval>:2:1\n  | b + 1\n  | ^"
    /// ), "{}", error.report());
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn report(&self) -> String {
        self.error.report()
    }

    pub(crate) fn with_ending(mut self, ending: RunEnding) -> Self {
        self.ending = Some(ending);
        self
    }

    pub(super) fn exit(code: i64) -> Self {
        let error = ScriptError::new(kinds::SCRIPT_EXIT, format!("the script ended with exit({code})"));
        Self::from(error.with_context("exit_code", code)).with_ending(RunEnding::Exit(code))
    }

    /// Returns whether the script has reported the failure itself, so that no further message is needed.
    pub(crate) fn is_reported_by_script(&self) -> bool {
        matches!(self.ending, Some(RunEnding::Exit(_) | RunEnding::FailedSuite(_)))
    }

    /// The value of a script that has reached its end, but has failed because one of its suites has.
    pub(crate) fn value_after_failed_suite(&self) -> Option<&rhai::Dynamic> {
        match &self.ending {
            Some(RunEnding::FailedSuite(value)) => Some(value),
            _ => None,
        }
    }

    pub(crate) fn into_script_error(self) -> ScriptError {
        *self.error
    }

    /// Returns whether the host or a script needed an agency, but there is no target.
    pub(crate) fn is_no_target(&self) -> bool {
        self.kind() == kinds::AGENCY_NO_TARGET
    }

    /// Returns whether the script file does not exist.
    pub(crate) fn is_missing_script(&self) -> bool {
        self.kind() == kinds::SCRIPT_MISSING
    }

    pub(super) fn no_target() -> Self {
        Self::new(kinds::AGENCY_NO_TARGET, "this host has no agency: give it a target")
    }

    pub(crate) fn busy() -> Self {
        let message = "this host is running the script that made this call: use another host here";
        Self::new(kinds::HOST_BUSY, message)
    }

    pub(crate) fn no_thread(source: std::io::Error) -> Self {
        Self::new(kinds::HOST_THREAD, "cannot start a thread for the run").caused_by(&source)
    }

    pub(super) fn caused_by(mut self, source: &std::io::Error) -> Self {
        self.error.cause = Cause::chain([source.to_string()]);
        self
    }

    fn outside_scripts(error: ScriptError) -> Self {
        Self {
            error: Box::new(error),
            is_from_script: false,
            ending: None,
        }
    }

    /// Keeps the message and the causes of an error, but not its type, which users of the library cannot name.
    pub(crate) fn describing(kind: &str, source: &(dyn std::error::Error + 'static)) -> Self {
        let mut error = ScriptError::new(kind, source.to_string());
        error.cause = Cause::chain(causes(source).collect::<Vec<_>>());
        Self::outside_scripts(error)
    }
}

/// Returns the details of an error if a script has failed, and `None` if a call of the library has.
pub fn script_error(error: &HostError) -> Option<&ScriptError> {
    if error.is_from_script { Some(&error.error) } else { None }
}

/// Shows the [report](HostError::report), since this is what `unwrap`, and `?` in `main`, print.
impl fmt::Debug for HostError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.report())
    }
}

impl fmt::Display for HostError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error.fmt(formatter)
    }
}

impl std::error::Error for HostError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.error.source()
    }
}

impl From<LaunchError> for HostError {
    fn from(error: LaunchError) -> Self {
        Self::describing(error.kind(), &error)
    }
}

impl From<ScriptFileError> for HostError {
    fn from(error: ScriptFileError) -> Self {
        Self::describing(error.kind(), &error)
    }
}

impl From<SettingsError> for HostError {
    fn from(error: SettingsError) -> Self {
        Self::describing(error.kind(), &error)
    }
}

impl From<ForkedError> for HostError {
    fn from(error: ForkedError) -> Self {
        Self::describing(kinds::HOST_FORKED, &error)
    }
}

impl From<agencysh_cluster::ClusterError> for HostError {
    fn from(error: agencysh_cluster::ClusterError) -> Self {
        match error {
            agencysh_cluster::ClusterError::Forked(error) => error.into(),
            error => cluster_error(error).into(),
        }
    }
}

impl From<ClientError> for HostError {
    fn from(error: ClientError) -> Self {
        NativeError::from(error).into()
    }
}

impl From<Stop> for HostError {
    fn from(stop: Stop) -> Self {
        NativeError::from(stop).into()
    }
}

impl From<NativeError> for HostError {
    fn from(error: NativeError) -> Self {
        Self::outside_scripts(ScriptError::from(error).without_secrets())
    }
}

impl From<ScriptError> for HostError {
    fn from(error: ScriptError) -> Self {
        Self {
            error: Box::new(error.without_secrets()),
            is_from_script: true,
            ending: None,
        }
    }
}

/// Errors in [`HostSettings`](super::HostSettings).
#[derive(Debug, thiserror::Error)]
pub(crate) enum SettingsError {
    /// A setting is unknown or has the wrong type; names of nested settings contain dots.
    #[error("invalid setting '{setting}'")]
    Malformed { setting: String, source: serde_json::Error },
    /// A setting has an invalid value or no effect, or two of them cannot be used together.
    #[error("{0}")]
    Invalid(String),
    /// An endpoint is invalid.
    #[error("{setting} contains an invalid endpoint")]
    Endpoint {
        setting: &'static str,
        source: EndpointError,
    },
    /// The topology file cannot be read, is malformed, or lists no agents.
    #[error("cannot use the topology file '{}'", .path.display())]
    Topology {
        path: PathBuf,
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// A setting for the connection to running servers cannot be used.
    #[error(transparent)]
    Connection(#[from] ConnectionSettingsError),
    /// The cluster options are invalid.
    #[error("invalid cluster options in 'launch'")]
    Launch(#[from] LaunchError),
    /// A permission is invalid.
    #[error("invalid permissions")]
    Permission(#[from] PermissionError),
}

impl SettingsError {
    /// Error kind, such as `host.settings`.
    fn kind(&self) -> &'static str {
        match self {
            Self::Topology { .. } => kinds::CLUSTER_TOPOLOGY,
            Self::Launch(error) => error.kind(),
            _ => kinds::HOST_SETTINGS,
        }
    }
}
