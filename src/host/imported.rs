//! The modules that a binding imports in order to call their functions.
//!
//! An import runs once, and leaves a `CallState`. A call needs nothing but that state: no text is compiled, and no file
//! is read.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use agencysh_os::lock;
use agencysh_runtime::script::CallState;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{Dynamic, FnPtr, Scope, ScriptFuncDef};
use serde_json::{Value, json};

use super::call::in_language;
use super::run::without_objects;
use super::{Host, HostError, ScriptOutcome, eval_with};
use crate::host::kinds;

pub(super) struct ImportedModule {
    /// Its name in errors.
    source: String,
    /// The state of a script that has just imported it.
    state: CallState,
    functions: HashMap<String, FnPtr>,
}

/// Imports a module as a script would, for [`call_in_module`]. Returns an object with its comment as `doc`, and its
/// `functions`: each with its `name`, and the `parameters` and the `doc` of its `overloads`.
///
/// # Errors
/// The module is not found, fails, or is not a script.
pub fn import_module(host: &Host, path: &str) -> Result<Value, HostError> {
    // The state after the import, and the name of the module's file.
    let captured: Arc<OnceLock<(CallState, Option<String>)>> = Arc::default();
    let slot = Arc::clone(&captured);
    #[expect(deprecated, reason = "Rhai marks its unstable functions like this")]
    let capture = FnPtr::from_fn("capture", move |call, _| {
        let mut imports = call.global_runtime_state().scan_imports_raw();
        let module = imports.find(|(alias, _)| *alias == "imported");
        let name = module.and_then(|(_, module)| module.id());
        slot.get_or_init(|| (CallState::of(&call), name.map(str::to_owned)));
        Ok(Dynamic::UNIT)
    });

    let mut scope = Scope::new();
    scope.push("path", path.to_owned());
    scope.push("capture", capture.map_err(|error| host.explain_error(&error, path))?);
    eval_with(host, "import path as imported; capture.call()", scope, None)?;

    let linker = &host.interpreter.resolver.linker;
    let found = captured
        .get()
        .and_then(|(state, name)| Some((state, linker.module(name.as_ref()?)?)));
    let Some((state, file)) = found else {
        let message = format!("'{path}' has built-in functions: call them through `eval`");
        return Err(HostError::new(kinds::IMPORT_NOT_NEEDED, message));
    };

    let mut functions = HashMap::new();
    let mut described = Vec::new();
    for export in file.declared_exports() {
        if let Some(pointer) = export.value.flatten().try_cast::<FnPtr>() {
            let overloads: Value = file.public_overloads(&export.name).into_iter().map(describe).collect();
            described.push(json!({"name": export.name.as_str(), "overloads": overloads}));
            functions.insert(export.name.to_string(), pointer);
        }
    }

    let text = host.interpreter.sources.text(file.name()).unwrap_or_default();
    let comments = text.lines().filter(|line| line.starts_with("//!"));
    let description = json!({"doc": comment_text(comments), "functions": described});
    let module = ImportedModule {
        source: file.name().to_owned(),
        state: state.clone(),
        functions,
    };
    lock(&host.imported).insert(path.to_owned(), Arc::new(module));
    Ok(description)
}

fn describe(function: &ScriptFuncDef) -> Value {
    let parameters: Vec<&str> = function.params.iter().map(|name| name.as_str()).collect();
    let comments = function.comments.iter().flat_map(|comment| comment.lines());
    json!({"parameters": parameters, "doc": comment_text(comments)})
}

/// Joins the lines of a doc comment, without their markers.
fn comment_text<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let without_markers = |line: &'a str| {
        let line = line.trim().trim_end_matches("*/");
        let mut rests = ["///", "//!", "/**", "*"]
            .into_iter()
            .filter_map(|marker| line.strip_prefix(marker));
        let rest = rests.next().unwrap_or(line);
        rest.strip_prefix(' ').unwrap_or(rest)
    };
    lines
        .map(without_markers)
        .collect::<Vec<_>>()
        .join("\n")
        .trim()
        .to_owned()
}

/// Calls a function of the module that [`import_module`] has last imported as `path`.
///
/// # Errors
/// There is no such function, or it fails.
pub fn call_in_module(
    host: &Host,
    path: &str,
    name: &str,
    arguments: Vec<Dynamic>,
) -> Result<ScriptOutcome, HostError> {
    let _running = host.lock_run()?;
    let module = lock(&host.imported).get(path).cloned();
    let found = module.and_then(|module| Some((module.functions.get(name)?.clone(), module)));
    let Some((function, module)) = found else {
        let message = format!("the module '{path}' has no function '{name}'");
        return Err(HostError::new(kinds::SCRIPT_UNKNOWN_FUNCTION, message));
    };

    host.start_run(None, host.timeout);
    let is_translated = host.interpreter.sources.is_translated(&module.source);
    let called = Arc::clone(&module);
    let result = host.run_on_script_stack(move |Interpreter { engine, context, .. }| {
        let arguments = in_language(context, is_translated, arguments);
        called.state.call(engine, &function, arguments).map(without_objects)
    })?;
    host.to_outcome(&module.source, result)
}
