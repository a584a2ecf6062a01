//! Finds declarations, scopes and names in the tokens of a script.
//!
//! The first pass declares the functions. The second walks the tokens with a stack of open scopes, and resolves each
//! name against the declarations that are visible at that point. Code that fits no pattern is skipped, never an error.
//!
//! Most names become visible later than they are declared, and are *pending* in between. A variable waits for the end
//! of its statement, so the second `a` in `let a = a + 1;` is an earlier variable. A parameter or loop variable waits
//! for its block, so the same is true of the second `a` in `for a in [a] {}`.
//!
//! Throughout this file, `at` is the index of a token in `ScriptIndex::code`, `offset` is a byte position, `depth` is
//! a number of open brackets, and a declaration or function is an index into `ScriptIndex::declarations`.

use std::collections::HashMap;
use std::ops::Range;

use super::{Declaration, DeclarationKind, NameTarget, NameUse, ScriptIndex};
use crate::tokens::{KEYWORDS, TokenKind};

/// Adds declarations and names to an index that already has its tokens.
pub(super) fn with_names(index: ScriptIndex) -> ScriptIndex {
    let mut scanner = Scanner {
        index,
        ..Scanner::default()
    };
    scanner.collect_functions();
    scanner.scan();
    scanner.index.names.sort_by_key(|name| name.range.start);
    scanner.index
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ScopeEnd {
    /// The bracket that closes this depth.
    Bracket,
    /// The end of the expression that is the body of a closure without braces.
    Expression,
}

#[derive(Debug)]
struct OpenScope {
    end: ScopeEnd,
    /// Number of open brackets around it.
    depth: usize,
    declarations: Vec<usize>,
    /// The enclosing function, which becomes current again when the scope ends.
    outer_function: Option<usize>,
}

/// A variable that becomes visible when its statement ends.
#[derive(Debug)]
struct PendingVariable {
    /// The number of open brackets around the statement.
    depth: usize,
    declaration: usize,
}

/// Names that the next block declares.
#[derive(Debug)]
struct PendingBlock {
    depth: usize,
    declarations: Vec<usize>,
    /// Set for the body of a function.
    function: Option<usize>,
}

#[derive(Debug, Default)]
struct Scanner {
    index: ScriptIndex,
    /// Function declarations, keyed by the index of their `fn` token.
    functions: HashMap<usize, usize>,
    function_names: HashMap<String, usize>,
    /// Visible declarations by name, innermost last.
    visible: HashMap<String, Vec<usize>>,
    /// Open brackets: indices in `code`.
    open: Vec<usize>,
    scopes: Vec<OpenScope>,
    pending_variables: Vec<PendingVariable>,
    pending_blocks: Vec<PendingBlock>,
    /// The function whose body is being scanned, if any.
    function: Option<usize>,
}

impl Scanner {
    fn text(&self, at: usize) -> &str {
        self.index.token(at)
    }

    /// Returns the index after the token at `at` if that token is `optional`, and otherwise `at`.
    fn skip(&self, at: usize, optional: &str) -> usize {
        if self.text(at) == optional { at + 1 } else { at }
    }

    fn is_name(&self, at: usize) -> bool {
        self.index
            .code
            .get(at)
            .is_some_and(|token| token.kind == TokenKind::Word)
            && !KEYWORDS.contains(&self.text(at))
    }

    fn range(&self, at: usize) -> Range<usize> {
        self.index.token_range(at)
    }

    /// Index of the function name that follows a `fn` keyword. In `fn int.twice()`, a type precedes the name.
    fn function_name(&self, keyword: usize) -> usize {
        if self.text(keyword + 2) == "." {
            keyword + 3
        } else {
            keyword + 1
        }
    }

    /// Declares all functions up front, since they can be called before their declaration.
    fn collect_functions(&mut self) {
        for at in 0..self.index.code.len() {
            let name = self.function_name(at);
            if self.text(at) != "fn" || !self.is_name(name) {
                continue;
            }

            let mut parameters = Vec::new();
            // Skip the name and the `(`.
            let mut next = name + 2;
            while self.is_name(next) {
                parameters.push(self.text(next).to_owned());
                next = self.skip(next + 1, ",");
            }

            let is_private = at > 0 && self.text(at - 1) == "private";
            let first_keyword = if is_private { at - 1 } else { at };
            let start = self.range(first_keyword).start;
            let declaration = self.declare(name, DeclarationKind::Function { parameters, is_private });
            let comment = self.comment_before(start);
            let declared = &mut self.index.declarations[declaration];
            declared.scope = 0..usize::MAX;
            declared.full_range = start..declared.range.end;
            declared.comment = comment;
            self.function_names.insert(declared.name.clone(), declaration);
            self.functions.insert(at, declaration);
        }
    }

    /// The doc comment before an offset.
    fn comment_before(&self, offset: usize) -> String {
        let text = &self.index.text;
        let next = self.index.comments.partition_point(|comment| comment.start < offset);
        let mut start = offset;
        let mut lines: Vec<&str> = Vec::new();
        for comment in self.index.comments[..next].iter().rev() {
            let content = comment.text(text);
            let is_doc = content.starts_with("///") || content.starts_with("/**");
            if !is_doc || !text[comment.end..start].trim().is_empty() {
                break;
            }
            lines.push(content);
            start = comment.start;
        }

        lines.reverse();
        lines.join("\n")
    }

    /// Adds a declaration that is not visible yet, and its name.
    fn declare(&mut self, at: usize, kind: DeclarationKind) -> usize {
        let range = self.range(at);
        let name = self.text(at).to_owned();
        let declaration = self.index.declarations.len();
        let target = match &kind {
            DeclarationKind::Function { .. } => NameTarget::Function(name.clone()),
            _ => NameTarget::Local(declaration),
        };
        let is_global = self.open.is_empty() && kind != DeclarationKind::Parameter;

        self.index.names.push(NameUse {
            range: range.clone(),
            target,
        });
        self.index.declarations.push(Declaration {
            name,
            kind,
            full_range: range.clone(),
            // The scope stays empty until `make_visible` is called.
            scope: usize::MAX..usize::MAX,
            range,
            is_global,
            function: self.function,
            value: 0..0,
            comment: String::new(),
        });
        declaration
    }

    /// Makes a declaration visible from an offset on.
    ///
    /// Its scope is unbounded until `close_scope` ends it, which never happens at the top level.
    fn make_visible(&mut self, declaration: usize, offset: usize) {
        let declared = &mut self.index.declarations[declaration];
        declared.scope = offset..usize::MAX;
        self.visible.entry(declared.name.clone()).or_default().push(declaration);
        if let Some(scope) = self.scopes.last_mut() {
            scope.declarations.push(declaration);
        }
    }

    /// Begins a scope at an offset, and makes the names that were waiting for it visible.
    fn open_scope(&mut self, end: ScopeEnd, offset: usize, pending: PendingBlock) {
        let outer_function = self.function;
        self.function = pending.function.or(self.function);
        self.scopes.push(OpenScope {
            end,
            depth: pending.depth,
            declarations: Vec::new(),
            outer_function,
        });
        for declaration in pending.declarations {
            self.index.declarations[declaration].function = self.function;
            self.make_visible(declaration, offset);
        }
    }

    /// Ends the innermost scope and hides its names. If it is the body of a function, that function ends here too.
    fn close_scope(&mut self, offset: usize) {
        let Some(scope) = self.scopes.pop() else { return };
        for declaration in scope.declarations {
            let declared = &mut self.index.declarations[declaration];
            declared.scope.end = offset;
            if let Some(visible) = self.visible.get_mut(&declared.name) {
                visible.retain(|candidate| *candidate != declaration);
            }
        }

        if self.function != scope.outer_function
            && let Some(function) = self.function
        {
            self.index.declarations[function].full_range.end = offset;
        }
        self.function = scope.outer_function;
    }

    /// Ends closures without braces at this depth or deeper.
    fn end_expressions(&mut self, depth: usize, offset: usize) {
        while self
            .scopes
            .last()
            .is_some_and(|scope| scope.end == ScopeEnd::Expression && scope.depth >= depth)
        {
            self.close_scope(offset);
        }
    }

    /// Makes the variables of a finished statement visible.
    fn end_statement(&mut self, depth: usize, at: usize) {
        let offset = self.range(at).start;
        self.end_expressions(depth, offset);
        self.pending_blocks.retain(|block| block.depth < depth);
        while let Some(variable) = self.pending_variables.pop_if(|variable| variable.depth >= depth) {
            let declaration = variable.declaration;
            self.index.declarations[declaration].value.end = at;
            self.index.declarations[declaration].full_range.end = self.range(at - 1).end;
            self.make_visible(declaration, offset);
        }
    }

    /// Runs the second pass, and then ends whatever unfinished code has left open.
    fn scan(&mut self) {
        let mut at = 0;
        while at < self.index.code.len() {
            at = self.step(at);
        }

        // The last statements may be unfinished.
        for PendingVariable { declaration, .. } in std::mem::take(&mut self.pending_variables) {
            let declared = &mut self.index.declarations[declaration];
            declared.full_range.end = self.index.text.trim_end().len();
        }

        // Extend open scopes past the end of the text, so that they include a cursor at the very end.
        let end = self.index.text.len() + 1;
        while !self.scopes.is_empty() {
            self.close_scope(end);
        }
    }

    /// Handles the token at an index and returns the index of the next one.
    fn step(&mut self, at: usize) -> usize {
        let token = self.index.code[at];
        let depth = self.open.len();
        if token.closes_interpolation(&self.index.text) {
            self.close_bracket(at);
        }

        match token.kind {
            TokenKind::Word => return self.scan_word(at),
            TokenKind::Open => self.open_bracket(at),
            TokenKind::Close => self.close_bracket(at),
            // `Fn("name")` refers to a function
            TokenKind::String if at >= 2 && self.text(at - 1) == "(" && self.text(at - 2) == "Fn" => {
                self.scan_function_pointer(at);
            }
            TokenKind::Operator => match self.text(at) {
                ";" => self.end_statement(depth, at),
                "," => {
                    self.end_expressions(depth, token.start);
                    if let Some(&open) = self.open.last() {
                        self.index.commas.push((open, at));
                    }
                }
                "|" | "||" if self.begins_closure(at) => return self.scan_closure(at),
                _ => {}
            },
            _ => {}
        }

        if token.opens_interpolation(&self.index.text) {
            self.open.push(at);
        }
        at + 1
    }

    /// Records the string in `Fn("name")` as a use of that function, if the script defines it.
    fn scan_function_pointer(&mut self, at: usize) {
        let token = self.index.code[at];
        let name = self.text(at).trim_matches(['"', '`']).to_owned();
        let between_quotes = token.start + 1..token.end - 1;
        // The lengths differ if the closing quote is missing.
        if self.function_names.contains_key(&name) && between_quotes.len() == name.len() {
            self.use_name(between_quotes, NameTarget::Function(name));
        }
    }

    /// Enters a bracket. Only `{` begins a scope, which takes over the names that are pending at this depth.
    fn open_bracket(&mut self, at: usize) {
        let depth = self.open.len();
        self.open.push(at);
        if self.text(at) != "{" {
            return;
        }

        let offset = self.range(at).end;
        let pending = self.pending_blocks.pop_if(|block| block.depth == depth);
        let pending = pending.unwrap_or(PendingBlock {
            depth,
            declarations: Vec::new(),
            function: None,
        });
        self.open_scope(ScopeEnd::Bracket, offset, pending);
    }

    /// Leaves the innermost bracket or interpolation, whatever its kind, and ends the statement and scope inside it.
    fn close_bracket(&mut self, at: usize) {
        self.end_statement(self.open.len(), at);
        let Some(open) = self.open.pop() else { return };
        self.index.brackets.push((open, at));
        let depth = self.open.len();

        if self
            .scopes
            .last()
            .is_some_and(|scope| scope.end == ScopeEnd::Bracket && scope.depth == depth)
        {
            self.close_scope(self.range(at).end);
        }
    }

    /// Returns whether `|` is the beginning of a closure, not an operator.
    fn begins_closure(&self, at: usize) -> bool {
        let Some(previous) = at.checked_sub(1) else { return true };
        match self.index.code[previous].kind {
            TokenKind::Word => KEYWORDS.contains(&self.text(previous)) && self.text(previous) != "this",
            TokenKind::Number | TokenKind::Close => false,
            TokenKind::String => self.index.code[previous].opens_interpolation(&self.index.text),
            _ => true,
        }
    }

    /// Declares the names of a list, and returns the index after the last one.
    fn declare_parameters(&mut self, mut at: usize) -> (Vec<usize>, usize) {
        let mut declarations = Vec::new();
        while self.is_name(at) {
            declarations.push(self.declare(at, DeclarationKind::Parameter));
            at = self.skip(at + 1, ",");
        }
        (declarations, at)
    }

    /// Declares a list of names for the next block. If `function` is given, that block is its body.
    /// Returns the index after the list.
    fn block_parameters(&mut self, first: usize, function: Option<usize>) -> usize {
        let depth = self.open.len();
        let (declarations, next) = self.declare_parameters(first);
        self.pending_blocks.push(PendingBlock {
            depth,
            declarations,
            function,
        });
        self.skip(next, ")")
    }

    /// Reads the parameters of a closure.
    fn scan_closure(&mut self, at: usize) -> usize {
        let mut declarations = Vec::new();
        let mut next = at + 1;
        if self.text(at) == "|" {
            (declarations, next) = self.declare_parameters(next);
            next = self.skip(next, "|");
        }

        let depth = self.open.len();
        let block = PendingBlock {
            depth,
            declarations,
            function: None,
        };
        if self.text(next) == "{" {
            self.pending_blocks.push(block);
        } else {
            self.open_scope(ScopeEnd::Expression, self.range(next - 1).end, block);
        }
        next
    }

    /// Handles a keyword or a name, and returns the index of the next token.
    fn scan_word(&mut self, at: usize) -> usize {
        let depth = self.open.len();
        let is_member = at > 0 && [".", "?."].contains(&self.text(at - 1));
        if is_member {
            // After a dot, even a keyword is just a name.
            return self.scan_name(at, is_member);
        }
        if ["let", "const", "fn", "import", "export", "for"].contains(&self.text(at)) {
            // The previous statement may lack its semicolon.
            self.end_statement(depth, at);
        }

        match self.text(at) {
            "fn" => {
                let Some(&function) = self.functions.get(&at) else {
                    return at + 1;
                };
                let first = self.function_name(at) + 2;
                self.block_parameters(first, Some(function))
            }
            "let" if self.is_name(at + 1) => self.scan_variable(at, DeclarationKind::Variable),
            "const" if self.is_name(at + 1) => self.scan_variable(at, DeclarationKind::Constant),
            "for" => {
                let first = self.skip(at + 1, "(");
                self.block_parameters(first, None)
            }
            "catch" if self.text(at + 1) == "(" && self.is_name(at + 2) => self.block_parameters(at + 2, None),
            "import" => self.scan_import(at),
            // The alias of an export or of a computed import does not refer to a declaration.
            "as" => at + 2,
            word if KEYWORDS.contains(&word) => at + 1,
            _ => self.scan_name(at, is_member),
        }
    }

    /// Handles `let name` or `const name`, and returns the index of the next token.
    fn scan_variable(&mut self, at: usize, kind: DeclarationKind) -> usize {
        let declaration = self.declare(at + 1, kind);
        let start = self.range(at).start;
        let declared = &mut self.index.declarations[declaration];
        declared.full_range.start = start;
        // The value begins after the name and `=`; its end is filled in when the statement ends.
        declared.value = at + 3..at + 3;
        let depth = self.open.len();
        self.pending_variables.push(PendingVariable { depth, declaration });
        at + 2
    }

    /// Handles `import "path" as alias`, unless the path is computed, and returns the index of the next token.
    fn scan_import(&mut self, at: usize) -> usize {
        let is_string = self
            .index
            .code
            .get(at + 1)
            .is_some_and(|path| path.kind == TokenKind::String);
        let is_computed = self.text(at + 1).ends_with("${") || self.text(at + 2) == "+";
        if !is_string || is_computed {
            return at + 1;
        }

        let path = self.text(at + 1).trim_matches(['"', '`']).to_owned();
        self.use_name(self.range(at + 1), NameTarget::ModulePath(path.clone()));
        if self.text(at + 2) == "as" && self.is_name(at + 3) {
            let import = self.declare(at + 3, DeclarationKind::Import { path });
            self.index.declarations[import].full_range.start = self.range(at).start;
            self.make_visible(import, self.range(at + 3).end);
            return at + 4;
        }

        at + 2
    }

    fn use_name(&mut self, range: Range<usize>, target: NameTarget) {
        self.index.names.push(NameUse { range, target });
    }

    /// Handles `module::name`, and returns the index after it.
    fn scan_qualified_name(&mut self, at: usize) -> usize {
        let module = self.text(at).to_owned();
        let import = self
            .local(&module)
            .filter(|local| self.index.declarations[*local].is_import());
        let target = import.map_or_else(|| NameTarget::Namespace(module.clone()), NameTarget::Local);
        self.use_name(self.range(at), target);
        if !self.is_name(at + 2) {
            return at + 2;
        }

        let name = self.text(at + 2).to_owned();
        let target = if module == "global" {
            self.constant(&name)
        } else {
            NameTarget::ModuleItem { module, name }
        };
        self.use_name(self.range(at + 2), target);
        at + 3
    }

    /// Records what a name refers to, and returns the index of the next token. `is_member` is set after a dot.
    fn scan_name(&mut self, at: usize, is_member: bool) -> usize {
        if self.text(at + 1) == "::" && !is_member {
            return self.scan_qualified_name(at);
        }

        let name = self.text(at).to_owned();
        let is_called = self.text(at + 1) == "(";
        let is_function = self.function_names.contains_key(&name);
        let is_in_map = self.open.last().is_some_and(|open| self.text(*open) == "#{");
        let begins_member = at > 0 && matches!(self.text(at - 1), "#{" | ",");
        let is_key = is_in_map && begins_member && self.text(at + 1) == ":";

        // In a call, a function takes precedence over a variable of the same name. Elsewhere the variable does.
        let target = if is_key || (is_member && !is_called) {
            NameTarget::Key(name)
        } else if is_called && is_function {
            NameTarget::Function(name)
        } else if !is_member && let Some(local) = self.local(&name) {
            NameTarget::Local(local)
        } else if is_function {
            NameTarget::Function(name)
        } else {
            NameTarget::Unknown(name)
        };

        self.use_name(self.range(at), target);
        at + 1
    }

    /// Finds the innermost visible variable. A function sees only its own variables and the imports.
    fn local(&self, name: &str) -> Option<usize> {
        let visible = self.visible.get(name)?;
        visible.iter().rev().copied().find(|candidate| {
            let declaration = &self.index.declarations[*candidate];
            declaration.function == self.function || declaration.is_import()
        })
    }

    /// A constant of the file, which functions see as `global::NAME`.
    fn constant(&self, name: &str) -> NameTarget {
        let constant = self.index.declarations.iter().position(|declaration| {
            declaration.name == name && declaration.kind == DeclarationKind::Constant && declaration.function.is_none()
        });
        constant.map_or_else(|| NameTarget::Unknown(name.to_owned()), NameTarget::Local)
    }
}
