//! How a file uses the global object, and which of its variables it assigns.

use agencysh_js::loader::globals;
use foldhash::HashSet;

use crate::operator::BinaryOp;
use crate::paths::Path;
use crate::scopes::{FILE, Scopes};
use crate::syntax::{Expr, ExprKind, Pattern};
use crate::walk::{self, Visitor};

impl Scopes<'_> {
    /// The global variables that this file may give another value, by their name or as `global.NAME`.
    pub(crate) fn changed_globals(&self) -> Vec<String> {
        let mut repetitions = Repetitions {
            scopes: self,
            targets: HashSet::default(),
        };
        walk::all(self.statements, &mut repetitions);
        let is_change = |at: usize| !repetitions.targets.contains(&at);

        let mut names = Vec::new();
        for (name, uses) in &self.globals {
            // Reading comes first in `name += 1`, so only a predefined name gets its first value there.
            let is_written = |expr: &Expr| self.is_written(expr) && Path::is_predefined(name);
            if uses
                .iter()
                .any(|usage| usage.expr.is_none_or(is_written) && is_change(usage.at))
            {
                names.push(name.clone());
            }
        }
        for target in self
            .written_members
            .iter()
            .filter(|target| is_change(target.span.start))
        {
            if let Some((object, name)) = target.member()
                && self.path(object) == Some(Path::Global)
            {
                names.push(name.to_owned());
            }
        }
        names
    }

    /// Returns whether a predefined name gets the value that it has, as in `db = require('internal').db` or
    /// `global.console = global.console || …`.
    pub(crate) fn repeats_value(&self, target: &Pattern, value: &Expr) -> bool {
        let current = match target {
            Pattern::Name(name) if self.variable_of(target).is_none() => self.global_path(&name.text),
            Pattern::Target(target) => self.path(target).filter(|path| !path.is_missing()),
            _ => None,
        };
        let value = match (&value.kind, &current) {
            (ExprKind::Binary(BinaryOp::Or, first, _), Some(Path::Module(_) | Path::Builtin(_))) => first,
            _ => value,
        };
        current.is_some() && self.path(value) == current
    }
}

/// Collects the offsets of the targets for which [`Scopes::repeats_value`] is true.
struct Repetitions<'s> {
    scopes: &'s Scopes<'s>,
    targets: HashSet<usize>,
}

impl Visitor for Repetitions<'_> {
    fn expr(&mut self, expr: &Expr) {
        if let ExprKind::Assign { target, value } = &expr.kind
            && self.scopes.repeats_value(target, value)
        {
            self.targets.insert(expr.span.start);
        }
    }
}

/// Returns whether a file may run JavaScript other than by a direct call of `require` or `load`.
pub(crate) fn runs_dynamic_code(scopes: &Scopes<'_>) -> bool {
    let mut requires = scopes.globals.get("require").into_iter().flatten();
    let mut callees = scopes.all_calls().filter_map(|call| scopes.path(call.callee()?));

    scopes.globals.contains_key("eval")
        || requires.any(|usage| usage.expr.is_some_and(|name| scopes.call_of(name).is_none()))
        || callees.any(|path| {
            path.builtin() == Some("Function")
                || matches!(
                    path.library_member(),
                    Some(("internal", "executeScript") | ("jsunity", "runTest"))
                )
        })
}

/// How a file uses the global object.
pub(crate) struct GlobalObjectUses {
    /// The names in `global.NAME`.
    pub(crate) members: HashSet<String>,
    /// Whether the object is also used in a way that may reach any member, as in `global[name]`.
    pub(crate) uses_any_member: bool,
}

impl GlobalObjectUses {
    pub(crate) fn of(scopes: &Scopes<'_>) -> Self {
        let mut members = HashSet::default();
        let mut uses_any_member = scopes.functions[FILE].uses_this;

        let uses = globals::OWN_NAMES
            .iter()
            .filter_map(|name| scopes.globals.get(*name))
            .flatten();
        for usage in uses {
            match usage.expr.and_then(|name| scopes.member_of(name)?.member()) {
                Some((_, name)) if name != "hasOwnProperty" => {
                    members.insert(name.to_owned());
                }
                _ => uses_any_member = true,
            }
        }
        Self {
            members,
            uses_any_member,
        }
    }
}
