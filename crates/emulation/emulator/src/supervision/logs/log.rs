//! Reads the entries of one log from the tree.

use agencysh_model::{LogCurrent, LogName, LogPlan, LogTarget, Tree};
use agencysh_store::Value;

use crate::supervision::InvalidEntry;

/// A log that has a Target.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ReplicatedLog {
    pub(super) name: LogName,
    pub(super) target: LogTarget,
    pub(super) plan: Option<LogPlan>,
    pub(super) current: Option<LogCurrent>,
    /// The Plan as it is in the tree.
    pub(super) raw_plan: Option<Value>,
}

impl ReplicatedLog {
    /// Reads a log; `None` without a Target.
    ///
    /// # Errors
    /// Target, Plan or Current is unreadable; the message says which.
    pub(super) fn read(tree: &Tree, name: &LogName) -> Result<Option<Self>, InvalidEntry> {
        let Some(target) = tree.read::<LogTarget>(&name.target())? else {
            return Ok(None);
        };
        if target.id != name.log {
            let path = name.target();
            return Err(InvalidEntry::WrongId { path, id: target.id });
        }

        let raw_plan = tree.get(&name.plan()).cloned();
        let plan = tree.read(&name.plan())?;
        let current = tree.read(&name.current())?;
        Ok(Some(Self {
            name: name.clone(),
            target,
            plan,
            current,
            raw_plan,
        }))
    }
}
