//! `init`: creates the first files of a test project.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file;
use clap::Args;

use super::{ExitCode, GlobalOptions, output};

/// Paths in the project, and their contents.
const FILES: [(&str, &str); 3] = [
    ("agencysh.toml", include_str!("project.toml.in")),
    ("tests/failover_test.rhai", include_str!("failover_test.rhai.in")),
    (".github/workflows/agencysh.yml", include_str!("workflow.yml.in")),
];

#[derive(Debug, Args)]
pub(super) struct InitArgs {
    /// Project directory; created if missing [default: the working directory]
    #[arg(value_name = "DIR")]
    folder: Option<PathBuf>,
}

pub(super) fn run(options: &GlobalOptions, args: &InitArgs) -> ExitCode {
    let folder = args.folder.clone().unwrap_or_default();

    for (name, text) in FILES {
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

/// Writes a new file, and creates its directories. Returns false if the path exists, even as a broken link.
fn create(project: &Path, name: &Path, text: &str) -> io::Result<bool> {
    if project.join(name).symlink_metadata().is_ok() {
        return Ok(false);
    }

    let path = atomic_file::path_below(project, name)?;
    std::fs::create_dir_all(atomic_file::parent_folder(&path))?;
    atomic_file::create(&path, text, atomic_file::DEFAULT_MODE).map(|()| true)
}
