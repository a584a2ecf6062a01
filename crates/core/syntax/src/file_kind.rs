//! The kinds of files, and the part of their rule that concerns Rhai.
//!
//! Commands do not call this module. They ask `agencysh_runtime::script::file_kind::classify`, which also knows
//! JavaScript.

use std::path::{Path, PathBuf};

use crate::index::ScriptIndex;
use crate::test_file::{
    FRAMEWORK_MODULES, JSUNITY, MOCHA, TEST_PREFIX, framework_calls, has_test_name, may_have_tests,
};

/// The functions of `arangosh/mocha` that declare tests.
const DECLARING_FUNCTIONS: [&str; 4] = ["describe", "it", "xdescribe", "xit"];

/// The functions of jsunity and mocha that run tests or report them.
const RUNNING_FUNCTIONS: [&str; 3] = ["done", "run", "run_tests"];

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

    fn uses_framework(&self) -> bool {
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

/// How a Rhai file is related to JavaScript.
#[derive(Debug, PartialEq, Eq)]
pub enum Origin {
    /// `port` has written it.
    Translation {
        /// The kind of the JavaScript at that time.
        source_kind: FileKind,
        /// Whether it has been changed by hand since.
        is_edited: bool,
    },
    /// It has been written by hand, and counts as the port of the suite or spec of the same name beside it.
    BesideSuite,
    /// It has been written by hand, and has no suite or spec beside it.
    Independent,
}

/// Classifies a Rhai file.
pub fn classify_rhai(path: &Path, text: &str, origin: Origin) -> Classification {
    // Most files need not be indexed, which takes long for a large one.
    let index = ScriptIndex::new(if may_have_tests(text) { text } else { "" }.to_owned());
    let has_test_name = has_test_name(path);
    let is_included = path.with_extension("").extension().is_some_and(|inner| inner == "inc");

    let is_translation = matches!(origin, Origin::Translation { .. });
    let is_beside_suite = origin == Origin::BesideSuite;
    let framework_kind = framework_kind(&index, origin);
    let runs_framework = framework_kind.is_some();
    let uses_framework = runs_framework || is_beside_suite || has_tests_for_framework(&index);

    // `jsunity::run` and `mocha::run` leave out a function `test_…` that has been added to a ported file.
    let omits_tests = index.has_test_functions() && !index.runs_own_tests();
    let needs_runner = if uses_framework {
        omits_tests
    } else {
        // A file with another name is an ordinary script for `run`, unless it would do nothing.
        index.defines_tests() && (has_test_name || !index.has_top_level_call())
    };

    let kind = match framework_kind {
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

/// The kind of a script that makes jsunity or mocha run tests while it is loaded.
fn framework_kind(index: &ScriptIndex, origin: Origin) -> Option<FileKind> {
    // A translation has the kind of its source. After an edit, it stays a suite or a spec while it names the framework.
    if let Origin::Translation { source_kind, is_edited } = origin {
        let names_framework = FRAMEWORK_MODULES.iter().any(|module| index.text.contains(module));
        if !is_edited && !source_kind.uses_framework() {
            return None;
        }
        if !is_edited || (names_framework && source_kind.is_suite_or_spec()) {
            return Some(source_kind);
        }
    }

    let runs = |module| framework_calls(index, &[module], &RUNNING_FUNCTIONS).any(|call| index.runs_at_load(call));
    let declares_test = || framework_calls(index, &[MOCHA], &DECLARING_FUNCTIONS).next().is_some();
    if runs(MOCHA) && declares_test() {
        Some(FileKind::Spec)
    } else if runs(JSUNITY) {
        Some(FileKind::Suite)
    } else if runs(MOCHA) {
        Some(FileKind::Uncertain(Uncertainty::NoDeclaration))
    } else {
        None
    }
}

/// Returns whether a script imports jsunity or mocha, and has a function with the name of a test.
fn has_tests_for_framework(index: &ScriptIndex) -> bool {
    index.imports().any(|(path, _)| FRAMEWORK_MODULES.contains(&path))
        && index.functions().any(|function| function.name.starts_with(TEST_PREFIX))
}
