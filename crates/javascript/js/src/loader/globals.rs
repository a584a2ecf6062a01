//! The global object, and the code that runs in its scope: `executeScript`, `load` and `eval`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_macros::natives;
use agencysh_runtime::script::ExitRequest;
use agencysh_runtime::source::Sources;
use agencysh_runtime::{NativeContext, link, lock};
use rhai::{Dynamic, EvalAltResult};

use crate::builtins::replacement::{ObjectOwner, is_same_global};
use crate::builtins::{self, builtin};
use crate::functions::function::get_property;
use crate::kinds;
use crate::loader::arangosh_module::ArangoshModule;
use crate::loader::lookup::ShellModule;
use crate::loader::modules::{self, FileObjects};
use crate::loader::translation::Form;
use crate::loader::{self, specs};
use crate::objects::members;
use crate::objects::object::{JsObject, ObjectKind};
use crate::values::coercion::to_string;
use crate::values::convert::{elements_of, to_js};
use crate::{Call, Optional, Result, error, run_of};

/// The module whose exports are the initial values of global variables.
pub const MODULE: &str = "arangosh/globals";

/// The names of the global object itself.
pub const OWN_NAMES: [&str; 3] = ["GLOBAL", "global", "globalThis"];

/// The global names that cannot get another value.
pub const PERMANENT_NAMES: [&str; 3] = ["Infinity", "NaN", "require"];

/// The globals that are modules below `arangosh/`, apart from `jsunity`.
const MODULE_NAMES: [&str; 6] = ["aql", "arango", "db", "fs", "internal", "process"];

/// The shell's other names, apart from jsunity's assertions.
const OTHER_SHELL_NAMES: [&str; 7] = [
    "ARGUMENTS",
    "ArangoError",
    "Buffer",
    "SYS_LOAD",
    "_",
    "console",
    "print",
];

/// The variables to which a test framework assigns its instance manager. Until then, they have ours.
pub const MANAGER_NAMES: [&str; 2] = ["instanceManager", "theInstanceManager"];

/// Globals of JavaScript and arangosh that look like a script's own variables.
const LOWER_CASE_NAMES: &[&str] = &[
    "aqlQuery",
    "clear",
    "clearInterval",
    "clearTimeout",
    "escape",
    "exit",
    "fm",
    "help",
    "more",
    "quit",
    "setInterval",
    "setTimeout",
    "testOptions",
    "tutorial",
    "unescape",
];

/// The global names of JavaScript that have no translation.
#[rustfmt::skip]
pub const MISSING_GLOBALS: &[&str] = &[
    "AggregateError", "ArrayBuffer", "Atomics", "BigInt", "BigInt64Array", "BigUint64Array", "DataView",
    "FinalizationRegistry", "Float32Array", "Float64Array", "Int16Array", "Int32Array", "Int8Array", "Intl", "Promise",
    "Proxy", "Reflect", "SharedArrayBuffer", "Symbol", "Uint16Array", "Uint32Array", "Uint8Array", "Uint8ClampedArray",
    "WeakMap", "WeakRef", "WeakSet", "WebAssembly",
];

/// The remaining globals of JavaScript and arangosh, apart from the families of [`PREFIXES`].
#[rustfmt::skip]
const CAPITALIZED_NAMES: &[&str] = &[
    "Buffer", "EvalError", "Function", "Iterator", "URIError",
    "APP_PATH", "ARGUMENTS", "AUTHENTICATION_ENABLED", "COLORS", "DEFINE_MODULE", "ENDPOINTS", "ENV",
    "EXPORTS_SLOW_BUFFER", "GET_DEADLINE_STRING", "HOME", "MODULES_PATH", "PATH_SEPARATOR", "SCAFFOLDING_MODULES",
    "STARTUP_PATH", "VERSION",
];

/// How the names in a family of arangosh's globals begin. The next letter is not in lower case.
const PREFIXES: [&str; 9] = [
    "ARANGO", "Arango", "FS_", "IS_", "SYS_", "TRI_", "assert", "print", "printf",
];

/// The same for those in which any letter follows.
const WORD_PREFIXES: [&str; 3] = ["__", "start_", "stop_"];

/// The global object of a run.
#[derive(Default)]
struct Globals {
    object: OnceLock<JsObject>,
    /// The initial values of the [built-in names](is_built_in) that have been used; `()` once a name is deleted.
    originals: Mutex<BTreeMap<String, Dynamic>>,
}

impl Globals {
    fn own(&self, name: &str) -> Option<Dynamic> {
        self.object.get()?.own_property(name)
    }

    fn original(&self, name: &str) -> Option<Dynamic> {
        lock(&self.originals).get(name).cloned()
    }
}

/// Marks the run of a test file that another run has started, and whose instance manager it therefore cannot reach.
#[derive(Default)]
struct ManagerElsewhere(AtomicBool);

/// Makes a use of the instance manager an error. Ours would silently take the place of the framework's.
pub fn withhold_manager(run: &NativeContext) {
    run.extension::<ManagerElsewhere>().0.store(true, Ordering::Relaxed);
}

/// Returns whether a predefined name has a value, but must not seem to exist.
///
/// A framework's child shell gets no manager, only the variable `INSTANCEINFO`. Its helpers create their own manager
/// from that, unless `global.hasOwnProperty("instanceManager")`.
pub(crate) fn is_only_fallback(ctx: &Call, name: &str) -> Result<bool> {
    const VARIABLE: &str = "INSTANCEINFO";
    if !MANAGER_NAMES.contains(&name) || !run_of(ctx)?.can_read_variable(VARIABLE) {
        return Ok(false);
    }
    Ok(std::env::var_os(VARIABLE).is_some_and(|servers| !servers.is_empty()))
}

/// Returns our instance manager, for a run that has assigned none.
fn default_manager(ctx: &Call) -> Result {
    if run_of(ctx)?.extension::<ManagerElsewhere>().0.load(Ordering::Relaxed) {
        let message = "this test file runs apart from the test framework, and cannot use its instanceManager; \
                       import \"arangosh/jsunity\" and end with jsunity::run_tests(), or use cluster::current()";
        return Err(error::unsupported(ctx, message));
    }
    let manager = modules::require(ctx, "arangosh/instance_manager")?;
    loader::own_manager::install(ctx, &manager)?;
    Ok(manager)
}

/// Returns the initial value of a global name such as `db` or `Math`.
pub fn initial_value(name: &str) -> Option<ShellModule> {
    match name {
        _ if name == "jsunity" || MODULE_NAMES.contains(&name) => {
            Some(ShellModule::Library(format!("arangosh/{name}")))
        }
        "_" => Some(ShellModule::Builtin("lodash".to_owned())),
        // These are not globals: a script has to `require` them.
        "assertions" | "errors" | "lodash" | "underscore" => None,
        // jsunity's assertions, such as `assertEqual`, are global too.
        _ => [name.to_owned(), format!("assertions.{name}")]
            .into_iter()
            .find(|path| builtin(path).is_some())
            .map(ShellModule::Builtin),
    }
}

/// Returns whether a name is one that the translator may replace by its initial value.
pub fn is_built_in(name: &str) -> bool {
    name == "ARGUMENTS" || OWN_NAMES.contains(&name) || initial_value(name).is_some()
}

/// Returns whether a built-in name is the shell's. Those of the language are not, and neither is `jsunity`, by whose
/// calls the test runner recognizes a suite.
pub fn is_of_shell(name: &str) -> bool {
    MODULE_NAMES.contains(&name) || OTHER_SHELL_NAMES.contains(&name) || builtins::is_assertion(name)
}

/// Returns whether a built-in name has another value than its initial one at the moment.
pub(crate) fn is_replaced(run: &NativeContext, name: &str) -> bool {
    let globals = run.extension::<Globals>();
    match (globals.own(name), globals.original(name)) {
        (Some(value), Some(original)) => !is_same_global(name, &original, &value),
        (Some(_), None) => is_built_in(name),
        (None, original) => original.is_some_and(|original| original.is_unit()),
    }
}

/// Returns the names for which [`is_replaced`] is true, with their values.
pub(crate) fn replaced(run: &NativeContext) -> Vec<(String, Dynamic)> {
    let globals = run.extension::<Globals>();
    let used: Vec<String> = lock(&globals.originals).keys().cloned().collect();
    let names = used.into_iter().filter(|name| is_replaced(run, name));
    let with_value = |name: String| {
        let value = globals.own(&name).unwrap_or_default();
        (name, value)
    };
    names.map(with_value).collect()
}

/// Keeps a built-in name that has been deleted from getting its initial value again.
pub(crate) fn forget_original(run: &NativeContext, name: &str) {
    if is_built_in(name) {
        lock(&run.extension::<Globals>().originals).insert(name.to_owned(), Dynamic::UNIT);
    }
}

/// Returns whether arangosh may define this global. If it does, a `catch` must not hide that we lack it.
pub fn may_be_predefined(name: &str) -> bool {
    let mut endings = PREFIXES.iter().filter_map(|start| name.strip_prefix(start));
    endings.any(|ending| !ending.starts_with(char::is_lowercase))
        || WORD_PREFIXES.iter().any(|start| name.starts_with(start))
        || MISSING_GLOBALS.contains(&name)
        || CAPITALIZED_NAMES.contains(&name)
        || LOWER_CASE_NAMES.contains(&name)
        || specs::GLOBALS.contains(&name)
}

/// Returns the global variables that the scripts of a run have created.
pub fn assigned(run: &NativeContext) -> BTreeMap<String, Dynamic> {
    let Some(object) = run.extension::<Globals>().object.get().cloned() else {
        return BTreeMap::new();
    };
    let names = object.own_keys().into_iter();
    names
        .filter(|name| !is_built_in(name) || is_replaced(run, name))
        .filter_map(|name| Some((name.to_string(), object.own_property(&name)?)))
        .collect()
}

/// Returns all members that the global object of a run stores.
pub(crate) fn all(run: &NativeContext) -> Vec<(String, Dynamic)> {
    let content = run.extension::<Globals>().object.get().map(JsObject::content);
    let members = content
        .into_iter()
        .flat_map(|content| content.properties.into_entries());
    members.map(|(name, value)| (name.into(), value)).collect()
}

/// Gives another run the global object itself, since functions refer to it. The `dropped` members are removed.
pub(crate) fn move_to(from: &NativeContext, to: &NativeContext, dropped: &[&str]) {
    let Some(object) = from.extension::<Globals>().object.get().cloned() else {
        return;
    };
    object.with(|content| {
        for &name in dropped {
            content.properties.remove(name);
            content.hidden.remove(name);
            content.read_only.remove(name);
        }
    });

    // The initial values belong to the former run, so only the fact that a name is replaced is passed on.
    let globals = to.extension::<Globals>();
    for (name, _) in replaced(from) {
        if !dropped.contains(&name.as_str()) {
            lock(&globals.originals).insert(name, Dynamic::UNIT);
        }
    }
    globals.object.get_or_init(|| object);
}

/// The global object.
pub(crate) fn object(ctx: &Call) -> Result<JsObject> {
    let globals = run_of(ctx)?.extension::<Globals>();
    let object = globals.object.get_or_init(|| {
        let object = JsObject::new(ObjectKind::Plain);
        object.with(|content| {
            content.module = Some(Arc::new(ArangoshModule::global()));
            content.owner = Some(ObjectOwner::Global);
        });
        object
    });
    Ok(object.clone())
}

/// The value of one of arangosh's global names; `()` for other names.
pub(crate) fn predefined_value(ctx: &Call, name: &str) -> Result {
    let globals = run_of(ctx)?.extension::<Globals>();
    if let Some(original) = globals.original(name) {
        return Ok(original);
    }

    let value = load_predefined(ctx, name)?;
    if is_built_in(name) {
        lock(&globals.originals).insert(name.to_owned(), value.clone());
    }
    Ok(value)
}

fn load_predefined(ctx: &Call, name: &str) -> Result {
    if OWN_NAMES.contains(&name) {
        return object(ctx).map(Into::into);
    }
    if name == "ARGUMENTS" {
        return members::of_any(ctx, modules::require(ctx, "arangosh/internal")?, &name.into());
    }
    if MANAGER_NAMES.contains(&name) {
        return default_manager(ctx);
    }

    match initial_value(name) {
        Some(ShellModule::Builtin(path)) => builtins::value(ctx, &path),
        Some(ShellModule::Library(path)) => modules::require(ctx, &path),
        None => match JsObject::of(&modules::require(ctx, MODULE)?) {
            Some(module) => get_property(ctx, &module, name),
            None => Ok(Dynamic::UNIT),
        },
    }
}

/// `new Function(...parameters, body)`
pub(crate) fn new_function(ctx: &Call, args: &[Dynamic]) -> Result {
    let texts = args.iter().map(|text| to_string(ctx, text).map(String::from));
    let mut parameters = texts.collect::<Result<Vec<_>>>()?;
    // Without any arguments, the function has an empty body.
    let body = parameters.pop().unwrap_or_default();

    let text = format!("(function anonymous({}\n) {{\n{body}\n}})", parameters.join(","));
    loader::execute(ctx, None, &text, &Form::GlobalEval, |_| ())
}

/// Turns the abort at an unsupported construct, which the executed code itself cannot catch, into an ordinary error.
fn as_catchable(ctx: &Call, problem: Box<EvalAltResult>) -> Result {
    let run = run_of(ctx)?;
    let abort = run.extension::<ExitRequest>().recover(kinds::PORT_UNSUPPORTED);
    let message = match abort {
        Some(abort) => match abort.location {
            Some(location) => {
                let original = run.extension::<Sources>().original_location(location);
                format!("{} ({}:{})", abort.message, original.source, original.line)
            }
            None => abort.message,
        },
        None if error::is_foreign(&problem) => problem.unwrap_inner().to_string(),
        None => return Err(problem),
    };

    let converted = error::create(ctx, "Error", &message);
    converted.insert("kind", kinds::PORT_UNSUPPORTED.into());
    Err(error::throw(ctx, converted))
}

#[natives("js")]
pub mod natives {
    /// Returns the global object, which all files share.
    ///
    /// `js::globals(names?: [string]) -> Object`
    ///
    /// Besides the variables that scripts have assigned, it has arangosh's global names, which are not enumerable.
    /// Those of `names` that it lacks are declared with the value `()`. It lasts as long as the loaded modules do.
    /// arangosh equivalent: `global`, and `var` at the top level of a script.
    ///
    /// ```rhai
    /// const globals = js::globals();
    /// globals.retries = 3;
    /// assert::equal(js::globals().retries, 3);
    /// ```
    fn globals(ctx: &Call, names: Optional) -> Result {
        let globals = object(ctx)?;
        for name in names.iter().flat_map(elements_of) {
            let name = to_string(ctx, &name)?;
            if globals.own_property(&name).is_none() {
                globals.insert(name.clone(), predefined_value(ctx, &name)?);
            }
        }
        Ok(globals.into())
    }

    /// Returns a member of `js::globals()`, and fails if it does not exist.
    ///
    /// `js::global_variable(name: string) -> any`
    ///
    /// Errors: `ReferenceError` if there is none of this name; `port.unsupported` instead if it is one of JavaScript or
    /// arangosh, or of a family such as `SYS_READ`.
    /// arangosh equivalent: a name that the file does not declare.
    ///
    /// ```rhai
    /// js::set_member(js::globals(), "retries", 3);
    /// assert::equal(js::global_variable("retries"), 3);
    /// ```
    fn global_variable(ctx: &Call, name: Dynamic) -> Result {
        let name = to_string(ctx, &name)?;
        // Each use of a name such as `db` comes here, so that case is quick.
        let known = run_of(ctx)?.extension::<Globals>();
        if let Some(original) = known.original(&name).filter(|original| !original.is_unit())
            && known.own(&name).is_none()
        {
            return Ok(original);
        }

        let globals = object(ctx)?;
        let value = get_property(ctx, &globals, &name)?;

        if !value.is_unit() || globals.own_property(&name).is_some() {
            Ok(value)
        } else if specs::GLOBALS.contains(&name.as_str()) {
            Err(error::unsupported(
                ctx,
                &format!("{name} is not defined: {}", specs::ADVICE),
            ))
        } else if may_be_predefined(&name) && !is_built_in(&name) {
            Err(error::unsupported(ctx, &format!("the name {name} has no translation")))
        } else {
            Err(error::thrown(ctx, "ReferenceError", &format!("{name} is not defined")))
        }
    }

    /// Translates JavaScript and runs it in the global scope. Returns the value of its last statement.
    ///
    /// `js::execute_script(text: string, name?: string) -> any`
    ///
    /// `name` is its file in errors and for relative paths. The permissions and limits of the run apply.
    /// Errors: `SyntaxError`; what the text throws. A place without a translation ends the text, whatever `catch`
    /// blocks it has, and the caller can then catch an error of the kind `port.unsupported`.
    /// arangosh equivalent: `internal.executeScript(text, undefined, name)`.
    ///
    /// ```rhai
    /// assert::equal(js::execute_script("var shards = 3; shards * 2", "plan.js"), 6);
    /// assert::equal(js::globals().shards, 3);
    /// ```
    fn execute_script(ctx: &Call, text: Dynamic, name: Optional) -> Result {
        if !text.is_string() {
            return Err(error::type_error(ctx, "the text of a script must be a string"));
        }
        let name = name.and_then(|name| name.into_string().ok());
        let result = loader::execute(ctx, name.as_deref(), &to_string(ctx, &text)?, &Form::Script, |_| ());
        result.map(to_js).or_else(|problem| as_catchable(ctx, problem))
    }

    /// Runs a file in the global scope, each time it is called. Returns the value of the file's last statement.
    ///
    /// `js::load(path: string) -> any`
    ///
    /// The path is relative to the calling file or to the working directory. The file is JavaScript unless its name
    /// ends in `.rhai`. A caller in Rhai gets the ported version of a file, if there is one.
    /// Errors: `fs.not_found`; `SyntaxError`; what the file throws.
    /// arangosh equivalent: `internal.load(path)`.
    ///
    /// ```rhai
    /// let file = fs::join(fs::temp_dir(), "limits.js");
    /// fs::write(file, "var maxShards = 9;");
    /// js::load(file);
    /// assert::equal(js::globals().maxShards, 9);
    /// ```
    fn load(ctx: &Call, path: Dynamic) -> Result {
        loader::load(ctx, &to_string(ctx, &path)?).map(to_js)
    }

    /// Translates and evaluates JavaScript. Any value other than a string is returned as it is.
    ///
    /// `js::evaluate(text: any, variables?: Object) -> any`
    ///
    /// The text reads and assigns the members of `variables` as variables. Without them it runs in the global scope.
    /// Errors: `SyntaxError`; what the text throws.
    /// arangosh equivalent: `eval(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::evaluate("shards * 2", #{ shards: 3 }), 6);
    /// ```
    fn evaluate(ctx: &Call, text: Dynamic, variables: Optional) -> Result {
        if !text.is_string() && !text.is_char() {
            return Ok(text);
        }

        let variables = variables.and_then(|variables| JsObject::of(&to_js(variables)));
        let form = variables.as_ref().map_or(Form::GlobalEval, |variables| {
            Form::LocalEval(variables.own_keys().into_iter().map(Into::into).collect())
        });
        let result = loader::execute(ctx, None, &to_string(ctx, &text)?, &form, |file| {
            if let (Some(objects), Some(variables)) = (file.extension::<FileObjects>(), variables) {
                objects.outer_variables.get_or_init(|| variables);
            }
        });
        result.map(to_js)
    }

    /// Returns the variables that `js::evaluate` was given for the calling text, or `()` in any other file.
    ///
    /// `js::outer_variables() -> Object | ()`
    ///
    /// arangosh equivalent: the variables around a call of `eval`.
    ///
    /// ```rhai
    /// let variables = js::outer_variables() ?? js::globals();
    /// variables.retries = 3;
    /// ```
    fn outer_variables(ctx: &Call) -> Result {
        let file = link::calling_file(ctx);
        let variables = file.and_then(|file| file.extension::<FileObjects>()?.outer_variables.get().cloned());
        Ok(variables.map(Into::into).unwrap_or_default())
    }
}
