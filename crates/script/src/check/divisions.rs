//! Finds divisions of integers whose remainder is lost: JavaScript divides only floats.

use std::collections::{HashMap, HashSet};

use rhai::{AST, ASTNode, Array, Dynamic, Expr, FnCallExpr, Position, Stmt};

use super::floats::{FloatNames, variable};
use crate::ast_path::{body, chain, closure_function, path_parts};

/// Functions and operators that take integers.
const INTEGER_ARGUMENTS: &[&str] = &[
    "%",
    "&",
    "..",
    "..=",
    "<<",
    ">>",
    "extract",
    "get",
    "insert",
    "pad",
    "pad_end",
    "pad_start",
    "range",
    "remove",
    "repeat",
    "sub_string",
    "truncate",
    "|",
];

/// Returns the positions of `/` and `/=` between numbers that are not known as floats, unless an integer is obviously meant.
pub(super) fn integer_divisions(ast: &AST) -> Vec<Position> {
    let mut found = Vec::new();
    ast.walk(&mut |nodes| {
        found.extend(division(nodes).map(|(_, position)| position));
        true
    });
    if found.is_empty() {
        return found;
    }
    let functions = ast.iter_fn_def().map(|one| (one.name.to_string(), body(one)));
    let scopes: Vec<(String, AST)> =
        std::iter::once((String::new(), ast.clone_statements_only())).chain(functions).collect();
    let element_functions = ast.iter_fn_def().filter(|one| returns_element(&body(one)));
    let mut floats = FloatNames {
        integers: integer_parameters(ast),
        mixed: scopes.iter().flat_map(|(name, body)| mixed_names(ast, name, body)).collect(),
        element_functions: element_functions.map(|one| one.name.to_string()).collect(),
        whole_variables: scopes
            .iter()
            .flat_map(|(name, body)| whole_variables(name, body))
            .collect(),
        ..FloatNames::default()
    };
    while floats.collect(ast, &scopes) {}
    found.clear();
    for (function, body) in &scopes {
        floats.function.clone_from(function);
        found.extend(divisions_of(body, &floats));
    }
    found
}

/// Returns the parameters that get integers in one of the calls.
fn integer_parameters(ast: &AST) -> HashSet<String> {
    let mut found = HashSet::new();
    ast.walk(&mut |nodes| {
        let Some(call) = nodes.last().and_then(call) else { return true };
        let is_float = |one: &Expr| matches!(one, Expr::FloatConstant(..));
        if call.args.iter().any(is_float) {
            return true;
        }
        let function = ast.iter_fn_def().find(|one| one.name == call.name);
        let parameters = function.iter().flat_map(|one| &one.params);
        let integers =
            call.args.iter().zip(parameters).filter(|(argument, _)| is_integer(argument));
        found.extend(integers.map(|(_, parameter)| variable(&call.name, parameter)));
        true
    });
    found
}

/// Returns the members, loop variables and parameters of callbacks of literal lists that are integers and floats: `[#{ size: 1 }, #{ size: 0.5 }]`.
fn mixed_names(ast: &AST, function: &str, body: &AST) -> HashSet<String> {
    let is_mixed = |values: &[&Expr]| {
        values.iter().any(|one| is_integer(one))
            && values.iter().any(|one| matches!(one, Expr::FloatConstant(..)))
    };
    let (mut found, mut lists) = (HashSet::new(), HashSet::new());
    body.walk(&mut |nodes| {
        let is_mixed_list = |list: &Expr| match list {
            Expr::Array(items, _) => is_mixed(&items.iter().collect::<Vec<_>>()),
            Expr::Variable(one, ..) => lists.contains(&one.1),
            _ => false,
        };
        match nodes.last() {
            Some(ASTNode::Stmt(Stmt::Var(parts, ..))) if is_mixed_list(&parts.1) => {
                lists.insert(parts.0.name.clone());
            }
            Some(ASTNode::Stmt(Stmt::For(parts, _))) if is_mixed_list(&parts.2.expr) => {
                found.insert(variable(function, &parts.0.name));
            }
            Some(ASTNode::Expr(path @ Expr::Dot(..)))
                if let (list, parts) = path_parts(path)
                    && let Some(Expr::MethodCall(call, _)) = parts.first()
                    && is_mixed_list(list)
                    && !call.name.starts_with("reduce")
                    && let Some((closure, captured)) =
                        call.args.first().and_then(closure_function) =>
            {
                let function = ast.iter_fn_def().find(|one| one.name == closure);
                let element = function.and_then(|function| function.params.get(captured));
                found.extend(element.map(|element| variable(&closure, element)));
            }
            Some(ASTNode::Expr(Expr::Array(items, _))) => {
                let mut members: HashMap<&str, Vec<&Expr>> = HashMap::new();
                for item in items {
                    let Expr::Map(map, _) = item else { continue };
                    for (key, value) in &map.0 {
                        members.entry(&key.name).or_default().push(value);
                    }
                }
                let mixed = members.into_iter().filter(|(_, values)| is_mixed(values));
                found.extend(mixed.map(|(key, _)| key.to_owned()));
            }
            _ => {}
        }
        true
    });
    found
}

/// Returns the variables of a function that are used as a whole, so that others may get their members.
fn whole_variables(function: &str, body: &AST) -> HashSet<String> {
    let mut found = HashSet::new();
    body.walk(&mut |nodes| {
        if let Some(ASTNode::Expr(one @ Expr::Variable(parts, ..))) = nodes.last() {
            let (_, path, outer) = chain(nodes, one);
            let is_printed = outer.and_then(call).is_some_and(|call| call.name == "print");
            if !matches!(path.first(), Some(Expr::Property(..))) && !is_printed {
                found.insert(variable(function, &parts.1));
            }
        }
        true
    });
    found
}

/// Returns whether an expression is an integer, or an array of integers.
fn is_integer(expression: &Expr) -> bool {
    match expression {
        // 0 can be divided without a loss
        Expr::IntegerConstant(value, _) => *value != 0,
        Expr::Array(items, _) => !items.is_empty() && items.iter().all(is_integer),
        Expr::DynamicConstant(value, _) => value
            .read_lock::<Array>()
            .is_some_and(|items| !items.is_empty() && items.iter().all(Dynamic::is_int)),
        _ => false,
    }
}

/// Returns the integer divisions in one function.
fn divisions_of(body: &AST, floats: &FloatNames) -> Vec<Position> {
    let mut found = Vec::new();
    let indexes = index_variables(body);
    let remainders = remainders(body);
    body.walk(&mut |nodes| {
        if let Some((operands, position)) = division(nodes)
            && !operands.iter().any(|one| {
                floats.contains(one) && !floats.is_mixed(one)
                    || matches!(one, Expr::StringConstant(..))
            })
            && (is_float_meant(nodes)
                || !is_integer_meant(nodes, &indexes, floats)
                    && !operand_texts(operands).is_some_and(|texts| remainders.contains(&texts)))
        {
            found.push(position);
        }
        true
    });
    found
}

/// Returns whether the value of a function is an element of a variable: `list[i]`.
fn returns_element(body: &AST) -> bool {
    let mut is_element = false;
    body.walk(&mut |nodes| {
        if let [ASTNode::Stmt(statement)] = nodes {
            is_element = matches!(
                statement,
                Stmt::Expr(value) | Stmt::Return(Some(value), ..)
                    if matches!(&**value, Expr::Index(pair, ..) if matches!(pair.lhs, Expr::Variable(..)))
            );
        }
        true
    });
    is_element
}

pub(super) fn call<'a>(node: &ASTNode<'a>) -> Option<&'a FnCallExpr> {
    match node {
        ASTNode::Expr(Expr::FnCall(call, _) | Expr::MethodCall(call, _))
        | ASTNode::Stmt(Stmt::FnCall(call, _)) => Some(call),
        _ => None,
    }
}

/// Returns operands and position of the division at the end of a path.
fn division<'a>(nodes: &[ASTNode<'a>]) -> Option<([&'a Expr; 2], Position)> {
    let node = nodes.last()?;
    if let ASTNode::Stmt(Stmt::Assignment(parts)) = node {
        let (.., operator) = parts.0.get_op_assignment_info()?;
        return (operator == "/").then_some(([&parts.1.lhs, &parts.1.rhs], parts.0.position()));
    }
    let [a, b] = call(node).filter(|call| call.name == "/")?.args.as_slice() else { return None };
    // `4 / 2`
    if let (Expr::IntegerConstant(a, _), Expr::IntegerConstant(b, _)) = (a, b)
        && a.checked_rem(*b).is_none_or(|rest| rest == 0)
    {
        return None;
    }
    Some(([a, b], node.position()))
}

/// Returns the operands of all `a % b`: `a / b` is the whole part then.
fn remainders(ast: &AST) -> HashSet<[String; 2]> {
    let mut found = HashSet::new();
    ast.walk(&mut |nodes| {
        if let Some(call) = nodes.last().and_then(call).filter(|call| call.name == "%")
            && let [a, b] = call.args.as_slice()
        {
            found.extend(operand_texts([a, b]));
        }
        if let Some(ASTNode::Stmt(Stmt::Assignment(parts))) = nodes.last()
            && let Some((.., "%")) = parts.0.get_op_assignment_info()
        {
            found.extend(operand_texts([&parts.1.lhs, &parts.1.rhs]));
        }
        true
    });
    found
}

/// Returns the text of two operands if they are integers or paths such as `a.b[0]`.
fn operand_texts(operands: [&Expr; 2]) -> Option<[String; 2]> {
    let text = |operand: &Expr| {
        let (root, parts) = path_parts(operand);
        let texts = std::iter::once(root).chain(parts).map(|part| match part {
            Expr::Variable(variable, ..) => Some(variable.1.to_string()),
            Expr::Property(property, _) => Some(property.2.to_string()),
            Expr::IntegerConstant(value, _) => Some(value.to_string()),
            Expr::MethodCall(call, _) if call.args.is_empty() => Some(call.name.to_string()),
            _ => None,
        });
        Some(texts.collect::<Option<Vec<String>>>()?.join("."))
    };
    Some([text(operands[0])?, text(operands[1])?])
}

/// Returns the variables that are used as indexes or for similar purposes.
fn index_variables(ast: &AST) -> HashSet<String> {
    let mut found = HashSet::new();
    ast.walk(&mut |nodes| {
        let [.., parent, ASTNode::Expr(operand)] = nodes else { return true };
        let is_index = match parent {
            ASTNode::Expr(Expr::Index(pair, ..)) => std::ptr::eq(&pair.rhs, *operand),
            parent => call(parent).is_some_and(|call| INTEGER_ARGUMENTS.contains(&&*call.name)),
        };
        if is_index && let Expr::Variable(variable, ..) = path_parts(operand).0 {
            found.insert(variable.1.to_string());
        }
        true
    });
    found
}

/// `(a / b).to_fixed(1)`
fn is_float_meant(nodes: &[ASTNode<'_>]) -> bool {
    let [.., ASTNode::Expr(path @ Expr::Dot(..)), _] = nodes else { return false };
    matches!(
        path_parts(path).1.first(),
        Some(Expr::MethodCall(call, _)) if ["ceiling", "round", "toFixed", "to_fixed"].contains(&&*call.name)
    )
}

/// Returns whether the code around the division at the end of a path needs an integer, or does the same with one.
fn is_integer_meant(nodes: &[ASTNode<'_>], indexes: &HashSet<String>, floats: &FloatNames) -> bool {
    let [.., parent, node] = nodes else { return false };
    let is_division = |one: &Expr| matches!(one, Expr::FnCall(call, _) if call.name == "/");
    let is_constant = |one: &Expr| matches!(one, Expr::IntegerConstant(..));
    // `total / 2`, not `used / total`
    let divisor = |one: &Expr| match one {
        Expr::FnCall(call, _)
            if call.name == "/"
                && let Expr::IntegerConstant(divisor, _) = call.args[1] =>
        {
            Some(divisor)
        }
        _ => None,
    };
    match parent {
        ASTNode::Expr(Expr::Index(pair, ..)) => {
            matches!(node, ASTNode::Expr(one) if std::ptr::eq(&pair.rhs, *one))
        }
        ASTNode::Expr(path @ Expr::Dot(..)) => matches!(
            path_parts(path).1.first(),
            Some(Expr::MethodCall(call, _)) if ["floor", "to_int"].contains(&&*call.name)
        ),
        ASTNode::Stmt(Stmt::Var(parts, ..)) => indexes.contains(parts.0.name.as_str()),
        ASTNode::Stmt(Stmt::Switch(..)) => true,
        // `(a / b / c).floor()`
        ASTNode::Expr(Expr::FnCall(call, _))
            if call.name == "/"
                && matches!(node, ASTNode::Expr(one) if std::ptr::eq(&call.args[0], *one)) =>
        {
            is_integer_meant(&nodes[..nodes.len() - 1], indexes, floats)
        }
        parent => call(parent).is_some_and(|call| match (&*call.name, call.args.as_slice()) {
            // `count > total / 2`
            (">" | "<=", [left, right]) if is_division(right) => !floats.contains(left),
            ("<" | ">=", [left, right]) if is_division(left) => !floats.contains(right),
            // `status / 100 == 2`, `total / 2 + 1`, but not `1 + percent / 100`
            (operator @ ("==" | "!=" | "+" | "-"), [a, b]) => {
                let is_part = |one: &Expr| match divisor(one) {
                    Some(divisor) => divisor == 2 || operator.ends_with('='),
                    None => false,
                };
                is_part(a) && (is_constant(b) || is_part(b))
                    || is_constant(a) && is_part(b)
                    // `list[total / count + 1]`
                    || (is_constant(a) || is_constant(b))
                        && is_integer_meant(&nodes[..nodes.len() - 1], indexes, floats)
            }
            (name, _) => INTEGER_ARGUMENTS.contains(&name),
        }),
    }
}
