//! Prepares parsed scripts for linking.

use std::sync::atomic::Ordering;

use rhai::{
    AST, ASTNode, Expr, FnCallExpr, FnPtr, ImmutableString, Namespace, ParseError, Position, Shared, Stmt, Token,
};

use super::{Linker, POINTER_TO, hidden_methods};
use crate::lock;
use crate::script::{breakpoints, stdlib};

/// Maximum number of attempts to make the closure names of a file unique among all files.
const MAX_ATTEMPTS: usize = 100;

/// Number of those attempts that shift a closure by just one column, which keeps the columns in errors nearly right.
const SINGLE_STEPS: usize = 2;

/// The constructs of a script that matter for parsing and linking.
#[derive(Default)]
pub(crate) struct Usage {
    /// The aliases of its imports.
    pub(crate) aliases: Vec<ImmutableString>,
    /// Whether `f!(…)` or `eval` may give it names that it does not declare.
    pub(crate) has_dynamic_names: bool,
    /// Whether it uses a namespace whose functions load modules: `js`, or one of [`stdlib::PRELUDE`].
    loads_modules: bool,
    /// Whether it has a breakpoint, at which the inputs of a REPL may call its functions.
    has_breakpoint: bool,
    /// Whether it calls `Fn`.
    has_named_pointers: bool,
    /// Levels of sub-modules in its longest path.
    nesting: usize,
}

impl Usage {
    pub(crate) fn of(ast: &AST) -> Self {
        let mut usage = Self::default();
        ast.walk(&mut |nodes| {
            match nodes.last() {
                Some(ASTNode::Stmt(Stmt::Import(import, _))) => usage.aliases.push(import.1.name.clone()),
                Some(ASTNode::Expr(Expr::FnCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _))) => {
                    usage.add_call(call);
                }
                Some(ASTNode::Expr(Expr::Variable(variable, ..))) => usage.add_path(&variable.2),
                Some(ASTNode::Expr(Expr::Custom(custom, _))) => {
                    usage.has_breakpoint |= custom.tokens.first().is_some_and(|key| key == breakpoints::SYNTAX);
                }
                _ => {}
            }
            true
        });
        usage
    }

    fn add_call(&mut self, call: &FnCallExpr) {
        self.add_path(&call.namespace);
        self.has_dynamic_names |= call.capture_parent_scope;

        match call.name.as_str() {
            _ if call.is_qualified() => {}
            "Fn" => self.has_named_pointers = true,
            "eval" | "is_def_var" => self.has_dynamic_names = true,
            _ => {}
        }
    }

    fn add_path(&mut self, path: &Namespace) {
        let root = path.path.first().map(|root| root.name.as_str());
        self.loads_modules |= root.is_some_and(|root| root == "js" || stdlib::prelude_module(root).is_some());
        self.nesting = self.nesting.max(path.path.len().saturating_sub(1));
    }
}

impl Linker {
    /// Returns whether a script has to be linked.
    pub fn is_needed(ast: &AST) -> bool {
        // Code that is passed to `eval` may contain imports.
        let usage = Usage::of(ast);
        let uses_modules = !usage.aliases.is_empty() || usage.has_dynamic_names || usage.loads_modules;
        uses_modules || usage.has_breakpoint || hidden_methods::find(ast).next().is_some()
    }

    /// Prepares the parsed `text` for linking, which may need `parse` to parse it again.
    ///
    /// # Errors
    /// Those of `parse`.
    pub fn prepare(
        &self,
        mut ast: AST,
        name: &str,
        text: &str,
        parse: impl Fn(&str) -> Result<AST, ParseError>,
    ) -> Result<AST, ParseError> {
        let usage = Usage::of(&ast);
        self.nesting.fetch_max(usage.nesting, Ordering::Relaxed);

        if usage.has_named_pointers {
            ast = self.with_renamed_pointers(|| parse(text))?;
        }

        // Rhai names a closure after its text and position. If another file has the same closure at the same position,
        // the only way to get distinct names is to shift one closure by a column.
        let mut shifted = text.to_owned();
        for attempt in 0..MAX_ATTEMPTS {
            let mut places = self.ambiguous_closures(&ast, name);
            if places.is_empty() {
                break;
            }

            // A text may have run thousands of times, so after a few columns, try one that depends on its number.
            let columns = if attempt == SINGLE_STEPS { self.next_number() } else { 1 };

            // Insert from the end, so that a space does not shift the remaining positions.
            places.sort_unstable_by_key(|place| (place.line(), place.position()));
            for place in places.into_iter().rev() {
                insert_blanks(&mut shifted, place, columns);
            }
            ast = self.with_renamed_pointers(|| parse(&shifted))?;
        }

        ast.set_source(name);
        Ok(ast)
    }

    /// Runs `parse` while [`Self::token`] replaces `Fn` by [`POINTER_TO`].
    fn with_renamed_pointers<T>(&self, parse: impl FnOnce() -> T) -> T {
        self.renames_pointers.store(true, Ordering::Relaxed);
        let parsed = parse();
        self.renames_pointers.store(false, Ordering::Relaxed);
        parsed
    }

    /// For `Engine::on_parse_token`.
    #[inline]
    pub fn token(&self, token: Token) -> Token {
        match token {
            Token::Reserved(word) if *word == "Fn" && self.renames_pointers.load(Ordering::Relaxed) => {
                Token::Identifier(Box::new(POINTER_TO.into()))
            }
            other => other,
        }
    }

    /// Returns the start positions of the closure bodies whose generated names also occur in another file.
    fn ambiguous_closures(&self, ast: &AST, name: &str) -> Vec<Position> {
        let files = lock(&self.files);
        let closures = ast.iter_fn_def();
        let closures = closures.filter(|function| FnPtr::from(Shared::clone(function)).is_anonymous());

        let ambiguous = closures.filter(|closure| {
            let mut others = files.all().filter(|file| file.is_text() || file.name != name);
            others.any(|file| {
                file.library
                    .get_script_fn(&closure.name, closure.params.len())
                    .is_some()
            })
        });
        ambiguous.map(|closure| closure.body.start_position()).collect()
    }
}

fn insert_blanks(text: &mut String, place: Position, count: usize) {
    let (Some(line), Some(column)) = (place.line(), place.position()) else {
        return;
    };
    let line_start: usize = text.split_inclusive('\n').take(line - 1).map(str::len).sum();
    if let Some((offset, _)) = text[line_start..].char_indices().nth(column - 1) {
        text.insert_str(line_start + offset, &" ".repeat(count));
    }
}
