//! The emulated arangod of `crates/emulation`: servers inside this process, and `agencysh arangod`, which runs one as
//! a process of its own.

#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "a program opens what its user names")]
pub(crate) mod arangod;
#[cfg(feature = "cli")]
pub(crate) mod commands;

use agencysh_cluster::{Cluster, ClusterError, LaunchOptions};
use agencysh_control::RunControl;
use agencysh_in_process::EmulatorSettings;

use crate::host::backends::{Emulator, StartHook};

pub(super) const EMULATOR: Emulator = Emulator {
    environment: agencysh_in_process::environment,
    prepare,
};

/// Creates an embedded or a simulated cluster; its servers are started on first use.
fn prepare(options: LaunchOptions, on_start: Option<StartHook>, control: RunControl) -> Result<Cluster, ClusterError> {
    let settings = EmulatorSettings {
        on_start,
        ..EmulatorSettings::default()
    };
    agencysh_in_process::prepare(options, settings, control)
}
