//! Restriction of file access to directories.
//!
//! Symlinks and `..` are resolved first, as the system does, and the resolved path is used, so that neither leads out
//! of a directory. This does not protect against other processes that replace directories at the same time.

use std::ffi::OsString;
use std::io;
use std::path::{Component, Path, PathBuf};

/// Symlinks followed before `ELOOP`, as on Linux.
const MAX_SYMLINKS: usize = 40;

/// Treatment of a symlink at the end of a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FinalSymlink {
    /// Resolve it.
    Follow,
    /// Use the link itself.
    Keep,
}

/// Adds the components of a path to a stack, the first one on top.
fn push_components(stack: &mut Vec<OsString>, path: &Path) {
    stack.extend(path.components().rev().map(|part| part.as_os_str().to_owned()));
}

/// Resolves all symlinks and `..`. Missing components are kept.
///
/// Unlike `Path::canonicalize`, this therefore works for a file that is about to be created. Components move one at a
/// time from a stack to the result, and a link puts those of its target back on the stack. So a `..` after a link leads
/// to the parent of the target.
pub(super) fn resolve_symlinks(path: &Path, last: FinalSymlink) -> io::Result<PathBuf> {
    let mut remaining: Vec<OsString> = Vec::new();
    push_components(&mut remaining, &std::path::absolute(path)?);

    // A trailing slash follows the link.
    let has_trailing_slash = path.as_os_str().as_encoded_bytes().ends_with(b"/");

    let mut real = PathBuf::new();
    let mut links = 0;
    while let Some(part) = remaining.pop() {
        match Path::new(&part).components().next() {
            Some(Component::ParentDir) => {
                real.pop();
                continue;
            }
            Some(Component::CurDir) | None => continue,
            _ => real.push(&part),
        }

        if remaining.is_empty() && last == FinalSymlink::Keep && !has_trailing_slash {
            break;
        }

        let is_link = std::fs::symlink_metadata(&real).is_ok_and(|data| data.is_symlink());
        if is_link {
            links += 1;
            if links > MAX_SYMLINKS {
                return Err(io::Error::from_raw_os_error(nix::errno::Errno::ELOOP as i32));
            }
            let target = std::fs::read_link(&real)?;
            real.pop();
            // An absolute target starts with the root component, which resets `real` when it is pushed.
            push_components(&mut remaining, &target);
        }
    }

    Ok(real)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::sync::Arc;

    use super::*;
    use crate::{NativeContext, Permissions};

    struct Sandbox {
        folder: tempfile::TempDir,
        run: Arc<NativeContext>,
    }

    fn sandbox() -> Sandbox {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(folder.path().join("root/sub")).unwrap();
        std::fs::create_dir_all(folder.path().join("root-independent")).unwrap();
        std::fs::write(folder.path().join("secret"), "x").unwrap();
        let permissions = Permissions::all().files_below(&folder.path().join("root")).unwrap();
        Sandbox {
            folder,
            run: NativeContext::builder().permissions(permissions).build(),
        }
    }

    impl Sandbox {
        fn path(&self, name: &str) -> PathBuf {
            self.folder.path().join(name)
        }

        fn permits(&self, name: &str, last: FinalSymlink) -> bool {
            self.run.permitted_path(&self.path(name), last).is_ok()
        }
    }

    #[test]
    fn paths_below_a_directory_are_inside() {
        let sandbox = sandbox();
        for name in ["root", "root/", "root/sub/new", "root/sub/../x", "root/none/of/these"] {
            assert!(sandbox.permits(name, FinalSymlink::Follow), "{name}");
        }
    }

    #[test]
    fn parent_segments_and_longer_names_are_outside() {
        let sandbox = sandbox();
        for name in [
            "secret",
            "root/../secret",
            "root/none/../../secret",
            "root-independent/x",
            "root/..",
        ] {
            assert!(!sandbox.permits(name, FinalSymlink::Follow), "{name}");
        }
    }

    #[test]
    fn symlinks_to_the_outside_are_rejected() {
        let sandbox = sandbox();
        symlink(sandbox.path("secret"), sandbox.path("root/link")).unwrap();
        symlink("../../secret", sandbox.path("root/sub/relative")).unwrap();
        symlink(sandbox.path("not-there"), sandbox.path("root/dangling")).unwrap();
        symlink(sandbox.folder.path(), sandbox.path("root/up")).unwrap();

        for name in [
            "root/link",
            "root/sub/relative",
            "root/dangling",
            "root/up/secret",
            "root/up/new",
        ] {
            assert!(!sandbox.permits(name, FinalSymlink::Follow), "{name}");
        }

        assert!(
            sandbox.permits("root/link", FinalSymlink::Keep),
            "the link itself is inside"
        );
        assert!(
            !sandbox.permits("root/up/secret", FinalSymlink::Keep),
            "its directory is not"
        );
        assert!(
            !sandbox.permits("root/up/", FinalSymlink::Keep),
            "a slash follows the link"
        );
    }

    #[test]
    fn symlinks_inside_are_followed() {
        let sandbox = sandbox();
        symlink("sub", sandbox.path("root/alias")).unwrap();

        let permitted = sandbox
            .run
            .permitted_path(&sandbox.path("root/alias/file"), FinalSymlink::Follow);

        assert_eq!(
            *permitted.unwrap(),
            sandbox
                .path("root/sub/file")
                .canonicalize()
                .unwrap_or(sandbox.folder.path().canonicalize().unwrap().join("root/sub/file"))
        );
    }

    #[test]
    fn a_symlink_loop_is_an_error() {
        let sandbox = sandbox();
        symlink("b", sandbox.path("root/a")).unwrap();
        symlink("a", sandbox.path("root/b")).unwrap();

        let error = sandbox
            .run
            .permitted_path(&sandbox.path("root/a"), FinalSymlink::Follow)
            .unwrap_err();
        assert_eq!(error.kind(), "fs.failed");
    }
}
