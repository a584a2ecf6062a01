//! Built-in functions that join and split paths.

use std::path::Path;

use agencysh_runtime::argument::{as_integer, type_with_article};
use agencysh_runtime::prelude::*;

use crate::kinds;

/// Parses permission bits: octal digits, or the number itself.
///
/// # Errors
/// `fs.bad_mode`
pub(super) fn parse_mode(mode: &Dynamic) -> Result<u32> {
    let bits = match (as_integer(mode), mode.read_lock::<ImmutableString>()) {
        (Some(number), _) => u32::try_from(number).ok(),
        // `from_str_radix` would accept a leading plus sign
        (_, Some(digits)) if (1..=5).contains(&digits.len()) && !digits.starts_with('+') => {
            u32::from_str_radix(&digits, 8).ok()
        }
        _ => None,
    };

    bits.filter(|bits| *bits <= 0o7777).ok_or_else(|| {
        let message = format!("'{mode}' is not a file mode: 1 to 5 octal digits");
        NativeError::without_number(kinds::FS_BAD_MODE, ErrorName::TypeError, message)
    })
}

#[natives("fs")]
pub(crate) mod natives {
    /// The separator of path segments.
    pub const SEPARATOR: &str = "/";

    /// Joins path segments and resolves `.` and `..`.
    ///
    /// `fs::join(a: string, b?: string, …) -> string`
    ///
    /// Takes one to eight segments, or one array of them. Empty segments are dropped, a trailing slash stays, and an
    /// empty result is `.`.
    /// Errors: `argument.type` (TypeError) for a segment that is not a string.
    /// arangosh equivalent: `fs.join(a, b, …)`.
    ///
    /// ```rhai
    /// assert::equal(fs::join("a", "", "./b", "../c"), "a/c");
    /// assert::equal(fs::join(["/", "x/"]), "/x/");
    /// ```
    #[allow(clippy::too_many_arguments, reason = "Rhai has no variable number of parameters")]
    fn join(
        first: Dynamic,
        second: Option<Dynamic>,
        third: Option<Dynamic>,
        fourth: Option<Dynamic>,
        fifth: Option<Dynamic>,
        sixth: Option<Dynamic>,
        seventh: Option<Dynamic>,
        eighth: Option<Dynamic>,
    ) -> Result<String> {
        let first = if first.is_array() && second.is_none() {
            first.into_array().unwrap_or_default()
        } else {
            vec![first]
        };
        let others = [second, third, fourth, fifth, sixth, seventh, eighth]
            .into_iter()
            .flatten();

        let mut strings = Vec::new();
        for segment in first.into_iter().chain(others) {
            let string = segment.read_lock::<ImmutableString>().ok_or_else(|| {
                let found = type_with_article(&segment);
                let message = format!("a path segment must be a string, not {found}");
                NativeError::without_number(kinds::ARGUMENT_TYPE, ErrorName::TypeError, message)
            })?;
            if !string.is_empty() {
                strings.push(string.to_string());
            }
        }

        Ok(normalize(&strings.join("/")))
    }

    /// Resolves `.`, `..` and repeated slashes in a path, without accessing the disk.
    ///
    /// `fs::normalize(path: string) -> string`
    ///
    /// A trailing slash stays, and an empty result is `.`.
    /// arangosh equivalent: `fs.normalize(path)`.
    ///
    /// ```rhai
    /// assert::equal(fs::normalize("/a//b/../c"), "/a/c");
    /// ```
    fn normalize(path: &str) -> String {
        let is_absolute = path.starts_with('/');
        let mut segments: Vec<&str> = Vec::new();
        for segment in path.split('/') {
            match segment {
                "" | "." => {}
                ".." if segments.last().is_some_and(|last| *last != "..") => {
                    segments.pop();
                }
                // The root is its own parent.
                ".." if is_absolute => {}
                segment => segments.push(segment),
            }
        }

        let root = if is_absolute { "/" } else { "" };
        let mut normalized = format!("{root}{}", segments.join("/"));
        if normalized.is_empty() {
            normalized.push('.');
        }
        if path.ends_with('/') && !normalized.ends_with('/') {
            normalized.push('/');
        }
        normalized
    }

    /// Joins a relative path to a base directory, and rejects one that leaves it through `..`.
    ///
    /// `fs::safe_join(base: string, relative: string) -> string`
    ///
    /// The check is lexical: a symbolic link below `base` can still lead outside.
    /// Errors: `fs.outside_base` (10) when `relative` is not below `base`.
    /// arangosh equivalent: `fs.safeJoin(base, relative)`.
    ///
    /// ```rhai
    /// assert::equal(fs::safe_join("/srv/dumps", "old/../monday.zip"), "/srv/dumps/monday.zip");
    /// assert::throws(|| fs::safe_join("/srv/dumps", "../secret"), "fs.outside_base");
    /// ```
    fn safe_join(base: &str, relative: &str) -> Result<String> {
        let inside = normalize(relative.trim_start_matches('/'));
        if inside == ".." || inside.starts_with("../") || inside.contains('\0') {
            let message = format!("'{relative}' is not below '{base}'");
            return Err(
                NativeError::arango(kinds::FS_OUTSIDE_BASE, ErrorCode::BadParameter, message)
                    .with_context("path", relative.to_owned()),
            );
        }

        let joined = if base.is_empty() {
            inside
        } else {
            format!("{base}/{inside}")
        };
        Ok(normalize(&joined))
    }

    /// Makes a path absolute, relative to the working directory.
    ///
    /// `fs::absolute(path: string) -> string`
    ///
    /// `.` and `..` are not resolved; an empty path gives the working directory.
    /// Errors: `fs.failed` (2) when the working directory no longer exists.
    /// arangosh equivalent: `FS_MAKE_ABSOLUTE`, `fs.makeAbsolute(path)`.
    ///
    /// ```rhai
    /// assert::equal(fs::absolute("x"), fs::current_dir() + "/x");
    /// assert::equal(fs::absolute("/x"), "/x");
    /// ```
    fn absolute(path: &str) -> Result<String> {
        if path.starts_with('/') {
            return Ok(path.to_owned());
        }

        let directory = std::env::current_dir().map_err(|error| {
            let message = format!("no working directory: {error}");
            NativeError::arango(kinds::FS_FAILED, ErrorCode::SysError, message)
        })?;

        let path = if path.is_empty() {
            directory
        } else {
            directory.join(path)
        };
        Ok(path.to_string_lossy().into_owned())
    }

    /// Returns the last segment of a path, or `""` if there is none.
    ///
    /// `fs::base_name(path: string) -> string`
    ///
    /// ```rhai
    /// assert::equal(fs::base_name("/a/b.txt"), "b.txt");
    /// ```
    fn base_name(path: &str) -> String {
        Path::new(path)
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned()
    }

    /// Returns the directory of a path, or `.` for a bare name.
    ///
    /// `fs::dir_name(path: string) -> string`
    ///
    /// ```rhai
    /// assert::equal(fs::dir_name("/a/b.txt"), "/a");
    /// assert::equal(fs::dir_name("b"), ".");
    /// ```
    fn dir_name(path: &str) -> String {
        match path.trim_end_matches('/').rsplit_once('/') {
            Some((directory, _)) if directory.bytes().all(|byte| byte == b'/') => "/".to_owned(),
            Some((directory, _)) => directory.trim_end_matches('/').to_owned(),
            None if path.starts_with('/') => "/".to_owned(),
            None => ".".to_owned(),
        }
    }
}
