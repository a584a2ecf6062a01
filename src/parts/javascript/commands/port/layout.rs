//! Where the scripts go: beside their sources, or below --output.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use agencysh_js::loader::lookup::script_path;
use agencysh_os::atomic_file;
use agencysh_runtime::script::paths::{absolute_file, shortest_path};

use super::error::PortError;

/// Decides where one run of `port` writes its scripts. Source paths are canonical.
pub(super) struct OutputLayout {
    /// The directories named on the command line.
    folders: Vec<PathBuf>,
    /// The parent directories of the files named on the command line.
    parents: Vec<PathBuf>,
    output: Option<PathBuf>,
    /// The source of each script so far.
    sources: HashMap<PathBuf, PathBuf>,
}

impl OutputLayout {
    pub(super) fn new(paths: &[PathBuf], output: Option<&Path>) -> Self {
        let (folders, files): (Vec<_>, Vec<_>) = paths.iter().partition(|path| path.is_dir());
        Self {
            folders: folders.iter().filter_map(|folder| folder.canonicalize().ok()).collect(),
            parents: files
                .iter()
                .filter_map(|file| Some(absolute_file(file).parent()?.to_owned()))
                .collect(),
            output: output.map(Path::to_owned),
            sources: HashMap::new(),
        }
    }

    /// Returns the path for the script of a source.
    ///
    /// # Errors
    /// The script has no place below --output, or its path is already taken by another script.
    pub(super) fn script_path(&mut self, source: &Path, module_path: &[PathBuf]) -> Result<PathBuf, PortError> {
        let script = script_path(source);
        let path = match &self.output {
            None => shortest_path(&script),
            Some(output) => {
                // Below --output, a script keeps its path relative to the first of these that contains it. With `port
                // tests --output out`, `tests/a/b.js` becomes `out/a/b.rhai`.
                let bases = [&self.folders[..], module_path, &self.parents];
                let relative = bases.iter().find_map(|folders| relative_to(folders, &script));
                let relative = relative.ok_or(PortError::OutsideOfOutput)?;
                atomic_file::path_below(output, relative).map_err(PortError::SymbolicLink)?
            }
        };

        let owner = self.sources.entry(path.clone()).or_insert_with(|| source.to_owned());
        if owner != source {
            let other = shortest_path(owner);
            return Err(PortError::PathTaken { path, other });
        }
        Ok(path)
    }

    /// Returns the directories below --output that have the scripts of the modules in `module_path`.
    ///
    /// A module directory outside of the named directories maps to --output itself, as in `script_path`.
    pub(super) fn output_module_path(&self, module_path: &[PathBuf]) -> Vec<PathBuf> {
        let Some(output) = &self.output else { return Vec::new() };
        module_path
            .iter()
            .map(|folder| output.join(relative_to(&self.folders, folder).unwrap_or(Path::new(""))))
            .collect()
    }
}

/// Returns a path relative to the first directory that contains it.
fn relative_to<'a>(folders: &[PathBuf], path: &'a Path) -> Option<&'a Path> {
    folders.iter().find_map(|folder| path.strip_prefix(folder).ok())
}
