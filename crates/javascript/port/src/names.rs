//! Names: which words Rhai reserves, and how names are converted.

use agencysh_js::member_name;

use crate::syntax::{Expr, ExprKind};

/// The function that `debugger` calls. No function of a script gets this name, as it would be called instead.
pub(crate) const BREAKPOINT: &str = "breakpoint";

/// Words that translations avoid as names, although Rhai accepts them.
const ALSO_RESERVED: [&str; 5] = ["exit", "extern", "global", "pub", "undefined"];

/// A shorter name that ends in `s`, such as `res`, is not treated as a plural.
const MIN_PLURAL_LENGTH: usize = 4;

pub(crate) fn is_reserved(word: &str) -> bool {
    agencysh_js::loader::modules::is_reserved(word) || ALSO_RESERVED.contains(&word)
}

/// Returns whether a word can follow a dot.
pub(crate) fn is_member_name(word: &str) -> bool {
    is_name(word) && !is_reserved(word)
}

fn is_name(word: &str) -> bool {
    let mut letters = word.trim_start_matches('_').chars();
    letters.next().is_some_and(|first| first.is_ascii_alphabetic())
        && letters.all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

/// The closest name that Rhai accepts for a variable or function.
pub(crate) fn rhai_name(name: &str) -> String {
    let clean = name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");

    if is_reserved(&clean) || clean == BREAKPOINT {
        format!("{clean}_")
    } else if is_name(&clean) {
        clean
    } else if clean.chars().all(|letter| letter == '_') {
        "unused".to_owned()
    } else {
        // Rhai needs a letter before the first digit
        format!("v{clean}")
    }
}

/// Returns the Rhai name of an export, adding `_` to a reserved word. `None` if `js::require` could not map it back.
pub(crate) fn export_name(name: &str) -> Option<String> {
    let written = rhai_name(name);
    if member_name(&written) != name {
        return None;
    }
    Some(written)
}

/// Returns the singular: `servers` becomes `server`.
pub(crate) fn singular(list: &Expr) -> Option<String> {
    let name = match &list.kind {
        ExprKind::Name(name) => name,
        ExprKind::Member { name, .. } => name,
        ExprKind::Call { callee, .. } => match &callee.kind {
            ExprKind::Member { object, name, .. }
                if matches!(name.as_str(), "filter" | "slice" | "sort" | "reverse") =>
            {
                return singular(object);
            }
            _ => return None,
        },
        _ => return None,
    };

    if let Some(stem) = name.strip_suffix("ies") {
        return Some(format!("{stem}y"));
    }
    if let Some(stem) = name.strip_suffix("sses") {
        return Some(format!("{stem}ss"));
    }
    if name.ends_with("ss") || name.len() < MIN_PLURAL_LENGTH {
        return None;
    }
    name.strip_suffix('s').map(str::to_owned)
}
