//! Marks the chains in which a key may be missing. In all others, that is an [error](crate::missing_key).
//!
//! `m.k ?? default`, a comparison with a literal `()` and `m.k = value` allow the last key to be missing, and a chain
//! with `?.` or `?[` allows all of its keys. Rhai still evaluates the chain, so nothing is copied.

use std::collections::HashSet;

use rhai::{ASTFlags, EvalAltResult, EvalContext, Expr, Expression, Position, Stmt, StmtBlock, Token};

use super::node::{self, evaluate};
use super::visit::{self, Part};
use crate::missing_key::{self, Access, Allowance};
use crate::prelude::*;

/// The positions of the tokens `?[`. Rhai's parser forgets that one is optional if a dot follows its index.
pub(super) struct Rule<'a>(pub(super) &'a HashSet<Position>);

impl Rule<'_> {
    pub(super) fn apply(&self, part: Part<'_>) {
        match part {
            Part::Statement(statement) => self.assignment(statement),
            Part::Expression(Expr::Coalesce(operands, _)) => operands
                .iter_mut()
                .rev()
                .skip(1)
                .for_each(|operand| self.allow_read(operand)),
            Part::Expression(call) if is_eval(call) => eval(call),
            Part::Expression(Expr::FnCall(call, _)) => {
                let is_operator = matches!(call.op_token, Some(Token::EqualsTo | Token::NotEqualsTo));
                let is_assertion = call.name == "equal" && call.is_qualified();
                if let [Expr::Unit(_), other, ..] | [other, Expr::Unit(_), ..] = &mut call.args[..]
                    && (is_operator || is_assertion)
                {
                    self.allow_read(other);
                }
            }
            Part::Expression(chain) if self.is_optional(chain) => self.allow_read(chain),
            _ => {}
        }
    }

    /// Returns whether an expression is a chain with `?.` or `?[`.
    fn is_optional(&self, chain: &Expr) -> bool {
        let (Expr::Dot(pair, flags, position) | Expr::Index(pair, flags, position)) = chain else {
            return false;
        };
        flags.contains(ASTFlags::NEGATED)
            || self.0.contains(position)
            || !flags.contains(ASTFlags::BREAK) && self.is_optional(&pair.rhs)
    }

    fn allow_read(&self, chain: &mut Expr) {
        if let Some(allowance) = allowance(self.is_optional(chain), chain, Access::Read) {
            node::wrap(chain, move |context, chain| {
                let _restore = missing_key::allow(context.global_runtime_state(), Some(allowance.clone()));
                evaluate(context, chain)
            });
        }
    }

    fn assignment(&self, statement: &mut Stmt) {
        let Stmt::Assignment(parts) = statement else { return };
        let (operator, sides) = &mut **parts;
        let is_optional = self.is_optional(&sides.lhs);
        // `+=` and the like read their target first.
        if operator.is_op_assignment() && !is_optional {
            return;
        }
        let Some(allowance) = allowance(is_optional, &mut sides.lhs, Access::Create) else {
            return;
        };
        exclude(&mut sides.rhs);

        let root = visit::chain(&mut sides.lhs)[0].clone();
        let block = StmtBlock::new([statement.take()], root.position(), Position::NONE);
        let mut whole = Expr::Stmt(Box::new(block));
        node::wrap(&mut whole, move |context, whole| {
            let mut allowance = allowance.clone();
            if is_constant(context, &root) {
                allowance.access = Access::Refuse;
            }
            let _restore = missing_key::allow(context.global_runtime_state(), Some(allowance));
            evaluate(context, whole)
        });
        *statement = Stmt::Expr(Box::new(whole));
    }
}

/// Rhai's hook for missing keys gets the map of a constant like any other.
fn is_constant(context: &EvalContext, root: &Expr) -> bool {
    let value = match root {
        Expr::Variable(variable, ..) if variable.2.is_empty() => context.scope().get(&variable.1),
        Expr::ThisPtr(_) => context.this_ptr(),
        _ => None,
    };
    value.is_none_or(Dynamic::is_read_only)
}

/// Prepares a chain, and returns its allowance; `None` if it has no key that may be missing.
fn allowance(includes_earlier: bool, chain: &mut Expr, access: Access) -> Option<Allowance> {
    let mut parts = visit::chain(chain);
    let has_earlier = parts.len() > 2;
    let [_, .., last] = &mut parts[..] else { return None };
    let (last_key, is_computed) = match last {
        Expr::MethodCall(..) | Expr::IntegerConstant(..) if !includes_earlier => return None,
        Expr::MethodCall(..) => (None, false),
        Expr::Property(names, _) => (Some(renew(&mut names.2)), false),
        Expr::StringConstant(key, _) => (Some(renew(key)), false),
        _ => (None, true),
    };

    for part in &mut parts {
        match part {
            Expr::MethodCall(call, _) => call.args.iter_mut().for_each(exclude),
            other => exclude(other),
        }
    }
    // Rhai evaluates all indexes before it follows the first.
    if is_computed && has_earlier {
        node::wrap(parts.pop()?, |context, index| {
            let mut key = evaluate(context, index)?.flatten();
            let text = key.as_immutable_string_mut().map(|mut text| renew(&mut text));
            missing_key::set_last_key(text.unwrap_or_default());
            Ok(key)
        });
    }
    Some(Allowance {
        last_key,
        includes_earlier,
        access,
    })
}

/// Gives a key an address that no other string has, and returns it.
fn renew(key: &mut ImmutableString) -> ImmutableString {
    *key = key.as_str().into();
    key.clone()
}

/// Evaluates a part of a chain or of an assignment without their allowance, if it has keys of its own.
fn exclude(expression: &mut Expr) {
    let has_keys = |part: &mut Part<'_>| {
        matches!(
            part,
            Part::Expression(Expr::Dot(..) | Expr::Index(..)) | Part::Target(Expr::Dot(..) | Expr::Index(..))
        )
    };
    if Part::Expression(expression).any(has_keys) {
        node::wrap(expression, |context, expression| {
            let _restore = missing_key::allow(context.global_runtime_state(), None);
            evaluate(context, expression)
        });
    }
}

fn is_eval(call: &Expr) -> bool {
    matches!(call, Expr::FnCall(call, _) if call.name == "eval" && call.args.len() == 1 && !call.is_qualified())
}

/// Replaces `eval(text)`. Rhai's own would run the text without this rule, so that no assignment could create a key.
fn eval(call: &mut Expr) {
    node::wrap(call, |context, original| {
        let Expr::FnCall(call, position) = original else {
            return evaluate(context, original);
        };
        let text = evaluate(context, &call.args[0])?.flatten();
        let ast = text
            .as_immutable_string_ref()
            .ok()
            .and_then(|text| context.engine().compile(text.trim()).ok());
        let Some(ast) = ast.filter(|ast| !ast.has_functions()) else {
            // Rhai says what is wrong with the text.
            let mut call = call.clone();
            call.args[0] = node::constant(call.args[0].position(), text);
            return evaluate(context, &Expr::FnCall(call, *position));
        };

        let mut block = Expr::Stmt(Box::new(StmtBlock::new(
            ast.statements().to_vec(),
            *position,
            *position,
        )));
        Part::Expression(&mut block).walk_up(&mut |part| Rule(&HashSet::new()).apply(part));
        Part::Expression(&mut block).walk_up(&mut super::caught_errors::apply);

        let variables = context.scope().len();
        context.global_runtime_state_mut().level += 1;
        #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
        let result = context.eval_expression_tree_raw(&Expression::from(&block), false);
        // New variables shift those whose places the parser has noted.
        let has_declared = context.scope().len() != variables;
        let global = context.global_runtime_state_mut();
        global.always_search_scope |= has_declared;
        global.level -= 1;

        let source = context.source().unwrap_or_default().to_owned();
        result.or_else(|error| match *error {
            EvalAltResult::Return(value, _) => Ok(value),
            EvalAltResult::Exit(..) => Err(error),
            _ => Err(EvalAltResult::ErrorInFunctionCall("eval".into(), source, error, *position).into()),
        })
    });
}
