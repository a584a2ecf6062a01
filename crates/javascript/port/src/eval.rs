//! Lets the text of a direct `eval` use the variables around the call.
//!
//! The call gets a second argument, an object with accessors for these variables. The later passes thus see that each
//! of them may be read and assigned there.

use std::collections::BTreeMap;

use crate::TranslateError;
use crate::scopes::{BindingKind, FILE, Scopes};
use crate::source::JsSource;
use crate::syntax::Span;

/// Adds the argument to each direct `eval`. If the top level of the file `is_global`, the calls there need none.
pub(crate) fn pass_variables(source: JsSource, is_global: bool) -> Result<JsSource, TranslateError> {
    if !source.text.contains("eval") {
        return Ok(source);
    }

    let scopes = Scopes::of(&source.program.body);
    let mut edits = Vec::new();
    for usage in scopes.globals.get("eval").into_iter().flatten() {
        let Some((call, [text])) = usage.expr.and_then(|name| scopes.call_of(name)) else {
            continue;
        };

        let mut visible: Vec<_> = (0..scopes.bindings.len())
            .filter(|id| scopes.scope_of(*id).contains(usage.at))
            .collect();
        let are_global = is_global && visible.iter().all(|id| source.is_outermost(&scopes, *id));
        let is_in_global_scope = usage.function == FILE && are_global;
        if is_in_global_scope || text.is_spread() {
            continue;
        }

        // The innermost declaration of a name comes last, and replaces the others.
        visible.sort_by_key(|id| scopes.scope_of(*id).start);
        let bindings = visible.iter().map(|id| &scopes.bindings[*id]);
        let kinds: BTreeMap<_, _> = bindings.map(|binding| (&binding.name, binding.kind)).collect();
        let members: String = kinds.into_iter().map(|(name, kind)| accessors(name, kind)).collect();

        let closing_parenthesis = call.span.end - ")".len();
        let after_argument = source.between(text.span.end, closing_parenthesis);
        let comma = if after_argument.trim_end().ends_with(',') {
            ""
        } else {
            ","
        };
        edits.push((Span::at(closing_parenthesis), format!("{comma} {{ {members}}}")));
    }

    if edits.is_empty() {
        return Ok(source);
    }
    source.edited(edits)
}

/// Returns the JavaScript for a getter and a setter that forward to the variable `name`, with a trailing comma.
fn accessors(name: &str, kind: BindingKind) -> String {
    let assignment = if kind == BindingKind::Const {
        "throw new TypeError('Assignment to constant variable.')".to_owned()
    } else {
        format!("{name} = new_{name}")
    };
    format!("get {name}() {{ return {name}; }}, set {name}(new_{name}) {{ {assignment}; }}, ")
}
