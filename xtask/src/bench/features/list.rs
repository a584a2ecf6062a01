//! The table of features. A new feature needs a row here, and a line in the driver of each interface that offers it.

use super::Interface::{self, JavaScript, Python, Rhai, Rust};

const ALL: &[Interface] = &[Rhai, JavaScript, Python, Rust];
/// Rust has the manager and `db` only through scripts.
const MANAGER: &[Interface] = &[Rhai, JavaScript, Python];
const SCRIPTS: &[Interface] = &[Rhai, JavaScript];

/// Prints the arguments of `shard move` for the collection with one replica.
const MOVE_ARGUMENTS: &str = r#"
    let shard = db::collection("moved").shards()[0];
    let leader = shard.leader();
    `${shard.name} ${leader.id} ${cluster::servers("dbserver").find(|server| server != leader).id}`"#;

/// Adds the lock of a job that does not exist, and prints nothing.
const STALE_LOCK: &str = r#"agency::set(`Supervision/Shards/${db::collection("stored").shards()[0].name}`, "2"); ()"#;

/// The features that use the cluster of `cluster.rhai`.
#[rustfmt::skip]
pub(super) fn with_cluster() -> Vec<Feature> {
    vec![
        row("get", ALL, one).command("get Bench/small", "item"),
        row("get-large", ALL, all).command("get Bench/large", "item"),
        row("set", ALL, one).command(r#"set --force Bench/written ["item"]"#, "").stored(),
        row("set-large", ALL, all).command("set --force Bench/written - < records.json", "").stored(),
        row("cas", &[Rhai, Python, Rust], one).command(r#"cas Bench/small ["item"] ["item"]"#, "is replaced"),
        row("transaction", ALL, all).command("txn --force transaction.json", "").stored(),
        row("wait", &[Rhai, Python, Rust], all),
        row("ls", &[], all).command("ls Bench/named", "item"),
        row("tree", &[Rhai], all),
        row("filter-plan", ALL, all),
        row("server-health", MANAGER, one),
        row("shard-leader", MANAGER, one),
        row("log-leader", MANAGER, one),
        row("logs-of", MANAGER, |_| 8),
        row("create-log", MANAGER, one),
        row("bump-term", MANAGER, one),
        row("recover", MANAGER, one),
        row("maintenance", MANAGER, one),
        row("resign", &[], one).command("server resign --dry-run DBServer0001", "would add"),
        row("move-shard", MANAGER, one).command("shard move --yes", "moved s").arguments_from(MOVE_ARGUMENTS),
        row("live-status", &[], one).command("status", "3 of 3 GOOD"),
        row("dump", &[Rhai, Python, Rust], one).command("dump --output dumps/", ".zip"),
        row("server-request", MANAGER, one),
        row("http", SCRIPTS, one),
        row("http-large", SCRIPTS, all),
        row("document", MANAGER, one),
        row("query", MANAGER, all),
        row("insert", MANAGER, all),
        // This is last, since it leaves a problem in the cluster.
        row("fix", &[], one).command("doctor --fix lock-stale --dry-run", "the lock of job").arguments_from(STALE_LOCK),
    ]
}

/// The features that use only the files of `files.rhai`.
#[rustfmt::skip]
pub(super) fn without_cluster() -> Vec<Feature> {
    vec![
        row("status", &[], one).command("status tree.json", "are open"),
        row("doctor", &[Rhai], one).command("doctor tree.json", "[lock-stale]"),
        row("servers", &[], servers).command("servers tree.json", "DBServer"),
        row("shards", &[], |size| 3 * size).command("shards tree.json --by shard --format json", "has_leader"),
        row("jobs", &[], |size| 2 * size + 1).command("jobs tree.json --format json", r#""kind""#),
        row("events", &[Rhai], one).command("events state.json", "job 1 started"),
        row("size", &[], one).command("size tree.json", "the tree has"),
        row("search", &[], all).command("search item tree.json", "item"),
        row("can-restart", &[], one).command("can-restart DBServer0002 before.json", "DBServer0002 can restart"),
        row("rebalance", &[], servers).command("shard rebalance --dump before.json", " replicas"),
        row("diff", &[Rhai], changes).command("dump diff before.json tree.json", "added"),
        row("dump-log", &[], changes).command("dump log state.json", "set /arango/"),
        row("replay", &[], one).command("replay state.json", "equal:"),
        row("ui", &[], one).command("ui --html - tree.json", "</html>"),
        row("get-from-dump", &[Rhai], all).command("get tree.json Target/Finished", "jobId"),
        row("json-parse", SCRIPTS, all),
        row("json-stringify", SCRIPTS, one),
        row("velocypack", SCRIPTS, all),
        row("files", SCRIPTS, one),
        row("process", SCRIPTS, one),
        row("regex", SCRIPTS, all),
        row("sha256", SCRIPTS, |_| 64),
        row("base64", SCRIPTS, one),
        row("jwt", SCRIPTS, all),
        row("random", SCRIPTS, all),
        row("logging", SCRIPTS, all).logged(),
        row("call", &[Python, Rust], all),
        row("check", &[Rust], one).command("check mistake.rhai", "script.unknown_variable"),
        row("fmt", &[], functions).command("fmt < script.rhai", "(list) { list"),
        row("lsp", &[], functions).command("lsp < editor.txt", "selectionRange"),
        row("port", &[], functions).command("port --stdout source.js", "fn item"),
        row("test", &[Python, Rust], functions).command("test sums_test.rhai", "sums_test.rhai::"),
    ]
}

fn one(_size: usize) -> usize {
    1
}

fn all(size: usize) -> usize {
    size
}

/// The DB-servers of the generated tree.
fn servers(size: usize) -> usize {
    3 + size / 100
}

/// The functions of each generated script.
fn functions(size: usize) -> usize {
    size / 10
}

/// The jobs and locks that the generated rebalancing adds.
fn changes(size: usize) -> usize {
    2 * size + size / 4 + 3
}

pub(super) struct Feature {
    pub(super) name: &'static str,
    /// The interfaces other than the command.
    drivers: &'static [Interface],
    pub(super) command: Option<CommandLine>,
    pub(super) evidence: Evidence,
    /// The count that the evidence must have, for a size.
    pub(super) expected: fn(usize) -> usize,
}

pub(super) struct CommandLine {
    /// Separated by spaces; `< FILE` at the end is the standard input.
    pub(super) arguments: &'static str,
    /// The result of the command is how often it prints this.
    pub(super) counted: &'static str,
    /// Rhai code whose value has further arguments. It runs before each call, and is not timed.
    pub(super) arguments_from: Option<&'static str>,
}

/// The output that is checked after a call.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Evidence {
    /// Its result, where `true` counts as 1.
    Result,
    /// The items below `Bench/written` in the agency.
    Stored,
    /// The items that each call logs.
    Logged,
}

fn row(name: &'static str, drivers: &'static [Interface], expected: fn(usize) -> usize) -> Feature {
    Feature {
        name,
        drivers,
        command: None,
        evidence: Evidence::Result,
        expected,
    }
}

impl Feature {
    pub(super) fn is_offered_by(&self, interface: Interface) -> bool {
        match interface {
            Interface::Command => self.command.is_some(),
            _ => self.drivers.contains(&interface),
        }
    }

    fn command(mut self, arguments: &'static str, counted: &'static str) -> Self {
        self.command = Some(CommandLine {
            arguments,
            counted,
            arguments_from: None,
        });
        self
    }

    fn arguments_from(mut self, code: &'static str) -> Self {
        self.command.as_mut().expect("the row has a command").arguments_from = Some(code);
        self
    }

    fn stored(mut self) -> Self {
        self.evidence = Evidence::Stored;
        self
    }

    fn logged(mut self) -> Self {
        self.evidence = Evidence::Logged;
        self
    }
}
