//! Finds the files below a directory, for `test`, `check`, `fmt`, `port` and the language server.
//!
//! It skips hidden directories, `node_modules` and Cargo's `target`. It also skips devices and pipes, since reading
//! them might never end. A link that leads nowhere counts as a file, so that reading it fails.

use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::path::{Path, PathBuf};

/// The prefixes of the lock files of Emacs, and of the metadata that macOS puts beside a file.
const COMPANION_PREFIXES: [&str; 2] = [".#", "._"];

/// What a walk does with a symbolic link to a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkedFolders {
    /// It enters the directory, unless it has been there.
    Follow,
    /// It yields [`Found::LinkedFolder`]. This is for commands that write, as a link may lead to any of the user's
    /// files.
    Name,
}

/// An item of a [`Walk`].
#[derive(Debug)]
pub enum Found {
    /// A file.
    File(PathBuf),
    /// A link to a directory that is not entered.
    LinkedFolder(PathBuf),
}

/// A file or directory does not exist or cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read '{}'", .path.display())]
pub struct WalkError {
    /// The path.
    pub path: PathBuf,
    /// Cause.
    pub source: io::Error,
}

/// An iterator over the files below a directory, in no particular order.
pub struct Walk<'a> {
    links: LinkedFolders,
    is_excluded: Box<dyn FnMut(&Path) -> bool + 'a>,
    /// The directories to read. Links come last, so that a file is found under its real path if it has one here.
    folders: VecDeque<PathBuf>,
    /// The canonical paths of those that have been read.
    visited: BTreeSet<PathBuf>,
    found: Vec<Found>,
}

impl<'a> Walk<'a> {
    /// Starts at a directory, which may have any name.
    pub fn new(root: &Path, links: LinkedFolders) -> Self {
        Self {
            links,
            is_excluded: Box::new(|_| false),
            folders: VecDeque::from([root.to_owned()]),
            visited: BTreeSet::new(),
            found: Vec::new(),
        }
    }

    /// Leaves out the files and directories for which `is_excluded` is true.
    #[must_use]
    pub fn without(self, is_excluded: impl FnMut(&Path) -> bool + 'a) -> Self {
        Self {
            is_excluded: Box::new(is_excluded),
            ..self
        }
    }

    #[expect(clippy::disallowed_methods, reason = "the user names the directory")]
    fn read(&mut self, folder: &Path) -> io::Result<()> {
        if !self.visited.insert(folder.canonicalize()?) {
            return Ok(());
        }
        let entries = std::fs::read_dir(folder)?.map(|entry| Ok(entry?.path()));
        let mut paths: Vec<PathBuf> = entries.collect::<io::Result<_>>()?;
        // Of two links to one directory, the same one has to be followed each time.
        paths.sort();

        for path in paths {
            if is_skipped(&path) || (self.is_excluded)(&path) {
                continue;
            }
            if !path.is_dir() {
                self.found.push(Found::File(path));
            } else if !path.is_symlink() {
                self.folders.push_front(path);
            } else if self.links == LinkedFolders::Follow {
                self.folders.push_back(path);
            } else {
                self.found.push(Found::LinkedFolder(path));
            }
        }
        Ok(())
    }
}

impl Iterator for Walk<'_> {
    type Item = Result<Found, WalkError>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.found.is_empty() {
            let path = self.folders.pop_front()?;
            if let Err(source) = self.read(&path) {
                return Some(Err(WalkError { path, source }));
            }
        }
        self.found.pop().map(Ok)
    }
}

fn is_skipped(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if path.is_dir() {
        return name.starts_with('.') || name == "node_modules" || (name == "target" && is_of_cargo(path));
    }
    let is_special = path.exists() && !path.is_file();
    is_special || COMPANION_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

fn is_of_cargo(target: &Path) -> bool {
    target.join("CACHEDIR.TAG").is_file() || target.with_file_name("Cargo.toml").is_file()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn each_directory_is_read_once_and_only_foreign_ones_are_skipped() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in [
            "tests/target/a",
            "tests/z/b",
            "tests/z/._b",
            "tests/built/target/CACHEDIR.TAG",
            "tests/node_modules/c",
            "tests/.git/d",
            "shared/e",
        ] {
            std::fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            std::fs::write(at(name), "").unwrap();
        }
        for (link, target) in [
            ("alias", "z"),
            ("cycle", "."),
            ("far", "../shared"),
            ("lost", "nowhere"),
        ] {
            symlink(target, at("tests").join(link)).unwrap();
        }

        let names = |links| {
            let found = Walk::new(&at("tests"), links).map(|found| match found.unwrap() {
                Found::File(path) | Found::LinkedFolder(path) => path.strip_prefix(at("tests")).unwrap().to_owned(),
            });
            BTreeSet::from_iter(found)
        };
        let expected = |names: &[&str]| BTreeSet::from_iter(names.iter().map(PathBuf::from));
        assert_eq!(
            names(LinkedFolders::Follow),
            expected(&["far/e", "lost", "target/a", "z/b"])
        );
        assert_eq!(
            names(LinkedFolders::Name),
            expected(&["alias", "cycle", "far", "lost", "target/a", "z/b"])
        );
    }
}
