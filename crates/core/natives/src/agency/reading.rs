//! Functions that read from the agency.

use std::sync::atomic::{AtomicBool, Ordering};

use agencysh_client::AgencyClient;
use agencysh_dump::is_secret_path;
use agencysh_runtime::log::{LogLevel, log};
use agencysh_runtime::prelude::*;
use agencysh_runtime::read_secrets::remember_strings;
use agencysh_runtime::tree::to_tree;
use agencysh_runtime::tree_pattern::TreePattern;
use agencysh_store::path::index_of;
use agencysh_store::{absolute_path, segments};

use super::{During, response_parser, strings, within_timeout};

/// Responses of this size or more trigger the advice to use a tree.
const LARGE_RESPONSE_BYTES: usize = 4 << 20;

/// A path that makes a read return the hidden keys at its other paths. It has no value, and no pattern leads to it.
pub(super) const WITH_HIDDEN_KEYS: &str = "/.agencysh";

/// Whether that advice has already been given on this host.
#[derive(Default)]
struct TreeAdvised(AtomicBool);

impl TreeAdvised {
    /// Marks the advice as given. Returns true only to the first caller, who then has to give it.
    fn claim(&self) -> bool {
        let was_given = self.0.swap(true, Ordering::Relaxed);
        !was_given
    }
}

/// Reads paths into nested Rhai maps. Since Rhai copies maps, the first large response logs the advice to use a tree.
fn read_maps(run: &Run, agency: &AgencyClient, paths: &[&str]) -> Result<Dynamic> {
    let (tree, bytes) = agency.find_into(paths, &response_parser(run))?;

    if bytes >= LARGE_RESPONSE_BYTES && run.extension::<TreeAdvised>().claim() {
        let advice = format!(
            "{} has {} MiB, which are copied whenever the value is passed on; agency::tree(path) avoids that",
            paths.join(", "),
            bytes >> 20,
        );
        log(run, LogLevel::Warning, "agency", &advice.into())?;
    }
    Ok(tree)
}

/// Moves a member out of a map, or an element out of an array, so that a large value is not copied.
fn take_child(parent: Dynamic, key: &str) -> Option<Dynamic> {
    match parent.try_cast_result::<Map>() {
        Ok(mut map) => map.remove(key),
        Err(other) => other.try_cast::<Array>()?.into_iter().nth(index_of(key)?),
    }
}

/// Returns whether a path, which may be relative, leads to a secret.
pub(super) fn is_secret(path: &str) -> bool {
    is_secret_path(&absolute_path(path))
}

/// Remembers the strings of a value that has been taken out of the tree, if its path leads to a secret.
pub(super) fn remember_if_secret(path: &str, value: &Dynamic) {
    if is_secret(path) {
        remember_strings(value);
    }
}

/// Option `timeout: seconds`: limits the call with all its retries; defaults to the client's timeout, usually 30.
#[natives("agency")]
pub mod natives {
    /// Reads several paths in one request; returns one tree with everything found, at full paths.
    ///
    /// `agency.read(paths: string | array, options?: map) -> map`
    ///
    /// Paths are as for `get`. For one that points into an array, the tree has the whole array.
    /// Errors: as for `get`.
    /// arangosh equivalent: `agencyMgr.getFromPlan`, `/_api/agency/read`.
    ///
    /// ```rhai
    /// agency::set("Shop", #{ open: true, stock: 7, owner: "Ada" });
    /// assert::equal(agency::read(["Shop/open", "Shop/stock"]).arango.Shop, #{ open: true, stock: 7 });
    /// ```
    fn read(run: &Run, agency: &mut AgencyClient, paths: Dynamic, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let paths = strings(&paths, "each path")?;
            let paths: Vec<&str> = paths.iter().map(ImmutableString::as_str).collect();
            read_maps(run, agency, &paths).during("read", None)
        })
    }

    /// Returns the value at a path, or `()` when there is none.
    ///
    /// `agency.get(path: string, options?: map) -> any`
    ///
    /// A path begins below `/arango`: `Plan/Version` is `/arango/Plan/Version`, and so is `arango/Plan/Version`. With a
    /// leading `/` it begins at the root, so that `/Plan/Version` has no value.
    /// An index leads to an element of an array, as in `Shop/queue/0`. The agency calls that missing, so a missing
    /// number costs a read of its parent, except for the ids of ArangoDB's jobs, collections and logs.
    /// For a value that grows with the cluster, such as the Plan, use `agency::tree` unless you want to change it: Rhai
    /// copies a map whenever it is passed to a function or compared.
    /// Errors: `argument.invalid` (10) for the key `*` or `**`, which only `select` and `always` take;
    /// `agency.no_leader` (503), `agency.timeout` (408), `agency.unreachable` (2001), `agency.unauthorized` (11). Their
    /// context has the operation as `op`, and the absolute path as `key`.
    /// arangosh equivalent: `agencyMgr.get`, `agencyMgr.getAt`, `agencyMgr.unWrapQueriedItem`, `readAgencyValueAt`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 7);
    /// assert::equal(agency::get("Shop/stock"), 7);
    /// assert::equal(agency::get("/arango/Shop"), #{ stock: 7 });
    /// assert::equal(agency::get("Shop/owner"), ());
    /// ```
    fn get(run: &Run, agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let tree = read_maps(run, agency, &[path]).during("get", path)?;
            let value = segments(&absolute_path(path)).try_fold(tree, take_child);
            Ok(value
                .inspect(|value| remember_if_secret(path, value))
                .unwrap_or_default())
        })
    }

    /// Returns the value at a path as a read-only tree, for large values.
    ///
    /// `agency.tree(path: string, options?: map) -> Tree | any`
    ///
    /// As `get`, but a map or an array is a `Tree`, which is passed in constant time: see `json::tree`.
    /// Errors: as for `get`.
    ///
    /// ```rhai
    /// let databases = agency::tree("Plan/Databases");
    /// assert::equal(databases.keys(), ["_system"]);
    /// ```
    fn tree(agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let tree = agency.find_value(&[path]).during("tree", path)?;
            let value = tree.at(&absolute_path(path)).map(to_tree).unwrap_or_default();
            remember_if_secret(path, &value);
            Ok(value)
        })
    }

    /// Reads several paths in one request; returns one read-only tree with everything found, at full paths.
    ///
    /// `agency.read_tree(paths: string | array, options?: map) -> Tree`
    ///
    /// As `read`, for large values: see `json::tree`.
    /// Errors: as for `read`.
    ///
    /// ```rhai
    /// let tree = agency::read_tree(["Plan/Databases", "Current/Databases"]);
    /// assert::equal(tree.arango.Plan.Databases.keys(), ["_system"]);
    /// ```
    fn read_tree(agency: &mut AgencyClient, paths: Dynamic, options: CallOptions) -> Result<Dynamic> {
        within_timeout(agency, &options, |agency| {
            let paths = strings(&paths, "each path")?;
            let paths: Vec<&str> = paths.iter().map(ImmutableString::as_str).collect();
            Ok(to_tree(&agency.find_value(&paths).during("read_tree", None)?))
        })
    }

    /// Lists the paths that match a pattern, with their values.
    ///
    /// `agency.select(pattern: string, options?: map) -> array`
    ///
    /// The pattern is a path as for `get`, in which `*` stands for one key, and `**` for any number, including none. An
    /// index or `*` enters an array, and `**` does not. Only the subtree above the first wildcard is read.
    /// Each match is a map with `path`, which is relative if the pattern is, and `value`, as from `agency::tree`. Maps
    /// and trees have this method, too.
    /// Errors: as for `get`; `argument.invalid` (10) for a wildcard in a part of a key.
    ///
    /// ```rhai
    /// agency::set("Shop", #{ north: #{ stock: 7 }, south: #{ stock: 2 } });
    /// assert::equal(agency::select("Shop/*/stock")[0], #{ path: "Shop/north/stock", value: 7 });
    /// assert::equal(agency::tree("Shop").select("**/stock").map(|found| found.value), [7, 2]);
    /// ```
    fn select(run: &Run, agency: &mut AgencyClient, pattern: &str, options: CallOptions) -> Result<Array> {
        let pattern = TreePattern::parse(pattern)?.with_secrets(|path| is_secret_path(&absolute_path(path)));
        let subtree = pattern.subtree();
        let mut paths = vec![subtree.as_str()];
        if pattern.has_hidden_key() {
            paths.push(WITH_HIDDEN_KEYS);
        }
        let tree = within_timeout(agency, &options, |agency| {
            agency.find_value(&paths).during("select", subtree.as_str())
        })?;
        pattern.select_in_agency(run, &tree)
    }

    /// Returns whether there is a value at a path; `()`, `#{}` and `[]` count as values.
    ///
    /// `agency.exists(path: string, options?: map) -> boolean`
    ///
    /// The path is as for `get`.
    /// Errors: as for `get`.
    ///
    /// ```rhai
    /// assert(agency::exists("Plan/Databases/_system"));
    /// assert::equal(agency::exists("Plan/Databases/shop"), false);
    /// ```
    fn exists(agency: &mut AgencyClient, path: &str, options: CallOptions) -> Result<bool> {
        within_timeout(agency, &options, |agency| agency.exists(path).during("exists", path))
    }
}
