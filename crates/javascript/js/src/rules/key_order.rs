//! Lets `js::object(#{ b: 1, a: 2 })` know the order in which its keys are written.
//!
//! Rhai sorts the keys of a map. So if a literal in `js::object(…)` or `js::list(…)` has unsorted keys, each of them
//! gets a number in front. No script sees such a map: it goes straight to the function, which removes the numbers.

use agencysh_runtime::rewrite::MapLiterals;
use agencysh_runtime::rewrite::visit::{Code, Part};
use rhai::{Dynamic, Expr};

/// Starts a numbered key. Unicode reserves this noncharacter for the internal use of programs.
const MARKER: char = '\u{FDD0}';

/// All numbers have this many digits, so that they sort as strings.
const DIGITS: usize = 7;

/// Returns a key as the script has written it.
pub(crate) fn written_key(key: &str) -> &str {
    let written = key.strip_prefix(MARKER).and_then(|numbered| numbered.get(DIGITS..));
    written.unwrap_or(key)
}

/// Numbers the keys in the arguments of the functions that keep their order.
pub(super) fn apply(code: &mut Code, literals: &MapLiterals) {
    code.walk_up(&mut |part| {
        if let Part::Expression(Expr::FnCall(call, _)) = part
            && matches!(&call.namespace.path[..], [root] if root.name == "js")
            && matches!(call.name.as_str(), "object" | "list")
        {
            for argument in &mut call.args {
                number_keys(argument, literals);
            }
        }
    });
}

/// Numbers the keys of the unsorted maps in a literal, and in the literals that are its elements or members.
fn number_keys(literal: &mut Expr, literals: &MapLiterals) {
    literals.restore(literal);
    match literal {
        Expr::Array(elements, _) => elements.iter_mut().for_each(|element| number_keys(element, literals)),
        Expr::Map(map, _) => {
            // Rhai evaluates a literal by filling in a copy of `template`, so that must have the same keys.
            let (members, template) = &mut **map;
            if !members.iter().map(|(key, _)| key.as_str()).is_sorted() {
                template.clear();
                for (index, (key, _)) in members.iter_mut().enumerate() {
                    key.name = format!("{MARKER}{index:0DIGITS$}{}", key.name).into();
                    template.insert(key.as_str().into(), Dynamic::UNIT);
                }
            }
            members.iter_mut().for_each(|(_, value)| number_keys(value, literals));
        }
        _ => {}
    }
}
