//! The host for a script file that is run, with the modules and the cluster of its project.

use std::path::Path;

use agencysh_cluster::LaunchOptions;
use agencysh_runtime::script::file_kind::follow_forwarder;

use crate::console::output::option_hints;
use crate::console::{CommandResult, GlobalOptions, UsageError};
use crate::host::target_choice::Servers;
use crate::host::{HostBuilder, Target};
use crate::parts::CATALOGUE;
use crate::parts::testing::LaunchOverrides;
use crate::parts::testing::project::ProjectSettings;

/// The builder of the host for a script file, with the settings of its project.
///
/// A target that the user has selected takes precedence. Without one, a script gets the cluster of a test if it was
/// written for arangosh, or if its project has a `[cluster]` table.
pub(crate) fn file_builder(options: &GlobalOptions, file: &Path) -> CommandResult<HostBuilder> {
    // A missing port is reported by the run.
    let is_suite =
        follow_forwarder(CATALOGUE.language(), file).is_ok_and(|(_, classification)| classification.uses_framework);
    if is_suite {
        options.connection.refuse_variable_for_tests()?;
    }

    let builder = options.script_builder()?;
    let project = ProjectSettings::of_script(file, &builder)?;
    let builder = project.modules.apply(builder);

    let is_for_arangosh = is_suite || options.is_javascript(file);
    let choice = options.connection.choice()?;
    if choice.setting.is_some() || !matches!(choice.servers, Servers::Started(_)) {
        if is_suite {
            return Ok(builder.target(with_empty_agency(options.connection.target()?)));
        }
        return Ok(builder);
    }
    if !is_for_arangosh && project.cluster.is_none() {
        return Ok(builder);
    }

    // The script gets the cluster that `test` would start.
    let target = LaunchOverrides::script_target(project.cluster, is_for_arangosh, &builder.restrictions());
    let target = target.map_err(|error| {
        UsageError::option(
            "[cluster] of agencysh.toml",
            option_hints::append(error.kind(), error.message()),
        )
    })?;
    Ok(builder.target(target))
}

/// If there are no DB-servers or coordinators, leaves the agency empty, as arangosh suites expect.
fn with_empty_agency(target: Target) -> Target {
    let options = match target {
        Target::Launched(options) if options.dbservers + options.coordinators == 0 => *options,
        other => return other,
    };
    Target::Launched(Box::new(LaunchOptions {
        empty_agency: true,
        ..options
    }))
}
