//! Open documents and the modules that they import.

use std::cell::RefCell;
use std::collections::HashMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_runtime::library;
use agencysh_runtime::script::paths::has_extension;
use agencysh_runtime::script::walk::{Found, LinkedFolders, Walk};
use agencysh_runtime::script::{decode_script, read_script_bytes};
use agencysh_syntax::index::{DeclarationKind, NameTarget, ScriptIndex};
use lsp_types::Location;
use url::Url;

use crate::ScriptChecker;
use crate::protocol::Positions;

/// Maximum number of scripts in which references are searched.
const MAX_SCRIPTS: usize = 2000;

/// A script that the editor shows, maybe with unsaved changes.
#[derive(Clone)]
pub(crate) struct Document {
    pub(crate) uri: String,
    pub(crate) path: PathBuf,
    pub(crate) version: i32,
    pub(crate) index: Arc<ScriptIndex>,
}

/// Byte ranges in one script.
pub(crate) struct ScriptRanges {
    pub(crate) uri: String,
    pub(crate) index: Arc<ScriptIndex>,
    pub(crate) ranges: Vec<Range<usize>>,
}

/// An imported module.
pub(crate) struct ImportedModule {
    /// Its file, or a name such as `<stdlib>/db.rhai`.
    pub(crate) name: String,
    pub(crate) index: Arc<ScriptIndex>,
}

impl ImportedModule {
    pub(crate) fn is_library(&self) -> bool {
        self.name.starts_with('<')
    }
}

/// The scripts that the server knows. The text of an open document takes precedence over its file.
pub(crate) struct Workspace {
    pub(crate) host: Arc<dyn ScriptChecker>,
    /// The directories that are searched for references.
    pub(crate) folders: Vec<PathBuf>,
    documents: HashMap<String, Document>,
    /// Indexes of imported modules by name.
    modules: RefCell<HashMap<String, Arc<ScriptIndex>>>,
}

impl Workspace {
    pub(crate) fn new(host: Arc<dyn ScriptChecker>) -> Self {
        Self {
            host,
            folders: Vec::new(),
            documents: HashMap::new(),
            modules: RefCell::default(),
        }
    }

    /// Opens a document or replaces its text.
    pub(crate) fn update(&mut self, uri: String, version: i32, text: String) -> &Document {
        let path = path_of(&uri);
        let document = Document {
            path,
            version,
            index: Arc::new(ScriptIndex::new(text)),
            uri,
        };
        let key = document.uri.clone();
        self.documents.entry(key).insert_entry(document).into_mut()
    }

    pub(crate) fn close(&mut self, uri: &str) {
        self.documents.remove(uri);
    }

    pub(crate) fn document(&self, uri: &str) -> Option<&Document> {
        self.documents.get(uri)
    }

    pub(crate) fn documents(&self) -> impl Iterator<Item = &Document> {
        self.documents.values()
    }

    /// The module that a script imports, with its unsaved changes.
    pub(crate) fn module(&self, importer: &Path, path: &str) -> Option<ImportedModule> {
        let (name, text) = self.host.module(importer, path)?;
        // A name such as `<stdlib>/db.rhai` is no file, so it cannot be open in the editor.
        if name.starts_with('<') {
            let index = self.module_index(&name, text);
            return Some(ImportedModule { name, index });
        }

        let file = canonical(Path::new(&name));
        let name = file.to_string_lossy().into_owned();
        let open = self.documents().find(|document| document.path == file);
        let index = match open {
            Some(document) => Arc::clone(&document.index),
            None => self.module_index(&name, text),
        };
        Some(ImportedModule { name, index })
    }

    /// The index of a module that is not open.
    ///
    /// It is cached for as long as the text stays the same.
    fn module_index(&self, name: &str, text: String) -> Arc<ScriptIndex> {
        let mut modules = self.modules.borrow_mut();
        if let Some(known) = modules.get(name).filter(|known| known.text == text) {
            return Arc::clone(known);
        }

        let index = Arc::new(ScriptIndex::new(text));
        modules.insert(name.to_owned(), Arc::clone(&index));
        index
    }

    /// The module behind an alias in a document.
    pub(crate) fn imported(&self, document: &Document, alias: &str) -> Option<ImportedModule> {
        let path = document
            .index
            .import_path(alias)
            .or_else(|| self.host.catalogue().prelude_module(alias))?;
        // A built-in namespace may be imported, but has no source.
        if library::imported_namespace(path).is_some() {
            return None;
        }
        self.module(&document.path, path)
    }

    /// Returns the URI of a module. Standard library modules are written to the user's cache, so editors can open them.
    pub(crate) fn module_uri(&self, module: &ImportedModule) -> Option<String> {
        let Some(name) = module.name.strip_prefix(library::SOURCE_PREFIX) else {
            return uri_of(Path::new(&module.name));
        };

        let cache = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
        let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache")))?;
        let file = cache.join("agencysh/stdlib").join(name);
        if std::fs::read_to_string(&file).ok().as_ref() != Some(&module.index.text) {
            std::fs::create_dir_all(file.parent()?).ok()?;
            std::fs::write(&file, &module.index.text).ok()?;
        }
        uri_of(&file)
    }

    /// Finds references to a module's function or constant in the scripts that import the module.
    pub(crate) fn references_to(&self, module: &str, item: &str) -> Vec<ScriptRanges> {
        let mut references = Vec::new();
        for document in self.scripts_with(&format!("::{item}")) {
            let aliases = self.aliases_of(&document, module);
            let uses = document.index.names.iter().filter(|name| match &name.target {
                NameTarget::ModuleItem { module, name } => name == item && aliases.contains(module),
                _ => false,
            });

            let ranges: Vec<Range<usize>> = uses.map(|name| name.range.clone()).collect();
            if !ranges.is_empty() {
                references.push(ScriptRanges {
                    uri: document.uri,
                    index: document.index,
                    ranges,
                });
            }
        }

        references
    }

    /// The aliases under which a document imports a module.
    fn aliases_of(&self, document: &Document, module: &str) -> Vec<String> {
        let mut aliases = Vec::new();
        for declaration in &document.index.declarations {
            if let DeclarationKind::Import { path } = &declaration.kind
                && self
                    .module(&document.path, path)
                    .is_some_and(|imported| imported.name == module)
            {
                aliases.push(declaration.name.clone());
            }
        }
        aliases
    }

    /// Open documents and files of the workspace that contain `text`.
    fn scripts_with(&self, text: &str) -> Vec<Document> {
        let mut files = Vec::new();
        for folder in &self.folders {
            collect_scripts(folder, &mut files);
        }

        let closed = files
            .into_iter()
            .filter(|path| self.documents().all(|document| document.path != *path))
            .filter_map(|path| read_if_contains(path, text));

        let open = self
            .documents()
            .filter(|document| document.index.text.contains(text))
            .cloned();
        open.chain(closed).collect()
    }
}

/// Reads and indexes a script that is not open, but only if it contains `text`.
fn read_if_contains(path: PathBuf, text: &str) -> Option<Document> {
    let content = decode_script(read_script_bytes(&path).ok()?, &path).ok()?;
    if !content.contains(text) {
        return None;
    }

    let uri = uri_of(&path)?;
    Some(Document {
        uri,
        path,
        // Only the editor assigns versions, and the search for references does not read them.
        version: 0,
        index: Arc::new(ScriptIndex::new(content)),
    })
}

/// Collects the scripts below a directory, as far as it can be read. A rename must not edit files behind a link.
fn collect_scripts(folder: &Path, files: &mut Vec<PathBuf>) {
    let scripts = Walk::new(folder, LinkedFolders::Name).filter_map(|found| match found {
        Ok(Found::File(file)) if has_extension(&file, "rhai") => Some(canonical(&file)),
        _ => None,
    });
    files.extend(scripts.take(MAX_SCRIPTS.saturating_sub(files.len())));
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// Returns the path of a document, or its name if it has not been saved yet.
pub(crate) fn path_of(uri: &str) -> PathBuf {
    let url = Url::parse(uri);
    let file = url.as_ref().ok().and_then(|url| url.to_file_path().ok());
    match (file, url) {
        (Some(file), _) => canonical(&file),
        (None, Ok(url)) => PathBuf::from(url.path()),
        (None, Err(_)) => PathBuf::from(uri),
    }
}

pub(crate) fn uri_of(path: &Path) -> Option<String> {
    Url::from_file_path(path).ok().map(String::from)
}

/// The location of a range in a script.
pub(crate) fn location(uri: &str, index: &ScriptIndex, range: &Range<usize>) -> Location {
    Location {
        uri: uri.into(),
        range: index.lsp_range(range),
    }
}
