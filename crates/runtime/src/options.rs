//! Option maps of built-in functions.

use std::time::Duration;

use agencysh_control::RunControl;

use crate::argument::{as_float, as_integer, duration, type_with_article};
use crate::did_you_mean;
use crate::prelude::*;

/// The options of a built-in function, from its attribute `#[options(…)]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeclaredOptions {
    /// Full name of the function, such as `fs::write`.
    pub function: &'static str,
    /// Position of the map among the arguments, from 0. The receiver of a method is not counted.
    pub argument: usize,
    /// The allowed keys. There are several lists because functions share some, and constants cannot be concatenated.
    pub key_lists: &'static [&'static [&'static str]],
}

impl DeclaredOptions {
    /// Returns the keys in the order of their declaration.
    pub fn keys(&self) -> Vec<&'static str> {
        self.key_lists.concat()
    }
}

/// Checks that `map` has only `known` keys.
///
/// # Errors
/// `argument.invalid` with the unknown key and the most similar known one.
pub fn check_keys(map: &Map, known: &[&str]) -> Result<()> {
    let Some(key) = map.keys().find(|key| !known.contains(&key.as_str())) else {
        return Ok(());
    };

    let hint = did_you_mean(key, known).unwrap_or_else(|| format!("known options: {}", known.join(", ")));
    Err(NativeError::bad_parameter(format!("unknown option '{key}': {hint}")).with_context("option", key.to_string()))
}

/// The option map of one call. Only declared keys can be given, and only those can be read.
pub struct CallOptions {
    map: Map,
    declared: Vec<&'static str>,
}

impl CallOptions {
    /// Wraps a map nested in an argument, or one passed from Rust. For calls from scripts, `#[options(…)]` does this.
    ///
    /// # Errors
    /// Those of [`check_keys`].
    pub fn new(map: impl Into<Option<Map>>, declared: &[&'static str]) -> Result<Self> {
        let map = map.into().unwrap_or_default();
        check_keys(&map, declared)?;
        Ok(Self {
            map,
            declared: declared.to_vec(),
        })
    }

    /// Returns all given options, for a function that passes them on.
    pub fn into_map(self) -> Map {
        self.map
    }

    /// Returns the value of `key`; `()` counts as absent.
    ///
    /// # Errors
    /// `internal` if `key` is not declared. No script could give it, so the calling function has a bug.
    pub fn value(&self, key: &str) -> Result<Option<&Dynamic>> {
        if !self.declared.contains(&key) {
            let message = format!("the function reads option '{key}', which it does not declare");
            return Err(NativeError::arango("internal", ErrorCode::Internal, message));
        }

        Ok(self.map.get(key).filter(|value| !value.is_unit()))
    }

    /// Returns a boolean, or `default` when absent.
    pub fn bool(&self, key: &str, default: bool) -> Result<bool> {
        self.typed(key, "a boolean", |value| value.as_bool().ok())
            .map(|value| value.unwrap_or(default))
    }

    /// Returns an integer; accepts floats without fraction.
    pub fn int(&self, key: &str) -> Result<Option<INT>> {
        self.typed(key, "an integer", as_integer)
    }

    /// Returns a number; accepts integers and floats.
    pub fn number(&self, key: &str) -> Result<Option<FLOAT>> {
        self.typed(key, "a number", as_float)
    }

    /// Returns a duration, given in seconds.
    pub fn duration(&self, key: &str) -> Result<Option<Duration>> {
        Ok(self.number(key)?.map(duration))
    }

    /// Returns the option `timeout`, which has to be a positive number of seconds.
    pub fn timeout(&self) -> Result<Option<Duration>> {
        let Some(seconds) = self.number("timeout")? else {
            return Ok(None);
        };
        ensure!(
            seconds > 0.0,
            "timeout must be a number of seconds greater than 0, not {seconds}"
        );
        Ok(Some(duration(seconds)))
    }

    /// Runs an operation [within](RunControl::with_timeout) the option `timeout`, if that is given.
    pub fn within_timeout<T>(&self, control: &RunControl, operation: impl FnOnce() -> Result<T>) -> Result<T> {
        match self.timeout()? {
            Some(timeout) => control.with_timeout(timeout, operation),
            None => operation(),
        }
    }

    /// Returns a string.
    pub fn string(&self, key: &str) -> Result<Option<String>> {
        self.typed(key, "a string", |value| {
            value.clone().into_immutable_string().ok().map(|text| text.to_string())
        })
    }

    /// Returns a map.
    pub fn map(&self, key: &str) -> Result<Option<Map>> {
        self.typed(key, "a map", |value| value.clone().try_cast::<Map>())
    }

    /// Returns an array of strings.
    pub fn strings(&self, key: &str) -> Result<Option<Vec<String>>> {
        self.typed(key, "an array that holds only strings", |value| {
            let items = value.clone().into_array().ok()?;
            items.into_iter().map(|item| item.into_string().ok()).collect()
        })
    }

    fn typed<T>(&self, key: &str, expected: &str, read: impl Fn(&Dynamic) -> Option<T>) -> Result<Option<T>> {
        let Some(value) = self.value(key)? else { return Ok(None) };
        read(value).map(Some).ok_or_else(|| {
            let found = type_with_article(value);
            NativeError::wrong_type(format!("option '{key}' must be {expected}, not {found}"))
                .with_context("option", key.to_owned())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reading_an_undeclared_option_is_an_error() {
        let options = CallOptions::new(None, &["wait"]).unwrap();

        assert!(options.bool("wait", true).unwrap());
        let error = options.duration("timeout").unwrap_err();
        assert!(error.message().contains("option 'timeout', which it does not declare"));
    }
}
