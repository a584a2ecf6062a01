//! The option map of one call.

use std::time::Duration;

use agencysh_control::RunControl;

use super::{Declaration, Declarations, convert_handles, wrong_type};
use crate::argument::{self, as_float, as_integer, duration};
use crate::did_you_mean;
use crate::prelude::*;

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
    declared: Declarations,
    /// Whether the call has no argument for them. An empty map is one.
    is_omitted: bool,
}

impl CallOptions {
    /// As [`Self::new`], for an argument whose type has not been checked.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn of_any(value: impl Into<Option<Dynamic>>, declared: Declarations) -> Result<Self> {
        let to_map = |value: Dynamic| {
            value
                .try_cast_result()
                .map_err(|other| argument::wrong_type("options", "a map", &other))
        };
        Self::new(value.into().map(to_map).transpose()?, declared)
    }

    /// Checks a map against the declaration of its function, and adds the defaults.
    ///
    /// # Errors
    /// See [`check_keys`]; `argument.type`.
    pub fn new(map: impl Into<Option<Map>>, declared: Declarations) -> Result<Self> {
        let map = map.into();
        let is_omitted = map.is_none();
        let mut map = map.unwrap_or_default();
        check_keys(&map, &declared.iter().map(|option| option.name).collect::<Vec<_>>())?;

        for option in declared.iter() {
            if let Some(value) = map.get_mut(option.name) {
                convert_handles(option.types.iter().copied(), value);
            }
            match map.get(option.name).filter(|value| !value.is_unit()) {
                Some(value) => option.check(value)?,
                None if option.default.is_some() => {
                    map.insert(option.name.into(), option.default_value());
                }
                None => {}
            }
        }
        Ok(Self {
            map,
            declared,
            is_omitted,
        })
    }

    /// Wraps a map that is nested in an argument.
    ///
    /// # Errors
    /// See [`check_keys`].
    pub fn with_keys(map: Map, keys: &[&'static str]) -> Result<Self> {
        let any = Declaration {
            types: &["any"],
            ..Declaration::default()
        };
        Self::new(map, keys.iter().map(|name| Declaration { name, ..any }).collect())
    }

    /// Takes the options from the place of an omitted argument, as in `increment(path, #{ timeout: 2 })`.
    ///
    /// # Errors
    /// See [`Self::new`].
    pub fn replaced_by(self, map: Dynamic) -> Result<Self> {
        Self::new(map.try_cast::<Map>(), self.declared)
    }

    /// Returns another argument as the options, if the call has none and that is a valid map of them, and not empty.
    pub fn misplaced_in(&self, argument: &Dynamic) -> Option<Self> {
        let is_option = |key: &str| self.declared.iter().any(|option| option.name == key);
        // The keys are checked first, so that a large document is not copied.
        let has_other_keys = argument
            .as_map_ref()
            .is_ok_and(|map| !map.keys().all(|key| is_option(key)));
        if !self.is_omitted || has_other_keys || argument.is_array() || argument.is_blob() {
            return None;
        }

        let map = crate::into_plain(argument.clone()).try_cast::<Map>();
        Self::new(map.filter(|map| !map.is_empty())?, self.declared.clone()).ok()
    }

    /// Returns the given options and the defaults, for a function that passes them on.
    pub fn into_map(self) -> Map {
        self.map
    }

    /// Returns the value of `key`; `()` counts as absent.
    ///
    /// # Errors
    /// `internal` if `key` is not declared. No script could give it, so the calling function has a bug.
    pub fn value(&self, key: &str) -> Result<Option<&Dynamic>> {
        if !self.declared.iter().any(|option| option.name == key) {
            let message = format!("the function reads option '{key}', which it does not declare");
            return Err(NativeError::internal(crate::kinds::HOST_INTERNAL, message));
        }

        Ok(self.map.get(key).filter(|value| !value.is_unit()))
    }

    /// Returns a boolean.
    pub fn bool(&self, key: &str) -> Result<Option<bool>> {
        self.typed(key, "a boolean", |value| value.as_bool().ok())
    }

    /// Returns whether a boolean is true.
    pub fn is_set(&self, key: &str) -> Result<bool> {
        Ok(self.bool(key)? == Some(true))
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

    /// Converts an option with `read`, if it is given. If `read` rejects it, the error says that it must be `expected`.
    fn typed<T>(&self, key: &str, expected: &str, read: impl Fn(&Dynamic) -> Option<T>) -> Result<Option<T>> {
        let Some(value) = self.value(key)? else { return Ok(None) };
        read(value).map(Some).ok_or_else(|| wrong_type(key, expected, value))
    }
}
