//! Destructuring.
//!
//! Rhai has no patterns, so each name gets a statement of its own that reads its part of the value. The value is put in
//! a temporary variable if it would otherwise not be evaluated exactly once. A pattern over a module, as in `const {
//! time } = require('internal')`, is resolved during translation and may need no code at all.

use super::Emitter;
use super::expressions::is_plain_member;
use crate::names::singular;
use crate::paths::Path;
use crate::rhai::{self, js};
use crate::syntax::{Expr, ExprKind, Key, Mode, Pattern, PatternEntry};
use crate::types::Kinds;

impl<'a> Emitter<'a> {
    /// Binds a pattern to the value of an expression.
    pub(super) fn destructure_expr(&mut self, pattern: &'a Pattern, value: &'a Expr, mode: Mode) {
        if mode == Mode::Declare {
            // If the value is a `require` of a user's module, its import has to come first.
            self.import(value);
            if let Some(path) = self.scopes.path(value)
                && self.destructure_path(pattern, &path, value)
            {
                return;
            }
        }

        let from = self.value(value);
        let value_type = self.types.expr(value);
        match pattern {
            // The rest is a slice here, which would keep holes.
            Pattern::Array { items, rest }
                if value_type.is(Kinds::ARRAY) && (rest.is_none() || !value_type.may_have_holes) =>
            {
                let list = self.hold_value(pattern, "list", from, self.is_constant_name(value));
                self.destructure_list(items, rest.as_deref(), &list, mode);
            }
            Pattern::Object { entries, rest } => {
                let object = self.hold_object(pattern, value, from);
                self.destructure_object(entries, rest.as_deref(), &object, mode);
            }
            _ => self.destructure(pattern, from, mode),
        }
    }

    /// Like `hold_value`, for an object pattern. `translated` is the translation of `value`.
    fn hold_object(&mut self, pattern: &Pattern, value: &'a Expr, translated: rhai::Expr) -> rhai::Expr {
        if self.may_be_primitive(value) {
            let is_constant = false;
            return self.hold_value(pattern, "parts", js("to_object", [translated]), is_constant);
        }

        let wanted = match &value.kind {
            ExprKind::Call { .. } => Some("result".to_owned()),
            ExprKind::Index { object, .. } => singular(object),
            _ => None,
        };
        let is_constant = self.is_constant_name(value) || matches!(value.kind, ExprKind::This);
        self.hold_value(pattern, wanted.as_deref().unwrap_or("parts"), translated, is_constant)
    }

    /// Declares a pattern's names, except aliases. Returns false if the pattern must be destructured at run time.
    fn destructure_path(&mut self, pattern: &'a Pattern, path: &Path, value: &'a Expr) -> bool {
        match pattern {
            Pattern::Name(name) => match self.scopes.variable_of(pattern) {
                Some(id) if self.scopes.shared_aliases.contains(&id) => {
                    let value = self.path_value(path, value.span);
                    self.push_assign(rhai::Expr::name(&self.plan.shared_name).member(&name.text), value);
                }
                // Each use of an alias is translated as its path, so there is nothing to declare.
                Some(id) if self.scopes.alias(id).is_some() => {}
                _ => {
                    let value = self.path_value(path, value.span);
                    self.declare(name, value);
                }
            },
            Pattern::Object { entries, rest: None } => {
                let Some(entries) = entries.iter().map(named_entry).collect::<Option<Vec<_>>>() else {
                    return false;
                };

                for (key, part) in entries {
                    let member = self.scopes.member_path(path, key);
                    if let Some(member) = &member
                        && self.destructure_path(part, member, value)
                    {
                        continue;
                    }

                    let part_value = match &member {
                        Some(member) => self.path_value(member, value.span),
                        None => self.path_value(path, value.span).member(key),
                    };
                    self.destructure(part, part_value, Mode::Declare);
                }
            }
            _ => return false,
        }
        true
    }

    /// Binds a pattern to an already translated value.
    pub(super) fn destructure(&mut self, pattern: &'a Pattern, from: rhai::Expr, mode: Mode) {
        match pattern {
            Pattern::Name(name) if mode == Mode::Declare => self.declare(name, from),
            Pattern::Name(name) => self.assign_name(name, from),
            Pattern::Target(target) => self.assign_member(target, from),
            Pattern::Default(inner, default) => {
                let default = self.value(default);
                self.destructure(inner, from.binary("??", default), mode);
            }
            Pattern::Object { entries, rest } => {
                let is_own = matches!(&from, rhai::Expr::Name(name) if self.at.temporaries.contains(name));
                let object = self.hold_value(pattern, "parts", from, is_own);
                self.destructure_object(entries, rest.as_deref(), &object, mode);
            }
            Pattern::Array { items, rest } => {
                // A cursor keeps the rows that the pattern does not take.
                let elements = match rest {
                    Some(_) => js("list", [from]),
                    None => js("iterate", [from, rhai::Expr::position(items.len())]),
                };
                let is_constant = false;
                let list = self.hold_value(pattern, "list", elements, is_constant);
                self.destructure_list(items, rest.as_deref(), &list, mode);
            }
        }
    }

    /// Returns an expression from which all parts of a pattern can be read. That is `value` itself if it is constant or
    /// read once; otherwise this declares a variable for it, named after `wanted`.
    fn hold_value(&mut self, pattern: &Pattern, wanted: &str, value: rhai::Expr, is_constant: bool) -> rhai::Expr {
        let (parts, has_rest) = match pattern {
            Pattern::Object { entries, rest } => (entries.len(), rest.is_some()),
            Pattern::Array { items, rest } => (items.iter().flatten().count(), rest.is_some()),
            _ => return value,
        };

        let reads = if has_rest { parts + 1 } else { parts };
        if is_constant || reads == 1 {
            value
        } else {
            self.temporary(wanted, value)
        }
    }

    /// Binds each entry to a member of `object`, and `rest` to an object with the members that no entry names.
    fn destructure_object(
        &mut self,
        entries: &'a [PatternEntry],
        rest: Option<&'a Pattern>,
        object: &rhai::Expr,
        mode: Mode,
    ) {
        if entries.is_empty() && rest.is_none() {
            // Even a pattern that reads nothing throws for `null` and `undefined`.
            return self.push_effect(js("to_object", [object.clone()]));
        }

        let mut keys = Vec::new();
        for entry in entries {
            let key = match &entry.key {
                Key::Name(name) => rhai::Expr::string(name),
                Key::Computed(key) => {
                    let key = self.operand(key);
                    self.temporary("key", key)
                }
            };
            keys.push(key.clone());

            // Use `js::property` for special names, and where the script expects that the member may be missing.
            let part = match &entry.key {
                Key::Name(name) if is_plain_member(name) && !self.scopes.is_part_tested(&entry.value) => {
                    self.member_of_object(object.clone(), key)
                }
                _ => js("property", [object.clone(), key]),
            };
            self.destructure(&entry.value, part, mode);
        }

        if let Some(rest) = rest {
            let keys = rhai::Expr::Array(keys.into_iter().collect());
            self.destructure(rest, js("rest", [object.clone(), keys]), mode);
        }
    }

    pub(super) fn destructure_list(
        &mut self,
        items: &'a [Option<Pattern>],
        rest: Option<&'a Pattern>,
        list: &rhai::Expr,
        mode: Mode,
    ) {
        for (at, item) in items.iter().enumerate() {
            if let Some(item) = item {
                self.destructure(item, list.clone().index(rhai::Expr::position(at)), mode);
            }
        }
        if let Some(rest) = rest {
            let start = rhai::Expr::position(items.len());
            let starts_line = false;
            let others = self.method(list.clone(), "slice", [start].into(), starts_line);
            self.destructure(rest, others, mode);
        }
    }
}

/// Key and pattern of an entry, unless its key is computed.
fn named_entry(entry: &PatternEntry) -> Option<(&String, &Pattern)> {
    match &entry.key {
        Key::Name(key) => Some((key, &entry.value)),
        Key::Computed(_) => None,
    }
}
