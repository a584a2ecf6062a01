//! `init`: creates the first files of a test project.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file;
use clap::Args;

use crate::console::{ExitCode, GlobalOptions, output};

/// Paths in the project, and their contents.
const FILES: [(&str, &str); 4] = [
    ("agencysh.toml", include_str!("project.toml.in")),
    ("tests/failover_test.rhai", include_str!("failover_test.rhai.in")),
    (".github/workflows/agencysh.yml", include_str!("workflow.yml.in")),
    (".gitignore", "# reports, dumps and logs of agencysh\n/out/\n"),
];

/// Makes git ignore the output directory of a project that has a `.gitignore` already, which must not be changed.
const OUTPUT_GITIGNORE: (&str, &str) = ("out/.gitignore", "*\n");

#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// Project directory; created if missing [default: the working directory]
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
}

/// Creates the files that the project lacks. Existing files are never changed.
pub(crate) fn run(options: &GlobalOptions, args: &InitArgs) -> ExitCode {
    // The empty path stands for the working directory, so that messages show paths without `./`.
    let folder = args.folder.clone().unwrap_or_default();
    let mut files = FILES.to_vec();
    if lacks_output_directory(&folder.join(".gitignore")) {
        files.push(OUTPUT_GITIGNORE);
    }

    for (name, text) in files {
        let path = folder.join(name);
        match create(&folder, Path::new(name), text) {
            Ok(true) => output::write_line(&format!("created {}", path.display())),
            Ok(false) => output::write_line(&format!("kept    {}, which exists", path.display())),
            Err(error) => {
                let message = format!("cannot create '{}': {error}", path.display());
                return options.fail(&message, ExitCode::FAILED);
            }
        }
    }

    let folder = folder.to_string_lossy();
    let words = ["agencysh", "test", &folder]
        .into_iter()
        .filter(|word| !word.is_empty());
    output::note(&format!("next: {}", shlex::try_join(words).unwrap_or_default()));
    ExitCode::OK
}

/// Returns whether a `.gitignore` exists, but has no line for the output directory.
fn lacks_output_directory(gitignore: &Path) -> bool {
    if !gitignore.is_file() {
        return false;
    }
    let patterns = std::fs::read_to_string(gitignore).unwrap_or_default();
    !patterns.lines().any(|pattern| pattern.trim_matches('/') == "out")
}

/// Writes a new file, and creates its directories. Returns false if the path exists, even as a broken link.
fn create(project: &Path, name: &Path, text: &str) -> io::Result<bool> {
    if project.join(name).symlink_metadata().is_ok() {
        return Ok(false);
    }

    let path = atomic_file::path_below(project, name)?;
    std::fs::create_dir_all(atomic_file::parent_folder(&path))?;
    atomic_file::create(&path, text, atomic_file::DEFAULT_MODE).map(|()| true)
}
