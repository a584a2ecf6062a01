//! Functions of a script that hide built-in ones, and those that the test runner does not call.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet, HashSet};

use rhai::{AST, ASTNode, Array, Dynamic, Expr, ImmutableString, Map, ScriptFuncDef, Shared, Stmt};

use super::{TEST_HOOKS, Warnings};
use crate::ast_path::{body, closure_name, uses_this};
use crate::check::functions::{FunctionArities, script_functions};
use crate::check::source_scan::Scan;
use crate::check::source_text::position;

impl Warnings<'_> {
    /// Functions of a test file that look like tests or hooks, but are not called.
    pub(super) fn uncalled_test_functions(&mut self, scan: &Scan, ast: &AST) {
        for function in ast.iter_fn_def() {
            let name = function.name.as_str();
            let hook = TEST_HOOKS.iter().find(|(other, _)| *other == name);
            let is_test = name.strip_prefix("test").is_some_and(|rest| {
                rest.starts_with(|letter: char| {
                    letter.is_ascii_uppercase() || letter.is_ascii_digit()
                })
            });
            let right = match hook {
                Some((_, right)) => (*right).to_owned(),
                None if is_test => {
                    let (first, rest) = name["test".len()..].split_at(1);
                    format!("test_{}{rest}", first.to_lowercase())
                }
                None => continue,
            };
            let is_word = |word: &&str| *word == name;
            let words = scan.code.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            if words.filter(is_word).count() == 1 {
                let message = format!("'{name}' is not called by the test runner");
                let position = function.body.start_position();
                self.add("test_function", position, message, format!("write: fn {right}"));
            }
        }
    }

    /// Calls that mean a built-in function, although the script defines the name:
    /// - `let sleep = |ms| …;`, and a function that calls `sleep`: it does not see the variable
    /// - `fn truncate(text, width, end)`, and `truncate(text, 5)`
    pub(super) fn unintended_built_in_calls(&mut self, ast: &AST) {
        let own = script_functions(ast, |_| true);
        let closures: BTreeMap<&str, String> = ast
            .statements()
            .iter()
            .filter_map(|statement| match statement {
                Stmt::Var(parts, ..) => Some((parts.0.name.as_str(), closure_name(&parts.1)?)),
                _ => None,
            })
            .collect();
        let mut calls = Vec::new();
        let mut collect = |function: Option<&str>, code: &AST| {
            code.walk(&mut |nodes| {
                let Some(
                    ASTNode::Stmt(Stmt::FnCall(call, position))
                    | ASTNode::Expr(Expr::FnCall(call, position)),
                ) = nodes.last()
                else {
                    return true;
                };
                let (name, count) = (call.name.as_str(), call.args.len());
                // a function or closure may call the built-in one that it replaces
                let is_invisible = || {
                    function.is_some_and(|function| {
                        closures.get(name).is_some_and(|closure| closure != function)
                    })
                };
                let reason = match own.get(name) {
                    _ if call.is_qualified() || function == Some(name) => None,
                    Some(counts) => counts
                        .iter()
                        .all(|one| *one > count)
                        .then(|| format!("that of the script takes more than {count} arguments")),
                    None => is_invisible().then(|| "functions do not see the variable".to_owned()),
                };
                calls.extend(reason.map(|reason| (name.to_owned(), count, *position, reason)));
                true
            });
        };
        collect(None, &ast.clone_statements_only());
        ast.iter_fn_def().for_each(|one| collect(Some(&one.name), &body(one)));
        if calls.is_empty() {
            return;
        }
        let built_in = self.interpreter.host_functions();
        for (name, count, position, reason) in calls {
            if built_in.get(&name).is_some_and(|counts| counts.contains(&count)) {
                let position = self.original_position(position);
                let message = format!("'{name}' is the built-in function here: {reason}");
                let hint = format!("define a function fn {name} with {count} parameters");
                self.add("hidden_function", position, message, hint);
            }
        }
    }

    /// Functions of the script that hide a built-in one which the script means: `fn split(s) { s.split(",") }`.
    pub(super) fn hidden_functions(&mut self, ast: &AST, scan: &Scan) {
        let own: FunctionArities = script_functions(ast, |_| true);
        let methods: HashSet<&str> =
            ast.iter_fn_def().filter(|one| uses_this(one)).map(|one| one.name.as_str()).collect();
        // calls of these functions, with the number of arguments of the built-in one that they hide
        let mut calls = BTreeSet::new();
        ast.walk(&mut |nodes| {
            let (call, is_method) = match nodes.last() {
                Some(
                    ASTNode::Stmt(Stmt::FnCall(call, _)) | ASTNode::Expr(Expr::FnCall(call, _)),
                ) => (call, false),
                Some(ASTNode::Expr(Expr::MethodCall(call, _))) => (call, true),
                _ => return true,
            };
            let own = own.get_key_value(call.name.as_str()).filter(|_| !call.is_qualified());
            if let Some((name, arities)) = own
                && arities.contains(&call.args.len())
                && is_method
                && !methods.contains(name.as_str())
            {
                calls.insert((name.as_str(), call.args.len() + usize::from(is_method)));
            }
            true
        });
        calls.extend(ast.iter_fn_def().filter(|one| calls_itself_always(one)).filter_map(|one| {
            let (name, _) = own.get_key_value(one.name.as_str())?;
            Some((name.as_str(), one.params.len()))
        }));
        // methods of agencies, clusters and the like have a type of their own
        let standard = [
            TypeId::of::<Dynamic>(),
            TypeId::of::<ImmutableString>(),
            TypeId::of::<Array>(),
            TypeId::of::<Map>(),
            TypeId::of::<i64>(),
            TypeId::of::<f64>(),
        ];
        let is_hidden = |info: rhai::FuncInfo<'_>| {
            let metadata = info.metadata;
            let is_standard = metadata.param_types.first().is_none_or(|one| standard.contains(one));
            let is_called = calls.contains(&(metadata.name.as_str(), metadata.num_params));
            (info.namespace.is_empty() && is_standard && is_called)
                .then(|| metadata.name.to_string())
        };
        let hidden = match calls.is_empty() {
            true => Vec::new(),
            false => self.interpreter.engine.collect_fn_metadata(None, is_hidden, true),
        };
        for name in hidden.into_iter().collect::<BTreeSet<String>>() {
            let defines = |line: &str| {
                line.split_once("fn ").is_some_and(|(_, rest)| {
                    let rest = rest.trim_start().strip_prefix(name.as_str());
                    rest.is_some_and(|rest| rest.trim_start().starts_with('('))
                })
            };
            let line = scan.code.lines().position(defines);
            if let Some(line) = line {
                let message = format!("'{name}' hides the built-in function of this name");
                let hint = format!("choose another name, such as my_{name}");
                self.add("hidden_function", position(line + 1, 1), message, hint);
            }
        }
    }
}

/// Returns whether a function calls itself without a condition, so that it never ends.
fn calls_itself_always(function: &Shared<ScriptFuncDef>) -> bool {
    let (mut found, mut may_end) = (false, false);
    body(function).walk(&mut |nodes| {
        match nodes.last() {
            Some(
                ASTNode::Stmt(
                    Stmt::If(..)
                    | Stmt::Switch(..)
                    | Stmt::For(..)
                    | Stmt::While(..)
                    | Stmt::Do(..)
                    | Stmt::TryCatch(..),
                )
                | ASTNode::Expr(Expr::And(..) | Expr::Or(..) | Expr::Coalesce(..)),
            ) => may_end = true,
            Some(ASTNode::Stmt(Stmt::FnCall(call, _)) | ASTNode::Expr(Expr::FnCall(call, _))) => {
                found |= !call.is_qualified()
                    && call.name == function.name
                    && call.args.len() == function.params.len();
            }
            _ => {}
        }
        true
    });
    found && !may_end
}
