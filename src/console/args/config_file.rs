//! Configuration files of arangod and arangosh, and the placeholders `@NAME@` in their options.
//!
//! A section is the prefix of the names in it that have no dot, so this file sets `server.endpoint`:
//!
//! ```text
//! @include common.conf
//! [server]
//! endpoint = tcp://@HOST@:8529
//! ```

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use agencysh_os::settings_file;
use agencysh_os::text::decode_document;
use agencysh_runtime::did_you_mean;

use super::tokens::ArgToken;
use super::values::built_in_placeholder;

pub(crate) const CONFIG_OPTIONS: [&str; 3] = ["-c", "--config", "--configuration"];
pub(crate) const DEFINE: &str = "--define";

/// Maps an option in a configuration file to the other agencysh options that override it.
const OVERRIDES: &[(&str, &[&str])] = &[
    ("server.username", &["--jwt-secret-file", "--jwt-token"]),
    (
        "server.password",
        &["--jwt-secret-file", "--jwt-token", "--password-file"],
    ),
    ("server.jwt-secret-keyfile", &["--jwt-token", "--username"]),
    ("server.jwt-token", &["--jwt-secret-file", "--username"]),
];

/// Nesting limit of `@include`.
const MAX_INCLUDES: usize = 10;

/// The options `--configuration` and `--define` of a command line.
#[derive(Debug, Default)]
pub(crate) struct ConfigFiles {
    files: Vec<PathBuf>,
    /// Whether a file has been added, or `none`.
    pub(crate) is_chosen: bool,
    /// Whether each `FILE` is followed by `FILE.local`, if that exists. An option there replaces the earlier values.
    pub(crate) reads_local: bool,
    definitions: BTreeMap<String, String>,
    /// `enterprise` or `community`. It is only determined if a section asks for it.
    edition: OnceCell<&'static str>,
}

/// An option in a configuration file.
#[derive(Debug)]
pub(crate) struct ConfiguredOption {
    /// The name with its section, and without dashes.
    pub(crate) name: String,
    /// The value with its placeholders replaced.
    pub(crate) value: String,
    /// How a message names the option: `server.endpoint (arangosh.conf:3)`.
    pub(crate) origin: String,
}

/// The names that a configuration file may use.
#[derive(Clone, Copy)]
pub(crate) struct AllowedNames<'a> {
    pub(crate) known: &'a [&'a str],
    /// Returns whether a name is accepted although it is not among the known ones, which are the second argument.
    pub(crate) is_tolerated: fn(&str, &[&str]) -> bool,
}

/// A configuration file that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigFileError {
    #[error("cannot read the configuration file '{}': {error}", .file.display())]
    Unreadable { file: PathBuf, error: io::Error },
    #[error("configuration files include each other too deeply: '{}'", .file.display())]
    TooManyIncludes { file: PathBuf },
    // The line is not quoted, because it may be meant to give a password.
    #[error("{}:{line}: expected [section], NAME = VALUE, @include FILE or a comment", .file.display())]
    MalformedLine { file: PathBuf, line: usize },
    #[error("{}:{line}: there is no option '{name}'{hint}", .file.display())]
    UnknownOption {
        file: PathBuf,
        line: usize,
        name: String,
        /// Empty, or a comma and a suggestion.
        hint: String,
    },
}

impl ConfigFiles {
    /// Adds a file, unless it is called `none`.
    pub(crate) fn add(&mut self, file: PathBuf) {
        self.is_chosen = true;
        if file != Path::new("none") {
            self.files.push(file);
        }
    }

    /// Adds `KEY=VALUE`, which replaces `@KEY@`.
    pub(crate) fn define(&mut self, definition: &str) {
        let (key, value) = definition.split_once('=').unwrap_or((definition, ""));
        self.definitions.insert(key.to_owned(), value.to_owned());
    }

    /// Returns the options in all files. A name that is not allowed is an error.
    pub(crate) fn read(&self, names: AllowedNames<'_>) -> Result<Vec<ConfiguredOption>, ConfigFileError> {
        let mut options = Vec::new();
        for file in &self.files {
            self.read_file(file, names, 0, &mut options)?;

            let local = file.with_added_extension("local");
            if self.reads_local && local.is_file() {
                let mut own = Vec::new();
                self.read_file(&local, names, 0, &mut own)?;
                options.retain(|earlier| own.iter().all(|option| option.name != earlier.name));
                options.append(&mut own);
            }
        }
        Ok(options)
    }

    /// Appends the options from a file and from the files that it includes. `depth` is the number of `@include` lines
    /// that have led to this file.
    fn read_file(
        &self,
        path: &Path,
        names: AllowedNames<'_>,
        depth: usize,
        options: &mut Vec<ConfiguredOption>,
    ) -> Result<(), ConfigFileError> {
        if depth > MAX_INCLUDES {
            return Err(ConfigFileError::TooManyIncludes { file: path.to_owned() });
        }
        let text = settings_file::read(path).and_then(|bytes| decode_document(bytes).map_err(io::Error::from));
        let text = text.map_err(|error| ConfigFileError::Unreadable {
            file: path.to_owned(),
            error,
        })?;

        // The section is empty until the first heading.
        let mut section = "";
        let mut is_other_edition = false;
        for (number, line) in (1..).zip(text.lines()) {
            let line = line.trim();
            if line.is_empty() || line.starts_with(['#', ';']) {
                continue;
            }
            if let Some(name) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
                // A section such as `[audit:enterprise]` applies to one edition.
                let edition;
                (section, edition) = name.trim().split_once(':').unwrap_or((name.trim(), ""));
                is_other_edition = !edition.is_empty() && edition != *self.edition.get_or_init(edition_beside_us);
                continue;
            }
            if let Some(file) = line.strip_prefix("@include") {
                let file = included_file(self.expand(file.trim()).into(), path);
                self.read_file(&file, names, depth + 1, options)?;
                continue;
            }

            if is_other_edition {
                continue;
            }

            let Some((name, value)) = line.split_once('=') else {
                return Err(ConfigFileError::MalformedLine {
                    file: path.to_owned(),
                    line: number,
                });
            };
            let name = match name.trim() {
                name if section.is_empty() || name.contains('.') => name.to_owned(),
                name => format!("{section}.{name}"),
            };
            if !names.known.contains(&name.as_str()) && !(names.is_tolerated)(&name, names.known) {
                let hint = did_you_mean(&name, names.known).map(|hint| format!(", {hint}"));
                return Err(ConfigFileError::UnknownOption {
                    file: path.to_owned(),
                    line: number,
                    name,
                    hint: hint.unwrap_or_default(),
                });
            }
            options.push(ConfiguredOption {
                origin: format!("{name} ({}:{number})", path.display()),
                value: self.expand(value.trim()),
                name,
            });
        }
        Ok(())
    }

    /// Replaces `@NAME@` by a definition, a variable or a built-in value, and `@@` by `@`. Unknown names stay.
    pub(crate) fn expand(&self, mut text: &str) -> String {
        let mut expanded = String::new();
        while let Some((before, after)) = text.split_once('@') {
            let known = after
                .split_once('@')
                .and_then(|(name, rest)| Some((self.value_of(name)?, rest)));
            // An `@` that opens no known placeholder is plain text, and the next one may still open one.
            let (value, rest) = known.unwrap_or_else(|| ("@".to_owned(), after));
            expanded.extend([before, &value]);
            text = rest;
        }
        expanded + text
    }

    /// The replacement for `@NAME@`; the name is empty in `@@`.
    fn value_of(&self, name: &str) -> Option<String> {
        if name.is_empty() {
            return Some("@".to_owned());
        }
        let given = self.definitions.get(name).cloned().or_else(|| std::env::var(name).ok());
        match given {
            Some(value) if !value.is_empty() => Some(value),
            empty => built_in_placeholder(name).or(empty),
        }
    }
}

/// The edition of the `arangod` in the directory of this program, which stands in for the shell of the same build.
fn edition_beside_us() -> &'static str {
    let server = std::env::current_exe().unwrap_or_default().with_file_name("arangod");
    if agencysh_cluster::processes::is_enterprise(&server) {
        "enterprise"
    } else {
        "community"
    }
}

/// Path of the file in an `@include`: in the working directory if it is there, else beside the including file.
fn included_file(mut file: PathBuf, including: &Path) -> PathBuf {
    if file.extension().is_none() {
        file.set_extension("conf");
    }
    if file.is_file() {
        return file;
    }
    including.parent().unwrap_or(Path::new("")).join(file)
}

/// Returns whether `args` contain an agencysh option, under any of its names.
pub(crate) fn is_given(name: &str, args: &[ArgToken], command: &clap::Command) -> bool {
    let option = ArgToken::new(name).declared_in(command);
    option.is_some_and(|option| args.iter().any(|token| token.names(option)))
}

/// Returns whether `args` contain one of the [`OVERRIDES`] for an option of a configuration file.
pub(crate) fn is_overridden(name: &str, args: &[ArgToken], command: &clap::Command) -> bool {
    OVERRIDES
        .iter()
        .filter(|(option, _)| *option == name)
        .any(|(_, ours)| ours.iter().any(|option| is_given(option, args, command)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_sections_of_the_community_edition_apply() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "[a:enterprise]\nx = 1\nunknown = 1\n[a:community]\nx = 2\n").unwrap();
        let mut config = ConfigFiles::default();
        config.add(file.path().to_owned());

        let names = AllowedNames {
            known: &["a.x"],
            is_tolerated: |_, _| false,
        };
        let values: Vec<_> = config
            .read(names)
            .unwrap()
            .into_iter()
            .map(|option| option.value)
            .collect();
        assert_eq!(values, ["2"]);
    }

    #[test]
    fn known_names_and_doubled_at_signs_are_replaced() {
        let mut config = ConfigFiles::default();
        config.define("HOST=a@@b");
        for (text, expected) in [
            ("tcp://@HOST@:1", "tcp://a@@b:1"),
            ("p@@ss@@HOST@@", "p@ss@HOST@"),
            ("me@no such name@HOST@", "me@no such namea@@b"),
            ("last@", "last@"),
        ] {
            assert_eq!(config.expand(text), expected, "{text}");
        }
    }
}
