//! Hints for JavaScript syntax in a Rhai file. Whole JavaScript files are handled by the translator.

use std::ops::Range;

use agencysh_natives::reference::arangosh_names::replacements;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::reference::NativeDoc;
use agencysh_syntax::index::ScriptIndex;

use super::values::MAP_LOOP;
use crate::diagnostic::Hint;
use crate::names::KnownNames;

pub(super) const PORT_ADVICE: &str = "`agencysh port FILE.js` translates JavaScript";

/// Token patterns around an error, each with advice on how to write the construct in Rhai.
///
/// `^` precedes the token of the error, `_` is any token, and `/` separates alternatives.
const CONSTRUCTS: &[(&[&str], &str)] = &[
    (
        &[
            "for ^[",
            "for _ ^,",
            "for ( ^let/const/var [",
            "^Object . entries",
            ". ^entries/items ( )",
        ],
        MAP_LOOP,
    ),
    (
        &["for ( ^let/const/var", "for ( _ ^of/in", "for _ ^of"],
        "loops are written for x in list { … }, for i in 0..3 { … }",
    ),
    (&["^var"], "variables are declared with let"),
    (
        &["let/const ^[/{"],
        "there is no destructuring: let a = list[0]; let b = map.b;",
    ),
    (&["let/const _ ^,"], "each variable has its own let"),
    (&["^null/undefined/void"], "the empty value is written ()"),
    (
        &["^function", "function ( ^_"],
        "functions are written fn name(x) { … }, closures |x| …",
    ),
    (
        &["^=>", "=/(/, ^_ =>", "( ^_ ) =>", "( ^_ , _ ) =>"],
        "closures are written |x| x + 1",
    ),
    (&["{ _ ^:", "{ ^_ :"], "maps are written #{ a: 1, \"b\": 2 }"),
    (&["^?"], "`if` is an expression: if x > 0 { \"a\" } else { \"b\" }"),
    (&["^===/!=="], "== and != never convert"),
    (&["^++/--"], "write x += 1, x -= 1"),
    (&["^..."], "arrays and maps are joined with a + b"),
    (
        &["^typeof/instanceof"],
        "type_of(x) returns \"string\", \"i64\", \"f64\", \"bool\", \"array\", \"map\", \"()\"",
    ),
    (
        &["^case", "^default :"],
        "cases are written switch x { 1 | 2 => \"few\", _ => \"many\" }",
    ),
    (&["^finally"], "there is no finally: clean up in catch and after it"),
    (
        &["throw ^new"],
        "throw \"message\"; or throw errors::of_kind(\"my.kind\", \"message\");",
    ),
    (
        &["^class", "^new _ (/::/.", "./:: ^new ("],
        "there are no classes: a function returns a map, whose closures use `this`\n\
         js::construct(class, …) creates an object of a class that was ported from JavaScript",
    ),
    (&["^delete _ ./["], "map.remove(\"key\") removes a key"),
    (
        &["^require", "^module/exports ."],
        "modules are imported: import \"name\" as name; their functions need no export",
    ),
    (&["^console"], "print(values) prints, log::info(text) logs"),
    (&["^JSON"], "write json::parse(text), json::stringify(value)"),
    (
        &["^Math"],
        "write max(a, b), x.floor(), x.abs(); random:: has random numbers",
    ),
    (&["^Object . fromEntries"], "write [[key, value], …].to_map()"),
    (&["^Object"], "maps have methods: map.keys(), map.values()"),
    (
        &["^wait_for/waitFor (", "time :: ^wait_for/wait_until/wait"],
        "wait::poll(|| condition, #{ timeout: 10 }) waits until a function returns true",
    ),
    (
        &["regex :: ^match/exec", ". ^match ("],
        "write regex::find(text, pattern), or regex::is_match(text, pattern)",
    ),
    (&["^Date"], "write time::now(), time::iso8601()"),
    (
        &["^instanceManager", "^global . instanceManager"],
        "this declares arangosh's object: let instanceManager = js::globals().instanceManager;",
    ),
    (
        &["^internal ./::"],
        "`agencysh doc internal.download`, for example, shows what replaces a function of arangosh",
    ),
];

/// The members of JavaScript's arrays, strings, numbers and objects that differ in Rhai by more than their case. Each
/// has its name in Rhai, or else what to write instead.
const MEMBERS: &[(&str, &str)] = &[
    ("at", "value[index]; a negative index counts from the end"),
    ("ceil", "ceiling"),
    ("charAt", "text[index]"),
    ("charCodeAt", "text[index].to_int()"),
    ("concat", "a + b"),
    ("every", "all"),
    ("fill", "list.map(|x| value), or list.pad(length, value)"),
    ("findIndex", "index_of"),
    ("findLast", "list.reversed().find(test)"),
    (
        "findLastIndex",
        "list.reversed().index_of(test), which counts from the end",
    ),
    ("flatMap", "list.map(mapper).flat()"),
    ("forEach", "for x in list { … }"),
    ("groupBy", "list.group_by(|x| x.key)"),
    ("has", "contains"),
    ("hasOwnProperty", "contains"),
    ("includes", "contains"),
    (
        "lastIndexOf",
        "text.last_index_of(part), or list.reversed().index_of(x), which counts from the end",
    ),
    ("length", "len"),
    ("localeCompare", "a < b, or list.order()"),
    ("matchAll", "regex::find_all(text, pattern)"),
    ("pow", "x ** n"),
    ("reduceRight", "reduce_rev"),
    ("replaceAll", "replaced"),
    ("search", "text.index_of(part), or regex::find(text, pattern)"),
    ("size", "len"),
    ("slice", "value.extract(start..end), or value.extract(start)"),
    ("substr", "sub_string"),
    ("substring", "text.extract(start..end)"),
    ("toLowerCase", "to_lower"),
    ("toPrecision", "x.to_fixed(decimals)"),
    ("toReversed", "reversed"),
    ("toSorted", "order"),
    ("toSpliced", "list.splice(start, count, items), which changes the list"),
    ("toUpperCase", "to_upper"),
    ("trimEnd", "text.trimmed(), which trims both ends"),
    ("trimStart", "text.trimmed(), which trims both ends"),
    ("trunc", "to_int"),
    ("unique", "list.sort(); list.dedup();"),
    ("unshift", "list.insert(0, x)"),
];

/// Returns the hint for a construct of JavaScript at the offset of an error.
pub(super) fn construct_hint(index: &ScriptIndex, offset: usize) -> Option<Hint> {
    let error = index.token_at(offset);
    let (_, rhai) = CONSTRUCTS
        .iter()
        .find(|(patterns, _)| patterns.iter().any(|pattern| matches(index, error, pattern)))?;
    Some(Hint::new(format!("{rhai}\n{PORT_ADVICE}")))
}

/// Returns the hint for an object that arangosh's JavaScript has, such as `db`. If one of our functions replaces the
/// member that follows it, the hint names that.
pub(super) fn object_hint(name: &str, offset: usize, names: &KnownNames<'_>) -> Option<Hint> {
    let module = match name {
        "agencyMgr" => "agency_mgr",
        "arango" | "db" => name,
        _ => return None,
    };

    let index = &names.source.index;
    let dot = index.token_at(offset) + 1;
    let member = if index.token(dot) == "." {
        index.token(dot + 1)
    } else {
        ""
    };
    let advice = match replacement(names.catalogue(), name, member) {
        Some(function) => format!("write {function}(…)"),
        None if name == "agencyMgr" => "Rhai has agency::, agents::, logs:: and the rest of the manager".to_owned(),
        None => format!("Rhai has the functions of {name}::"),
    };
    Some(Hint::new(format!(
        "{advice}\n'{name}' is JavaScript's, as in a .js file or after `:language javascript` in the REPL\n\
         this declares it in Rhai: let {name} = js::require(\"arangosh/{module}\");"
    )))
}

/// Returns the name of the function that replaces a method of arangosh: `db::use_database` for `db._useDatabase`.
fn replacement(catalogue: &Catalogue, object: &str, method: &str) -> Option<String> {
    let docs = catalogue
        .namespaces()
        .flat_map(|namespace| catalogue.function_docs(namespace));
    let docs: Vec<NativeDoc> = docs.cloned().collect();

    let renamed = format!("{object}::{}", snake_case(method.trim_start_matches('_')));
    let documented = replacements(&docs, &format!("{object}.{method}")).first().copied();
    let doc = documented.or_else(|| docs.iter().find(|doc| doc.signature.callee == renamed))?;
    Some(doc.signature.callee.clone())
}

/// Returns the hint for a missing `module::item`, if that module has been ported with its object `exports`.
pub(super) fn exports_hint(module: &str, item: &str, names: &KnownNames<'_>) -> Option<Hint> {
    if !names.has_module_object(module) {
        return None;
    }
    let path = names.source.index.import_path(module).unwrap_or(module);
    Some(Hint::new(format!(
        "an import does not see what this module assigns to `exports`: write js::require({path:?}).{item}\n\
         js::construct(class, …) creates an object of a class"
    )))
}

/// Returns whether a pattern of [`CONSTRUCTS`] matches around the token with the index `error`.
fn matches(index: &ScriptIndex, error: usize, pattern: &str) -> bool {
    let before = pattern.split(' ').take_while(|part| !part.starts_with('^')).count();
    let Some(first) = error.checked_sub(before) else {
        return false;
    };

    pattern.split(' ').zip(first..).all(|(part, at)| {
        let mut alternatives = part.trim_start_matches('^').split('/');
        alternatives.any(|token| token == "_" || token == index.token(at))
    })
}

/// Returns the Rhai name that corresponds to a JavaScript method or property, or what to write instead.
pub(super) fn member_name(name: &str) -> String {
    let renamed = MEMBERS.iter().find(|(javascript, _)| *javascript == name);
    renamed.map_or_else(|| snake_case(name), |(_, rhai)| (*rhai).to_owned())
}

/// Returns the hint for one of the [`MEMBERS`], which is written at `range`.
pub(super) fn member_hint(name: &str, range: Range<usize>) -> Option<Hint> {
    let is_meant = |javascript: &str| javascript == name || snake_case(javascript) == name;
    let (_, rhai) = MEMBERS.iter().find(|(javascript, _)| is_meant(javascript))?;
    Some(if rhai::is_valid_identifier(rhai) {
        Hint::did_you_mean(range, rhai)
    } else {
        Hint::new(format!("in Rhai, write {rhai}"))
    })
}

/// Converts a name from camel case.
pub(crate) fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() {
            snake.push('_');
        }
        snake.extend(letter.to_lowercase());
    }
    snake
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_hints, error_of};

    #[test]
    fn each_construct_has_its_hint() {
        assert_hints(&[
            ("for (let i = 0; i < 3; i++) {}", "for i in 0..3"),
            ("for (x of [1]) {}", "for x in list"),
            ("for [k, v] in #{} {}", "map[key]"),
            ("for k, v in #{} {}", "map[key]"),
            ("for (const [k, v] of m) {}", "map[key]"),
            ("for (k, v) in #{}.entries() {}", "map[key]"),
            ("var x = 1;", "with let"),
            ("let [a, b] = [1, 2];", "no destructuring"),
            ("let a, b;", "its own let"),
            ("let x = undefined;", "written ()"),
            ("let f = function(x) { x };", "closures |x|"),
            ("let f = () => 1;", "|x| x + 1"),
            ("[1].map(x => x);", "|x| x + 1"),
            ("let f = (a, b) => a;", "|x| x + 1"),
            ("let m = { a: 1 };", "#{"),
            ("let m = { \"a\": 1 };", "#{"),
            ("let x = true ? 1 : 2;", "`if` is an expression"),
            ("1 === 1", "never convert"),
            ("let x = 1; x++;", "x += 1"),
            ("[...[1]]", "a + b"),
            ("typeof 1", "type_of(x)"),
            ("switch (1) { case 1: break; }", "1 | 2 =>"),
            ("try {} finally {}", "no finally"),
            ("throw new Error(\"x\");", "errors::of_kind"),
            ("let s = new Set();", "no classes"),
            ("delete m.a;", "remove"),
            ("let fs = require(\"fs\");", "import \"name\""),
            ("console.log(1);", "print"),
            ("JSON.parse(\"1\");", "json::parse"),
            ("Math.max(1, 2);", "max(a, b)"),
            ("Object.keys(#{});", "map.keys()"),
            ("[1].slice(0, 1);", "extract(start..end)"),
            ("[1].unshift(0);", "insert(0, x)"),
            ("[1].flat_map(|x| x);", "map(mapper).flat()"),
            ("regex::match(`a`, `a`);", "regex::find"),
            ("time::wait_for(|| true);", "wait::poll"),
            ("[1].indexOf(0);", "'index_of'"),
            ("[1].includes(0);", "'contains'"),
            ("1.5.ceil();", "'ceiling'"),
            ("Date.now();", "time::now()"),
            ("internal::time();", "agencysh doc"),
            ("db._useDatabase(\"a\");", "write db::use_database("),
            ("arango.GET(\"/\")", "let arango = js::require(\"arangosh/arango\");"),
            ("db._databases()", "let db = js::require(\"arangosh/db\");"),
        ]);
    }

    #[test]
    fn mistakes_in_rhai_get_no_advice_about_javascript() {
        for text in [
            "switch 1 { 1 => totl }",
            "let m = #{ a: totl };",
            "let new = 1;",
            "let x = (1 + ;",
        ] {
            assert!(!error_of(text).hint.unwrap_or_default().contains("port"), "{text}");
        }
    }
}
