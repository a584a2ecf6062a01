//! `env`: environment variables, command-line arguments, host information.
//!
//! Changes apply to the run and the programs that it starts, not to the process itself.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::sync::Mutex;

use agencysh_client::http::Endpoint;
use agencysh_logging::secrets::is_secret_name;
use agencysh_runtime::argument::wrong_type;
use agencysh_runtime::prelude::*;

use crate::cluster::arango::TargetGuard;
use crate::cluster::target::{TargetAccess, TargetSettings};

/// The variable that names the endpoints of the target.
pub const ENDPOINT_VARIABLE: &str = "AGENCYSH_ENDPOINT";
/// The variable that names its topology file.
pub const TOPOLOGY_VARIABLE: &str = "AGENCYSH_TOPOLOGY";
/// The variables that name the servers for agencysh.
pub const TARGET_VARIABLES: [&str; 2] = [ENDPOINT_VARIABLE, TOPOLOGY_VARIABLE];

/// The environment of a run: the process environment plus the script's changes.
#[derive(Debug, Default)]
pub struct EnvironmentVariables {
    /// The variables that the script has set, or removed (`None`).
    changes: Mutex<BTreeMap<String, Option<String>>>,
    /// The variables of this process that child processes do not inherit.
    withheld: Mutex<Vec<&'static str>>,
}

impl EnvironmentVariables {
    /// Returns the value of a variable.
    pub fn get(&self, name: &str) -> Option<String> {
        if let Some(change) = lock(&self.changes).get(name) {
            return change.clone();
        }
        std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
    }

    /// Returns whether the script has set a variable to a value that this process does not have.
    pub(crate) fn has_new_value(&self, name: &str) -> bool {
        let value = self.get(name);
        value.is_some() && value != std::env::var_os(name).map(|own| lossy(&own))
    }

    /// Sets a variable, or removes it with `None`.
    pub fn set(&self, name: &str, value: Option<String>) {
        lock(&self.changes).insert(name.to_owned(), value);
    }

    /// Keeps variables from child processes, unless the script sets them. It can still read them by name.
    pub fn withhold(&self, names: &[&'static str]) {
        lock(&self.withheld).extend(names);
    }
}

fn lossy(text: &OsStr) -> String {
    text.to_string_lossy().into_owned()
}

/// Returns the variables that a child process inherits, as `env::all` does. A script may pass that copy on.
pub fn readable_variables(run: &Run) -> Map {
    let visible = inherited_environment(run).into_iter();
    let members = visible.map(|(name, value)| (lossy(&name).into(), lossy(&value).into()));
    members.collect()
}

/// Prepares the environment of a child process that starts now. A variable of this process, even in a copy, names the
/// target only as long as the script works on that.
pub(crate) fn for_child(run: &Run, mut environment: BTreeMap<OsString, OsString>) -> BTreeMap<OsString, OsString> {
    for name in TARGET_VARIABLES {
        let is_set = lock(&run.extension::<EnvironmentVariables>().changes).contains_key(name);
        let Some(value) = environment.get_mut(OsStr::new(name)) else {
            continue;
        };
        if is_set || std::env::var_os(name).as_ref() != Some(value) {
            continue;
        }

        if TargetGuard::is_left(run) {
            environment.remove(OsStr::new(name));
        } else if name == TOPOLOGY_VARIABLE
            && let Ok(absolute) = std::path::absolute(&*value)
        {
            // In another working directory, the same path may name the file of another cluster.
            *value = absolute.into();
        }
    }
    environment
}

/// Refuses to point a variable of the target at other servers, since the run would go on with its present ones.
fn check_target_variable(run: &Run, name: &str, value: &str) -> Result<()> {
    if !TARGET_VARIABLES.contains(&name)
        || value.is_empty()
        || !TargetGuard::is_enabled(run)
        || TargetGuard::is_left(run)
        || std::env::var_os(name).is_some_and(|own| own == value)
    {
        return Ok(());
    }

    let is_listed = |text: &str| {
        Endpoint::parse(text.trim()).is_ok_and(|address| TargetAccess::lists_alias(run, &address).unwrap_or(false))
    };
    let is_target = if name == TOPOLOGY_VARIABLE {
        let own = run.extension::<TargetSettings>().topology();
        own.is_some_and(|own| agencysh_os::is_same_path(&own, Path::new(value)))
    } else {
        value.split(',').all(is_listed)
    };
    if is_target {
        return Ok(());
    }
    let message = format!(
        "setting {name} would not move this run from its target; connect to the other servers, or pass the variable \
         only in the call that starts a program"
    );
    Err(NativeError::plain("usage.target", message))
}

/// The variables that a script may read and pass on. A child process could otherwise reveal the others.
pub(crate) fn inherited_environment(run: &Run) -> BTreeMap<OsString, OsString> {
    let mut environment: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
    for name in lock(&run.extension::<EnvironmentVariables>().withheld).iter() {
        environment.remove(OsStr::new(name));
    }
    for (name, change) in lock(&run.extension::<EnvironmentVariables>().changes).iter() {
        match change {
            Some(value) => environment.insert(name.into(), value.into()),
            None => environment.remove(OsStr::new(name)),
        };
    }

    environment.retain(|name, _| run.can_read_variable(&name.to_string_lossy()));
    environment
}

/// Options of the host, for `env::options`.
#[derive(Debug, Default)]
pub struct HostOptions(pub serde_json::Map<String, serde_json::Value>);

#[natives("env")]
pub(crate) mod natives {
    /// Returns an environment variable.
    ///
    /// `env::get(name: string, default?: any) -> string | ()`
    ///
    /// If it is not set, `default` is returned, or `()`.
    /// Errors: `permission.environment` (number 11).
    /// arangosh equivalent: `ENV`, `process.env.NAME`.
    ///
    /// ```rhai
    /// env::set("RETRIES", "5");
    /// assert::equal(env::get("RETRIES"), "5");
    /// assert::equal(env::get("SHOP_REGION"), ());
    /// assert::equal(env::get("SHOP_REGION", "north"), "north");
    /// ```
    fn get(run: &Run, name: &str, default: Option<Dynamic>) -> Result<Dynamic> {
        run.check_env_variable(name)?;
        let value = run.extension::<EnvironmentVariables>().get(name);
        Ok(value.map_or_else(|| default.unwrap_or_default(), Into::into))
    }

    /// Sets an environment variable for `env::get` and the programs that this run starts.
    ///
    /// `env::set(name: string, value: any) -> ()`
    ///
    /// `value` is a string, number or boolean; `()` removes the variable. The environment of the process itself does
    /// not change.
    /// Errors: `argument.invalid` for an invalid name or a NUL in the value; `argument.type` for a value of another
    /// type; `usage.target` if `AGENCYSH_ENDPOINT` or `AGENCYSH_TOPOLOGY` would name other servers than the running
    /// ones of the target; `permission.environment`.
    /// arangosh equivalent: `process.env.NAME = value`.
    ///
    /// ```rhai
    /// env::set("ANSWER", 42);
    /// assert::equal(env::get("ANSWER"), "42");
    /// env::set("ANSWER", ());
    /// assert::equal(env::has("ANSWER"), false);
    /// ```
    fn set(run: &Run, name: &str, value: Dynamic) -> Result<()> {
        run.check_env_variable(name)?;
        ensure!(
            !name.is_empty() && !name.contains(['=', '\0']),
            "{name:?} cannot name an environment variable"
        );

        let text = if value.is_unit() {
            None
        } else if value.is_string() || value.is_int() || value.is_float() || value.is_bool() {
            Some(value.to_string())
        } else {
            return Err(wrong_type("value", "a string, a number, a boolean or ()", &value));
        };
        ensure!(
            text.as_ref().is_none_or(|text| !text.contains('\0')),
            "an environment variable cannot hold a NUL character"
        );

        if let Some(text) = &text {
            check_target_variable(run, name, text)?;
        }
        run.extension::<EnvironmentVariables>().set(name, text);
        Ok(())
    }

    /// Removes an environment variable from this run and the programs that it starts.
    ///
    /// `env::remove(name: string) -> ()`
    ///
    /// It need not exist.
    /// Errors: `argument.invalid` for an invalid name; `permission.environment`.
    /// arangosh equivalent: `delete process.env.NAME`.
    ///
    /// ```rhai
    /// env::set("RETRIES", "5");
    /// env::remove("RETRIES");
    /// assert::equal(env::get("RETRIES"), ());
    /// ```
    fn remove(run: &Run, name: &str) -> Result<()> {
        set(run, name, Dynamic::UNIT)
    }

    /// Returns whether an environment variable is set.
    ///
    /// `env::has(name: string) -> boolean`
    ///
    /// Errors: `permission.environment` (number 11).
    /// arangosh equivalent: `process.env.hasOwnProperty(name)`.
    ///
    /// ```rhai
    /// let timeout = if env::has("CI") { 600 } else { 60 };
    /// ```
    fn has(run: &Run, name: &str) -> Result<bool> {
        Ok(!get(run, name, None)?.is_unit())
    }

    /// Returns all environment variables.
    ///
    /// `env::all() -> map`
    ///
    /// Invalid UTF-8 is replaced.
    /// Errors: `permission.environment` (number 11).
    /// arangosh equivalent: `process.env`.
    ///
    /// ```rhai
    /// env::set("ANSWER", "42");
    /// assert::equal(env::all().ANSWER, "42");
    /// ```
    fn all(run: &Run) -> Result<Map> {
        run.require(Permission::Environment)?;
        Ok(readable_variables(run))
    }

    /// Returns the command-line arguments of the script.
    ///
    /// `env::args() -> array`
    ///
    /// Strings, with leading dashes.
    /// arangosh equivalent: `ARGUMENTS`.
    ///
    /// ```rhai
    /// for path in env::args() {
    ///     print(agency::get(path));
    /// }
    /// ```
    fn args(run: &Run) -> Result<Array> {
        Ok(run.invocation().arguments.into_iter().map(Dynamic::from).collect())
    }

    /// Returns the path of the running script.
    ///
    /// `env::script() -> string`
    ///
    /// `""` when it is not a file.
    /// arangosh equivalent: `__filename`.
    ///
    /// ```rhai
    /// print(`usage: ${env::script()} PATH`);
    /// ```
    fn script(run: &Run) -> Result<String> {
        let script = run.invocation().script.unwrap_or_default();
        Ok(script.to_string_lossy().into_owned())
    }

    /// Returns the directory of the running script.
    ///
    /// `env::script_dir() -> string`
    ///
    /// `""` when it is not a file; `.` for a path without directory.
    /// arangosh equivalent: `__dirname`.
    ///
    /// ```rhai
    /// let settings_file = fs::join(env::script_dir(), "settings.json");
    /// ```
    fn script_dir(run: &Run) -> Result<String> {
        let script = run.invocation().script.unwrap_or_default();
        if script == Path::new("") {
            return Ok(String::new());
        }

        // The parent of a bare file name is the empty path.
        Ok(match script.parent() {
            Some(parent) if parent != Path::new("") => parent.to_string_lossy().into_owned(),
            _ => ".".to_owned(),
        })
    }

    /// Returns the absolute path of the running program, with symbolic links resolved.
    ///
    /// `env::program() -> string`
    ///
    /// This is agencysh, or the program that embeds it; `""` when the system does not report it.
    ///
    /// ```rhai
    /// let neighbour = fs::join(env::program(), "..", "arangod");
    /// ```
    fn program() -> Result<String> {
        let program = std::env::current_exe().unwrap_or_default();
        Ok(program.to_string_lossy().into_owned())
    }

    /// Returns the options with which the host was started.
    ///
    /// `env::options() -> map`
    ///
    /// Maps option names to values; secret names such as `password` are omitted. On the command line, `has-target` is
    /// false if nothing has selected servers, so that the run gets an emulated cluster.
    /// arangosh equivalent: `SYS_OPTIONS`, `internal.options()`.
    ///
    /// ```rhai
    /// let agents = env::options().agencySize ?? 3;
    /// ```
    fn options(run: &Run) -> Result<Map> {
        let options = run.extension::<HostOptions>();
        let shown = options.0.iter().filter(|(name, _)| !is_secret_name(name));
        Ok(shown
            .map(|(name, value)| (name.as_str().into(), from_json(value.clone())))
            .collect())
    }

    /// Returns the version of the host as `major.minor.patch`.
    ///
    /// `env::host_version() -> string`
    ///
    /// arangosh equivalent: `VERSION`, `internal.version`.
    ///
    /// ```rhai
    /// print(`agencysh ${env::host_version()}`);
    /// ```
    fn host_version() -> Result<String> {
        Ok(env!("CARGO_PKG_VERSION").to_owned())
    }

    /// Returns the operating system: `linux`, `darwin`, `windows` …
    ///
    /// `env::platform() -> string`
    ///
    /// arangosh equivalent: `SYS_PLATFORM`, `internal.platform`.
    ///
    /// ```rhai
    /// print(`running on ${env::platform()}`);
    /// ```
    fn platform() -> Result<String> {
        let name = match std::env::consts::OS {
            "macos" => "darwin",
            other => other,
        };
        Ok(name.to_owned())
    }

    /// Returns the processor architecture: `x86_64`, `aarch64` …
    ///
    /// `env::arch() -> string`
    ///
    /// arangosh equivalent: `ARANGODB_CLIENT_VERSION`, `versionHas("arm")`.
    ///
    /// ```rhai
    /// print(`built for ${env::arch()}`);
    /// ```
    fn arch() -> Result<String> {
        Ok(std::env::consts::ARCH.to_owned())
    }
}
