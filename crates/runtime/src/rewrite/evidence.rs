//! Tells whether a comparison has compared anything, and explains why not.
//!
//! Rhai reads a missing key as `()`, and compares values of different types without an error. A test must not pass for
//! that reason (docs/guides/testing.md, "What counts as evidence").

use rhai::{ASTFlags, BinaryExpr, EvalContext, Expr, Position};

use super::node::{self, evaluate};
use super::secrets::Keys;
use super::visit::{self, Part};
use crate::argument::type_with_article;
use crate::difference::brief;
use crate::handle::HandleType;
use crate::prelude::*;
use crate::tree::open_tree;
use crate::{LargeInteger, nearest};

/// The comparisons of a text that have to be between alike values.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// The standard library and translated JavaScript.
    Nowhere,
    InAssertions,
    /// In a test, every `<`, `<=`, `>` and `>=` as well.
    InTests,
}

/// Values can be equal or ordered only if they are of the same family.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Family {
    Missing,
    Number,
    /// Handles belong to it, because they equal their names.
    Text,
    Boolean,
    Array,
    Map,
    Blob,
    Function,
    Timestamp,
    /// Any other type, such as an object of `js`, whose operators may accept anything.
    Unknown,
}

impl Family {
    fn of(value: &Dynamic) -> Self {
        match value {
            _ if value.is_unit() => Self::Missing,
            _ if value.is_int() || value.is_float() || value.is::<LargeInteger>() => Self::Number,
            _ if value.is_string() || value.is_char() || HandleType::of(value).is_some() => Self::Text,
            _ if value.is_bool() => Self::Boolean,
            _ if value.is_array() || value.is::<crate::tree::ArrayTree>() => Self::Array,
            _ if value.is_map() || value.is::<crate::tree::MapTree>() => Self::Map,
            _ if value.is_blob() => Self::Blob,
            _ if value.is_fnptr() => Self::Function,
            _ if value.is_timestamp() => Self::Timestamp,
            _ => Self::Unknown,
        }
    }
}

/// Returns whether two values exist, and are of types that can be compared.
pub(super) fn are_alike(left: &Dynamic, right: &Dynamic) -> bool {
    let families = [left, right].map(Family::of);
    !families.contains(&Family::Missing) && (families[0] == families[1] || families.contains(&Family::Unknown))
}

/// Returns whether `()` is written in a part of the text.
pub(super) fn mentions_unit(part: Part<'_>) -> bool {
    let mut is_found = false;
    part.walk(&mut |part| is_found |= matches!(part, Part::Expression(Expr::Unit(_))));
    is_found
}

/// Returns whether an expression is a constant, a variable or a member of one, which can be read at any time.
pub(super) fn is_stored(expression: &mut Expr) -> bool {
    let is_plain = |part: &&mut Expr| {
        part.is_constant() || matches!(part, Expr::Variable(..) | Expr::ThisPtr(_) | Expr::Property(..))
    };
    visit::chain(expression).iter().all(is_plain)
}

/// One side of a comparison, with what a message needs to say about it.
pub(super) struct Operand {
    /// The whole operand, or the owner of a [`Member::Computed`].
    pub(super) expression: Expr,
    member: Option<Member>,
    text: Option<String>,
    pub(super) is_literal: bool,
    pub(super) keys: Keys,
}

/// The last step of an operand such as `health.status`.
enum Member {
    /// The owner is in a variable, where it can be read again. That spares a copy for each comparison.
    Stored { owner: Expr, key: ImmutableString },
    /// The owner is the result of a call, which must not be repeated.
    Computed { property: Expr, key: ImmutableString },
}

/// The value of an [`Operand`].
pub(super) struct Seen<'a> {
    pub(super) operand: &'a Operand,
    pub(super) value: Dynamic,
    owner: Option<Dynamic>,
}

impl Operand {
    pub(super) fn new(mut expression: Expr) -> Self {
        let text = text_of(&mut expression);
        let mut keys = Keys::default();
        keys.add(&mut expression);
        let is_literal = node::is_literal(&expression) || matches!(expression, Expr::InterpolatedString(..));
        let is_stored = is_stored(&mut expression);

        let member = split_last(&expression).and_then(|(owner, last)| match &last {
            Expr::StringConstant(key, _) if is_stored => Some(Member::Stored {
                owner,
                key: key.clone(),
            }),
            Expr::Property(names, _) if is_stored => Some(Member::Stored {
                owner,
                key: names.2.clone(),
            }),
            Expr::Property(names, _) => {
                expression = owner;
                Some(Member::Computed {
                    key: names.2.clone(),
                    property: last,
                })
            }
            _ => None,
        });
        Self {
            expression,
            member,
            text,
            is_literal,
            keys,
        }
    }

    pub(super) fn evaluate(&self, context: &mut EvalContext) -> EngineResult<Seen<'_>> {
        let value = evaluate(context, &self.expression)?.flatten();
        let Some(Member::Computed { property, key }) = &self.member else {
            return Ok(self.with_value(value));
        };

        let member = value
            .as_map_ref()
            .map(|map| map.get(key.as_str()).map(Dynamic::flatten_clone));
        let member = match member {
            Ok(member) => member.unwrap_or_default(),
            Err(_) => member_of(context, &value, property.clone())?,
        };
        Ok(Seen {
            owner: Some(value),
            ..self.with_value(member)
        })
    }

    pub(super) fn with_value(&self, value: Dynamic) -> Seen<'_> {
        Seen {
            operand: self,
            value,
            owner: None,
        }
    }
}

impl Seen<'_> {
    /// Returns a clause such as "`health.status` is missing (did you mean 'Status'?)".
    pub(super) fn describe(&self, context: &mut EvalContext) -> String {
        let subject = match &self.operand.text {
            Some(text) => format!("`{text}`"),
            None if self.value.is_unit() => "a value".to_owned(),
            None => brief(&self.value),
        };
        if !self.value.is_unit() {
            return format!("{subject} is {}", type_with_article(&open_tree(self.value.clone())));
        }
        let proposal = self.similar_key(context).map(|key| format!(" (did you mean '{key}'?)"));
        format!("{subject} is missing{}", proposal.unwrap_or_default())
    }

    fn similar_key(&self, context: &mut EvalContext) -> Option<String> {
        let (owner, key) = match self.operand.member.as_ref()? {
            Member::Stored { owner, key } => (evaluate(context, owner).ok()?.flatten(), key),
            Member::Computed { key, .. } => (self.owner.clone()?, key),
        };
        let owner = open_tree(owner).try_cast::<Map>()?;
        let keys = || {
            owner
                .keys()
                .map(|known| known.as_str())
                .filter(|known| *known != key.as_str())
        };
        let similar = keys().find(|known| known.eq_ignore_ascii_case(key));
        let similar = similar.or_else(|| nearest(key, keys()));
        Some(similar.or((key == "length").then_some("len()"))?.to_owned())
    }
}

/// Reads a property of a value, or calls a method on a copy of it.
pub(super) fn member_of(context: &mut EvalContext, owner: &Dynamic, rhs: Expr) -> EngineResult<Dynamic> {
    let position = rhs.position();
    let lhs = node::constant(position, owner.clone());
    let access = Expr::Dot(Box::new(BinaryExpr { lhs, rhs }), ASTFlags::empty(), position);
    Ok(evaluate(context, &access)?.flatten())
}

/// Says why two values cannot be compared, and how to write the comparison if that is meant.
pub(super) fn explain(context: &mut EvalContext, left: &Seen<'_>, right: &Seen<'_>) -> String {
    let is_missing = left.value.is_unit() || right.value.is_unit();
    let sides = [left, right]
        .into_iter()
        .filter(|side| side.value.is_unit() == is_missing);
    let mut clauses: Vec<String> = sides.map(|side| side.describe(context)).collect();
    clauses.dedup();

    let remedy = match (left.value.is_unit(), right.value.is_unit()) {
        (true, true) => "if nothing is expected, compare with (); if both may be missing, compare [a] with [b]",
        (false, false) => CONVERSION,
        _ => DEFAULT_VALUE,
    };
    format!("{}\n  {remedy}", clauses.join(" and "))
}

pub(super) const CONVERSION: &str = "convert one side, for example with parse_int(text) or value.to_string()";
pub(super) const DEFAULT_VALUE: &str = "if it may be missing, give it a default, as in (value ?? 0), or test for ()";

/// Splits `a.b.c` into `a.b` and `c`. Returns `None` if it is no chain, or has a `?.`.
pub(super) fn split_last(chain: &Expr) -> Option<(Expr, Expr)> {
    let (Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _)) = chain else {
        return None;
    };
    if flags.contains(ASTFlags::NEGATED) {
        return None;
    }
    let is_last = |rest: &Expr, flags: &ASTFlags| {
        flags.contains(ASTFlags::BREAK) || !matches!(rest, Expr::Dot(..) | Expr::Index(..))
    };
    if is_last(&pair.rhs, flags) {
        return Some((pair.lhs.clone(), pair.rhs.clone()));
    }

    let (rhs, last) = split_last(&pair.rhs)?;
    let ends_here = matches!(&pair.rhs, Expr::Dot(next, flags, _) | Expr::Index(next, flags, _)
        if is_last(&next.rhs, flags));
    let pair = Box::new(BinaryExpr {
        lhs: pair.lhs.clone(),
        rhs,
    });
    let owner = match chain {
        Expr::Index(.., position) if ends_here => Expr::Index(pair, *flags | ASTFlags::BREAK, *position),
        Expr::Index(.., position) => Expr::Index(pair, *flags, *position),
        _ => Expr::Dot(pair, *flags, chain.position()),
    };
    Some((owner, last))
}

/// Returns the text of a variable, a call or a chain of them. It shortens the arguments that are not strings.
fn text_of(expression: &mut Expr) -> Option<String> {
    let arguments = |arguments: &[Expr]| match arguments {
        [] => "()".to_owned(),
        [Expr::StringConstant(text, _)] => format!("({text:?})"),
        _ => "(…)".to_owned(),
    };
    let mut text = String::new();
    for part in visit::chain(expression) {
        text += &match part {
            Expr::Property(names, _) => format!(".{}", names.2),
            Expr::MethodCall(call, _) => format!(".{}{}", call.name, arguments(&call.args)),
            Expr::StringConstant(key, _) if !text.is_empty() => format!("[{key:?}]"),
            _ if !text.is_empty() => "[…]".to_owned(),
            Expr::Variable(variable, ..) => variable.1.to_string(),
            Expr::ThisPtr(_) => "this".to_owned(),
            Expr::FnCall(call, _) if call.is_qualified() => {
                format!("{}::{}{}", call.namespace, call.name, arguments(&call.args))
            }
            Expr::FnCall(call, _) if !call.is_operator_call() => format!("{}{}", call.name, arguments(&call.args)),
            _ => return None,
        };
    }
    Some(text)
}

/// Returns the error of a test that has ordered two unlike values, unless it is waiting for a condition.
pub(super) fn unlike_order(
    context: &mut EvalContext,
    (left, operator, right): (&Seen<'_>, &str, &Seen<'_>),
    position: Position,
) -> Option<Box<rhai::EvalAltResult>> {
    let run = Run::in_tag(context.tag())?;
    let failures = run.extension::<crate::failures::Failures>();
    if failures.is_in_condition() {
        return None;
    }

    let reason = explain(context, left, right);
    let message = format!("'{operator}' is always false here, because {reason}");
    let error = NativeError::without_number("script.unlike_values", ErrorName::TypeError, message);
    Some(
        failures
            .insist(&run, error, context.source(), position)
            .into_engine_error(position),
    )
}
