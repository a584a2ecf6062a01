//! The project file for commands: its errors are usage errors, and scripts with the same settings share a host.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;

use crate::console::args::options;
use crate::console::output::option_hints;
use crate::console::{CommandResult, UsageError};
use crate::host::{Host, HostBuilder};
use crate::parts::testing::project::{ModuleSettings, ProjectError, ProjectSettings};

impl From<ProjectError> for UsageError {
    fn from(error: ProjectError) -> Self {
        Self::Other(option_hints::append(&error.kind, &error.message))
    }
}

/// Hosts for the scripts of several projects. Projects with the same settings share a host.
pub(crate) struct ProjectHosts {
    builder: HostBuilder,
    hosts: Mutex<BTreeMap<ModuleSettings, Arc<Host>>>,
}

impl ProjectHosts {
    /// `builder` has the settings of the command line.
    pub(crate) fn new(builder: HostBuilder) -> Self {
        Self {
            builder,
            hosts: Mutex::default(),
        }
    }

    /// Returns the host for a script. The files of its project are read again, as they may have been edited.
    pub(crate) fn host_for(&self, script: &Path) -> CommandResult<Arc<Host>> {
        let settings = ProjectSettings::of_script(script, &self.builder)?.modules;
        let mut hosts = lock(&self.hosts);
        if let Some(host) = hosts.get(&settings) {
            return Ok(Arc::clone(host));
        }

        let host = Arc::new(options::build(settings.apply(self.builder.clone()))?);
        hosts.insert(settings, Arc::clone(&host));
        Ok(host)
    }
}
