//! CommonJS at run time: modules as objects, `module`, and the conventions of `stdlib/arangosh`.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_macros::natives;
use agencysh_runtime::link::{self, Export, File, LinkedFunction};
use agencysh_runtime::lock;
use agencysh_runtime::source::stdlib::SOURCE_PREFIX;
use rhai::{Dynamic, ImmutableString};

use crate::builtins::json::parse_text;
use crate::builtins::replacement::ObjectOwner;
use crate::functions::function::{Function, call, get_property};
use crate::functions::function_object::FunctionObjects;
use crate::loader::globals;
use crate::loader::lookup::{ShellModule, installation_advice, installed_names};
use crate::loader::{self, RequiredModule, replacements};
use crate::objects::object::{Accessor, JsObject, ObjectKind, Properties};
use crate::objects::properties::has_own;
use crate::values::coercion::to_string;
use crate::values::convert::{is_function, to_js};
use crate::{Call, MethodResult, Result, builtins, error, run_of};

/// The methods that JavaScript gives to all objects and functions.
const INHERITED_METHODS: [&str; 8] = [
    "apply",
    "bind",
    "call",
    "hasOwnProperty",
    "isPrototypeOf",
    "toLocaleString",
    "toString",
    "valueOf",
];

/// The name of the global object in messages.
const GLOBAL: &str = "global";

/// The objects of one file, each created on first use.
#[derive(Default)]
pub(crate) struct FileObjects {
    pub(crate) function_objects: FunctionObjects,
    /// Its functions and exported variables.
    exports: OnceLock<JsObject>,
    /// The result of `js::current_module()`.
    module: OnceLock<JsObject>,
    /// For the text of an `eval`, the variables of its caller.
    pub(crate) outer_variables: OnceLock<JsObject>,
}

/// Caches the results of `require`.
#[derive(Default)]
struct LoadedValues {
    /// The modules below `stdlib/arangosh`, by their paths.
    library: Mutex<HashMap<String, JsObject>>,
    json: Mutex<HashMap<JsonSource, Dynamic>>,
}

/// Identifies a JSON module. It includes the text, so that a file that has changed is parsed again.
#[derive(PartialEq, Eq, Hash)]
struct JsonSource {
    path: String,
    text: String,
}

/// Marks the object of a module below `stdlib/arangosh`.
pub(crate) struct ArangoshModule {
    /// The last part of its path.
    pub(crate) name: ImmutableString,
    /// Its path as in `import`, such as `arangosh/chai/assert`.
    pub(crate) path: ImmutableString,
    /// The module's `member` function, which supplies the properties that the module does not declare.
    pub(crate) member: Option<Dynamic>,
    /// Its function `assigned`, which converts the values that are assigned to properties.
    assigned: Option<Dynamic>,
}

impl ArangoshModule {
    /// The mark of the global object, whose undeclared properties are arangosh's global names.
    pub(crate) fn global() -> Self {
        Self {
            name: GLOBAL.into(),
            path: globals::MODULE.into(),
            member: None,
            assigned: None,
        }
    }

    /// Returns the module of `object`, which is either the module's own object or one of its handles.
    ///
    /// A handle, such as a collection, is an object that inherits its methods from the module's object.
    pub(crate) fn of(object: &JsObject) -> Option<Arc<Self>> {
        Self::of_own(object).or_else(|| object.prototype_chain().find_map(|ancestor| Self::of_own(&ancestor)))
    }

    fn of_own(object: &JsObject) -> Option<Arc<Self>> {
        object.with(|content| content.module.clone())
    }

    /// Calls a method that `object` does not declare. Returns `None` to fall back to JavaScript's built-in methods.
    pub(crate) fn call_undeclared(
        &self,
        ctx: &Call,
        object: &JsObject,
        name: &str,
        arguments: &[Dynamic],
    ) -> MethodResult {
        if INHERITED_METHODS.contains(&name) {
            return Ok(None);
        }

        let member = undeclared_property(ctx, object, name)?;
        if is_function(&member) {
            return call(ctx, &member, Some(&object.clone().into()), arguments.to_vec()).map(Some);
        }
        let is_other_value = !member.is_unit() || object.property(name).is_some();
        if is_other_value || !crate::builtins::gaps::may_have_member(&self.path, name) {
            return Err(error::type_error(
                ctx,
                &format!("{}.{name} is not a function", self.name),
            ));
        }

        self.abort_at_missing_method(ctx, name)
    }

    fn abort_at_missing_method(&self, ctx: &Call, name: &str) -> MethodResult {
        // The real arangosh may have this method, so a `catch` must not mistake its absence for a script error.
        let advice = match installed_names(&self.path).next() {
            Some(module) => installation_advice(module, run_of(ctx)?.has_startup_directory).to_owned(),
            None => format!("`agencysh doc {}` lists its methods", self.path),
        };
        let message = format!(
            "{0}.{name} has no translation: the module {0} lacks it; {advice}",
            self.name
        );
        Err(error::unsupported(ctx, &message))
    }
}

/// Reads a property through the `member` function of an arangosh module. Returns `()` for all other objects.
pub(crate) fn undeclared_property(ctx: &Call, object: &JsObject, name: &str) -> Result {
    let Some(module) = ArangoshModule::of(object) else {
        return Ok(Dynamic::UNIT);
    };
    let own = match &module.member {
        Some(member) => call(ctx, member, Some(&object.clone().into()), vec![name.into()])?,
        None if module.name == GLOBAL => globals::predefined_value(ctx, name)?,
        None => Dynamic::UNIT,
    };
    if own.is_unit() {
        installed_member(ctx, &module, name)
    } else {
        Ok(own)
    }
}

/// Reads a member that our module lacks from ArangoDB's file of the same name, which is loaded only now.
fn installed_member(ctx: &Call, module: &ArangoshModule, name: &str) -> Result {
    // Printing and conversions probe for these names on any object, which is no reason to load a file.
    if name == "_PRINT" || name == "toJSON" || INHERITED_METHODS.contains(&name) {
        return Ok(Dynamic::UNIT);
    }

    let file = installed_names(&module.path).find(|file| loader::is_installed(ctx, file));
    let Some(file) = file else {
        return Ok(Dynamic::UNIT);
    };

    let exports = JsObject::of(&require(ctx, &format!("{}{file}", loader::INSTALLED_PREFIX))?);
    // If that file only exports our module again, reading the member from it would lead back here.
    match exports.filter(|exports| ArangoshModule::of(exports).is_none()) {
        Some(exports) => get_property(ctx, &exports, name),
        None => Ok(Dynamic::UNIT),
    }
}

/// The value that is stored when `value` is assigned to a property of `object`.
pub(crate) fn assigned_value(ctx: &Call, object: &JsObject, value: Dynamic) -> Result {
    match ArangoshModule::of(object).and_then(|module| module.assigned.clone()) {
        Some(assigned) => call(ctx, &assigned, None, vec![value]),
        None => Ok(value),
    }
}

/// `name in object`
pub(crate) fn has_property(ctx: &Call, object: &JsObject, name: &str) -> Result<bool> {
    Ok(object.property(name).is_some() || !undeclared_property(ctx, object, name)?.is_unit())
}

/// `object.hasOwnProperty(name)`
pub(crate) fn has_own_property(ctx: &Call, object: &JsObject, name: &str) -> Result<bool> {
    if has_own(object, name) {
        return Ok(true);
    }
    Ok(object.property(name).is_none() && !undeclared_property(ctx, object, name)?.is_unit())
}

/// For a function of an arangosh module whose last parameter is `rest`, returns the number of parameters before it.
pub(crate) fn parameters_before_rest(function: &LinkedFunction) -> Option<usize> {
    let (last, others) = function.parameters().split_last()?;
    if last != "rest" || arangosh_name(function.file()).is_none() {
        return None;
    }
    Some(others.len())
}

/// The last part of the path of a module below `stdlib/arangosh`; `None` for other files.
fn arangosh_name(file: &File) -> Option<&str> {
    let path = file.name().strip_prefix(SOURCE_PREFIX)?.strip_prefix("arangosh/")?;
    path.strip_suffix(".rhai")?.rsplit('/').next()
}

/// Returns the JavaScript name of an export, without the `_` that is added to Rhai's reserved words.
pub fn member_name(name: &str) -> &str {
    name.strip_suffix('_').filter(|word| is_reserved(word)).unwrap_or(name)
}

/// Returns whether a word looks like an identifier but is reserved in Rhai.
pub fn is_reserved(word: &str) -> bool {
    rhai::is_valid_identifier(word) && !rhai::is_valid_function_name(word)
}

fn exported_function(exports: &[Export], name: &str) -> Option<Dynamic> {
    let export = exports
        .iter()
        .find(|export| export.is_function && export.name == name)?;
    Some(export.value.clone())
}

/// Creates the object of a module, without its members.
fn new_exports(file: &File) -> JsObject {
    let Some(name) = arangosh_name(file) else {
        return JsObject::new(ObjectKind::Plain);
    };
    let exports = file.declared_exports();

    // A function with the name of the module makes the object callable.
    let kind = match exported_function(&exports, name) {
        Some(function) => ObjectKind::Function(Arc::new(Function::Bound {
            function,
            this: Dynamic::UNIT,
            arguments: Vec::new(),
        })),
        None => ObjectKind::Plain,
    };
    let object = JsObject::new(kind);

    let path = file.name().trim_start_matches(SOURCE_PREFIX).trim_end_matches(".rhai");
    let module = ArangoshModule {
        name: name.into(),
        path: path.into(),
        member: exported_function(&exports, "member"),
        assigned: exported_function(&exports, "assigned"),
    };
    object.with(|content| content.module = Some(Arc::new(module)));
    object
}

/// The property for an export; `None` for the functions `member` and `assigned` of an arangosh module.
fn property_of(file: &File, export: Export) -> Option<(ImmutableString, Dynamic)> {
    if export.is_function && arangosh_name(file).is_some() {
        if export.name == "member" || export.name == "assigned" {
            return None;
        }
        if let Some(name) = export.name.strip_prefix("get_") {
            let accessor = Accessor {
                getter: Some(export.value),
                setter: None,
            };
            return Some((name.into(), Dynamic::from(accessor)));
        }
    }
    Some((member_name(&export.name).into(), to_js(export.value)))
}

/// Copies a file's exports so far into its module object, which other modules in a cycle may have modified.
///
/// The declared exports come first, followed by the properties that scripts have added. Nothing is copied for a file
/// that uses `module`, since its `module.exports` takes the place of the declarations.
fn fill_exports(file: &File) {
    let Some(objects) = file.extension::<FileObjects>() else {
        return;
    };
    let uses_module_exports = objects.module.get().is_some();
    if uses_module_exports {
        return;
    }
    let Some(object) = objects.exports.get() else {
        return;
    };
    let mut former = object.content().properties;

    let mut properties = Properties::default();
    for export in file.declared_exports() {
        let is_function = export.is_function;
        let Some((name, value)) = property_of(file, export) else {
            continue;
        };
        // A function that a script has replaced stays replaced.
        let value = match former.remove(&name) {
            Some(replacement) if is_function => replacement,
            _ => value,
        };
        properties.insert(name, value);
    }
    for (name, value) in former.into_entries() {
        properties.insert(name, value);
    }

    // With a swap, the old properties are dropped after the lock is released.
    object.with(|content| std::mem::swap(&mut content.properties, &mut properties));
}

fn objects_of<'a>(ctx: &Call, file: Option<&'a File>) -> Result<&'a FileObjects> {
    let objects = file.and_then(File::extension);
    objects.ok_or_else(|| error::type_error(ctx, "only the scripts of a host are modules"))
}

/// `require(path)` in the calling file.
pub(crate) fn require(ctx: &Call, path: &str) -> Result {
    // Translated JavaScript requires a built-in module for each call of one of its functions, so this must be fast.
    let loaded = run_of(ctx)?.extension::<LoadedValues>();
    if let Some(exports) = lock(&loaded.library).get(path) {
        return Ok(exports.clone().into());
    }

    let file = match loader::require(ctx, path)? {
        RequiredModule::Module(file) => file,
        RequiredModule::Builtin(name) => return builtins::value(ctx, &name),
        RequiredModule::Json { path, text } => return json_module(ctx, &loaded, path, text),
    };
    let objects = objects_of(ctx, Some(&file))?;
    // A CommonJS module may replace `module.exports` at any time, so that is read anew for each call.
    if let Some(module) = objects.module.get() {
        let exports = get_property(ctx, module, "exports")?;
        if file.is_loaded() {
            add_fallback_members(ctx, path, &exports)?;
        }
        return Ok(exports);
    }

    // Any other module gets an object with its declared exports. In a cycle it is still loading, so the object has to
    // follow the exports that are yet to come.
    let is_new = objects.exports.get().is_none();
    let exports = objects.exports.get_or_init(|| new_exports(&file)).clone();
    if is_new {
        exports.with(|content| content.owner = Some(ObjectOwner::Module(file.name().into())));
        fill_exports(&file);
        file.observe_exports(fill_exports);
    }
    if file.is_loaded() && ArangoshModule::of(&exports).is_some_and(|module| module.path == path) {
        lock(&loaded.library).insert(path.to_owned(), exports.clone());
    }
    Ok(exports.into())
}

/// Completes a module of ArangoDB's test support with the members that only our version has. Suites that were written
/// to run inside a server need them, because the server has another module of the same name.
fn add_fallback_members(ctx: &Call, name: &str, exports: &Dynamic) -> Result<()> {
    let (Some(path), Some(exports)) = (ShellModule::fallback(name), JsObject::of(exports)) else {
        return Ok(());
    };

    let ours = JsObject::of(&require(ctx, &path)?);
    for (name, value) in ours.iter().flat_map(|ours| ours.content().properties.into_entries()) {
        if exports.property(&name).is_none() {
            exports.insert_hidden(name, value);
        }
    }
    Ok(())
}

/// Returns the value of a JSON file. It is parsed once, so all files that require it share the same object.
fn json_module(ctx: &Call, loaded: &LoadedValues, path: String, text: String) -> Result {
    let key = JsonSource { path, text };
    if let Some(value) = lock(&loaded.json).get(&key) {
        return Ok(value.clone());
    }

    let JsonSource { path, text } = &key;
    let value = parse_text(ctx, text, &format!("JSON in '{path}'"))?;
    lock(&loaded.json).insert(key, value.clone());
    Ok(value)
}

/// The absolute path of the calling file; `None` for `<eval>`, REPL input and embedded modules.
fn script_path(ctx: &Call) -> Option<PathBuf> {
    let name = ctx.call_source()?;
    if name.starts_with('<') {
        return None;
    }
    std::fs::canonicalize(name).or_else(|_| std::path::absolute(name)).ok()
}

fn script_file(ctx: &Call) -> String {
    match script_path(ctx) {
        Some(path) => path.to_string_lossy().into_owned(),
        None => ctx.call_source().unwrap_or("<script>").to_owned(),
    }
}

/// The `module` of the calling file, which is created on first use.
fn module_object(ctx: &Call) -> Result<JsObject> {
    let file = link::calling_file(ctx);
    let objects = objects_of(ctx, file.as_deref())?;
    let module = objects.module.get_or_init(|| {
        // In a `require` cycle, another module may already hold the exports object.
        let exports = objects.exports.get().cloned();
        let exports = exports.unwrap_or_else(|| JsObject::new(ObjectKind::Plain));

        let module = JsObject::new(ObjectKind::Plain);
        let path = Dynamic::from(script_file(ctx));
        module.insert("id", path.clone());
        module.insert("exports", exports.into());
        module.insert("filename", path);
        module
    });
    Ok(module.clone())
}

#[natives("js")]
pub mod natives {
    /// Loads a module, and returns it as an object.
    ///
    /// `js::require(path: string) -> any`
    ///
    /// The module is found as by `import` in the calling file, or else as arangosh finds it. It runs once, whether it
    /// is imported or required. JavaScript is translated at this moment, and a JSON file gives its value. A directory
    /// stands for the `main` of its `package.json`, or for its `index`.
    ///
    /// Each call returns the same object, which has the module's public functions and exported variables. A name that
    /// is a reserved word followed by `_` appears without the `_`. If the module has called `js::current_module()`, the
    /// result is the `exports` property of its module object instead.
    ///
    /// Modules can require each other. While a module is still loading, its object already has the functions; each
    /// variable appears as soon as the module exports it.
    ///
    /// In the modules of `arangosh/`, `get_NAME()` is the property NAME, `member(name)` gives all other properties, a
    /// last parameter `rest` gets the remaining arguments as a list, and a function with the name of the module makes
    /// the object callable. The call of a method that such a module lacks ends the run, as `js::unsupported` does.
    /// `assigned(value)` converts each value that is assigned to a property.
    /// Errors: `import.not_found`; what the module throws.
    /// arangosh equivalent: `require(path)`.
    ///
    /// ```rhai
    /// let request = js::require("arangosh/request");
    /// assert::equal(js::typeof(request.get), "function");
    /// ```
    fn require(ctx: &Call, path: Dynamic) -> Result {
        if !path.is_string() {
            return Err(error::type_error(ctx, "the path of a module must be a string"));
        }

        super::require(ctx, &to_string(ctx, &path)?)
    }

    /// Returns whether a script has replaced a member of one of arangosh's modules, and has not restored it.
    ///
    /// `js::is_replaced(path: string, name: string) -> boolean`
    ///
    /// ```rhai
    /// js::set_member(js::require("arangosh/internal"), "time", || 0);
    /// assert(js::is_replaced("arangosh/internal", "time"));
    /// ```
    fn is_replaced(ctx: &Call, path: Dynamic, name: Dynamic) -> Result<bool> {
        let file = format!("{SOURCE_PREFIX}{path}.rhai");
        let name = to_string(ctx, &name)?;
        Ok(replacements::is_replaced(&*run_of(ctx)?, &file, &name))
    }

    /// Returns the `module` object of the calling file.
    ///
    /// `js::current_module() -> Object`
    ///
    /// It has `exports`, at first an empty object, and the path of the file as `filename` and `id`. From the first
    /// call on, `js::require` returns whatever `exports` is at that moment.
    /// Errors: a ReferenceError outside of a module, if the program runs under the name `arangosh`.
    /// arangosh equivalent: `module`, which is a reserved word of Rhai.
    ///
    /// ```rhai
    /// const module_ = js::current_module();
    /// module_.exports.port = 8529;
    /// assert::equal(js::current_module().exports.port, 8529);
    /// ```
    fn current_module(ctx: &Call) -> Result {
        if loader::lacks_module_variables(ctx) {
            let global = globals::object(ctx)?.own_property("module");
            return global.ok_or_else(|| error::thrown(ctx, "ReferenceError", "module is not defined"));
        }
        Ok(module_object(ctx)?.into())
    }

    /// Returns the variable `module` or `exports` of the calling file, or `()` if the file does not have it.
    ///
    /// `js::module_variable(name: string) -> any`
    ///
    /// Under the name `arangosh`, only modules have these variables. Otherwise all files do.
    /// arangosh equivalent: the operand in `typeof module` and `typeof exports`.
    ///
    /// ```rhai
    /// assert(js::module_variable("exports") == js::current_module().exports);
    /// ```
    fn module_variable(ctx: &Call, name: Dynamic) -> Result {
        let name = to_string(ctx, &name)?;
        if loader::lacks_module_variables(ctx) {
            return Ok(globals::object(ctx)?.own_property(&name).unwrap_or_default());
        }

        match name.as_str() {
            "module" => Ok(module_object(ctx)?.into()),
            "exports" => get_property(ctx, &module_object(ctx)?, "exports"),
            _ => Ok(Dynamic::UNIT),
        }
    }

    /// Returns the absolute path of the file in which the call is written.
    ///
    /// `js::script_file() -> string`
    ///
    /// Code that is not in a file has a name in angle brackets, such as `<eval>`.
    /// arangosh equivalent: `__filename`.
    ///
    /// ```rhai
    /// assert::equal(js::script_file(), js::current_module().filename);
    /// ```
    fn script_file(ctx: &Call) -> Result<String> {
        Ok(super::script_file(ctx))
    }

    /// Returns the absolute path of the directory of the file in which the call is written.
    ///
    /// `js::script_dir() -> string`
    ///
    /// For code that is not in a file, it is the working directory.
    /// arangosh equivalent: `__dirname`.
    ///
    /// ```rhai
    /// assert(js::script_dir().starts_with("/"));
    /// ```
    fn script_dir(ctx: &Call) -> Result<String> {
        let directory = match script_path(ctx).as_deref().and_then(Path::parent) {
            Some(directory) => directory.to_owned(),
            None => std::env::current_dir().map_err(|problem| error::thrown(ctx, "Error", &problem.to_string()))?,
        };
        Ok(directory.to_string_lossy().into_owned())
    }
}
