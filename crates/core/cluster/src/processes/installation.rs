//! The version of a real arangod and its directories, on which its command line depends.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use agencysh_os::poll;

use super::{LaunchOptions, ProcessClusterError, Result, Role};
use crate::tool::ToolProcess;
use crate::{layout, version_cache};

use agencysh_control::RunControl;

/// Time limit for `arangod --version`; a debug build has several gigabytes to load.
const VERSION_TIMEOUT: Duration = Duration::from_secs(60);

/// Levels between the sources and the directory of a built program: `build/bin`, or `build-presets/NAME/bin`.
const MAX_BUILD_DEPTH: usize = 3;

/// Properties of the servers' program. The default describes the emulator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Installation {
    /// Major and minor version, such as `(3, 12)`.
    pub version: (u32, u32),
    /// True if the program contains V8, and so has the options `--javascript.*` and `--foxx.*`.
    pub has_javascript: bool,
    /// Directory `js` with the server's own scripts.
    pub startup_directory: Option<PathBuf>,
    /// Directory `enterprise/js` of a build tree; packages have its files in the startup directory.
    pub module_directory: Option<PathBuf>,
    /// Environment variables that name the ICU and timezone data.
    pub variables: Vec<(&'static str, OsString)>,
}

impl Default for Installation {
    fn default() -> Self {
        Self {
            version: (3, 12),
            has_javascript: false,
            startup_directory: None,
            module_directory: None,
            variables: Vec::new(),
        }
    }
}

/// Returns whether a program exists and says that it is of the Enterprise Edition.
pub fn is_enterprise(program: &Path) -> bool {
    if !program.is_file() {
        return false;
    }

    let mut command = Command::new(program);
    command.envs(layout::data_variables(program));
    let run = RunControl::default();
    version_output(program, command, &run).is_ok_and(|output| detail(&output, "license") == Some("enterprise"))
}

impl Installation {
    /// Asks `program`, an absolute path, for its version, and finds its directories.
    pub(super) fn inspect(program: &Path, launch: &LaunchOptions, run: &RunControl) -> Result<Self> {
        // The user's own variables take precedence.
        let mut variables = layout::data_variables(program);
        variables.retain(|(name, _)| !is_inherited(name, launch));

        let mut command = Command::new(program);
        for name in &launch.hidden_variables {
            command.env_remove(name);
        }
        command.envs(variables.iter().cloned());

        let output = version_output(program, command, run)?;
        let Some(version) = parse_version(&output) else {
            let problem = format!("it prints no line `server-version: …`:\n{}", output.trim_end());
            return Err(ProcessClusterError::NoVersion {
                program: program.into(),
                problem,
            });
        };

        let has_javascript =
            detail(&output, "v8-version").is_some_and(|v8| v8.starts_with(|first: char| first.is_ascii_digit()));
        let mut installation = Self {
            version,
            has_javascript,
            variables,
            ..Self::default()
        };
        if !has_javascript {
            return Ok(installation);
        }

        installation.find_javascript(program, detail(&output, "license") == Some("enterprise"));
        if installation.startup_directory.is_none() && needs_startup_directory(launch) {
            return Err(ProcessClusterError::NoJavaScript {
                program: program.into(),
            });
        }
        Ok(installation)
    }

    /// Sets the directories of the server's scripts, if they can be found. Looks in the program's package first, then
    /// in the sources above its build directory, and last in the working directory.
    fn find_javascript(&mut self, program: &Path, is_enterprise: bool) {
        if let Some(package) = layout::package_folders(program)
            .into_iter()
            .find(|folder| has_server_scripts(folder))
        {
            self.startup_directory = Some(package.join("js"));
            return;
        }

        // The starter expects a build to be run from the top of its sources, which also covers out-of-tree builds.
        let folders = layout::program_folders(program);
        let above = folders
            .iter()
            .flat_map(|folder| folder.ancestors().take(MAX_BUILD_DEPTH + 1));
        let mut candidates = above.map(Path::to_owned).chain(std::env::current_dir().ok());
        let Some(sources) = candidates.find(|folder| has_server_scripts(folder)) else {
            return;
        };

        self.startup_directory = Some(sources.join("js"));
        let enterprise_scripts = sources.join("enterprise/js");
        if is_enterprise && enterprise_scripts.is_dir() {
            self.module_directory = Some(enterprise_scripts);
        }
    }
}

/// Returns whether the servers get this environment variable from this process.
fn is_inherited(name: &str, launch: &LaunchOptions) -> bool {
    std::env::var_os(name).is_some() && launch.hidden_variables.iter().all(|hidden| hidden != name)
}

fn has_server_scripts(folder: &Path) -> bool {
    folder.join("js/server").is_dir()
}

/// Returns whether we have to supply the directory of the scripts. Only coordinators and single servers run JavaScript
/// by default, and the user's arguments for them may already name the directory or turn JavaScript off.
fn needs_startup_directory(launch: &LaunchOptions) -> bool {
    let options = [
        "--javascript.startup-directory",
        "--javascript.enabled",
        "--configuration",
    ];
    let role = if launch.single { Role::Single } else { Role::Coordinator };
    let mut given = launch.arguments.get(&role.to_string()).into_iter().flatten();
    let is_given = given.any(|argument| options.iter().any(|name| argument.starts_with(name)));
    (launch.single || launch.coordinators > 0) && !is_given
}

/// Runs `command` with `--version`, and returns its output. A program is asked only once.
fn version_output(program: &Path, mut command: Command, run: &RunControl) -> Result<String> {
    if let Some(output) = version_cache::get(program) {
        return Ok(output);
    }

    let not_started = |source| ProcessClusterError::Start {
        program: program.display().to_string(),
        source,
    };
    let failed = |problem| ProcessClusterError::NoVersion {
        program: program.into(),
        problem,
    };

    // The starter passes the second option too: without it, a message can get lost when the program exits.
    command.args(["--version", "--log.force-direct=true"]);
    let mut process = ToolProcess::start(command).map_err(not_started)?;

    let exit = poll::until_some(VERSION_TIMEOUT, || match process.exit().map_err(not_started)? {
        None if run.check().is_err() => Err(ProcessClusterError::Interrupted),
        exit => Ok(exit),
    })?;
    let exit = exit.ok_or_else(|| failed(format!("it did not exit within {} s", VERSION_TIMEOUT.as_secs())))?;

    let output = process.output().map_err(not_started)?;
    if exit.code != Some(0) {
        return Err(failed(format!("{exit}\n{output}").trim_end().to_owned()));
    }
    version_cache::insert(program, output.clone());
    Ok(output)
}

/// Value of a line `NAME: VALUE` in the output of `--version`.
fn detail<'a>(output: &'a str, name: &str) -> Option<&'a str> {
    let mut details = output.lines().filter_map(|line| line.split_once(':'));
    details
        .find(|(key, _)| key.trim() == name)
        .map(|(_, value)| value.trim())
}

fn parse_version(output: &str) -> Option<(u32, u32)> {
    let mut numbers = detail(output, "server-version")?.split(['.', '-']);
    let major = numbers.next()?.parse().ok()?;
    let minor = numbers.next()?.parse().ok()?;
    Some((major, minor))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_is_that_of_the_server() {
        for (output, expected) in [
            (
                "3.11.14\n\nboost-version: 1.78.0\nserver-version: 3.11.14\n",
                Some((3, 11)),
            ),
            (
                "build-date: 2026-01-01 10:00:00\n server-version : 4.0-devel\r\n",
                Some((4, 0)),
            ),
            ("server-version: 3.12.4-1", Some((3, 12))),
            ("server-version: devel", None),
            ("true (GNU coreutils) 9.1", None),
        ] {
            assert_eq!(parse_version(output), expected, "{output}");
        }
    }
}
