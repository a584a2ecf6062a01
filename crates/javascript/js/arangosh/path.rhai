//! arangosh's module `path`, for paths with slashes.
//!
//! ```rhai
//! import "arangosh/path" as path;
//! assert::equal(path::resolve(["/var", "log", "../lib/"]), "/var/lib");
//! ```

export const sep = fs::SEPARATOR;

/// Joins paths, and resolves `.` and `..`.
///
/// `path::join(rest: List) -> string`
fn join(rest) { fs::join(js::plain(rest)) }

/// Returns the absolute path that is reached by changing into each path in turn.
///
/// `path::resolve(rest: List) -> string`
fn resolve(rest) {
    let resolved = fs::current_dir();
    for path in rest {
        resolved = if isAbsolute(path) { fs::normalize(path) } else { fs::join(resolved, path) };
    }

    if resolved != "/" && resolved.ends_with("/") { resolved.sub_string(0, resolved.len - 1) } else { resolved }
}

/// Returns the path that leads from one directory to another; empty if they are the same.
///
/// `path::relative(from: string, to: string) -> string`
fn relative(from, to) {
    let start = resolve([from]).split("/").filter(|name| name != "");
    let end = resolve([to]).split("/").filter(|name| name != "");
    while !start.is_empty() && start[0] == end.get(0) {
        start.shift();
        end.shift();
    }
    let steps = start.map(|name| "..") + end;
    if steps.is_empty() { "" } else { fs::join(steps) }
}

/// Resolves `.` and `..` in a path.
///
/// `path::normalize(path: string) -> string`
fn normalize(path) { fs::normalize(path) }

/// Returns whether a path begins at the root.
///
/// `path::isAbsolute(path: string) -> boolean`
fn isAbsolute(path) { path.starts_with("/") }

/// Returns the directory of a path.
///
/// `path::dirname(path: string) -> string`
fn dirname(path) { fs::dir_name(path) }

/// Returns the last segment of a path, with the given suffix removed if it is present.
///
/// `path::basename(path: string, suffix?: string) -> string`
fn basename(path) { basename(path, ()) }
fn basename(path, suffix) {
    let name = fs::base_name(path);
    let has_suffix = suffix != () && name != suffix && name.ends_with(suffix);
    if has_suffix { name.sub_string(0, name.len - suffix.len) } else { name }
}

/// Returns the extension of a path with its dot; empty if there is none.
///
/// `path::extname(path: string) -> string`
fn extname(path) {
    let name = fs::base_name(path);
    let dot = name.lastIndexOf(".");
    if dot > 0 && name != ".." { name.substring(dot) } else { "" }
}
