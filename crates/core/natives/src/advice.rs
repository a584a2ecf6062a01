//! The target of the commands that a message recommends.

use std::path::Path;

use agencysh_client::AgencyClient;
use agencysh_dump::source::Moment;
use agencysh_model::AdviceTarget;
use agencysh_model::words::{path_word, word};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::TargetAccess;

/// What a later command needs from the command line of this run. The program adds it to the context.
#[derive(Debug, Default)]
pub struct AdvisedOptions {
    /// The options for the route, which applies to all servers, quoted.
    pub route: Vec<String>,
    /// The options for the credentials and trust settings of the target, quoted and without secrets.
    pub access: Vec<String>,
}

/// Directs advice to the cluster of a client, which need not be the target of the run.
pub fn advice_target(run: &Run, client: &AgencyClient) -> AdviceTarget {
    // No other process can reach simulated servers.
    if client.control().environment().simulation().is_some() {
        return AdviceTarget::placeholder();
    }

    let options = run.extension::<AdvisedOptions>();
    let mut words = options.route.clone();
    let settings = &run.target.settings;
    let named = &settings.options.endpoints;
    let own = &client.options().endpoints;
    let is_named = own.iter().any(|endpoint| named.contains(endpoint));
    if is_named || TargetAccess::of(run).is_ok_and(|target| target.contains(&client.endpoints())) {
        words.extend_from_slice(&options.access);
    }

    // A variable may have been set for this command alone, so its target is named too.
    let endpoints = if is_named { named } else { own };
    match &settings.topology {
        Some(file) if is_named => {
            // In another directory, the same name may stand for another cluster.
            let file = std::path::absolute(file).unwrap_or_else(|_| file.clone());
            words.push(format!("--topology {}", input_word(&file)));
        }
        _ => words.extend(
            endpoints
                .iter()
                .map(|endpoint| format!("--endpoint {}", word(&endpoint.url()))),
        ),
    }
    AdviceTarget::of_servers(words.join(" "))
}

/// Directs advice to a dump.
pub fn dump_advice_target(file: &Path, at: Option<Moment>) -> AdviceTarget {
    AdviceTarget::of_dump(&input_word(file), at.map(|at| at.to_string()))
}

/// A file that the run has read, as a word of a later command. Stdin or a pipe cannot be read again, and gets a
/// placeholder.
pub fn input_word(file: &Path) -> String {
    if file.is_file() || file.is_dir() {
        path_word(file)
    } else {
        "FILE".to_owned()
    }
}
