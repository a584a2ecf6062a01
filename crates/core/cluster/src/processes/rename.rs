//! Renames servers in a dump.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use serde_json::{Map, Value};

/// An `OLD=NEW` pair of server ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerRename {
    /// Id in the dump.
    pub old: String,
    /// New id.
    pub new: String,
}

/// Errors of [`rename_servers`] and its arguments.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ServerRenameError {
    /// Not two server ids separated by `=`.
    #[error("'{given}' does not have the form OLD=NEW with two server ids")]
    Form { given: String },
    /// A server has two new ids.
    #[error("'{old}' is renamed twice")]
    Twice { old: String },
    /// The dump does not contain the server.
    #[error("the dump does not contain '{old}'")]
    Unknown { old: String },
    /// Two servers would have the same id.
    #[error("'{new}' is already the id of another server in the dump")]
    Taken { new: String },
}

impl FromStr for ServerRename {
    type Err = ServerRenameError;

    fn from_str(text: &str) -> Result<Self, ServerRenameError> {
        match text.split_once('=') {
            Some((old, new)) if is_id(old) && is_id(new) => Ok(Self {
                old: old.to_owned(),
                new: new.to_owned(),
            }),
            _ => Err(ServerRenameError::Form { given: text.to_owned() }),
        }
    }
}

fn is_id(text: &str) -> bool {
    !text.is_empty() && text.chars().all(is_id_char)
}

fn is_id_char(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '-' || letter == '_'
}

/// Renames all servers at once, in keys and strings. Only complete ids are replaced: `PRMR-a` does not match `PRMR-ab`.
///
/// # Errors
/// [`ServerRenameError`].
pub fn rename_servers(
    tree: Map<String, Value>,
    renames: &[ServerRename],
) -> Result<Map<String, Value>, ServerRenameError> {
    let mut renamer = Renamer {
        new_ids: BTreeMap::new(),
        seen: BTreeSet::new(),
    };
    for ServerRename { old, new } in renames {
        if renamer.new_ids.insert(old, new).is_some() {
            return Err(ServerRenameError::Twice { old: old.clone() });
        }
    }

    let tree = renamer.rename_in_object(tree);
    let Renamer { new_ids, seen } = renamer;

    // The renames can be validated only now, because the walk has found out which ids the dump contains.
    let mut assigned = BTreeSet::new();
    for (old, new) in &new_ids {
        if !seen.contains(*old) {
            return Err(ServerRenameError::Unknown { old: (*old).to_owned() });
        }
        // An id is free if the server that has it is renamed too.
        let is_taken = seen.contains(*new) && !new_ids.contains_key(new);
        if is_taken || !assigned.insert(new) {
            return Err(ServerRenameError::Taken { new: (*new).to_owned() });
        }
    }

    Ok(tree)
}

/// Walks a tree, replaces the ids in it, and records which of them it has come across.
struct Renamer<'a> {
    /// New ids by old ids.
    new_ids: BTreeMap<&'a str, &'a str>,
    /// Old and new ids that the tree contains.
    seen: BTreeSet<String>,
}

impl Renamer<'_> {
    fn rename_in_value(&mut self, value: Value) -> Value {
        match value {
            Value::Object(members) => Value::Object(self.rename_in_object(members)),
            Value::Array(elements) => elements
                .into_iter()
                .map(|element| self.rename_in_value(element))
                .collect(),
            Value::String(text) => Value::String(self.rename_in_string(&text)),
            other => other,
        }
    }

    fn rename_in_object(&mut self, members: Map<String, Value>) -> Map<String, Value> {
        members
            .into_iter()
            .map(|(key, value)| (self.rename_in_string(&key), self.rename_in_value(value)))
            .collect()
    }

    fn rename_in_string(&mut self, mut rest: &str) -> String {
        let mut renamed = String::with_capacity(rest.len());
        while let Some(first) = rest.chars().next() {
            // The text is cut into runs of characters that can be part of an id, and runs of others.
            let end = rest
                .find(|letter| is_id_char(letter) != is_id_char(first))
                .unwrap_or(rest.len());
            let (word, after) = rest.split_at(end);
            let new = self.new_ids.get(word).copied();
            if new.is_some() || self.new_ids.values().any(|new| *new == word) {
                self.seen.insert(word.to_owned());
            }
            renamed.push_str(new.unwrap_or(word));
            rest = after;
        }

        renamed
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn renamed(tree: Value, renamings: &[&str]) -> Result<Value, ServerRenameError> {
        let renamings: Vec<ServerRename> = renamings.iter().map(|text| text.parse().unwrap()).collect();
        rename_servers(tree.as_object().unwrap().clone(), &renamings).map(Value::Object)
    }

    #[test]
    fn servers_are_renamed_in_keys_and_values() {
        let tree = json!({ "arango": {
            "Plan": { "DBServers": { "PRMR-a": "none", "PRMR-ab": "none" } },
            "Bootstrap": "CRDN-x: done",
            "shards": ["PRMR-a", "_PRMR-a", "PRMR-a", 1, null],
            "error": "moved from PRMR-a to PRMR-ab (PRMR-a)",
        } });
        let expected = json!({ "arango": {
            "Plan": { "DBServers": { "PRMR-1": "none", "PRMR-ab": "none" } },
            "Bootstrap": "CRDN-y: done",
            "shards": ["PRMR-1", "_PRMR-a", "PRMR-1", 1, null],
            "error": "moved from PRMR-1 to PRMR-ab (PRMR-1)",
        } });
        assert_eq!(renamed(tree, &["PRMR-a=PRMR-1", "CRDN-x=CRDN-y"]), Ok(expected));
    }

    #[test]
    fn servers_may_swap_their_names() {
        let tree = json!({ "a": { "P-1": 1, "P-2": 2 }, "l": "P-1" });
        let expected = json!({ "a": { "P-2": 1, "P-1": 2 }, "l": "P-2" });
        assert_eq!(renamed(tree, &["P-1=P-2", "P-2=P-1"]), Ok(expected));
    }

    #[test]
    fn renamings_that_lose_a_server_are_rejected() {
        let tree = || json!({ "a": { "P-1": 1, "P-2": 2, "P-3": 3 } });
        let unknown = ServerRenameError::Unknown { old: "P-9".to_owned() };
        assert_eq!(renamed(tree(), &["P-9=P-8"]), Err(unknown));

        let taken = |new: &str| Err(ServerRenameError::Taken { new: new.to_owned() });
        assert_eq!(renamed(tree(), &["P-1=P-2"]), taken("P-2"));
        assert_eq!(renamed(tree(), &["P-1=P-7", "P-2=P-7"]), taken("P-7"));

        let twice = ServerRenameError::Twice { old: "P-1".to_owned() };
        assert_eq!(renamed(tree(), &["P-1=P-7", "P-1=P-8"]), Err(twice));
        for text in ["", "P-1", "=P-1", "P-1=", "a/b=c", "a=b=c", "a= b"] {
            assert!(text.parse::<ServerRename>().is_err(), "{text}");
        }
    }
}
