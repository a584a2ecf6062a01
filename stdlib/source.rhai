//! The agency or the dump that a command reads.
//!
//!     import "source" as source;
//!     let version = source::find(source::read("dump.json", ["Plan/Version"]), "Plan/Version").value;

import "agency_keys" as keys;

/// Returns whether a command-line argument names a dump, and not a path of the agency or an id.
///
/// `source::is_dump(argument: string) -> boolean`
///
/// Dumps are `-`, devices such as `/dev/stdin`, names that end with `.json`, `.gz` or `.zip`, and other existing files with a dot in their names.
///
/// ```rhai
/// import "source" as source;
/// assert(source::is_dump("-"));
/// assert(!source::is_dump("Plan/Version"));
/// ```
fn is_dump(argument) {
    argument == "-" || argument.starts_with("/dev/") || [".json", ".gz", ".zip"].some(|end| argument.ends_with(end))
        || argument.contains(".") && fs::is_file(argument)
}

/// Separates the dump from the arguments of a command, where it is the first or the last one.
///
/// `source::split(dump: string | (), arguments: array) -> map`
///
/// `dump` is the value of the option `--dump`. Returns `dump` and the other `arguments`.
///
/// ```rhai
/// import "source" as source;
/// assert_eq(source::split((), ["-", "Plan"]), #{ dump: "-", arguments: ["Plan"] });
/// assert_eq(source::split((), ["Plan"]), #{ dump: (), arguments: ["Plan"] });
/// ```
fn split(dump, arguments) {
    if dump == () && !arguments.is_empty() {
        if is_dump(arguments[0]) {
            dump = arguments.shift();
        } else if is_dump(arguments[-1]) {
            dump = arguments.pop();
        }
    }
    #{ dump: dump, arguments: arguments }
}

/// Reads paths of a dump, or of the current agency if `dump` is `()`; returns one tree, which may contain more.
///
/// `source::read(dump: string | (), paths: array) -> map`
///
/// Errors: `usage.dump`; those of `agency.read`.
///
/// ```rhai
/// import "source" as source;
/// assert_eq(source::read((), ["Plan/Version"]).arango.Plan.Version, 1);
/// ```
fn read(dump, paths) {
    if dump == () { agency::current().read_tree(paths) } else { from_dump(|| dump::open(dump).tree()) }
}

/// Looks up a path in a tree; paths are relative to `/arango` unless they begin with `/`.
///
/// `source::find(tree: map, path: string) -> map`
///
/// Returns `exists` and `value`, as from `json::get_exact`.
///
/// ```rhai
/// import "source" as source;
/// let tree = #{ arango: #{ Target: #{ Note: () } } };
/// assert_eq(source::find(tree, "Target/Note"), #{ exists: true, value: () });
/// assert(!source::find(tree, "Target/Nothing").exists);
/// ```
fn find(tree, path) {
    let value = tree;
    for key in keys::segments(if path.starts_with("/") { path } else { "/arango/" + path }) {
        if type_of(value) != "map" || !(key in value) {
            return #{ exists: false, value: () };
        }
        value = json::get_exact(value, [key]);
    }
    #{ exists: true, value: value }
}

/// Reads the model of a dump, or of the current agency if `dump` is `()`.
///
/// `source::read_model(dump: string | (), paths: array) -> Model`
///
/// Of an agency only `paths` are read, or all if there are none.
/// Errors: `usage.dump`; those of `model::read`.
///
/// ```rhai
/// import "source" as source;
/// assert_eq(source::read_model((), ["Plan/Version"]).get("Plan/Version"), 1);
/// ```
fn read_model(dump, paths) {
    if dump == () { model::read(agency::current(), paths) } else { from_dump(|| model::read(dump::open(dump), [])) }
}

/// Reads from a dump; a dump that cannot be read is an error of the command line.
private fn from_dump(read) {
    try {
        return read.call();
    } catch (error) {
        if !error.kind.starts_with("dump.") { throw error; }
        throw errors::of_kind("usage.dump", error.message, #{});
    }
}
