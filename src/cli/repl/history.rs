//! History of the entered lines. The editor has all of them; its file, which only the owner can read, has no secrets.

use std::fs::{File, Permissions};
use std::os::unix::fs::{FileTypeExt, OpenOptionsExt, PermissionsExt};
use std::path::PathBuf;

use agencysh_logging::secrets::{is_secret_name, mask};
use agencysh_os::atomic_file::OWNER_ONLY;
use agencysh_syntax::tokens::{Token, TokenKind, tokenize};
use rustyline::Editor;
use rustyline::history::{FileHistory, History as _};

use super::command::ReplCommand;
use super::completion::namespace_of;
use super::cursor::{self, CursorContext, Receiver};
use super::helper::LineHelper;
use crate::cli::{doc, output};
use crate::host::ReplSession;

/// Maximum number of entries.
pub(super) const MAX_ENTRIES: usize = 2000;

/// Shorter secrets would match harmless entries.
const MIN_SECRET_LENGTH: usize = 4;

pub(super) struct History {
    /// `None` without a home directory, and after a write error.
    file: Option<PathBuf>,
    /// The entries for the file. The editor's own history is never written.
    stored: FileHistory,
    /// Secrets from the command line.
    secrets: Vec<String>,
}

impl History {
    /// Loads the entries of earlier sessions.
    pub(super) fn open(
        editor: &mut Editor<LineHelper, FileHistory>,
        file: Option<PathBuf>,
        secrets: Vec<String>,
    ) -> Self {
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

        Self { file, stored, secrets }
    }

    /// Appends an entry immediately, as parallel sessions share the file.
    pub(super) fn add(&mut self, editor: &mut Editor<LineHelper, FileHistory>, session: &ReplSession, entry: &str) {
        let is_exit = ReplCommand::parse(entry).is_some_and(|command| command.is_exit());
        if is_exit || entry.trim().is_empty() {
            return;
        }

        // an error in the editor's own history has no consequences
        let _ = editor.add_history_entry(entry.trim_end());
        if may_have_secret(session, entry, &self.secrets) {
            return;
        }

        let Some(file) = &self.file else { return };
        let appended = self.stored.add(entry.trim_end()).and_then(|_| {
            self.stored.append(file)?;
            // an existing file may be readable by others
            Ok(std::fs::set_permissions(file, Permissions::from_mode(OWNER_ONLY))?)
        });
        if let Err(error) = appended {
            output::eprintln(&format!("cannot write the history '{}': {error}", file.display()));
            self.file = None;
        }
    }
}

/// Returns whether code contains one of the `known` secrets, or looks as if it contained another.
pub(super) fn may_have_secret(session: &ReplSession, code: &str, known: &[String]) -> bool {
    // A variable such as `jwtKey` may hold a secret, although a member of that name is not masked.
    let lower = code.to_lowercase();
    code.split(|letter: char| !letter.is_alphanumeric()).any(is_secret_name)
        || ["token", "jwt"].iter().any(|word| lower.contains(word))
        || known
            .iter()
            .any(|secret| secret.len() >= MIN_SECRET_LENGTH && code.contains(secret.as_str()))
        || mask(code) != code
        || has_password_argument(session, code)
}

/// Returns whether an entry calls one of arangosh's functions that take a password as a plain argument.
fn has_password_argument(session: &ReplSession, entry: &str) -> bool {
    let mut tokens = tokenize(entry);
    tokens.retain(|token| !token.is_trivia());

    let has_user_call = tokens.iter().enumerate().any(|(index, name)| {
        // The second argument of a collection's methods is an object, which a password never is.
        ["save", "update", "replace", "isValid"].contains(&name.text(entry))
            && second_argument(entry, &tokens[index + 1..]).is_some_and(|start| !["{", "#{"].contains(&start))
            && may_be_users_module(session, &entry[..name.start])
    });
    has_user_call
        || ["reconnect(", "reconnectRetry(", "create_user("]
            .iter()
            .any(|call| entry.contains(call))
}

/// Returns the first token of a call's second argument. `tokens` start at the call's parenthesis.
fn second_argument<'a>(entry: &'a str, tokens: &[Token]) -> Option<&'a str> {
    let mut depth = 0;
    for pair in tokens.windows(2) {
        match pair[0].kind {
            TokenKind::Open => depth += 1,
            _ if depth == 0 => break,
            TokenKind::Close => depth -= 1,
            _ if depth == 1 && pair[0].text(entry) == "," => return Some(pair[1].text(entry)),
            _ => {}
        }
    }
    None
}

/// Returns false if the function that follows `before` is known to belong to something other than `@arangodb/users`.
fn may_be_users_module(session: &ReplSession, before: &str) -> bool {
    match cursor::context(before) {
        // The entry itself may assign the module to a variable that has another value now.
        _ if before.contains("/users") || before.contains('=') => true,
        // The inferred type of a call's result is not certain enough.
        Some((CursorContext::Member { receiver }, _)) if !matches!(receiver, Receiver::Expression(_)) => {
            namespace_of(session, &receiver).is_none_or(|namespace| namespace == "arangosh/users")
        }
        Some((CursorContext::ModuleItem { module }, _)) => !doc::namespaces().contains(&module),
        _ => true,
    }
}
