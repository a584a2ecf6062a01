//! The interface through which the REPL knows a language: whether an entry is complete, and how to run, complete and
//! show it.
//!
//! Every entry runs as Rhai, in one [`ReplSession`]. Another language translates its entries, and keeps its variables
//! as objects in that session. The default methods describe a language that needs neither.

use std::borrow::Cow;
use std::io;
use std::ops::{Deref, DerefMut};
use std::path::Path;

use agencysh_runtime::reference::NativeDoc;
use agencysh_syntax::cursor::CursorContext;
use rhai::Dynamic;

use crate::host::{Host, HostError, ReplSession};

/// A language of the prompt.
pub(crate) trait PromptLanguage: Sync {
    fn vocabulary(&self) -> &'static Vocabulary;

    // Reading an entry

    /// Returns whether an entry continues on the next line.
    fn is_incomplete(&self, session: &PromptSession, text: &str) -> bool;

    /// Returns whether lines end inside brackets or a string, which only a later line can close.
    fn has_open_end(&self, _lines: &str) -> bool {
        false
    }

    /// Returns whether a line is valid by itself, and therefore does not close such an open end.
    fn is_self_contained(&self, _line: &str) -> bool {
        false
    }

    /// Splits pasted code into the entries that run one after the other.
    fn split<'a>(&self, code: &'a str) -> Vec<Cow<'a, str>>;

    /// Returns whether the name of a file says that it is written in this language.
    fn is_source_file(&self, file: &Path) -> bool;

    /// Returns whether code for the prompt of another language is written in this one.
    fn recognizes(&self, _session: &PromptSession, _code: &str) -> bool {
        false
    }

    /// Says why an entry at the prompt of another language must not run, if it is at least partly written in this one.
    fn refusal(&self, _session: &PromptSession, _code: &str) -> Option<Refusal> {
        None
    }

    // Running it

    /// Returns the Rhai that runs an entry, which may be the text of a `file`; `None` if the entry is Rhai itself.
    ///
    /// # Errors
    /// The entry is invalid.
    fn translate(
        &self,
        _session: &PromptSession,
        _entry: &str,
        _file: Option<&Path>,
    ) -> Result<Option<TranslatedEntry>, HostError> {
        Ok(None)
    }

    /// Takes all that concerns Rhai out of the error of a translated entry, which has run as the source `name`.
    fn adapt_error(&self, _error: &mut HostError, _name: &str) {}

    /// Returns whether an entry has at most one statement, and no block or function in that.
    fn is_simple_statement(&self, entry: &str) -> bool;

    /// Returns a statement that throws a message.
    fn throw_statement(&self, message: &str) -> String;

    /// Returns the script that `:save` writes to `file`, if it is not the Rhai that has run. `entries` are those that
    /// this language has translated, and `other` is the label of the first one that it has not.
    ///
    /// # Errors
    /// The name of the file asks for this language, which cannot express the session.
    fn script(
        &self,
        _host: &Host,
        _file: &Path,
        _entries: &[SavedEntry],
        _other: Option<&str>,
    ) -> io::Result<Option<String>> {
        Ok(None)
    }

    // Variables

    /// Its variables and their values, by name.
    fn variables(&self, session: &ReplSession) -> Vec<(String, Dynamic)>;

    fn variable(&self, session: &ReplSession, name: &str) -> Option<Dynamic>;

    /// Returns whether it has declared a variable itself, which is therefore not one of the user's.
    fn is_predefined(&self, _session: &ReplSession, _name: &str, _value: &Dynamic) -> bool {
        false
    }

    /// Returns an expression in Rhai for one of its variables.
    fn expression(&self, session: &ReplSession, name: &str, value: &Dynamic) -> String;

    /// Returns a statement in Rhai that gives one of its variables the value of such an expression.
    fn assignment(&self, session: &ReplSession, name: &str, expression: &str) -> String;

    // Completion and help

    /// The names that may begin an expression, besides variables. That of a function ends in `(`.
    fn names(&self, session: &PromptSession) -> Vec<String>;

    /// Returns all words that may follow `before`, where that depends on its syntax. `None` leaves them to the REPL,
    /// which knows names, members, keys and the arguments of documented functions.
    fn words_at(&self, session: &PromptSession, context: &CursorContext<'_>, before: &str) -> Option<Vec<String>>;

    /// The methods that its entries can call on a type which the reference does not document.
    fn methods_of_type(&self, _type_name: &str) -> Vec<&'static str> {
        Vec::new()
    }

    /// The built-in methods of one of its objects, which the entries of every language can call.
    fn methods_of_object(&self, _value: &Dynamic) -> Vec<&'static str> {
        Vec::new()
    }

    /// If a namespace of the reference documents one of its objects, says what kind that is.
    fn object_kind(&self, _namespace: &str) -> Option<ObjectKind> {
        None
    }

    /// Returns how a function of such a namespace is written after a dot; `None` if it is not for users.
    fn member(&self, doc: &NativeDoc) -> Option<String> {
        Some(format!("{}(", doc.name))
    }

    // Showing a value

    /// Returns the module that takes the place of [`display`](super::display) for a value with one of its objects.
    fn display_module(&self, _session: &ReplSession, _value: &Dynamic) -> Option<&'static str> {
        None
    }
}

/// The words of a language that the REPL reads or writes.
pub(crate) struct Vocabulary {
    /// Its name in a sentence.
    pub(crate) title: &'static str,
    /// Its name for `:language`.
    pub(crate) name: &'static str,
    /// Its name in the prompt, which `:language` accepts too.
    pub(crate) short_name: &'static str,
    /// Its line in the output of `help`.
    pub(crate) help: &'static str,
    /// The function that would print help, if there were one.
    pub(crate) help_function: &'static str,
    /// The function, as Rhai calls it, that prints a value for a program that has piped this language in.
    pub(crate) print_function: &'static str,
    pub(crate) list_collections: &'static str,
    pub(crate) list_databases: &'static str,
    pub(crate) use_database: &'static str,
    /// The objects that its entries have without a declaration, each with its namespace in the reference.
    pub(crate) objects: &'static [(&'static str, &'static str)],
}

/// An entry that has been translated.
pub(crate) struct TranslatedEntry {
    /// What has to run first, as an entry of its own.
    pub(crate) declaration: Option<Declaration>,
    pub(crate) code: String,
}

/// An entry that has been translated and has run, for `:save`.
#[derive(Clone)]
pub(crate) struct SavedEntry {
    /// How messages name it.
    pub(crate) label: String,
    /// As it was typed.
    pub(crate) source: String,
    /// Whether the prompt has shown a value for it.
    pub(crate) has_value: bool,
    /// Whether a later entry has used that value as `_last`.
    pub(crate) is_value_used: bool,
}

/// The declaration of a name that the prompt has, but a file does not.
pub(crate) struct Declaration {
    /// In the language of the entry, for `:save`.
    pub(crate) source: &'static str,
    pub(crate) code: &'static str,
}

/// Why an entry has not run.
#[derive(Default)]
pub(crate) struct Refusal {
    pub(crate) message: &'static str,
    pub(crate) hint: String,
    /// Rhai to enter in its place.
    pub(crate) translation: Option<String>,
    /// How that differs.
    pub(crate) note: Option<String>,
    /// Why there is no translation.
    pub(crate) errors: Vec<HostError>,
}

/// An object whose methods are all functions of its namespace.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ObjectKind {
    /// Its other members are collections, which have this namespace.
    Database(&'static str),
    /// Its methods take paths of the agency.
    Agency,
    Other,
}

/// A session, and the language in which its entries are read.
pub(crate) struct PromptSession {
    pub(crate) language: &'static dyn PromptLanguage,
    session: ReplSession,
}

impl PromptSession {
    pub(crate) fn new(session: ReplSession, language: &'static dyn PromptLanguage) -> Self {
        Self { language, session }
    }

    /// The variables of its language and their values, by name.
    pub(crate) fn variables(&self) -> Vec<(String, Dynamic)> {
        self.language.variables(self)
    }

    pub(crate) fn variable(&self, name: &str) -> Option<Dynamic> {
        self.language.variable(self, name)
    }

    pub(crate) fn is_in(&self, language: &dyn PromptLanguage) -> bool {
        self.language.vocabulary().name == language.vocabulary().name
    }
}

impl Deref for PromptSession {
    type Target = ReplSession;

    fn deref(&self) -> &ReplSession {
        &self.session
    }
}

impl DerefMut for PromptSession {
    fn deref_mut(&mut self) -> &mut ReplSession {
        &mut self.session
    }
}
