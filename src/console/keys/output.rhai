//! Output of commands in the format of `--format`.
//!
//!     import "<stdlib>/output" as output;
//!     output::show(rows, term::table(rows, ["id", "status"]));

// At the prompt, each command has a format of its own, and its value is kept.
const PROMPT_FORMAT = cell::create(());
const KEPT = cell::create(());

/// Prepares for a command at the prompt.
///
/// `output::begin_at_prompt(format: string) -> ()`
fn begin_at_prompt(format) {
    global::PROMPT_FORMAT.set(format);
    global::KEPT.set(());
}

/// Returns the format that the command prints in.
///
/// `output::format() -> string | ()`
fn format() { global::PROMPT_FORMAT.get() ?? env::options()?.format }

/// Makes a value that of the command, if it runs at the prompt.
///
/// `output::keep(value: any) -> ()`
fn keep(value) {
    if global::PROMPT_FORMAT.get() != () { global::KEPT.set(value); }
}

/// Returns the value of the last command at the prompt.
///
/// `output::kept_value() -> any`
fn kept_value() { global::KEPT.get() }

/// Prints `value` as JSON or YAML if `--format` requests that, otherwise `text`.
///
/// `output::show(value: any, text: string | array) -> ()`
///
/// `text` is an array of lines, or a string such as a table. Empty text prints nothing. Control characters are escaped.
/// Line breaks are escaped only in an array, so pass lines that contain data as an array.
/// Errors: `argument.invalid` (number 10) when the value cannot be converted to JSON.
///
/// ```rhai
/// import "<stdlib>/output" as output;
/// assert::equal(term::capture(|| output::show(#{ leader: "AGNT-1" }, "leader: AGNT-1")), "leader: AGNT-1\n");
/// ```
fn show(value, text) {
    if type_of(text) == "array" {
        text = text.map(|line| term::escape(line)).join("\n");
    }

    keep(value);
    switch format() {
        "json" => print(term::escape(json::stringify(value, 2), true)),
        "yaml" => term::write(json::to_yaml(value)),
        _ => if text != "" { print(term::escape(text, true)); }
    }
}

/// Returns a string without quotes and on one line, any other value as JSON with an indentation of two spaces.
///
/// `output::plain(value: any) -> string`
///
/// Errors: `argument.invalid` (number 10) when the value cannot be converted to JSON.
///
/// ```rhai
/// import "<stdlib>/output" as output;
/// assert::equal(output::plain("UNLOCKED"), "UNLOCKED");
/// assert::equal(output::plain([1]), "[\n  1\n]");
/// ```
fn plain(value) {
    if type_of(value) == "string" { term::escape(value) } else { json::stringify(value, 2) }
}

/// Parses a command-line argument like `typed`, but rejects malformed objects, arrays and quoted strings.
///
/// `output::typed_strictly(text: string) -> any`
///
/// Errors: `usage.value` for a string that begins with `{`, `[` or `"` and is not JSON.
///
/// ```rhai
/// import "assert" as assert;
/// import "<stdlib>/output" as output;
/// assert::equal(output::typed_strictly("hello"), "hello");
/// assert::throws(|| output::typed_strictly("{a: 1}"), "usage.value");
/// ```
fn typed_strictly(text) {
    let start = text.sub_string(0, 1);
    if start !in ["{", "[", "\""] { return typed(text); }

    try {
        return json::parse(text);
    } catch (error) {
        let message = `the value looks like JSON, but is broken: ${error.message}; correct it, or pass it as a string`;
        throw errors::of_kind("usage.value", message, #{});
    }
}

/// Parses a command-line argument as JSON; if that fails, returns it as a string.
///
/// `output::typed(text: string) -> any`
///
/// ```rhai
/// import "<stdlib>/output" as output;
/// assert::equal(output::typed("[1, true]"), [1, true]);
/// assert::equal(output::typed("tcp://a:1"), "tcp://a:1");
/// ```
fn typed(text) {
    try {
        return json::parse(text);
    } catch {
        return text;
    }
}
