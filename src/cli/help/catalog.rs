//! The groups of commands, the shared options that each command uses, and the help topics.
//!
//! This decides only what the help shows. `option_scope` has all the options that a command honours.

/// Commands under one heading of `agencysh --help`.
pub(super) struct CommandGroup {
    pub(super) heading: &'static str,
    /// Whether each command has a line with its summary, or only its name is listed.
    pub(super) has_summaries: bool,
    pub(super) commands: &'static [&'static str],
}

pub(super) const COMMAND_GROUPS: &[CommandGroup] = &[
    CommandGroup {
        heading: "Scripts",
        has_summaries: true,
        commands: &["run", "eval", "test", "check", "fmt", "port", "doc", "init", "lsp"],
    },
    CommandGroup {
        heading: "Inspect",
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
        heading: "Change",
        has_summaries: true,
        commands: &["shard", "server", "collection", "maintenance"],
    },
    CommandGroup {
        heading: "Keys",
        has_summaries: true,
        commands: &["get", "ls", "search", "watch", "set", "rm", "cas", "txn"],
    },
    CommandGroup {
        heading: "Servers of your own",
        has_summaries: true,
        commands: &["cluster", "arangod"],
    },
    CommandGroup {
        heading: "For shells and editors",
        has_summaries: false,
        commands: &["completions", "man", "definitions"],
    },
];

/// A page of shared options: `agencysh help NAME`.
#[derive(PartialEq, Eq)]
pub(super) struct Topic {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    /// The help heading of its options; `None` for all options.
    pub(super) heading: Option<&'static str>,
}

const CONNECTION_TOPIC: Topic = Topic {
    name: "connection",
    about: "Options that select the servers, and the credentials and timeouts for them",
    heading: Some(crate::cli::connection::HELP_HEADING),
};

const RESTRICTIONS_TOPIC: Topic = Topic {
    name: "restrictions",
    about: "Options that restrict scripts and commands, which may otherwise do everything",
    heading: Some(crate::cli::restrictions::HELP_HEADING),
};

pub(super) const OPTIONS_TOPIC: Topic = Topic {
    name: "options",
    about: "All options that commands share",
    heading: None,
};

pub(super) const TOPICS: [&Topic; 3] = [&CONNECTION_TOPIC, &RESTRICTIONS_TOPIC, &OPTIONS_TOPIC];

/// Shared options that a command uses together.
pub(super) struct OptionGroup {
    /// Long names of the options that the command's help shows.
    pub(super) shown: &'static [&'static str],
    /// The help topic that lists the rarely needed options.
    pub(super) topic: Option<&'static Topic>,
}

const AGENCY: OptionGroup = OptionGroup {
    shown: &["endpoint", "topology", "jwt-secret-file"],
    topic: Some(&CONNECTION_TOPIC),
};
/// For commands that work through a coordinator; agents have no users.
const USER: OptionGroup = OptionGroup {
    shown: &["username", "password-file"],
    topic: None,
};
const OWN_SERVERS: OptionGroup = OptionGroup {
    shown: &["embedded", "simulated", "processes", "seed"],
    topic: Some(&CONNECTION_TOPIC),
};
/// `test` starts its own servers with `--backend`, and has too many options to show all the shared ones too.
const TEST_SERVERS: OptionGroup = OptionGroup {
    shown: &["seed", "endpoint", "topology", "deadline"],
    topic: Some(&CONNECTION_TOPIC),
};
const RESTRICTIONS: OptionGroup = OptionGroup {
    shown: &[],
    topic: Some(&RESTRICTIONS_TOPIC),
};
const TOPOLOGY: OptionGroup = OptionGroup {
    shown: &["topology"],
    topic: None,
};
const JWT_SECRET: OptionGroup = OptionGroup {
    shown: &["jwt-secret-file"],
    topic: None,
};
const MODULES: OptionGroup = OptionGroup {
    shown: &["module-path"],
    topic: None,
};
const DEADLINE: OptionGroup = OptionGroup {
    shown: &["deadline"],
    topic: None,
};
const LOG: OptionGroup = OptionGroup {
    shown: &["log-level"],
    topic: None,
};
const FORMAT: OptionGroup = OptionGroup {
    shown: &["format"],
    topic: None,
};

/// Commands, and the shared options that they use. A subcommand without an entry uses those of its parent.
pub(super) const USED_OPTIONS: &[(&[&str], &[OptionGroup])] = &[
    (
        &["run"],
        &[AGENCY, USER, OWN_SERVERS, MODULES, DEADLINE, LOG, RESTRICTIONS],
    ),
    (&["test"], &[TEST_SERVERS, RESTRICTIONS]),
    (
        &["eval"],
        &[AGENCY, USER, OWN_SERVERS, MODULES, DEADLINE, LOG, FORMAT, RESTRICTIONS],
    ),
    (&["check", "port"], &[MODULES, FORMAT]),
    (&["lsp"], &[MODULES]),
    (
        &[
            "status",
            "doctor",
            "servers",
            "shards",
            "jobs",
            "events",
            "size",
            "can-restart",
        ],
        &[AGENCY, USER, FORMAT],
    ),
    (&["ui", "dump"], &[AGENCY, USER, DEADLINE]),
    (&["dump diff", "dump log", "dump agents"], &[FORMAT]),
    (&["shard", "server", "collection", "maintenance"], &[AGENCY, FORMAT]),
    (&["get", "ls", "search", "watch"], &[AGENCY, USER, FORMAT]),
    (&["set", "rm", "cas", "txn"], &[AGENCY, FORMAT]),
    (&["cluster"], &[TOPOLOGY]),
    (&["cluster status"], &[TOPOLOGY, FORMAT]),
    (&["cluster up"], &[TOPOLOGY, JWT_SECRET, DEADLINE]),
    (
        &[
            "fmt",
            "init",
            "doc",
            "replay",
            "arangod",
            "completions",
            "man",
            "definitions",
        ],
        &[],
    ),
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

/// The shared options of a command such as `cluster up`; `None` if neither it nor its parent has an entry.
pub(super) fn used_options(path: &str) -> Option<&'static [OptionGroup]> {
    match USED_OPTIONS.iter().find(|(commands, _)| commands.contains(&path)) {
        Some((_, groups)) => Some(groups),
        None => used_options(path.rsplit_once(' ')?.0),
    }
}
