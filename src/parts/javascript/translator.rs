//! Connects the translator to a host.

use agencysh_js::loader::lookup::Lookup;
use agencysh_js::loader::translation::{Form, TranslatedScript};
use agencysh_js::loader::with_lookup;
use agencysh_natives::{NativeContext, NativeError};
use agencysh_port::{Audience, Finding, SessionNames, Text, TranslateError, Translation};
use agencysh_runtime::script::paths::Search;
use agencysh_runtime::{Permission, Permissions};

use crate::host::kinds;
use crate::host::{ErrorName, Host, HostError, ScriptError};

/// The translation of an input of a session.
pub(crate) struct PortedEntry {
    pub(crate) script: TranslatedScript,
    /// The names that are not declared anywhere, not even in JavaScript.
    pub(crate) undeclared_names: Vec<String>,
}

/// The [`Translator`](agencysh_js::loader::Translator) of all hosts.
pub(in crate::parts) fn translate(
    name: &str,
    source: &str,
    form: &Form,
    lookup: &Lookup<'_>,
    run: &NativeContext,
) -> Result<TranslatedScript, NativeError> {
    let text = Text {
        name,
        source,
        form,
        session: None,
    };

    // A restricted run must not leave files, and least of all code that other runs would trust.
    let result = if is_restricted(run) {
        agencysh_port::translate_text(text, Audience::Engine, lookup, &run.control)
    } else {
        agencysh_port::translate_cached(text, lookup, &run.control)
    };
    Ok(convert(text, result)?.script)
}

/// Returns whether a run lacks a permission. What arangosh only grants on request does not count under its name.
fn is_restricted(run: &NativeContext) -> bool {
    let mut permissions = run.permissions().clone();
    if run.is_arangosh && run.require_server_control().is_ok() {
        permissions = permissions.allow(Permission::Ports).allow(Permission::Processes);
    }
    permissions != Permissions::all()
}

impl Host {
    /// Translates the next input of a session as `port` would write it.
    ///
    /// # Errors
    /// It is not valid JavaScript.
    pub(crate) fn translate_input(
        &self,
        name: &str,
        source: &str,
        session: &SessionNames,
    ) -> Result<PortedEntry, HostError> {
        self.translate_standalone(Text {
            name,
            source,
            form: &Form::Entry,
            session: Some(session),
        })
    }

    fn translate_standalone(&self, text: Text<'_>) -> Result<PortedEntry, HostError> {
        let _running = self.lock_run()?;
        self.reset_limits(self.timeout);

        let resolver = &self.interpreter.resolver;
        let result = with_lookup(resolver, text.name, |lookup| {
            agencysh_port::translate_text(text, Audience::Reader, lookup, &self.context.control)
        });

        Ok(convert(text, result).map_err(ScriptError::from)?)
    }

    /// Returns a program in JavaScript as one in Rhai; `None` unless all of it has a translation.
    pub(crate) fn ported(&self, source: &str) -> Option<String> {
        let text = Text {
            name: "<session>",
            source,
            form: &Form::Main,
            session: None,
        };
        let entry = self.translate_standalone(text).ok()?;
        if !entry.script.findings.is_empty() {
            return None;
        }
        Some(entry.script.text)
    }

    /// Where the translator finds the modules of this host's scripts.
    pub(crate) fn javascript_search(&self) -> Search {
        self.interpreter.resolver.directories()
    }
}

/// Converts a result of the translator.
fn convert(text: Text<'_>, result: Result<Translation, TranslateError>) -> Result<PortedEntry, NativeError> {
    let translation = result.map_err(|reason| {
        if let TranslateError::Stopped(stop) = reason {
            return stop.into();
        }
        let message = format!("cannot translate '{}': {reason}", text.name);
        NativeError::without_number(kinds::PORT_NOT_TRANSLATED, ErrorName::SyntaxError, message)
    })?;

    let mut script = TranslatedScript {
        text: translation.text,
        source: text.source.to_owned(),
        source_lines: translation.source_lines,
        form: text.form.clone(),
        functions: translation.functions,
        bound_globals: translation.bound_globals,
        findings: Vec::new(),
    };
    for Finding {
        line,
        construct,
        advice,
    } in translation.findings
    {
        let mut error =
            ScriptError::new(kinds::PORT_UNSUPPORTED, format!("{construct} has no translation")).with_hint(advice);
        error.location = Some(script.source_location(text.name, line));
        script.findings.push(error);
    }
    Ok(PortedEntry {
        script,
        undeclared_names: translation.undeclared_names,
    })
}
