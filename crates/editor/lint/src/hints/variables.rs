//! Unknown variables and modules.

use agencysh_runtime::nearest;
use agencysh_syntax::index::DeclarationKind;

use super::{handles, javascript};
use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::kinds;
use crate::names::KnownNames;

/// Reports an unknown variable, whose `name` may have a `module::` prefix.
pub(crate) fn unknown(name: &str, offset: usize, names: &KnownNames<'_>) -> Diagnostic {
    let message = format!("unknown variable '{name}'");
    let diagnostic = names.source.diagnostic(kinds::SCRIPT_UNKNOWN_VARIABLE, offset, message);

    let hint = match name.rsplit_once("::") {
        Some((module, item)) => module_variable_hint(module, item, &diagnostic, names),
        None => scope_hint(name, offset, names)
            .or_else(|| namespace_hint(name, offset, names))
            .or_else(|| javascript::object_hint(name, offset, names))
            .or_else(|| javascript::construct_hint(&names.source.index, offset))
            .unwrap_or_else(|| undeclared_hint(name, offset, names)),
    };
    diagnostic.with_hint(hint)
}

/// Returns the hint for `module::item`, which may be a function, misspelled, or not exported.
fn module_variable_hint(module: &str, item: &str, diagnostic: &Diagnostic, names: &KnownNames<'_>) -> Hint {
    let name = format!("{module}::{item}");
    if module == "global" {
        return Hint::new("global:: has the constants of the file, for its functions");
    }
    if names.functions().any(|function| function == name) {
        return Hint::new(format!(
            "a function is called with parentheses: {name}(…), and passed as a closure: |x| {name}(x)"
        ));
    }

    let of_current = handles::current_member_hint(names.catalogue(), module, item);
    if let Some(hint) = of_current.or_else(|| javascript::exports_hint(module, item, names)) {
        return hint;
    }

    match nearest(item, &names.variables_of(module).unwrap_or_default()) {
        Some(near) => Hint::did_you_mean(diagnostic.range.clone(), &format!("{module}::{near}")),
        None => Hint::new(format!(
            "modules expose only exported variables: export const {item} = …;"
        )),
    }
}

/// Explains why a variable of the script is not visible.
fn scope_hint(name: &str, offset: usize, names: &KnownNames<'_>) -> Option<Hint> {
    let index = &names.source.index;
    let declarations = index
        .declarations
        .iter()
        .filter(|declaration| declaration.name == name && !declaration.is_import());
    // Use the nearest declaration before the error, or else the first one after it.
    let declaration = declarations.min_by_key(|declaration| {
        let is_later = declaration.range.start > offset;
        let distance = declaration.range.start.abs_diff(offset);
        (is_later, distance)
    })?;

    let line = index.line_before(declaration.range.start).0 + 1;
    let is_in_function = index.functions().any(|function| function.full_range.contains(&offset));

    match declaration.kind {
        DeclarationKind::Constant if declaration.is_global && is_in_function => {
            let global = format!("global::{name}");
            let hint = Hint::new(format!("functions see constants of the file as {global}"));
            return Some(hint.with_fix(Fix::replace(names.source.range_at(offset), global)));
        }
        DeclarationKind::Function { .. } => {
            let text = format!("before its definition, a function is written Fn(\"{name}\")");
            return Some(Hint::new(text));
        }
        _ => {}
    }

    // JavaScript has parameters in places where Rhai has none, as in `x => x + 1`. The caller explains those.
    if javascript::construct_hint(index, offset).is_some() {
        return None;
    }

    let text = if declaration.range.start > offset {
        format!("it is declared later, in line {line}")
    } else if declaration.full_range.contains(&offset) {
        format!("it does not exist yet: declare it first, let {name} = (); in a closure of a map, the map is `this`")
    } else if declaration.is_global {
        format!(
            "functions see only their parameters: pass '{name}' of line {line} as one\nto share it, write \
             const {name} = cell::create(…); and call get, set or modify of global::{name}"
        )
    } else {
        format!("'{name}' of line {line} is out of scope: it ends with its block")
    };
    Some(Hint::new(text))
}

/// Returns the hint for a namespace that is used like a variable, as in `agency.get(…)`.
fn namespace_hint(name: &str, offset: usize, names: &KnownNames<'_>) -> Option<Hint> {
    let index = &names.source.index;
    let dot = index.token_at(offset) + 1;
    let member = if index.token(dot) == "." {
        index.token(dot + 1)
    } else {
        ""
    };

    let function = format!("{name}::{member}");
    if names.functions().any(|known| known == function) {
        let fix = Fix::replace(index.token_range(dot), "::");
        return Some(Hint::new(format!("'{name}' is a namespace: write {function}(…)")).with_fix(fix));
    }

    let catalogue = names.catalogue();
    if !catalogue.has_short_forms(name) {
        return None;
    }
    handles::current_member_hint(catalogue, name, member).or_else(|| {
        let text = format!("'{name}' is a namespace: write {name}::NAME(…), or {name}::current() for its handle");
        Some(Hint::new(text))
    })
}

/// Returns the hint for a name that the script declares nowhere. It may be a namespace with a member that it lacks, a
/// misspelled variable, or a built-in function that is used as a value.
fn undeclared_hint(name: &str, offset: usize, names: &KnownNames<'_>) -> Hint {
    let index = &names.source.index;
    let next = index.token_at(offset) + 1;

    if index.token(next) == "." && names.modules().contains(name) {
        let fix = Fix::replace(index.token_range(next), "::");
        return Hint::new(format!("'{name}' is a namespace: write {name}::")).with_fix(fix);
    }

    let visible = index.visible_at(offset).filter(|variable| !variable.is_import());
    if let Some(near) = nearest(name, visible.map(|variable| &variable.name)) {
        return Hint::did_you_mean(names.source.range_at(offset), near);
    }

    // The name is the only argument of a method, as in `list.map(parse_int)`, where `next` is the last token.
    let is_callback = next >= 4 && [next - 4, next - 2, next].map(|at| index.token(at)) == [".", "(", ")"];
    if is_callback && names.host_functions().contains_key(name) {
        return Hint::new(format!("a built-in function is passed as a closure: |x| {name}(x)"));
    }
    Hint::new(format!("declare it first: let {name} = …;"))
}

/// Reports an unknown module, and suggests a similar name, the replacement for an object of arangosh, or an import.
pub(super) fn unknown_module(name: &str, offset: usize, names: &KnownNames<'_>) -> Diagnostic {
    let index = &names.source.index;
    let diagnostic = names
        .source
        .diagnostic(kinds::SCRIPT_UNKNOWN_MODULE, offset, format!("unknown module '{name}'"));
    let import = format!("import \"{name}\" as {name};");

    let hint = if let Some(near) = nearest(name, names.modules()) {
        let start = diagnostic.range.start;
        Hint::did_you_mean(index.token_range(index.token_at(start)), near)
    } else {
        let of_arangosh = javascript::construct_hint(index, offset);
        of_arangosh.unwrap_or_else(|| Hint::new(format!("import it first: {import}")))
    };
    diagnostic.with_hint(hint)
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_hints};

    #[test]
    fn near_misses_constants_and_imports_are_fixed() {
        const KIND: &str = "script.unknown_variable";
        assert_fixed(KIND, "let total = 0; print(totl);", "let total = 0; print(total);");
        assert_fixed(KIND, "const A = 1; fn f() { A }", "const A = 1; fn f() { global::A }");
        assert_fixed(KIND, "cluster.leader();", "cluster::leader();");
        assert_fixed(KIND, "fs.exists(\"a\");", "fs::exists(\"a\");");

        assert_fixed("script.unknown_module", "tiem::now();", "time::now();");
    }

    #[test]
    fn hints_say_why_a_variable_is_not_visible() {
        assert_hints(&[
            ("let limit = 1;\nfn f() { limit }", "pass 'limit' of line 1"),
            ("let count = 0; fn set_up() { count += 1; }", "cell::create"),
            ("const all = []; all.push(1);", "cell::create"),
            ("fn f() { agency.get(`A`) }", "write agency::get(…)"),
            ("let a = agency;", "agency::current()"),
            ("cluster.backend", "write cluster::current().backend"),
            ("cluster::seed", "write cluster::current().seed"),
            ("cluster.dbservers()", "'cluster::servers(\"dbserver\")'"),
            ("db.create(`a`)", "write db::create(…)"),
            ("db._create(`a`)", "write db::create(…)"),
            ("arango.GET(`/`)", "write arango::get(…)"),
            ("agencyMgr.getAt(`A`)", "write agency::get(…)"),
            ("agencyMgr", ":language javascript"),
            ("db.orders.count()", ":language javascript"),
            ("cluster::start(#{})", "cluster::launch"),
            ("crypto::jwt_encode(1)", "jwt::encode"),
            ("{ let inner = 1; } inner", "out of scope"),
            ("late;\nlet late = 1;", "declared later, in line 2"),
            ("let m = #{ get: || m.x };", "`this`"),
            ("[1].map(twice); fn twice(x) { x * 2 }", "Fn(\"twice\")"),
            ("[\"1\"].map(parse_int)", "|x| parse_int(x)"),
            ("assert.equal(1, 1)", "write assert::"),
            ("// let gone = 1;\ngone", "declare it first"),
        ]);
    }
}
