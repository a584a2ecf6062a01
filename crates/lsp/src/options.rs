//! The keys that a function accepts in a map of options.
//!
//! A built-in function declares them. A function of the standard library passes them to one of the [`CHECKS`], so they
//! are read from that call.

use std::ops::Range;

use agencysh_natives::reference::NativeDoc;
use agencysh_runtime::script::stdlib;
use agencysh_syntax::index::{DeclarationKind, ScriptIndex, Target};
use agencysh_syntax::tokens::TokenKind;

/// The functions whose arguments are the given options, and a map or an array of the known ones. They are in
/// `options`, `errors` and `db/adapter`.
const CHECKS: [&str; 3] = ["checked", "check_options", "options"];

/// Maximum number of calls that a map is followed through.
const MAX_CALLS: usize = 6;

/// Returns the keys of the argument at `position`; none if it is not a map of options.
pub(crate) fn keys(function: &NativeDoc, position: usize) -> Vec<String> {
    if let Some(options) = function.options.filter(|options| options.argument == position) {
        return options.keys().into_iter().map(str::to_owned).collect();
    }

    let count = function.signature.parameters.len();
    let index = module(&function.namespace);
    let mut keys = index
        .and_then(|index| checked_keys(&index, &function.name, (position, count), MAX_CALLS))
        .unwrap_or_default();
    keys.sort();
    keys.dedup();
    keys
}

fn module(path: &str) -> Option<ScriptIndex> {
    Some(ScriptIndex::new(stdlib::module_source(path)?.to_owned()))
}

/// Follows the parameter at `position`, of the overload with `count` parameters, to the first check of its keys.
fn checked_keys(
    index: &ScriptIndex,
    name: &str,
    (position, count): (usize, usize),
    calls: usize,
) -> Option<Vec<String>> {
    let calls = calls.checked_sub(1)?;
    let function = index.functions_named(name).find(
        |function| matches!(&function.kind, DeclarationKind::Function { parameters, .. } if parameters.len() == count),
    )?;
    let parameter = items(index, index.token_at(function.range.end)).get(position)?.start;
    let parameter = &index.name_at(index.code[parameter].start)?.target;

    index.references(parameter).skip(1).find_map(|used| {
        let (callee, position) = index.unfinished_call(used.start)?;
        let arguments = items(index, index.token_at(callee.range.end));
        arguments.get(position).filter(|argument| argument.len() == 1)?;
        let place = (position, arguments.len());

        let further = match &callee.target {
            Target::Function(name) => checked_keys(index, name, place, calls),
            Target::ModuleItem { module: alias, name } => {
                let imported = index.import_path(alias).and_then(module);
                imported.and_then(|imported| checked_keys(&imported, name, place, calls))
            }
            _ => return None,
        };
        if position > 0 || !CHECKS.contains(&&index.text[callee.range.clone()]) {
            return further;
        }

        // A check may add keys of its own, such as `timeout`.
        let listed = listed_keys(index, arguments.get(1)?.clone());
        Some([listed, further.unwrap_or_default()].concat())
    })
}

/// Returns the keys in a sum of maps, arrays of strings, and the variables or constants that hold such.
fn listed_keys(index: &ScriptIndex, tokens: Range<usize>) -> Vec<String> {
    let mut keys = Vec::new();
    for at in outermost(index, tokens) {
        if ["#{", "["].contains(&index.token(at)) {
            let items = items(index, at).into_iter();
            keys.extend(items.map(|item| index.token(item.start).trim_matches('"').to_owned()));
        }

        let name = index
            .name_at(index.code[at].start)
            .filter(|name| name.range == index.token_range(at));
        match name.map(|name| &name.target) {
            Some(Target::Local(local)) => keys.extend(listed_keys(index, index.declarations[*local].value.clone())),
            Some(Target::ModuleItem { module: alias, name }) => {
                if let Some(imported) = index.import_path(alias).and_then(module)
                    && let Some(constant) = imported.exports().find(|export| export.name == *name)
                {
                    keys.extend(listed_keys(&imported, constant.value.clone()));
                }
            }
            _ => {}
        }
    }
    keys
}

/// Returns the tokens of each argument, element or member in the bracket that token `open` opens.
pub(crate) fn items(index: &ScriptIndex, open: usize) -> Vec<Range<usize>> {
    let close = close_index(index, open);
    let commas = outermost(index, open + 1..close).filter(|at| index.token(*at) == ",");

    let mut start = open + 1;
    let items = commas
        .chain([close])
        .map(|end| std::mem::replace(&mut start, end + 1)..end);
    items.filter(|item| !item.is_empty()).collect()
}

/// Returns the tokens of a range, but of each pair of brackets only the opening one.
fn outermost(index: &ScriptIndex, tokens: Range<usize>) -> impl Iterator<Item = usize> {
    let next = move |at: &usize| match index.code.get(*at)?.kind {
        TokenKind::Open => Some(close_index(index, *at) + 1),
        _ => Some(at + 1),
    };
    std::iter::successors(Some(tokens.start), next).take_while(move |at| *at < tokens.end)
}

/// A bracket that is not closed extends to the end of the text.
fn close_index(index: &ScriptIndex, open: usize) -> usize {
    let pair = index.brackets.iter().find(|(start, _)| *start == open);
    pair.map_or(index.code.len(), |(_, close)| *close)
}
