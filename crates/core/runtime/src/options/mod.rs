//! The options of built-in functions and of the standard library.
//!
//! A built-in function declares the keys of its last parameter, `options`, in its doc comment. Calls, `check`,
//! completion and the reference all use that declaration:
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
//! the map if the signature says `options?: map`.
//!
//! A function in Rhai declares its options in code, for [`check_options`]. The standard library also documents them in
//! the notation above, which has no effect on a call; a test compares the two. The keys of another map, such as a
//! parameter `config`, are documented as the options of a function `checked_config` in the same module.
//!
//! `#[natives]` and `rhai_modules!` turn the comments into tables. A declaration that does not parse, or that refers to
//! an unknown function or option, fails the build.

mod call;
mod scripted;

use std::fmt;
use std::sync::Arc;

use crate::argument::{as_float, as_integer, type_with_article};
use crate::handle::HandleType;
use crate::library::Library;
use crate::prelude::*;

pub use call::{CallOptions, check_keys};
pub use scripted::check_options;

/// A function that has options.
pub struct Signature {
    /// Its full name, such as `fs::write` or `agency/handles/log::append`.
    pub function: &'static str,
    /// Its declarations.
    pub entries: &'static [Entry],
}

/// A declaration in the comment of a function.
pub enum Entry {
    /// One option.
    Own(Declaration),
    /// The options of another function.
    Shared {
        /// Its full name.
        function: &'static str,
        /// Whether `names` are the options that are taken, rather than those that are left out.
        is_only: bool,
        /// Some of its options.
        names: &'static [&'static str],
    },
}

/// One option of a function.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Declaration {
    /// Its key.
    pub name: &'static str,
    /// The types that its value may have, such as `string` and `blob`.
    pub types: &'static [&'static str],
    /// Its value in JSON if it is absent or `()`. A default that is not constant is stated in the description.
    pub default: Option<&'static str>,
    /// Its description; may be empty.
    pub description: &'static str,
}

/// Converts the handles in the value of an option that takes a map or an array. Any other option gets them as they are.
fn convert_handles<'a>(mut types: impl Iterator<Item = &'a str>, value: &mut Dynamic) {
    if types.any(|name| matches!(name, "array" | "map")) {
        *value = crate::into_plain(value.take());
    }
}

/// All options of a function.
pub type Declarations = Arc<[Declaration]>;

/// Returns the options of a function; none if it is not in `libraries`.
pub(crate) fn declared(function: &str, libraries: &[&Library]) -> Declarations {
    let mut options = Vec::new();
    for entry in entries_of(function, libraries) {
        match entry {
            Entry::Own(option) => options.push(option.clone()),
            Entry::Shared {
                function,
                is_only,
                names,
            } => {
                // With `only`, the listed options are taken; with `except`, those that are not listed.
                let is_taken = |option: &&Declaration| names.contains(&option.name) == *is_only;
                options.extend(declared(function, libraries).iter().filter(is_taken).cloned());
            }
        }
    }
    options.into()
}

/// Fails the evaluation of a constant, with the name of the function, if one refers to options that do not exist.
///
/// A built-in function reads its options without a catalogue, so it may only refer to those in its own library.
///
/// This and the functions below are written as they are because constants have neither iterators nor `==` on strings.
pub(crate) const fn check_references(libraries: &[&Library]) {
    let mut unchecked = libraries;
    while let [library, other_libraries @ ..] = unchecked {
        let mut file = 0;
        while let Some(mut signatures) = signatures_in(library, file) {
            let is_built_in = file < library.functions.len();
            let visible = if is_built_in { &[*library] } else { libraries };
            while let [signature, others @ ..] = signatures {
                check_references_of(signature, visible);
                signatures = others;
            }
            file += 1;
        }
        unchecked = other_libraries;
    }
}

/// Returns the functions with options in one file of a library; `None` after the last. The Rust files come first.
const fn signatures_in(library: &Library, file: usize) -> Option<&'static [Signature]> {
    let rust_files = library.functions.len();
    if file < rust_files {
        Some(library.functions[file].options)
    } else if file - rust_files < library.modules.len() {
        Some(library.modules[file - rust_files].options)
    } else {
        None
    }
}

/// Asserts that each `Options of` line names a function that has options, and only options of that function.
const fn check_references_of(signature: &Signature, libraries: &[&Library]) {
    let mut entries = signature.entries;
    while let [entry, rest @ ..] = entries {
        if let Entry::Shared {
            function, mut names, ..
        } = *entry
        {
            let shared = entries_of(function, libraries);
            assert!(!shared.is_empty(), "{}", signature.function);
            while let [name, further @ ..] = names {
                assert!(mentions(shared, name, libraries), "{}", signature.function);
                names = further;
            }
        }
        entries = rest;
    }
}

/// Returns the declarations of a function without following their references; none if it is not in `libraries`.
const fn entries_of(function: &str, mut libraries: &[&Library]) -> &'static [Entry] {
    while let [library, other_libraries @ ..] = libraries {
        let mut file = 0;
        while let Some(mut signatures) = signatures_in(library, file) {
            while let [signature, others @ ..] = signatures {
                if is_same(signature.function, function) {
                    return signature.entries;
                }
                signatures = others;
            }
            file += 1;
        }
        libraries = other_libraries;
    }
    &[]
}

/// Returns whether an option is among `entries`, or among those of a function that they refer to.
const fn mentions(mut entries: &[Entry], name: &str, libraries: &[&Library]) -> bool {
    while let [entry, rest @ ..] = entries {
        match entry {
            Entry::Own(option) if is_same(option.name, name) => return true,
            Entry::Shared { function, .. } if mentions(entries_of(function, libraries), name, libraries) => {
                return true;
            }
            _ => entries = rest,
        }
    }
    false
}

const fn is_same(left: &str, right: &str) -> bool {
    let mut left = left.as_bytes();
    let mut right = right.as_bytes();
    while let ([a, rest_of_left @ ..], [b, rest_of_right @ ..]) = (left, right)
        && *a == *b
    {
        (left, right) = (rest_of_left, rest_of_right);
    }
    left.is_empty() && right.is_empty()
}

/// Returns a doc comment without the lines that declare options, which the reference shows from the tables.
pub fn without_declarations(comment: &str) -> String {
    let mut kept = String::new();
    let mut is_declaration = false;
    for line in comment.lines().map(|line| line.trim_start().trim_start_matches("///")) {
        let begins = line.starts_with(" Option `") || line.starts_with(" Options of `");
        let continues = is_declaration && line.starts_with("  ");
        is_declaration = begins || continues;
        if !is_declaration {
            kept += &format!("///{line}\n");
        }
    }
    kept
}

impl Declaration {
    /// Returns its default, or `()`.
    pub fn default_value(&self) -> Dynamic {
        let value = self.default.and_then(|json| serde_json::from_str(json).ok());
        value.unwrap_or_default()
    }

    /// Throws `argument.type` unless a value has one of its types.
    pub fn check(&self, value: &Dynamic) -> Result<()> {
        check_type(self.name, self.types.iter().copied(), value)
    }
}

/// Throws `argument.type` unless the value of the option `key` is `()` or has one of the `types`.
fn check_type<'a>(key: &str, types: impl Iterator<Item = &'a str> + Clone, value: &Dynamic) -> Result<()> {
    // No value fits an unknown type, which the message then calls by its declared name.
    let types = types.map(|name| match_type(name, value).unwrap_or((false, name)));
    if value.is_unit() || types.clone().any(|(fits, _)| fits) {
        return Ok(());
    }

    let expected = types.map(|(_, noun)| noun).collect::<Vec<_>>().join(" or ");
    Err(wrong_type(key, &expected, value))
}

/// Returns whether a value has the type `name`, and what messages call that type; `None` if there is no such type.
fn match_type(name: &str, value: &Dynamic) -> Option<(bool, &'static str)> {
    Some(match name {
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
        _ => {
            let handle = HandleType::all().find(|handle| handle.name == name)?;
            (HandleType::of(value) == Some(handle), handle.noun)
        }
    })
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
            self.name,
            self.types.join(" | "),
            self.description
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::library::RhaiModule;

    const fn own(name: &'static str, types: &'static [&'static str], default: Option<&'static str>) -> Entry {
        Entry::Own(Declaration {
            name,
            types,
            default,
            description: "",
        })
    }

    const fn signature(function: &'static str, entries: &'static [Entry]) -> Signature {
        Signature { function, entries }
    }

    const fn shared(function: &'static str, is_only: bool, names: &'static [&'static str]) -> Entry {
        Entry::Shared {
            function,
            is_only,
            names,
        }
    }

    const ALL: Signature = signature(
        "a::all",
        &[
            own("wait", &["boolean"], Some("true")),
            own("to", &["string", "map"], None),
        ],
    );
    const SOME: Signature = signature(
        "b::some",
        &[shared("a::all", false, &["wait"]), shared("a::all", true, &["wait"])],
    );

    fn library(options: &'static [Signature]) -> Library {
        let module = RhaiModule {
            name: "a",
            text: "",
            functions: &[],
            options,
        };
        Library {
            modules: Vec::leak(vec![module]),
            ..Library::EMPTY
        }
    }

    #[test]
    fn a_function_can_have_the_options_of_another_one() {
        let libraries = [&library(&[ALL]), &library(&[SOME])];
        check_references(&libraries);
        let options = declared("b::some", &libraries);
        let lines: Vec<String> = options.iter().map(ToString::to_string).collect();
        assert_eq!(lines, ["`to: string | map`", "`wait: boolean = true`"]);

        let comment = "/// Text.\n/// Option `wait: boolean`: one\n///   two.\n/// End.\n";
        assert_eq!(without_declarations(comment), "/// Text.\n/// End.\n");
    }

    #[test]
    fn a_reference_to_an_unknown_function_or_option_is_refused() {
        const MISSPELT: Signature = signature("b::some", &[shared("a::all", true, &["weit"])]);
        const WRONG: [&[Signature]; 2] = [&[SOME], &[ALL, MISSPELT]];
        for options in WRONG {
            assert!(std::panic::catch_unwind(|| check_references(&[&library(options)])).is_err());
        }
    }

    #[test]
    fn a_call_gets_the_defaults_and_only_values_of_the_declared_types() {
        let declared = library(&[ALL]).options("a::all");
        let call = |key: &str, value| CallOptions::new(Map::from([(key.into(), value)]), declared.clone());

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
