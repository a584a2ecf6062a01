//! REPL sessions: variables, functions and imports persist from input to input.
//!
//! Each input is compiled as a script of its own. All inputs share one scope for their variables. The functions of
//! earlier inputs are merged into each new one, and their modules are linked to it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use agencysh_runtime::link::{Imports, VisibleNames};
use agencysh_runtime::objects::Objects;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::run_target::rules;
use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::resolver::ModuleSource;
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::tokens::tokenize;
use rhai::{AST, Dynamic, Expr, LexError, ParseError, ParseErrorType, Scope, Stmt};

use super::new_target;
use super::run::is_data;
use super::{Host, HostError, RunResult, TargetProbe};

/// The maximum number of values that are inspected to tell the linter what a variable contains.
const MAX_INSPECTED_VALUES: usize = 100_000;

/// Signature of a function that was defined or imported in the session.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FunctionSignature {
    /// Alias of its module; `None` if the session defines it.
    pub(crate) module: Option<String>,
    /// Function name.
    pub(crate) name: String,
    /// Parameter names.
    pub(crate) parameters: Vec<String>,
}

/// A statement `import "path" as alias`.
struct ImportStatement {
    path: String,
    alias: String,
}

/// Identifies a module that the session has loaded.
#[derive(Clone)]
struct SessionImport {
    /// The name of the input that has imported it, such as `<input 3>`.
    importer: String,
    path: String,
}

/// The result of [`ReplSession::reload_changed_modules`].
#[derive(Default)]
pub(crate) struct ReloadedModules {
    /// The names of the modules that have run again.
    pub(crate) loaded: Vec<String>,
    /// The names of those that have only been dropped, because no alias needs them or because they failed.
    pub(crate) dropped: Vec<String>,
    /// The first failure.
    pub(crate) error: Option<HostError>,
}

/// What has not come along to a new target.
pub(crate) struct Dropped {
    /// The variables, with their former values.
    pub(crate) variables: Vec<(String, Dynamic)>,
    /// The aliases of the imports.
    pub(crate) imports: Vec<String>,
}

/// A REPL session.
pub(crate) struct ReplSession {
    host: Host,
    scope: Arc<Mutex<Scope<'static>>>,
    functions: AST,
    /// The modules that inputs have imported, by their aliases.
    modules: BTreeMap<String, SessionImport>,
    /// The imports of the script that has paused for this session.
    script_imports: Imports,
    input_count: usize,
    /// The hosts of former targets. They own servers, programs, and the objects that have come along.
    former_hosts: Vec<Host>,
}

impl ReplSession {
    /// Creates an empty session.
    pub(crate) fn new(host: Host) -> Self {
        Self::with_names(host, VisibleNames::default())
    }

    /// Creates a session whose inputs can use the names of a paused script.
    pub(super) fn with_names(host: Host, names: VisibleNames) -> Self {
        for (alias, _) in &names.imports {
            host.interpreter.resolver.parser.declare_module(alias);
        }

        let mut scope = names.variables;
        scope.push_dynamic(LAST_VALUE_VARIABLE, Dynamic::UNIT);
        let scope = Arc::new(Mutex::new(scope));
        Self {
            host,
            scope,
            functions: AST::new_from_module(names.functions),
            script_imports: names.imports,
            modules: BTreeMap::new(),
            input_count: 0,
            former_hosts: Vec::new(),
        }
    }

    /// Quick requests to the session's target; `may_connect` allows the first connection.
    pub(crate) fn probe(&self, may_connect: bool) -> TargetProbe {
        TargetProbe::new(&self.host.context, may_connect)
    }

    /// Goes on in a host with another target; see [`new_target`].
    ///
    /// # Errors
    /// A module of the standard library does not load. The session is unchanged then.
    pub(crate) fn move_to(&mut self, host: Host) -> Result<Dropped, HostError> {
        let mut scope = lock(&self.scope);
        let mut variables = new_target::hand_over(&self.host, &host, &mut scope)?;
        variables.retain(|(name, _)| name != LAST_VALUE_VARIABLE);
        if !scope.contains(LAST_VALUE_VARIABLE) {
            scope.push_dynamic(LAST_VALUE_VARIABLE, Dynamic::UNIT);
        }

        self.former_hosts.push(std::mem::replace(&mut self.host, host));
        let imports = std::mem::take(&mut self.modules).into_keys().collect();
        Ok(Dropped { variables, imports })
    }

    /// Returns why the target is refused, if an input has connected `arango` to another cluster.
    pub(crate) fn refusal_of_target(&self) -> Option<String> {
        self.host.context.target.connections.reconnected()?;
        self.host.start_run(None, self.host.timeout);
        let error = rules::check_target(&self.host.context).err()?;
        error.stop().is_none().then(|| error.message().to_owned())
    }

    /// The host that runs the inputs.
    pub(crate) fn host(&self) -> &Host {
        &self.host
    }

    /// Looks into values that are objects of another language.
    pub(crate) fn objects(&self) -> &'static dyn Objects {
        self.host.context.catalogue.objects()
    }

    /// Returns the first syntax error or undeclared name of an input.
    pub(crate) fn parse_error(&self, text: &str) -> Option<ParseError> {
        self.host.start_run(None, self.host.timeout);
        let scope = Arc::clone(&self.scope);
        let input = text.to_owned();

        let parsed = self.host.run_on_script_stack(move |interpreter| {
            let parse = || interpreter.parse_input(&lock(&scope), &input);
            interpreter.repl_input.while_compiling(&input, parse).err()
        });
        parsed.ok()?
    }

    /// As [`Self::parse_error`], for a script that has none of the variables of the session.
    pub(crate) fn parse_error_of_script(&self, text: &str) -> Option<ParseError> {
        self.host.start_run(None, self.host.timeout);
        let text = text.to_owned();
        let parse = move |interpreter: &Interpreter| interpreter.parse_input(&Scope::new(), &text).err();
        self.host.run_on_script_stack(parse).ok()?
    }

    /// Returns whether the input is incomplete, such as an open block or string.
    pub(crate) fn is_incomplete(&self, text: &str) -> bool {
        self.parse_error(text)
            .is_some_and(|error| is_error_at_end(text, &error))
    }

    /// Returns whether inputs can call a function of this name without a namespace.
    pub(crate) fn has_function(&self, name: &str) -> bool {
        self.functions.iter_functions().any(|function| function.name == name)
            || self.host.checker().has_function(&self.host, name)
    }

    /// Drops the modules that have been edited and their importers, and loads those again that have an alias.
    ///
    /// If one fails, later inputs do not try it again until it changes, since its statements may have effects.
    pub(crate) fn reload_changed_modules(&self) -> ReloadedModules {
        let resolver = &self.host.interpreter.resolver;
        resolver.drop_changed_modules();
        let dropped = resolver.take_dropped_modules();
        let mut result = ReloadedModules::default();
        if dropped.is_empty() {
            return result;
        }

        for module in self.modules.values() {
            let source = resolver
                .locate(&module.importer, &module.path)
                .and_then(|source| resolver.instance_of(source));
            // The alias may now lead to the other version of its module, such as a new port.
            let stem = |source: &ModuleSource| Path::new(&source.id).with_extension("");
            let is_dropped = source.is_ok_and(|source| dropped.iter().any(|other| stem(other) == stem(&source)));
            if is_dropped && let Err(error) = self.load_module(module.clone()) {
                result.error.get_or_insert(error);
            }
        }
        for module in dropped {
            if resolver.is_loaded(&module) {
                result.loaded.push(module.name);
            } else {
                result.dropped.push(module.name);
            }
        }
        result
    }

    /// Loads the module of an alias unless it is loaded, and reports its new warnings.
    fn load_module(&self, SessionImport { importer, path }: SessionImport) -> RunResult {
        self.host.start_run(None, self.host.timeout);
        self.host.checker().report_imported_warnings(
            &self.host,
            &importer,
            &format!("import {path:?} as reloaded;"),
        )?;

        let name = importer.clone();
        let loaded = self
            .host
            .run_on_script_stack(move |Interpreter { engine, resolver, .. }| {
                let exports = resolver.exports(engine, &importer, &path, rhai::Position::NONE);
                exports.map(|_| Dynamic::UNIT)
            })?;
        self.host.to_outcome(&name, loaded)
    }

    /// Runs an input and keeps its definitions. A value other than `()` is also available as `_last` or `_`.
    ///
    /// # Errors
    /// Fails if the input does. Definitions that it made before the error are kept.
    pub(crate) fn eval(&mut self, text: &str) -> RunResult {
        let name = self.begin_input();
        self.report_warnings(&name, text)?;
        self.run(&name, text, None)
            .inspect(|outcome| self.set_last_value(&outcome.value))
    }

    /// As [`Self::eval`], for code that the user has not written, and that therefore gets no warnings.
    pub(crate) fn eval_translation(&mut self, text: &str) -> RunResult {
        let name = self.begin_input();
        self.run(&name, text, None)
            .inspect(|outcome| self.set_last_value(&outcome.value))
    }

    /// Counts an input, and returns its name.
    fn begin_input(&mut self) -> String {
        let name = self.next_input_name();
        self.input_count += 1;
        name
    }

    /// Reports the warnings about an input, and about the files that it imports.
    fn report_warnings(&self, name: &str, text: &str) -> Result<(), HostError> {
        self.host.start_run(None, self.host.timeout);
        self.host.checker().report_imported_warnings(&self.host, name, text)?;

        let declarations = self.declarations_for(text);
        self.host
            .checker()
            .report_entry_warnings(&self.host, name, text, Arc::clone(&self.scope), declarations)
    }

    /// Returns code that tells the linter what the modules and variables in an input are. It is never run.
    fn declarations_for(&self, text: &str) -> String {
        let mut code = String::new();
        let words: BTreeSet<&str> = tokenize(text).iter().map(|token| token.text(text)).collect();
        for word in words {
            if let Some(module) = self.modules.get(word) {
                code += &format!("import {:?} as {word}; ", module.path);
            }
            let scope = lock(&self.scope);
            let Some(value) = scope.get(word) else { continue };
            let mut budget = MAX_INSPECTED_VALUES;
            let similar = match self.type_name(value) {
                "Agency" => "agency::current()",
                "Cluster" => "cluster::current()",
                "Server" => "cluster::leader()",
                _ if is_data(value, &mut budget) => "json::parse(``)",
                _ => continue,
            };
            code += &format!("let {word} = {similar}; ");
        }
        code
    }

    /// Runs code on behalf of the shell. It does not count as an input, and `_` keeps its value.
    ///
    /// # Errors
    /// The code fails.
    pub(crate) fn eval_aside(&mut self, text: &str) -> RunResult {
        self.run("<shell>", text, None)
    }

    /// The name under which the next input will appear in errors.
    pub(crate) fn next_input_name(&self) -> String {
        format!("<input {}>", self.input_count + 1)
    }

    /// Runs the text of a script file like an input.
    ///
    /// # Errors
    /// Fails if the code does. Definitions that it made before the error are kept.
    pub(crate) fn run_file(&mut self, path: &Path, text: &str) -> RunResult {
        self.host.start_run(Some(path), self.host.timeout);
        let resolver = &self.host.interpreter.resolver;
        resolver.check_port(path, text).map_err(|error| *error)?;
        self.host
            .checker()
            .report_warnings(&self.host, &path.to_string_lossy(), text)?;
        let result = self.run(&path.to_string_lossy(), text, Some(path));
        result.inspect(|outcome| self.set_last_value(&outcome.value))
    }

    /// Resolves a path that a command of the REPL names, and fails unless a script could access it, too.
    pub(crate) fn permitted_path(&self, path: &Path) -> Result<std::path::PathBuf, HostError> {
        let permitted = self
            .host
            .context
            .permitted_path(path, agencysh_natives::FinalSymlink::Follow);
        Ok(permitted?.into())
    }

    pub(crate) fn set_last_value(&self, value: &Dynamic) {
        if !value.is_unit() {
            lock(&self.scope).set_value(LAST_VALUE_VARIABLE, value.clone());
        }
    }

    /// Compiles an input, adds the earlier functions and imports, and evaluates it. If it compiles, its functions and
    /// the modules that it has loaded are kept even if it then fails.
    fn run(&mut self, name: &str, text: &str, file: Option<&Path>) -> RunResult {
        self.host.start_run(file, self.host.timeout);

        let scope = Arc::clone(&self.scope);
        let functions = self.functions.clone();
        let modules = self.modules.clone();
        let script_imports = self.script_imports.clone();
        let source_name = name.to_owned();
        let text = text.to_owned();
        let is_file = file.is_some();
        let (kept, result) = self.host.run_on_script_stack(move |interpreter| {
            let scope = &mut *lock(&scope);
            let compile = || interpreter.compile_input(scope, &source_name, &text, &functions);
            let compiled = if is_file {
                // In files `_` is not a variable.
                compile()
            } else {
                interpreter.repl_input.while_compiling(&text, compile)
            };
            let line = match compiled {
                Ok(line) => line,
                Err(error) => return (None, Err(error)),
            };

            interpreter.sources.add_repl_input(&source_name);
            let mut whole = functions.merge(&line);
            whole.set_source(source_name);

            let Interpreter { engine, resolver, .. } = interpreter;
            let inherited = modules.iter().filter_map(|(alias, SessionImport { importer, path })| {
                Some((alias.into(), resolver.loaded_module(importer, path)?))
            });
            let inherited = script_imports.into_iter().chain(inherited);
            let linked = resolver.linker.link_input(&whole, inherited.collect());
            let result = linked.and_then(|linked| engine.eval_ast_with_scope::<Dynamic>(scope, &linked));
            (Some((whole.clone_functions_only(), imports(&line))), result)
        })?;

        let outcome = self.host.to_outcome(name, result);
        if let Some((functions, imports)) = kept {
            self.functions = functions;
            self.keep_modules(name, imports);
        }
        outcome
    }

    /// Makes imported modules available to later inputs.
    fn keep_modules(&mut self, importer: &str, imports: Vec<ImportStatement>) {
        let resolver = &self.host.interpreter.resolver;
        for ImportStatement { path, alias } in imports {
            if resolver.loaded_module(importer, &path).is_some() {
                resolver.parser.declare_module(&alias);
                let importer = importer.to_owned();
                self.modules.insert(alias, SessionImport { importer, path });
            }
        }
    }

    /// The variables at the Rhai prompt and their values, by name.
    pub(crate) fn rhai_variables(&self) -> Vec<(String, Dynamic)> {
        // A later variable shadows an earlier one.
        let scope = lock(&self.scope);
        let visible: BTreeMap<&str, Dynamic> = scope.iter().map(|(name, _, value)| (name, value)).collect();
        visible
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value.flatten()))
            .collect()
    }

    /// Value of a variable at the Rhai prompt, whatever the language of the session is.
    pub(crate) fn rhai_variable(&self, name: &str) -> Option<Dynamic> {
        let name = if name == "_" { LAST_VALUE_VARIABLE } else { name };
        lock(&self.scope).get(name).map(Dynamic::flatten_clone)
    }

    /// Returns whether a name is a constant at the Rhai prompt.
    pub(crate) fn is_constant(&self, name: &str) -> bool {
        lock(&self.scope).is_constant(name) == Some(true)
    }

    /// Functions defined in the session or in imported modules.
    pub(crate) fn functions(&self) -> Vec<FunctionSignature> {
        let entered = self.functions.iter_functions().map(|function| FunctionSignature {
            module: None,
            name: function.name.to_owned(),
            parameters: function.params.iter().map(|&name| name.to_owned()).collect(),
        });
        let mut all: Vec<FunctionSignature> = entered.collect();

        for (alias, SessionImport { importer, path }) in &self.modules {
            let Some(module) = self.host.interpreter.resolver.loaded_module(importer, path) else {
                continue;
            };
            all.extend(module.iter_script_fn_info().map(|(.., function)| FunctionSignature {
                module: Some(alias.clone()),
                name: function.name.to_string(),
                parameters: function.params.iter().map(ToString::to_string).collect(),
            }));
        }

        all.retain(|function| !function.name.starts_with(CLOSURE_PREFIX));
        all.sort();
        all.dedup();
        all
    }

    /// The alias and the path of each imported module.
    pub(crate) fn modules(&self) -> impl Iterator<Item = (&str, &str)> {
        self.modules
            .iter()
            .map(|(alias, module)| (alias.as_str(), module.path.as_str()))
    }

    /// The names of the variables at the Rhai prompt.
    pub(crate) fn variable_names(&self) -> Vec<String> {
        lock(&self.scope).iter_raw().map(|(name, ..)| name.to_owned()).collect()
    }

    /// The names of the functions and closures that inputs have defined.
    pub(crate) fn function_names(&self) -> Vec<String> {
        let functions = self.functions.iter_functions();
        functions.map(|function| function.name.to_owned()).collect()
    }

    /// Name of the value's type in scripts.
    pub(crate) fn type_name<'a>(&'a self, value: &'a Dynamic) -> &'a str {
        self.host.interpreter.engine.map_type_name(value.type_name())
    }
}

/// Returns whether the parser failed at the end of the text, so that more input may complete it.
fn is_error_at_end(text: &str, error: &ParseError) -> bool {
    if *error.err_type() == ParseErrorType::BadInput(LexError::UnterminatedString) {
        // Only strings in backticks span several lines.
        let unclosed = tokenize(text).into_iter().find(|token| !token.is_closed);
        return unclosed.is_some_and(|string| string.text(text).starts_with(['`', '}']));
    }

    // The error is at the end if it lies after the last token, ignoring comments, or if it has no position.
    let last_token = ScriptIndex::new(text.to_owned()).code.pop();
    let text = &text[..last_token.map_or(0, |token| token.end)];
    let last_line_length = text.lines().last().unwrap_or_default().chars().count();
    let line_count = text.lines().count();
    let position = error.position();
    let line = position.line().unwrap_or(usize::MAX);
    line > line_count || (line == line_count && position.position().unwrap_or_default() > last_line_length)
}

/// Returns the imports at the top level that have a literal path and an alias.
fn imports(ast: &AST) -> Vec<ImportStatement> {
    let imports = ast.statements().iter().filter_map(|statement| match statement {
        Stmt::Import(import, _) if let (Expr::StringConstant(path, _), alias) = &**import => Some(ImportStatement {
            path: path.to_string(),
            alias: alias.name.to_string(),
        }),
        _ => None,
    });
    imports.filter(|import| !import.alias.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_inputs_of_a_session_are_one_script() {
        let pool = r#"
            import "other" as util;
            const LIMIT = "pool";
            fn run(f) { f.call() }
            fn encoded() { json::stringify([1]) }
        "#;
        let builder = Host::builder()
            .module_source("pool", pool)
            .module_source("other", r#"fn name() { "other" }"#)
            .module_source("mine", r#"fn name() { "mine" }"#);
        let mut session = ReplSession::new(builder.build().unwrap());
        for input in [
            r#"import "pool" as pool; import "mine" as util; const LIMIT = "mine";
               fn mine() { `${global::LIMIT} ${util::name()}` }"#,
            r#"import "mine" as json;"#,
            "let f = || `${mine()} ${json::name()}`;",
        ] {
            session.eval(input).unwrap();
        }

        let mut value = |input| session.eval(input).unwrap().value.to_string();
        assert_eq!(value("pool::run(f)"), "mine mine mine");
        assert_eq!(value("pool::encoded() + pool::util::name()"), "[1]other");
        assert_eq!(value(r#"const LIMIT = "new"; pool::run(f)"#), "new mine mine");
        assert_eq!(value("pool::run(f)"), "new mine mine");
    }

    #[test]
    fn the_state_of_modules_belongs_to_the_host_and_lasts_for_a_session() {
        let module = "let globals = js::globals(); globals.loads = (globals.loads ?? 0) + 1;";
        for _ in 0..2 {
            let mut session = ReplSession::new(Host::builder().module_source("shapes", module).build().unwrap());
            session
                .eval(r#"let shapes = js::require("shapes"); let own = js::current_module();"#)
                .unwrap();
            let code = r#"`${shapes == js::require("shapes")} ${own == js::current_module()} ${js::globals().loads}`"#;
            assert_eq!(session.eval(code).unwrap().value.to_string(), "true true 1");
        }
    }
}
