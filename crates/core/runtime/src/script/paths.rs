//! The paths of scripts and modules.

use std::path::{Component, Path, PathBuf};

use agencysh_os::atomic_file::parent_folder;

use crate::library::Catalogue;

/// Where modules are found, besides the directory of the file that imports them. All paths are absolute.
#[derive(Clone)]
pub struct Search {
    /// The libraries, whose modules come before all files.
    pub catalogue: &'static Catalogue,
    /// The names of the embedding program's modules, which also come before all files.
    pub host_modules: Vec<String>,
    /// The directories for names that are not paths.
    pub module_path: Vec<PathBuf>,
    /// The working directory.
    pub working_dir: PathBuf,
    /// See [`crate::NativeContext::has_startup_directory`].
    pub has_startup_directory: bool,
}

/// Returns whether the name of a module is a relative or absolute path, rather than a name on the module path.
pub fn is_file_path(name: &str) -> bool {
    name == "." || name == ".." || ["./", "../", "/"].iter().any(|start| name.starts_with(start))
}

/// Returns whether the name of a file ends in a dot and `extension`.
pub fn has_extension(file: &Path, extension: &str) -> bool {
    file.extension().is_some_and(|own| own == extension)
}

/// Returns whether a file is JavaScript by its name. ArangoDB's tests load parts that are called `*.inc`.
///
/// A build without JavaScript needs this, too, so that it refuses such a file instead of reading it as Rhai.
pub fn is_javascript(file: &Path) -> bool {
    has_extension(file, "js") || has_extension(file, "inc")
}

/// Appends a suffix such as `.rhai` to a path, which may have an extension already.
pub fn suffixed(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}

/// Removes `.` and `..` from an absolute path, without access to the file system.
pub fn normalized(path: &Path) -> PathBuf {
    let mut parts = PathBuf::new();
    for part in path.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir => {
                parts.pop();
            }
            other => parts.push(other),
        }
    }
    parts
}

/// A file's path in its canonical directory. A link keeps its name and place, as imports are relative to it.
pub fn absolute_file(file: &Path) -> PathBuf {
    let absolute = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    let folder = absolute.parent().and_then(|folder| folder.canonicalize().ok());
    match (folder, file.file_name()) {
        (Some(folder), Some(name)) => folder.join(name),
        _ => absolute,
    }
}

/// Returns a canonical path as messages show it: relative if it is below the working directory.
pub fn shortest_path(path: &Path) -> PathBuf {
    let working_dir = std::env::current_dir().ok();
    match working_dir.and_then(|folder| path.strip_prefix(folder).ok()) {
        Some(relative) if relative == Path::new("") => ".".into(),
        relative => relative.unwrap_or(path).to_owned(),
    }
}

/// Returns the path that leads from a directory to a file. Both must be absolute and [`normalized`].
pub fn relative_path(file: &Path, directory: &Path) -> PathBuf {
    // Only the directories are compared, because the module `shape` may stand beside a directory `shape`.
    let parents = parent_folder(file).components();
    let common = parents
        .zip(directory.components())
        .take_while(|(ours, theirs)| ours == theirs)
        .count();

    let up = directory.components().skip(common).map(|_| Component::ParentDir);
    up.chain(file.components().skip(common)).collect()
}
