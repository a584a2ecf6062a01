//! What the optional parts give to a host. The host names none of them: the public constructors pass this value in.

use std::sync::{Arc, Mutex};

use agencysh_natives::errors::explain::Adviser;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::Scope;

use super::backends::Emulator;
use super::{Host, HostBuilder, HostError, ScriptKind};

/// The contributions of all parts of a build.
#[derive(derive_more::Debug)]
#[debug("Contributions")]
pub(crate) struct Contributions {
    /// Everything that scripts can call or import.
    pub(crate) catalogue: &'static Catalogue,
    /// Adds advice to errors, which have their kind, location and trace without it.
    pub(crate) adviser: Option<Adviser>,
    pub(crate) checker: &'static dyn Checker,
    pub(crate) emulator: Option<Emulator>,
    /// Called with the settings and the interpreter of each new host.
    pub(crate) connect: fn(&HostBuilder, &Arc<Interpreter>),
}

/// Checks code before it runs. Warnings go to the sink of the host. By default, all code starts, and gets none.
pub(crate) trait Checker: Sync {
    /// Reports warnings, and rejects a script that is certain to fail. `ScriptKind` says which of the two apply.
    fn check_before_run(&self, _host: &Host, _kind: ScriptKind, _name: &str, _text: &str) -> Result<(), HostError> {
        Ok(())
    }

    /// Reports the warnings for a script and its imports, unless they have been reported before. Rejects one with an
    /// update of the agency that would destroy its value, as the next two methods do.
    fn report_warnings(&self, _host: &Host, _name: &str, _text: &str) -> Result<(), HostError> {
        Ok(())
    }

    /// Reports the warnings for the files that a text imports.
    fn report_imported_warnings(&self, _host: &Host, _name: &str, _text: &str) -> Result<(), HostError> {
        Ok(())
    }

    /// Reports the warnings for an entry of the REPL. `declarations` is code that stands for the earlier entries.
    fn report_entry_warnings(
        &self,
        _host: &Host,
        _name: &str,
        _text: &str,
        _scope: Arc<Mutex<Scope<'static>>>,
        _declarations: String,
    ) -> Result<(), HostError> {
        Ok(())
    }

    /// Returns whether it knows a built-in function of this name, which may have a namespace.
    fn has_function(&self, _host: &Host, _name: &str) -> bool {
        false
    }
}

/// The checker of a build without the linter.
impl Checker for () {}
