//! Command line and configuration files of arangod as a list of options.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::OsString;
use std::path::PathBuf;

use agencysh_os::suggestion::nearest_within;

use crate::console::args::config_file::{AllowedNames, ConfigFileError, ConfigFiles};
use crate::console::args::origins::OptionOrigins;
use crate::console::args::values::ValueKind;

/// Options that may be empty, which is their default.
const OPTIONAL_VALUES: [&str; 7] = [
    "gid",
    "log.file",
    "log.output",
    "pid-file",
    "ssl.cafile",
    "ssl.keyfile",
    "uid",
];

/// The names of all listed options, with their types.
pub(super) type OptionNames = BTreeMap<String, ValueKind>;

/// Former names that arangod still takes, for options that have an effect in the emulator.
const FORMER_NAMES: &[(&str, &str)] = &[
    ("check-version", "database.check-version"),
    ("server.cafile", "ssl.cafile"),
    ("server.keyfile", "ssl.keyfile"),
    ("upgrade", "database.auto-upgrade"),
];

/// An unlisted option that begins like this is refused, since ignoring it could leave a server unprotected.
const PROTECTIVE_PREFIXES: [&str; 3] = ["server.auth", "server.jwt", "ssl."];

/// An unlisted option that differs from a listed one in at most so many letters is taken for a typo.
const MAX_TYPO_LETTERS: usize = 2;

/// A command line together with its configuration files.
#[derive(Debug, Default)]
pub(super) struct NormalizedArgs {
    /// The arguments for clap, as `--NAME=VALUE`.
    pub(super) args: Vec<OsString>,
    /// The names of the options that are accepted although no list has them. They are not among `args`.
    pub(super) unlisted: BTreeSet<String>,
    pub(super) origins: OptionOrigins,
}

/// Rewrites a command line as `--NAME=VALUE` arguments. Options from configuration files come first, so that the
/// command line overrides them. A positional argument is the database directory.
pub(super) fn normalize_args(args: Vec<OsString>, names: &OptionNames) -> Result<NormalizedArgs, ConfigFileError> {
    let tls_names: Vec<String> = names
        .keys()
        .filter_map(|name| Some(format!("tls.{}", name.strip_prefix("ssl.")?)))
        .collect();
    let mut known: Vec<&str> = names.keys().chain(&tls_names).map(String::as_str).collect();
    known.extend(FORMER_NAMES.iter().map(|(former, _)| former));

    let mut config = ConfigFiles::default();
    let typed = read_command_line(args, names, &mut config);
    let configured = config.read(AllowedNames {
        known: &known,
        is_tolerated: may_be_newer_option,
    })?;

    let mut normalized = NormalizedArgs {
        args: typed.invalid,
        ..NormalizedArgs::default()
    };
    let mut add = |name: String, value: Option<OsString>, origin: String| {
        if !names.contains_key(&name) && may_be_newer_option(&name, &known) {
            normalized.unlisted.insert(name);
        } else {
            normalized.args.extend(argument(&name, value, names));
            normalized.origins.add(format!("--{name}"), origin);
        }
    };
    for option in configured {
        let name = canonical_name(&option.name);
        if typed.options.iter().all(|other| other.name != name) {
            add(name, Some(option.value.into()), option.origin);
        }
    }
    for TypedOption { name, value, origin } in typed.options {
        // The expansion would corrupt a value that is not UTF-8.
        let value = value.map(|value| match value.into_string() {
            Ok(text) => OsString::from(config.expand(&text)),
            Err(bytes) => bytes,
        });
        add(name, value, origin);
    }
    Ok(normalized)
}

/// An option of the command line.
struct TypedOption {
    /// The canonical name, without dashes.
    name: String,
    value: Option<OsString>,
    /// The name as it was typed.
    origin: String,
}

/// The command line, apart from the options that concern configuration files.
#[derive(Default)]
struct TypedArgs {
    options: Vec<TypedOption>,
    /// The words with a single dash, which are left for clap to report.
    invalid: Vec<OsString>,
}

/// Joins each option with its value. `--configuration` and `--define` go to `config`.
fn read_command_line(args: Vec<OsString>, names: &OptionNames, config: &mut ConfigFiles) -> TypedArgs {
    let mut rest = VecDeque::from(args);
    let mut typed = TypedArgs::default();

    while let Some(arg) = rest.pop_front() {
        let text = arg.to_string_lossy().into_owned();
        let Some(option) = long_option(&text) else {
            if text.starts_with('-') {
                typed.invalid.push(arg);
            } else {
                typed.options.push(TypedOption {
                    name: "database.directory".to_owned(),
                    value: Some(arg),
                    origin: "--database.directory".to_owned(),
                });
            }
            continue;
        };

        let written = option.split('=').next().unwrap_or_default();
        let name = canonical_name(written);
        // Without `=`, a flag takes the next argument only if that is a boolean, and any other known option always
        // takes it. An unlisted option of a section takes it unless it is an option.
        let value = match (option.split_once('='), names.get(&name)) {
            (Some((_, value)), _) => Some(OsString::from(value)),
            (None, Some(ValueKind::Boolean)) => {
                let next = rest.pop_front_if(|next| is_boolean(next));
                Some(next.unwrap_or_else(|| "true".into()))
            }
            (None, Some(_)) => rest.pop_front(),
            (None, None) if name.contains('.') => {
                rest.pop_front_if(|next| long_option(&next.to_string_lossy()).is_none())
            }
            (None, None) => None,
        };

        match (name.as_str(), &value) {
            ("configuration" | "config", Some(file)) => {
                let expanded = file.to_str().map(|text| PathBuf::from(config.expand(text)));
                config.add(expanded.unwrap_or_else(|| PathBuf::from(file)));
            }
            ("define", Some(definition)) => config.define(&definition.to_string_lossy()),
            _ => {
                let origin = format!("--{written}");
                typed.options.push(TypedOption { name, value, origin });
            }
        }
    }
    typed
}

/// Returns `NAME` or `NAME=VALUE` if a word is an option.
fn long_option(word: &str) -> Option<&str> {
    match word {
        "-c" => Some("configuration"),
        "-h" => Some("help"),
        _ => word.strip_prefix("--"),
    }
}

/// Returns an option as clap gets it; `None` if it asks for its default, as `--uid=` does.
fn argument(name: &str, value: Option<OsString>, names: &OptionNames) -> Option<OsString> {
    let Some(value) = value else {
        let name = if name.starts_with("help") { "help" } else { name };
        return Some(format!("--{name}").into());
    };
    if value.is_empty() && OPTIONAL_VALUES.contains(&name) {
        return None;
    }

    let mut option = OsString::from(format!("--{name}="));
    match (names.get(name), value.to_str()) {
        (Some(kind), Some(text)) => option.push(kind.normalize(text)),
        _ => option.push(&value),
    }
    Some(option)
}

/// Returns whether a name that is not `known` may be that of an option in a later arangod, and is safe to ignore.
fn may_be_newer_option(name: &str, known: &[&str]) -> bool {
    let name = canonical_name(&name.to_ascii_lowercase());
    let is_word = |word: &str| {
        let mut letters = word.chars();
        !word.is_empty() && letters.all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_'))
    };
    if !name.contains('.') || !name.split('.').all(is_word) {
        return false;
    }

    let protects = PROTECTIVE_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    !protects && nearest_within(MAX_TYPO_LETTERS, &name, known).is_none()
}

/// Returns the name that an option has in 3.12. ArangoDB 4 has renamed `ssl.*` to `tls.*`, and accepts both.
fn canonical_name(name: &str) -> String {
    if let Some((_, current)) = FORMER_NAMES.iter().find(|(former, _)| *former == name) {
        return (*current).to_owned();
    }
    name.strip_prefix("tls.")
        .map_or_else(|| name.to_owned(), |rest| format!("ssl.{rest}"))
}

fn is_boolean(text: &OsString) -> bool {
    let text = text.to_string_lossy().to_ascii_lowercase();
    ["true", "false", "yes", "no", "on", "off", "y", "n", "1", "0"].contains(&&*text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names() -> OptionNames {
        let names = [
            ("configuration", ValueKind::Text),
            ("define", ValueKind::Text),
            ("database.directory", ValueKind::Text),
            ("server.authentication", ValueKind::Boolean),
            ("server.endpoint", ValueKind::Text),
            ("log.file", ValueKind::Text),
            ("log.level", ValueKind::Text),
            ("ssl.keyfile", ValueKind::Text),
        ];
        names.map(|(name, kind)| (name.to_owned(), kind)).into()
    }

    fn rewritten(line: &str) -> Result<String, ConfigFileError> {
        let args = normalize_args(line.split_whitespace().map(OsString::from).collect(), &names())?.args;
        Ok(args
            .iter()
            .map(|arg| arg.to_string_lossy())
            .collect::<Vec<_>>()
            .join(" "))
    }

    #[test]
    fn flags_take_only_booleans_and_the_remaining_argument_is_the_directory() {
        for (line, expected) in [
            (
                "--server.authentication data",
                "--server.authentication=true --database.directory=data",
            ),
            (
                "--server.authentication off data",
                "--server.authentication=off --database.directory=data",
            ),
            ("--server.endpoint a -c none", "--server.endpoint=a"),
            ("--log.file= --database.directory=", "--database.directory="),
            ("--tls.keyfile k --tls.keyfile=", "--ssl.keyfile=k"),
            ("--server.keyfile k", "--ssl.keyfile=k"),
            ("--nope x", "--nope --database.directory=x"),
            ("-x --help-all", "-x --help"),
            ("--log.file @F@@@ --define F=x", "--log.file=x@"),
            ("--new.size -1 --new.flag -c none data", "--database.directory=data"),
        ] {
            assert_eq!(rewritten(line).unwrap(), expected, "{line}");
        }
    }

    #[test]
    fn configuration_files_have_sections_comments_and_includes() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = folder.path().join(name);
            std::fs::write(&path, text).unwrap();
            path.display().to_string()
        };
        file("local.conf", "log.level = debug\n");
        let main = "; old\n# new\n\n\
                    [server]\nendpoint = tcp://@HOST@:1\nendpoint=b\nauthentication = false\n\
                    [log]\n@include local\n";
        let main = file("main.conf", main);

        let from_file =
            "--server.endpoint=tcp://h:1 --server.endpoint=b --server.authentication=false --log.level=debug";
        assert_eq!(rewritten(&format!("-c {main} --define HOST=h")).unwrap(), from_file);

        let replaced = "--server.authentication=false --log.level=debug --server.endpoint=c";
        assert_eq!(
            rewritten(&format!("--configuration={main} --server.endpoint c")).unwrap(),
            replaced
        );

        for (text, part) in [
            ("[server]\nendpoints = x\n", "'server.endpoint'"),
            ("endpoint\n", "bad.conf:1: expected"),
            ("@include bad\n", "include each other"),
            ("@include none\n", "none.conf"),
        ] {
            let error = rewritten(&format!("-c {}", file("bad.conf", text)))
                .unwrap_err()
                .to_string();
            assert!(error.contains(part), "{error}");
        }
    }
}
