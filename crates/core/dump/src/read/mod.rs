//! Reads dumps of any origin, and recorded responses of agents.
//!
//! * `source`: the files of a dump in any format; `content`: one of them; `beginning`: what it is instead of JSON
//! * `debug_package`: the archive of the Kubernetes operator
//! * `log`: finds the log in a recorded value, and reads its entries
//! * `snapshot`: the dump as a model of its cluster
//!
//! A dump has up to three files for each agent: `agencyConfig_*`, `agencyState_*` with the log, and `agencyPlan_*`,
//! which despite its name has the whole tree. A *recorded response* is a single JSON value without agents. Where a
//! method takes an `agent`, `None` selects the default one, as `Dump::agent` describes.

mod beginning;
mod content;
mod debug_package;
mod log;
mod snapshot;
mod source;

use std::cmp::Reverse;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use agencysh_model::{Gap, Tree};
use agencysh_store::recorded::extract_tree;
use agencysh_store::{CancelCheck, Value};
use log::extract_log;
pub use log::{DumpLogEntry, LoggedOperation, dump_log_entries};
use source::DumpFiles;

use super::manifest::{self, AgentRecord, FileRecord, Manifest};
use super::replay::{RecordedLog, ReplayProblem, TreeAge};
use super::{DumpError, Result};

/// Returns whether a file or directory may be read.
type PathCheck = Arc<dyn Fn(&Path) -> bool + Send + Sync>;

/// An opened dump; its files are read on demand.
#[derive(Debug, Clone)]
pub struct Dump {
    source: DumpFiles,
    manifest: Option<Manifest>,
    agents: Vec<AgentRecord>,
    /// The commit index of each agent, by name. These are only read if there is not exactly one leader to read from.
    commit_indexes: HashMap<String, u64>,
}

/// Whether a tree is the one that the leader had when the dump was taken.
enum TreeCheck {
    Current,
    /// It may be stale.
    Uncertain(Gap),
    /// It is known to be stale.
    Outdated(Gap),
}

impl TreeCheck {
    fn gap(self) -> Option<Gap> {
        match self {
            Self::Current => None,
            Self::Uncertain(gap) | Self::Outdated(gap) => Some(gap),
        }
    }
}

impl Dump {
    /// Opens a zip archive, a debug package, a JSON file with or without gzip, or a directory. `-` means stdin.
    ///
    /// # Errors
    /// [`DumpError::Unreadable`], [`DumpError::NotADump`], [`DumpError::Malformed`].
    pub fn open(path: &Path, cancel: CancelCheck<'_>) -> Result<Self> {
        Self::open_restricted(path, Arc::new(|_| true), cancel)
    }

    /// Like [`Dump::open`], but the dump only ever reads files and directories that `may_read` accepts.
    ///
    /// # Errors
    /// As [`Dump::open`], and [`DumpError::Forbidden`] if `may_read` rejects a path.
    pub fn open_restricted(path: &Path, may_read: PathCheck, cancel: CancelCheck<'_>) -> Result<Self> {
        let source = DumpFiles::open(path, may_read, cancel)?;
        let mut dump = Self {
            source,
            manifest: None,
            agents: Vec::new(),
            commit_indexes: HashMap::new(),
        };

        if let Some(text) = dump.source.text(manifest::MANIFEST_FILE, cancel)? {
            let manifest: Manifest = serde_json::from_slice(&text).map_err(|error| DumpError::NotADump {
                path: path.to_owned(),
                reason: format!("{}: {error}", manifest::MANIFEST_FILE),
            })?;
            dump.agents.clone_from(&manifest.agents);
            dump.manifest = Some(manifest);
        } else {
            dump.agents = dump.agents_from_file_names(cancel)?;
        }

        // Among followers, or among a deposed leader and its successor, the default agent has committed the most.
        let leaders = dump.agents.iter().filter(|agent| agent.leader == Some(true)).count();
        if dump.is_leader(None) == Some(false) || leaders > 1 {
            // An invalid configuration only means that the agent is not preferred.
            let indexes = dump.agents.iter().filter_map(|agent| {
                let config = Tree::new(dump.config(Some(&agent.name), cancel).ok()?);
                Some((agent.name.clone(), config.number("/commitIndex")?))
            });
            dump.commit_indexes = indexes.collect();
        }
        Ok(dump)
    }

    /// The same dump with its secrets masked, as if we had taken it.
    pub(crate) fn masked(mut self, cancel: CancelCheck<'_>) -> Result<Self> {
        self.source = self.source.masked(cancel)?;
        Ok(self)
    }

    /// The manifest; `None` for dumps of other programs.
    pub fn manifest(&self) -> Option<&Manifest> {
        self.manifest.as_ref()
    }

    /// The file or directory.
    pub fn path(&self) -> &Path {
        &self.source.path
    }

    /// The agents of the dump.
    pub fn agents(&self) -> &[AgentRecord] {
        &self.agents
    }

    /// The agent with this id, name, process id or URL; by default the leader, else the one with the newest log.
    ///
    /// # Errors
    /// [`DumpError::UnknownAgent`].
    pub fn agent(&self, selector: Option<&str>) -> Result<&AgentRecord> {
        let agent = match selector {
            Some(selector) => self.agents.iter().find(|agent| is_selected(agent, selector)),
            None => self
                .agents
                .iter()
                .min_by_key(|agent| (default_rank(agent), Reverse(self.commit_indexes.get(&agent.name)))),
        };

        agent.ok_or_else(|| {
            let names: Vec<_> = self.agents.iter().map(|agent| &*agent.name).collect();
            DumpError::UnknownAgent {
                agent: selector.unwrap_or_default().to_owned(),
                known: names.join(", "),
            }
        })
    }

    /// Returns whether an agent's data comes from the leader, or `None` if the dump does not say.
    pub(crate) fn is_leader(&self, agent: Option<&str>) -> Option<bool> {
        let agent = self.agent(agent).ok()?;
        if agent.is_coordinator() {
            Some(true)
        } else {
            agent.leader
        }
    }

    /// The tree of an agent, and a gap if it may be stale. A follower's tree is rebuilt from its log, because the tree
    /// that it serves is out of date.
    ///
    /// # Errors
    /// [`DumpError`], for example if the log of a follower cannot be replayed.
    pub fn tree(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<(Value, Option<Gap>)> {
        match self.checked_tree(agent, cancel)? {
            (_, TreeCheck::Outdated(gap)) => {
                Err(self.missing(&format!("current tree: {}; {}", gap.reason, gap.next_step)))
            }
            (tree, check) => Ok((tree, check.gap())),
        }
    }

    /// Like [`Self::tree`], but if a follower has no usable log, returns the tree that it served.
    pub(crate) fn best_tree(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<(Value, Option<Gap>)> {
        let (tree, check) = self.checked_tree(agent, cancel)?;
        Ok((tree, check.gap()))
    }

    /// Every tree is read here. If the agent's role is unknown, its log has to vouch for the tree that it served.
    fn checked_tree(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<(Value, TreeCheck)> {
        let served = || self.find("tree", agent, &["Plan", "State"], extract_tree, cancel);
        let is_leader = self.is_leader(agent);
        if is_leader == Some(true) {
            return Ok((served()?, TreeCheck::Current));
        }

        // A missing state becomes `null`, which fails below like any other state without a log.
        let state = snapshot::if_present(self.state(agent, cancel))?.unwrap_or_default();
        let replayed = match RecordedLog::of_agent(self.path(), &state, is_leader) {
            Ok(log) if is_leader == Some(false) => log.replay_committed(),
            Err(error) if is_leader == Some(false) => Err(error),
            Ok(log) => match log.tree_age() {
                TreeAge::Current => return Ok((served()?, TreeCheck::Current)),
                TreeAge::Lagging(_) => match log.replay_committed() {
                    Ok(tree) => return Ok((tree, TreeCheck::Uncertain(snapshot::follower_gap(None)))),
                    failed => failed,
                },
                // A log that goes back to its first entry needs no tree.
                TreeAge::Unknown
                    if log.tree.is_none()
                        && let Ok(tree) = log.replay_committed() =>
                {
                    Ok(tree)
                }
                TreeAge::Unknown => return Ok((served()?, TreeCheck::Uncertain(unconfirmed_tree_gap()))),
            },
            // Any agent responds to `state` and `stores`, but only the leader to a read.
            Err(_) if extract_log(&state).is_some() || state.get("read_db").is_some() => {
                return Ok((served()?, TreeCheck::Uncertain(unconfirmed_tree_gap())));
            }
            Err(_) => return Ok((served()?, TreeCheck::Current)),
        };

        let tree = match replayed {
            Ok(tree) => tree,
            Err(error) => return Ok((served()?, TreeCheck::Outdated(outdated_tree_gap(&error.problem)))),
        };
        // Whoever names an agent asks for that agent's copy.
        let gap = if agent.is_some() {
            None
        } else {
            self.leader_gap(cancel)?
        };
        Ok((tree, gap.map_or(TreeCheck::Current, TreeCheck::Uncertain)))
    }

    /// The configuration of an agent.
    ///
    /// # Errors
    /// [`DumpError`].
    pub fn config(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<Value> {
        let extract = |value: &Value| {
            let is_config = value.get("configuration").is_some();
            if is_config { Some(value.clone()) } else { None }
        };
        self.find("configuration", agent, &["Config"], extract, cancel)
    }

    /// The Raft log of an agent.
    ///
    /// # Errors
    /// [`DumpError`].
    pub fn log(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<Value> {
        self.find("log", agent, &["State"], |state| extract_log(state).cloned(), cancel)
    }

    /// The state of an agent with tree and log; only the tree if the dump has no state.
    ///
    /// # Errors
    /// [`DumpError`].
    pub(crate) fn state(&self, agent: Option<&str>, cancel: CancelCheck<'_>) -> Result<Value> {
        self.find("state", agent, &["State", "Plan"], |state| Some(state.clone()), cancel)
    }

    /// Extracts a part from the recorded response, or from the first of an agent's files that has it.
    ///
    /// `files` are the kinds of file to try, such as `State`. `part` is only the name for the error message.
    fn find(
        &self,
        part: &str,
        agent: Option<&str>,
        files: &[&str],
        extract: impl Fn(&Value) -> Option<Value>,
        cancel: CancelCheck<'_>,
    ) -> Result<Value> {
        if let Some(response) = self.source.response() {
            return extract(response).ok_or_else(|| self.missing(part));
        }

        let agent = self.agent(agent)?;
        for name in files.iter().filter_map(|kind| file_of_kind(agent, kind)) {
            if let Some(value) = extract(&self.parsed(name, cancel)?) {
                return Ok(value);
            }
        }
        Err(self.missing(&format!("{part} of {}", agent.name)))
    }

    fn parsed(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Value> {
        let parsed = self.source.parsed(name, cancel)?;
        parsed.ok_or_else(|| self.missing(&format!("file '{name}'")))
    }

    fn missing(&self, part: &str) -> DumpError {
        DumpError::Missing {
            path: self.source.path.clone(),
            part: part.to_owned(),
        }
    }

    /// The agents of a dump without manifest.
    ///
    /// Files are grouped by the label in `agencyState_LABEL.json`, and the id and role come from the configuration. The
    /// sizes of the original responses are unknown, and given as 0.
    fn agents_from_file_names(&self, cancel: CancelCheck<'_>) -> Result<Vec<AgentRecord>> {
        let mut agents: Vec<AgentRecord> = Vec::new();
        for name in &self.source.names {
            let parts = name.strip_suffix(".json").and_then(|name| name.split_once('_'));
            let Some(("agencyConfig" | "agencyState" | "agencyPlan", label)) = parts else {
                continue;
            };

            let record = FileRecord {
                name: name.clone(),
                bytes: 0,
            };
            match agents.iter_mut().find(|agent| agent.name == label) {
                Some(agent) => agent.files.push(record),
                None => agents.push(AgentRecord {
                    name: label.to_owned(),
                    pid: label.parse().ok(),
                    files: vec![record],
                    ..AgentRecord::default()
                }),
            }
        }

        for agent in &mut agents {
            self.read_identity(agent, cancel);
        }
        Ok(agents)
    }

    /// Fills in the id and the role of an agent. They stay unknown if its configuration is missing or invalid.
    fn read_identity(&self, agent: &mut AgentRecord, cancel: CancelCheck<'_>) {
        let Some(name) = file_of_kind(agent, "Config") else {
            return;
        };
        let Ok(config) = self.parsed(name, cancel) else {
            return;
        };

        let id = config
            .get("configuration")
            .and_then(|configuration| configuration.get("id")?.as_str());
        let leader = config.get("leaderId").and_then(Value::as_str);
        agent.leader = id.map(|id| leader == Some(id));
        agent.id = id.map(str::to_owned);
    }
}

/// The warning that comes with the tree of a follower whose log cannot be replayed.
fn outdated_tree_gap(problem: &ReplayProblem) -> Gap {
    Gap {
        what: "the follower's log".to_owned(),
        reason: format!("a follower's tree is out of date unless its log is replayed ({problem})"),
        next_step: "read the leader, or take another dump".to_owned(),
    }
}

/// The warning that comes with a tree that nothing confirms.
fn unconfirmed_tree_gap() -> Gap {
    Gap {
        what: "the leader's tree".to_owned(),
        reason: "the dump does not say whether a follower has sent it, and has no log that leads to its tree, which \
                 may be stale"
            .to_owned(),
        next_step: "take a dump with `agencysh dump --endpoint URL`".to_owned(),
    }
}

fn is_selected(agent: &AgentRecord, selector: &str) -> bool {
    agent.name == selector
        || agent.id.as_deref() == Some(selector)
        || agent.url == selector
        || agent.pid.is_some_and(|pid| pid.to_string() == selector)
}

/// The agent with the lowest rank is read by default.
fn default_rank(agent: &AgentRecord) -> u8 {
    let has_state = file_of_kind(agent, "State").is_some();
    let has_tree = has_state || file_of_kind(agent, "Plan").is_some();
    match agent.leader {
        Some(true) if has_tree => 0,
        _ if has_state => 1,
        _ if has_tree => 2,
        _ => 3,
    }
}

/// Name of a file such as `agencyState_….json`.
fn file_of_kind<'a>(agent: &'a AgentRecord, kind: &str) -> Option<&'a str> {
    let prefix = format!("agency{kind}_");
    let mut names = agent.files.iter().map(|file| &*file.name);
    names.find(|name| name.starts_with(&prefix) && name.ends_with(".json") && !name.ends_with(".error.json"))
}
