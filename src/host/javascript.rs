//! JavaScript, translated in memory: files, and entries that are typed or given on the command line.

use std::collections::HashMap;
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::SystemTime;

use agencysh_natives::{NativeError, with_causes};
use agencysh_os::lock;
use agencysh_port::{Entry, Files, Search, TranslateError, TranslatedFile};
use agencysh_runtime::script::translation::{ReadCheck, TranslatedScript, Translator};
use agencysh_runtime::script::{read_script_bytes, strip_bom_and_shebang};

use super::{ErrorName, Host, HostError, RunResult, ScriptError, ScriptFileError};

/// Translates a file together with all the modules that it requires, and caches them for when they are imported.
pub(super) struct CachingTranslator {
    module_folders: Vec<PathBuf>,
    working_dir: Option<PathBuf>,
    /// The cached files, indexed by [`absolute_file`].
    cache: Mutex<HashMap<PathBuf, CachedFile>>,
}

#[derive(Clone)]
struct CachedFile {
    version: Option<SystemTime>,
    /// The script, or why there is none.
    script: Result<Arc<TranslatedScript>, Arc<TranslateError>>,
    /// The untranslatable places in all files that were translated together with this one.
    findings: Arc<[ScriptError]>,
}

/// The translation of an [`Entry`].
pub(crate) struct TranslatedEntry {
    pub(crate) script: Arc<TranslatedScript>,
    /// The places in it that could not be translated.
    pub(crate) findings: Vec<ScriptError>,
    /// The names that are not declared anywhere, not even in JavaScript.
    pub(crate) undeclared_names: Vec<String>,
}

impl CachingTranslator {
    pub(super) fn new(module_folders: Vec<PathBuf>, working_dir: Option<PathBuf>) -> Self {
        Self {
            module_folders,
            working_dir,
            cache: Mutex::default(),
        }
    }

    /// Clears the cache. A file's translation also depends on its modules, which may have changed.
    pub(super) fn clear(&self) {
        lock(&self.cache).clear();
    }

    fn search(&self) -> Search {
        let working_dir = self.working_dir.as_deref().unwrap_or(Path::new("."));
        Search {
            module_path: self
                .module_folders
                .iter()
                .filter_map(|folder| folder.canonicalize().ok())
                .collect(),
            working_dir: working_dir.canonicalize().unwrap_or_else(|_| "/".into()),
            is_standalone: false,
        }
    }

    /// Returns the translation of a file, unless the file has changed since.
    fn cached(&self, file: &Path) -> Option<CachedFile> {
        lock(&self.cache)
            .get(file)
            .filter(|cached| cached.version == version_of(file))
            .cloned()
    }

    fn translate_with_modules(&self, root: &Path, check: ReadCheck<'_>) {
        // the caller has already checked the root file
        let check = |file: &Path| if file == root { Ok(()) } else { check(file) };
        let files = SourceFiles::new(&check);
        let translated = agencysh_port::translate(&[root.to_owned()], &self.search(), &files);
        self.keep(translated, &files);
    }

    /// Translates an entry, and caches the files that it requires for when they are imported.
    fn translate_entry(&self, entry: Entry<'_>, check: ReadCheck<'_>) -> Result<TranslatedEntry, NativeError> {
        let files = SourceFiles::new(check);
        let mut modules = agencysh_port::translate_entry(entry, &self.search(), &files);
        let mut own = modules.remove(0);
        self.keep(modules, &files);

        own.source = entry.name.into();
        lock(&files.texts).insert(own.source.clone(), entry.text.to_owned());
        let undeclared_names = own.result.as_ref().map(|own| own.undeclared_names.clone());
        let undeclared_names = undeclared_names.unwrap_or_default();

        let mut findings = Vec::new();
        let script = files.script_of(own, &mut findings);
        Ok(TranslatedEntry {
            script: script.map_err(|reason| not_translated(Path::new(entry.name), reason))?,
            findings,
            undeclared_names,
        })
    }

    /// Adds files that were translated together to the cache.
    fn keep(&self, translated: Vec<TranslatedFile>, files: &SourceFiles<'_>) {
        let mut findings = Vec::new();
        let scripts: Vec<_> = translated
            .into_iter()
            .map(|file| (absolute_file(&file.source), files.script_of(file, &mut findings)))
            .collect();

        let findings: Arc<[ScriptError]> = findings.into();
        for (file, script) in scripts {
            // other files may have imported the earlier translation
            if self.cached(&file).is_none() {
                let cached = CachedFile {
                    version: version_of(&file),
                    script,
                    findings: Arc::clone(&findings),
                };
                lock(&self.cache).insert(file, cached);
            }
        }
    }
}

impl Translator for CachingTranslator {
    fn translate(&self, file: &Path, check: ReadCheck<'_>) -> Result<Arc<TranslatedScript>, NativeError> {
        let root = absolute_file(file);
        if self.cached(&root).is_none() {
            self.translate_with_modules(&root, check);
        }

        let script = lock(&self.cache).get(&root).map(|cached| cached.script.clone());
        let script = script.ok_or_else(|| not_translated(file, "it cannot be read"))?;
        script.map_err(|reason| not_translated(file, reason))
    }
}

impl Host {
    /// Translates JavaScript that is not in a file.
    ///
    /// # Errors
    /// It is not valid JavaScript.
    pub(crate) fn translate_entry(&self, entry: Entry<'_>) -> Result<TranslatedEntry, HostError> {
        self.translator.clear();
        let check = |file: &Path| self.interpreter.resolver.check_readable(file, None);
        let translated = self.translator.translate_entry(entry, &check);
        translated.map_err(|error| self.script_error(error.into()))
    }

    /// As [`Self::run_str`], for JavaScript. Returns the value of the last statement.
    pub(crate) fn run_javascript(&self, name: &str, text: &str, arguments: &[String]) -> RunResult {
        let session = None;
        let script = self.translate_entry(Entry { name, text, session })?.script;
        self.interpreter.sources.add_translation(name, Arc::clone(&script));
        self.run_str(name, &script.text, arguments)
    }

    /// Where `port` finds the modules of this host's scripts.
    pub(crate) fn javascript_search(&self) -> Search {
        Search {
            is_standalone: true,
            ..self.translator.search()
        }
    }

    /// The untranslatable places in a JavaScript file that has been read, and in its modules.
    pub(crate) fn untranslated_places(&self, file: &Path) -> Vec<ScriptError> {
        let cache = lock(&self.translator.cache);
        // most scripts are Rhai: this spares them the system calls of `absolute_file`
        if cache.is_empty() {
            return Vec::new();
        }
        cache
            .get(&absolute_file(file))
            .map(|cached| cached.findings.to_vec())
            .unwrap_or_default()
    }
}

/// The file system as the translator sees it.
pub(crate) struct SourceFiles<'a> {
    check: ReadCheck<'a>,
    /// The texts that were read. Errors show the text that was translated, even if the file has changed since.
    texts: Mutex<HashMap<PathBuf, String>>,
}

impl<'a> SourceFiles<'a> {
    /// Only the files and directories that pass `check` are read.
    pub(crate) fn new(check: ReadCheck<'a>) -> Self {
        Self {
            check,
            texts: Mutex::default(),
        }
    }

    /// Converts a result of the translator, and appends its findings.
    fn script_of(
        &self,
        file: TranslatedFile,
        findings: &mut Vec<ScriptError>,
    ) -> Result<Arc<TranslatedScript>, Arc<TranslateError>> {
        let name = shortest_path(&file.source);
        let translation = file.result.map_err(Arc::new);
        let translation = translation.inspect_err(|reason| findings.push(not_translated(&name, reason).into()))?;

        let script = TranslatedScript {
            text: translation.text,
            source: lock(&self.texts).remove(&file.source).unwrap_or_default(),
            source_lines: translation.source_lines,
            functions: translation.functions,
        };
        findings.extend(translation.findings.into_iter().map(|finding| {
            let message = format!("{} has no translation", finding.construct);
            let mut error = ScriptError::new("port.unsupported", message).with_hint(finding.advice);
            error.location = Some(script.source_location(&name.to_string_lossy(), finding.line));
            error
        }));
        Ok(Arc::new(script))
    }
}

impl Files for SourceFiles<'_> {
    fn read(&self, file: &Path) -> io::Result<String> {
        (self.check)(file).map_err(|error| io::Error::other(error.message().to_owned()))?;
        #[expect(clippy::disallowed_methods, reason = "`check` comes first")]
        let bytes = read_script_bytes(file).map_err(|error| match error {
            ScriptFileError::Missing { .. } => io::ErrorKind::NotFound.into(),
            other => io::Error::other(with_causes(&other)),
        })?;

        // like V8, which also runs a file with a comment in Latin-1
        let text = strip_bom_and_shebang(String::from_utf8_lossy(&bytes).into_owned());
        lock(&self.texts).insert(file.to_owned(), text.clone());
        Ok(text)
    }

    fn is_file(&self, path: &Path) -> bool {
        path.is_file()
    }

    fn list(&self, folder: &Path) -> Vec<PathBuf> {
        #[expect(clippy::disallowed_methods, reason = "`check` comes first")]
        let entries = (self.check)(folder).ok().and_then(|()| folder.read_dir().ok());
        let paths = entries.into_iter().flatten().flatten().map(|entry| entry.path());
        let mut files: Vec<PathBuf> = paths.filter(|path| path.is_file()).collect();
        files.sort();
        files
    }
}

fn not_translated(file: &Path, reason: impl Display) -> NativeError {
    let message = format!("cannot translate '{}': {reason}", file.display());
    NativeError::without_number("port.not_translated", ErrorName::SyntaxError, message)
}

fn version_of(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|metadata| metadata.modified()).ok()
}

/// A file's path in its canonical directory. A link keeps its name and place, as imports are relative to it.
pub(crate) fn absolute_file(file: &Path) -> PathBuf {
    let absolute = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    let folder = absolute.parent().and_then(|folder| folder.canonicalize().ok());
    folder
        .zip(file.file_name())
        .map_or(absolute, |(folder, name)| folder.join(name))
}

/// Returns a canonical path as messages show it: relative if it is below the working directory.
pub(crate) fn shortest_path(path: &Path) -> PathBuf {
    let working_dir = std::env::current_dir().ok();
    match working_dir.and_then(|folder| path.strip_prefix(folder).ok()) {
        Some(relative) if relative == Path::new("") => ".".into(),
        relative => relative.unwrap_or(path).to_owned(),
    }
}
