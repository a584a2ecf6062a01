//! Joins the entries of a session into one program.
//!
//! In a session, a declaration holds from its entry on, and may replace any earlier one. In a program, it holds from
//! the start. So the two differ if an entry declares a name that has had a meaning before.

use foldhash::{HashMap, HashSet};

use crate::entry::declares_function;
use crate::parser;
use crate::paths::Path;
use crate::scopes::{BindingKind, Scopes};
use crate::syntax::{Stmt, has_return};
use crate::wrapper::top_level_names;

/// Returns the program that does what these entries have done.
///
/// # Errors
/// The index of the first entry that would mean something else in it.
pub fn join_entries(entries: &[String]) -> Result<String, usize> {
    let mut names = EarlierNames::default();
    let mut text = String::new();
    for (index, entry) in entries.iter().enumerate() {
        let body = parser::parse(entry).map_err(|_| index)?.body;
        if body.iter().any(has_return) || names.conflict_with(&body) {
            return Err(index);
        }
        names.add(&body);

        // The next entry must not continue this one, as `[1, 2]` would.
        let end = match entry.lines().last() {
            Some(line) if line.contains("//") => "\n;",
            Some(line) if line.ends_with(';') => "",
            _ => ";",
        };
        text += &format!("{entry}{end}\n");
    }
    Ok(text)
}

/// The global names of the entries so far.
#[derive(Default)]
struct EarlierNames {
    declared: HashMap<String, BindingKind>,
    /// Those that code may have read or assigned.
    used: HashSet<String>,
    /// The names in each function that has not been used yet.
    in_functions: HashMap<String, Vec<String>>,
}

impl EarlierNames {
    fn conflict_with(&self, body: &[Stmt]) -> bool {
        let scopes = Scopes::of(body);
        let assigns_constant = scopes
            .assigned_globals()
            .any(|name| self.declared.get(&name) == Some(&BindingKind::Const));

        let mut declarations = declarations(&scopes);
        assigns_constant
            || may_use_global_this(&scopes)
            || declarations.any(|(name, kind)| match self.declared.get(name) {
                // `var` is only an assignment, and a predefined global has its former value until then.
                Some(BindingKind::Var) if kind == BindingKind::Var => false,
                None if kind == BindingKind::Var && Path::is_predefined(name) => false,
                Some(_) => true,
                None => self.used.contains(name),
            })
    }

    fn add(&mut self, body: &[Stmt]) {
        let scopes = Scopes::of(body);
        let declarations = declarations(&scopes).map(|(name, kind)| (name.to_owned(), kind));
        self.declared.extend(declarations);
        for name in scopes.assigned_globals() {
            self.declared.entry(name).or_insert(BindingKind::Var);
        }

        for stmt in body {
            let alone = std::slice::from_ref(stmt);
            let mut pending: Vec<String> = Scopes::of(alone).globals.into_keys().collect();
            let own_names = top_level_names(alone);
            if declares_function(stmt) && own_names.len() == 1 && self.used.is_disjoint(&own_names) {
                for name in own_names {
                    self.in_functions.entry(name).or_default().append(&mut pending);
                }
            }

            while let Some(name) = pending.pop() {
                pending.extend(self.in_functions.remove(&name).unwrap_or_default());
                self.used.insert(name);
            }
        }
    }
}

/// Returns whether `this` may be the global object, whose members in a file do not include its variables.
fn may_use_global_this(scopes: &Scopes<'_>) -> bool {
    let is_plain_function = |function| scopes.name_of(function).is_some_and(|id| !scopes.is_class_like(id));
    let mut users = scopes.functions.iter().filter(|info| info.uses_this);
    users.any(|info| info.function.is_none_or(is_plain_function))
}

/// The global names that an entry declares.
fn declarations<'a>(scopes: &'a Scopes<'_>) -> impl Iterator<Item = (&'a str, BindingKind)> {
    let bindings = scopes.bindings.iter().enumerate();
    let global = bindings.filter(|(id, _)| scopes.has_file_scope(*id));
    global.map(|(_, binding)| (binding.name.as_str(), binding.kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn culprit(session: &str) -> Option<usize> {
        join_entries(&Vec::from_iter(session.lines().map(str::to_owned))).err()
    }

    #[test]
    fn variables_may_be_declared_again_and_functions_in_any_order() {
        for session in [
            "var a = 1\na\nvar a = 2\nfor (var a of []) {}",
            "function f() { return g() + n }\nconst g = () => 1\nlet n = 2\nf()\nn = 3",
            "x = db._name()\nvar x = 2, db = require('@arangodb').db",
            "const db = require('@arangodb').db\ndb._name()\n{ let db = 1 }",
        ] {
            assert_eq!(culprit(session), None, "{session}");
        }
    }

    #[test]
    fn a_declaration_must_not_change_what_has_run() {
        for session in [
            "var f = () => 1\nfunction f() {}",
            "f = function () {}\nfunction f() {}",
            "let b = 1\nlet b = 2",
            "db._name()\nconst { db } = require('@arangodb')",
            "function f() { return typeof cache }\nfunction g() { f() }\ng()\nvar cache = {}",
            "function f() {}\nvar f = () => 2",
            "const a = 1\na = 2",
            "var a = 1\nif (a) return;",
            "var a = 1\nthis.a",
            "var a = 1\nfunction f() { return this.a }",
        ] {
            assert_eq!(culprit(session), Some(session.lines().count() - 1), "{session}");
        }
    }
}
