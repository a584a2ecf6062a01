//! The options of built-in functions and of the standard library.
//!
//! A function declares the keys of its last parameter, `options`, in its doc comment. Calls, `check`, completion and
//! the reference all use that declaration:
//!
//! ```text
//! Option `wait: boolean = true`: a description, whose further
//!   lines are indented.
//! Option `server: Server | string`.
//! Options of `wait::poll` except `label` and `attempts`.
//! Options of `sibling` only `timeout`.
//! ```
//!
//! A default is written in JSON. A function without such lines has those in the comment of its module. Scripts can omit
//! the map if the signature says `options?: map`. The keys of another map, such as a parameter `config`, are the
//! options of a function `checked_config` in the same module.

mod call;

use std::fmt;
use std::sync::{Arc, OnceLock};

use crate::argument::{as_float, as_integer, type_with_article};
use crate::handle::HandleType;
use crate::prelude::*;
use crate::source::stdlib;

pub use call::{CallOptions, check_keys};

/// The doc comment of a function that has options.
pub struct OptionsComment {
    /// Its full name, such as `fs::write` or `agency/handles/log::append`.
    pub function: &'static str,
    /// Its own lines, without `///`.
    pub comment: &'static str,
    /// The lines of its module.
    pub module_comment: &'static str,
}

/// One option of a function.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Declaration {
    /// Its key.
    pub name: &'static str,
    /// The types of its value, such as `string | blob`.
    pub types: &'static str,
    /// Its value in JSON if it is absent or `()`. A default that is not constant is stated in the description.
    pub default: Option<&'static str>,
    /// Its description; may be empty.
    pub description: String,
}

/// All options of a function.
pub type Declarations = Arc<[Declaration]>;

/// Keeps the options of a built-in function once it has been called.
#[derive(Default)]
pub struct Cache(OnceLock<Declarations>);

impl Cache {
    /// Creates an empty cache.
    pub const fn new() -> Self {
        Self(OnceLock::new())
    }

    /// Returns the result of [`declared`].
    pub fn get(&self, function: &str, built_in: &[&[OptionsComment]]) -> Declarations {
        Arc::clone(self.0.get_or_init(|| declared(function, built_in)))
    }
}

/// Returns the options of a function of the standard library, or of one in `built_in`; none for other functions.
pub fn declared(function: &str, built_in: &[&[OptionsComment]]) -> Declarations {
    let mut all = built_in.iter().copied().flatten().chain(stdlib::OPTION_COMMENTS);
    let Some(found) = all.find(|known| known.function == function) else {
        return Declarations::default();
    };
    let has_own = found.comment.lines().any(begins_declaration);
    let comment = if has_own { found.comment } else { found.module_comment };

    let mut options = Vec::new();
    for entry in entries(comment).filter(|entry| begins_declaration(entry)) {
        // The text alternates between words and code.
        let code: Vec<&str> = entry.split('`').skip(1).step_by(2).collect();
        if entry.trim_start().starts_with("Option `") {
            options.push(Declaration::parse(
                code[0],
                entry.splitn(3, '`').last().unwrap_or_default(),
            ));
            continue;
        }

        let (namespace, _) = function.split_once("::").unwrap_or_default();
        let (namespace, name) = code[0].split_once("::").unwrap_or((namespace, code[0]));
        let shared = declared(&format!("{namespace}::{name}"), built_in);
        let is_selected = |option: &&Declaration| code[1..].contains(&option.name) == entry.contains("` only");
        options.extend(shared.iter().filter(is_selected).cloned());
    }
    options.into()
}

/// Returns a doc comment without the lines that declare options.
pub fn without_declarations(comment: &str) -> String {
    let comment = comment.lines().map(|line| line.trim_start().trim_start_matches("///"));
    let comment: String = comment.flat_map(|line| [line, "\n"]).collect();
    let kept = entries(&comment).filter(|entry| !begins_declaration(entry));
    kept.flat_map(str::lines).map(|line| format!("///{line}\n")).collect()
}

fn begins_declaration(line: &str) -> bool {
    line.starts_with(" Option `") || line.starts_with(" Options of `")
}

/// Splits a comment into lines, but keeps an indented line with the one before it.
fn entries(comment: &str) -> impl Iterator<Item = &str> {
    let ends = comment.match_indices('\n').map(|(offset, _)| offset + 1);
    let ends = ends.filter(|end| !comment[*end..].starts_with("  "));
    ends.scan(0, |start, end| Some(&comment[std::mem::replace(start, end)..end]))
}

impl Declaration {
    /// Reads `name: types = default`, and the text after it.
    fn parse(code: &'static str, text: &str) -> Self {
        let (name, rest) = code.split_once(": ").unwrap_or((code, "any"));
        let (types, default) = rest
            .split_once(" = ")
            .map_or((rest, None), |(types, json)| (types, Some(json)));
        let words: Vec<&str> = text.trim_start_matches([':', '.']).split_whitespace().collect();
        Self {
            name,
            types,
            default,
            description: words.join(" "),
        }
    }

    /// Returns its default, or `()`.
    pub fn default_value(&self) -> Dynamic {
        let value = self.default.and_then(|json| serde_json::from_str(json).ok());
        value.unwrap_or_default()
    }

    /// Throws `argument.type` unless a value has one of its types.
    pub fn check(&self, value: &Dynamic) -> Result<()> {
        let types = self.types.split(" | ").map(|name| match name {
            "any" => (true, "any value"),
            "array" => (value.is_array(), "an array"),
            "blob" => (value.is_blob(), "a blob"),
            "boolean" => (value.is_bool(), "a boolean"),
            "function" => (value.is_fnptr(), "a function"),
            "integer" => (as_integer(value).is_some(), "an integer"),
            "map" => (value.is_map(), "a map"),
            "number" => (as_float(value).is_some(), "a number"),
            "seconds" => (as_float(value).is_some(), "a number of seconds"),
            "string" => (value.is_string(), "a string"),
            _ => HandleType::all()
                .find(|handle| handle.name == name)
                .map_or((false, name), |handle| {
                    (HandleType::of(value) == Some(handle), handle.noun)
                }),
        });
        if value.is_unit() || types.clone().any(|(fits, _)| fits) {
            return Ok(());
        }

        let expected = types.map(|(_, noun)| noun).collect::<Vec<_>>().join(" or ");
        Err(wrong_type(self.name, &expected, value))
    }
}

fn wrong_type(key: &str, expected: &str, value: &Dynamic) -> NativeError {
    let message = format!("option '{key}' must be {expected}, not {}", type_with_article(value));
    NativeError::wrong_type(message).with_context("option", key.to_owned())
}

/// Formats it for the reference, in Markdown.
impl fmt::Display for Declaration {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let default = self.default.map(|json| format!(" = {json}")).unwrap_or_default();
        let separator = if self.description.is_empty() { "" } else { ": " };
        write!(
            formatter,
            "`{}: {}{default}`{separator}{}",
            self.name, self.types, self.description
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMENTS: &[OptionsComment] = &[
        OptionsComment {
            function: "a::all",
            comment: " Text.\n Option `wait: boolean = true`: one\n   `two`.\n Option `to: string | map`.\n End.\n",
            module_comment: " Option `timeout: seconds`.\n",
        },
        OptionsComment {
            function: "a::plain",
            comment: " Text.\n",
            module_comment: " Option `timeout: seconds`.\n",
        },
        OptionsComment {
            function: "b::some",
            comment: " Options of `a::all` except `wait`.\n Options of `a::all` only `wait`.\n \
                Options of `a::plain`.\n",
            module_comment: "",
        },
    ];

    #[test]
    fn options_are_declared_by_the_function_by_another_one_or_by_the_module() {
        let lines: Vec<String> = declared("b::some", &[COMMENTS])
            .iter()
            .map(ToString::to_string)
            .collect();

        assert_eq!(
            lines,
            [
                "`to: string | map`",
                "`wait: boolean = true`: one `two`.",
                "`timeout: seconds`"
            ]
        );
        assert_eq!(
            without_declarations(
                &COMMENTS[0]
                    .comment
                    .lines()
                    .map(|line| format!("///{line}\n"))
                    .collect::<String>()
            ),
            "/// Text.\n/// End.\n"
        );
    }

    #[test]
    fn a_call_gets_the_defaults_and_only_values_of_the_declared_types() {
        let call =
            |key: &str, value| CallOptions::new(Map::from([(key.into(), value)]), declared("a::all", &[COMMENTS]));

        let options = call("wait", Dynamic::UNIT).unwrap();
        assert!(options.is_set("wait").unwrap());
        assert!(
            options
                .duration("timeout")
                .unwrap_err()
                .message()
                .contains("does not declare")
        );
        let error = call("to", Dynamic::ONE).err().unwrap();
        assert_eq!(error.message(), "option 'to' must be a string or a map, not an integer");
    }
}
