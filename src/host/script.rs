//! The description of a run: its code, its arguments and its time limit.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_runtime::script::strip_bom_and_shebang;

/// A script for [`Host::run`](super::Host::run).
///
/// ```
/// use agencysh::{Host, Script};
///
/// let folder = tempfile::tempdir()?;
/// let file = folder.path().join("twice.rhai");
/// std::fs::write(&file, "let n = parse_int(env::args()[0]); if n > 9 { exit(2) } n * 2")?;
///
/// let host = Host::builder().build()?;
/// assert_eq!(host.run(Script::file(&file).arguments(["4"]))?.value.as_int(), Ok(8));
/// assert_eq!(host.run(Script::file(&file).arguments(["10"])).unwrap_err().exit_code(), Some(2));
///
/// let endless = Script::text("endless.rhai", "loop {}").deadline(std::time::Duration::from_millis(10));
/// assert!(host.run(endless).unwrap_err().is_deadline());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
#[must_use]
pub struct Script {
    /// The path of a file, or the name that errors use for a source string.
    pub(crate) name: PathBuf,
    /// The code, unless a file has yet to be read.
    pub(crate) text: Option<String>,
    pub(crate) kind: ScriptKind,
    /// If set, this and `timeout` override the host's settings.
    pub(crate) arguments: Option<Vec<String>>,
    pub(crate) timeout: Option<Duration>,
}

/// The kind of a script, which selects the checks before it starts.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum ScriptKind {
    /// A file gets warnings, and does not start if it is certain to fail.
    File,
    /// A whole program without a file, for example from stdin, is checked like a file.
    Program,
    /// A program in JavaScript without a file. Its value is that of its last statement.
    JavaScript,
    /// The text of [`Script::text`] only gets warnings.
    Text,
    /// Code to evaluate gets no warnings. Like the others, it does not start if an update would destroy its value.
    Snippet,
}

impl Script {
    /// A script file. It does not start if it is certain to fail. A file `*.js` is arangosh's JavaScript, and is
    /// translated in memory, which needs the feature `javascript`.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        Self {
            name: path.into(),
            text: None,
            kind: ScriptKind::File,
            arguments: None,
            timeout: None,
        }
    }

    /// Code that errors call `name`. It is JavaScript if the name ends in `.js`, and Rhai otherwise.
    pub fn text(name: &str, text: &str) -> Self {
        if agencysh_runtime::script::paths::is_javascript(name.as_ref()) {
            return Self::of_kind(ScriptKind::JavaScript, name, text);
        }
        Self::of_kind(ScriptKind::Text, name, text)
    }

    /// Rhai code as for [`Host::eval`](super::Host::eval), which is run without any check or warning.
    pub fn snippet(code: &str) -> Self {
        Self::of_kind(ScriptKind::Snippet, "<eval>", code)
    }

    /// Code that has been read, with the checks of a kind.
    pub(crate) fn of_kind(kind: ScriptKind, name: impl Into<PathBuf>, text: &str) -> Self {
        Self {
            text: Some(strip_bom_and_shebang(text.to_owned())),
            kind,
            ..Self::file(name)
        }
    }

    /// Sets the result of `env::args()`. Unless the list is empty, it replaces the arguments of the host.
    pub fn arguments(mut self, arguments: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let arguments: Vec<String> = arguments.into_iter().map(Into::into).collect();
        self.arguments = if arguments.is_empty() { None } else { Some(arguments) };
        self
    }

    /// Sets the time limit of this run, in place of [that of the host](super::HostBuilder::deadline).
    pub fn deadline(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }
}
