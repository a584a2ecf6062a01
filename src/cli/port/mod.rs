//! `port`: arangosh JavaScript becomes Rhai.
//!
//! All files are translated, then written, then checked: a script can only be checked when its modules exist.
//!
//! * `layout`: where the scripts go
//! * `report`: what is left to do by hand; `error`: why a file gets no script

mod error;
mod layout;
mod report;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use agencysh_natives::js::loader::lookup::CheckedFiles;
use agencysh_os::atomic_file;
use agencysh_port::{Finding, TranslatedFile, Translation};
use agencysh_runtime::script::paths::{absolute_file, shortest_path};
use agencysh_syntax::index::ScriptIndex;
use clap::Args;
use error::PortError;
use layout::Layout;

use super::project::{ModuleSettings, Project};
use super::script_files::files_below;
use super::{CommandResult, ExitCode, GlobalOptions, UsageError, options, output};
use crate::host::{Host, HostBuilder, read_script};

#[derive(Debug, Args)]
pub(super) struct PortOptions {
    /// JavaScript files, or directories of them
    #[arg(required = true, value_name = "FILE|DIR")]
    paths: Vec<PathBuf>,
    /// Write the scripts to this directory instead of beside the sources
    #[arg(long, value_name = "DIR", conflicts_with = "stdout")]
    output: Option<PathBuf>,
    /// Print the scripts instead of writing files; required modules are not printed
    #[arg(long)]
    stdout: bool,
    /// Overwrite existing translations of the given files, and of the files in the given directories
    #[arg(long)]
    force: bool,
    /// Exit with code 1 when something in a file or its modules could not be translated
    #[arg(long)]
    strict: bool,
}

/// Files with the same module settings, which are translated together.
struct Batch {
    builder: HostBuilder,
    /// The canonical module directories.
    module_path: Vec<PathBuf>,
    files: Vec<TranslatedFile>,
}

/// The result of porting one file.
struct PortedFile {
    source: PathBuf,
    lines: usize,
    /// The script, or why there is none.
    script: Result<Script, PortError>,
    findings: Vec<Finding>,
}

struct Script {
    /// `None` with --stdout.
    path: Option<PathBuf>,
    text: String,
    /// The source line for each line of `text`. Empty if the translator did not produce the text.
    source_lines: Vec<usize>,
    status: ScriptStatus,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ScriptStatus {
    Translated,
    /// The script of a module existed already.
    Kept,
    /// Like `Kept`, but the script is older than its source and differs from the new translation.
    Outdated,
}

/// Translates all files, and the modules that they require.
pub(super) fn run(options: &GlobalOptions, args: &PortOptions) -> CommandResult {
    let mut batches = translate(&args.paths, &options.offline_builder()?)?;
    let mut layout = Layout::new(&args.paths, args.output.as_deref());

    let mut written: Vec<Vec<PortedFile>> = Vec::new();
    for Batch { files, module_path, .. } in &mut batches {
        let ported = files
            .drain(..)
            .map(|file| write(file, options, args, &mut layout, module_path));
        written.push(ported.collect());
    }

    for (batch, files) in batches.into_iter().zip(&mut written) {
        let folders = layout.output_module_path(&batch.module_path);
        let host = options::build(batch.builder.prepend_module_folders(folders))?;
        for file in files {
            file.check(&host);
        }
    }

    let files: Vec<PortedFile> = written.into_iter().flatten().collect();
    report::print(options.format, args.stdout, &files);

    let has_failed = files.iter().any(|file| file.script.is_err());
    let is_incomplete = args.strict && files.iter().any(|file| !file.findings.is_empty());
    Ok(if has_failed || is_incomplete {
        ExitCode::FAILED
    } else {
        ExitCode::OK
    })
}

/// Translates the files of the command line and their modules, each once.
fn translate(paths: &[PathBuf], builder: &HostBuilder) -> CommandResult<Vec<Batch>> {
    let mut roots = BTreeSet::new();
    let mut groups: BTreeMap<ModuleSettings, Vec<PathBuf>> = BTreeMap::new();
    // All files of a directory have the same settings.
    let mut of_folder: HashMap<Option<PathBuf>, ModuleSettings> = HashMap::new();
    for path in paths {
        let sources = files_below(path, "js").map_err(|error| {
            let path = path.clone();
            UsageError::option("FILE", PortError::Io { path, error })
        })?;
        for source in &sources {
            let file = absolute_file(source);
            if !roots.insert(file.clone()) {
                continue;
            }

            let folder = file.parent().map(Path::to_owned);
            if !of_folder.contains_key(&folder) {
                of_folder.insert(folder.clone(), Project::of(&file, builder)?.modules);
            }
            groups.entry(of_folder[&folder].clone()).or_default().push(file);
        }
    }

    let mut modules = BTreeSet::new();
    let mut batches = Vec::new();
    for (settings, own_roots) in groups {
        let builder = settings.apply(builder.clone());
        let search = options::build(builder.clone())?.javascript_search();
        let mut files = agencysh_port::translate(
            &own_roots,
            &search,
            &CheckedFiles(|_: &Path| Ok(())),
            &Default::default(),
        )
        .expect("nothing stops this translation");

        // A file that is a root of another batch gets the settings of its own project.
        files.retain(|file| file.is_root || (!roots.contains(&file.source) && modules.insert(file.source.clone())));
        batches.push(Batch {
            builder,
            module_path: search.module_path,
            files,
        });
    }
    Ok(batches)
}

/// Writes or prints the script for a file, unless an existing script must be kept.
fn write(
    file: TranslatedFile,
    options: &GlobalOptions,
    args: &PortOptions,
    layout: &mut Layout,
    module_path: &[PathBuf],
) -> PortedFile {
    let TranslatedFile {
        source,
        is_root,
        lines,
        result,
    } = file;

    let outcome = result
        .map_err(PortError::from)
        .and_then(|translation| write_script(&source, is_root, translation, options, args, layout, module_path));
    let (script, findings) = match outcome {
        Ok((script, findings)) => (Ok(script), findings),
        Err(problem) => (Err(problem), Vec::new()),
    };
    PortedFile {
        source: shortest_path(&source),
        lines,
        script,
        findings,
    }
}

fn write_script(
    source: &Path,
    is_root: bool,
    translation: Translation,
    options: &GlobalOptions,
    args: &PortOptions,
    layout: &mut Layout,
    module_path: &[PathBuf],
) -> Result<(Script, Vec<Finding>), PortError> {
    if args.stdout {
        if is_root {
            output::write(&translation.text);
        }
        return Ok(new_script(None, translation));
    }

    let path = layout.script_path(source, module_path)?;
    let may_replace = args.force && (is_root || layout.is_in_given_folder(source));
    if path.exists() && !may_replace {
        if is_root {
            return Err(PortError::Exists(path));
        }
        return kept_script(source, path, translation);
    }

    let permitted = options.check_output_path(&path).map_err(std::io::Error::other);
    match permitted.and_then(|()| write_with_folders(&path, &translation.text, may_replace)) {
        Ok(()) => Ok(new_script(Some(path), translation)),
        Err(error) => Err(PortError::Io { path, error }),
    }
}

fn write_with_folders(path: &Path, text: &str, may_replace: bool) -> std::io::Result<()> {
    fs::create_dir_all(atomic_file::parent_folder(path))?;
    if may_replace {
        atomic_file::replace(path, text)
    } else {
        atomic_file::create(path, text, atomic_file::DEFAULT_MODE)
    }
}

fn new_script(path: Option<PathBuf>, translation: Translation) -> (Script, Vec<Finding>) {
    let script = Script {
        path,
        text: translation.text,
        source_lines: translation.source_lines,
        status: ScriptStatus::Translated,
    };
    (script, translation.findings)
}

/// Reads the existing script of a module. The source's findings are reported as long as the script has gaps.
fn kept_script(source: &Path, path: PathBuf, translation: Translation) -> Result<(Script, Vec<Finding>), PortError> {
    if !path.is_file() {
        return Err(PortError::NotAFile(path));
    }
    let text = read_script(&path).map_err(PortError::Read)?;

    if text == translation.text {
        let (mut script, findings) = new_script(Some(path), translation);
        script.status = ScriptStatus::Kept;
        return Ok((script, findings));
    }

    let status = if modified(&path) < modified(source) {
        ScriptStatus::Outdated
    } else {
        ScriptStatus::Kept
    };

    let has_gaps = ScriptIndex::new(text.clone()).has_tokens(&["js", "::", "unsupported"]);
    let findings = match translation.findings {
        _ if !has_gaps => Vec::new(),
        findings if findings.is_empty() => vec![Finding {
            line: 1,
            construct: format!("a place in the existing '{}'", path.display()),
            advice: "complete it, or remove the script to have the module translated again".to_owned(),
        }],
        findings => findings,
    };

    let script = Script {
        path: Some(path),
        text,
        source_lines: Vec::new(),
        status,
    };
    Ok((script, findings))
}

fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|metadata| metadata.modified()).ok()
}

impl PortedFile {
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
                line: line.map_or(1, |line| (*line).max(1)),
                construct: format!("code that `check` rejects ({})", diagnostic.error.message),
                advice: "`agencysh check` shows the place in the script".to_owned(),
            });
        }
        self.findings.sort_by_key(|finding| finding.line);
    }
}
