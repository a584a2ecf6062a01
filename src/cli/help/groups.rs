//! The groups of commands, and the help topics.

/// Commands under one heading of `agencysh --help`.
pub(super) struct CommandGroup {
    pub(super) heading: &'static str,
    /// Whether each command has a line with its summary, or only its name is listed.
    pub(super) has_summaries: bool,
    pub(super) commands: &'static [&'static str],
}

/// The host comes first, and then the parts, in the order of the book.
pub(super) const COMMAND_GROUPS: &[CommandGroup] = &[
    CommandGroup {
        heading: "Scripts, servers and keys",
        has_summaries: true,
        commands: &[
            "run", "repl", "eval", "doc", "fmt", "cluster", "get", "ls", "search", "watch", "set", "rm", "cas", "txn",
        ],
    },
    CommandGroup {
        heading: "JavaScript, testing and emulation",
        has_summaries: true,
        commands: &["port", "test", "init", "arangod"],
    },
    CommandGroup {
        heading: "Inspect a cluster",
        has_summaries: true,
        commands: &[
            "status",
            "doctor",
            "servers",
            "shards",
            "jobs",
            "events",
            "size",
            "can-restart",
            "ui",
            "dump",
            "replay",
        ],
    },
    CommandGroup {
        heading: "Change a cluster",
        has_summaries: true,
        commands: &["shard", "server", "collection", "maintenance"],
    },
    CommandGroup {
        heading: "Check scripts",
        has_summaries: true,
        commands: &["check"],
    },
    CommandGroup {
        heading: "For editors and shells",
        has_summaries: false,
        commands: &["lsp", "definitions", "completions", "man"],
    },
];

/// A page of shared options: `agencysh help NAME`.
pub(super) struct Topic {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    /// The help heading of its options; `None` for all options.
    heading: Option<&'static str>,
}

impl Topic {
    pub(super) fn has(&self, option: &clap::Arg) -> bool {
        self.heading.is_none() || option.get_help_heading() == self.heading
    }
}

pub(super) const TOPICS: [&Topic; 3] = [
    &Topic {
        name: "connection",
        about: "Options that select the servers, and the credentials and timeouts for them",
        heading: Some(crate::console::args::connection::HELP_HEADING),
    },
    &Topic {
        name: "restrictions",
        about: "Options that restrict scripts and commands, which may otherwise do everything",
        heading: Some(crate::console::args::restrictions::HELP_HEADING),
    },
    &Topic {
        name: "options",
        about: "All options that commands share",
        heading: None,
    },
];

/// Commands, and words that people try in their place. Such a word only produces a hint and runs nothing.
pub(super) const RELATED_WORDS: &[(&str, &[&str])] = &[
    ("servers", &["health", "agents", "nodes"]),
    ("shards", &["collections"]),
    ("events", &["history", "log", "logs"]),
    ("check", &["lint"]),
    ("fmt", &["format"]),
    ("init", &["new"]),
    ("get", &["read", "cat"]),
    ("set", &["write", "put"]),
    ("ls", &["list"]),
    ("search", &["find", "grep"]),
    ("rm", &["delete"]),
];
