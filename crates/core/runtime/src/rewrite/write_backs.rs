//! Keeps Rhai from writing back an element that it has used up.
//!
//! For a tree or an object of `js`, `list[0]` is a temporary value. In `list[0].to_string().len()`, Rhai moves that
//! value into the first method, which leaves `()` in its place. If a later method may change its own receiver, Rhai
//! then assigns the temporary value to `list[0]`. The setter would see the same arguments as for `list[0] = ()`. So
//! such an index gets a tag, which Rhai passes on to the setter, and which maps and arrays ignore.
//!
//! Rhai does the same for a slice of a string, which has no setter of ours: after `text[0..4].to_lower().pop()`, the
//! text would lack its first four characters (docs/explanation/dependencies.md). So the slice is cut from a copy of the
//! string, unless its first method is meant to change it. That is wrong for an element of an array or a map, which any
//! method may change. So if only the run shows that an index is a range, such a chain is an error.

use std::ops::{Range, RangeInclusive};

use rhai::{ASTFlags, BinaryExpr, Dynamic, Expr, FnCallExpr, FuncRegistration, INT, ImmutableString, Module, Position};

use super::node;
use super::visit::{self, Part};
use crate::NativeError;
use crate::library::Catalogue;
use crate::tree::{is_reader, is_writer};

/// The tag of an index that is not the target of an assignment.
const INNER_INDEX: i16 = i16::MIN;

/// The method that returns a copy of its receiver.
const COPY: &str = "copy__";

pub(crate) fn register_function(module: &mut Module) {
    let registration = FuncRegistration::new(COPY).with_purity(true);
    registration.set_into_module(module, |receiver: &mut Dynamic| receiver.flatten_clone());
}

/// Returns whether an indexer's setter has to ignore these arguments.
pub fn is_empty_write_back(index: &Dynamic, value: &Dynamic) -> bool {
    value.is_unit() && i16::try_from(index.tag()) == Ok(INNER_INDEX)
}

pub(super) fn apply(part: Part<'_>, catalogue: &'static Catalogue) {
    let Part::Expression(chain @ (Expr::Dot(..) | Expr::Index(..))) = part else {
        return;
    };
    let mut steps = visit::chain(chain).split_off(1);
    let Some(last_method) = steps.iter().rposition(|step| matches!(step, Expr::MethodCall(..))) else {
        return;
    };

    let mut slices = Vec::new();
    for position in 0..last_method {
        // It takes one step to use an element up, and a later method to cause the write-back.
        let Some(first_use) = (position..last_method).find(|&later| !is_index(steps[later])) else {
            break;
        };
        // `take` leaves `()` behind on purpose.
        let is_take = |call: &FnCallExpr| call.name == "take" && call.args.is_empty();
        if !is_index(steps[position]) || is_method(steps[first_use], is_take) {
            continue;
        }

        if is_method(steps[first_use], |call| is_writer(&call.name)) {
            tag(steps[position], Vec::new(), catalogue);
        } else if is_range(steps[position]) {
            slices.push(position);
        } else {
            let later_methods = steps[first_use + 1..].iter().filter_map(|step| match step {
                Expr::MethodCall(call, _) => Some(call.name.clone()),
                _ => None,
            });
            let later_methods = later_methods.collect();
            tag(steps[position], later_methods, catalogue);
        }
    }

    for position in slices.into_iter().rev() {
        // The slice is copied too, because Rhai fails if it has to write `()` into the bits of an integer.
        let copy = format!("{COPY}()");
        insert_step(chain, position + 1, &copy);
        insert_step(chain, position, &copy);
    }
}

fn is_index(step: &Expr) -> bool {
    !matches!(step, Expr::Property(..) | Expr::MethodCall(..))
}

fn is_method(step: &Expr, test: impl Fn(&FnCallExpr) -> bool) -> bool {
    matches!(step, Expr::MethodCall(call, _) if test(call))
}

/// Returns whether an index is written as a range.
fn is_range(index: &Expr) -> bool {
    match node::inner(index) {
        Expr::FnCall(call, _) => matches!(call.name.as_str(), ".." | "..="),
        Expr::DynamicConstant(value, _) => holds_range(value),
        _ => false,
    }
}

fn holds_range(value: &Dynamic) -> bool {
    value.is::<Range<INT>>() || value.is::<RangeInclusive<INT>>()
}

/// Makes an index carry the tag. It refuses to be a range if one of `later_methods` may cause a write-back.
fn tag(index: &mut Expr, later_methods: Vec<ImmutableString>, catalogue: &'static Catalogue) {
    // Rhai counts `for_each` as a change, whatever its callback does.
    let may_change = move |method: &ImmutableString| method == "for_each" || !is_reader(catalogue, method);

    node::wrap(index, move |context, expression| {
        let mut index = node::evaluate(context, expression)?.flatten();
        if holds_range(&index) && later_methods.iter().any(may_change) {
            let message = "these methods could delete the slice from its string: store the slice in a variable first";
            return Err(NativeError::bad_parameter(message).into_engine_error(expression.position()));
        }
        index.set_tag(INNER_INDEX.into());
        Ok(index)
    });
}

/// Inserts a method call such as `name()` before the step at `position`, where the first step has position 0.
pub(super) fn insert_step(chain: &mut Expr, position: usize, call: &str) {
    // Rhai nests a chain to the right. The link of a step holds the previous step, and the rest of the chain.
    let mut link = chain;
    for _ in 0..position {
        let (Expr::Dot(pair, ..) | Expr::Index(pair, ..)) = link else {
            return;
        };
        link = &mut pair.rhs;
    }
    let (Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _)) = link else {
        return;
    };

    let call = Expr::MethodCall(node::parse_method_call(call).into(), Position::NONE);
    let previous = std::mem::replace(&mut pair.lhs, call);
    // The call is optional if the step is.
    let flags = *flags & ASTFlags::NEGATED;
    let link_position = link.position();
    let pair = BinaryExpr {
        lhs: previous,
        rhs: link.take(),
    };
    *link = Expr::Dot(pair.into(), flags, link_position);
}
