//! Inserts declarations where code is surprising in the engine, after a first parse:
//! - closures in a `for` loop share its variable; with `let x = x;` each has its own
//! - a closure cannot use the variable that a method is called on, as in `list.map(|x| x + list.len())`: the method gets a copy;
//!   also if a function that the closure calls may use it

use std::collections::HashSet;

use agencysh_runtime::js;
use rhai::{AST, ASTNode, Expr, ParseError, Position, ScriptFuncDef, Shared, Stmt};

use crate::ast_path::{body, closure_function, path_parts};

/// Functions that call their argument at once: the loop variable has not changed yet.
const SYNCHRONOUS_CALLERS: &str = "all dedup drain filter find find_map for_each index_of map order \
    order_by reduce reduce_rev retain some sort sort_by zip";

/// Functions that only read their value; copies of an agency use the same connection.
const READ_ONLY_FUNCTIONS: &str = "all extract filter find find_map flat index_of keys map order order_by \
    reduce reduce_rev reversed some split to_chars update values wait_until watch zip";

/// An inserted text; lines and columns count from 0.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Edit {
    line: usize,
    column: usize,
    text: String,
}

/// Compiles a text with its edits, and returns them, too.
pub(crate) fn compile(
    name: &str,
    text: &str,
    compile: impl Fn(&str) -> Result<AST, ParseError>,
) -> Result<(AST, Vec<Edit>), ParseError> {
    let ast = compile(text)?;
    let edits = find_edits(&ast, js::has_directive(text));
    let edited = if edits.is_empty() { None } else { compile(&apply_edits(text, &edits)).ok() };
    let (mut ast, edits) = edited.map_or((ast, Vec::new()), |edited| (edited, edits));
    // the functions get the name only while the tree is not shared
    ast.set_source(name);
    Ok((ast, edits))
}

/// Returns the edits for a script, in their order. With the directive, copies of lists and objects are the same ones.
fn find_edits(ast: &AST, has_directive: bool) -> Vec<Edit> {
    // all edits concern closures
    if !ast.has_functions() {
        return Vec::new();
    }
    let (mut edits, mut shared) = (Vec::new(), HashSet::new());
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Stmt(Stmt::Share(variables))) = nodes.last() {
            let names = variables.iter().map(|(variable, _)| variable.name.as_str());
            edits.extend(names.clone().filter_map(|name| loop_edit(nodes, name)));
            shared.extend(names.map(str::to_owned));
        }
        true
    });
    ast.walk(&mut |nodes| {
        edits.extend(receiver_edits(ast, nodes, &shared, has_directive).into_iter().flatten());
        true
    });
    edits.sort();
    edits.dedup();
    edits
}

/// Applies edits to a text.
pub(crate) fn apply_edits(text: &str, edits: &[Edit]) -> String {
    let mut lines: Vec<String> = text.split('\n').map(str::to_owned).collect();
    for edit in edits.iter().rev() {
        let line = &mut lines[edit.line];
        let at = line.char_indices().nth(edit.column).map_or(line.len(), |(at, _)| at);
        line.insert_str(at, &edit.text);
    }
    lines.join("\n")
}

/// Returns the position in the original text.
pub(crate) fn original_position(edits: &[Edit], position: Position) -> Position {
    let (Some(line), Some(column)) = (position.line(), position.position()) else {
        return position;
    };
    let mut column = column - 1;
    for edit in edits.iter().filter(|edit| edit.line == line - 1) {
        if column < edit.column {
            break;
        }
        column = column.saturating_sub(edit.text.chars().count()).max(edit.column);
    }
    let clamped = |number: usize| u16::try_from(number).unwrap_or(u16::MAX);
    Position::new(clamped(line), clamped(column + 1))
}

/// Declares a loop variable anew for the closure at the end of a path.
fn loop_edit(nodes: &[ASTNode<'_>], name: &str) -> Option<Edit> {
    let innermost = nodes.iter().rposition(|node| match node {
        ASTNode::Stmt(Stmt::For(parts, _)) => {
            parts.0.name == name || parts.1.as_ref().is_some_and(|counter| counter.name == name)
        }
        _ => false,
    })?;
    let caller = nodes[innermost..].iter().rev().find_map(|node| match node {
        ASTNode::Expr(Expr::MethodCall(call, _) | Expr::FnCall(call, _))
        | ASTNode::Stmt(Stmt::FnCall(call, _)) => Some(call.name.as_str()),
        _ => None,
    });
    if caller.is_some_and(|caller| SYNCHRONOUS_CALLERS.split(' ').any(|one| one == caller)) {
        return None;
    }
    let ASTNode::Stmt(Stmt::For(parts, _)) = &nodes[innermost] else { return None };
    insertion(parts.2.body.position(), format!(" let {name} = {name};"))
}

/// Copies the variable that the method at the end of a path is called on if a closure in its arguments uses it, or calls a function that may do so.
fn receiver_edits(
    ast: &AST,
    nodes: &[ASTNode<'_>],
    shared: &HashSet<String>,
    has_directive: bool,
) -> Option<[Edit; 2]> {
    let [outer @ .., ASTNode::Expr(call @ Expr::MethodCall(method, _))] = nodes else {
        return None;
    };
    let (closure, captured) = method.args.iter().find_map(closure_function)?;
    let path = outer.iter().rev().map_while(|node| match node {
        ASTNode::Expr(path @ (Expr::Dot(..) | Expr::Index(..))) => Some(*path),
        _ => None,
    });
    let (root, parts) = path_parts(path.last()?);
    let Expr::Variable(variable, _, position) = root else { return None };
    let name = variable.1.as_str();
    if !shared.contains(name) {
        return None;
    }
    // later functions get the result of the first one
    let call = parts.iter().position(|part| std::ptr::eq(*part, *call))?;
    let first = parts[..=call].iter().find_map(|part| match part {
        Expr::MethodCall(one, _) => Some(one),
        _ => None,
    })?;
    let closure = ast.iter_fn_def().find(|one| one.name == closure)?;
    // `agency.update(path, function)`, not a function of a map
    let reads = READ_ONLY_FUNCTIONS.split(' ').any(|one| first.name == one)
        && (first.name != "update" || first.args.len() > 1);
    // `for_each` with a closure that gets the elements as its parameter: only `this` can change them
    let visits_copies = first.name == "for_each"
        && closure.params.len() > captured
        && !has_node(closure, |node| matches!(node, ASTNode::Expr(Expr::ThisPtr(_))));
    let is_copied = reads || visits_copies || has_directive && js::is_method_name(&first.name);
    let is_used = || {
        closure.params[..captured].iter().any(|one| one == name)
            || has_node(closure, |node| match node {
                ASTNode::Expr(Expr::MethodCall(one, _) | Expr::FnCall(one, _))
                | ASTNode::Stmt(Stmt::FnCall(one, _)) => one.name == "call",
                _ => false,
            })
    };
    if !is_copied || !is_used() {
        return None;
    }
    let (line, column) = (position.line()? - 1, position.position()? - 1);
    let end = column + name.chars().count();
    Some([
        Edit { line, column, text: format!("({{ let {name} = ") },
        Edit { line, column: end, text: format!("; {name} }})") },
    ])
}

fn has_node(function: &Shared<ScriptFuncDef>, is_wanted: fn(&ASTNode<'_>) -> bool) -> bool {
    !body(function).walk(&mut |nodes| !nodes.last().is_some_and(is_wanted))
}

/// Inserts a text after an opening brace.
fn insertion(brace: Position, text: String) -> Option<Edit> {
    let after = brace.position()?;
    Some(Edit { line: brace.line()? - 1, column: after, text })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn closures_get_a_loop_variable_of_their_own() {
        let engine = rhai::Engine::new();
        let rewritten =
            |text: &str| apply_edits(text, &find_edits(&engine.compile(text).unwrap(), false));
        let text = "let f = []; for s in [1] { f.push(|| s); }";
        let expected = "let f = []; for s in [1] { let s = s; f.push(|| s); }";
        assert_eq!(rewritten(text), expected);
        let text = "for s in [1] { [1].filter(|x| x == s); }";
        assert_eq!(rewritten(text), text);
    }

    #[test]
    fn a_method_gets_a_copy_of_the_variable_that_its_closure_uses() {
        let engine = rhai::Engine::new();
        let rewritten =
            |text: &str| apply_edits(text, &find_edits(&engine.compile(text).unwrap(), false));
        assert_eq!(
            rewritten("let m = #{}; m.keys().filter(|k| m[k] > 1)"),
            "let m = #{}; ({ let m = m; m }).keys().filter(|k| m[k] > 1)"
        );
        assert_eq!(
            rewritten("let l = []; l.for_each(|x| l.push(x))"),
            "let l = []; ({ let l = l; l }).for_each(|x| l.push(x))"
        );
        for text in [
            "let l = []; l.for_each(|| this = l.len())",
            "let l = []; l.retain(|x| l.len())",
            "let l = []; [1].map(|x| l.len())",
        ] {
            assert_eq!(rewritten(text), text);
        }
    }

    #[test]
    fn positions_are_those_of_the_original_text() {
        let edits = [Edit { line: 0, column: 3, text: "abc".to_owned() }];
        for (column, expected) in [(2, 2), (5, 4), (7, 4), (8, 5)] {
            assert_eq!(
                original_position(&edits, Position::new(1, column)),
                Position::new(1, expected)
            );
        }
    }
}
