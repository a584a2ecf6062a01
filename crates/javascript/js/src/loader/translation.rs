//! A translated script, with its mapping back to the lines and functions of the JavaScript.

use std::any::Any;
use std::ops::Range;
use std::sync::Arc;

use agencysh_runtime::language::Translation;
use agencysh_runtime::script::{Location, ScriptError, masked_within};
use rhai::{Expr, FnCallExpr, ScriptFuncDef};
use serde::{Deserialize, Serialize};

/// Functions of `js` that test a value. They neither fail nor run a script.
const VALUE_TESTS: [&str; 4] = ["identical", "is_list", "truthy", "typeof"];

/// How source code is run.
///
/// This decides whether top-level declarations such as `var x` become globals that other code can see, and whether the
/// code returns a result, as `eval("1 + 2")` returns 3.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Form {
    /// The file that a run starts with. It declares globals, unless it is a test file or has exports.
    Main,
    /// Code that is typed or given on the command line. It is treated like [`Self::Main`], but returns a result.
    Entry,
    /// A file that `require` loads. Its declarations are local to the file.
    Module,
    /// Code that `load` or `executeScript` runs. It declares globals and returns a result.
    Script,
    /// Code that `eval` runs in the global scope. It returns a result. `var` and `function` declare globals, while
    /// `let`, `const` and `class` stay local.
    GlobalEval,
    /// Code that `eval` runs in any other scope. It returns a result, and can use the listed variables of its caller.
    LocalEval(Vec<String>),
}

/// A script in memory, and the JavaScript that it was made from.
#[derive(Debug)]
pub struct TranslatedScript {
    /// The script in Rhai.
    pub text: String,
    /// The JavaScript.
    pub source: String,
    /// For each line of `text`, the line of `source`, from 1, or [`ADDED_LINE`].
    pub source_lines: Vec<usize>,
    /// The functions and classes of the JavaScript. The script refers to them by their index.
    pub functions: Vec<Arc<FunctionOrigin>>,
    /// The form for which it was translated.
    pub form: Form,
    /// The global names that it has replaced by their initial values.
    pub bound_globals: Vec<String>,
    /// The places that have no translation.
    pub findings: Vec<ScriptError>,
}

/// The source line number of a line that the translator has added.
pub const ADDED_LINE: usize = 0;

/// Begins the name of a closure's extra parameter, which `js::function` binds. The index of its origin follows.
pub const ORIGIN_PARAMETER: &str = "function__";

/// A function or class as it is written in JavaScript.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FunctionOrigin {
    /// Its own name, or that of the variable or property that it initializes. It may be empty.
    pub name: String,
    /// The number of parameters before the first optional one.
    pub length: usize,
    /// The text of its file. All functions of the file share it, so it is not serialized.
    #[serde(skip)]
    pub file_text: Arc<str>,
    /// Its bytes in that text.
    pub range: Range<usize>,
    /// Whether `new` accepts it, unlike an arrow function or a method.
    pub is_constructor: bool,
    /// Whether a call without a receiver gives it the global object as `this`, as happens outside of strict mode.
    pub has_global_this: bool,
    /// Whether it is known not to use `this`. Rhai calls a function faster than a method.
    pub ignores_this: bool,
    /// The name and the parameter count of its `fn`, unless it has become a closure.
    pub declaration: Option<(String, usize)>,
}

impl FunctionOrigin {
    /// Its source text.
    pub fn text(&self) -> &str {
        self.file_text.get(self.range.clone()).unwrap_or_default()
    }
}

impl TranslatedScript {
    /// Returns the script behind a translation that the runtime has kept.
    pub(crate) fn of(translation: &dyn Translation) -> Option<&Self> {
        let any: &dyn Any = translation;
        any.downcast_ref()
    }

    /// Returns the line of the JavaScript for a line of the script; both count from 1.
    pub fn source_line(&self, line: usize) -> usize {
        // An error at the end of the text may be positioned after its last line.
        let source_line = self
            .source_lines
            .get(line.saturating_sub(1))
            .or(self.source_lines.last());
        // An added line has no counterpart in the JavaScript, and is reported as its first line.
        source_line.map_or(1, |line| (*line).max(1))
    }

    /// Returns the location of a JavaScript line in the file `name`. Columns are not known, so the location points to
    /// the beginning of the code in that line.
    pub fn source_location(&self, name: &str, line: usize) -> Location {
        let text = self.source.lines().nth(line.saturating_sub(1)).unwrap_or_default();
        let indentation = text.chars().take_while(|letter| letter.is_whitespace()).count();
        let location = Location {
            source: name.to_owned(),
            line,
            column: Some(indentation + 1),
            text: Some(text.to_owned()),
        };
        masked_within(location, &self.source)
    }
}

impl Translation for TranslatedScript {
    fn original_location(&self, name: &str, line: usize) -> Location {
        self.source_location(name, self.source_line(line))
    }

    fn original_function(&self, function: &ScriptFuncDef) -> Option<usize> {
        // A closure has the index in the name of a parameter. A `fn` is found by its name and parameter count.
        let mut parameters = function.params.iter();
        if let Some(index) = parameters.find_map(|name| name.strip_prefix(ORIGIN_PARAMETER)) {
            return index.parse().ok();
        }

        let declaration = Some((function.name.to_string(), function.params.len()));
        self.functions
            .iter()
            .position(|origin| origin.declaration == declaration)
    }

    fn is_added_call(&self, line: Option<usize>, closure_parameters: Option<&[String]>) -> bool {
        // A closure without an origin does not stand for a function of the JavaScript.
        if let Some(parameters) = closure_parameters
            && !parameters.iter().any(|name| name.starts_with(ORIGIN_PARAMETER))
        {
            return true;
        }
        line.and_then(|line| self.source_lines.get(line - 1)) == Some(&ADDED_LINE)
    }

    fn may_call(&self, expression: &Expr) -> bool {
        match expression {
            Expr::FnCall(call, _) | Expr::MethodCall(call, _) => {
                !call.is_operator_call() && !is_test_of_variables(call)
            }
            // A property may have a getter.
            Expr::Property(..) => true,
            _ => false,
        }
    }

    fn findings(&self) -> &[ScriptError] {
        &self.findings
    }
}

/// Returns whether a call only applies one of `VALUE_TESTS` to variables, as `js::truthy(x)` does.
fn is_test_of_variables(call: &FnCallExpr) -> bool {
    call.is_qualified()
        && call.namespace.root() == "js"
        && VALUE_TESTS.contains(&call.name.as_str())
        && call.args.iter().all(|argument| matches!(argument, Expr::Variable(..)))
}

/// Returns the function of the JavaScript that has this index in a translation.
pub(crate) fn function_origin(translation: &dyn Translation, index: usize) -> Option<Arc<FunctionOrigin>> {
    TranslatedScript::of(translation)?.functions.get(index).cloned()
}
