//! Command line and configuration files of arangod as a list of options.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::{OsStr, OsString};

use crate::cli::args::config_file::{ConfigFileError, ConfigFiles};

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

/// The names of all options; true for those whose value may be omitted.
pub(super) type OptionNames = BTreeMap<String, bool>;

/// Former names that arangod still takes, for options that have an effect in the emulator.
const FORMER_NAMES: &[(&str, &str)] = &[
    ("check-version", "database.check-version"),
    ("server.cafile", "ssl.cafile"),
    ("server.keyfile", "ssl.keyfile"),
    ("upgrade", "database.auto-upgrade"),
];

/// Rewrites a command line as `--NAME=VALUE` arguments. Options from configuration files come first, so that the
/// command line overrides them. A positional argument is the database directory.
pub(super) fn normalize_args(args: Vec<OsString>, names: &OptionNames) -> Result<Vec<OsString>, ConfigFileError> {
    let mut rest = VecDeque::from(args);
    let mut result = Vec::new();
    let mut given = BTreeSet::new();
    let mut config = ConfigFiles::default();

    while let Some(arg) = rest.pop_front() {
        let text = arg.to_string_lossy();
        let option = match &*text {
            "-c" => "configuration",
            "-h" => "help",
            _ => match text.strip_prefix("--") {
                Some(option) => option,
                // An invalid argument is reported by clap.
                None if text.starts_with('-') => {
                    result.push(arg);
                    continue;
                }
                None => {
                    given.insert("database.directory".to_owned());
                    result.push(with_value("database.directory", &arg));
                    continue;
                }
            },
        };

        let name = canonical_name(option.split('=').next().unwrap_or_default());
        // Without `=`, a flag takes the next argument only if that is a boolean, and any other known option always
        // takes it. An unknown option takes none, and is left for clap to report.
        let value = match (option.split_once('='), names.get(&name)) {
            (Some((_, value)), _) => Some(OsString::from(value)),
            (None, None) => None,
            (None, Some(true)) => {
                let next = rest.pop_front_if(|next| is_boolean(next));
                Some(next.unwrap_or_else(|| "true".into()))
            }
            (None, Some(false)) => rest.pop_front(),
        };

        match (&*name, value) {
            ("configuration" | "config", Some(file)) => config.add(file.into()),
            ("define", Some(definition)) => config.define(&definition.to_string_lossy()),
            (_, Some(value)) => result.push(with_value(&name, &value)),
            _ if name.starts_with("help") => result.push("--help".into()),
            (_, None) => result.push(format!("--{name}").into()),
        }

        given.insert(name);
    }

    let mut normalized = configured_options(&config, names, &given)?;
    normalized.extend(result);

    // An argument such as `--uid=` asks for the default, so it is removed.
    let unset = OPTIONAL_VALUES.map(|name| with_value(name, OsStr::new("")));
    normalized.retain(|arg| !unset.contains(arg));
    Ok(normalized)
}

/// The options of the configuration files as `--NAME=VALUE`, except those that are `given` on the command line.
fn configured_options(
    config: &ConfigFiles,
    names: &OptionNames,
    given: &BTreeSet<String>,
) -> Result<Vec<OsString>, ConfigFileError> {
    let tls_names: Vec<String> = names
        .keys()
        .filter_map(|name| Some(format!("tls.{}", name.strip_prefix("ssl.")?)))
        .collect();
    let mut known: Vec<&str> = names.keys().chain(&tls_names).map(String::as_str).collect();
    known.extend(FORMER_NAMES.iter().map(|(former, _)| former));

    let mut options = Vec::new();
    for (name, value) in config.read(&known)? {
        let name = canonical_name(&name);
        if !given.contains(&name) {
            options.push(with_value(&name, OsStr::new(&value)));
        }
    }
    Ok(options)
}

/// Returns the name that an option has in 3.12. ArangoDB 4 has renamed `ssl.*` to `tls.*`, and accepts both.
fn canonical_name(name: &str) -> String {
    if let Some((_, current)) = FORMER_NAMES.iter().find(|(former, _)| *former == name) {
        return (*current).to_owned();
    }
    name.strip_prefix("tls.")
        .map_or_else(|| name.to_owned(), |rest| format!("ssl.{rest}"))
}

fn with_value(name: &str, value: &OsStr) -> OsString {
    let mut option = OsString::from(format!("--{name}="));
    option.push(value);
    option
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
            ("configuration", false),
            ("define", false),
            ("database.directory", false),
            ("server.authentication", true),
            ("server.endpoint", false),
            ("log.file", false),
            ("log.level", false),
            ("ssl.keyfile", false),
        ];
        names.map(|(name, is_flag)| (name.to_owned(), is_flag)).into()
    }

    fn rewritten(line: &str) -> Result<String, ConfigFileError> {
        let args = normalize_args(line.split_whitespace().map(OsString::from).collect(), &names())?;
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
