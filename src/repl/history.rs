//! History of the entered lines. The editor has them as typed. In the file, which only the owner can read, secrets are
//! masked.

use std::fs::{File, Permissions};
use std::os::unix::fs::{FileTypeExt, OpenOptionsExt, PermissionsExt};
use std::path::PathBuf;

use agencysh_logging::secrets::mask_source;
use agencysh_os::atomic_file::OWNER_ONLY;
use rustyline::Editor;
use rustyline::history::{FileHistory, History as _};

use super::command::ReplCommand;
use super::helper::LineHelper;
use crate::console::output;

/// Maximum number of entries.
pub(super) const MAX_ENTRIES: usize = 2000;

pub(super) struct ReplHistory {
    /// `None` without a home directory, and after a write error.
    file: Option<PathBuf>,
    /// The entries for the file. The editor's own history is never written.
    stored: FileHistory,
}

impl ReplHistory {
    /// Loads the entries of earlier sessions.
    pub(super) fn open(editor: &mut Editor<LineHelper, FileHistory>, file: Option<PathBuf>) -> Self {
        // `/dev/null` turns the history off, and must not get the mode of a history file.
        let file = file.filter(|file| !file.metadata().is_ok_and(|data| data.file_type().is_char_device()));
        let mut stored = FileHistory::new();
        let _ = stored.set_max_len(MAX_ENTRIES);
        if let Some(file) = &file {
            // Create the file now, so that parallel sessions append instead of overwriting each other's first entry. An
            // error is reported when the first entry is written.
            let _ = File::options().append(true).create(true).mode(OWNER_ONLY).open(file);
            let _ = editor.load_history(file);
            let _ = stored.load(file);
        }

        Self { file, stored }
    }

    /// Appends an entry immediately, as parallel sessions share the file.
    pub(super) fn add(&mut self, editor: &mut Editor<LineHelper, FileHistory>, entry: &str) {
        let is_exit = ReplCommand::parse(entry).is_some_and(|command| command.is_exit());
        if is_exit || entry.trim().is_empty() {
            return;
        }

        // An error in the editor's own history has no consequences.
        let _ = editor.add_history_entry(entry.trim_end());

        let Some(file) = &self.file else { return };
        let appended = self.stored.add(&mask_source(entry.trim_end())).and_then(|_| {
            self.stored.append(file)?;
            // An existing file may be readable by others.
            Ok(std::fs::set_permissions(file, Permissions::from_mode(OWNER_ONLY))?)
        });
        if let Err(error) = appended {
            output::eprintln(&format!("cannot write the history '{}': {error}", file.display()));
            self.file = None;
        }
    }
}
