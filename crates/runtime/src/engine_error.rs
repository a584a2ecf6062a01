//! Errors of the engine that a script has caught.

use rhai::{Dynamic, Position};

use super::convert::string_member;
use super::{DataHandle, NativeError, missing_key, to_plain};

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
        string_member(&map, "error").filter(|name| name.starts_with("Error"))?;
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
        if let Some(key) = error.message.strip_prefix("Property not found: ") {
            *caught = missing_key::error(key).to_map().into();
        } else if let Ok(mut map) = caught.as_map_mut() {
            let members = NativeError::plain(Self::kind_of(&error.message), "").to_map();
            for (key, value) in members {
                map.entry(key).or_insert(value);
            }
        }
    }

    /// For an error inside of a function, Rhai's map has the place of the outermost call. The place of the error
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

    /// The kind under which an uncaught error with this message is reported. Only the message tells it, because Rhai
    /// names every error inside of a function `ErrorInFunctionCall`.
    pub fn kind_of(message: &str) -> &'static str {
        const KINDS: [(&str, &str); 6] = [
            ("Property not found", missing_key::KIND),
            ("Function not found", "script.unknown_function"),
            ("Variable not found", "script.unknown_variable"),
            ("Module not found", "script.unknown_module"),
            ("Data race", "script.data_race"),
            ("'this' not bound", "script.unbound_this"),
        ];
        let known = KINDS.into_iter().find(|(start, _)| message.starts_with(start));
        known.map_or("script.failed", |(_, kind)| kind)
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
