//! `env`: environment variables, command-line arguments, host information.
//!
//! Changes apply to the run and the programs that it starts, not to the process itself.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::sync::Mutex;

use agencysh_logging::secrets::is_secret_name;
use agencysh_runtime::argument::wrong_type;
use agencysh_runtime::local_changes::counted;
use agencysh_runtime::prelude::*;
use agencysh_runtime::read_secrets::remember_member;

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
    /// Those of the [`TARGET_VARIABLES`] that have not chosen the present target.
    unused: Mutex<Vec<&'static str>>,
}

impl EnvironmentVariables {
    /// Returns the value of a variable.
    pub fn get(&self, name: &str) -> Option<String> {
        if let Some(change) = lock(&self.changes).get(name) {
            return change.clone();
        }
        std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
    }

    /// Sets a variable, or removes it with `None`.
    pub fn set(&self, name: &str, value: Option<String>) {
        lock(&self.changes).insert(name.to_owned(), value);
    }

    /// Records that inherited variables have not chosen the target, so that child processes get them empty.
    pub fn mark_unused(&self, names: &[&'static str]) {
        lock(&self.unused).extend(names);
    }
}

fn lossy(text: &OsStr) -> String {
    text.to_string_lossy().into_owned()
}

/// Returns the variables of the script, as `env::all` does.
pub fn readable_variables(run: &Run) -> Map {
    let visible = own_environment(run).into_iter();
    let members = visible.map(|(name, value)| (lossy(&name).into(), lossy(&value).into()));
    let variables: Map = members.collect();
    variables.iter().for_each(|(name, value)| remember_member(name, value));
    variables
}

/// Returns the environment of a child process. With an empty variable for the target, agencysh uses no server unless it
/// is told one. Without the variable, it would start an emulator and succeed.
pub(crate) fn child_environment(run: &Run) -> BTreeMap<OsString, OsString> {
    let variables = run.extension::<EnvironmentVariables>();
    let mut environment = own_environment(run);
    for name in TARGET_VARIABLES {
        let is_inherited = !lock(&variables.changes).contains_key(name);
        let (Some(value), true) = (environment.get_mut(OsStr::new(name)), is_inherited) else {
            continue;
        };

        if lock(&variables.unused).contains(&name) {
            value.clear();
        } else if name == TOPOLOGY_VARIABLE
            && let Ok(absolute) = std::path::absolute(&*value)
        {
            // In another working directory, the same path may name the file of another cluster.
            *value = absolute.into();
        }
    }
    environment
}

/// The variables that a script may read and pass on. A child process could otherwise reveal the others.
fn own_environment(run: &Run) -> BTreeMap<OsString, OsString> {
    let mut environment: BTreeMap<OsString, OsString> = std::env::vars_os().collect();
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
        let value = run.extension::<EnvironmentVariables>().get(name).map(Dynamic::from);
        Ok(value
            .inspect(|value| remember_member(name, value))
            .or(default)
            .unwrap_or_default())
    }

    /// Sets an environment variable for `env::get` and the programs that this run starts.
    ///
    /// `env::set(name: string, value: any) -> ()`
    ///
    /// `value` is a string, number or boolean; `()` removes the variable. The environment of the process itself does
    /// not change.
    /// Errors: `argument.invalid` for an invalid name or a NUL in the value; `argument.type` for a value of another
    /// type; `permission.environment`.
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

        run.extension::<EnvironmentVariables>().set(name, text);
        counted(Ok(()))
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
