//! The command line without its secrets, for output that ends up in the log of a CI system.

use agencysh_logging::secrets::{self, MASK, is_secret_option, mask_argument, mask_endpoint};

use super::argv::split_option;
use super::config_file::ConfigFiles;

/// Options whose value is a URL, even if it has no scheme.
const ENDPOINT_OPTIONS: [&str; 2] = ["--endpoint", "--server.endpoint"];

const DEFINE: &str = "--define";
const SERVER_OPTION: &str = "--server-option";

/// The arguments of this process, with their secrets masked.
pub(super) fn masked_arguments() -> Vec<String> {
    let arguments = std::env::args_os().skip(1);
    mask(arguments.map(|argument| argument.to_string_lossy().into_owned()))
}

/// Prints the help, or an error that may quote an argument.
pub(super) fn print_masked(error: &clap::Error) -> std::io::Result<()> {
    let text = error.to_string();
    let masked = secrets::mask_source(&text);
    if !error.use_stderr() || masked == text {
        return error.print();
    }
    super::output::eprintln(masked.trim_end());
    Ok(())
}

fn mask(arguments: impl Iterator<Item = String>) -> Vec<String> {
    let words: Vec<String> = arguments.flat_map(separate_value).collect();
    let mut definitions = ConfigFiles::default();
    for pair in words.windows(2).filter(|pair| pair[0] == DEFINE) {
        definitions.define(&pair[1]);
    }

    let mut masked: Vec<String> = Vec::new();
    for word in &words {
        let option = masked.last().map_or("", String::as_str);
        let is_endpoint = ENDPOINT_OPTIONS.contains(&option);
        masked.push(if is_secret_option(option) {
            MASK.to_owned()
        } else if option == DEFINE {
            // A configuration file can make any definition a secret, or a part of one.
            format!("{}={MASK}", split_option(word).0)
        } else if is_arangosh_option(option) {
            // Show the expanded value, since the definitions themselves are masked.
            without_credentials(&definitions.expand(word), is_endpoint)
        } else {
            without_credentials(word, is_endpoint)
        });
    }
    masked
}

/// Splits `--option=VALUE` into two words if the option affects how its value is masked.
fn separate_value(argument: String) -> Vec<String> {
    let (option, Some(value)) = split_option(&argument) else {
        return vec![argument];
    };

    let may_hide_secret = value.contains('@') && (is_arangosh_option(option) || ENDPOINT_OPTIONS.contains(&option));
    if may_hide_secret || [DEFINE, SERVER_OPTION].contains(&option) || is_secret_option(option) {
        return vec![option.to_owned(), value.to_owned()];
    }
    vec![argument]
}

/// Returns whether a word is an option in arangosh's spelling, in whose value `@NAME@` is replaced.
fn is_arangosh_option(word: &str) -> bool {
    word.starts_with("--") && word.contains('.') && !word.contains('=')
}

/// Masks user and password in a word such as `http://root:secret@localhost:8529`.
pub(super) fn without_credentials(word: &str, is_endpoint: bool) -> String {
    if is_endpoint || word.contains("://") {
        mask_endpoint(word)
    } else {
        mask_argument(word, MASK)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_however_they_are_given() {
        for (line, expected) in [
            ("--server.password=a=b test", "--server.password SECRET test"),
            ("--server.jwt-token x test", "--server.jwt-token SECRET test"),
            ("--define=P=x -c a.conf", "--define P=SECRET -c a.conf"),
            (
                "--define P=x --server.password @P@",
                "--define P=SECRET --server.password SECRET",
            ),
            (
                "--server.endpoint=tcp://@H@:1 --define H=u:x@h",
                "--server.endpoint tcp://SECRET@h:1 --define H=SECRET",
            ),
            (
                "--define H=h --server.endpoint tcp://@H@:1",
                "--define H=SECRET --server.endpoint tcp://h:1",
            ),
            ("--endpoint http://u:a/b@c@h:1", "--endpoint http://SECRET@h:1"),
            (
                "--server-option=server.jwt-secret=x",
                "--server-option server.jwt-secret=SECRET",
            ),
            ("--endpoint=u:x@h:1", "--endpoint SECRET@h:1"),
            ("--log-output=file://a@2/log a@2", "--log-output=file://a@2/log a@2"),
        ] {
            assert_eq!(mask(line.split(' ').map(str::to_owned)).join(" "), expected);
        }
    }
}
