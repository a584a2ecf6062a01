//! The permissions of scripts.

use std::path::Path;

use agencysh_natives::Permission;

use crate::HostError;
use crate::host::SettingsError;

/// The things that scripts may do besides computing and sending requests to their target.
///
/// ```
/// let folder = std::env::temp_dir();
/// let permissions = agencysh::Permissions::none().files_below(&folder)?.host("127.0.0.1:8529")?.read_only();
/// # Ok::<(), agencysh::HostError>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub struct Permissions(pub(crate) agencysh_natives::Permissions);

impl Permissions {
    /// All permissions, as on the command line.
    pub fn all() -> Self {
        Self(agencysh_natives::Permissions::all())
    }

    /// Only requests to the target, including writes. This is the default of a host.
    pub fn none() -> Self {
        Self(agencysh_natives::Permissions::none())
    }

    /// Grants a permission completely.
    pub fn allow(self, permission: Permission) -> Self {
        Self(self.0.allow(permission))
    }

    /// Revokes a permission.
    pub fn deny(self, permission: Permission) -> Self {
        Self(self.0.deny(permission))
    }

    /// Revokes writes to the agency.
    pub fn read_only(self) -> Self {
        Self(self.0.read_only())
    }

    /// Restricts file access to this directory and the run's temporary directory. Call it again for more directories.
    ///
    /// # Errors
    /// The directory does not exist or is not accessible.
    pub fn files_below(self, folder: impl AsRef<Path>) -> Result<Self, HostError> {
        Ok(Self(self.0.files_below(folder.as_ref()).map_err(SettingsError::from)?))
    }

    /// Restricts network access to `HOST`, `HOST:PORT`, `*.DOMAIN`, `[IPV6]:PORT` or `unix:PATH`. Call it again for
    /// more servers.
    ///
    /// # Errors
    /// The pattern is invalid.
    pub fn host(self, pattern: &str) -> Result<Self, HostError> {
        Ok(Self(self.0.host(pattern).map_err(SettingsError::from)?))
    }

    /// Restricts access to the environment to one variable, or with a trailing `*` to all that have a prefix. Call it
    /// again for more variables.
    pub fn variable(self, name: impl Into<String>) -> Self {
        Self(self.0.variable(name))
    }
}
