//! The position of a call that ends in `Engine::on_missing_function`, as most methods of `js` objects do.
//!
//! Rhai passes no position to that callback, and adds no position to its errors (docs/explanation/dependencies.md).
//! However, the callback also runs after a registered function has failed. So a file gets a function for each method
//! that it calls. That function records the call's position, and then fails as if it were missing.

use std::any::TypeId;
use std::cell::Cell;
use std::collections::HashSet;
use std::sync::OnceLock;

use rhai::{
    AST, ASTNode, Dynamic, Engine, EvalAltResult, Expr, FnNamespace, FuncRegistration, Module, NativeCallContext,
    Position, Stmt,
};

use crate::script::stdlib::SOURCE_PREFIX;
use crate::{DataHandle, EngineResult, dispatch};

thread_local! {
    static POSITION: Cell<Position> = const { Cell::new(Position::NONE) };
}

/// A method's name and parameter count, including the receiver.
type Method = (String, usize);

/// Returns the position of the call, if known. `Engine::on_missing_function` must call this before anything else.
pub fn take_method_position() -> Position {
    POSITION.replace(Position::NONE)
}

/// Adds the position-recording functions to the files of one engine.
#[derive(Default)]
pub(super) struct MethodPositions {
    /// The engine's functions that take an object. A function of the same name in a file would shadow them.
    registered: OnceLock<HashSet<Method>>,
}

impl MethodPositions {
    /// Returns a function for each method that `ast` calls, for the library of its file.
    ///
    /// `inherits_objects` is true for an input of a session, which may use `js` objects created by earlier inputs.
    pub(super) fn functions(&self, engine: &Engine, ast: &AST, inherits_objects: bool) -> Module {
        let mut library = Module::new();
        // Error reports never point into the standard library, so it needs no positions.
        if ast.source().is_some_and(|name| name.starts_with(SOURCE_PREFIX)) {
            return library;
        }

        for method in called_methods(ast, inherits_objects) {
            let registered = self.registered.get_or_init(|| registered_methods(engine));
            if !registered.contains(&method) {
                let (name, parameters) = method;
                let mut types = vec![TypeId::of::<Dynamic>(); parameters];
                types[0] = TypeId::of::<DataHandle>();
                dispatch::add_function(&mut library, FuncRegistration::new(name), &types, note_position);
            }
        }
        library
    }
}

/// Returns the methods that a script calls, or none if it uses neither `js` nor an arangosh module.
fn called_methods(ast: &AST, mut has_objects: bool) -> HashSet<Method> {
    let mut methods = HashSet::new();
    ast.walk(&mut |nodes| {
        match nodes.last() {
            Some(ASTNode::Expr(Expr::MethodCall(call, _))) => {
                methods.insert((call.name.to_string(), call.args.len() + 1));
            }
            Some(ASTNode::Expr(Expr::FnCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _))) => {
                has_objects |= call.namespace.path.first().is_some_and(|root| root.name == "js");
            }
            Some(ASTNode::Stmt(Stmt::Import(import, _))) => {
                has_objects |= matches!(&import.0, Expr::StringConstant(path, _) if path.starts_with("arangosh/"));
            }
            _ => {}
        }
        true
    });

    if has_objects { methods } else { HashSet::new() }
}

fn registered_methods(engine: &Engine) -> HashSet<Method> {
    let receivers = [TypeId::of::<DataHandle>(), TypeId::of::<Dynamic>()];
    let methods = engine.collect_fn_metadata(
        None,
        |function| {
            let metadata = function.metadata;
            let is_global = function.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
            let takes_object = receivers.contains(metadata.param_types.first()?);
            (is_global && takes_object).then(|| (metadata.name.to_string(), metadata.num_params))
        },
        true,
    );
    methods.into_iter().collect()
}

/// Records the position of the call, then fails with Rhai's error for a missing function.
fn note_position(call: Option<NativeCallContext>, arguments: &mut [&mut Dynamic]) -> EngineResult<Dynamic> {
    let call = call.ok_or("a method was called without a context")?;
    POSITION.set(call.call_position());

    let types: Vec<&str> = arguments
        .iter()
        .map(|argument| call.engine().map_type_name(argument.type_name()))
        .collect();
    let signature = format!("{} ({})", call.fn_name(), types.join(", "));
    Err(EvalAltResult::ErrorFunctionNotFound(signature, call.call_position()).into())
}
