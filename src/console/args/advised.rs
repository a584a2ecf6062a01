//! The options that a recommended command needs in order to reach the servers of this run.

use std::path::Path;

use agencysh_logging::secrets::mask_endpoint;
use agencysh_model::words::word;
use agencysh_natives::{AdvisedOptions, input_word};
use clap::ArgMatches;
use clap::parser::ValueSource;

/// The files of credentials and trust settings. Their paths are no secrets, unlike a token or a password.
const FILES: [&str; 5] = [
    "jwt-secret-file",
    "password-file",
    "ca-file",
    "client-cert",
    "client-key",
];

const FLAGS: [&str; 2] = ["insecure", "no-discovery"];

/// Collects them from the command line and its configuration files. Variables reach the next command anyway, but
/// those of the route may have been set for this one alone, and then the same endpoint means another cluster.
pub(super) fn advised_options(matches: &ArgMatches) -> AdvisedOptions {
    let mut options = AdvisedOptions::default();
    for proxy in matches.get_many::<String>("proxy").into_iter().flatten() {
        options.route.push(format!("--proxy {}", word(&mask_endpoint(proxy))));
    }
    for mapping in matches.get_many::<String>("connect_to").into_iter().flatten() {
        options.route.push(format!("--connect-to {}", word(mapping)));
    }

    for name in given_values(matches, "username") {
        options.access.push(format!("--username {}", word(&name)));
    }
    for option in FILES {
        for file in given_values(matches, option) {
            options
                .access
                .push(format!("--{option} {}", input_word(Path::new(&file))));
        }
    }
    for flag in FLAGS {
        if given_values(matches, flag) == ["true"] {
            options.access.push(format!("--{flag}"));
        }
    }
    options
}

fn given_values(matches: &ArgMatches, option: &str) -> Vec<String> {
    let id = option.replace('-', "_");
    if matches.value_source(&id) != Some(ValueSource::CommandLine) {
        return Vec::new();
    }
    let values = matches.get_raw(&id).into_iter().flatten();
    values.map(|value| value.to_string_lossy().into_owned()).collect()
}
