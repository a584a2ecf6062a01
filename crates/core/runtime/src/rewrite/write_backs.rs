//! Lets an indexer tell an assignment of `()` from the write-back of an element that Rhai has used up.
//!
//! For a tree or an object of `js`, `list[0]` is a temporary value. In `list[0].to_string().len()`, Rhai moves that
//! value into the first method, which leaves `()` in its place. If a later method may change its own receiver, Rhai
//! then assigns the temporary value to `list[0]`. The setter would see the same arguments as for `list[0] = ()`. So
//! such an index gets a tag, which Rhai passes on to the setter, and which maps and arrays ignore.

use rhai::{Dynamic, Expr};

use super::node;
use super::visit::{self, Part};

/// The tag of an index that is not the target of an assignment.
const INNER_INDEX: i16 = i16::MIN;

/// Returns whether an indexer's setter has to ignore these arguments.
pub fn is_empty_write_back(index: &Dynamic, value: &Dynamic) -> bool {
    value.is_unit() && i16::try_from(index.tag()) == Ok(INNER_INDEX)
}

pub(super) fn apply(part: Part<'_>) {
    let Part::Expression(chain @ (Expr::Dot(..) | Expr::Index(..))) = part else {
        return;
    };
    let mut steps = visit::chain(chain).split_off(1);
    let Some(last_method) = steps.iter().rposition(|step| matches!(step, Expr::MethodCall(..))) else {
        return;
    };

    // This method leaves `()` behind on purpose.
    if steps
        .iter()
        .any(|step| matches!(step, Expr::MethodCall(call, _) if call.name == "take" && call.args.is_empty()))
    {
        return;
    }

    // It takes one step to use an element up, and a later one to cause the write-back.
    steps.truncate(last_method.saturating_sub(1));
    for step in steps {
        if !matches!(step, Expr::Property(..) | Expr::MethodCall(..)) {
            node::wrap(step, |context, index| {
                let mut index = node::evaluate(context, index)?.flatten();
                index.set_tag(INNER_INDEX.into());
                Ok(index)
            });
        }
    }
}
