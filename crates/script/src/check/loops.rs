//! Finds `for` loops whose iterations JavaScript would change: the engine determines them before the first one.

use std::collections::HashSet;

use rhai::{AST, ASTFlags, ASTNode, Expr, INT, Ident, Position, Stmt};

use super::lost_changes::{LostChange, Origin};
use crate::ast_path::{address, body, is_index, loops, path_parts};

/// Smallest step that is probably not meant for the next iteration of a loop of unknown length.
const MAX_STEP: INT = 10;

/// Functions whose elements are pairs.
const PAIR_FUNCTIONS: &[&str] = &["entries", "map_of", "to_pairs", "zip"];

/// Methods that return some elements of their list.
const SELECTING_METHODS: &[&str] =
    &["extract", "filter", "order", "reverse", "reversed", "slice", "sort", "sort_by"];

/// Methods that remove elements.
const REMOVING_METHODS: &[&str] = &["pop", "remove", "shift", "splice"];

/// Returns the changes of lists and variables that do not change the iterations of a loop.
pub(super) fn unchanged_rounds(ast: &AST) -> Vec<LostChange> {
    let mut found = Vec::new();
    for function in std::iter::once(ast.clone_statements_only()).chain(ast.iter_fn_def().map(body))
    {
        function.walk(&mut |nodes| {
            found.extend(resized_list(nodes));
            found.extend(assigned_loop_variable(nodes));
            true
        });
    }
    found
}

/// Returns where a script takes the values of a list for indexes: `for i in list { list[i] }`; with the names of index and list.
pub(super) fn values_as_indexes(ast: &AST) -> Vec<(Position, String, String)> {
    let is_integer = |one: &Expr| matches!(one, Expr::IntegerConstant(..));
    let (mut found, mut lists_of_indexes) = (Vec::new(), HashSet::new());
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Stmt(Stmt::Var(parts, ..))) = nodes.last()
            && matches!(&parts.1, Expr::Array(items, _) if items.iter().any(is_integer))
        {
            lists_of_indexes.insert(parts.0.name.to_string());
        }
        let Some(ASTNode::Expr(Expr::Index(pair, flags, _))) = nodes.last() else { return true };
        let index = match &pair.rhs {
            Expr::Dot(inner, ..) | Expr::Index(inner, ..) if !flags.contains(ASTFlags::BREAK) => {
                &inner.lhs
            }
            whole => whole,
        };
        if let (Expr::Variable(list, ..), Expr::Variable(index, _, position)) = (&pair.lhs, index)
            && nodes.iter().any(|node| {
                matches!(node, ASTNode::Stmt(Stmt::For(parts, _))
                    if parts.0.name == index.1
                        && matches!(&parts.2.expr, Expr::Variable(one, ..) if one.1 == list.1))
            })
        {
            found.push((*position, index.1.to_string(), list.1.to_string()));
        }
        true
    });
    found.retain(|(.., list)| !lists_of_indexes.contains(list));
    found
}

/// Returns the variables of loops such as `for (key, value) in js::entries(map)` that never index the first one.
pub(super) fn loops_over_pairs(ast: &AST) -> Vec<(Ident, Ident)> {
    let (mut found, mut variables) = (Vec::new(), HashSet::new());
    ast.walk(&mut |nodes| {
        match nodes.last() {
            Some(ASTNode::Stmt(Stmt::Var(parts, ..))) => {
                match has_pairs(&parts.1, &variables) {
                    true => variables.insert(parts.0.name.to_string()),
                    false => variables.remove(parts.0.name.as_str()),
                };
            }
            Some(ASTNode::Stmt(whole @ Stmt::For(parts, _)))
                if let (first, Some(second), flow) = &**parts
                    && has_pairs(&flow.expr, &variables)
                    && !["i", "index"].contains(&second.name.as_str()) =>
            {
                let is_never_indexed = whole.walk(&mut Vec::new(), &mut |nodes| {
                    !matches!(nodes.last(), Some(ASTNode::Expr(Expr::Index(pair, ..)))
                        if matches!(&pair.lhs, Expr::Variable(one, ..) if one.1 == first.name))
                });
                found.extend(is_never_indexed.then(|| (first.clone(), second.clone())));
            }
            _ => {}
        }
        true
    });
    found
}

/// Returns whether the elements of a value are evidently pairs; those of `variables` are.
fn has_pairs(value: &Expr, variables: &HashSet<String>) -> bool {
    let (root, parts) = path_parts(value);
    let is_selection = |part: &&Expr| matches!(part, Expr::MethodCall(call, _) if SELECTING_METHODS.contains(&&*call.name));
    let is_pair = |item: &Expr| matches!(item, Expr::Array(items, _) if items.len() == 2);
    match parts.into_iter().rev().find(|part| !is_selection(part)).unwrap_or(root) {
        Expr::FnCall(call, _) if SELECTING_METHODS.contains(&&*call.name) => {
            call.args.first().is_some_and(|list| has_pairs(list, variables))
        }
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) => PAIR_FUNCTIONS.contains(&&*call.name),
        Expr::Array(items, _) => !items.is_empty() && items.iter().all(is_pair),
        Expr::Variable(one, ..) => variables.contains(one.1.as_str()),
        _ => false,
    }
}

/// `for x in list { list.push(y); }`, `for i in 0..list.len() { list.remove(i); }`
fn resized_list(nodes: &[ASTNode<'_>]) -> Option<LostChange> {
    let change = nodes.last()?;
    let (path, parts, grows) = resized_path(change)?;
    let (Expr::Variable(list, _, position), names) = (path, member_names(&parts)?) else {
        return None;
    };
    let is_path = |root: &Expr, parts: &[&Expr]| {
        matches!(root, Expr::Variable(one, ..) if one.1 == list.1)
            && member_names(parts).as_ref() == Some(&names)
    };
    let is_list = |path: &Expr| {
        let (root, parts) = path_parts(path);
        is_path(root, &parts)
    };
    let is_counted =
        |range: &Expr| counted_path(range).is_some_and(|(root, parts)| is_path(root, &parts));
    let is_loop = |node: &ASTNode<'_>| {
        matches!(node, ASTNode::Stmt(Stmt::For(parts, _))
            if grows && is_list(&parts.2.expr) || is_counted(&parts.2.expr))
    };
    let at = nodes.iter().position(is_loop)?;
    let ASTNode::Stmt(whole @ Stmt::For(header, start)) = &nodes[at] else { return None };
    // the loop may end after the change, or change another variable of the name
    let mut is_other = false;
    whole.walk(&mut Vec::new(), &mut |nodes| {
        is_other |= match nodes.last() {
            Some(ASTNode::Stmt(Stmt::BreakLoop(_, flags, _))) => flags.contains(ASTFlags::BREAK),
            Some(ASTNode::Stmt(Stmt::Return(..))) => true,
            Some(ASTNode::Stmt(Stmt::Var(parts, ..))) => parts.0.name == list.1,
            Some(ASTNode::Stmt(Stmt::For(parts, _))) => parts.0.name == list.1,
            Some(ASTNode::Stmt(Stmt::Assignment(parts))) => {
                !parts.0.is_op_assignment() && is_list(&parts.1.lhs)
            }
            _ => false,
        };
        true
    });
    // a loop that always adds an element would not end in JavaScript
    let is_conditional = |node: &ASTNode<'_>| match node {
        ASTNode::Stmt(Stmt::If(..) | Stmt::Switch(..)) => true,
        // `for child in x.children`
        ASTNode::Stmt(Stmt::For(parts, _)) => contains_variable(&parts.2.expr, &header.0.name),
        _ => false,
    };
    let is_counted = is_counted(&header.2.expr);
    // `for child in list[i].children`
    let is_nested = |node: &ASTNode<'_>| is_counted && matches!(node, ASTNode::Stmt(Stmt::For(..)));
    let is_lost =
        !is_other && nodes[at + 1..].iter().any(|node| is_conditional(node) || is_nested(node));
    is_lost.then(|| {
        let name = std::iter::once(list.1.to_string()).chain(names).collect::<Vec<_>>().join(".");
        let origin = if is_counted { Origin::ChangedLength } else { Origin::GrowingLoop };
        LostChange::new(name, *position, origin(*start))
    })
}

/// Returns the path of the array whose length a statement changes, and whether it grows: `a.b.push(x)`, `a.b += x`, `a.b.pop()`.
fn resized_path<'a>(statement: &ASTNode<'a>) -> Option<(&'a Expr, Vec<&'a Expr>, bool)> {
    match statement {
        ASTNode::Stmt(Stmt::Assignment(assignment)) => {
            let (.., operator) = assignment.0.get_op_assignment_info()?;
            let (root, parts) = path_parts(&assignment.1.lhs);
            (operator == "+").then_some((root, parts, true))
        }
        ASTNode::Stmt(Stmt::Expr(path)) => {
            let (root, mut parts) = path_parts(path);
            let Expr::MethodCall(call, _) = parts.pop()? else { return None };
            let grows = ["append", "push"].contains(&&*call.name);
            (grows || REMOVING_METHODS.contains(&&*call.name)).then_some((root, parts, grows))
        }
        _ => None,
    }
}

/// Returns the path of the array whose length is the end of a range: `0..a.b.len()`.
fn counted_path(range: &Expr) -> Option<(&Expr, Vec<&Expr>)> {
    let Expr::FnCall(call, _) = range else { return None };
    let (root, mut parts) = path_parts(call.args.get(1).filter(|_| call.name == "..")?);
    let name = match parts.pop()? {
        Expr::MethodCall(call, _) => &call.name,
        Expr::Property(property, _) => &property.2,
        _ => return None,
    };
    ["len", "length"].contains(&name.as_str()).then_some((root, parts))
}

/// Returns the names in a path of properties.
fn member_names(parts: &[&Expr]) -> Option<Vec<String>> {
    let name = |part: &&Expr| match part {
        Expr::Property(property, _) => Some(property.2.to_string()),
        _ => None,
    };
    parts.iter().map(name).collect()
}

fn contains_variable(expression: &Expr, name: &str) -> bool {
    let mut found = false;
    expression.walk(&mut Vec::new(), &mut |nodes| {
        found |=
            matches!(nodes.last(), Some(ASTNode::Expr(Expr::Variable(one, ..))) if one.1 == name);
        !found
    });
    found
}

/// `for i in 0..n { if x { i += 1; } }`, `for x in list { x = y; }`
fn assigned_loop_variable(nodes: &[ASTNode<'_>]) -> Option<LostChange> {
    let assignment = nodes.last()?;
    let ASTNode::Stmt(Stmt::Assignment(parts)) = assignment else { return None };
    let Expr::Variable(variable, _, position) = &parts.1.lhs else { return None };
    let name = &variable.1;
    let is_loop = |node: &ASTNode<'_>| matches!(node, ASTNode::Stmt(Stmt::For(parts, _)) if parts.0.name == *name);
    let at = nodes.iter().rposition(is_loop)?;
    let ASTNode::Stmt(whole @ Stmt::For(header, start)) = &nodes[at] else { return None };
    let (is_range, length) = match &header.2.expr {
        Expr::FnCall(call, _) => {
            let length = match call.args.as_slice() {
                [Expr::IntegerConstant(start, _), Expr::IntegerConstant(end, _)] => {
                    Some(end - start + INT::from(call.name == "..="))
                }
                _ => None,
            };
            (["..", "..=", "range"].contains(&&*call.name), length)
        }
        _ => (false, None),
    };
    let is_conditional =
        |node: &ASTNode<'_>| matches!(node, ASTNode::Stmt(Stmt::If(..) | Stmt::Switch(..)));
    // `i += 2`, `i = i + 2`
    let step = match &parts.1.rhs {
        step if parts.0.is_op_assignment() => Some(step),
        Expr::FnCall(sum, _) if sum.is_operator_call() => match sum.args.as_slice() {
            [Expr::Variable(one, ..), step] if one.1 == *name => Some(step),
            _ => None,
        },
        _ => None,
    };
    let is_skip = is_range && step.is_some() && nodes[at..].iter().any(is_conditional);
    // another position, also if the variable is used after it; but not another value, such as `port += 8000`
    let is_step = is_skip
        && !matches!(step, Some(Expr::IntegerConstant(step, _)) if *step >= length.unwrap_or(MAX_STEP));
    let is_last_index =
        |path: &[ASTNode<'_>]| matches!(path, [.., ASTNode::Expr(Expr::Index(..)), _]);
    let inner_loops = loops(&nodes[at + 1..], false);
    let (mut is_after, mut is_used, mut is_other) = (false, false, false);
    whole.walk(&mut Vec::new(), &mut |path| {
        let is_own = path.iter().any(|node| address(node) == address(assignment));
        is_after |= is_own;
        let is_repeated = path.iter().any(|node| inner_loops.contains(&address(node)));
        is_used |= match path {
            [.., ASTNode::Stmt(Stmt::Var(parts, ..))] => {
                is_other |= parts.0.name == *name;
                false
            }
            // but not `i += 1; value = list[i];`
            [.., ASTNode::Expr(Expr::Variable(one, ..))] => {
                one.1 == *name
                    && !is_own
                    && (is_after || is_repeated)
                    && !(is_skip && (is_index(path) || is_last_index(path)))
            }
            _ => false,
        };
        true
    });
    let origin = if is_range { Origin::Counter(*start) } else { Origin::LoopVariable(*start) };
    (!is_other && (is_step || !is_used))
        .then(|| LostChange::new(name.to_string(), *position, origin))
}
