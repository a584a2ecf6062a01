//! Libraries: the one way in which a crate offers functions to scripts.
//!
//! A crate has a static [`Library`] with its built-in functions, its Rhai modules and its prelude names. A program
//! lists its libraries once, in a [`Catalogue`], and passes that to the engine, the linter and the help. The models are
//! the libraries of Lune and the extensions of Deno.
//!
//! ```text
//! pub static LIBRARY: Library = Library {
//!     functions: &[crypto::natives::FUNCTIONS],  // from #[natives("crypto")]
//!     summaries: &[("crypto", "Hashes, signatures and encodings.")],
//!     modules: rhai_modules!("modules"),
//!     ..Library::EMPTY
//! };
//! ```
//!
//! The Rhai modules of all libraries together are what scripts know as the *standard library*. They share one space of
//! names and the [`SOURCE_PREFIX`], and may import each other's internal modules.

mod catalogue;

use std::path::Path;

use rhai::plugin::ModuleManifest;
use rhai::{Engine, Module};

use crate::dispatch::build_module;
use crate::language::Language;
use crate::options::{self, Declarations, Signature};

pub use agencysh_macros::rhai_modules;
pub use catalogue::{Catalogue, MissingLibrary};

/// Prefix of the modules of libraries in error locations.
pub const SOURCE_PREFIX: &str = "<stdlib>/";

/// The built-in namespaces that scripts may also import like a module. The import is optional.
const IMPORTABLE_NAMESPACES: [&str; 2] = ["assert", "wait"];

/// The functions and modules of one crate, for scripts. All of it is static data, so that a host starts quickly.
pub struct Library {
    /// Its built-in functions. The entries of one namespace follow each other.
    pub functions: &'static [NativeFunctions],
    /// Each of their namespaces, with its purpose in one sentence. A Rhai module has that in its own comment.
    pub summaries: &'static [(&'static str, &'static str)],
    /// The namespaces whose methods have a *short form*: `agency::get(path)` means `agency::current().get(path)`.
    ///
    /// Each has the name of a type of handles, and a function `current` that returns one. The model is Python's
    /// `requests.get` beside `Session.get`.
    pub short_forms: &'static [&'static str],
    /// Its modules in Rhai, sorted by name, as [`rhai_modules!`] returns them.
    pub modules: &'static [RhaiModule],
    /// Modules, and directories of modules, that only serve other modules or the program. They are imported with the
    /// [`SOURCE_PREFIX`], and the reference and completion leave them out.
    pub internal: &'static [&'static str],
    /// The modules that need no import: the name under which scripts use each, and its path.
    pub prelude: &'static [(&'static str, &'static str)],
    /// Builds the Rhai module of one of its namespaces, from the entries of that namespace in `functions`.
    pub build_namespace: fn(&'static str, &'static [NativeFunctions]) -> Module,
    /// Registers with an engine what has no namespace, such as types, operators and global functions.
    pub register_globals: fn(&mut Engine),
    /// The language that it adds to Rhai, if any.
    pub language: Option<&'static dyn Language>,
}

/// The built-in functions of one file, which `#[natives("…")]` generates as the constant `FUNCTIONS`.
pub struct NativeFunctions {
    /// The namespace in which scripts find them.
    pub namespace: &'static str,
    /// The functions and constants.
    pub manifest: &'static ModuleManifest,
    /// The options of those functions that have any.
    pub options: &'static [Signature],
}

/// An embedded module. Its lists are made at compile time, because parsing would take longer than the rest of a start.
pub struct RhaiModule {
    /// Its path without extension, such as `agency/jobs`.
    pub name: &'static str,
    /// Its source text.
    pub text: &'static str,
    /// The name and the number of parameters of each public function, sorted.
    pub functions: &'static [(&'static str, usize)],
    /// The options that its doc comments list. Only the reference, `check` and completion use them.
    pub options: &'static [Signature],
}

impl Library {
    /// A library that offers nothing, and so supplies the fields that another one does not need.
    pub const EMPTY: Self = Self {
        functions: &[],
        summaries: &[],
        short_forms: &[],
        modules: &[],
        internal: &[],
        prelude: &[],
        build_namespace: build_module,
        register_globals: |_| (),
        language: None,
    };

    /// Returns the module with this path.
    pub fn module(&self, name: &str) -> Option<&'static RhaiModule> {
        let index = self.modules.binary_search_by_key(&name, |module| module.name).ok()?;
        Some(&self.modules[index])
    }

    /// Returns the options of one of its built-in functions, given by its full name.
    pub fn options(&self, function: &str) -> Declarations {
        options::declared(function, &[self])
    }

    /// Returns whether a module is among its [`Self::internal`] ones.
    pub fn is_internal(&self, module: &str) -> bool {
        let module = Path::new(module);
        self.internal.iter().any(|internal| module.starts_with(internal))
    }
}

/// Returns the name of the module that an import may mean: `db` for `stdlib/db`, `<stdlib>/db` and `db.rhai`.
pub fn module_name(path: &str) -> &str {
    let name = path.strip_prefix(SOURCE_PREFIX).or(path.strip_prefix("stdlib/"));
    let name = name.unwrap_or(path);
    name.strip_suffix(".rhai").unwrap_or(name)
}

/// Returns the name of a module in error locations, such as `<stdlib>/db.rhai`.
pub fn source_name(module: &str) -> String {
    format!("{SOURCE_PREFIX}{module}.rhai")
}

/// Returns the built-in namespace that an import of `path` gives, if any.
pub fn imported_namespace(path: &str) -> Option<&'static str> {
    let name = module_name(path);
    IMPORTABLE_NAMESPACES.into_iter().find(|namespace| *namespace == name)
}
