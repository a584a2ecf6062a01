//! The command line without its secrets, for output that ends up in the log of a CI system.

use agencysh_logging::secrets::{self, MASK, is_secret_option, mask_argument, mask_endpoint};

use super::config_file::{ConfigFiles, DEFINE};
use super::tokens::ArgToken;

/// Options whose value is a URL, even if it has no scheme.
const ENDPOINT_OPTIONS: [&str; 3] = ["--endpoint", "--server.endpoint", "--proxy"];

/// Prints the help, or an error that may quote an argument.
pub(crate) fn print_masked(error: &clap::Error) -> std::io::Result<()> {
    let text = error.to_string();
    let masked = secrets::mask_source(&text);
    if !error.use_stderr() || masked == text {
        return error.print();
    }
    crate::console::output::eprintln(masked.trim_end());
    Ok(())
}

/// Returns the words after the program's name, with their secrets masked. `--option=value` becomes two words if its
/// value has to be changed.
pub(crate) fn masked_arguments(tokens: &[ArgToken]) -> Vec<String> {
    let mut definitions = ConfigFiles::default();
    for token in tokens.iter().filter(|token| token.option == DEFINE) {
        definitions.define(token.value.as_deref().unwrap_or_default());
    }

    // A script's options are unknown, and may follow `--`. So any word may be the value of the one before it.
    let mut masked: Vec<String> = Vec::new();
    for word in tokens.iter().skip(1).flat_map(|token| &token.words) {
        let before = ArgToken::new(masked.last().map_or("", String::as_str));
        // The option whose value this word may be. It is empty if the word before is no option or has its own value.
        let owner = if before.value.is_none() {
            before.option.as_str()
        } else {
            ""
        };
        // A password may itself look like `--option=value`, and is then masked as a whole.
        let ArgToken { option, value, .. } = ArgToken::new(word);
        if let Some(value) = value
            && !is_secret_option(owner)
            && let shown = masked_value(&option, &value, &definitions)
            && shown != value
        {
            masked.extend([option, shown]);
        } else {
            masked.push(masked_value(owner, &word.to_string_lossy(), &definitions));
        }
    }
    masked
}

/// Returns what may be shown of the value of `option`. For a word that belongs to no option, `option` is empty.
fn masked_value(option: &str, value: &str, definitions: &ConfigFiles) -> String {
    let is_endpoint = ENDPOINT_OPTIONS.contains(&option);
    if is_secret_option(option) {
        MASK.to_owned()
    } else if option == DEFINE {
        // A configuration file can make any definition a secret, or a part of one.
        format!("{}={MASK}", value.split('=').next().unwrap_or_default())
    } else if option.contains('.') {
        // In arangosh's spelling, `@NAME@` is replaced. Show the result, since the definitions are masked.
        without_credentials(&definitions.expand(value), is_endpoint)
    } else {
        without_credentials(value, is_endpoint)
    }
}

/// Masks user and password in a word such as `http://root:secret@localhost:8529`.
pub(crate) fn without_credentials(word: &str, is_endpoint: bool) -> String {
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
            ("x.rhai -- --password x", "x.rhai -- --password SECRET"),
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
            assert_eq!(
                masked_arguments(&crate::console::args::tokens::of_line(&format!("a {line}"))).join(" "),
                expected
            );
        }
    }
}
