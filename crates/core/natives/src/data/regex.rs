//! `regex`: searches and replaces with regular expressions.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use agencysh_runtime::prelude::*;
use regex::{Captures, Regex};
use regex_syntax::ast::{self, Ast, ClassPerl, ClassPerlKind, ClassSetItem};
use rhai::EvalAltResult;

use crate::kinds;

/// The cache of compiled patterns is cleared when it reaches this size.
const MAX_CACHED: usize = 100;

/// A cache of compiled patterns, so that a loop compiles its pattern only once.
#[derive(Default)]
struct RegexCache(Mutex<HashMap<String, Arc<Regex>>>);

/// Compiles a pattern, or returns it from the cache.
pub(crate) fn cached_regex(run: &Run, pattern: &str) -> Result<Arc<Regex>> {
    let cache = run.extension::<RegexCache>();
    let mut compiled = lock(&cache.0);
    if let Some(regex) = compiled.get(pattern) {
        return Ok(Arc::clone(regex));
    }

    let regex = with_ascii_classes(pattern)
        .map_err(|error| error.kind().to_string())
        .and_then(|pattern| Regex::new(&pattern).map_err(|error| error.to_string()));
    let regex = regex.map_err(|error| {
        let message = format!("invalid regular expression '{pattern}': {error}");
        NativeError::without_number(kinds::REGEX_SYNTAX, ErrorName::SyntaxError, message)
    })?;

    if compiled.len() >= MAX_CACHED {
        compiled.clear();
    }

    let regex = Arc::new(regex);
    compiled.insert(pattern.to_owned(), Arc::clone(&regex));
    Ok(regex)
}

/// Replaces `\d`, `\w`, `\b` and `\B` with their ASCII forms. They are ASCII-only in JavaScript, but cover all of
/// Unicode in the `regex` crate.
fn with_ascii_classes(pattern: &str) -> Result<String, ast::Error> {
    let tree = ast::parse::Parser::new().parse(pattern)?;
    let Ok(classes) = ast::visit(&tree, AsciiClasses::default());

    let mut ascii = pattern.to_owned();
    // Start from the end, so that the offsets of the earlier classes stay valid.
    for (span, class) in classes.into_iter().rev() {
        ascii.replace_range(span.start.offset..span.end.offset, class);
    }
    Ok(ascii)
}

/// Finds the classes in a pattern, with their replacements.
#[derive(Default)]
struct AsciiClasses(Vec<(ast::Span, &'static str)>);

impl AsciiClasses {
    fn add(&mut self, class: &ClassPerl) {
        let ascii = match (&class.kind, class.negated) {
            (ClassPerlKind::Digit, false) => "[0-9]",
            (ClassPerlKind::Digit, true) => "[^0-9]",
            (ClassPerlKind::Word, false) => "[0-9A-Za-z_]",
            (ClassPerlKind::Word, true) => "[^0-9A-Za-z_]",
            (ClassPerlKind::Space, _) => return,
        };
        self.0.push((class.span, ascii));
    }
}

impl ast::Visitor for AsciiClasses {
    type Output = Vec<(ast::Span, &'static str)>;
    type Err = Infallible;

    fn finish(self) -> Result<Self::Output, Infallible> {
        Ok(self.0)
    }

    fn visit_pre(&mut self, node: &Ast) -> Result<(), Infallible> {
        match node {
            Ast::ClassPerl(class) => self.add(class),
            Ast::Assertion(assertion) => match assertion.kind {
                ast::AssertionKind::WordBoundary => self.0.push((assertion.span, r"(?-u:\b)")),
                ast::AssertionKind::NotWordBoundary => self.0.push((assertion.span, r"(?-u:\B)")),
                _ => {}
            },
            _ => {}
        }
        Ok(())
    }

    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), Infallible> {
        if let ClassSetItem::Perl(class) = item {
            self.add(class);
        }
        Ok(())
    }
}

/// The text of a group; `()` if it did not take part in the match.
fn group_text(group: Option<regex::Match<'_>>) -> Dynamic {
    group.map_or(Dynamic::UNIT, |group| group.as_str().into())
}

/// Converts a match; `index` is its position in characters.
fn to_map(regex: &Regex, captures: &Captures<'_>, index: usize) -> Map {
    let names = regex.capture_names().zip(captures.iter());
    let mut named = Map::new();
    named.extend(names.filter_map(|(name, group)| Some((name?.into(), group_text(group)))));
    let groups: Array = captures.iter().map(group_text).collect();

    map_of([
        ("text", groups[0].clone()),
        ("index", INT::try_from(index).unwrap_or(INT::MAX).into()),
        ("groups", Dynamic::from_array(groups)),
        ("named", Dynamic::from_map(named)),
    ])
}

/// Returns how many leading digits form a group number. Without a group 12, `$12` is group 1 followed by "2".
///
/// The result is 0 if `text` does not begin with the number of a group. `groups` includes the whole match.
fn group_digits(text: &str, groups: usize) -> usize {
    for digits in [2, 1] {
        // `parse` alone would also accept a sign, as in `+1`.
        if let Some(number) = text.get(..digits)
            && number.bytes().all(|byte| byte.is_ascii_digit())
            && number.parse::<usize>().is_ok_and(|number| number < groups)
        {
            return digits;
        }
    }
    0
}

/// Converts JavaScript's group references for the `regex` crate, which would read `$1x` as a group named `1x`.
///
/// `$1` becomes `${1}`, `$<name>` becomes `${name}`, and `$&` becomes `${0}`. A literal `$` is written `$$`.
fn to_template(replacement: &str, regex: &Regex) -> String {
    let groups = regex.capture_names().count();
    let has_names = regex.capture_names().flatten().next().is_some();

    let mut template = String::new();
    let mut rest = replacement;
    while let Some((before, after)) = rest.split_once('$') {
        template.push_str(before);
        rest = push_reference(&mut template, after, groups, has_names);
    }

    template + rest
}

/// Converts the reference at the start of `text`, which follows a `$`. Returns the text after the reference.
fn push_reference<'a>(template: &mut String, text: &'a str, groups: usize, has_names: bool) -> &'a str {
    if has_names
        && let Some(bracketed) = text.strip_prefix('<')
        && let Some((name, rest)) = bracketed.split_once('>')
    {
        template.push_str(&format!("${{{name}}}"));
        return rest;
    }
    if let Some(rest) = text.strip_prefix('&') {
        template.push_str("${0}");
        return rest;
    }
    if let Some(rest) = text.strip_prefix('$') {
        template.push_str("$$");
        return rest;
    }

    let (number, rest) = text.split_at(group_digits(text, groups));
    if !number.is_empty() {
        template.push_str(&format!("${{{number}}}"));
        return rest;
    }

    // `${name}` is a reference in the crate's own notation. Any other `$` is literal.
    template.push_str(if text.starts_with('{') { "$" } else { "$$" });
    text
}

/// Calls `visit` with each match, its index, and the text since the previous match. Returns the end of the last match.
fn for_each_match(
    run: &Run,
    text: &str,
    regex: &Regex,
    mut visit: impl FnMut(&Captures<'_>, usize, &str) -> Result<()>,
) -> Result<usize> {
    let mut end = 0;
    let mut counted = 0;
    let mut characters = 0;
    for captures in regex.captures_iter(text) {
        run.control.check_run()?;
        let Some(whole) = captures.get(0) else { break };

        // The matches are in order, so each character is counted once.
        characters += text[counted..whole.start()].chars().count();
        counted = whole.start();

        visit(&captures, characters, &text[end..whole.start()])?;
        end = whole.end();
    }

    Ok(end)
}

#[natives("regex")]
pub(crate) mod natives {
    /// Returns whether a regular expression matches anywhere in a string.
    ///
    /// `regex::is_match(text: string, pattern: string) -> boolean`
    ///
    /// `pattern` has the syntax of Rust's `regex` crate: `^` and `$` are the ends of the string, `(?i)` at the
    /// beginning ignores the case, `(?m)` makes `^` and `$` match at the start and end of each line. `\d`, `\w`, `\b`
    /// and `\B` recognize ASCII letters and digits only, as in JavaScript. In backticks its backslashes need no
    /// escape.
    /// Errors: `regex.syntax`.
    /// arangosh equivalent: `/pattern/.test(text)`.
    ///
    /// ```rhai
    /// assert(regex::is_match("DBServer0001", `^DBServer\d+$`));
    /// assert::equal(regex::is_match("Coordinator0001", `^DBServer\d+$`), false);
    /// ```
    fn is_match(run: &Run, text: &str, pattern: &str) -> Result<bool> {
        Ok(cached_regex(run, pattern)?.is_match(text))
    }

    /// Returns the first match of a regular expression with its groups.
    ///
    /// `regex::find(text: string, pattern: string) -> map | ()`
    ///
    /// `pattern` as for `regex::is_match`. Returns `text`, `index` (in characters), `groups` (an array; 0 is the whole
    /// match, 1 the first group, `()` for groups that did not take part) and `named` (the groups `(?<name>…)`); `()`
    /// without a match.
    /// Errors: `regex.syntax`.
    /// arangosh equivalent: `text.match(/pattern/)`.
    ///
    /// ```rhai
    /// let found = regex::find("term 7, index 42", `index (?<number>\d+)`);
    /// assert::equal(found.text, "index 42");
    /// assert::equal(found.named.number, "42");
    /// assert::equal(regex::find("term 7", `index \d+`), ());
    /// ```
    fn find(run: &Run, text: &str, pattern: &str) -> Result<Dynamic> {
        let regex = cached_regex(run, pattern)?;
        let Some(captures) = regex.captures(text) else {
            return Ok(Dynamic::UNIT);
        };

        let index = text[..captures.get_match().start()].chars().count();
        Ok(Dynamic::from_map(to_map(&regex, &captures, index)))
    }

    /// Returns all matches of a regular expression.
    ///
    /// `regex::find_all(text: string, pattern: string) -> array`
    ///
    /// `pattern` and the elements as for `regex::find`.
    /// Errors: `regex.syntax`.
    /// arangosh equivalent: `[...text.matchAll(/pattern/g)]`.
    ///
    /// ```rhai
    /// let pairs = regex::find_all("a=1 b=2", `(\w)=(\d)`);
    /// assert::equal(pairs.map(|pair| pair.groups[2]), ["1", "2"]);
    /// ```
    fn find_all(run: &Run, text: &str, pattern: &str) -> Result<Array> {
        let regex = cached_regex(run, pattern)?;
        let mut matches = Array::new();
        for_each_match(run, text, &regex, |captures, index, _| {
            matches.push(Dynamic::from_map(to_map(&regex, captures, index)));
            Ok(())
        })?;
        Ok(matches)
    }

    /// Returns a string with all matches of a regular expression replaced.
    ///
    /// `regex::replace(text: string, pattern: string, replacement: string | function) -> string`
    ///
    /// `pattern` as for `regex::is_match`. In a string, `$1` and `$<name>` stand for groups, `$&` for the match and
    /// `$$` for `$`; a function gets the match as `regex::find` returns it, and returns the replacement.
    /// Errors: `regex.syntax`; `argument.type`; errors of the function.
    /// arangosh equivalent: `text.replace(/pattern/g, replacement)`.
    ///
    /// ```rhai
    /// assert::equal(regex::replace("2026-12-20", `(\d+)-(\d+)-(\d+)`, "$3.$2.$1"), "20.12.2026");
    /// assert::equal(regex::replace("term 7", `\d+`, |found| found.text.parse_int() + 1), "term 8");
    /// ```
    fn replace(ctx: &Call, run: &Run, text: &str, pattern: &str, replacement: Dynamic) -> Result<String> {
        let regex = cached_regex(run, pattern)?;
        let template = replacement.read_lock::<ImmutableString>();
        let template = template.map(|text| to_template(&text, &regex));
        let function = replacement.read_lock::<FnPtr>().map(|function| function.clone());
        let max_bytes = ctx.engine().max_string_size();

        let mut replaced = String::new();
        let end = for_each_match(run, text, &regex, |captures, index, before| {
            replaced.push_str(before);
            match (&template, &function) {
                (Some(template), _) => captures.expand(template, &mut replaced),
                (_, Some(function)) => {
                    let value: Dynamic = function.call_within_context(ctx, (to_map(&regex, captures, index),))?;
                    replaced.push_str(&value.to_string());
                }
                _ => {
                    let message = "argument 3 of regex::replace must be a string or a function";
                    return Err(NativeError::wrong_type(message));
                }
            }

            // The engine checks sizes only after the call. A limit of 0 means no limit.
            if max_bytes > 0 && replaced.len() > max_bytes {
                let size = "Length of string".to_owned();
                let error = EvalAltResult::ErrorDataTooLarge(size, ctx.call_position());
                return Err(Box::new(error).into());
            }
            Ok(())
        })?;

        replaced.push_str(&text[end..]);
        Ok(replaced)
    }

    /// Splits a string at the matches of a regular expression.
    ///
    /// `regex::split(text: string, pattern: string) -> array`
    ///
    /// `pattern` as for `regex::is_match`.
    /// Errors: `regex.syntax`.
    /// arangosh equivalent: `text.split(/pattern/)`.
    ///
    /// ```rhai
    /// assert::equal(regex::split("a, b;c", `[,;]\s*`), ["a", "b", "c"]);
    /// ```
    fn split(run: &Run, text: &str, pattern: &str) -> Result<Array> {
        Ok(cached_regex(run, pattern)?
            .split(text)
            .map(|part| part.to_owned().into())
            .collect())
    }

    /// Escapes a string, so that a regular expression matches it literally.
    ///
    /// `regex::escape(text: string) -> string`
    ///
    /// ```rhai
    /// let pattern = "^" + regex::escape("3.12");
    /// assert(regex::is_match("3.12.4", pattern));
    /// assert::equal(regex::is_match("3012", pattern), false);
    /// ```
    fn escape(text: &str) -> Result<String> {
        let mut escaped = String::with_capacity(text.len());
        for letter in text.chars() {
            if r"\.+*?()|[]{}^$".contains(letter) {
                escaped.push('\\');
            }
            escaped.push(letter);
        }
        Ok(escaped)
    }
}
