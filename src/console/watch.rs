//! `--watch`: waits for changes of scripts and of the files that they import.
//!
//! Files are polled for their modification time and size. A run reports each import before it reads the file, so an
//! edit during the run is noticed afterwards. A change affects all scripts that import the file, even indirectly.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use agencysh_os::lock;
use agencysh_runtime::script::paths::{absolute_file, shortest_path};

use crate::console::{interrupt, output};

/// Time between two polls. Scripts run again only after a poll that finds no further changes, because editors write
/// files in several steps.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Maximum time between two polls, for large directories.
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The pause after a poll is this many times the poll's duration, which limits the load for large directories.
const PAUSE_FACTOR: u32 = 10;

/// Maximum number of files in a message.
const MAX_LISTED_FILES: usize = 5;

/// Modification time and size; `None` if the file does not exist.
type FileVersion = Option<(SystemTime, u64)>;

/// The files that scripts depend on. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct FileWatch(Arc<Mutex<WatchedFiles>>);

#[derive(Debug, Default)]
struct WatchedFiles {
    /// The version of each file at the last poll, or from before the file was first read.
    versions: BTreeMap<PathBuf, FileVersion>,
    /// Pairs of an importing script and the file that it imports.
    imports: BTreeSet<(PathBuf, PathBuf)>,
}

impl FileWatch {
    /// Watches scripts that have not been read yet.
    pub(crate) fn new(scripts: &[PathBuf]) -> Self {
        let watch = Self::default();
        lock(&watch.0).find_changes(scripts);
        watch
    }

    /// Adds an imported file that has not been read yet.
    pub(crate) fn add_import(&self, importer: &Path, file: &Path) {
        let mut files = lock(&self.0);
        files
            .versions
            .entry(file.to_owned())
            .or_insert_with(|| version_of(file));
        files.imports.insert((importer.to_owned(), file.to_owned()));
    }

    /// Adds the paths at which a script may have a file `agencysh.toml`.
    pub(crate) fn add_project_files(&self, script: &Path, files: Vec<PathBuf>) {
        for file in files {
            self.add_import(script, &shortest_path(&file));
        }
    }

    /// Waits for changes and returns the scripts that they affect; `None` after Ctrl-C. `find_scripts` returns the
    /// current scripts.
    pub(crate) fn wait(&self, find_scripts: impl Fn() -> Vec<PathBuf>) -> Option<Vec<PathBuf>> {
        let mut changed = BTreeSet::new();
        let mut is_announced = false;
        while !interrupt::is_pressed() {
            let begin = Instant::now();
            let mut scripts = find_scripts();
            let mut files = lock(&self.0);
            if !is_announced {
                let watched = files.existing(&scripts);
                output::eprintln(&format!("waiting for changes to {}", name_list(&watched)));
                is_announced = true;
            }

            let new = files.find_changes(&scripts);
            // Changes accumulate until a poll finds no more. If they affect no script, the wait goes on.
            if new.is_empty() && !changed.is_empty() {
                let affected = files.take_affected(&changed);
                scripts.retain(|script| affected.contains(script));
                if !scripts.is_empty() {
                    output::eprintln(&format!("changed: {}", name_list(&changed)));
                    return Some(scripts);
                }
                changed.clear();
            }

            drop(files);
            changed.extend(new);
            std::thread::sleep((begin.elapsed() * PAUSE_FACTOR).clamp(POLL_INTERVAL, MAX_POLL_INTERVAL));
        }

        None
    }
}

impl WatchedFiles {
    /// Returns new scripts, and the files that have changed since the last call.
    fn find_changes(&mut self, scripts: &[PathBuf]) -> Vec<PathBuf> {
        for script in scripts {
            // An unknown script starts as a missing file, so the loop below reports it as changed.
            self.versions.entry(script.clone()).or_default();
        }

        let mut changed = Vec::new();
        for (file, known) in &mut self.versions {
            let version = version_of(file);
            if version != *known {
                *known = version;
                changed.push(file.clone());
            }
        }
        changed
    }

    /// Returns the changed files and all their importers. Forgets their imports, which the next run reports again.
    fn take_affected(&mut self, changed: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
        let mut affected = changed.clone();
        loop {
            let importers: Vec<PathBuf> = self
                .imports
                .iter()
                .filter(|(importer, file)| affected.contains(file) && !affected.contains(importer))
                .map(|(importer, _)| importer.clone())
                .collect();
            if importers.is_empty() {
                break;
            }
            affected.extend(importers);
        }

        self.imports.retain(|(importer, _)| !affected.contains(importer));
        affected
    }

    /// The scripts and the files that they import, excluding files that do not exist.
    fn existing(&self, scripts: &[PathBuf]) -> BTreeSet<PathBuf> {
        let files = scripts.iter().chain(self.imports.iter().map(|(_, file)| file));
        files
            .filter(|file| self.versions.get(*file).is_some_and(Option::is_some))
            .cloned()
            .collect()
    }
}

fn version_of(file: &Path) -> FileVersion {
    let metadata = std::fs::metadata(file).ok()?;
    Some((metadata.modified().ok()?, metadata.len()))
}

fn name_list(files: &BTreeSet<PathBuf>) -> String {
    // Imports and the translator spell the same file differently.
    let files: BTreeSet<PathBuf> = files.iter().map(|file| shortest_path(&absolute_file(file))).collect();
    let names: Vec<String> = files
        .iter()
        .take(MAX_LISTED_FILES)
        .map(|file| file.display().to_string())
        .collect();
    if files.is_empty() {
        return "the scripts".to_owned();
    }
    match files.len().saturating_sub(MAX_LISTED_FILES) {
        0 => names.join(", "),
        more => format!("{} and {more} more", names.join(", ")),
    }
}
