//! Finds the file for a `require` or a `load`, both for a run and for the translator.
//!
//! "Our" modules are those that agencysh has in place of arangosh's, such as `fs`. A `require` tries, in this order:
//!
//! 1. our module of that name, unless it is only a *fallback*;
//! 2. a module of the embedding program;
//! 3. the result of an earlier `require` in this run;
//! 4. a file or a package in each of the directories that `Lookup::bases` returns;
//! 5. our fallback, which stands in for a module of ArangoDB that is not installed, or a module of the agency manager.
//!
//! A `load` only looks for files.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_runtime::script::paths::{Search, has_extension, is_file_path, normalized, suffixed};
use agencysh_runtime::script::{ScriptFileError, read_script, read_script_lossy};
use agencysh_runtime::{NativeError, lock, with_causes};
use agencysh_syntax::file_kind::FileKind;
use serde::{Deserialize, Serialize};

use super::cache::{FoundModules, RequireKey};
use super::kind::kind_of;

/// The modules below `@arangodb/` that we have. Our other files, such as `graph`, are not what their names mean there.
const ARANGODB_MODULES: [&str; 16] = [
    "analyzers",
    "aql/queries",
    "arango-collection",
    "arango-statement",
    "arango-transaction",
    "arangosh",
    "cluster-info",
    "crypto",
    "general-graph",
    "mocha-runner",
    "request",
    "satellite-graph",
    "smart-graph",
    "tasks",
    "test-helper",
    "users",
];

/// Path prefixes of our modules that are only fallbacks: ArangoDB's test support, and its graphs.
const FALLBACKS: [&str; 2] = ["arangosh/general_graph", "arangosh/test_helper"];

/// The modules of the agency manager, which JavaScript gets unless it has files of these names.
pub const MANAGER_MODULES: [&str; 7] = [
    "agency/agents",
    "agency/jobs",
    "agency/logs",
    "agency/nemesis",
    "agency/recovery",
    "agency/servers",
    "agency/state",
];

/// The directories of ArangoDB's tree that have the source of the shell's native modules, such as `internal`.
const BOOTSTRAP_FOLDERS: [&str; 2] = ["client/bootstrap/modules", "common/bootstrap/modules"];

/// Our modules that have only the core of ArangoDB's module. The first of their files that is installed has the rest.
///
/// Each row has the path of our module below `arangosh/`, and the name by which ArangoDB's file is required.
const PARTIAL_MODULES: [(&str, &str); 9] = [
    ("analyzers", "@arangodb/analyzers"),
    ("aql/queries", "@arangodb/aql/queries"),
    // The file of `@arangodb` adds only its own `db` to `common`, and needs `Proxy` for that.
    ("arangodb", "@arangodb/common"),
    ("arangodb", "@arangodb"),
    ("arangosh", "@arangodb/arangosh"),
    ("crypto", "@arangodb/crypto"),
    ("smart_graph", "@arangodb/smart-graph"),
    ("tasks", "@arangodb/tasks"),
    ("users", "@arangodb/users"),
];

/// The modules that arangosh defines while it starts. They are not on the module path of any installation.
const BOOTSTRAP_MODULES: [&str; 3] = ["assert", "events", "vm"];

/// The Node.js modules that every arangosh has.
const NODE_MODULES: &[&str] = &[
    "assert",
    "crypto",
    "events",
    "module",
    "os",
    "punycode",
    "querystring",
    "stream",
    "string_decoder",
    "timers",
    "tty",
    "url",
    "util",
    "vm",
];

/// Returns the remedy if we lack a module of the shell, or one of its members.
pub fn installation_advice(module: &str, has_startup_directory: bool) -> &'static str {
    if BOOTSTRAP_MODULES.contains(&module) {
        "it is built into arangosh; do without it, or put a module of that name on the module path"
    } else if has_startup_directory {
        "the startup directory lacks it too; check the name, and that this is the directory js of an installation"
    } else {
        "if it comes with ArangoDB, name the directory js of an installation with --javascript.startup-directory, \
         before the script"
    }
}

/// Returns the names of ArangoDB's modules that may supply what our module with this path lacks.
pub fn installed_names(path: &str) -> impl Iterator<Item = &'static str> {
    let own = path.strip_prefix("arangosh/");
    PARTIAL_MODULES
        .into_iter()
        .filter(move |(known, _)| own == Some(*known))
        .map(|(_, name)| name)
}

/// Access to source files.
pub trait SourceFiles: Sync {
    /// Returns the text of a file.
    ///
    /// # Errors
    /// The file cannot be read, or reading it is not permitted.
    fn read(&self, file: &Path) -> io::Result<String>;

    /// Returns whether a path is a regular file.
    fn is_file(&self, path: &Path) -> bool;

    /// Returns whether a path is a directory.
    fn is_dir(&self, path: &Path) -> bool;

    /// Returns the regular files directly in a directory.
    fn list(&self, folder: &Path) -> Vec<PathBuf>;
}

/// The file system. Only the files and directories that pass the check are read.
pub struct CheckedFiles<F>(pub F);

impl<F: Fn(&Path) -> Result<(), NativeError> + Sync> SourceFiles for CheckedFiles<F> {
    fn read(&self, file: &Path) -> io::Result<String> {
        self.0(file).map_err(|error| io::Error::other(error.message().to_owned()))?;

        // Of a manifest, only `main` is needed, so an author's name in Latin-1 does no harm.
        let is_data = has_extension(file, "json") && !file.ends_with("package.json");
        #[expect(clippy::disallowed_methods, reason = "the file has been checked")]
        let text = if is_data {
            read_script(file)
        } else {
            read_script_lossy(file)
        };
        text.map_err(|error| match error {
            ScriptFileError::Missing { .. } => io::ErrorKind::NotFound.into(),
            other => io::Error::other(with_causes(&other)),
        })
    }

    fn is_file(&self, path: &Path) -> bool {
        path.is_file()
    }

    fn is_dir(&self, path: &Path) -> bool {
        path.is_dir()
    }

    fn list(&self, folder: &Path) -> Vec<PathBuf> {
        #[expect(clippy::disallowed_methods, reason = "the check comes first")]
        let entries = self.0(folder).ok().and_then(|()| folder.read_dir().ok());
        let paths = entries.into_iter().flatten().flatten().map(|entry| entry.path());
        paths.filter(|path| path.is_file()).collect()
    }
}

/// A module that agencysh provides.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShellModule {
    /// A module of the standard library, with its path, such as `arangosh/fs`.
    Library(String),
    /// A name for `js::builtin`, such as `lodash`.
    Builtin(String),
}

impl ShellModule {
    /// Returns the module that `require(name)` gives, whatever files exist.
    pub fn named(name: &str) -> Option<Self> {
        let module = Self::with_fallbacks(name)?;
        if Self::fallback(name).is_some() {
            return None;
        }
        Some(module)
    }

    /// Returns the path of our version of a module of ArangoDB's test support, such as `@arangodb/test-helper`.
    pub fn fallback(name: &str) -> Option<String> {
        // Some tests give the whole path of the file.
        let name = name.find("/@arangodb/").map_or(name, |slash| &name[slash + 1..]);
        match Self::with_fallbacks(name)? {
            Self::Library(path) if FALLBACKS.iter().any(|start| path.starts_with(start)) => Some(path),
            _ => None,
        }
    }

    /// Maps a name of arangosh to our module, even if that is only a fallback. For example, `@arangodb/test-helper`
    /// becomes `arangosh/test_helper`.
    fn with_fallbacks(name: &str) -> Option<Self> {
        let name = current_name(name);
        let module = match name.as_str() {
            "console" | "lodash" | "underscore" => return Some(Self::Builtin(name)),
            "@arangodb" | "@arangodb/index" => "arangodb",
            // `module` is a reserved word of Rhai, so it could not be the name of an import.
            "module" => "loader",
            "buffer" | "chai" | "fs" | "internal" | "jsunity" | "mocha" | "path" | "process" | "semver" => &name,
            _ => {
                let rest = name.strip_prefix("@arangodb/")?.trim_end_matches(".js");
                ARANGODB_MODULES.into_iter().find(|known| *known == rest)?
            }
        };

        let path = format!("arangosh/{}", module.replace('-', "_"));
        crate::LIBRARY.module(&path)?;
        Some(Self::Library(path))
    }
}

/// The result of a lookup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResolvedModule {
    /// One of our modules.
    Shell(ShellModule),
    /// The embedding program's module of the name that was looked up.
    Host,
    /// A file in JavaScript, JSON or Rhai.
    File(PathBuf),
}

/// The ways in which a file asks for code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Inclusion {
    /// arangosh's `require`, which also finds packages and JSON.
    Require,
    /// `internal.load`.
    Load,
}

/// The kind of file that asks for code.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Importer {
    /// Whether it is in Rhai. It then gets the ported version of a file, if there is one.
    pub is_rhai: bool,
    /// Whether the script of the run is in Rhai. JavaScript then gets the ported version of a module, too.
    pub is_in_rhai_run: bool,
    /// Whether it runs as a module, and not as a script.
    pub is_module: bool,
}

/// Looks up names for one file.
pub struct Lookup<'a> {
    /// The directories of the run.
    pub search: &'a Search,
    /// The files that exist.
    pub files: &'a dyn SourceFiles,
    /// The modules that need no further search.
    pub found: &'a FoundModules,
    /// The absolute directory of the file that asks.
    pub folder: &'a Path,
    /// If that file is a script that is run through a symbolic link, the directory of the link's target.
    pub target_folder: Option<&'a Path>,
    /// The kind of that file.
    pub importer: Importer,
}

impl Lookup<'_> {
    /// Resolves a name to a module or file. The caller has to look for modules of Rhai's standard library itself.
    pub fn find(&self, inclusion: Inclusion, name: &str) -> Option<ResolvedModule> {
        if inclusion == Inclusion::Load {
            let mut candidates = self.candidates(inclusion, name).into_iter();
            return candidates
                .find(|file| self.files.is_file(file))
                .map(ResolvedModule::File);
        }
        if let Some(module) = ShellModule::named(name) {
            return Some(ResolvedModule::Shell(module));
        }
        if self.search.host_modules.iter().any(|known| known == name) {
            return Some(ResolvedModule::Host);
        }
        if let Some(found) = lock(&self.found.required).get(&self.key(name)) {
            return Some(found.clone());
        }

        self.search_directories(name)
    }

    /// Searches each base directory for a required module, and resorts to a built-in fallback if none has it.
    fn search_directories(&self, name: &str) -> Option<ResolvedModule> {
        let name = current_name(name);
        for base in self.bases(Inclusion::Require, &name) {
            let path = normalized(&base.join(&name));
            if let Some(module) = self.shell_module_at(&path) {
                return Some(ResolvedModule::Shell(module));
            }

            // Most of the directories do not exist. Checking that first saves a check for each file extension.
            if path.parent().is_some_and(|folder| !self.files.is_dir(folder)) {
                continue;
            }

            let names_folder = matches!(name.rsplit('/').next(), Some("" | "." | ".."));
            let file = if names_folder { None } else { self.file_at(&path) };
            if let Some(file) = file.or_else(|| self.package_at(&path)) {
                return Some(ResolvedModule::File(file));
            }
        }

        if MANAGER_MODULES.contains(&name.as_str()) {
            return Some(ResolvedModule::Shell(ShellModule::Library(name)));
        }
        ShellModule::with_fallbacks(&name).map(ResolvedModule::Shell)
    }

    /// Keeps the result of a `require` for the rest of the run. [`Self::find`] does not do so itself, because the
    /// translator asks ahead of time, and the script may write or remove files before it gets to that `require`.
    pub(super) fn remember(&self, name: &str, found: &ResolvedModule) {
        lock(&self.found.required).insert(self.key(name), found.clone());
    }

    fn key(&self, name: &str) -> RequireKey {
        RequireKey {
            folder: self.folder.to_owned(),
            importer: self.importer,
            name: name.to_owned(),
        }
    }

    /// Finds a module's file on the module path, even if agencysh has a built-in replacement for it.
    pub fn installed(&self, name: &str) -> Option<PathBuf> {
        if let Some(file) = lock(&self.found.installed).get(name) {
            return Some(file.clone());
        }

        let mut paths = self.search.module_path.iter().map(|folder| folder.join(name));
        let file = paths.find_map(|path| self.file_at(&path).or_else(|| self.package_at(&path)))?;
        lock(&self.found.installed).insert(name.to_owned(), file.clone());
        Some(file)
    }

    /// Returns whether ArangoDB's modules are on the module path.
    pub fn has_installation(&self) -> bool {
        self.installed("@arangodb").is_some()
    }

    /// Returns the files that a name may stand for, in their order, without those inside packages.
    pub fn candidates(&self, inclusion: Inclusion, name: &str) -> Vec<PathBuf> {
        let bases = self.bases(inclusion, name);
        let paths = bases.iter().map(|base| normalized(&base.join(name)));
        paths.flat_map(|path| self.spellings(inclusion, &path)).collect()
    }

    /// Returns the directories to which a name may be relative, in their order.
    pub fn bases(&self, inclusion: Inclusion, name: &str) -> Vec<PathBuf> {
        let folders = [self.folder].into_iter().chain(self.target_folder);
        folders
            .flat_map(|folder| self.bases_from(folder, inclusion, name))
            .collect()
    }

    /// As [`Self::bases`], for a file in one directory.
    fn bases_from(&self, folder: &Path, inclusion: Inclusion, name: &str) -> Vec<PathBuf> {
        let Importer { is_rhai, is_module, .. } = self.importer;
        let own = folder.to_owned();
        let working_dir = self.search.working_dir.clone();
        let module_path = self.search.module_path.iter().cloned();

        match inclusion {
            // `port` writes such paths relative to the file, while arangosh has them relative to its working directory.
            Inclusion::Load if is_rhai => vec![own, working_dir],
            Inclusion::Load => vec![working_dir, own],
            // The same holds for a script, such as a test, whose `./NAME` may also be a package in that directory.
            Inclusion::Require if name.starts_with("./") && !is_module => {
                let packages = working_dir.join("node_modules");
                vec![own, working_dir, packages]
            }
            Inclusion::Require if is_file_path(name) && !is_module => vec![own, working_dir],
            // The paths in a module are relative to it alone.
            Inclusion::Require if is_file_path(name) => vec![own],
            Inclusion::Require => {
                let mut bases = Vec::new();
                if is_rhai {
                    bases.push(own);
                }
                bases.extend(folder.ancestors().map(|folder| folder.join("node_modules")));
                bases.extend(module_path);
                bases.push(working_dir);
                bases
            }
        }
    }

    /// Returns a path with each extension that it may have. The language of the importer comes first, so that a tree
    /// can be ported file by file.
    fn spellings(&self, inclusion: Inclusion, path: &Path) -> Vec<PathBuf> {
        if has_extension(path, "rhai") {
            return vec![path.to_owned()];
        }

        let mut files = vec![path.to_owned(), suffixed(path, ".js"), suffixed(path, ".json")];
        let prefers_rhai = match inclusion {
            Inclusion::Require => self.importer.is_rhai || self.importer.is_in_rhai_run,
            Inclusion::Load => self.importer.is_rhai && !has_extension(path, "js"),
        };
        let position = if prefers_rhai { 0 } else { files.len() };
        files.insert(position, script_path(path));
        files
    }

    /// Returns our module for a path that names the source of one of arangosh's.
    fn shell_module_at(&self, path: &Path) -> Option<ShellModule> {
        let path = without_js(path);
        let is_bootstrap = path
            .parent()
            .is_some_and(|parent| BOOTSTRAP_FOLDERS.iter().any(|folder| parent.ends_with(folder)));
        if is_bootstrap {
            return ShellModule::named(path.file_name()?.to_str()?);
        }

        let folders = self.search.module_path.iter();
        let names = folders.filter_map(|folder| path.strip_prefix(folder).ok()?.to_str());
        names.filter(|name| name.starts_with('@')).find_map(ShellModule::named)
    }

    /// Tries a path as `require` does.
    fn file_at(&self, path: &Path) -> Option<PathBuf> {
        let mut files = self.spellings(Inclusion::Require, path).into_iter();
        let file = files.find(|file| self.files.is_file(file))?;
        Some(self.port_in_place_of(&file).unwrap_or(file))
    }

    /// Returns the port to which a file forwards. Most files have none beside them, and need not be read.
    fn port_in_place_of(&self, file: &Path) -> Option<PathBuf> {
        if has_extension(file, "rhai") || !self.files.is_file(&script_path(file)) {
            return None;
        }
        match kind_of(file, &self.files.read(file).ok()?) {
            Ok(FileKind::Forwarder(port)) => Some(port),
            _ => None,
        }
    }

    /// Returns the entry point of a directory: the `main` of its `package.json`, or else its `index`.
    fn package_at(&self, folder: &Path) -> Option<PathBuf> {
        let main = self.package_main(folder);
        let main = main.and_then(|main| self.file_at(&main).or_else(|| self.file_at(&main.join("index"))));
        main.or_else(|| self.file_at(&folder.join("index")))
    }

    /// Returns the path that `main` names in a directory's `package.json`. An unreadable manifest counts as invalid.
    fn package_main(&self, folder: &Path) -> Option<PathBuf> {
        let manifest = folder.join("package.json");
        if !self.files.is_file(&manifest) {
            return None;
        }
        let text = self.files.read(&manifest).unwrap_or_default();
        match serde_json::from_str::<serde_json::Value>(&text) {
            Ok(package) => Some(normalized(&folder.join(package["main"].as_str()?))),
            // Loading the manifest in place of the package reports why it cannot be read or parsed.
            Err(_) => Some(manifest),
        }
    }
}

/// Returns whether every arangosh has this module of Node.js. A `catch` must not hide that we lack it.
pub fn comes_with_arangosh(name: &str) -> bool {
    NODE_MODULES.contains(&name)
}

/// Replaces the former prefix of arangosh's modules.
fn current_name(name: &str) -> String {
    name.strip_prefix("org/arangodb")
        .map_or_else(|| name.to_owned(), |rest| format!("@arangodb{rest}"))
}

/// Returns the path of the script for a source: `x.rhai` for `x.js`, and `x.inc.rhai` for `x.inc`.
pub fn script_path(source: &Path) -> PathBuf {
    suffixed(&without_js(source), ".rhai")
}

/// Removes a final `.js`.
pub fn without_js(source: &Path) -> PathBuf {
    if has_extension(source, "js") {
        source.with_extension("")
    } else {
        source.to_owned()
    }
}
