//! CommonJS at run time: turns the modules that `require` loads into JavaScript values.
//!
//! At this point every script is a Rhai file, because JavaScript has been translated. It can export in two ways:
//!
//! * A file that uses `module` or `exports` gets a *module object*, and `require` returns its property `exports`.
//! * Any other file has *declared exports*: its public functions and exported variables. `require` returns an *exports
//!   object* with a property for each. In a cycle of `require` calls the file is still running, so the object is
//!   updated whenever the file exports another variable.
//!
//! Both objects are stored with their file, so that all callers share them. The modules that replace those of arangosh
//! have further rules, which are in `arangosh_module` and `counterparts`.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_macros::natives;
use agencysh_runtime::library::source_name;
use agencysh_runtime::link::{self, Export, File};
use agencysh_runtime::lock;
use rhai::{Dynamic, ImmutableString};

use crate::builtins::json::parse_text;
use crate::builtins::replacement::ObjectOwner;
use crate::functions::function::get_property;
use crate::functions::function_object::FunctionObjects;
use crate::loader::arangosh_module::{self, ArangoshModule};
use crate::loader::{self, RequiredModule, counterparts, globals, native_module, replacements};
use crate::objects::handles::{Side, Wrappers};
use crate::objects::object::{JsObject, ObjectKind, Properties};
use crate::values::coercion::to_string;
use crate::values::convert::to_js;
use crate::{Call, Result, builtins, error, run_of};

/// The objects of one file, each created on first use.
#[derive(Default)]
pub(crate) struct FileObjects {
    pub(crate) function_objects: FunctionObjects,
    /// The exports object.
    exports: OnceLock<JsObject>,
    /// The module object. Once it exists, `require` no longer uses the declared exports.
    module: OnceLock<JsObject>,
    pub(crate) side: OnceLock<Side>,
    /// The run's wrappers, for the handles that the file exports.
    wrappers: OnceLock<Arc<Wrappers>>,
    /// For the text of an `eval`, the variables of its caller.
    pub(crate) outer_variables: OnceLock<JsObject>,
}

impl FileObjects {
    /// Those that exist so far.
    pub(crate) fn all(&self) -> Vec<Dynamic> {
        let own = [&self.exports, &self.module, &self.outer_variables].map(|object| object.get().cloned());
        let objects = own.into_iter().flatten().chain(self.function_objects.all());
        objects.map(Into::into).collect()
    }
}

/// Caches the results of `require`.
#[derive(Default)]
struct LoadedValues {
    /// The modules below `arangosh/`, by their paths, and the native ones of the embedding program.
    library: Mutex<HashMap<String, JsObject>>,
    json: Mutex<HashMap<JsonSource, Dynamic>>,
}

/// Identifies a JSON module. It includes the text, so that a file that has changed is parsed again.
#[derive(PartialEq, Eq, Hash)]
struct JsonSource {
    path: String,
    text: String,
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
        RequiredModule::Native(module) => {
            let exports = native_module::object_of(ctx, path, &module)?;
            lock(&loaded.library).insert(path.to_owned(), exports.clone());
            return Ok(exports.into());
        }
        RequiredModule::Json { path, text } => return json_module(ctx, &loaded, path, text),
    };
    let objects = objects_of(ctx, Some(&file))?;

    // A file may replace `module.exports` at any time, so that is read anew for each call.
    if let Some(module) = objects.module.get() {
        let exports = get_property(ctx, module, "exports")?;
        if file.is_loaded() {
            counterparts::add_fallback_members(ctx, path, &exports)?;
        }
        return Ok(exports);
    }

    if file.translation().is_none() && !arangosh_module::follows_conventions(&file) {
        let wrappers = run_of(ctx)?.extension::<Wrappers>();
        objects.wrappers.get_or_init(|| wrappers);
    }
    let exports = exports_object(&file, objects);
    // Only the module's own path is cached, because any other name may mean something else to another caller.
    if file.is_loaded() && ArangoshModule::of(&exports).is_some_and(|module| module.path == path) {
        lock(&loaded.library).insert(path.to_owned(), exports.clone());
    }
    Ok(exports.into())
}

/// Returns the exports object of a file. The first call creates it, and has it follow the exports that are yet to come.
fn exports_object(file: &File, objects: &FileObjects) -> JsObject {
    if let Some(exports) = objects.exports.get() {
        return exports.clone();
    }

    let exports = objects
        .exports
        .get_or_init(|| arangosh_module::new_object(file).unwrap_or_else(|| JsObject::new(ObjectKind::Plain)));
    exports.with(|content| content.owner = Some(ObjectOwner::Module(file.name().into())));
    update_exports_object(file);
    file.observe_exports(update_exports_object);
    exports.clone()
}

/// Rebuilds the properties of a file's exports object from what the file has declared so far.
///
/// Other modules in a cycle may have modified the object already. The properties that they have added stay, after the
/// declared ones, and so does their replacement for a function. A variable gets the value that the file has exported.
fn update_exports_object(file: &File) {
    let Some(objects) = file.extension::<FileObjects>() else {
        return;
    };
    if objects.module.get().is_some() {
        return;
    }
    let Some(object) = objects.exports.get() else {
        return;
    };

    let mut previous = object.content().properties;
    let mut properties = Properties::default();
    for mut export in file.declared_exports() {
        let is_function = export.is_function;
        if let Some(wrappers) = objects.wrappers.get() {
            export.value = wrappers.convert(export.value);
        }
        let Some((name, declared)) = property_of(file, export) else {
            continue;
        };
        let value = match previous.remove(&name) {
            Some(current) if is_function => current,
            _ => declared,
        };
        properties.insert(name, value);
    }
    for (name, added) in previous.into_entries() {
        properties.insert(name, added);
    }

    // With a swap, the old properties are dropped after the lock is released.
    object.with(|content| std::mem::swap(&mut content.properties, &mut properties));
}

/// Returns the name and value of the property for an export; `None` if scripts are not to see it.
fn property_of(file: &File, export: Export) -> Option<(ImmutableString, Dynamic)> {
    if export.is_function && arangosh_module::follows_conventions(file) {
        return arangosh_module::function_property(export);
    }
    Some(plain_property(export))
}

/// Returns the name and value of the property for an export that has no special meaning.
pub(super) fn plain_property(export: Export) -> (ImmutableString, Dynamic) {
    (member_name(&export.name).into(), to_js(export.value))
}

/// Returns the JavaScript name of an export, without the `_` that is added to Rhai's reserved words.
pub fn member_name(name: &str) -> &str {
    name.strip_suffix('_').filter(|word| is_reserved(word)).unwrap_or(name)
}

/// Returns whether a word looks like an identifier but is reserved in Rhai.
pub fn is_reserved(word: &str) -> bool {
    rhai::is_valid_identifier(word) && !rhai::is_valid_function_name(word)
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
    /// Global names such as `db` count as members of "arangosh/globals".
    ///
    /// ```rhai
    /// js::set_member(js::require("arangosh/internal"), "time", || 0);
    /// assert(js::is_replaced("arangosh/internal", "time"));
    /// ```
    fn is_replaced(ctx: &Call, path: Dynamic, name: Dynamic) -> Result<bool> {
        let path = to_string(ctx, &path)?;
        let name = to_string(ctx, &name)?;
        let run = run_of(ctx)?;
        let is_global = path == globals::MODULE && globals::is_replaced(&run, &name);
        Ok(is_global || replacements::is_replaced(&run, &source_name(&path), &name))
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
