//! arangosh's template tag `aql`, which turns the values in a query into bind parameters. It sends no requests.
//!
//! ```rhai
//! import "arangosh/aql" as aql;
//! let built = aql::aql(["RETURN ", " + ", ""], [7, 7]);
//! assert::equal(built.query, "RETURN @value0 + @value0");
//! assert::equal(built.bindVars.value0, 7);
//! ```

import "<stdlib>/arangosh/support/api" as api;

/// Returns `query` and `bindVars` for the strings of a template and the values between them.
///
/// `aql::aql(strings: List, rest: List) -> Object`
///
/// A collection or a view becomes `@@valueN`. A result of `aql` or `literal` is inserted as text, and undefined is left
/// out. Any other value becomes `@valueN`; identical values share one parameter.
fn aql(strings, rest) {
    let template = js::object(#{ strings: strings, args: rest });
    let built = js::object(#{ query: "", bindVars: #{} });
    append_template(built, js::map_of(), template);

    // The template is kept so that a query that embeds this one can renumber the parameters.
    built._source = js::function(|identity| template, #{ name: "_source", source: "() => template" });
    built
}

/// Returns a value that `aql` inserts as text.
///
/// `aql::literal(text?: any) -> Object`
fn literal() { literal(()) }
fn literal(text) {
    if js::is_object(text) && js::is_function(text?.toAQL) {
        return text;
    }

    let text = if text == () { "" } else { js::text(text) };
    js::object(#{ toAQL: || text })
}

/// Returns the result of `aql` for values with a separator between them, by default a space.
///
/// `aql::join(values: List, separator?: string) -> Object`
fn join(values) { join(values, ()) }
fn join(values, separator) {
    // A template has one more string than values: for three values, `["", separator, separator, ""]`.
    let strings = [""];
    strings.pad(values.len, separator ?? " ");
    aql(strings + [""], values)
}

/// Appends a template to the query and the bind parameters in `built`.
///
/// `names` maps the values that are bound already to their parameters. Like `built`, it is a JavaScript object, so the
/// caller sees the changes.
private fn append_template(built, names, template) {
    built.query += template.strings[0];
    for position in 0..template.args.len {
        append_value(built, names, template.args[position]);
        built.query += template.strings[position + 1];
    }
}

/// Appends one value of a template: a nested result of `aql`, a literal, or else a bind parameter.
///
/// The name of a parameter for a collection or view begins with `@`, so the query refers to it as `@@valueN`.
private fn append_value(built, names, value) {
    let is_object = js::is_object(value);
    if is_object && js::is_function(value._source) {
        append_template(built, names, js::invoke(value._source));
    } else if is_object && js::is_function(value.toAQL) {
        built.query += js::text(value.toAQL());
    } else if !js::is_undefined(value) {
        let is_source = is_object && (value.isArangoCollection == true || value.isArangoView == true);
        if !names.has(value) {
            let name = `${if is_source { "@" } else { "" }}value${names.size}`;
            names.set(value, name);
            built.bindVars[name] = if is_source { js::apply_method(value, "name", []) } else { value };
        }
        built.query += "@" + names.get(value);
    }
}
