//! Types of expressions, where they are evident from the source.

use agencysh_natives::reference::{functions_of, module_reference};
use agencysh_syntax::index::{Declaration, ScriptIndex, Target};
use agencysh_syntax::tokens::TokenKind;

use crate::reference::{REFERENCE, function_doc, result_type};

/// Maximum number of variables that a type is followed through.
const MAX_STEPS: usize = 8;

/// Returns the type of the operand that ends before token `end` of `code`, named as in signatures.
pub(crate) fn type_before(index: &ScriptIndex, end: usize) -> Option<String> {
    operand_type(index, end.checked_sub(1)?, MAX_STEPS)
}

/// Returns the type of a variable's initial value.
pub(crate) fn declared_type(index: &ScriptIndex, declaration: &Declaration) -> Option<String> {
    value_type(index, declaration, MAX_STEPS)
}

/// Index of the first token of an operand whose last token is `last`.
fn operand_start(index: &ScriptIndex, last: usize) -> usize {
    let mut at = last;
    loop {
        if let Some(open) = index.open_index(at) {
            at = open;
            // a call or an index belongs to the operand before it
            let is_postfix = at > 0 && ["(", "[", "?["].contains(&index.token(at)) && ends_operand(index, at - 1);
            if is_postfix {
                at -= 1;
                continue;
            }
        }

        match at.checked_sub(2) {
            Some(before) if [".", "?.", "::"].contains(&index.token(at - 1)) => at = before,
            _ => return at,
        }
    }
}

/// Returns whether a token is a word or a closing bracket.
fn ends_operand(index: &ScriptIndex, at: usize) -> bool {
    index.code[at].kind == TokenKind::Word || index.open_index(at).is_some()
}

fn value_type(index: &ScriptIndex, declaration: &Declaration, steps: usize) -> Option<String> {
    let value = declaration.value.clone();
    let last = value.end.checked_sub(1).filter(|last| *last >= value.start)?;

    // an operator may change the type
    if operand_start(index, last) != value.start {
        return None;
    }
    operand_type(index, last, steps)
}

fn operand_type(index: &ScriptIndex, last: usize, steps: usize) -> Option<String> {
    let steps = steps.checked_sub(1)?;
    let token = index.code.get(last)?;
    let text = index.token(last);

    let type_name = match token.kind {
        TokenKind::String if text.starts_with('\'') => "char",
        TokenKind::String => "string",
        TokenKind::Number if text.contains('.') => "float",
        TokenKind::Number => "integer",
        TokenKind::Word if ["true", "false"].contains(&text) => "boolean",
        TokenKind::Word => match &index.name_at(token.start)?.target {
            Target::Local(declaration) => {
                return value_type(index, &index.declarations[*declaration], steps);
            }
            _ => return None,
        },
        TokenKind::Close => {
            let open = index.open_index(last)?;
            match index.token(open) {
                "#{" => "map",
                "[" if open == 0 || !ends_operand(index, open - 1) => "array",
                "(" => return call_type(index, open, steps),
                _ => return None,
            }
        }
        _ => return None,
    };
    Some(type_name.to_owned())
}

/// Type of the result of the call with this opening parenthesis.
fn call_type(index: &ScriptIndex, open: usize, steps: usize) -> Option<String> {
    let callee = open.checked_sub(1)?;
    let name = index.name_at(index.code[callee].start)?;

    let signature = match &name.target {
        Target::Function(function) => function_doc(index.functions_named(function).next()?, "").signature,
        Target::ModuleItem { module, name } => {
            let doc = match index.import_path(module) {
                Some(path) => module_reference(path).iter().find(|doc| doc.name == *name),
                None => functions_of(module).find(|doc| doc.name == *name),
            };
            doc?.signature.clone()
        }
        Target::Unknown(function) if callee > 1 && [".", "?."].contains(&index.token(callee - 1)) => {
            let receiver_type = operand_type(index, callee - 2, steps);
            let methods = REFERENCE.methods(receiver_type.as_deref());
            methods.iter().find(|doc| doc.name == *function)?.signature.clone()
        }
        Target::Unknown(function) => REFERENCE.language_functions(function).next()?.signature.clone(),
        _ => return None,
    };
    result_type(&signature).map(str::to_owned)
}

/// Keys of the map that a variable is declared with.
pub(crate) fn declared_keys<'a>(index: &'a ScriptIndex, declaration: &Declaration) -> Vec<&'a str> {
    let start = declaration.value.start;
    let close = index
        .brackets
        .iter()
        .find(|(open, _)| *open == start)
        .map(|(_, close)| *close);
    let (Some(close), "#{") = (close, index.token(start)) else {
        return Vec::new();
    };

    let mut depth = 0_usize;
    let mut keys = Vec::new();
    for at in start + 1..close {
        match index.code[at].kind {
            TokenKind::Open => depth += 1,
            TokenKind::Close => depth = depth.saturating_sub(1),
            TokenKind::Word if depth == 0 && index.token(at + 1) == ":" => keys.push(index.token(at)),
            _ => {}
        }
    }

    keys
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn types_follow_from_literals_and_signatures() {
        for (text, expected) in [
            ("\"a\"", Some("string")),
            ("[1, 2]", Some("array")),
            ("let m = #{ a: 1 }; m", Some("map")),
            ("let l = [1]; l[0]", None),
            ("agency::current()", Some("Agency")),
            ("let a = agency::current(); let b = a; b", Some("Agency")),
            ("let t = fs::read(\"x\"); t.split(\",\")", Some("array")),
            ("let t = 1 + f(2); t", None),
            ("\"a\".len()", Some("integer")),
            ("f(1)", None),
            ("logs::create().leader()", Some("Server")),
            ("import \"db\" as d; d::databases()", Some("array")),
        ] {
            let index = ScriptIndex::new(text.to_owned());
            assert_eq!(type_before(&index, index.code.len()).as_deref(), expected, "{text}");
        }
    }
}
