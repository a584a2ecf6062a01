//! Formats values for output.
//!
//! The layout follows arangosh: `[ 1, 2 ]`, `{ "a" : 1 }`, and `null` for `()`. A cycle, or nesting that is too deep,
//! is shown as `...`. Text for messages and logs has its secrets masked. The `escape_` functions make any text safe to
//! write to a terminal.

use std::borrow::{Borrow, Cow};
use std::cell::RefCell;

use agencysh_control::RunControl;
use agencysh_logging::secrets::{MASK, ROW_VALUE, is_secret_name, is_secret_option, mask_argument, names_secret_row};

use super::LargeInteger;
use super::error::{format_error, is_error_map};
use super::handle::label;
use super::link::function_name;
use super::tree::{of_tree, top_level};
use super::{DataHandle, HandleContent};
use crate::prelude::*;

/// Deeper values are printed as `...`.
const MAX_DEPTH: usize = 64;

/// `print` truncates longer strings inside arrays and maps.
const MAX_STRING_CHARS: usize = 256;

/// Formats a value on one line.
pub fn compact(value: &Dynamic) -> String {
    ValuePrinter::default().text(value)
}

/// Like [`compact`] for a message, which must not show a secret.
pub fn masked(value: &Dynamic) -> String {
    ValuePrinter {
        masks_secrets: true,
        ..ValuePrinter::default()
    }
    .text(value)
}

/// Formats a value with a line for each element.
pub fn pretty(value: &Dynamic) -> String {
    ValuePrinter {
        indent: Some("  "),
        ..ValuePrinter::default()
    }
    .text(value)
}

/// Returns the text for a value of which only the Rust type is known, such as `[Dump]`.
pub fn type_label(value: &Dynamic) -> String {
    let path = value.type_name().split('<').next().unwrap_or_default();
    format!("[{}]", path.rsplit("::").next().unwrap_or_default())
}

/// Formats a value, giving up if the run's deadline passes.
///
/// # Errors
/// The run's deadline passes.
pub fn format_value(run: &Run, value: &Dynamic, is_multiline: bool) -> Result<String> {
    ValuePrinter::of_run(run, is_multiline).text_until_deadline(value)
}

/// Formats the arguments of `print`: strings as they are, other values as `term::compact` or `term::pretty` do.
pub fn format_printed(run: &Run, values: &[&mut Dynamic]) -> Result<String> {
    let usual_format: CustomFormat<'_> = &|_, _| None;
    let is_for_log = false;
    format_printed_with(run, values, usual_format, is_for_log)
}

/// Gets a value and its depth, and returns the text to print in its place, or `None` for the usual form.
pub type CustomFormat<'a> = &'a dyn Fn(&Dynamic, usize) -> Option<ImmutableString>;

/// Like [`format_printed`], but asks `custom` first for each value and each of its parts. A text for the log
/// is one line, and has its secrets masked.
pub fn format_printed_with(
    run: &Run,
    values: &[&mut Dynamic],
    custom: CustomFormat<'_>,
    is_for_log: bool,
) -> Result<String> {
    let is_multiline = !is_for_log && *lock(&run.pretty);
    let printer = ValuePrinter {
        max_string_chars: Some(MAX_STRING_CHARS),
        masks_secrets: is_for_log,
        custom: Some(custom),
        ..ValuePrinter::of_run(run, is_multiline)
    };
    let words = values.iter().map(|value| match value.read_lock::<ImmutableString>() {
        Some(text) => Ok(text.to_string()),
        None => printer.text_until_deadline(value),
    });
    Ok(words.collect::<Result<Vec<_>>>()?.join(" "))
}

/// Elements printed between two deadline checks.
const ELEMENTS_BETWEEN_CHECKS: usize = 512;

#[derive(Default)]
struct ValuePrinter<'d> {
    /// Indentation per level; `None` prints one line.
    indent: Option<&'static str>,
    max_string_chars: Option<usize>,
    masks_secrets: bool,
    custom: Option<CustomFormat<'d>>,
    /// Checked while printing, since values can be very large.
    control: Option<&'d RunControl>,
    /// The handles that enclose the value being written, to detect cycles.
    open: RefCell<Vec<DataHandle>>,
}

impl<'d> ValuePrinter<'d> {
    fn of_run(run: &'d Run, is_multiline: bool) -> Self {
        Self {
            indent: if is_multiline { Some("  ") } else { None },
            control: Some(&run.control),
            ..Self::default()
        }
    }

    fn text_until_deadline(&self, value: &Dynamic) -> Result<String> {
        let text = self.text(value);
        // Fail if the deadline has passed, since the text is then incomplete.
        if let Some(control) = self.control {
            control.check_run()?;
        }
        Ok(text)
    }

    fn text(&self, value: &Dynamic) -> String {
        let mut text = String::new();
        self.write(value, 0, &mut text);
        text
    }

    fn write(&self, value: &Dynamic, depth: usize, out: &mut String) {
        if depth > MAX_DEPTH {
            out.push_str("...");
        } else if let Some(text) = self.custom.and_then(|custom| custom(value, depth)) {
            out.push_str(&text);
        } else if value.is_unit() {
            out.push_str("null");
        } else if let Some(text) = value.read_lock::<ImmutableString>() {
            out.push_str(&quoted(&self.masked_or_truncated(&text)));
        } else if let Some(function) = value.read_lock::<FnPtr>() {
            let name = function_name(&function);
            out.push_str(&format!("[function{}{name}]", if name.is_empty() { "" } else { " " }));
        } else if let Some(items) = value.read_lock::<Array>() {
            self.write_list(items.iter().map(|item| (None, item)), ["[", "]"], depth, out);
        } else if let Some(bytes) = value.read_lock::<Blob>() {
            out.push_str(&format!("[blob of {} bytes]", bytes.len()));
        } else if let Some(map) = value.read_lock::<Map>() {
            if is_error_map(&map) {
                out.push_str(&format!("[{}]", format_error(&map)));
                return;
            }
            let items = map.iter().map(|(key, item)| (Some(key.as_str()), item));
            self.write_list(items, ["{", "}"], depth, out);
        } else if let Some(json) = of_tree(value) {
            self.write(&top_level(&json), depth, out);
        } else if let Some(number) = value.read_lock::<LargeInteger>() {
            out.push_str(&number.0.to_string());
        } else if let Some(label) = label(value) {
            out.push_str(&format!("[{}]", escape_control_characters(&label)));
        } else if let Some(handle) = DataHandle::of(value) {
            self.write_handle(handle, depth, out);
        } else if value.is_variant() && value.to_string() == value.type_name() {
            out.push_str(&type_label(value));
        } else {
            out.push_str(&value.to_string());
        }
    }

    /// Writes the data of a handle, which may contain the handle itself.
    fn write_handle(&self, handle: DataHandle, depth: usize, out: &mut String) {
        if self.open.borrow().contains(&handle) {
            out.push_str("...");
            return;
        }

        let content = handle.printed();
        let open = handle.class_name().map_or("{".to_owned(), |name| format!("{{[{name}]"));
        self.open.borrow_mut().push(handle);
        match content {
            HandleContent::Elements(elements) => {
                self.write_list(elements.iter().map(|element| (None, element)), ["[", "]"], depth, out);
            }
            HandleContent::Members(members) if members.is_empty() => {
                // arangosh breaks the line even here.
                out.extend([&open, " "]);
                self.new_line(depth, out);
                out.push('}');
            }
            HandleContent::Members(members) => {
                let members = members.iter().map(|(name, value)| (Some(name.as_str()), value));
                self.write_list(members, [&open, "}"], depth, out);
            }
            HandleContent::Bytes(bytes) => out.push_str(&Dynamic::from_blob(bytes).to_string()),
            HandleContent::Wrapped(handle) => self.write(&handle, depth, out),
            HandleContent::Null => out.push_str("null"),
            HandleContent::Text(text) => out.push_str(&text),
            HandleContent::Opaque(noun) => out.extend(["[", noun, "]"]),
        }
        self.open.borrow_mut().pop();
    }

    /// Returns false once the deadline has passed. It is only checked every [`ELEMENTS_BETWEEN_CHECKS`] elements.
    fn has_time(&self, index: usize) -> bool {
        !index.is_multiple_of(ELEMENTS_BETWEEN_CHECKS) || self.control.is_none_or(|control| control.check_run().is_ok())
    }

    /// Starts a new line indented to `depth`, unless everything is printed on one line.
    fn new_line(&self, depth: usize, out: &mut String) {
        if let Some(indent) = self.indent {
            out.push('\n');
            out.push_str(&indent.repeat(depth));
        }
    }

    /// Writes the elements of an array, or the members of a map, which have keys.
    fn write_list<'a>(
        &self,
        items: impl ExactSizeIterator<Item = (Option<&'a str>, impl Borrow<Dynamic>)>,
        [open, close]: [&str; 2],
        depth: usize,
        out: &mut String,
    ) {
        out.push_str(open);
        out.push(' ');

        let is_empty = items.len() == 0;
        let mut follows_option = false;
        let mut is_secret_row = false;
        for (index, (key, item)) in items.enumerate() {
            if !self.has_time(index) {
                out.push_str("...");
                break;
            }
            if index > 0 {
                out.push_str(", ");
            }
            self.new_line(depth + 1, out);
            if let Some(key) = key {
                out.push_str(&quoted(key));
                out.push_str(" : ");
            }
            // A member is a secret because of its key; an element because of the command-line option before it.
            let is_secret = key.map_or(follows_option, is_secret_name) || (is_secret_row && key == Some(ROW_VALUE));
            is_secret_row |= self.masks_secrets && key.is_some_and(|key| makes_row_secret(key, item.borrow()));
            follows_option = self.masks_secrets && precedes_secret(item.borrow());
            if self.masks_secrets && is_secret && !item.borrow().is_unit() {
                out.push_str(&quoted(MASK));
            } else {
                self.write(item.borrow(), depth + 1, out);
            }
        }

        if !is_empty {
            out.push(' ');
            self.new_line(depth, out);
        }
        out.push_str(close);
    }

    /// Returns a string as it is shown: masked if secrets must be hidden, and otherwise cut to the maximum length.
    fn masked_or_truncated<'a>(&self, text: &'a str) -> Cow<'a, str> {
        // This comes before the quoting, whose escape sequences would disguise a secret.
        if self.masks_secrets {
            return mask_argument(text, MASK).into();
        }

        let end = self.max_string_chars.and_then(|max| text.char_indices().nth(max));
        end.map_or(Cow::Borrowed(text), |(end, _)| format!("{}...", &text[..end]).into())
    }
}

/// Returns whether an element of an array is an option whose value, the next element, is a secret.
pub(crate) fn precedes_secret(element: &Dynamic) -> bool {
    let text = element.read_lock::<ImmutableString>();
    text.is_some_and(|text| is_secret_option(&text))
}

/// Returns whether a member says that the value of its map is a secret.
pub(crate) fn makes_row_secret(key: &str, member: &Dynamic) -> bool {
    let text = member.read_lock::<ImmutableString>();
    names_secret_row(key, text.as_deref().map(ImmutableString::as_str))
}

fn quoted(text: &str) -> String {
    escape_control_characters(&serde_json::Value::from(text).to_string())
}

/// Escapes line breaks and other control characters, so that data can neither forge a line nor control the terminal.
///
/// The escape sequences are those of JSON: a line of JSON keeps its meaning.
pub fn escape_control_characters(text: &str) -> String {
    escape_except(text, &[])
}

/// Like [`escape_control_characters`] for text with a layout, such as indented JSON: line feeds and tabs stay.
pub fn escape_within_lines(text: &str) -> String {
    escape_except(text, &['\n', '\t'])
}

fn escape_except(text: &str, kept: &[char]) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        // Unicode's line and paragraph separators, and the bidirectional controls, which reorder the text
        let is_layout = matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let needs_escape = (letter.is_control() || is_layout) && !kept.contains(&letter);
        if !needs_escape {
            escaped.push(letter);
            continue;
        }
        match letter {
            '\n' | '\r' | '\t' => escaped.extend(letter.escape_default()),
            _ => escaped.push_str(&format!("\\u{:04x}", u32::from(letter))),
        }
    }

    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_cannot_control_the_terminal() {
        let text = "a\n\u{1b}]0;title\u{7}\u{9b}2J\r\u{202e}\u{2028}é";
        let rest = r"\u001b]0;title\u0007\u009b2J\r\u202e\u2028é";
        assert_eq!(escape_control_characters(text), format!("a\\n{rest}"));
        assert_eq!(escape_within_lines(text), format!("a\n{rest}"));
    }
}
