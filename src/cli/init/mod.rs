//! `init`: the first files of a project of tests.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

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
    /// Folder of the project; created if missing [default: the working directory]
    folder: Option<PathBuf>,
}

pub(super) fn run(options: &GlobalOptions, args: &InitArgs) -> ExitCode {
    let folder = args.folder.clone().unwrap_or_default();

    for (name, text) in FILES {
        let path = folder.join(name);
        match create(&path, text) {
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

/// Writes a new file, and creates its folders. Returns false if the path exists, even as a broken link.
fn create(path: &Path, text: &str) -> io::Result<bool> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }

    match File::create_new(path) {
        Ok(mut file) => file.write_all(text.as_bytes()).map(|()| true),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
        Err(error) => Err(error),
    }
}
