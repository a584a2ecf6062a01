//! Measures the agency's tree to find its largest parts.

use std::cmp::Reverse;

use agencysh_model::repair::fix_command;
use agencysh_model::{Advice, Node, Tree, advice};
use agencysh_store::{Value, json};
use serde::Serialize;

/// A subtree that is known to grow.
struct GrowingSubtree {
    paths: &'static [&'static str],
    noun: &'static str,
    /// True if it has an object for each database, with the entries below that.
    is_by_database: bool,
    advice: fn() -> Advice,
}

const GROWING_SUBTREES: [GrowingSubtree; 8] = [
    GrowingSubtree {
        paths: &["Plan/Collections", "Current/Collections", "Target/Collections"],
        noun: "collection",
        is_by_database: true,
        advice: || {
            advice![
                "grows with collections, shards and indexes: drop unused databases and collections, and give ",
                "small collections one shard; `",
                Advice::inspection("doctor"),
                "` finds the remains of dropped ones"
            ]
        },
    },
    GrowingSubtree {
        paths: &["Plan/ReplicatedLogs", "Current/ReplicatedLogs", "Target/ReplicatedLogs"],
        noun: "log",
        is_by_database: true,
        advice: || {
            advice![
                "grows with the shards of replication version 2; collections with distributeShardsLike share ",
                "logs"
            ]
        },
    },
    GrowingSubtree {
        paths: &["Target/Finished"],
        noun: "job",
        is_by_database: false,
        advice: || {
            advice![
                "the supervision removes old records; many recent ones mean that a server fails again and ",
                "again, or that shards are being moved: ",
                Advice::inspection("jobs --state Finished")
            ]
        },
    },
    GrowingSubtree {
        paths: &["Target/Failed"],
        noun: "job",
        is_by_database: false,
        advice: || {
            advice![
                "see why they fail with `",
                Advice::inspection("jobs --state Failed"),
                "`; `",
                fix_command("jobs-failed"),
                "` removes them"
            ]
        },
    },
    GrowingSubtree {
        paths: &["Target/ToDo", "Target/Pending"],
        noun: "job",
        is_by_database: false,
        advice: || advice!["`", Advice::inspection("jobs"), "` says why they wait"],
    },
    GrowingSubtree {
        paths: &["Target/HotBackup"],
        noun: "key",
        is_by_database: false,
        advice: || {
            advice![
                "keeps a record of each upload and download: ",
                Advice::inspection("size --path Target/HotBackup")
            ]
        },
    },
    GrowingSubtree {
        paths: &[
            "Supervision/Health",
            "Current/ServersRegistered",
            "Target/MapUniqueToShortID",
        ],
        noun: "server",
        is_by_database: false,
        advice: || {
            advice![
                "replaced servers leave their entries behind: ",
                Advice::inspection("doctor --only server-leftover --only coordinator-zombie")
            ]
        },
    },
    GrowingSubtree {
        paths: &["Plan/Databases", "Current/Databases", "Plan/Analyzers", "Plan/Views"],
        noun: "database",
        is_by_database: false,
        advice: || {
            advice![
                "grows with the databases: drop unused ones; `",
                Advice::inspection("doctor"),
                "` finds the remains of dropped ones"
            ]
        },
    },
];

/// The size of a tree, or of a part of it. Bytes are counted in compact JSON; agents store VelocyPack, which is
/// similar.
#[derive(Clone, Debug, Serialize)]
pub struct TreeSize {
    /// The size of all that was measured.
    pub bytes: usize,
    /// Its parts, the largest first.
    pub subtrees: Vec<Subtree>,
}

/// A part of the tree.
#[derive(Clone, Debug, Serialize)]
pub struct Subtree {
    /// Relative to `/arango` unless it begins with a slash.
    pub path: String,
    /// Its size.
    pub bytes: usize,
    /// The number of its entries; 0 for a plain value.
    pub entries: usize,
    /// What its entries are, such as `collection`; else `key` or `element`.
    pub noun: &'static str,
    /// The key and size of its largest child.
    pub largest: Option<(String, usize)>,
    /// What to do if it is too large; only for the subtrees that are known to grow.
    pub advice: Option<Advice>,
}

/// Measures the children of a path. Without a path, measures the whole tree, split at keys such as `Plan/Collections`.
/// `None` if the path does not exist.
pub fn tree_size(tree: &Tree, path: Option<&str>) -> Option<TreeSize> {
    let top = tree.node(path.unwrap_or("/"));
    let mut parts: Vec<Node<'_>> = Vec::new();
    // Nearly everything is in a few sections of `/arango`, so the default view lists the children of those instead.
    for (key, child) in top.children() {
        if path.is_some() || key != "arango" {
            parts.push(child);
            continue;
        }
        for (name, section) in child.children() {
            if agencysh_model::SECTIONS.iter().any(|(known, _)| *known == name) {
                parts.extend(section.children().map(|(_, part)| part));
            } else {
                parts.push(section);
            }
        }
    }

    let mut buffer = Vec::new();
    let bytes = json_bytes(top.value()?, &mut buffer);
    let mut subtrees: Vec<_> = parts.iter().filter_map(|part| subtree(part, &mut buffer)).collect();
    subtrees.sort_by_key(|subtree| Reverse(subtree.bytes));
    Some(TreeSize { bytes, subtrees })
}

/// Measures one part. The entries of a part that is keyed by database are counted across all databases.
fn subtree(node: &Node<'_>, buffer: &mut Vec<u8>) -> Option<Subtree> {
    let path = node.short_path();
    let value = node.value()?;
    let known = GROWING_SUBTREES.iter().find(|known| known.paths.contains(&&*path));

    let children = || value.as_object().into_iter().flat_map(|object| object.iter());
    let (entries, noun) = match (known, value.as_array()) {
        (_, Some(elements)) => (elements.len(), "element"),
        (Some(known), None) if known.is_by_database => {
            (children().map(|(_, database)| key_count(database)).sum(), known.noun)
        }
        (known, None) => (key_count(value), known.map_or("key", |known| known.noun)),
    };

    let sizes = children().map(|(key, child)| (key, json_bytes(child, buffer)));
    let largest = sizes
        .max_by_key(|(_, bytes)| *bytes)
        .map(|(key, bytes)| (key.to_string(), bytes));
    let advice = known.map(|known| (known.advice)());
    Some(Subtree {
        path,
        bytes: json_bytes(value, buffer),
        entries,
        noun,
        largest,
        advice,
    })
}

fn key_count(value: &Value) -> usize {
    value.as_object().map_or(0, |object| object.len())
}

/// The length of a value as JSON. `buffer` is scratch space, which saves an allocation for each value.
fn json_bytes(value: &Value, buffer: &mut Vec<u8>) -> usize {
    buffer.clear();
    json::write(value, buffer);
    buffer.len()
}
