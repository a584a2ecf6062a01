//! Errors of hosts and runs.

use std::borrow::Cow;
use std::path::PathBuf;

use agencysh_client::JwtSecretError;
use agencysh_client::http::EndpointError;
#[cfg(feature = "emulator")]
use agencysh_cluster::LaunchError;
use agencysh_control::Stop;
use agencysh_natives::{NativeError, PermissionError, causes, cluster_error};
use agencysh_os::ForkedError;
use agencysh_runtime::script::{Cause, Frame, Location, ScriptError, ScriptFileError};
use agencysh_testing::DiscoveryError;
use serde_json::Value;

/// Errors of hosts and runs.
///
/// Kind, message, location and stack trace are available without a match, and everything as JSON.
///
/// ```
/// let host = agencysh::Host::builder().build()?;
/// let error = host.run_str("main.rhai", "fn f() {\n  throw \"no\";\n}\nf()").unwrap_err();
/// assert_eq!((error.kind(), error.message().as_str()), ("script.thrown", "no"));
/// assert_eq!((error.file(), error.line()), (Some("main.rhai"), Some(2)));
/// assert_eq!(error.trace()[0].function, "f");
/// assert!(!error.is_deadline());
/// assert_eq!(error.to_json()["trace"][0]["line"], 4);
/// # Ok::<(), agencysh::HostError>(())
/// ```
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum HostError {
    /// The script failed.
    #[error(transparent)]
    Script(Box<ScriptError>),
    /// A call of the library failed outside of any script, for example because of invalid settings or a missing file.
    #[error(transparent)]
    Native(Box<ScriptError>),
    /// The host has no target.
    #[error("this host has no agency: give it a target")]
    NoTarget,
    /// An added module has the same name as one of agencysh's modules.
    #[error("the name '{name}' is taken by a module of agencysh")]
    NameTaken { name: String },
    /// The target has no endpoint.
    #[error("the target has no endpoint")]
    NoEndpoints,
    /// The thread of a test run or of an asynchronous run cannot be started.
    #[error("cannot start a thread for the run")]
    Thread(#[source] std::io::Error),
    /// The stack for scripts cannot be allocated.
    #[error("cannot allocate a stack for the script")]
    Stack(#[source] std::io::Error),
    /// A function or callback has called back into the host that is running it.
    #[error("this host is running the script that made this call: use another host here")]
    Busy,
    /// The host or cluster is used in a forked child.
    #[error(transparent)]
    Forked(
        #[doc(hidden)]
        #[from]
        ForkedError,
    ),
    /// A function was called before any script was run.
    #[error("no script has been run that could define '{function}'")]
    NothingToCall { function: String },
}

impl HostError {
    /// Error kind, such as `agency.no_leader`, `script.unknown_variable` or `host.settings`.
    pub fn kind(&self) -> &str {
        match self {
            Self::Script(error) | Self::Native(error) => &error.kind,
            Self::NoTarget => "agency.no_target",
            Self::NameTaken { .. } => "host.name_taken",
            Self::NoEndpoints => "agency.no_endpoints",
            Self::Thread(_) => "host.thread",
            Self::Stack(_) => "host.stack",
            Self::Busy => "host.busy",
            Self::Forked(_) => ForkedError::KIND,
            Self::NothingToCall { .. } => "host.nothing_to_call",
        }
    }

    /// Error message without location and causes; [`Self::report`] includes both.
    pub fn message(&self) -> String {
        self.as_script_error().message.clone()
    }

    /// The error of the script, if the script failed.
    pub fn script(&self) -> Option<&ScriptError> {
        match self {
            Self::Script(error) => Some(error),
            _ => None,
        }
    }

    /// Location in the script.
    pub fn location(&self) -> Option<&Location> {
        self.script().and_then(|error| error.location.as_ref())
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
        self.script().map_or(&[], |error| &error.trace)
    }

    /// The deadline, interrupt or limit that ended the run.
    pub fn stop(&self) -> Option<&Stop> {
        match self {
            Self::Script(error) | Self::Native(error) => error.stop.as_ref(),
            _ => None,
        }
    }

    /// Returns whether a deadline ended the run, including one that the script has set.
    pub fn is_deadline(&self) -> bool {
        self.as_script_error().stop_name() == Some("deadline")
    }

    /// Returns whether an interrupt ended the run.
    pub fn is_interrupted(&self) -> bool {
        self.stop() == Some(&Stop::Interrupted)
    }

    /// Returns whether the host or a script needed an agency, but there is no target.
    pub fn is_no_target(&self) -> bool {
        self.kind() == Self::NoTarget.kind()
    }

    /// Returns whether the script file does not exist.
    pub fn is_missing_script(&self) -> bool {
        self.kind() == ScriptFileError::MISSING_KIND
    }

    /// The error as JSON, see [`ScriptError::to_json`].
    pub fn to_json(&self) -> Value {
        self.as_script_error().to_json()
    }

    /// The complete error on several lines, see [`ScriptError::report`].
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
        self.as_script_error().report()
    }

    /// The error as a script would report it.
    pub(crate) fn as_script_error(&self) -> Cow<'_, ScriptError> {
        match self {
            Self::Script(error) | Self::Native(error) => Cow::Borrowed(error),
            other => Cow::Owned(describe(other.kind(), other)),
        }
    }
}

/// Keeps the message and the causes of an error, but not its type, which users of the library may be unable to name.
fn describe(kind: &str, source: &(dyn std::error::Error + 'static)) -> ScriptError {
    let mut error = ScriptError::new(kind, source.to_string());
    error.cause = Cause::chain(causes(source).collect::<Vec<_>>());
    error
}

#[cfg(feature = "emulator")]
impl From<LaunchError> for HostError {
    fn from(error: LaunchError) -> Self {
        Self::Native(Box::new(describe(error.kind(), &error)))
    }
}

impl From<ScriptFileError> for HostError {
    fn from(error: ScriptFileError) -> Self {
        Self::Native(Box::new(describe(error.kind(), &error)))
    }
}

impl From<SettingsError> for HostError {
    fn from(error: SettingsError) -> Self {
        Self::Native(Box::new(describe(error.kind(), &error)))
    }
}

impl From<DiscoveryError> for HostError {
    fn from(error: DiscoveryError) -> Self {
        Self::Native(Box::new(describe("test.not_found", &error)))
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

impl From<NativeError> for HostError {
    fn from(error: NativeError) -> Self {
        Self::Native(Box::new(ScriptError::from(error).without_secrets()))
    }
}

impl From<ScriptError> for HostError {
    fn from(error: ScriptError) -> Self {
        Self::Script(Box::new(error.without_secrets()))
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
    /// The JWT secret is invalid.
    #[error("cannot use the JWT secret")]
    JwtSecret(#[from] JwtSecretError),
    /// The cluster options are invalid.
    #[cfg(feature = "emulator")]
    #[error("invalid cluster options in 'launch'")]
    Launch(#[from] LaunchError),
    /// The certificates in `ca_file` cannot be read.
    #[error("cannot use ca_file")]
    Authorities(#[source] agencysh_client::http::HttpError),
    /// The client certificate or its key cannot be read.
    #[error("invalid client certificate")]
    ClientCert(#[source] agencysh_client::http::HttpError),
    /// A permission is invalid.
    #[error("invalid permissions")]
    Permission(#[from] PermissionError),
}

impl SettingsError {
    /// Error kind, such as `host.settings`.
    fn kind(&self) -> &'static str {
        match self {
            Self::Topology { .. } => "cluster.topology",
            #[cfg(feature = "emulator")]
            Self::Launch(error) => error.kind(),
            _ => "host.settings",
        }
    }
}
