//! Makes the functions of the standard library check their [declared options](crate::options).
//!
//! Such a function finds all its options in the map, with their defaults or `()`. If the map is optional, the function
//! gets an overload without it.

use std::num::NonZeroUsize;

use rhai::{ASTFlags, EvalContext, Ident, Position, ScriptFuncDef, Stmt};

use super::{node, visit};
use crate::argument::{as_float, as_integer, type_with_article};
use crate::options::{self, Declarations};
use crate::prelude::*;
use crate::source::stdlib;
use crate::{into_plain, tree};

const PARAMETER: &str = "options";

/// Applies the rule to the functions of a module of the standard library.
pub(super) fn apply(module: &str, functions: &mut Vec<ScriptFuncDef>) {
    for signature in stdlib::OPTIONS {
        let function = signature.function;
        let Some(name) = function.strip_prefix(module).and_then(|rest| rest.strip_prefix("::")) else {
            continue;
        };
        let has_options = |function: &&mut ScriptFuncDef| function.params.last().is_some_and(|last| last == PARAMETER);
        let Some(full) = functions.iter_mut().filter(has_options).find(|full| full.name == name) else {
            continue;
        };

        let mut short = full.clone();
        short.params.pop();
        let declared = options::declared(function, &[stdlib::OPTIONS]);
        let other_map = short.params.last().filter(|_| signature.follows_map).cloned();

        // The variable takes the place of the parameter, so that the parser's offsets of all variables stay right.
        let known = Declarations::clone(&declared);
        define_options(full, Some(NonZeroUsize::MIN), move |context| {
            let given = context.scope().get(PARAMETER).map(Dynamic::flatten_clone);
            completed(given.map(as_map).transpose()?, &known).map_err(|error| match &other_map {
                Some(other) if error.kind() == "argument.invalid" => {
                    let message = format!("{}; other keys belong in the {other}", error.message());
                    error.with_message(message)
                }
                _ => error,
            })
        });

        let is_taken = |other: &ScriptFuncDef| other.name == name && other.params.len() == short.params.len();
        if signature.is_optional && !functions.iter().any(is_taken) {
            define_options(&mut short, None, move |_| completed(None, &declared));
            functions.push(short);
        }
    }
}

/// Begins a function with `let options = …`. `place` is the offset of the variable that it replaces, if any.
fn define_options(
    function: &mut ScriptFuncDef,
    place: Option<NonZeroUsize>,
    value: impl Fn(&EvalContext) -> Result<Dynamic> + Send + Sync + 'static,
) {
    let (name, pos) = (PARAMETER.into(), Position::NONE);
    let value = node::new(pos, move |context| {
        value(context).map_err(|error| error.into_engine_error(pos))
    });
    let statement = Stmt::Var(Box::new((Ident { name, pos }, value, place)), ASTFlags::empty(), pos);
    visit::body(function).statements_mut().insert(0, statement);
}

fn as_map(given: Dynamic) -> Result<Map> {
    into_plain(tree::open_tree(given)).try_cast_result().map_err(|other| {
        let example = as_float(&other).map(|seconds| format!(", such as #{{ timeout: {seconds} }}"));
        let (example, found) = (example.unwrap_or_default(), type_with_article(&other));
        NativeError::wrong_type(format!("options must be a map{example}, not {found}"))
    })
}

fn completed(given: Option<Map>, declared: &Declarations) -> Result<Dynamic> {
    let mut map = CallOptions::new(given, Declarations::clone(declared))?.into_map();
    for option in declared.iter() {
        let value = map.entry(option.name.into()).or_default();
        if let Some(integer) = as_integer(value).filter(|_| option.types == ["integer"]) {
            *value = integer.into();
        }
    }
    Ok(map.into())
}
