//! `agencysh.toml`: the settings of the scripts in a directory and below, for commands and for every test run.
//!
//! The files are applied from the root down to the directory of a script, so the nearest one wins. Since they are
//! found without the user naming them, they are not fully trusted: `check_trusted` skips a file that someone else may
//! have planted, and `resolve_permitted` keeps a file from getting around `--fs-root`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use agencysh_natives::{NativeContext, with_causes};
use agencysh_os::lock;
use agencysh_runtime::FinalSymlink;
use agencysh_runtime::script::paths::shortest_path;
use agencysh_testing::{Exclusion, Glob};
use nix::unistd::Uid;
use serde::Deserialize;
use serde_json::{Map, Value};
use toml::Spanned;

use crate::host::kinds;
use crate::host::{HostBuilder, HostError, read_script};

const FILE_NAME: &str = "agencysh.toml";

/// The hint for an error in the structure of the file.
const FORMAT: &str = "the file has module-path = [\"DIR\", …], working-dir = \"DIR\", \
                      exclude = [\"PATTERN\", …], allow-unsupported = true and a table [cluster]";

/// Options of a cluster whose values are paths.
const PATH_OPTIONS: [&str; 3] = ["jwt_secret_file", "output_directory", "root"];

/// Options of a cluster whose values are paths, or names of programs along `PATH`.
const PROGRAM_OPTIONS: [&str; 2] = ["arangod", "program"];

/// A project file that is invalid, or that names something which scripts may not read.
#[derive(Debug)]
pub(crate) struct ProjectError {
    pub(crate) kind: String,
    /// Begins with the file and the line.
    pub(crate) message: String,
}

impl From<ProjectError> for HostError {
    fn from(error: ProjectError) -> Self {
        Self::new(error.kind, error.message)
    }
}

type ProjectResult<T> = Result<T, ProjectError>;

/// The settings for one script, from all files `agencysh.toml` in its directory and above.
#[derive(Debug, Default)]
pub(crate) struct ProjectSettings {
    pub(crate) modules: ModuleSettings,
    /// Options of `cluster::launch`; `None` if no file has `[cluster]`.
    pub(crate) cluster: Option<Map<String, Value>>,
    /// As `test --allow-unsupported`.
    pub(crate) allow_unsupported: bool,
    /// The paths that test discovery excludes. Unlike the other settings, those of all files apply.
    pub(crate) exclusions: Vec<Exclusion>,
}

impl ProjectSettings {
    /// Reads the settings for a script, which need not exist. A nearer file overrides the files above it key by key.
    ///
    /// # Errors
    /// A file is invalid, or leads to a directory that the scripts of `builder` may not read.
    pub(crate) fn of(script: &Path, builder: &HostBuilder) -> ProjectResult<Self> {
        Self::read(&Self::possible_files(script), builder)
    }

    /// As [`Self::of`], for a script that is run. If it is a link outside of any project, it is in that of its target.
    ///
    /// # Errors
    /// As for [`Self::of`].
    pub(crate) fn of_script(script: &Path, builder: &HostBuilder) -> ProjectResult<Self> {
        Self::read(&Self::possible_files_of_script(script, builder), builder)
    }

    /// The paths at which [`Self::of_script`] looks for project files, nearest first.
    pub(crate) fn possible_files_of_script(script: &Path, builder: &HostBuilder) -> Vec<PathBuf> {
        let mut files = Self::possible_files(script);
        if let Some(target) = builder.link_target(script)
            && !files.iter().any(|file| check_trusted(file).is_ok())
        {
            // A project file grants access to the code below it, so it must itself be within reach.
            let restrictions = builder.restrictions();
            let of_target = Self::possible_files(&target).into_iter();
            files.extend(of_target.filter(|file| restrictions.permitted_path(file, FinalSymlink::Follow).is_ok()));
        }
        files
    }

    /// Applies those of the `files` that exist, the last one first.
    fn read(files: &[PathBuf], builder: &HostBuilder) -> ProjectResult<Self> {
        let mut project = Self::default();
        for path in files.iter().rev() {
            match check_trusted(path) {
                Ok(()) => ProjectFile::read(path, &builder.restrictions())?.apply(&mut project)?,
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                // Only warn. Otherwise another user could block all scripts below a public directory.
                Err(error) => warn_ignored(path, &error, builder),
            }
        }
        Ok(project)
    }

    /// The paths at which a script's project files may be, nearest first.
    pub(crate) fn possible_files(script: &Path) -> Vec<PathBuf> {
        let folder = script.parent().filter(|folder| *folder != Path::new(""));
        let Ok(folder) = folder.unwrap_or(Path::new(".")).canonicalize() else {
            return Vec::new();
        };
        folder.ancestors().map(|folder| folder.join(FILE_NAME)).collect()
    }
}

/// The settings that decide which modules a script gets.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ModuleSettings {
    pub(crate) module_path: Vec<PathBuf>,
    working_dir: Option<PathBuf>,
}

impl ModuleSettings {
    /// Adds these settings to the command-line settings. Directories from the command line are searched first.
    pub(crate) fn apply(&self, mut builder: HostBuilder) -> HostBuilder {
        for folder in &self.module_path {
            builder = builder.module_folder(folder);
        }
        if let Some(folder) = &self.working_dir {
            builder = builder.javascript_working_dir(folder);
        }
        builder
    }
}

/// Adds `module-path` and `working-dir` of the project that a file is in.
///
/// # Errors
/// A project file is invalid.
pub fn with_project_modules(builder: HostBuilder, file: &Path) -> Result<HostBuilder, HostError> {
    Ok(ProjectSettings::of(file, &builder)?.modules.apply(builder))
}

/// Checks that the file exists and was not planted in a world-writable directory such as `/tmp`.
fn check_trusted(path: &Path) -> io::Result<()> {
    const STICKY_AND_WRITABLE_BY_ALL: u32 = 0o1002;

    let entry = path.symlink_metadata()?;
    let folder = path.parent().unwrap_or(path).metadata()?;
    let is_public = folder.mode() & STICKY_AND_WRITABLE_BY_ALL == STICKY_AND_WRITABLE_BY_ALL;
    if is_public && entry.uid() != Uid::effective().as_raw() {
        return Err(io::Error::other(
            "it belongs to another user and is in a public directory",
        ));
    }

    // Reading a device or a pipe may never end.
    if !path.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    Ok(())
}

/// Warns once for each file, although the files are read again for each script.
fn warn_ignored(path: &Path, reason: &io::Error, builder: &HostBuilder) {
    static REPORTED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

    if lock(&REPORTED).insert(path.to_owned()) {
        let name = shortest_path(path);
        builder.write_note(&format!("warning: '{}' is ignored: {reason}", name.display()));
    }
}

/// The contents of one file. Values keep their spans so that an error can name the line.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct ProjectKeys {
    module_path: Option<Vec<Spanned<PathBuf>>>,
    working_dir: Option<Spanned<PathBuf>>,
    #[serde(default)]
    exclude: Vec<String>,
    allow_unsupported: Option<bool>,
    cluster: Option<Spanned<BTreeMap<String, Spanned<Value>>>>,
}

/// One file that has been read but not yet parsed.
struct ProjectFile<'a> {
    /// Its canonical directory.
    folder: &'a Path,
    /// Its path as messages show it.
    name: PathBuf,
    text: String,
    restrictions: &'a NativeContext,
}

impl<'a> ProjectFile<'a> {
    #[expect(clippy::disallowed_methods, reason = "`resolve_permitted` checks the file")]
    fn read(path: &'a Path, restrictions: &'a NativeContext) -> ProjectResult<Self> {
        let folder = path.parent().unwrap_or(path);
        let mut file = Self {
            folder,
            name: shortest_path(path),
            text: String::new(),
            restrictions,
        };

        // The file itself may be a link that leads out of its tree, so it is checked before its text is read.
        let start_of_file = 0..0;
        let real = file.resolve_permitted(path, start_of_file)?;
        file.text = read_script(&real).map_err(|error| ProjectError {
            kind: kinds::USAGE_PROJECT.to_owned(),
            message: with_causes(&error),
        })?;
        Ok(file)
    }

    /// Overrides the settings that this file specifies.
    fn apply(&self, project: &mut ProjectSettings) -> ProjectResult<()> {
        let keys: ProjectKeys = toml::from_str(&self.text).map_err(|error| {
            self.error(
                error.span().unwrap_or_default(),
                &format!("{}; {FORMAT}", error.message()),
            )
        })?;

        if let Some(folders) = &keys.module_path {
            let folders = folders.iter().map(|folder| self.existing_folder(folder));
            project.modules.module_path = folders.collect::<ProjectResult<_>>()?;
        }
        if let Some(folder) = &keys.working_dir {
            project.modules.working_dir = Some(self.existing_folder(folder)?);
        }
        for pattern in &keys.exclude {
            project.exclusions.push(Exclusion {
                folder: self.folder.to_owned(),
                pattern: Glob::parse(pattern.trim_start_matches("./").trim_end_matches('/')),
            });
        }
        if let Some(is_allowed) = keys.allow_unsupported {
            project.allow_unsupported = is_allowed;
        }
        if let Some(table) = &keys.cluster {
            self.apply_cluster(table, project.cluster.get_or_insert_default())?;
        }
        Ok(())
    }

    fn existing_folder(&self, folder: &Spanned<PathBuf>) -> ProjectResult<PathBuf> {
        let path = self.folder.join(folder.get_ref());
        if !path.is_dir() {
            let name = folder.get_ref().display();
            let problem = format!("there is no directory '{name}'; paths are relative to this file");
            return Err(self.error(folder.span(), &problem));
        }

        let real = self.resolve_permitted(&path, folder.span())?;
        Ok(shortest_path(&real))
    }

    /// Returns the canonical path, or an error at `span`. Scripts may read all module directories, so an untrusted
    /// project file must not name a directory that is outside its own tree and forbidden by --fs-root.
    fn resolve_permitted(&self, path: &Path, span: Range<usize>) -> ProjectResult<PathBuf> {
        let real = path.canonicalize();
        let real = real.map_err(|error| self.error(span.clone(), &error.to_string()))?;
        if !real.starts_with(self.folder) {
            let permitted = self.restrictions.permitted_path(&real, FinalSymlink::Follow);
            permitted.map_err(|error| ProjectError {
                kind: error.kind().to_owned(),
                ..self.error(span, error.message())
            })?;
        }
        Ok(real)
    }

    /// Applies `[cluster]`. When the servers start, these options are restricted like those of `fn cluster()`.
    fn apply_cluster(
        &self,
        table: &Spanned<BTreeMap<String, Spanned<Value>>>,
        cluster: &mut Map<String, Value>,
    ) -> ProjectResult<()> {
        for (key, value) in table.get_ref() {
            cluster.insert(key.clone(), self.cluster_value(key, value.get_ref()));
        }

        let Some(problem) = problem_of(cluster) else {
            return Ok(());
        };

        // Find a key that causes the problem on its own. If there is none, a combination of keys causes it.
        let culprit = table.get_ref().iter().find(|(key, _)| {
            let alone = Map::from_iter([((*key).clone(), cluster[*key].clone())]);
            problem_of(&alone).as_ref() == Some(&problem)
        });
        let remedy = "`agencysh doc cluster::launch` lists the options";
        Err(match culprit {
            Some((key, value)) => self.error(value.span(), &format!("cluster.{key}: {problem}; {remedy}")),
            None => self.error(table.span(), &format!("[cluster]: {problem}; {remedy}")),
        })
    }

    /// Resolves a path-valued option against the directory of this file.
    fn cluster_value(&self, key: &str, value: &Value) -> Value {
        match value.as_str() {
            Some(path) if PATH_OPTIONS.contains(&key) || (PROGRAM_OPTIONS.contains(&key) && path.contains('/')) => {
                self.folder.join(path).to_string_lossy().into()
            }
            _ => value.clone(),
        }
    }

    /// Returns the error `FILE:LINE: problem` for a range of bytes in the file.
    fn error(&self, span: Range<usize>, problem: &str) -> ProjectError {
        let line = self.text.bytes().take(span.start).filter(|byte| *byte == b'\n').count() + 1;
        let message = format!("{}:{line}: {problem}", self.name.display());
        ProjectError {
            kind: kinds::USAGE_PROJECT.to_owned(),
            message: agencysh_natives::escape_control_characters(&message),
        }
    }
}

/// The message with which `cluster::launch` would reject these options.
fn problem_of(options: &Map<String, Value>) -> Option<String> {
    agencysh_cluster::LaunchOptions::from_map(options)
        .err()
        .map(|error| with_causes(&error))
}
