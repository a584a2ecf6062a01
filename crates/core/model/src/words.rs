//! Building blocks of messages for operators: numbers, lists and values, the names and states of servers, and the
//! advice for bringing missing servers back.

use std::path::Path;
use std::time::Duration;

use agencysh_store::{Value, json};

use crate::{HealthStatus, Job, Role, Server, Snapshot, Tree};

/// Number of names in a list before the rest is only counted.
const MAX_LISTED: usize = 5;

/// Number of characters of a value in a message.
const MAX_VALUE_CHARS: usize = 60;

/// A duration in the largest unit in which it is at least 2, such as `4 min`.
pub fn duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    // Each unit with its length in seconds, the largest first.
    let units = [(86_400, "days"), (3600, "h"), (60, "min")];
    let (length, unit) = units
        .into_iter()
        .find(|(length, _)| seconds >= 2 * length)
        .unwrap_or((1, "s"));
    format!("{} {unit}", seconds / length)
}

/// A number with its noun, such as `1 shard` or `2 shards`.
pub fn count(number: impl TryInto<u64>, noun: &str) -> String {
    match number.try_into().unwrap_or_default() {
        1 => format!("1 {noun}"),
        number => format!("{number} {noun}s"),
    }
}

/// Joins names as in `a, b and c`. A long list is cut short.
pub fn listed<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    let mut names: Vec<String> = names.into_iter().map(|name| name.as_ref().to_owned()).collect();
    // "1 more" would be no shorter than the one name that it replaces
    if names.len() > MAX_LISTED + 1 {
        let more = names.split_off(MAX_LISTED).len();
        names.push(format!("{more} more"));
    }
    match names.split_last() {
        None => "none".to_owned(),
        Some((only, [])) => only.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
    }
}

/// A value as JSON, cut off if it is long; `missing` if there is none.
pub fn shown(value: Option<&Value>) -> String {
    let text = value.map_or_else(|| "missing".to_owned(), json::to_string);
    match text.char_indices().nth(MAX_VALUE_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// A string without quotes, any other value as by [`shown`].
pub fn plain(value: Option<&Value>) -> String {
    value
        .and_then(Value::as_str)
        .map_or_else(|| shown(value), str::to_owned)
}

/// A name from the tree as one word of a command, so that a suggested command can be pasted into a shell.
pub fn word(name: &str) -> String {
    // Quoting does not stop a command from treating the name as an option, so a placeholder is shown instead.
    if name.starts_with('-') {
        return "NAME".to_owned();
    }

    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "_-./:".contains(letter);
    if !name.is_empty() && name.chars().all(is_plain) {
        return name.to_owned();
    }
    format!("'{}'", name.replace('\'', r"'\''"))
}

/// A path as one [`word`] of a command.
pub fn path_word(path: &Path) -> String {
    let path = path.to_string_lossy();
    let prefix = if path.starts_with('-') { "./" } else { "" };
    word(&format!("{prefix}{path}"))
}

/// The short names of servers, as by [`listed`].
pub fn names<'a>(snapshot: &'a Snapshot, ids: impl IntoIterator<Item = &'a str>) -> String {
    listed(ids.into_iter().map(|id| snapshot.tree.server(id).name()))
}

/// The short name of a server with its health, such as `DBServer0003 (FAILED for 4 min)`.
pub fn server_with_state(snapshot: &Snapshot, id: &str) -> String {
    let server = snapshot.tree.server(id);
    let since = snapshot.since(server.health().at("Timestamp").unrecorded().time());
    let status = server.status();

    // The health record comes last, because it can lag behind everything else that is known about the server.
    let state = if server.is_removed(server.role().unwrap_or(Role::DbServer)) {
        "not in the cluster".to_owned()
    } else if server.has_shut_down() && !server.is_failed() {
        "shut down".to_owned()
    } else if server.probe_failure().is_some() {
        "not responding".to_owned()
    } else {
        match (status, since) {
            (None, _) => "no health record".to_owned(),
            (Some(status), Some(since)) if status != HealthStatus::Good => format!("{status} for {}", duration(since)),
            (Some(status), _) => status.to_string(),
        }
    };
    format!("{} ({state})", server.name())
}

/// Several servers, each as by [`server_with_state`].
pub fn servers_with_state(snapshot: &Snapshot, ids: &[&str]) -> String {
    let mut servers: Vec<String> = ids.iter().map(|id| server_with_state(snapshot, id)).collect();
    servers.sort_unstable();
    listed(servers)
}

/// The advice for bringing these servers back. Usually that is to start them.
pub fn bring_back(snapshot: &Snapshot, ids: &[&str]) -> String {
    let mut servers: Vec<_> = ids.iter().map(|id| snapshot.tree.server(id)).collect();
    servers.sort_by_key(Server::name);

    let mut stopped = Vec::new();
    let mut steps = Vec::new();
    for server in servers {
        match advice_if_running(snapshot, &server) {
            Some(step) => steps.push(step),
            None => stopped.push(server.name()),
        }
    }
    if !stopped.is_empty() {
        steps.insert(0, format!("start {} again", listed(stopped)));
    }
    steps.join("; ")
}

/// The advice for bringing back any one of these servers.
pub fn bring_back_one(snapshot: &Snapshot, ids: &[&str]) -> String {
    let servers = || ids.iter().map(|id| snapshot.tree.server(id));
    if servers().any(|server| advice_if_running(snapshot, &server).is_some()) {
        let steps: Vec<String> = ids.iter().map(|id| bring_back(snapshot, &[*id])).collect();
        return steps.join(", or ");
    }

    let names: Vec<&str> = servers().map(|server| server.name()).collect();
    format!("start {} again", names.join(" or "))
}

/// The advice for a missing server at whose endpoint a process is running already.
fn advice_if_running(snapshot: &Snapshot, server: &Server<'_>) -> Option<String> {
    let name = server.name();
    if let Some(replacement) = server.replacement() {
        return Some(format!(
            "start {name} with its former data directory (another server, {}, now runs at its endpoint {})",
            replacement.name(),
            server.original_endpoint()?
        ));
    }

    let responds = snapshot.tree.liveness().responding.contains(server.id);
    if !responds {
        return None;
    }
    Some(format!(
        "check the connection from {name} to the agency (the server is running, and may just have started)"
    ))
}

/// The full name of the collection that a job names, or its id if the collection was dropped.
pub fn collection_of_job(tree: &Tree, job: &Job) -> Option<String> {
    let database = job.string("database")?;
    let id = job.string("collection")?;
    let collection = tree.collection(database, id);
    Some(collection.map_or_else(|| format!("{database}/{id}"), |collection| collection.full_name()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_and_durations_are_short() {
        assert_eq!([listed(["a"]), listed(["a", "b", "c"])], ["a", "a, b and c"]);
        assert_eq!(listed("abcdefg".chars().map(String::from)), "a, b, c, d, e and 2 more");
        assert_eq!(
            [119, 240, 7300].map(|s| duration(Duration::from_secs(s))),
            ["119 s", "4 min", "2 h"]
        );
    }

    #[test]
    fn a_name_cannot_add_to_a_command() {
        assert_eq!(word("--yes"), "NAME");
        assert_eq!(path_word(Path::new("-old/a b")), "'./-old/a b'");
        assert_eq!([word("s1"), word("a; rm 'b'")], ["s1", r"'a; rm '\''b'\'''"]);
    }
}
