//! Gives each server one name in a timeline: the one that scripts use, such as `dbserver1`.

use std::collections::BTreeMap;

use agencysh_cluster::Server;
use agencysh_doctor::Event;
use agencysh_model::{Revision, Tree, paths};
use agencysh_natives::activity::ClusterChange;

use crate::cluster_checks::PROBE_TIMEOUT;
use crate::test_host::TestHost;

/// The servers of all clusters of a test.
#[derive(Default)]
pub(super) struct ServerNames {
    servers: Vec<Server>,
    /// The URLs of the test's main cluster, whose agency's log the timeline reads.
    main_urls: Vec<String>,
    /// The names by the agency's short names, such as `DBServer0001`.
    by_short_name: BTreeMap<String, String>,
}

impl ServerNames {
    /// Asks the host's started clusters for their servers, and takes the short names from the log. A cluster that does
    /// not respond is left out, so that its servers appear under their ids, short names or URLs.
    pub(super) fn of(host: &TestHost, revisions: &[Revision]) -> Self {
        let mut clusters = host.clusters();
        clusters.extend(host.deployment().filter(|deployment| !clusters.contains(deployment)));
        clusters.retain(|cluster| !host.is_cancelled() && cluster.backend().is_started());
        let main = host.deployment();

        let mut names = Self::default();
        for cluster in &clusters {
            let control = cluster.control().independent_after(PROBE_TIMEOUT);
            let servers = cluster.with_control(control).servers().unwrap_or_default();
            if main.as_ref() == Some(cluster) {
                names.main_urls = servers.iter().map(|server| server.url.clone()).collect();
            }
            names.servers.extend(servers);
        }

        // A server may have joined or left during the test, and a restarted coordinator takes a new short name.
        for revision in revisions.first().into_iter().chain(revisions.last()) {
            let tree = Tree::new(revision.tree.clone());
            for (id, entry) in tree.children(paths::SHORT_IDS) {
                if let Some(short_name) = entry.get("ShortName").and_then(|name| name.as_str()) {
                    let name = names.find(id).unwrap_or(short_name).to_owned();
                    names.by_short_name.insert(short_name.to_owned(), name);
                }
            }
        }
        names
    }

    pub(super) fn is_in_main_cluster(&self, url: &str) -> bool {
        self.main_urls.iter().any(|known| known == url)
    }

    fn find(&self, given: &str) -> Option<&str> {
        let mut servers = self.servers.iter();
        let server = servers.find(|server| server.url == given || server.id.as_deref() == Some(given));
        let name = server
            .map(|server| &server.name)
            .or_else(|| self.by_short_name.get(given));
        name.map(String::as_str)
    }

    /// The name of the server with an id, short name or URL; any other text is returned as it is.
    pub(super) fn name(&self, given: &str) -> String {
        self.find(given).unwrap_or(given).to_owned()
    }

    /// Replaces each word that is the id or the short name of a server.
    pub(super) fn in_text(&self, text: &str) -> String {
        let is_separator = |letter: char| !letter.is_alphanumeric() && letter != '-';
        let mut renamed = String::new();
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            renamed.extend([self.find(word).unwrap_or(word), &piece[word.len()..]]);
        }
        renamed
    }

    pub(super) fn in_event(&self, mut event: Event) -> Event {
        event.text = self.in_text(&event.text);

        // Events add the endpoint to an agent's id, which a name makes unnecessary.
        for Server { name, endpoint, .. } in &self.servers {
            event.text = event.text.replace(&format!("{name} at {endpoint}"), name);
        }
        event
    }

    /// Names the servers in a network fault, and the target of a signal, which was recorded as a process id.
    pub(super) fn in_change(&self, mut change: ClusterChange) -> ClusterChange {
        match &mut change {
            ClusterChange::Network(fault) => {
                for server in agencysh_cluster::servers_in(fault) {
                    *server = self.name(server);
                }
            }
            ClusterChange::Signal(process, _) => {
                let mut servers = self.servers.iter();
                let server = servers.find(|server| server.pid.is_some_and(|pid| pid.to_string() == *process));
                *process = server.map_or_else(|| format!("process {process}"), |server| server.name.clone());
            }
            ClusterChange::Server(..) | ClusterChange::ServerAdded => {}
        }
        change
    }

    /// A note about the servers that have another number in a dump. The agency numbers servers in order of
    /// registration, and the runner in start order.
    pub(super) fn note(&self) -> Option<String> {
        let number = |name: &str| name.trim_start_matches(char::is_alphabetic).parse::<u64>().ok();
        let differing = self
            .by_short_name
            .iter()
            .filter(|(short_name, name)| number(short_name) != number(name));
        let pairs: Vec<_> = differing
            .map(|(short_name, name)| format!("{name} is {short_name}"))
            .collect();
        if pairs.is_empty() {
            return None;
        }
        Some(format!("in a dump, {}", pairs.join(", ")))
    }
}
