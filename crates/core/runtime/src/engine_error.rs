//! Errors of the engine that a script has caught, and what their messages say.

use rhai::{Dynamic, Position};

use super::convert::string_member;
use super::{DataHandle, NativeError, missing_key, to_plain};
use crate::kinds;

/// The cause of an engine error. Types have the names that Rhai gives them, such as `()` and `i64`.
///
/// It is read from the message, because Rhai names every caught error inside a function `ErrorInFunctionCall`, and
/// has one variant for several of these causes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EngineErrorKind<'a> {
    /// A map lacks this key.
    MissingKey(&'a str),
    /// A property cannot be read.
    NoGetter {
        /// The name of the property.
        property: &'a str,
        /// The type that lacks it.
        owner: &'a str,
    },
    /// A property cannot be assigned.
    NoSetter {
        /// The name of the property.
        property: &'a str,
        /// The type that lacks it.
        owner: &'a str,
    },
    /// This type cannot be indexed.
    NoIndexer(&'a str),
    /// No function or operator accepts the arguments.
    UnknownFunction {
        /// The name of the function, or the operator.
        name: &'a str,
        /// The type of the first argument; empty if there is none.
        receiver: &'a str,
    },
    /// A value has the wrong type.
    WrongType {
        /// The type of the value.
        actual: &'a str,
        /// The first of the types that are accepted.
        expected: &'a str,
    },
    /// A variable does not exist.
    UnknownVariable,
    /// A module does not exist.
    UnknownModule,
    /// `for` cannot iterate over a value.
    NotIterable,
    /// A variable is used while it is locked.
    DataRace,
    /// A function uses `this`, but was called without an object.
    UnboundThis,
    /// Any other error.
    Other,
}

impl<'a> EngineErrorKind<'a> {
    /// Classifies a message of Rhai.
    pub fn of(message: &'a str) -> Self {
        // Most messages have the form `TITLE: DETAILS`. Those about getters and setters instead name the property and
        // then its owner in single quotes. A part that a message lacks is left empty.
        let (title, details) = message.split_once(": ").unwrap_or((message, ""));
        let mut quoted = message.split('\'').skip(1).step_by(2);
        let property = quoted.next().unwrap_or_default();
        let owner = quoted.next().unwrap_or_default();

        match title {
            "Property not found" => Self::MissingKey(details),
            "Variable not found" => Self::UnknownVariable,
            "Module not found" => Self::UnknownModule,
            "Indexer unavailable" => Self::NoIndexer(first_type(details)),
            "Function not found" => {
                let (name, types) = details.split_once(" (").unwrap_or((details, ""));
                Self::UnknownFunction {
                    name,
                    receiver: first_type(types),
                }
            }
            "Data type incorrect" | "Output type incorrect" => {
                let (actual, types) = details.split_once(" (expecting ").unwrap_or((details, ""));
                Self::WrongType {
                    actual,
                    expected: first_type(types),
                }
            }
            _ if title.starts_with("Unknown property") => Self::NoGetter { property, owner },
            _ if title.starts_with("No writable property") => Self::NoSetter { property, owner },
            _ if title.starts_with("For loop expects") => Self::NotIterable,
            _ if title.starts_with("Data race") => Self::DataRace,
            _ if title.starts_with("'this' not bound") => Self::UnboundThis,
            _ => Self::Other,
        }
    }
}

/// Returns the first type of a list such as `i64, bool)`.
fn first_type(types: &str) -> &str {
    if types.starts_with("()") {
        return "()";
    }
    types.split([',', ')', ' ']).next().unwrap_or_default()
}

/// An engine error read from the map that a script has caught.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EngineError {
    /// The message, without position.
    pub message: String,
    /// Name of the script or module.
    pub source: Option<String>,
    /// Line number, from 1; 0 if it is unknown.
    pub line: usize,
    /// Column in characters, from 1; 0 if it is unknown.
    pub column: usize,
}

impl EngineError {
    /// Reads the map; `None` for other values. Also accepts the map of `errors::normalize`.
    pub fn from_caught(value: &Dynamic) -> Option<Self> {
        if value.is::<DataHandle>() {
            return Self::from_caught(&to_plain(value).try_cast::<rhai::Map>()?.into());
        }

        let map = value.read_lock::<rhai::Map>()?;
        if let Some(inner) = wrapped_error(&map) {
            return Self::from_caught(&inner);
        }

        // In Rhai's error maps, `error` is the name of the `EvalAltResult` variant.
        if !string_member(&map, "error")?.starts_with("Error") {
            return None;
        }
        let outermost = Self {
            message: string_member(&map, "message")?,
            source: string_member(&map, "source"),
            line: number_member(&map, "line").unwrap_or_default(),
            column: number_member(&map, "position").unwrap_or_default(),
        };
        Some(outermost.innermost().unwrap_or(outermost))
    }

    /// Adds `kind`, `name`, `error_num`, `code` and `context` to the map of an engine error that has just been caught.
    pub(crate) fn complete(caught: &mut Dynamic) {
        let Some(error) = Self::from_caught(caught) else { return };
        if let EngineErrorKind::MissingKey(key) = EngineErrorKind::of(&error.message) {
            *caught = missing_key::error(key).to_map().into();
        } else if let Ok(mut map) = caught.as_map_mut() {
            // Only missing members are added, so the map keeps its message and the empty one is not used.
            let members = NativeError::plain(Self::kind_of(&error.message), "").to_map();
            for (key, value) in members {
                map.entry(key).or_insert(value);
            }
        }
    }

    /// For an error inside a function, Rhai's map has the place of the outermost call. The place of the error
    /// itself is only in the first line of the message: `MESSAGE @ 'SOURCE' (line 1, position 2)`.
    fn innermost(&self) -> Option<Self> {
        let (first, _calls) = self.message.split_once("\nin ")?;
        let (first, place) = first.strip_suffix(')')?.rsplit_once(" (line ")?;
        let (line, column) = place.split_once(", position ")?;

        let with_source = first.strip_suffix('\'').and_then(|first| first.rsplit_once(" @ '"));
        let (message, source) = with_source.map_or((first, None), |(message, source)| (message, Some(source)));
        Some(Self {
            message: message.to_owned(),
            source: source.map(str::to_owned).or_else(|| self.source.clone()),
            line: line.parse().ok()?,
            column: column.parse().ok()?,
        })
    }

    /// The kind under which an uncaught error with this message is reported.
    pub fn kind_of(message: &str) -> &'static str {
        match EngineErrorKind::of(message) {
            EngineErrorKind::MissingKey(_) => kinds::SCRIPT_UNKNOWN_KEY,
            EngineErrorKind::UnknownFunction { .. } => kinds::SCRIPT_UNKNOWN_FUNCTION,
            EngineErrorKind::UnknownVariable => kinds::SCRIPT_UNKNOWN_VARIABLE,
            EngineErrorKind::UnknownModule => kinds::SCRIPT_UNKNOWN_MODULE,
            EngineErrorKind::DataRace => kinds::SCRIPT_DATA_RACE,
            EngineErrorKind::UnboundThis => kinds::SCRIPT_UNBOUND_THIS,
            _ => kinds::SCRIPT_FAILED,
        }
    }

    /// Line and column, as the engine has them.
    pub fn position(&self) -> Position {
        match (u16::try_from(self.line), u16::try_from(self.column)) {
            (Ok(line), Ok(column)) if line > 0 => Position::new(line, column),
            _ => Position::NONE,
        }
    }
}

/// The engine error inside a map returned by `errors::normalize`.
fn wrapped_error(map: &rhai::Map) -> Option<Dynamic> {
    map.get("context")?.read_lock::<rhai::Map>()?.get("engine").cloned()
}

fn number_member(map: &rhai::Map, key: &str) -> Option<usize> {
    usize::try_from(map.get(key)?.as_int().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn caught(functions: &str, action: &str) -> EngineError {
        let script = format!("let caught = (); {functions} try {{ {action} }} catch (e) {{ caught = e; }} caught");
        EngineError::from_caught(&rhai::Engine::new().eval::<Dynamic>(&script).unwrap()).unwrap()
    }

    #[test]
    fn the_messages_of_rhai_are_classified() {
        use EngineErrorKind::*;

        for (script, kind) in [
            (
                "let x; x.a",
                NoGetter {
                    property: "a",
                    owner: "()",
                },
            ),
            (
                "let x = 1; x.a = true",
                NoSetter {
                    property: "a",
                    owner: "i64",
                },
            ),
            ("let x; x[0]", NoIndexer("()")),
            (
                "let x; x.push(1)",
                UnknownFunction {
                    name: "push",
                    receiver: "()",
                },
            ),
            (
                "let x = 1; if x { print(x) }",
                WrongType {
                    actual: "i64",
                    expected: "bool",
                },
            ),
            ("let b = true; for x in b { print(x) }", NotIterable),
            ("fn f() { this } f()", UnboundThis),
            ("x", UnknownVariable),
        ] {
            let error = rhai::Engine::new().eval::<Dynamic>(script).unwrap_err();
            assert_eq!(EngineErrorKind::of(&error.unwrap_inner().to_string()), kind, "{script}");
        }
    }

    #[test]
    fn message_and_innermost_location_are_read() {
        let error = caught("", "\n().a.b");
        assert_eq!((error.line, error.column), (2, 4));
        assert!(error.message.starts_with("Unknown property 'a'"), "{error:?}");

        let error = caught("fn f() {\n  [1][7]\n}", "f()");
        assert_eq!(error.line, 2, "{error:?}");
        assert!(!error.message.contains("line"), "{error:?}");

        let error = caught("let f = || {\n  ().a };", "f.call()");
        assert_eq!(error.line, 2, "{error:?}");

        assert_eq!(EngineError::from_caught(&"text".into()), None);
    }
}
