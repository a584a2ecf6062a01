//! `port`: arangosh JavaScript becomes Rhai.

use std::collections::{BTreeSet, VecDeque};
use std::fs;
use std::path::{Component, Path, PathBuf};

use agencysh_port::UntranslatedConstruct;
use agencysh_runtime::script::read_script_bytes;
use clap::Args;
use serde_json::json;

use super::fmt::files_below;
use super::{CommandResult, ExitCode, GlobalOptions, OutputFormat, output};
use crate::natives::with_causes;

#[derive(Debug, Args)]
pub(super) struct PortOptions {
    /// JavaScript files, or folders of them
    #[arg(required = true, value_name = "FILE|FOLDER")]
    paths: Vec<PathBuf>,
    /// Write the scripts to this folder instead of beside the sources
    #[arg(long, value_name = "DIR", conflicts_with = "stdout")]
    output: Option<PathBuf>,
    /// Print the scripts instead of writing files
    #[arg(long)]
    stdout: bool,
    /// Overwrite existing files
    #[arg(long)]
    force: bool,
    /// Exit with code 1 when something could not be translated
    #[arg(long)]
    strict: bool,
}

/// A file to translate.
struct TranslationJob {
    source: PathBuf,
    target: PathBuf,
    /// A module that another file requires: skipped when its script exists.
    required: bool,
}

/// Result of the translation of a file.
#[derive(Default)]
struct FileTranslation {
    source: PathBuf,
    target: Option<PathBuf>,
    lines: usize,
    findings: Vec<UntranslatedConstruct>,
    /// Modules that the file requires.
    requires: Vec<String>,
    error: Option<String>,
}

/// Translates all files, and the modules that they require.
pub(super) fn run(options: &GlobalOptions, args: &PortOptions) -> CommandResult {
    let mut jobs = VecDeque::new();
    for path in &args.paths {
        let found = files_below(path, "js")
            .map_err(|error| format!("FILE: '{}': {error}", path.display()))?;
        let base =
            if path.is_dir() { path.as_path() } else { path.parent().unwrap_or(Path::new("")) };
        jobs.extend(found.into_iter().map(|source| {
            let target = target(&source, base, args.output.as_deref());
            TranslationJob { source, target, required: false }
        }));
    }
    let mut seen: BTreeSet<PathBuf> = jobs.iter().map(|job| normalized(&job.source)).collect();
    let mut outcomes = Vec::new();
    while let Some(job) = jobs.pop_front() {
        if job.required && (job.target.exists() || args.stdout) {
            continue;
        }
        let mut outcome = FileTranslation { source: job.source, ..FileTranslation::default() };
        outcome.error = outcome.translate(args, &job.target).err();
        for name in &outcome.requires {
            if let Some(source) = module_file(&outcome.source, name)
                && seen.insert(normalized(&source))
            {
                let target = job.target.with_file_name(format!("{name}.rhai"));
                jobs.push_back(TranslationJob { source, target, required: true });
            }
        }
        outcomes.push(outcome);
    }
    report(options, args, &outcomes);
    let failed = outcomes.iter().any(|outcome| outcome.error.is_some());
    let incomplete = args.strict && outcomes.iter().any(|outcome| !outcome.findings.is_empty());
    Ok(if failed || incomplete { ExitCode::FAILED } else { ExitCode::OK })
}

impl FileTranslation {
    /// Translates the source and writes the script.
    fn translate(&mut self, args: &PortOptions, target: &Path) -> Result<(), String> {
        let target = match &args.output {
            Some(folder) => &confined(target, folder)?,
            None => target,
        };

        let text = read_script_bytes(&self.source).map_err(|error| with_causes(&error))?;
        let text = String::from_utf8_lossy(&text);
        self.lines = text.lines().count();
        let load = |name: &str| {
            let file = module_file(&self.source, name)?;
            String::from_utf8(read_script_bytes(&file).ok()?).ok()
        };
        let translation = agencysh_port::translate(&text, &load).map_err(|error| {
            let line = text[..error.offset.min(text.len())].lines().count().max(1);
            format!("line {line} is not valid JavaScript")
        })?;
        self.requires = translation.requires;
        if args.stdout {
            output::write(&translation.text);
        } else if target.exists() && !args.force {
            return Err(format!("'{}' exists already; --force overwrites it", target.display()));
        } else {
            let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty());
            let written = folder.map_or(Ok(()), fs::create_dir_all);
            written
                .and_then(|()| fs::write(target, translation.text))
                .map_err(|error| format!("'{}': {error}", target.display()))?;
            self.target = Some(target.to_owned());
        }
        self.findings = translation.findings;
        Ok(())
    }
}

fn target(source: &Path, base: &Path, output: Option<&Path>) -> PathBuf {
    let script = source.with_extension("rhai");
    match output {
        Some(folder) => folder.join(script.strip_prefix(base).unwrap_or(&script)),
        None => script,
    }
}

/// The file of a required module, if it is a regular one: a device or a pipe may never end.
fn module_file(importer: &Path, name: &str) -> Option<PathBuf> {
    Some(importer.with_file_name(format!("{name}.js"))).filter(|file| file.is_file())
}

/// The path of `target` without `..`, if it is below `folder`; the names of modules come from the sources.
fn confined(target: &Path, folder: &Path) -> Result<PathBuf, String> {
    let relative = target.strip_prefix(folder).map(normalized).ok();
    let Some(relative) = relative.filter(|path| path.is_relative() && !path.starts_with(".."))
    else {
        return Err(format!(
            "'{}' is outside of --output; name a folder that contains this module, too",
            target.display()
        ));
    };

    let mut path = folder.to_owned();
    for name in &relative {
        path.push(name);
        if path.is_symlink() {
            return Err(format!(
                "'{}' is a symbolic link, which may lead out of --output; remove it",
                path.display()
            ));
        }
    }
    Ok(path)
}

/// Removes `.` and `..` from a path, without access to the file system.
fn normalized(path: &Path) -> PathBuf {
    let mut parts = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir if parts.file_name().is_some() => {
                parts.pop();
            }
            other => parts.push(other),
        }
    }
    parts
}

fn report(options: &GlobalOptions, args: &PortOptions, outcomes: &[FileTranslation]) {
    let count = |chosen: fn(&FileTranslation) -> bool| {
        outcomes.iter().filter(|outcome| chosen(outcome)).count()
    };
    let failed = count(|outcome| outcome.error.is_some());
    let complete = count(|outcome| outcome.error.is_none() && outcome.findings.is_empty());
    let lines: usize = outcomes.iter().map(|outcome| outcome.lines).sum();
    let findings: usize = outcomes.iter().map(|outcome| outcome.findings.len()).sum();
    let say = |text: &str| {
        if args.stdout { output::eprintln(text) } else { output::write(&format!("{text}\n")) }
    };
    if options.format == OutputFormat::Json {
        let files: Vec<_> = outcomes.iter().map(|outcome| {
            let findings: Vec<_> = outcome.findings.iter().map(|finding| {
                json!({ "line": finding.line, "construct": finding.construct, "advice": finding.advice })
            }).collect();
            json!({ "source": outcome.source, "target": outcome.target, "lines": outcome.lines, "findings": findings, "error": outcome.error })
        }).collect();
        let summary = json!({ "files": outcomes.len(), "lines": lines, "complete": complete, "failed": failed, "findings": findings });
        say(&format!("{:#}", json!({ "summary": summary, "files": files })));
        return;
    }
    for outcome in outcomes {
        let source = outcome.source.display();
        if let Some(error) = &outcome.error {
            say(&format!("{source}: not translated: {error}"));
        }
        for UntranslatedConstruct { line, construct, advice } in &outcome.findings {
            say(&format!("{source}:{line}: {construct} has no translation: {advice}"));
        }
    }
    say(&format!(
        "{} with {}: {complete} translated completely, {} to complete by hand ({}), {failed} failed",
        output::plural(outcomes.len(), "file"),
        output::plural(lines, "line"),
        outcomes.len() - complete - failed,
        output::plural(findings, "place"),
    ));
}
