//! Types of expressions, where they are evident from the source.
//!
//! A script that is being typed rarely parses, so this works on tokens, backwards from the end of an operand. An
//! *operand* is a literal or a name with any members, calls and indexes, such as `a.b(1)[2]`. Parameters named `last`,
//! `open` and `at` are indexes of tokens, and `steps` is what remains of `MAX_STEPS`.

use agencysh_natives::handle;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::reference::NativeDoc;
use agencysh_syntax::cursor::{self, Receiver};
use agencysh_syntax::index::{Declaration, NameTarget, ScriptIndex};
use agencysh_syntax::tokens::TokenKind;

use crate::reference::{NO_MODULE, function_doc, language_functions, methods, result_type};

/// Maximum number of variables that a type is followed through.
const MAX_STEPS: usize = 8;

/// The type of one of arangosh's objects is the name of its module, which has this prefix.
const ARANGOSH_PREFIX: &str = "arangosh/";

/// Infers types from literals and from the signatures in the reference. Types have the same names as there.
pub struct Inference<'a> {
    /// The libraries that the script can use.
    pub catalogue: &'static Catalogue,
    /// The script, which may be unfinished.
    pub index: &'a ScriptIndex,
    /// Returns the type of a variable that the script does not declare, or of a member of it. Used by the REPL.
    pub outer_type: &'a dyn Fn(&Receiver<'_>) -> Option<String>,
}

impl<'a> Inference<'a> {
    pub(crate) fn new(catalogue: &'static Catalogue, index: &'a ScriptIndex) -> Self {
        Self {
            catalogue,
            index,
            outer_type: &|_| None,
        }
    }

    /// Returns the type of the operand that ends before token `end` of `code`.
    pub fn type_before(&self, end: usize) -> Option<String> {
        self.operand_type(end.checked_sub(1)?, MAX_STEPS)
    }

    /// Returns the type of a variable's initial value.
    pub(crate) fn declared_type(&self, declaration: &Declaration) -> Option<String> {
        self.value_type(declaration, MAX_STEPS)
    }

    /// Returns the options that are not given yet, if a key of a map begins at `offset` and the map is an argument of
    /// a known function.
    pub fn option_keys(&self, offset: usize) -> Option<Vec<String>> {
        let index = self.index;
        let map = cursor::map_argument(index.text.get(..offset)?)?;
        let (name, position) = index.unfinished_call(map)?;
        let function = self.callee(index.token_at(name.range.end), MAX_STEPS)?;

        let given = map_keys(index, index.token_at(map));
        let options = self.catalogue.options_at(&function, position);
        let keys = options.into_iter().map(|option| option.name);
        let mut keys: Vec<String> = keys.filter(|key| !given.contains(key)).map(str::to_owned).collect();
        keys.sort();
        Some(keys)
    }

    /// Returns the type of a declaration's value, provided that it has one and that this is a single operand.
    fn value_type(&self, declaration: &Declaration, steps: usize) -> Option<String> {
        let value = declaration.value.clone();
        let last = value.end.checked_sub(1)?;
        if last < value.start {
            return None;
        }

        // An operator may change the type.
        if operand_start(self.index, last) != value.start {
            return None;
        }
        self.operand_type(last, steps)
    }

    /// Returns the type of the operand that ends with the token `last`.
    fn operand_type(&self, last: usize, steps: usize) -> Option<String> {
        let index = self.index;
        let steps = steps.checked_sub(1)?;
        let token = index.code.get(last)?;
        let text = index.token(last);

        // A variable of the script shadows one of the REPL.
        let receiver = cursor::receiver(&index.text, &index.code[..=last]);
        if let Receiver::Variable { name, .. } = &receiver
            && !index
                .visible_at(token.start)
                .any(|own| own.name == *name && !own.is_import())
            && let Some(outer) = (self.outer_type)(&receiver)
        {
            return Some(outer);
        }

        let type_name = match token.kind {
            TokenKind::String if text.starts_with('\'') => "char",
            TokenKind::String => "string",
            TokenKind::Number if text.contains('.') => "float",
            TokenKind::Number => "integer",
            TokenKind::Word if ["true", "false"].contains(&text) => "boolean",
            TokenKind::Word => match &index.name_at(token.start)?.target {
                NameTarget::Local(declaration) => return self.value_type(&index.declarations[*declaration], steps),
                // A property such as `server.cluster` is named after its type.
                NameTarget::Key(key) if key == "cluster" => {
                    // This holds only if the operand before the dot is a handle.
                    handle::type_named(&self.operand_type(last.checked_sub(2)?, steps)?)?;
                    handle::type_named(key)?.name
                }
                _ => return None,
            },
            TokenKind::Close => {
                let open = index.open_index(last)?;
                match index.token(open) {
                    "#{" => "map",
                    // A bracket after an operand is an index. Its type is known only directly after a call: `f()[0]`.
                    "[" if open == 0 || !ends_operand(index, open - 1) => "array",
                    "[" if index.token(open - 1) == ")" => {
                        handle::element_type(&self.callee(index.open_index(open - 1)?, steps)?)?
                    }
                    "(" => return call_type(self.catalogue, &self.callee(open, steps)?),
                    _ => return None,
                }
            }
            _ => return None,
        };
        Some(type_name.to_owned())
    }

    /// Returns the function of the call with this opening parenthesis.
    fn callee(&self, open: usize, steps: usize) -> Option<NativeDoc> {
        let index = self.index;
        let catalogue = self.catalogue;
        let callee = open.checked_sub(1)?;

        let doc = match &index.name_at(index.code[callee].start)?.target {
            NameTarget::Function(function) => {
                return Some(function_doc(index.functions_named(function).next()?, NO_MODULE));
            }
            NameTarget::ModuleItem { module, name } => match index.import_path(module) {
                Some(path) => catalogue.module_reference(path).iter().find(|doc| doc.name == *name),
                None => catalogue.function_docs(module).find(|doc| doc.name == *name),
            },
            NameTarget::Unknown(function) if callee > 1 && [".", "?."].contains(&index.token(callee - 1)) => {
                let methods = match self.operand_type(callee - 2, steps).as_deref() {
                    Some(module) if module.starts_with(ARANGOSH_PREFIX) => {
                        catalogue.module_reference(module).iter().collect()
                    }
                    receiver_type => methods(catalogue, receiver_type),
                };
                methods.into_iter().find(|doc| doc.name == *function)
            }
            NameTarget::Unknown(function) => language_functions(function).next(),
            _ => None,
        };
        doc.cloned()
    }
}

/// Returns the type of a function's result.
///
/// If one of arangosh's functions returns an object that has its own module, the type is the name of that module.
fn call_type(catalogue: &Catalogue, function: &NativeDoc) -> Option<String> {
    let result = result_type(&function.signature)?;
    let module = format!("{ARANGOSH_PREFIX}{result}");
    let is_object = function.namespace.starts_with(ARANGOSH_PREFIX) && !catalogue.module_reference(&module).is_empty();
    Some(if is_object { module } else { result.to_owned() })
}

/// Index of the first token of an operand whose last token is `last`.
fn operand_start(index: &ScriptIndex, last: usize) -> usize {
    let mut at = last;
    loop {
        if let Some(open) = index.open_index(at) {
            at = open;
            // A call or an index belongs to the operand before it.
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

/// Returns the keys of the map that token `open` begins; none if it begins something else.
pub(crate) fn map_keys(index: &ScriptIndex, open: usize) -> Vec<&str> {
    if !["#{", "{"].contains(&index.token(open)) {
        return Vec::new();
    }

    let end = closing_bracket(index, open);
    let mut keys = Vec::new();
    let mut at = open + 1;
    while at < end {
        match index.code[at].kind {
            // The keys of nested maps do not count.
            TokenKind::Open => at = closing_bracket(index, at),
            TokenKind::Word if index.token(at + 1) == ":" => keys.push(index.token(at)),
            _ => {}
        }
        at += 1;
    }
    keys
}

/// Returns the index of the token that closes a bracket. An unclosed bracket extends to the end of the script.
fn closing_bracket(index: &ScriptIndex, open: usize) -> usize {
    match index.brackets.iter().find(|(start, _)| *start == open) {
        Some((_, close)) => *close,
        None => index.code.len(),
    }
}

#[cfg(test)]
mod tests {
    use agencysh_test_support::engine::CATALOGUE;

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
            assert_eq!(
                Inference::new(&CATALOGUE, &index)
                    .type_before(index.code.len())
                    .as_deref(),
                expected,
                "{text}"
            );
        }
    }
}
