//! JavaScript's values, for translated scripts. Without the feature `javascript`, this module is `js_disabled.rs`.

use std::collections::HashMap;
use std::sync::LazyLock;

use rhai::Engine;
use rhai::plugin::FnManifestEntry;

use crate::{NAMESPACES, NativeContext};

pub use agencysh_js::*;

pub(crate) fn register_in(engine: &mut Engine, context: &NativeContext) {
    register(engine, context, js_function);
}

/// Finds the function `js::name` for a call with `count` arguments.
fn js_function(name: &str, count: usize) -> Option<BoundFunction> {
    static FUNCTIONS: LazyLock<HashMap<&str, &FnManifestEntry>> = LazyLock::new(|| {
        let manifests = NAMESPACES.iter().filter(|(namespace, _)| *namespace == "js");
        let functions = manifests.flat_map(|(_, manifest)| manifest.functions());
        functions.map(|function| (function.name(), function)).collect()
    });
    bind(FUNCTIONS.get(name)?, count)
}
