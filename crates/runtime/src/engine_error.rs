//! Errors of the engine that a script has caught.

use rhai::{Dynamic, Position};

use super::{DataHandle, to_plain};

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
        if let Some(inner) = map.get("context").and_then(|context| {
            context
                .read_lock::<rhai::Map>()
                .and_then(|context| context.get("engine").cloned())
        }) {
            return Self::from_caught(&inner);
        }
        let string = |key: &str| map.get(key).and_then(|value| value.clone().into_string().ok());
        let number = |key: &str| {
            let number = map.get(key).and_then(|value| value.as_int().ok());
            number
                .and_then(|number| usize::try_from(number).ok())
                .unwrap_or_default()
        };
        string("error").filter(|name| name.starts_with("Error"))?;
        let outermost = Self {
            message: string("message")?,
            source: string("source"),
            line: number("line"),
            column: number("position"),
        };
        Some(outermost.innermost().unwrap_or(outermost))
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

    /// Line and column, as the engine has them.
    pub fn position(&self) -> Position {
        match (u16::try_from(self.line), u16::try_from(self.column)) {
            (Ok(line), Ok(column)) if line > 0 => Position::new(line, column),
            _ => Position::NONE,
        }
    }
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
