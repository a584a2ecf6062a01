//! The translation of one script, which needs no other file.
//!
//! `Unit::new` rewrites the JavaScript, `Unit::scopes` analyzes the result, and `Unit::complete` adds what other code
//! of the same run may see or change. `translate` runs these steps and the emitter for a script that is about to run;
//! `project` does so for the files that are ported.

use std::path::Path as FilePath;

use agencysh_js::loader::globals;
use agencysh_js::loader::lookup::Lookup;
use agencysh_js::loader::translation::Form;
use agencysh_runtime::script::paths::is_file_path;
use foldhash::HashSet;

use crate::cache::CacheEntry;
use crate::emit::{self, Audience};
use crate::exports::{self, Cycle, Exports};
use crate::global_uses::{GlobalObjectUses, runs_dynamic_code};
use crate::paths::Path;
use crate::plan::is_literal_constant;
use crate::requires::{self, RequireCall, RequireTarget, Required};
use crate::scopes::{BindingId, BindingKind, Scopes, ValueSource};
use crate::source::JsSource;
use crate::suites::{self, FlattenedSuite};
use crate::syntax::has_return;
use crate::{Text, TranslateError, entry, eval, specs};

/// The members of arangosh's objects that run JavaScript.
const RUNNING_MEMBERS: [&str; 4] = ["eval", "executeScript", "load", "runTest"];

/// The variables that each file has for itself.
const NAMES_OF_FILE: [&str; 5] = ["require", "module", "exports", "__dirname", "__filename"];

/// Translates a script for running. It finds modules, their members and global variables when it reaches them.
///
/// Whatever this takes from `lookup` must be in the key of the [cache](crate::cache), or among the returned lookups.
pub(crate) fn translate(text: Text<'_>, lookup: &Lookup<'_>, audience: Audience) -> Result<CacheEntry, TranslateError> {
    let mut source = JsSource::parse(text.source)?;
    let mut form = text.form.clone();
    if let Some(session) = text.session {
        source = entry::in_session(&source, session)?;
        if !entry::has_value_in_rhai(&source) {
            form = Form::Main;
        }
    }
    let unit = Unit::new(source, form, FilePath::new(text.name), Cycle::Unknown)?;

    let mut scopes = unit.scopes();
    if let Some(session) = text.session {
        scopes.join_session(session);
        scopes.known_globals.extend(session.globals.iter().cloned());
    }

    // In a file, a missing module is reported where it is used. A later entry at the prompt would not know of it.
    let is_file = !text.name.starts_with('<') || text.session.is_some();
    let requests = requires::requests(lookup, &scopes);
    for request in &requests {
        let required = match &request.target {
            RequireTarget::Library(module) => Required::Module(module.clone()),
            // The script may yet write a file that it requires by its path.
            RequireTarget::Missing(name) if is_file && !request.is_load && !is_file_path(name) => {
                Required::Missing(name.clone())
            }
            _ => continue,
        };
        scopes.requires.insert(request.call.span, required);
    }
    let ported_with = None;
    unit.complete(&mut scopes, lookup, &requests, ported_with);

    let findings = entry::renamed_variables(&unit.source, &scopes);
    let translation = emit::script(&unit, &scopes, findings, audience);
    let lookups = requests.into_iter().filter_map(|request| request.lookup).collect();
    Ok(CacheEntry { translation, lookups })
}

/// The assignment targets of the files that are ported together.
#[derive(Default)]
pub(crate) struct Assignments {
    /// Members of modules, which an import would not see.
    pub(crate) members: Vec<Path>,
    /// Global variables, apart from the built-in names.
    pub(crate) globals: HashSet<String>,
}

/// Returns whether a variable only repeats the built-in name that it has, as `var db = require("internal").db` does.
fn repeats_built_in(scopes: &Scopes<'_>, id: BindingId) -> bool {
    let name = &scopes.bindings[id].name;
    scopes.alias(id).is_some_and(|alias| {
        (name == "_" && alias.builtin() == Some("underscore")) || Path::of_built_in(name) == Some(alias)
    })
}

/// JavaScript that has been rewritten into the shape of a Rhai file.
pub(crate) struct Unit {
    pub(crate) source: JsSource,
    pub(crate) exports: Exports,
    pub(crate) suite: Option<FlattenedSuite>,
    pub(crate) form: Form,
    is_spec: bool,
}

impl Unit {
    /// Applies the rewrites that a script of this `form` needs. Flattening a suite has to come last: it changes only
    /// the tree, which an edit of the text would parse anew.
    pub(crate) fn new(source: JsSource, form: Form, file: &FilePath, cycle: Cycle) -> Result<Self, TranslateError> {
        let is_file = matches!(form, Form::Main | Form::Module);
        let is_spec =
            is_file && agencysh_js::loader::kind::kind_of(file, &source.text).is_ok_and(|kind| kind.runs_as_spec());
        let source = match &form {
            _ if is_spec => specs::complete(source)?,
            Form::Main | Form::Module => source,
            Form::LocalEval(variables) => entry::with_value(source, variables)?,
            _ => entry::with_value(source, &[])?,
        };

        let (source, exports) = match form {
            Form::Main | Form::Entry | Form::Module => exports::rewrite(source, cycle)?,
            _ => (source, Exports::Declared(Vec::new())),
        };
        let mut unit = Self {
            source,
            exports,
            suite: None,
            form,
            is_spec,
        };
        let is_global = unit.is_global() && unit.form != Form::Entry;
        unit.source = eval::pass_variables(unit.source, is_global)?;

        // Only the functions of the file that is run can be tests.
        if matches!(unit.form, Form::Main | Form::Entry) && !unit.exports.is_module() {
            unit.suite = suites::flatten(&mut unit.source.program);
        }
        Ok(unit)
    }

    pub(crate) fn scopes(&self) -> Scopes<'_> {
        let mut scopes = Scopes::of(&self.source.program.body).with_exports(&self.exports);
        scopes.is_spec = self.is_spec;
        scopes
    }

    /// Returns whether the top-level names are global. arangosh runs a test file inside of a function.
    fn is_global(&self) -> bool {
        match self.form {
            Form::Main if self.is_spec || self.returns_at_top_level() => false,
            Form::Main | Form::Entry => !self.exports.is_module() && self.suite.is_none(),
            Form::Script | Form::GlobalEval => true,
            Form::Module | Form::LocalEval(_) => false,
        }
    }

    /// `return jsunity.done();` is a syntax error in a script, so such a file can only be run inside of a function.
    fn returns_at_top_level(&self) -> bool {
        // The statements of a wrapper, `(function () { … })()`, have been moved to the top level.
        let is_in_wrapper = |at| {
            self.source
                .wrapper
                .is_some_and(|wrapper| (wrapper.start..wrapper.end).contains(&at))
        };
        let mut statements = self.source.program.body.iter();
        statements.any(|stmt| has_return(stmt) && !is_in_wrapper(stmt.span.start))
    }

    /// Adds what follows from the other code of a run. `scopes` must already know how its `requests` are translated.
    ///
    /// JavaScript that is run looks up each member of a module when it gets there. A `ported` file imports it, unless
    /// it may have been replaced. If that guess is wrong, the replacement aborts the script.
    pub(crate) fn complete(
        &self,
        scopes: &mut Scopes<'_>,
        lookup: &Lookup<'_>,
        requests: &[RequireCall<'_>],
        ported: Option<&Assignments>,
    ) {
        let mut members = scopes.own_assigned_members();
        let mut globals = scopes.changed_globals();
        if let Some(others) = ported {
            members.extend(others.members.iter().cloned());
            globals.extend(others.globals.iter().cloned());
        }
        scopes.assigned_members = members;
        scopes.known_globals.extend(globals);
        scopes.has_installation = lookup.has_installation();
        scopes.has_startup_directory = lookup.search.has_startup_directory;
        scopes.is_ported = ported.is_some();

        // A function such as `load` may be called through any variable or object.
        let names_runner = RUNNING_MEMBERS.iter().any(|name| scopes.member_names.contains(name));
        let runs_dynamic_code = runs_dynamic_code(scopes);
        let is_main = matches!(self.form, Form::Main | Form::Entry);
        scopes.may_run_unseen_code =
            !is_main || runs_dynamic_code || names_runner || requests.iter().any(RequireCall::runs_file);

        let mut loads = requests.iter().filter(|request| request.is_load);
        let loads_unknown_file = loads.any(|request| matches!(request.target, RequireTarget::AtRunTime(_)));
        scopes.binds_late = ported.is_none() || runs_dynamic_code || loads_unknown_file;

        let global_uses = GlobalObjectUses::of(scopes);
        // A function of a session outlives its entry.
        let outlives_entry = scopes.session.is_some() && scopes.functions.len() > 1;
        scopes.looks_up_shell =
            !scopes.is_ported && (scopes.may_run_unseen_code || global_uses.uses_any_member || outlives_entry);

        if scopes.session.is_none() {
            self.inherit_variables(scopes);
            self.share_variables(scopes, &global_uses);
        }
        let mut used = scopes.globals.keys().chain(&global_uses.members);
        scopes.has_replaced_global = used.any(|name| scopes.known_globals.contains(name) && globals::is_built_in(name));
    }

    /// Returns the global names whose initial values the translation uses without a look at the global object.
    /// All code must have been translated.
    pub(crate) fn bound_globals(&self, scopes: &Scopes<'_>) -> Vec<String> {
        let mut names = scopes.resolved_globals.borrow().clone();
        for (id, binding) in scopes.bindings.iter().enumerate() {
            let is_global_var =
                binding.kind == BindingKind::Var && self.is_global() && self.source.is_outermost(scopes, id);
            if is_global_var && repeats_built_in(scopes, id) {
                names.insert(binding.name.clone());
            }
        }

        let is_bound = |name: &String| {
            let can_change = globals::is_built_in(name) && !globals::PERMANENT_NAMES.contains(&name.as_str());
            can_change && scopes.global_path(name).is_some()
        };
        names.into_iter().filter(is_bound).collect()
    }

    /// Finds the variables that begin with the value of a predefined global, as in `var ARGUMENTS = ARGUMENTS || []`.
    fn inherit_variables(&self, scopes: &mut Scopes<'_>) {
        for id in 0..scopes.bindings.len() {
            let binding = &scopes.bindings[id];
            let is_candidate = binding.kind == BindingKind::Var && !binding.is_assigned_before_use;
            if !is_candidate || !self.source.is_outermost(scopes, id) {
                continue;
            }

            // `var db = require("internal").db` has the same value before and after its declaration.
            let initial = scopes.initial_path(id);
            let keeps_value = initial.is_some() && initial == Path::global(&binding.name);
            let changes_predefined = self.is_global() && Path::is_predefined(&binding.name) && !keeps_value;
            if NAMES_OF_FILE.contains(&binding.name.as_str()) || changes_predefined {
                scopes.bindings[id].sources.push(ValueSource::Unknown);
                scopes.inherited.push(id);
            }
        }
    }

    /// Moves variables to the object in which other code finds them. A global variable stays an ordinary one, which is
    /// faster and reads better, unless other code may run or the file uses the global object.
    fn share_variables(&self, scopes: &mut Scopes<'_>, global_uses: &GlobalObjectUses) {
        let outermost = (0..scopes.bindings.len()).filter(|id| self.source.is_outermost(scopes, *id));
        let shared = Vec::from_iter(outermost.filter(|id| self.is_shared(scopes, *id, global_uses)));
        let (repeating, others): (Vec<_>, Vec<_>) = shared.iter().partition(|id| repeats_built_in(scopes, **id));
        scopes.shell_variables = repeating;
        // After `var db = …`, that is also the value of `global.db`.
        let names = others.into_iter().map(|id| scopes.bindings[id].name.clone());
        scopes
            .known_globals
            .extend(names.filter(|name| globals::is_built_in(name)));

        // A name for one of arangosh's modules stays an alias, so that its members are still checked. So does a
        // constant for an import, since no other code can change it. For the same reason, a ported script keeps a
        // constant for a literal.
        (scopes.shared_aliases, scopes.shared) = shared.into_iter().partition(|id| {
            let binding = &scopes.bindings[*id];
            let is_const = binding.kind == BindingKind::Const;
            match scopes.alias(*id) {
                // Other code may put a mock into `db`.
                Some(_) if !is_const && Path::of_built_in(&binding.name).is_some() => false,
                Some(Path::Module(module)) => module.interface.is_library || is_const,
                None if scopes.is_ported && self.form == Form::Main => is_literal_constant(scopes, *id),
                alias => matches!(alias, Some(Path::Builtin(_))),
            }
        });
        // Other code may assign anything to them, so nothing may be inferred from this file's assignments.
        for id in &scopes.shared {
            scopes.bindings[*id].sources.push(ValueSource::Unknown);
        }
    }

    /// Returns whether other code may reach the outermost variable `id` by its name.
    fn is_shared(&self, scopes: &Scopes<'_>, id: BindingId, global_uses: &GlobalObjectUses) -> bool {
        let binding = &scopes.bindings[id];
        // Only `var` and `function` create properties of the global object.
        let is_property = matches!(binding.kind, BindingKind::Var | BindingKind::Function);

        if let Form::LocalEval(variables) = &self.form {
            return is_property && variables.contains(&binding.name);
        }
        // A missing module must stay unused.
        let is_missing = scopes.alias(id).is_some_and(|path| path.is_missing());
        if is_missing || NAMES_OF_FILE.contains(&binding.name.as_str()) || !self.is_global() {
            return false;
        }

        if repeats_built_in(scopes, id) && scopes.global_path(&binding.name).is_some() {
            return false;
        }
        if self.form == Form::GlobalEval {
            // The `let` and `const` of an `eval` end with it.
            return is_property;
        }
        let is_used_as_member =
            is_property && (global_uses.uses_any_member || global_uses.members.contains(&binding.name));
        scopes.may_run_unseen_code || is_used_as_member
    }
}
