//! The rules that JavaScript adds to the [pass](agencysh_runtime::rewrite) over a syntax tree.
//!
//! | Module | Applies to | Rule |
//! |---|---|---|
//! | `key_order` | any script that uses objects | the keys of a `js::object` keep their order |
//! | `templates` | any script that uses objects | `js::text` and `js::error` convert each value of a template |
//! | `closure_names` | any script that uses objects | a closure in `js::function` and the like has a name |
//! | `members` | any script that uses objects | `object.name` and `object.name(…)` reach the member directly |
//! | `early_binding` | JavaScript that is run | calls of `js` and accesses to members are resolved once |
//!
//! JavaScript also reads a key that one of Rhai's maps lacks as `undefined`, as if each of its chains had a `?.`.

mod closure_names;
mod early_binding;
mod key_order;
mod members;
mod templates;

use agencysh_runtime::library;
use agencysh_runtime::prelude::Run;
use agencysh_runtime::rewrite::visit::Part;
use agencysh_runtime::rewrite::{Analysis, SyntaxTree, missing_keys};
use rhai::Engine;

use members::MemberFunctions;

pub(crate) use key_order::written_key;

/// Applies the rules that look for literals.
pub(crate) fn apply_first(tree: &mut SyntaxTree) {
    // Any function of `js` may reach `require`, through a getter for example.
    tree.analysis.loads_modules |= tree.analysis.uses_namespace("js");

    if uses_objects(&tree.analysis) {
        key_order::apply(&mut tree.code, &tree.literals);
        tree.code.walk_up(&mut templates::apply);
        tree.name_closures(closure_names::unwrap);
    }
}

/// Applies the other rules. Early binding has to be last, because its nodes hide their operands.
pub(crate) fn apply_last(engine: &Engine, run: &Run, tree: &mut SyntaxTree, is_translated: bool) {
    // The inputs of a session share their functions, so each of them has to be ordinary Rhai.
    let is_javascript = is_translated && !tree.analysis.is_session_input;
    if is_javascript || uses_objects(&tree.analysis) {
        let members = run.extension::<MemberFunctions>();
        tree.native_functions = members.functions(engine, &tree.analysis, is_javascript);
    }
    if !is_translated {
        return;
    }

    tree.code.walk_up(&mut |part| match part {
        Part::Statement(statement) if is_javascript => early_binding::bind_statement(statement),
        Part::Expression(expression) => {
            if is_javascript {
                early_binding::bind_expression(expression);
            }
            missing_keys::allow_all_keys(expression);
        }
        _ => {}
    });
}

/// Returns whether a script may get hold of the objects of `js`.
fn uses_objects(analysis: &Analysis) -> bool {
    let mut imports = analysis.imported_paths.iter();
    analysis.is_session_input
        || analysis.uses_namespace("js")
        || imports.any(|path| library::module_name(path).starts_with("arangosh/"))
}
