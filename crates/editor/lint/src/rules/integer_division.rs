//! `7 / 2` is 3.
//!
//! In JavaScript it is 3.5. But integer division is often intended, so the rule is silent if the surrounding code
//! suggests that, for example if the quotient is an index.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::semantic::{Node, NodeKind, RhaiType};

/// Operators that suggest whole numbers.
const INTEGER_OPERATORS: &[&str] = &["!=", "%", "&", "..", "..=", "<<", "==", ">>", "^", "|"];

/// Functions that take whole numbers, or make them.
const INTEGER_FUNCTIONS: &[&str] = &[
    "chop",
    "crop",
    "extract",
    "floor",
    "get",
    "insert",
    "int",
    "pad",
    "pad_end",
    "pad_start",
    "range",
    "remove",
    "repeat",
    "split",
    "sub_string",
    "to_int",
    "truncate",
];

/// Methods that are pointless for whole numbers.
const FLOAT_METHODS: &[&str] = &["ceiling", "round", "to_fixed", "to_float"];

pub(super) fn check(division: Node<'_>) -> Option<Diagnostic> {
    let ("/", dividend, divisor) = division.binary()? else {
        return None;
    };
    let divides_integers = is_integer(divisor) && (is_integer(dividend) || is_average(dividend, divisor));
    if !divides_integers {
        return None;
    }
    // `6 / 2` loses nothing, and `6 / 0` is an error of its own.
    if let (NodeKind::Integer(dividend), NodeKind::Integer(divisor)) = (dividend.kind(), divisor.kind())
        && dividend.checked_rem(*divisor).is_none_or(|remainder| remainder == 0)
    {
        return None;
    }

    let wants_fraction = division
        .parent()
        .and_then(Node::method)
        .is_some_and(|name| FLOAT_METHODS.contains(&name));
    if !wants_fraction && is_deliberate(division, dividend, divisor) {
        return None;
    }

    let hint =
        Hint::new("convert one operand to get a float: a.to_float() / b; (a / b).to_int() makes the intent explicit");
    let diagnostic = division.diagnostic("warning.integer_division", "integer division discards the remainder");
    Some(diagnostic.with_hint(hint.with_fix(float_literal_fix(divisor))))
}

/// Turns a divisor that is a decimal literal into a float: `2` becomes `2.0`.
fn float_literal_fix(divisor: Node<'_>) -> Option<Fix> {
    let NodeKind::Integer(_) = divisor.kind() else {
        return None;
    };
    let range = divisor.range();
    let literal = &divisor.script.source.index.text[range.clone()];

    let is_decimal = literal.chars().all(|digit| digit.is_ascii_digit());
    if !is_decimal {
        return None;
    }
    Some(Fix::replace(range, format!("{literal}.0")))
}

fn is_integer(value: Node<'_>) -> bool {
    value.value_type() == Some(RhaiType::Integer)
}

/// `sum / list.len()` after `let sum = 0`: whether the fraction is lost depends on the data.
fn is_average(sum: Node<'_>, count: Node<'_>) -> bool {
    if count.method() != Some("len") {
        return false;
    }
    let Some(sum) = sum.variable() else {
        return false;
    };

    let adds_float = sum.changes().any(|change| {
        change
            .node
            .descendants()
            .any(|part| part.value_type() == Some(RhaiType::Float))
    });
    sum.initial_value().is_some_and(is_integer) && !adds_float
}

/// Returns whether the code around a division shows that its author wants a whole number.
fn is_deliberate(division: Node<'_>, dividend: Node<'_>, divisor: Node<'_>) -> bool {
    // `done * 100 / total`
    let is_scaled = dividend.operator() == Some("*");
    // `n /= 10` is the usual way to strip digits.
    let is_assignment = division.operator().is_none();

    let follows_variables = true;
    is_scaled || is_assignment || needs_integer(division, follows_variables) || has_remainder_by(divisor)
}

/// Returns whether the script also uses this divisor with `%`: `seconds / 60` and `seconds % 60`.
fn has_remainder_by(divisor: Node<'_>) -> bool {
    let mut operations = divisor.script.nodes().filter_map(Node::binary);
    operations.any(|(operator, _, modulus)| operator == "%" && modulus.kind() == divisor.kind())
}

/// Returns whether the surrounding code needs an integer, or works just as well with one.
///
/// With `follows_variables`, the uses of a variable that receives the value count as well. Only one variable is
/// followed, so that `n = n / 2` does not recurse forever.
fn needs_integer(value: Node<'_>, follows_variables: bool) -> bool {
    let Some(parent) = value.parent() else { return false };
    let is_half = value
        .binary()
        .is_some_and(|(.., divisor)| *divisor.kind() == NodeKind::Integer(2));

    match parent.kind() {
        NodeKind::Index | NodeKind::Switch => true,
        NodeKind::Method(name) | NodeKind::Call { name, .. } => INTEGER_FUNCTIONS.contains(&name.as_str()),
        // This covers majorities, such as `votes > total / 2` and `total / 2 + 1`.
        NodeKind::Operator(name) if is_half && ["+", "<", "<=", ">", ">="].contains(&name.as_str()) => true,
        NodeKind::Operator(name) if name == "+" || name == "-" || name == "/" => {
            needs_integer(parent, follows_variables)
        }
        NodeKind::Operator(name) => INTEGER_OPERATORS.contains(&name.as_str()),
        NodeKind::Let | NodeKind::Assignment { .. } if follows_variables => {
            let mut variables = parent.declared().chain(parent.child(0).variable());
            let follows_further = false;
            variables.any(|variable| variable.uses().any(|usage| needs_integer(usage, follows_further)))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn a_lost_fraction_is_reported() {
        assert_fixed(
            "warning.integer_division",
            "let n = 7; print(n / 2);",
            "let n = 7; print(n / 2.0);",
        );
        assert_reported(
            "warning.integer_division",
            &[
                "sleep(1 / 10);",
                "fn share(good, all) { good.len() / all.len() * 100 }",
                "fn average(list) { let sum = 0; for x in list { sum += x; } sum / list.len() }",
                "let n = 7; print((n / 2).ceiling(), n % 2);",
            ],
        );
    }

    #[test]
    fn floats_unknown_types_and_whole_results_are_not_reported() {
        assert_silent(&[
            "print(7 / 2.0, 8 / 2, 7.to_float() / 2);",
            "fn half(x) { x / 2 }",
            "fn average(list) { let sum = 0.0; for x in list { sum += x; } sum / list.len() }",
            "fn median(list) { list[list.len() / 2] }",
            "fn median(list) { let middle = list.len() / 2; list[middle - 1] }",
            "fn majority(agents) { agents.len() / 2 + 1 }",
            "let s = 61; print(s / 60, s % 60);",
            "let status = 404; print(status / 100 == 4, (status / 7).to_int(), status * 100 / 7);",
        ]);
    }
}
