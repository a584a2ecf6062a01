//! The kinds of files, and the part of their rule that concerns Rhai.
//!
//! Commands do not call this module. They ask `agencysh_runtime::script::file_kind::classify`, which also knows
//! JavaScript.

use std::path::{Path, PathBuf};

use crate::index::ScriptIndex;
use crate::test_file::{has_test_name, may_have_tests};

/// The kind of a file, judging by its name and its text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FileKind {
    /// A file without tests. In Rhai, any such file can also be imported.
    Script,
    /// A file that only runs as a part of others: JavaScript with exports, or an include file (`NAME.inc`) and its
    /// translation.
    Module,
    /// A Rhai file whose tests the test runner calls.
    Test,
    /// A suite for jsunity, or its translation.
    Suite,
    /// A spec for mocha, or its translation.
    Spec,
    /// JavaScript that only stands for its port, which is the Rhai file at this path.
    Forwarder(PathBuf),
    /// It may be a test, which must not be overlooked, or a maintenance script, which a search must not execute.
    Uncertain(Uncertainty),
}

/// Why the kind of a file is uncertain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Uncertainty {
    /// It seems to define tests, but does not have the name of a test file.
    NoTestName,
    /// It has the name of a spec or runs mocha, but declares no test.
    NoDeclaration,
    /// It declares tests for mocha, but does not have the name of a spec.
    NoSpecName,
    /// It calls jsunity in code that may or may not run when it is loaded.
    IndirectRun,
}

impl FileKind {
    /// Returns whether the file gets mocha's functions when it is executed.
    pub fn runs_as_spec(&self) -> bool {
        matches!(self, Self::Spec | Self::Uncertain(Uncertainty::NoDeclaration))
    }

    /// Returns whether the file is certainly a test for jsunity or mocha.
    pub fn is_suite_or_spec(&self) -> bool {
        matches!(self, Self::Suite | Self::Spec)
    }

    /// Returns whether the file was written for a test framework.
    pub fn uses_framework(&self) -> bool {
        matches!(
            self,
            Self::Suite | Self::Uncertain(Uncertainty::NoSpecName | Uncertainty::IndirectRun)
        ) || self.runs_as_spec()
    }
}

/// The kind of a file, and how its tests have to be started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Classification {
    /// The kind of the file.
    pub kind: FileKind,
    /// Whether it was written for jsunity or mocha, and so expects the servers that ArangoDB's runner starts.
    pub uses_framework: bool,
    /// Whether it has tests that running it as a script would leave out.
    pub needs_runner: bool,
    /// Whether running it as a script runs all the tests that it has, as is usual in arangosh.
    pub runs_itself: bool,
}

impl Classification {
    /// The classification of a file in JavaScript, which follows from its kind.
    pub fn of_javascript(kind: FileKind) -> Self {
        Self {
            uses_framework: kind.uses_framework(),
            needs_runner: false,
            runs_itself: true,
            kind,
        }
    }
}

/// What a Rhai file has to do with the test frameworks of another language. By default, it has nothing to do with them.
#[derive(Debug, Default)]
pub struct FrameworkUse {
    /// Its kind, if it makes a framework run tests while it is loaded.
    pub kind: Option<FileKind>,
    /// Whether it imports a framework, and has a function with the name of a test.
    pub has_tests: bool,
    /// Whether it makes a framework run its test functions.
    pub runs_test_functions: bool,
    /// Whether `port` has written it.
    pub is_translation: bool,
    /// Whether it has been written by hand, and counts as the port of the suite or spec of the same name beside it.
    pub is_beside_suite: bool,
}

/// Classifies a Rhai file.
pub fn classify_rhai(path: &Path, text: &str, framework: FrameworkUse) -> Classification {
    // Most files need not be indexed, which takes long for a large one.
    let index = ScriptIndex::new(if may_have_tests(text) { text } else { "" }.to_owned());
    let has_test_name = has_test_name(path);
    let is_included = path.with_extension("").extension().is_some_and(|inner| inner == "inc");

    let FrameworkUse {
        is_translation,
        is_beside_suite,
        ..
    } = framework;
    let runs_framework = framework.kind.is_some();
    let uses_framework = runs_framework || is_beside_suite || framework.has_tests;

    // `jsunity::run` and `mocha::run` leave out a function `test_…` that has been added to a ported file.
    let omits_tests = index.has_test_functions() && !framework.runs_test_functions;
    let needs_runner = if uses_framework {
        omits_tests
    } else {
        // A file with another name is an ordinary script for `run`, unless it would do nothing.
        index.defines_tests() && (has_test_name || !index.has_top_level_call())
    };

    let kind = match framework.kind {
        _ if is_included && !has_test_name => FileKind::Module,
        Some(FileKind::Uncertain(_)) if has_test_name && !is_translation => FileKind::Test,
        Some(FileKind::Suite | FileKind::Spec) if omits_tests => FileKind::Test,
        Some(kind) => kind,
        None if has_test_name || is_beside_suite => FileKind::Test,
        None if uses_framework || index.defines_tests() => FileKind::Uncertain(Uncertainty::NoTestName),
        None => FileKind::Script,
    };
    Classification {
        kind,
        uses_framework,
        needs_runner,
        // A translation may leave the call of jsunity to a helper.
        runs_itself: (runs_framework || is_translation) && !omits_tests,
    }
}
