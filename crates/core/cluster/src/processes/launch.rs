//! Derives the directory and the options of a cluster of processes from `LaunchOptions`.

use std::ffi::OsString;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use agencysh_model::bootstrap::initial_tree;
use agencysh_os::directory_lock::LOCK_FILE;
use agencysh_os::{atomic_file, temporary_folder};
use serde_json::Map;

use super::import::has_files;
use super::{ClusterOptions, ProcessClusterError, file_error};
use crate::{LaunchOptions, program_from_environment};

/// The file in the root directory to which the option `jwt_secret` is written.
pub(super) const SECRET_FILE: &str = "jwt-secret";

/// Maximum length of the option `name` in the name of a directory.
const MAX_FOLDER_NAME_CHARS: usize = 64;

impl LaunchOptions {
    /// Creates the directory of all files, a temporary one unless the options name one. Returns its absolute path.
    ///
    /// # Errors
    /// The directory cannot be created.
    pub fn create_root(&self) -> Result<(PathBuf, Option<tempfile::TempDir>), ProcessClusterError> {
        if let Some(root) = &self.root {
            std::fs::create_dir_all(root).map_err(file_error(root))?;
            return Ok((std::path::absolute(root).unwrap_or_else(|_| root.clone()), None));
        }

        let name = self.name.as_deref().map(folder_name).unwrap_or_default();
        let folder = temporary_folder::create(&name).map_err(file_error(&std::env::temp_dir()))?;
        Ok((folder.path().to_owned(), Some(folder)))
    }

    /// Options for a cluster of processes with all files below `root`.
    ///
    /// # Errors
    /// Fails if the options name no program, or the secret cannot be written.
    pub fn cluster_options(&self, root: &Path) -> Result<ClusterOptions, ProcessClusterError> {
        let program = self.server_program()?;

        // Without members nobody initializes the agency, but scripts expect the initial tree with every backend.
        let has_no_members = self.dbservers + self.coordinators == 0;
        let has_data = has_files(&root.join("agent1").join("data"));
        let needs_initial_tree = has_no_members && !has_data && !self.empty_agency;
        let contents = if needs_initial_tree {
            let tree = initial_tree(&uuid::Uuid::new_v4().to_string());
            Some(Map::from_iter([("arango".to_owned(), tree)]))
        } else {
            None
        };

        if let Some(file) = &self.jwt_secret_file
            && file.metadata().is_ok_and(|file| file.file_type().is_fifo())
        {
            let problem = "each server reads the JWT secret, so it has to be in a regular file";
            return Err(file_error(file)(std::io::Error::other(problem)));
        }

        // The servers get a file, since their command lines are visible to every user.
        let mut launch = self.clone();
        if let Some(secret) = launch.jwt_secret.take() {
            let file = root.join(SECRET_FILE);
            write_secret(root, &secret).map_err(file_error(&file))?;
            launch.jwt_secret_file = Some(file);
        }

        Ok(ClusterOptions {
            launch,
            program,
            data: root.to_owned(),
            port_base: None,
            output: std::path::absolute(&self.output_directory).ok(),
            topology: root.join("topology.json"),
            contents,
        })
    }

    /// The server binary, and the arguments that precede its options.
    fn server_program(&self) -> Result<Vec<OsString>, ProcessClusterError> {
        if let Some(arangod) = &self.arangod {
            return Ok(vec![arangod.into()]);
        }
        let program = match self.program.clone().or_else(program_from_environment) {
            Some(program) => program,
            None => self.default_program.clone().ok_or(ProcessClusterError::NoProgram)?,
        };
        Ok(vec![program.into(), "arangod".into()])
    }
}

/// Replaces characters that are unusual in directory names, and appends `-`.
fn folder_name(text: &str) -> String {
    let replaced = text
        .chars()
        .map(|letter| if letter.is_ascii_alphanumeric() { letter } else { '_' });
    replaced.take(MAX_FOLDER_NAME_CHARS).chain(['-']).collect()
}

/// Writes the secret into the directory of a cluster.
fn write_secret(root: &Path, secret: &str) -> std::io::Result<()> {
    let file = root.join(SECRET_FILE);
    // Any text can be a secret, so only the directory tells whether an earlier cluster has written the file.
    let is_of_user = !root.join(LOCK_FILE).exists() && std::fs::read(&file).is_ok_and(|old| old != secret.as_bytes());
    if is_of_user {
        let problem = "the file exists with other content, so it is not replaced; remove it, or use another directory";
        return Err(std::io::Error::other(problem));
    }
    atomic_file::write(&file, secret.as_bytes(), atomic_file::OWNER_ONLY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_secret_of_new_servers_cannot_come_from_a_pipe() {
        let folder = tempfile::tempdir().unwrap();
        let pipe = folder.path().join("pipe");
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
        let options = LaunchOptions {
            program: Some("agencysh".into()),
            jwt_secret_file: Some(pipe),
            ..LaunchOptions::default()
        };
        assert!(
            options
                .cluster_options(folder.path())
                .is_err_and(|error| error.kind() == "cluster.file")
        );
    }
}
