//! Resolves the arguments of `require` and `internal.load` to files.

use std::path::{Component, Path as FilePath, PathBuf};

use agencysh_runtime::script::stdlib;

use crate::interface::Module;
use crate::operator::BinaryOp;
use crate::paths::Path;
use crate::scopes::{Parent, Scopes};
use crate::syntax::{Declarator, Expr, ExprKind, Part, Pattern};
use crate::{Files, Search, script_path, without_js};

/// Maximum number of variables through which a path is followed.
const MAX_VARIABLES: usize = 16;

/// How a call of `require` or `internal.load` is translated, unless it names a module of arangosh.
#[derive(Debug, Clone)]
pub(crate) enum Required {
    /// An `import`.
    Module(Module),
    /// `js::require` with this path.
    Object(String),
    /// `js::require` with the argument unchanged. It points into a directory whose files have all been translated.
    Computed,
    /// `js::require` with the argument unchanged. Nothing is known about its value.
    Unknown,
    Missing(String),
}

/// A call of `require` or `internal.load`.
pub(crate) struct Request<'a> {
    pub(crate) call: &'a Expr,
    pub(crate) is_load: bool,
    pub(crate) target: Target,
}

/// The module or file that a request names.
pub(crate) enum Target {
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
    /// A module of arangosh, named by the path of its file.
    Library(Module),
    /// One of these files; the name is computed.
    AnyOf(Vec<PathBuf>),
    Unknown,
    Missing(String),
}

pub(crate) struct Finder<'a> {
    pub(crate) search: &'a Search,
    pub(crate) files: &'a dyn Files,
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

impl Finder<'_> {
    /// All requests of a file, except those for modules of arangosh.
    pub(crate) fn requests<'a>(&self, file: &FilePath, scopes: &Scopes<'a>) -> Vec<Request<'a>> {
        let folder = file.parent().unwrap_or(file);
        scopes
            .all_calls()
            .filter_map(|call| self.request(call, folder, scopes))
            .collect()
    }

    fn request<'a>(&self, call: &'a Expr, folder: &FilePath, scopes: &Scopes<'a>) -> Option<Request<'a>> {
        let ExprKind::Call { callee, args, .. } = &call.kind else {
            return None;
        };
        let is_load = match scopes.path(callee)? {
            Path::Require if scopes.path(call).is_none() => false,
            Path::Load => true,
            _ => return None,
        };

        let name = match args.as_slice() {
            [name] => prefix(scopes, name, folder, MAX_VARIABLES),
            _ => Prefix::unknown(),
        };
        let target = if !name.is_open {
            self.named_target(&name.text, folder, is_load)
        } else if is_load {
            Target::Unknown
        } else {
            self.computed_target(&name.text, folder)
        };
        Some(Request { call, is_load, target })
    }

    /// Resolves a name of which only a prefix is known. It may mean any source file in the first matching directory
    /// that has source files.
    fn computed_target(&self, beginning: &str, folder: &FilePath) -> Target {
        let Some((known, _)) = beginning.rsplit_once('/') else {
            return Target::Unknown;
        };

        for base in self.bases(beginning, folder, false) {
            let mut files = self.files.list(&normalized(&base.join(known)));
            files.retain(|file| file.extension().is_some_and(|extension| extension == "js"));
            files.sort();
            if !files.is_empty() {
                return Target::AnyOf(files);
            }
        }
        Target::Unknown
    }

    fn named_target(&self, name: &str, folder: &FilePath, is_load: bool) -> Target {
        for base in self.bases(name, folder, is_load) {
            let path = normalized(&base.join(name));
            let is_by_name = !is_load && !is_file_path(name) && self.module_folders().any(|folder| folder == base);
            let module_folder = is_by_name.then_some(&base);

            if let Some(file) = self.source_at(&path) {
                if let Some(module) = self.library_at(&file).filter(|_| !is_load) {
                    return Target::Library(module);
                }
                return Target::File {
                    import_path: import_path(&file, folder, module_folder),
                    file,
                };
            }

            let script = script_path(&path);
            if self.files.is_file(&script) {
                return Target::Script {
                    import_path: import_path(&path, folder, module_folder),
                    file: script,
                };
            }
        }
        Target::Missing(name.to_owned())
    }

    /// Resolves a path to a JavaScript file, trying the path itself, then with `.js`, then its `index.js`.
    fn source_at(&self, path: &FilePath) -> Option<PathBuf> {
        let with_js = PathBuf::from(format!("{}.js", path.display()));
        [path.to_owned(), with_js, path.join("index.js")]
            .into_iter()
            .find(|file| self.files.is_file(file) && file.extension().is_none_or(|extension| extension != "json"))
    }

    /// The standard library module that replaces a file on the module path.
    fn library_at(&self, file: &FilePath) -> Option<Module> {
        let file = without_js(file);
        self.module_folders().find_map(
            |folder| match Path::library(file.strip_prefix(folder).ok()?.to_str()?)? {
                Path::Module(module) => Some(module),
                _ => None,
            },
        )
    }

    fn module_folders(&self) -> impl Iterator<Item = PathBuf> {
        self.search
            .module_path
            .iter()
            .map(|folder| normalized(&self.search.working_dir.join(folder)))
    }

    /// The directories to which a name may be relative.
    fn bases(&self, name: &str, folder: &FilePath, is_load: bool) -> Vec<PathBuf> {
        let working_dir = &self.search.working_dir;
        if !is_load && !is_file_path(name) {
            return self.module_folders().chain([working_dir.clone()]).collect();
        }

        // arangosh runs a test as a script, whose paths are relative to the root of the source tree
        let mut bases: Vec<PathBuf> = folder.ancestors().map(FilePath::to_owned).collect();
        bases.insert(usize::from(!is_load).min(bases.len()), working_dir.clone());
        bases
    }
}

impl<'a> Request<'a> {
    /// The call itself, or the uses of the variable that it initializes.
    fn uses(&self, scopes: &Scopes<'a>) -> Vec<&'a Expr> {
        let Parent::Declarator(Declarator {
            pattern: Pattern::Name(name),
            ..
        }) = scopes.parent(self.call)
        else {
            return vec![self.call];
        };

        let references = scopes
            .binding_at(name.span.start)
            .map(|id| &scopes.bindings[id].references);
        references
            .into_iter()
            .flatten()
            .filter_map(|reference| reference.expr)
            .collect()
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
            Parent::Expr(Expr {
                kind: ExprKind::Call { callee, .. },
                ..
            }) => scopes.builtin(callee).is_some(),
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

fn is_file_path(name: &str) -> bool {
    name == "." || name == ".." || ["./", "../", "/"].iter().any(|start| name.starts_with(start))
}

/// The path of a file in an `import`: its name below `module_folder`, or relative to the importing `folder`.
fn import_path(file: &FilePath, folder: &FilePath, module_folder: Option<&PathBuf>) -> String {
    let file = without_js(file);
    let name = module_folder
        .and_then(|base| file.strip_prefix(base).ok())
        .map(|name| name.to_string_lossy());
    // if the standard library has a module of this name, the import would load that module instead of this file
    if let Some(name) = name.filter(|name| stdlib::module_source(name).is_none()) {
        return name.into_owned();
    }

    let common = file
        .components()
        .zip(folder.components())
        .take_while(|(ours, theirs)| ours == theirs)
        .count();
    let up = "../".repeat(folder.components().count() - common);
    let down: PathBuf = file.components().skip(common).collect();
    let up = if up.is_empty() { "./" } else { &up };
    format!("{up}{}", down.display())
}

/// Removes `.` and `..` from an absolute path, without access to the file system.
pub(crate) fn normalized(path: &FilePath) -> PathBuf {
    let mut parts = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir => drop(parts.pop()),
            other => parts.push(other),
        }
    }
    parts
}

/// Evaluates a path as far as it consists of literals, constants, `__dirname` and functions that join paths.
fn prefix(scopes: &Scopes<'_>, expr: &Expr, folder: &FilePath, variables: usize) -> Prefix {
    let evaluate = |expr: &Expr| prefix(scopes, expr, folder, variables);

    match &expr.kind {
        ExprKind::Str(text) => Prefix::known(text),
        ExprKind::Binary(BinaryOp::Add, left, right) => joined([evaluate(left), evaluate(right)], ""),
        ExprKind::Template(parts) => {
            let parts = parts.iter().map(|part| match part {
                Part::Str(text) => Prefix::known(text),
                Part::Value(value) => evaluate(value),
            });
            joined(parts, "")
        }
        ExprKind::Name(_) if scopes.global_name(expr) == Some("__dirname") => Prefix::known(&folder.to_string_lossy()),
        ExprKind::Name(_) => match scopes.binding_of(expr).and_then(|id| scopes.value_of(id)) {
            Some(value) if variables > 0 => prefix(scopes, value, folder, variables - 1),
            _ => Prefix::unknown(),
        },
        ExprKind::Call { callee, args, .. } => {
            let function = scopes.path(callee);
            match (function.as_ref().and_then(Path::library_member), args.as_slice()) {
                (Some(("fs" | "path", "join") | ("path", "resolve") | ("fs", "makeAbsolute")), _) => {
                    joined(args.iter().map(evaluate), "/")
                }
                (Some(("internal", "pathForTesting")), [path]) => {
                    joined([Prefix::known("tests/js"), evaluate(path)], "/")
                }
                (Some(("internal", "pathForTesting")), [path, part]) => {
                    joined([Prefix::known("tests"), evaluate(part), evaluate(path)], "/")
                }
                _ => Prefix::unknown(),
            }
        }
        _ => Prefix::unknown(),
    }
}

/// Joins parts up to the first one that is not known completely.
fn joined(parts: impl IntoIterator<Item = Prefix>, separator: &str) -> Prefix {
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
