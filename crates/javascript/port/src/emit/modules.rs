//! Built-in JavaScript names, arangosh's modules and the user's modules.
//!
//! A call of a module's function becomes a plain Rhai call through an `import`. Anything that Rhai's modules cannot
//! do uses the same module as an object, obtained with `js::require(path)`. So does all code that runs together with
//! JavaScript that the translator has not seen, because that may replace any member.
//!
//! The names arrive here resolved, as a `Path`. A module is *bound late* if its members have to be read from its
//! object. A *library* module is our version of one of arangosh's; a member that it lacks is reported, unless it may
//! turn up at run time.

use agencysh_js::builtins::gaps::{may_have_member, may_have_more_parameters};
use agencysh_js::loader::lookup::{comes_with_arangosh, installation_advice, installed_names};
use agencysh_js::{Builtin, builtin};

use super::Emitter;
use super::calls::{MAX_ARGUMENTS, apply_method, needs_list};
use crate::interface::{Module, ModuleFunction, ModuleMember};
use crate::names::rhai_name;
use crate::paths::{LOAD, Missing, Path};
use crate::requires::Required;
use crate::rhai::{self, Block, Items, StmtKind, js};
use crate::syntax::{Expr, ExprKind, Span};

/// Maximum number of arguments of Rhai's `print`.
const MAX_PRINTED: usize = 8;

impl<'a> Emitter<'a> {
    /// Returns the alias of a module, and registers it for `insert_imports` on first use. The alias is the name that
    /// the author has given to the module, if any.
    fn register_alias(&mut self, module: &Module) -> String {
        if let Some(alias) = self.out.aliases.get(&module.path) {
            return alias.clone();
        }

        let declared = (0..self.scopes.bindings.len())
            .find(|id| matches!(self.scopes.alias(*id), Some(Path::Module(aliased)) if aliased == *module))
            .map(|id| self.scopes.bindings[id].name.as_str());

        let mut alias = rhai_name(declared.unwrap_or(module.name()));
        let aliases = &mut self.out.aliases;
        // An import must not hide a session's namespaces, or the namespaces that the translation itself calls.
        let of_session = self.scopes.session.map_or(&[][..], |session| &session.modules);
        while ["js", "errors"].contains(&alias.as_str())
            || aliases.values().chain(of_session).any(|taken| *taken == alias)
        {
            alias.push('_');
        }
        aliases.insert(module.path.clone(), alias.clone());
        alias
    }

    /// Adds the import for `require(…)` or one of its members. Returns whether the import fully replaces `expr`.
    pub(super) fn import(&mut self, expr: &Expr) -> bool {
        let mut call = expr;
        while let Some((object, _)) = call.member() {
            call = object;
        }
        if !matches!(call.kind, ExprKind::Call { .. }) {
            return false;
        }
        let Some(Path::Module(module)) = self.scopes.path(call) else {
            return false;
        };

        // A user module runs when it is required, so its import has to stay at this position.
        if !module.interface.is_library && !self.out.aliases.contains_key(&module.path) {
            let alias = self.register_alias(&module);
            self.push(StmtKind::Import {
                path: module.path,
                alias,
            });
        }
        std::ptr::eq(call, expr)
    }

    /// Inserts the imports of arangosh's modules and the file's state object after the header comments.
    pub(super) fn insert_imports(&mut self, script: &mut Block, heading: usize) {
        let aliases = std::mem::take(&mut self.out.aliases);
        let mut imports = self.block(|this| {
            for (path, alias) in aliases {
                if let Some(module) = Module::library(&path).filter(|module| module.path == path) {
                    let path = module.import_path();
                    this.push(StmtKind::Import { path, alias });
                }
            }
        });
        let state = self.block(Self::declare_state);

        // The first statements may import user modules. The state object goes after these imports.
        let end_of_imports = skip_while(script, heading, |kind| {
            matches!(kind, StmtKind::Import { .. } | StmtKind::Blank)
        });
        if !state.is_empty() {
            let blank = self.block(|this| this.push(StmtKind::Blank));
            script.splice(end_of_imports..end_of_imports, [blank.clone(), state, blank].concat());
        }

        // A comment that follows belongs to the code, not to the last import.
        let at = skip_while(script, heading, |kind| *kind == StmtKind::Blank);
        if script
            .get(at)
            .is_some_and(|stmt| matches!(stmt.kind, StmtKind::Comment(_)))
        {
            imports.extend(self.block(|this| this.push(StmtKind::Blank)));
        }
        script.splice(at..at, imports);
    }

    /// Translates a path that is used as a value rather than called.
    pub(super) fn path_value(&mut self, path: &Path, span: Span) -> rhai::Expr {
        match path {
            Path::Builtin(name) => {
                let error = name
                    .strip_prefix("errors.ERROR_")
                    .and_then(|error| error.strip_suffix(".code"));
                match error {
                    Some(error) => rhai::Expr::name(format!("errors::{error}")),
                    None => js("builtin", [rhai::Expr::string(name)]),
                }
            }
            Path::Global => js("globals", []),
            Path::Require => require_function(),
            Path::Module(module) => object_of(module),
            Path::Member(module, name) => self.module_member_value(path, module, name, span),
            Path::Missing(Missing::Module(name)) if name.starts_with("@arangodb") || comes_with_arangosh(name) => {
                self.not_installed(span, name, &format!("the module {name}"))
            }
            Path::Missing(Missing::Module(name)) => {
                let advice =
                    "there is no such file; add its directory to the module path, for example in agencysh.toml";
                self.unsupported(span, &format!("the module {name}"), advice)
            }
            Path::Missing(Missing::Builtin(name)) => {
                self.unsupported(span, name, "rewrite it with the functions that `agencysh doc js` lists")
            }
        }
    }

    /// Translates a read of `path`, which is the member `name` of `module`.
    fn module_member_value(&mut self, path: &Path, module: &Module, name: &str, span: Span) -> rhai::Expr {
        if self.is_found_when_run(module, name) && module.interface.other_members.is_none() {
            return object_of(module).member(name);
        }
        if self.scopes.is_bound_late(module) {
            let value = object_of(module).member(name);
            if !path.is_missing() {
                return value;
            }
            let stop = self.missing_member(span, module, name);
            return if self.may_add_members(module) {
                value.binary("??", stop)
            } else {
                stop
            };
        }

        match (module.member(name), &module.interface.other_members) {
            (Some(ModuleMember::Value(variable)), _) => {
                rhai::Expr::name(format!("{}::{variable}", self.register_alias(module)))
            }
            (Some(ModuleMember::Getter(getter)), _) => self.module_call(module, getter, Items::default()),
            (None, Some(function)) => self.module_call(module, function, [rhai::Expr::string(name)].into()),
            (None, None) if module.interface.is_library => self.missing_member(span, module, name),
            _ => object_of(module).member(name),
        }
    }

    /// Returns whether other code may supply a member that our module lacks.
    fn may_add_members(&self, module: &Module) -> bool {
        self.scopes.is_bound_late(module) && (self.scopes.may_run_unseen_code || self.scopes.session.is_some())
    }

    /// Returns whether our module lacks a member, but the installation may supply it, or arangosh lacks it too.
    pub(super) fn is_found_when_run(&self, module: &Module, name: &str) -> bool {
        let is_installed = self.scopes.has_installation && installed_names(&module.path).next().is_some();
        module.member(name).is_none()
            && module.interface.is_library
            && (is_installed || !may_have_member(&module.path, name))
    }

    /// Reports what an installation of ArangoDB may supply.
    fn not_installed(&mut self, span: Span, module: &str, construct: &str) -> rhai::Expr {
        let advice = installation_advice(module, self.scopes.has_startup_directory);
        self.report_omitted(span, construct, advice);

        // A ported file contains the failing call itself, so advice about command-line options would not help.
        let advice = if self.scopes.is_ported {
            "it was missing when this file was ported"
        } else {
            advice
        };
        let message = format!("{construct} has no translation; {advice}");
        js("unsupported", [rhai::Expr::string(message)])
    }

    /// Reports a member that a library module lacks, and returns the call that aborts the script.
    pub(super) fn missing_member(&mut self, span: Span, module: &Module, name: &str) -> rhai::Expr {
        let construct = format!("{}.{name}", module.name());
        if installed_names(&module.path).next().is_some() {
            return self.not_installed(span, &module.path, &construct);
        }

        let has_functions = module
            .interface
            .members
            .values()
            .any(|member| matches!(member, ModuleMember::Function(_)));
        let advice = if has_functions {
            format!("`agencysh doc {}` lists what is available", module.path)
        } else {
            "do without it".to_owned()
        };
        self.unsupported(span, &construct, &advice)
    }

    /// Translates a call whose callee is a path. A known function of a module is left to `function_call`.
    pub(super) fn path_call(&mut self, path: &Path, call: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        if let Some(abort) = self.reject_arguments(path, call, args) {
            return abort;
        }

        match path {
            Path::Builtin(name) if name == LOAD => self.file_call("load", call, args),
            Path::Builtin(name) => self.builtin_call(name, call, args),
            Path::Require => self.file_call("require", call, args),
            Path::Module(module) => match &module.interface.call {
                Some(function) => self.function_call(module, &function.name, function, call, args),
                None => self.invoke(object_of(module), call, args),
            },
            Path::Member(module, name) => match module.member(name) {
                Some(ModuleMember::Function(function)) => self.function_call(module, name, function, call, args),
                None if module.interface.is_library => self.missing_member_call(module, name, call, args),
                _ => {
                    let function = self.path_value(path, call.span);
                    self.invoke(function, call, args)
                }
            },
            Path::Missing(_) => self.path_value(path, call.span),
            Path::Global => self.invoke(js("globals", []), call, args),
        }
    }

    /// Calls a member that a library module lacks. Where it may turn up at run time, it is looked up then.
    fn missing_member_call(&mut self, module: &Module, name: &str, call: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        let mut function = object_of(module).member(name);
        if !self.is_found_when_run(module, name) {
            let stop = self.missing_member(call.span, module, name);
            if !self.may_add_members(module) {
                return stop;
            }
            function = function.binary("??", stop);
        }
        js("apply", [function, object_of(module), self.argument_list(call, args)])
    }

    /// Calls a module's function as `alias::name(…)` if Rhai can resolve that, and otherwise as a method of the
    /// module's object.
    fn function_call(
        &mut self,
        module: &Module,
        name: &str,
        function: &ModuleFunction,
        call: &'a Expr,
        args: &'a [Expr],
    ) -> rhai::Expr {
        let spreads = args.iter().any(Expr::is_spread);
        let is_direct = !self.scopes.is_bound_late(module);
        // The only parameter of such a function is the list of all arguments.
        if is_direct && function.has_rest && function.counts == [1] {
            let list = if spreads {
                self.argument_list(call, args)
            } else {
                js("list", [self.argument_list(call, args)])
            };
            return self.module_call(module, function, [list].into());
        }

        // Rhai has no optional parameters. Take the shortest overload that is long enough, and pad the call with `()`.
        let overload = function.counts.iter().filter(|count| **count >= args.len()).min();
        if is_direct
            && !spreads
            && !function.has_rest
            && let Some(params) = overload
        {
            let args = self.arguments(call, args).padded(*params);
            return self.module_call(module, function, args);
        }

        if needs_list(args) {
            let list = self.argument_list(call, args);
            return apply_method(object_of(module), name, list);
        }
        let args = self.operands(call, args);
        let starts_line = false;
        self.method(object_of(module), name, args, starts_line)
    }

    /// Reports a call with an argument that arangosh may use and we would ignore. Returns the call that aborts.
    pub(super) fn reject_arguments(&mut self, path: &Path, call: &Expr, args: &[Expr]) -> Option<rhai::Expr> {
        if args.iter().any(Expr::is_spread) {
            return None;
        }

        let (module, name, function) = match path {
            Path::Builtin(path) => return self.reject_builtin_arguments(path, call, args.len()),
            Path::Module(module) => {
                let function = module.interface.call.as_ref()?;
                (module, &function.name, function)
            }
            Path::Member(module, name) if let ModuleMember::Function(function) = module.member(name)? => {
                (module, name, function)
            }
            _ => return None,
        };
        if !module.interface.is_library || !function.lacks_parameter(module, name, args.len()) {
            return None;
        }
        Some(self.surplus_arguments(call.span, module, name, function))
    }

    fn reject_builtin_arguments(&mut self, path: &str, call: &Expr, count: usize) -> Option<rhai::Expr> {
        let Builtin::Function { arguments, .. } = builtin(path)? else {
            return None;
        };
        let supported = *arguments.end();
        if count <= supported || supported >= MAX_ARGUMENTS || !may_have_more_parameters(path) {
            return None;
        }

        let construct = format!("argument {} of {path}", supported + 1);
        let advice = "leave it out if it has no effect, else write a function for it";
        Some(self.unsupported(call.span, &construct, advice))
    }

    /// Reports the first argument that no overload takes, and returns the call that aborts the script.
    pub(super) fn surplus_arguments(
        &mut self,
        span: Span,
        module: &Module,
        name: &str,
        function: &ModuleFunction,
    ) -> rhai::Expr {
        let first_unused = function.counts.iter().max().map_or(1, |count| count + 1);
        let advice = format!("`agencysh doc {}` lists the supported parameters", module.path);
        let construct = format!("argument {first_unused} of {}.{name}", module.name());
        self.unsupported(span, &construct, &advice)
    }

    fn module_call(&mut self, module: &Module, function: &ModuleFunction, args: Items) -> rhai::Expr {
        rhai::Expr::call(format!("{}::{}", self.register_alias(module), function.name), args)
    }

    /// Translates a call of `require` or `load` that does not become an `import`.
    fn file_call(&mut self, function: &str, call: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        match (self.scopes.requires.get(&call.span), args) {
            (Some(Required::Object(path, _)), _) => js(function, [rhai::Expr::string(path)]),
            (Some(Required::Missing(name)), _) => {
                self.path_value(&Path::Missing(Missing::Module(name.clone())), call.span)
            }
            (_, [path]) if !path.is_spread() => js(function, [self.operand(path)]),
            _ => self.unsupported(call.span, &self.excerpt(call.span), "give it one path"),
        }
    }

    /// Translates a call of a built-in name such as `Math.floor`, without `new`.
    fn builtin_call(&mut self, path: &str, call: &'a Expr, args: &'a [Expr]) -> rhai::Expr {
        let spreads = args.iter().any(Expr::is_spread);
        if spreads {
            return self.invoke(js("builtin", [rhai::Expr::string(path)]), call, args);
        }
        if path == "print" && self.prints_plainly(args) {
            return rhai::Expr::call(path, self.operands(call, args));
        }

        // Without `new`, `Date` returns a string, and `Map` and `Set` throw.
        if path == "Date" && args.is_empty() {
            return js("text", [js("date", [])]);
        }
        if matches!(path, "Date" | "Map" | "Set") {
            return self.invoke(js("builtin", [rhai::Expr::string(path)]), call, args);
        }

        match builtin(path) {
            Some(Builtin::Class) => self.construct_builtin(call, path, args),
            Some(Builtin::Function { .. }) => {
                let args = self.operands(call, args);
                self.call_builtin(path, args)
            }
            _ => self.unsupported(
                call.span,
                &format!("calling {path}"),
                "call its functions one after the other",
            ),
        }
    }

    /// Calls a built-in function, directly if its `js` counterpart accepts this number of arguments.
    pub(super) fn call_builtin(&self, path: &str, args: Items) -> rhai::Expr {
        match builtin(path) {
            Some(Builtin::Function { name, arguments }) if arguments.contains(&args.len()) => js(name, args),
            _ => {
                let function = js("builtin", [rhai::Expr::string(path)]);
                js("apply", [function, rhai::Expr::Unit, rhai::Expr::Array(args)])
            }
        }
    }

    /// Returns whether Rhai's `print` writes these values as arangosh does.
    fn prints_plainly(&self, args: &[Expr]) -> bool {
        args.len() <= MAX_PRINTED && args.iter().all(|arg| self.types.expr(arg).is_plain_text())
    }
}

/// The position of the first statement from `start` on that is not of a skipped kind.
fn skip_while(script: &Block, start: usize, is_skipped: impl Fn(&StmtKind) -> bool) -> usize {
    start + script[start..].iter().take_while(|stmt| is_skipped(&stmt.kind)).count()
}

/// A module as an object of `js`.
fn object_of(module: &Module) -> rhai::Expr {
    js("require", [rhai::Expr::string(module.import_path())])
}

/// Translates one of the names that each file has for itself.
pub(super) fn variable_of_file(name: &str) -> Option<rhai::Expr> {
    Some(match name {
        "require" => require_function(),
        "module" => js("current_module", []),
        "exports" => js("current_module", []).member("exports"),
        "__dirname" => js("script_dir", []),
        "__filename" => js("script_file", []),
        _ => return None,
    })
}

/// As [`variable_of_file`], for a use that must not throw if the file turns out not to run as a module.
pub(super) fn optional_variable_of_file(name: &str) -> Option<rhai::Expr> {
    match name {
        "module" | "exports" => Some(js("module_variable", [rhai::Expr::string(name)])),
        _ => variable_of_file(name),
    }
}

/// Builds the closure that stands for `require` where it is used as a value.
fn require_function() -> rhai::Expr {
    rhai::Expr::Closure {
        params: vec!["path".to_owned()],
        body: Box::new(js("require", [rhai::Expr::name("path")])),
    }
}
