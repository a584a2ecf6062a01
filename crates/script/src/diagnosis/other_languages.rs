//! Hints for keywords, functions and operators of other languages without an equivalent in `equivalents`.

use super::equivalents::FINALLY;

/// Returns the Rhai equivalent of a keyword or global of another language.
pub(super) fn keyword_hint(name: &str) -> Option<&'static str> {
    Some(match name {
        "void" => "the empty value is written ()",
        "function" | "def" | "func" | "lambda" => {
            "functions begin with fn: fn name(x) { … }; closures are written |x| …"
        }
        "console" => "log::info(text) logs, print(values) prints",
        "JSON" => "json::parse(text) and json::stringify(value)",
        "Math" => {
            "max(a, b), min(a, b); numbers have methods: x.floor(), x.ceiling(), x.round(), x.abs(), x.sqrt(); random:: has random numbers"
        }
        "Object" => {
            "maps have methods: map.keys(), map.values(), map.contains(key); a + b joins two"
        }
        "Array" => "type_of(x) == \"array\"",
        "String" | "Number" | "Boolean" => "x.to_string(), parse_int(text), parse_float(text)",
        "delete" => "map.remove(\"key\") removes a key",
        "class" | "interface" | "enum" => {
            "there are no classes: a function returns a map: fn job(id) { #{ id: id, rename: |id| this.id = id } }"
        }
        "finally" => FINALLY,
        "not" => "write !x",
        "unless" => "write if !x { … }",
        "Date" => "time::now(), time::iso8601() and time::local()",
        "self" => "it is written this",
        "internal" => {
            "it belongs to arangosh: `agencysh doc internal.time`, for example, shows what replaces a function"
        }
        "module" | "exports" => {
            "the functions of a file are exported by themselves, variables with export const NAME = 1;"
        }
        "require" => "modules are imported: import \"name\" as name;",
        _ => return None,
    })
}

/// Returns the Rhai equivalent of a function of another language.
pub(super) fn function_hint(name: &str) -> Option<&'static str> {
    Some(match name {
        "add" => "list.push(value); in a map that serves as a set: set[key] = true",
        "assert" => {
            "check::is_true(condition), or assert::is_true after import \"assert\" as assert;"
        }
        "assert_eq" | "assert_equal" => "import \"assert\" as assert; assert::equal(a, b)",
        "assert_ne" | "assert_not_equal" => "import \"assert\" as assert; assert::not_equal(a, b)",
        "assert_true" => "import \"assert\" as assert; assert::is_true(condition)",
        "assert_false" => "import \"assert\" as assert; assert::is_false(condition)",
        "assert_throws" => "import \"assert\" as assert; assert::throws(|| …)",
        "delete" => "map.remove(key)",
        "size" | "count" => "len()",
        "str" => "to_string()",
        "int" => "parse_int()",
        "float" => "parse_float()",
        "match" | "matchAll" | "test" | "search" => {
            "regex::find(text, pattern)?.groups, regex::find_all or regex::is_match; for a js::regex: js::matches(text, regex)"
        }
        "describe" | "it" => {
            "a function test_name() in a file NAME_test.rhai, which `agencysh test` runs"
        }
        "expect" => {
            "check::equal(actual, expected), or assert::equal after import \"assert\" as assert;"
        }
        "getTime" | "toISOString" => {
            "js::date(value) returns a date with the methods of JavaScript; time::iso8601(seconds) returns a string"
        }
        "require" => "import \"name\" as name;",
        "printf" | "echo" => "print(values)",
        "sprintf" | "format" => "string interpolation: `${a} of ${b}`",
        _ => return None,
    })
}

/// Returns the Rhai equivalent of an operator of another language.
pub(super) fn operator_hint(symbol: &str) -> Option<&'static str> {
    Some(match symbol {
        "=" => "a comparison is written ==",
        "++" => "write x += 1",
        "--" => "write x -= 1",
        "=>" => "closures are written |x| …",
        "->" => "functions have no return type",
        "..." => "join arrays and maps with a + b, and pass several values as one array",
        "?" => "if is a value: if x > 0 { \"a\" } else { \"b\" }",
        "??=" => "write x = x ?? value",
        _ => return None,
    })
}

/// Converts a name from camel case to snake case.
pub(super) fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() {
            snake.push('_');
        }
        snake.extend(letter.to_lowercase());
    }
    snake
}
