//! Resolves the arguments of `require` and `internal.load` to files.
//!
//! Such a call is a *request*. Its argument is evaluated as far as constants allow. A complete name is looked up as it
//! would be at run time. For `require("./checks/" + name)`, every JavaScript file in that directory is a candidate.
//!
//! The methods of `RequireCall` tell how the file uses the result, which decides whether the call can become an
//! `import`.

use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;

use agencysh_js::loader::lookup::{Inclusion, Lookup, ResolvedModule, ShellModule, comes_with_arangosh, without_js};
use agencysh_runtime::script::paths::{has_extension, is_file_path, normalized, relative_path};
use serde::{Deserialize, Serialize};

use crate::interface::{Interface, Module};
use crate::operator::BinaryOp;
use crate::paths::{LOAD, Path};
use crate::scopes::{Parent, Scopes};
use crate::syntax::{Expr, ExprKind, Part, Pattern};

/// Maximum number of variables through which a path is followed.
const MAX_VARIABLES: usize = 16;

/// How a call of `require` or `internal.load` is translated, if its argument does not simply stay as it is.
#[derive(Debug, Clone)]
pub(crate) enum Required {
    /// An `import`.
    Module(Module),
    /// `js::require` or `js::load` with this path, and the module's interface if that is known.
    Object(String, Option<Arc<Interface>>),
    Missing(String),
}

/// The module or file that a request names.
pub(crate) enum RequireTarget {
    /// A JavaScript file. `import_path` is the path under which its translation is imported.
    File {
        file: PathBuf,
        import_path: String,
    },
    /// A module that exists in Rhai only.
    Script {
        file: PathBuf,
        import_path: String,
    },
    /// A module of arangosh that is named by the path of its file, or our fallback for ArangoDB's test support.
    Library(Module),
    /// A module that is found at run time. The name may mean any of these files.
    AtRunTime(Vec<PathBuf>),
    Missing(String),
}

/// A call of `require` or `internal.load`.
pub(crate) struct RequireCall<'a> {
    pub(crate) call: &'a Expr,
    pub(crate) is_load: bool,
    pub(crate) target: RequireTarget,
    /// The lookup that has found the target, if the name is completely known.
    pub(crate) lookup: Option<ModuleLookup>,
}

/// A name that has been looked up, with the result.
#[derive(Serialize, Deserialize)]
pub(crate) struct ModuleLookup {
    pub(crate) inclusion: Inclusion,
    pub(crate) name: String,
    pub(crate) found: Option<ResolvedModule>,
}

impl<'a> RequireCall<'a> {
    /// Returns whether the request runs code other than a module of the standard library.
    pub(crate) fn runs_file(&self) -> bool {
        !matches!(self.target, RequireTarget::Library(_))
    }

    /// The call itself, or the uses of the variable that it initializes.
    fn uses(&self, scopes: &Scopes<'a>) -> Vec<&'a Expr> {
        match scopes.initialized_by(self.call) {
            Some(id) => scopes.bindings[id].uses().collect(),
            None => vec![self.call],
        }
    }

    /// Returns our version of the test support that is required, if it has every member that the file uses.
    pub(crate) fn sufficient_fallback(&self, scopes: &Scopes<'a>) -> Option<Module> {
        let (_, args) = self.call.call()?;
        let ExprKind::Str(name) = &args.first()?.kind else {
            return None;
        };
        let module = Module::library(&ShellModule::fallback(name)?)?;

        for usage in self.uses(scopes) {
            let members = used_members(usage, scopes);
            if members.iter().any(|name| module.member(name).is_none()) {
                return None;
            }
        }
        Some(module)
    }

    /// Returns whether the result is used outside of functions, and so while the file is being loaded.
    pub(crate) fn is_used_at_once(&self, scopes: &Scopes<'a>) -> bool {
        // A function that is called immediately, such as a wrapper, counts as top-level code.
        let kept = scopes
            .functions
            .iter()
            .filter(|info| info.expr.is_none_or(|expr| scopes.call_of(expr).is_none()));
        let functions: Vec<_> = kept.filter_map(|info| info.function).collect();

        self.uses(scopes).iter().any(|usage| {
            !functions
                .iter()
                .any(|function| function.span.contains(usage.span.start))
        })
    }

    /// Returns whether the file lists the members of the result, and so sees their order.
    pub(crate) fn is_enumerated(&self, scopes: &Scopes<'a>) -> bool {
        self.uses(scopes).iter().any(|usage| match scopes.parent(usage) {
            Parent::Stmt(stmt) => stmt.is_loop(),
            // Any built-in function counts, since many enumerate their argument as `Object.keys` does.
            Parent::Expr(user) if let Some((callee, _)) = user.call() => scopes.builtin(callee).is_some(),
            Parent::Expr(user) => user.is_spread(),
            Parent::Declarator(declarator) => {
                matches!(declarator.pattern, Pattern::Object { rest: Some(_), .. })
            }
            _ => false,
        })
    }

    /// Returns whether the call runs once, as a top-level statement or as the value in a top-level declaration.
    pub(crate) fn is_top_level(&self, scopes: &Scopes<'a>) -> bool {
        let mut expr = self.call;
        while let Some(member) = scopes.member_of(expr) {
            expr = member;
        }
        match scopes.parent(expr) {
            Parent::Declarator(declarator) => scopes.is_top_level_code(declarator.span),
            Parent::Stmt(stmt) => std::ptr::eq(expr, self.call) && scopes.is_top_level_code(stmt.span),
            _ => false,
        }
    }
}

/// The beginning of a computed string, as far as constants determine it.
#[derive(Default)]
struct Prefix {
    text: String,
    /// Whether an unknown part follows.
    is_open: bool,
}

impl Prefix {
    fn known(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            is_open: false,
        }
    }

    fn unknown() -> Self {
        Self {
            text: String::new(),
            is_open: true,
        }
    }
}

/// All requests of a file, except those for modules of arangosh.
pub(crate) fn requests<'a>(lookup: &Lookup<'_>, scopes: &Scopes<'a>) -> Vec<RequireCall<'a>> {
    scopes
        .all_calls()
        .filter_map(|call| request(call, lookup, scopes))
        .collect()
}

/// Resolves one call. Returns `None` if it is no request, or if it already resolves to a module of arangosh.
fn request<'a>(call: &'a Expr, lookup: &Lookup<'_>, scopes: &Scopes<'a>) -> Option<RequireCall<'a>> {
    let (callee, args) = call.call()?;
    let is_load = match scopes.path(callee)? {
        Path::Require if scopes.path(call).is_none() => false,
        Path::Builtin(name) if name == LOAD => true,
        _ => return None,
    };

    let name = match args {
        [name] => known_prefix(scopes, name, lookup.folder, MAX_VARIABLES),
        _ => Prefix::unknown(),
    };
    let inclusion = if is_load { Inclusion::Load } else { Inclusion::Require };
    let named = (!name.is_open).then(|| ModuleLookup {
        inclusion,
        name: name.text.clone(),
        found: lookup.find(inclusion, &name.text),
    });
    let target = if let Some(named) = &named {
        named_target(&name.text, named.found.clone(), lookup, is_load)
    } else if is_load {
        RequireTarget::AtRunTime(Vec::new())
    } else {
        RequireTarget::AtRunTime(candidates(&name.text, lookup))
    };

    // A script may try a module that is optional.
    let is_in_try = scopes.tried.iter().any(|block| block.contains(call.span.start));
    let target = match target {
        RequireTarget::Missing(name) if is_in_try && !comes_with_arangosh(&name) => {
            RequireTarget::AtRunTime(Vec::new())
        }
        target => target,
    };
    Some(RequireCall {
        call,
        is_load,
        target,
        lookup: named,
    })
}

/// The files that a name may mean if only its beginning is known: those of the first matching directory that has any.
fn candidates(beginning: &str, lookup: &Lookup<'_>) -> Vec<PathBuf> {
    let Some((known, _)) = beginning.rsplit_once('/') else {
        return Vec::new();
    };

    for base in lookup.bases(Inclusion::Require, beginning) {
        let mut files = lookup.files.list(&normalized(&base.join(known)));
        files.retain(|file| has_extension(file, "js"));
        files.sort();
        if !files.is_empty() {
            return files;
        }
    }
    Vec::new()
}

/// Returns the target of a name that is completely known, given what its lookup has `found`.
fn named_target(name: &str, found: Option<ResolvedModule>, lookup: &Lookup<'_>, is_load: bool) -> RequireTarget {
    let file = match found {
        Some(ResolvedModule::Shell(ShellModule::Library(path))) if let Some(module) = Module::library(&path) => {
            return RequireTarget::Library(module);
        }
        Some(ResolvedModule::File(file)) if !has_extension(&file, "json") => file,
        Some(_) => return RequireTarget::AtRunTime(Vec::new()),
        None => return RequireTarget::Missing(name.to_owned()),
    };

    // A module that was found on the module path is imported by its name below the innermost matching directory.
    let is_by_name = !is_load && !is_file_path(name);
    let module_folder = if is_by_name {
        let folders = lookup.search.module_path.iter();
        let enclosing = folders.filter(|folder| file.starts_with(folder));
        enclosing.max_by_key(|folder| folder.as_os_str().len())
    } else {
        None
    };
    if has_extension(&file, "rhai") {
        let import_path = import_path(&file.with_extension(""), lookup, module_folder);
        RequireTarget::Script { file, import_path }
    } else {
        let import_path = import_path(&file, lookup, module_folder);
        RequireTarget::File { file, import_path }
    }
}

/// The `name` in `object.name`, or the keys of the variables in `const { … } = object` that are used.
fn used_members<'s>(object: &Expr, scopes: &'s Scopes<'_>) -> Vec<&'s str> {
    let Parent::Declarator(declarator) = scopes.parent(object) else {
        let member = scopes.member_of(object).and_then(Expr::member);
        return member.map(|(_, name)| name).into_iter().collect();
    };

    let variables = declarator
        .pattern
        .names()
        .into_iter()
        .filter_map(|name| scopes.binding_at(name.span.start));
    let used = variables.filter(|id| !scopes.bindings[*id].references.is_empty());
    used.filter_map(|id| Some(scopes.part_keys.get(&id)?.first()?.as_str()))
        .collect()
}

/// The path of a file in an `import`: its name below `module_folder`, or relative to the importing file.
fn import_path(file: &FilePath, lookup: &Lookup<'_>, module_folder: Option<&PathBuf>) -> String {
    let file = without_js(file);
    let name = module_folder
        .and_then(|base| file.strip_prefix(base).ok())
        .map(|name| name.to_string_lossy());
    // If the standard library has a module of this name, the import would load that module instead of this file.
    if let Some(name) = name
        && lookup.search.catalogue.module_source(&name).is_none()
    {
        return name.into_owned();
    }

    relative_import_path(&file, lookup.folder)
}

/// The path of a module in an `import` of a file in `folder`.
pub(crate) fn relative_import_path(module: &FilePath, folder: &FilePath) -> String {
    let relative = relative_path(module, folder);
    let prefix = if relative.starts_with("..") { "" } else { "./" };
    format!("{prefix}{}", relative.display())
}

/// Evaluates a path as far as it consists of literals, constants, `__dirname` and functions that join paths.
///
/// `folder` is the value of `__dirname`, and `variables` is how many more variables may be followed.
fn known_prefix(scopes: &Scopes<'_>, expr: &Expr, folder: &FilePath, variables: usize) -> Prefix {
    let evaluate = |expr: &Expr| known_prefix(scopes, expr, folder, variables);

    match &expr.kind {
        ExprKind::Str(text) => Prefix::known(text),
        ExprKind::Binary(BinaryOp::Add, left, right) => join_prefixes([evaluate(left), evaluate(right)], ""),
        ExprKind::Template(parts) => {
            let parts = parts.iter().map(|part| match part {
                Part::Str(text) => Prefix::known(text),
                Part::Value(value) => evaluate(value),
            });
            join_prefixes(parts, "")
        }
        ExprKind::Name(_) if scopes.global_name(expr) == Some("__dirname") => Prefix::known(&folder.to_string_lossy()),
        ExprKind::Name(_) => match scopes.binding_of(expr).and_then(|id| scopes.value_of(id)) {
            Some(value) if variables > 0 => known_prefix(scopes, value, folder, variables - 1),
            _ => Prefix::unknown(),
        },
        ExprKind::Call { callee, args, .. } => {
            let function = scopes.path(callee);
            match (function.as_ref().and_then(Path::library_member), args.as_slice()) {
                (Some(("fs" | "path", "join") | ("path", "resolve") | ("fs", "makeAbsolute")), _) => {
                    join_prefixes(args.iter().map(evaluate), "/")
                }
                (Some(("internal", "pathForTesting")), [path]) => {
                    join_prefixes([Prefix::known("tests/js"), evaluate(path)], "/")
                }
                (Some(("internal", "pathForTesting")), [path, part]) => {
                    join_prefixes([Prefix::known("tests"), evaluate(part), evaluate(path)], "/")
                }
                _ => Prefix::unknown(),
            }
        }
        _ => Prefix::unknown(),
    }
}

/// Joins parts up to the first one that is not known completely.
fn join_prefixes(parts: impl IntoIterator<Item = Prefix>, separator: &str) -> Prefix {
    let mut whole = Prefix::default();
    for (at, part) in parts.into_iter().enumerate() {
        if at > 0 {
            whole.text.push_str(separator);
        }
        whole.text.push_str(&part.text);
        if part.is_open {
            return Prefix { is_open: true, ..whole };
        }
    }
    whole
}
