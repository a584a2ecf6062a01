//! Strings and regular expressions.

pub(crate) mod characters;
pub(crate) mod locale;
pub(crate) mod regex;
pub(crate) mod regex_methods;
pub(crate) mod regex_worker;
pub(crate) mod string_methods;
pub mod strings;
