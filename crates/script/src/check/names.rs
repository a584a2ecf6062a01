//! Variables and keys with what a script does with them, and warnings that depend on it.

use std::collections::{HashMap, HashSet};

use rhai::{
    AST, ASTFlags, ASTNode, Array, Dynamic, Expr, FnCallExpr, FnPtr, INT, Map, Position, Stmt,
};

use super::expressions::{COMPARISONS, Hint, SuspiciousExpression};
use super::lost_changes::is_changing;
use crate::ast_path::{body, closure_name, path_parts};

/// Functions that change the element at an index.
const INDEX_MUTATORS: &[&str] = &["drain", "insert", "remove", "splice"];

/// Properties of collections in other languages, which are functions here.
const LENGTH_PROPERTIES: &[&str] = &["count", "len", "size"];

/// Names with what a script does with them.
#[derive(Default)]
pub(super) struct Names {
    /// Variables that are declared as maps.
    maps: HashSet<String>,
    /// Variables that are declared as arrays.
    lists: HashSet<String>,
    /// The integers of those that have constant elements, `None` for other elements.
    elements: HashMap<String, Vec<Option<INT>>>,
    /// Variables of loops over a range.
    counters: HashSet<String>,
    keys: HashSet<String>,
    variables: HashSet<String>,
    /// Variables with a result of `index_of`.
    indexes: HashSet<String>,
    /// Variables with a result of `find`.
    found: HashSet<String>,
    compared: HashSet<String>,
    /// Variables that are searched with `in` or `contains`.
    searched: HashSet<String>,
    /// Functions of maps.
    pub(super) methods: HashSet<String>,
    /// Functions of maps that return `this`.
    builders: HashSet<String>,
    /// The script defines a function `log`, or works with dumps, which have such a method.
    has_other_log: bool,
}

impl Names {
    pub(super) fn of(ast: &AST, text: &str) -> Self {
        let returns_this = |function: &&rhai::Shared<rhai::ScriptFuncDef>| {
            let mut is_this = false;
            body(function).walk(&mut |nodes| {
                if let [ASTNode::Stmt(statement)] = nodes {
                    is_this = matches!(
                        statement,
                        Stmt::Expr(value) if matches!(&**value, Expr::ThisPtr(_))
                    );
                }
                true
            });
            is_this
        };
        let builders: HashSet<&str> =
            ast.iter_fn_def().filter(returns_this).map(|one| one.name.as_str()).collect();
        let has_other_log =
            text.contains("dump") || ast.iter_fn_def().any(|function| function.name == "log");
        let mut names = Self { has_other_log, ..Self::default() };
        // names that also mean other values
        let mut replaced: HashSet<String> = ast
            .iter_fn_def()
            .flat_map(|function| function.params.iter().map(ToString::to_string))
            .collect();
        ast.walk(&mut |nodes| {
            match nodes.last() {
                Some(ASTNode::Stmt(Stmt::Var(parts, ..))) => {
                    let name = parts.0.name.to_string();
                    match &parts.1 {
                        Expr::Map(..) => drop(names.maps.insert(name.clone())),
                        Expr::DynamicConstant(value, _) if value.is_map() => {
                            names.maps.insert(name.clone());
                        }
                        value if is_list(value) => {
                            names.elements.extend(integers(value).map(|all| (name.clone(), all)));
                            names.lists.insert(name.clone());
                        }
                        value => {
                            replaced.insert(name.clone());
                            match last_call(value) {
                                Some("index_of") => drop(names.indexes.insert(name.clone())),
                                Some("find") => drop(names.found.insert(name.clone())),
                                _ => {}
                            }
                        }
                    }
                    names.variables.insert(name);
                }
                Some(ASTNode::Stmt(Stmt::For(parts, _))) => {
                    let is_range = match &parts.2.expr {
                        Expr::FnCall(call, _) => ["..", "..="].contains(&&*call.name),
                        Expr::DynamicConstant(value, _) => !value.is_array(),
                        _ => false,
                    };
                    names.counters.extend(is_range.then(|| parts.0.name.to_string()));
                    replaced.insert(parts.0.name.to_string());
                }
                Some(ASTNode::Stmt(Stmt::Assignment(parts))) => {
                    let (root, members) = path_parts(&parts.1.lhs);
                    let is_set = matches!(parts.1.rhs, Expr::BoolConstant(..));
                    match (root, members.last()) {
                        (_, Some(Expr::Property(property, _))) => {
                            names.add_key(&property.2, closure_name(&parts.1.rhs), &builders);
                        }
                        // a computed key may be any
                        (Expr::Variable(variable, ..), _)
                            if !is_set && !parts.0.is_op_assignment() =>
                        {
                            replaced.insert(variable.1.to_string());
                        }
                        _ => {}
                    }
                }
                Some(ASTNode::Expr(Expr::Map(map, _))) => {
                    for (key, value) in &map.0 {
                        names.add_key(&key.name, closure_name(value), &builders);
                    }
                }
                Some(ASTNode::Expr(Expr::DynamicConstant(value, _))) => {
                    names.add_members(value, &builders);
                }
                Some(ASTNode::Expr(Expr::StringConstant(text, _))) => {
                    names.keys.insert(text.to_string());
                }
                Some(ASTNode::Expr(Expr::FnCall(call, _))) if call.name == "contains" => {
                    names.searched.extend(call.args.first().and_then(root_name));
                }
                Some(ASTNode::Expr(path @ Expr::Dot(..)))
                    if matches!(path_parts(path).1.last(), Some(Expr::MethodCall(call, _)) if call.name == "contains") =>
                {
                    names.searched.extend(root_name(path));
                }
                Some(ASTNode::Expr(Expr::FnCall(call, _)))
                    if COMPARISONS.contains(&&*call.name) =>
                {
                    for operand in &call.args {
                        if let Expr::Variable(variable, ..) = operand {
                            names.compared.insert(variable.1.to_string());
                        }
                    }
                }
                _ => {}
            }
            true
        });
        let lists = names.lists.clone();
        names.lists.retain(|name| !replaced.contains(name) && !names.maps.contains(name));
        names.maps.retain(|name| !replaced.contains(name) && !lists.contains(name));
        names
    }

    /// Adds the members of a map that the compiler has evaluated.
    fn add_members(&mut self, value: &Dynamic, builders: &HashSet<&str>) {
        let Some(map) = value.read_lock::<Map>() else { return };
        for (key, value) in map.iter() {
            let function = value.read_lock::<FnPtr>().map(|function| function.fn_name().to_owned());
            self.add_key(key, function, builders);
            self.add_members(value, builders);
        }
    }

    /// Adds a key, with the function that it has.
    fn add_key(&mut self, key: &str, function: Option<String>, builders: &HashSet<&str>) {
        self.keys.insert(key.to_owned());
        if let Some(function) = function {
            self.methods.insert(key.to_owned());
            if builders.contains(function.as_str()) {
                self.builders.insert(key.to_owned());
            }
        }
    }

    /// `0 in [5]`
    pub(super) fn index_in_list(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Expr(Expr::FnCall(call, position)) = nodes.last()? else { return None };
        let [list, index] = call.args.as_slice() else { return None };
        let elements = match list {
            Expr::Variable(list, ..) if self.lists.contains(list.1.as_str()) => {
                self.elements.get(list.1.as_str())?.clone()
            }
            other => integers(other)?,
        };
        let is_index = match index {
            Expr::IntegerConstant(index, _) => {
                usize::try_from(*index).is_ok_and(|index| index < elements.len())
                    && !elements.contains(&Some(*index))
            }
            Expr::Variable(index, ..) => {
                self.counters.contains(index.1.as_str())
                    && !elements.is_empty()
                    && elements.iter().all(Option::is_none)
            }
            _ => false,
        };
        (is_index && call.name == "contains").then(|| SuspiciousExpression {
            kind: "index_in_list",
            position: *position,
            message: "'in' asks for a value of the list, not for an index".to_owned(),
            hint: Hint::Construct("for an index, write: index < list.len()"),
        })
    }

    /// `list + "text"`
    pub(super) fn text_after_list(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Expr(Expr::FnCall(call, position)) = nodes.last()? else { return None };
        let [list, Expr::StringConstant(text, _)] = call.args.as_slice() else { return None };
        let is_known = match list {
            Expr::Variable(variable, ..) => self.lists.contains(variable.1.as_str()),
            other => is_list(other),
        };
        // `print(list + "\n")`
        let is_element = !text.ends_with('\n');
        (is_known && is_element && call.name == "+").then(|| SuspiciousExpression {
            kind: "list_as_text",
            position: *position,
            message: "an array plus a string is a string".to_owned(),
            hint: Hint::Replace(format!("+ \"{text}\""), format!("+ [\"{text}\"]")),
        })
    }

    /// `map.get("list").push(1);`
    pub(super) fn change_of_result(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Stmt(Stmt::Expr(path)) = nodes.last()? else { return None };
        let (root, parts) = path_parts(path);
        let (Expr::MethodCall(change, position), before) = parts.split_last()? else { return None };
        let is_result = !matches!(root, Expr::Variable(..) | Expr::ThisPtr(_))
            || before.iter().any(|part| matches!(part, Expr::MethodCall(..)));
        let calls = before.iter().filter(|part| matches!(part, Expr::MethodCall(..))).count();
        let is_lost = is_result && is_changing(change) && !self.methods.contains(&*change.name);
        is_lost.then(|| SuspiciousExpression {
            kind: "lost_change",
            position: *position,
            message: format!("'{}' changes a copy that nothing uses", change.name),
            hint: match before.last() {
                Some(Expr::MethodCall(get, _))
                    if matches!(root, Expr::Variable(..) | Expr::ThisPtr(_))
                        && calls == 1
                        && let Some(key) = literal_key(get) =>
                {
                    Hint::Replace(format!(".get(\"{key}\")"), format!("[\"{key}\"]"))
                }
                _ => Hint::Construct("change a variable, and store its value back"),
            },
        })
    }

    /// `x.log()`
    pub(super) fn decimal_logarithm(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Expr(Expr::MethodCall(call, position)) = nodes.last()? else { return None };
        let is_logarithm = call.name == "log"
            && call.args.is_empty()
            && !self.keys.contains("log")
            && !self.has_other_log;
        is_logarithm.then(|| SuspiciousExpression {
            kind: "logarithm",
            position: *position,
            message: "log() has the base 10".to_owned(),
            hint: Hint::Text("Math.log(x) is x.ln(); x.log(10.0) names the base"),
        })
    }

    /// `map.size`, `(a + b).size`
    pub(super) fn length_of_map(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let [.., outer, ASTNode::Expr(Expr::Dot(pair, ..))] = nodes else { return None };
        let Expr::Property(key, position) = &pair.rhs else { return None };
        // a key that may be missing
        if matches!(outer, ASTNode::Expr(Expr::Or(..) | Expr::Coalesce(..))) {
            return None;
        }
        let key = key.2.as_str();
        if !LENGTH_PROPERTIES.contains(&key) || self.keys.contains(key) || !self.is_map(&pair.lhs) {
            return None;
        }
        let (value, code) = match &pair.lhs {
            Expr::Variable(map, ..) => (format!("'{}'", map.1), map.1.as_str()),
            Expr::Map(..) => ("this value".to_owned(), "}"),
            _ => ("this value".to_owned(), ")"),
        };
        Some(SuspiciousExpression {
            kind: "property",
            position: *position,
            message: format!("{value} is a map, and has no key '{key}'"),
            hint: Hint::Replace(format!("{code}.{key}"), format!("{code}.len()")),
        })
    }

    fn is_map(&self, value: &Expr) -> bool {
        match value {
            Expr::Variable(variable, ..) => self.maps.contains(variable.1.as_str()),
            Expr::FnCall(call, _) if call.is_operator_call() && call.name == "+" => {
                call.args.iter().all(|operand| self.is_map(operand))
            }
            Expr::Map(..) => true,
            _ => false,
        }
    }

    /// `list[list.index_of(x)]`
    pub(super) fn last_element(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Expr(Expr::Index(pair, flags, position)) = nodes.last()? else { return None };
        let index = match &pair.rhs {
            Expr::Dot(inner, ..) | Expr::Index(inner, ..) if !flags.contains(ASTFlags::BREAK) => {
                &inner.lhs
            }
            whole => whole,
        };
        self.is_unknown_index(index).then(|| last_element_surprise(*position))
    }

    /// `list.remove(list.index_of(x))`
    pub(super) fn change_of_last_element(
        &self,
        nodes: &[ASTNode<'_>],
    ) -> Option<SuspiciousExpression> {
        let ASTNode::Expr(Expr::MethodCall(call, position)) = nodes.last()? else { return None };
        let index = call.args.first()?;
        let is_lost = INDEX_MUTATORS.contains(&&*call.name) && self.is_unknown_index(index);
        // the loop or a condition has found the value
        let list = nodes.iter().rev().find_map(|node| match node {
            ASTNode::Expr(path @ Expr::Dot(..)) => root_name(path),
            _ => None,
        });
        let is_loop = |node: &ASTNode<'_>| matches!(node, ASTNode::Stmt(Stmt::For(parts, _)) if root_name(&parts.2.expr) == list);
        let is_found = list.as_ref().is_some_and(|list| self.searched.contains(list))
            || nodes.iter().any(is_loop);
        (is_lost && !is_found).then(|| last_element_surprise(*position))
    }

    /// Returns whether a value is a result of `index_of` that the script does not compare.
    fn is_unknown_index(&self, index: &Expr) -> bool {
        match index {
            Expr::Variable(variable, ..) => {
                let name = variable.1.as_str();
                self.indexes.contains(name) && !self.compared.contains(name)
            }
            other => last_call(other) == Some("index_of") && !self.is_index_of_element(other),
        }
    }

    /// `list.index_of(found)` with `let found = list.find(…)`, which the script compares with `()`
    fn is_index_of_element(&self, path: &Expr) -> bool {
        let Some(Expr::MethodCall(call, _)) = path_parts(path).1.pop() else { return false };
        matches!(call.args.first(), Some(Expr::Variable(variable, ..)) if self.found.contains(variable.1.as_str()) && self.compared.contains(variable.1.as_str()))
    }

    /// `object.add(1).add(2);`
    pub(super) fn change_of_copy(&self, nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
        let ASTNode::Stmt(Stmt::Expr(path)) = nodes.last()? else { return None };
        let (Expr::Variable(variable, ..), parts) = path_parts(path) else { return None };
        let [Expr::MethodCall(first, _), Expr::MethodCall(_, position), ..] = parts.as_slice()
        else {
            return None;
        };
        let name = variable.1.as_str();
        let is_lost = self.builders.contains(first.name.as_str()) && self.variables.contains(name);
        is_lost.then(|| SuspiciousExpression {
            kind: "lost_change",
            position: *position,
            message: format!("'{}' returns a copy: this does not change '{name}'", first.name),
            hint: Hint::Replace(
                format!("{name}.{}(", first.name),
                format!("{name} = {name}.{}(", first.name),
            ),
        })
    }
}

fn last_element_surprise(position: Position) -> SuspiciousExpression {
    SuspiciousExpression {
        kind: "last_element",
        position,
        message: "'index_of' returns -1 if it finds nothing, and -1 means the last element"
            .to_owned(),
        hint: Hint::Construct("test the index first: if index >= 0 { … }"),
    }
}

/// Returns the variable with which a path begins.
fn root_name(path: &Expr) -> Option<String> {
    match path_parts(path).0 {
        Expr::Variable(variable, ..) => Some(variable.1.to_string()),
        _ => None,
    }
}

/// Returns the key of `get("key")`.
fn literal_key(call: &FnCallExpr) -> Option<&str> {
    match call.args.as_slice() {
        [Expr::StringConstant(key, _)] if call.name == "get" && !key.contains('/') => Some(key),
        _ => None,
    }
}

/// Returns the integers of an array with constant elements, `None` for other elements.
fn integers(list: &Expr) -> Option<Vec<Option<INT>>> {
    match list {
        Expr::Array(items, _) => {
            let integer = |item: &Expr| match item {
                Expr::IntegerConstant(value, _) => Some(Some(*value)),
                Expr::StringConstant(..) | Expr::Map(..) | Expr::Array(..) => Some(None),
                _ => None,
            };
            items.iter().map(integer).collect()
        }
        Expr::DynamicConstant(value, _) => {
            let items = value.read_lock::<Array>()?;
            Some(items.iter().map(|item| item.as_int().ok()).collect())
        }
        _ => None,
    }
}

fn is_list(expression: &Expr) -> bool {
    match expression {
        Expr::Array(..) => true,
        Expr::DynamicConstant(value, _) => value.is_array(),
        _ => false,
    }
}

/// Returns the name of the function at the end of a path.
fn last_call(path: &Expr) -> Option<&str> {
    match path_parts(path).1.pop() {
        Some(Expr::MethodCall(call, _)) => Some(&call.name),
        _ => None,
    }
}
