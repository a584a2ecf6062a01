//! What the layers above give to the code that commands share.

use std::path::Path;

use super::{CommandResult, GlobalOptions};
use crate::host::HostBuilder;
use crate::host::contributions::Contributions;

/// The whole program, as far as `console` needs it. Commands find it in their [`GlobalOptions`].
#[derive(Debug)]
pub(crate) struct Program {
    pub(crate) contributions: &'static Contributions,
    /// Returns the builder of the host for a script file, with the settings of its project.
    pub(crate) file_builder: fn(&GlobalOptions, &Path) -> CommandResult<HostBuilder>,
    /// Suggests a command for an unknown word.
    pub(crate) similar_command: fn(&str) -> Option<String>,
}
