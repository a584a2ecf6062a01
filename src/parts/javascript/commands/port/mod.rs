//! `port`: arangosh JavaScript becomes Rhai.
//!
//! All files are translated, then written, then checked: a script can only be checked when its modules exist.
//!
//! * `layout`: where the scripts go
//! * `report`: what is left to do by hand; `error`: why a file gets no script
//!
//! A *source* is a JavaScript file, and its *script* is the Rhai file. A *finding* is a place that has to be completed
//! by hand. Each script starts with a `PortHeader`, from which a later run learns whether the source has changed and
//! whether the script has been edited.

mod error;
mod layout;
mod report;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};

use agencysh_js::loader::PortHeader;
use agencysh_js::loader::lookup::CheckedFiles;
use agencysh_js::loader::stub::is_stub;
use agencysh_os::atomic_file;
use agencysh_os::text::decode_lossy;
use agencysh_port::{FileToPort, Finding, Translation};
use agencysh_runtime::script::file_kind::{FileKind, classify};
use agencysh_runtime::script::paths::{Search, absolute_file, shortest_path};
use agencysh_runtime::script::walk::LinkedFolders;
use agencysh_runtime::script::{read_script_bytes, strip_bom_and_shebang};
use agencysh_syntax::index::ScriptIndex;
use clap::Args;
use error::PortError;
use layout::OutputLayout;

use crate::console::args::options;
use crate::console::script_files::files_below;
use crate::console::{CommandResult, ExitCode, GlobalOptions, UsageError, output};
use crate::host::{Host, HostBuilder};
use crate::parts::CATALOGUE;
use crate::parts::testing::project::{ModuleSettings, ProjectSettings};

#[derive(Debug, Args)]
pub(crate) struct PortOptions {
    /// JavaScript files, or directories of them
    #[arg(required = true, value_name = "FILE|DIR")]
    paths: Vec<PathBuf>,
    /// Write the scripts to this directory instead of beside the sources
    #[arg(long, value_name = "DIR", conflicts_with = "stdout")]
    output: Option<PathBuf>,
    /// Print the scripts instead of writing files
    #[arg(long)]
    stdout: bool,
    /// Also overwrite scripts that have been edited or written by hand, and list them
    #[arg(long)]
    force: bool,
    /// Exit with code 1 when something could not be translated
    #[arg(long)]
    strict: bool,
}

struct PortedScript {
    /// `None` with --stdout.
    path: Option<PathBuf>,
    text: String,
    /// The source line for each line of `text`. Empty if the translator did not produce the text.
    source_lines: Vec<usize>,
    status: ScriptStatus,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ScriptStatus {
    /// The script is new, or replaces a translation that nobody has edited.
    Translated,
    /// The script was up to date.
    Unchanged,
    /// The script has been edited, and its source has not changed.
    Kept,
    /// --force has discarded edits.
    Overwritten,
}

/// Files that were translated with the same module settings, and still have to be checked.
struct TranslatedBatch {
    /// Configures a host that finds the modules of their scripts.
    builder: HostBuilder,
    files: Vec<PortedFile>,
}

/// Translates the files of the command line.
pub(crate) fn run(options: &GlobalOptions, args: &PortOptions) -> CommandResult {
    let builder = options.offline_builder()?;
    let mut layout = OutputLayout::new(&args.paths, args.output.as_deref());

    let mut batches = Vec::new();
    for (settings, sources) in sources_by_settings(&args.paths, &builder)? {
        let builder = settings.apply(builder.clone());
        let search = options::build(builder.clone())?.javascript_search();
        let files = port_together(sources, &search, &mut layout, options, args);
        let folders = layout.output_module_path(&search.module_path);
        batches.push(TranslatedBatch {
            builder: builder.prepend_module_folders(folders),
            files,
        });
    }

    let mut files = Vec::new();
    for batch in batches {
        let host = options::build(batch.builder)?;
        for mut file in batch.files {
            file.check(&host);
            files.push(file);
        }
    }

    report::print(options.format, args.stdout, &files);

    let has_failed = files.iter().any(|file| file.script.is_err());
    let is_incomplete = args.strict && files.iter().any(|file| !file.findings.is_empty());
    Ok(if has_failed || is_incomplete {
        ExitCode::FAILED
    } else {
        ExitCode::OK
    })
}

/// Returns the files of the command line, each once, grouped by the module settings of their projects.
fn sources_by_settings(
    paths: &[PathBuf],
    builder: &HostBuilder,
) -> CommandResult<BTreeMap<ModuleSettings, Vec<PathBuf>>> {
    let mut seen = BTreeSet::new();
    let mut groups: BTreeMap<ModuleSettings, Vec<PathBuf>> = BTreeMap::new();
    // All files of a directory have the same settings.
    let mut of_folder: HashMap<Option<PathBuf>, ModuleSettings> = HashMap::new();
    for path in paths {
        let sources = files_below(path, "js", LinkedFolders::Name).map_err(|error| {
            let path = path.clone();
            UsageError::option("FILE", PortError::Io { path, error })
        })?;
        for source in &sources {
            let file = absolute_file(source);
            if !seen.insert(file.clone()) {
                continue;
            }

            let folder = file.parent().map(Path::to_owned);
            if !of_folder.contains_key(&folder) {
                of_folder.insert(folder.clone(), ProjectSettings::of(&file, builder)?.modules);
            }
            groups.entry(of_folder[&folder].clone()).or_default().push(file);
        }
    }

    Ok(groups)
}

/// Translates and writes files that find their modules in the same places.
fn port_together(
    paths: Vec<PathBuf>,
    search: &Search,
    layout: &mut OutputLayout,
    options: &GlobalOptions,
    args: &PortOptions,
) -> Vec<PortedFile> {
    let mut ported = Vec::new();
    let mut sources = Vec::new();
    for path in paths {
        match SourceFile::new(&path, layout, &search.module_path) {
            Ok(Some(source)) => sources.push(source),
            Ok(None) => output::note(&format!(
                "{}: skipped, because it forwards to its port",
                shortest_path(&path).display()
            )),
            Err(error) => ported.push(PortedFile::new(&path, 0, Err(error))),
        }
    }

    let roots: Vec<FileToPort> = sources.iter().map(SourceFile::to_port).collect();
    let unrestricted_files = CheckedFiles(|_: &Path| Ok(()));
    let translated = agencysh_port::translate(&roots, search, &unrestricted_files, &Default::default())
        .expect("nothing stops this translation");
    for (source, file) in sources.iter().zip(translated) {
        let outcome = match file.result {
            Ok(translation) => source.write_script(translation, file.is_loaded, options, args),
            Err(error) => Err(error.into()),
        };
        ported.push(PortedFile::new(&source.path, file.lines, outcome));
    }
    ported
}

/// A file that is about to be translated.
struct SourceFile {
    path: PathBuf,
    /// They are read before the translator does so, so that a change in between makes the script outdated.
    contents: Vec<u8>,
    kind: FileKind,
    script: PathBuf,
    /// Whether its translation must not replace an existing script, which may be the only copy of the code.
    is_stub: bool,
}

impl SourceFile {
    /// Returns `None` for a file that forwards to its port, which is then the only copy of the code.
    fn new(path: &Path, layout: &mut OutputLayout, module_path: &[PathBuf]) -> Result<Option<Self>, PortError> {
        // A pipe would be empty for the translator.
        if !path.is_file() {
            return Err(PortError::NotAFile(path.to_owned()));
        }

        let contents = read_script_bytes(path).map_err(PortError::Read)?;
        let text = decode_lossy(&contents).into_owned();
        let kind = classify(CATALOGUE.language(), path, &text)
            .map_err(PortError::Kind)?
            .kind;
        if let FileKind::Forwarder(_) = kind {
            return Ok(None);
        }

        let script = layout.script_path(path, module_path)?;
        let source = Self {
            path: path.to_owned(),
            contents,
            kind,
            is_stub: script.exists() && is_stub(path, &text, &script),
            script,
        };
        // A wrapper that has been ported as it is now can be ported again.
        if source.is_stub
            && source
                .header()
                .is_none_or(|header| !header.is_port_of(&source.contents))
        {
            return Err(PortError::Stub(shortest_path(&source.script)));
        }
        Ok(Some(source))
    }

    /// The header of the existing script. One that cannot be read is reported when it is to be written.
    fn header(&self) -> Option<PortHeader> {
        PortHeader::read(&self.script, &self.existing_script().ok()??)
    }

    fn to_port(&self) -> FileToPort {
        FileToPort {
            source: self.path.clone(),
            is_loaded: self.header().is_some_and(|header| header.is_loaded),
            script_directory: PortHeader::script_directory(&self.script),
        }
    }

    /// Writes or prints the script, unless an existing one must be kept.
    ///
    /// `is_loaded` means that the file was translated for `internal.load`, which makes its names global.
    fn write_script(
        &self,
        translation: Translation,
        is_loaded: bool,
        options: &GlobalOptions,
        args: &PortOptions,
    ) -> Result<(PortedScript, Vec<Finding>), PortError> {
        let header = PortHeader {
            source: self.path.clone(),
            source_hash: PortHeader::hash(&self.contents),
            source_kind: self.kind.clone(),
            is_loaded,
            bound_globals: Some(translation.bound_globals),
            is_edited: false,
        };
        let mut script = PortedScript {
            path: None,
            text: header.prepend(&self.script, &translation.text),
            // The lines of the header are attributed to the first line of the source.
            source_lines: [vec![1; PortHeader::LINES], translation.source_lines].concat(),
            status: ScriptStatus::Translated,
        };
        if args.stdout {
            output::write(&script.text);
            return Ok((script, translation.findings));
        }

        script.path = Some(self.script.clone());
        let existing = self.existing_script()?;
        if let Some(existing) = &existing {
            script.status = self.decide(existing, &script.text, args.force)?;
        }

        match (script.status, existing) {
            (ScriptStatus::Unchanged, _) => {}
            (ScriptStatus::Kept, Some(edited)) => {
                let findings = self.remaining_findings(&edited, translation.findings);
                script.text = strip_bom_and_shebang(edited);
                script.source_lines.clear();
                return Ok((script, findings));
            }
            (_, existing) => self
                .save(&script.text, existing.is_some(), options)
                .map_err(|error| PortError::Io {
                    path: self.script.clone(),
                    error,
                })?,
        }
        Ok((script, translation.findings))
    }

    fn existing_script(&self) -> Result<Option<String>, PortError> {
        if !self.script.exists() {
            return Ok(None);
        }
        if !self.script.is_file() {
            return Err(PortError::NotAFile(self.script.clone()));
        }
        let bytes = read_script_bytes(&self.script).map_err(PortError::Read)?;
        Ok(Some(decode_lossy(&bytes).into_owned()))
    }

    /// Decides whether the `new` script replaces an `existing` one.
    ///
    /// An unedited translation of this source is replaced. Anything else may be somebody's work, which only --force
    /// discards. Without that option, an edited script is kept if its source is unchanged, and is a conflict otherwise.
    fn decide(&self, existing: &str, new: &str, is_forced: bool) -> Result<ScriptStatus, PortError> {
        if existing.lines().eq(new.lines()) {
            return Ok(ScriptStatus::Unchanged);
        }
        // The hash in the header may have been updated by hand.
        if self.is_stub && is_forced {
            return Err(PortError::Stub(shortest_path(&self.script)));
        }
        if self.is_stub {
            return Ok(ScriptStatus::Kept);
        }

        // The hash still identifies a source that has been renamed.
        let header = PortHeader::read(&self.script, existing);
        let header = header.filter(|header| header.source == self.path || header.is_port_of(&self.contents));
        // A suite that has turned into something else is probably a stub that `is_stub` cannot recognize.
        let had_tests = header
            .as_ref()
            .is_some_and(|header| header.source_kind.is_suite_or_spec());
        let loses_tests = had_tests && !self.kind.is_suite_or_spec();
        match header {
            Some(header) if !header.is_edited && !loses_tests => Ok(ScriptStatus::Translated),
            _ if is_forced => Ok(ScriptStatus::Overwritten),
            Some(_) if loses_tests => Err(PortError::LosesTests(shortest_path(&self.script))),
            Some(header) if header.is_port_of(&self.contents) => Ok(ScriptStatus::Kept),
            Some(_) => Err(PortError::Conflict {
                path: self.script.clone(),
                source_hash: PortHeader::hash(&self.contents),
            }),
            None => Err(PortError::Exists(self.script.clone())),
        }
    }

    fn save(&self, text: &str, may_replace: bool, options: &GlobalOptions) -> std::io::Result<()> {
        options.check_output_path(&self.script).map_err(std::io::Error::other)?;
        fs::create_dir_all(atomic_file::parent_folder(&self.script))?;
        if may_replace {
            atomic_file::replace(&self.script, text)
        } else {
            atomic_file::create(&self.script, text, atomic_file::DEFAULT_MODE)
        }
    }

    /// The findings of the source count as long as the `edited` script has a place without a translation.
    fn remaining_findings(&self, edited: &str, of_source: Vec<Finding>) -> Vec<Finding> {
        if !ScriptIndex::new(edited.to_owned()).has_tokens(&["js", "::", "unsupported"]) {
            return Vec::new();
        }
        if !of_source.is_empty() {
            return of_source;
        }
        vec![Finding {
            line: 1,
            construct: format!("a place in the existing '{}'", self.script.display()),
            advice: "complete it, or translate the file again with --force".to_owned(),
        }]
    }
}

/// The result of porting one file.
struct PortedFile {
    source: PathBuf,
    lines: usize,
    /// The script, or why there is none.
    script: Result<PortedScript, PortError>,
    findings: Vec<Finding>,
}

impl PortedFile {
    fn new(source: &Path, lines: usize, outcome: Result<(PortedScript, Vec<Finding>), PortError>) -> Self {
        let (script, findings) = match outcome {
            Ok((script, findings)) => (Ok(script), findings),
            Err(error) => (Err(error), Vec::new()),
        };
        Self {
            source: shortest_path(source),
            lines,
            script,
            findings,
        }
    }

    /// Adds a finding for each error that `check` reports in the script.
    fn check(&mut self, host: &Host) {
        let Ok(script) = &self.script else { return };

        // If no script file was written, resolve imports as a run of the source would, preferring JavaScript.
        let path = script.path.as_ref().unwrap_or(&self.source);
        let diagnostics = match host.diagnostics(path, &script.text) {
            Ok(diagnostics) => diagnostics,
            Err(error) => {
                self.script = Err(PortError::Check(error));
                return;
            }
        };

        for diagnostic in diagnostics
            .into_iter()
            .filter(|diagnostic| !diagnostic.error.is_warning())
        {
            // The error's location may be in an imported module, but its range is always in this script.
            let before = script.text.bytes().take(diagnostic.range.start);
            let index = before.filter(|byte| *byte == b'\n').count();
            let line = script.source_lines.get(index).or(script.source_lines.last());

            self.findings.push(Finding {
                // An edited script has no mapping to its source, so its findings are reported at line 1.
                line: line.map_or(1, |line| (*line).max(1)),
                construct: format!("code that `check` rejects ({})", diagnostic.error.message),
                advice: "`agencysh check` shows the place in the script".to_owned(),
            });
        }
        self.findings.sort_by_key(|finding| finding.line);
    }
}
