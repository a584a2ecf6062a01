//! The declarations and names of a script. They are found from its tokens, so this also works for unfinished code.
//!
//! `scanner` fills a `ScriptIndex` once, and this file has the queries on it. They use two kinds of position: an
//! *offset* counts bytes in the text, while an *index* (usually named `at`) counts tokens in `ScriptIndex::code`.
//! `token_at` and `token_range` convert between them.

mod scanner;
mod statements;

use std::ops::Range;

use crate::tokens::{Token, TokenKind, tokenize};

/// Kind of a declaration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DeclarationKind {
    /// A function with a name.
    Function {
        /// Names of its parameters.
        parameters: Vec<String>,
        /// Whether the function is hidden from scripts that import its module.
        is_private: bool,
    },
    /// A parameter, loop variable or caught error.
    Parameter,
    /// Declared by `let`.
    Variable,
    /// Declared by `const`.
    Constant,
    /// The alias of an imported module.
    Import {
        /// The path as written in the script.
        path: String,
    },
}

/// A name that a script declares.
#[derive(Debug, Clone)]
pub struct Declaration {
    /// The declared name.
    pub name: String,
    /// Its kind.
    pub kind: DeclarationKind,
    /// Bytes of the name.
    pub range: Range<usize>,
    /// The byte range of the whole declaration, including the body of a function.
    pub full_range: Range<usize>,
    /// Bytes where the name is visible.
    pub scope: Range<usize>,
    /// Whether it is declared at the top level, rather than in a function or block.
    pub is_global: bool,
    /// The index of the function that contains this declaration.
    function: Option<usize>,
    /// The tokens of the initial value, as a range of indices into `code`.
    pub value: Range<usize>,
    /// Doc comment of a function.
    pub comment: String,
}

impl Declaration {
    /// Returns whether this is a function with a name.
    pub fn is_function(&self) -> bool {
        matches!(self.kind, DeclarationKind::Function { .. })
    }

    /// Returns whether this is the alias of a module.
    pub fn is_import(&self) -> bool {
        matches!(self.kind, DeclarationKind::Import { .. })
    }
}

/// Target of a reference.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NameTarget {
    /// A variable, constant, parameter or import: index of its declaration.
    Local(usize),
    /// All functions of the script with this name.
    Function(String),
    /// A function or constant of a module or namespace.
    ModuleItem {
        /// Alias or namespace.
        module: String,
        /// The name after `::`.
        name: String,
    },
    /// A namespace of built-in functions.
    Namespace(String),
    /// The path of an import.
    ModulePath(String),
    /// A method or function that the script does not define.
    Unknown(String),
    /// A property or a key of a map.
    Key(String),
}

/// An occurrence of a name.
#[derive(Debug, Clone)]
pub struct NameUse {
    /// Its bytes.
    pub range: Range<usize>,
    /// The thing that it names.
    pub target: NameTarget,
}

/// A script with its declarations and names.
#[derive(Debug, Default)]
pub struct ScriptIndex {
    /// The source text.
    pub text: String,
    /// Offsets of the lines.
    lines: Vec<usize>,
    /// The end of each character that is not ASCII, counted in characters and in bytes.
    wide_ends: Vec<(usize, usize)>,
    /// Tokens without comments and blanks.
    pub code: Vec<Token>,
    /// The comments.
    pub comments: Vec<Token>,
    /// Indices in `code` of matching brackets, as `(open, close)`, sorted by the closing one.
    pub brackets: Vec<(usize, usize)>,
    /// Commas between arguments, elements or members. Each pair has the open bracket's and the comma's index in `code`.
    commas: Vec<(usize, usize)>,
    /// Functions first, then all others in the order of the text.
    pub declarations: Vec<Declaration>,
    /// All names in source order, including the declared names themselves.
    pub names: Vec<NameUse>,
}

impl ScriptIndex {
    /// Reads a script.
    pub fn new(text: String) -> Self {
        let mut index = Self::default();
        for token in tokenize(&text) {
            match token.kind {
                TokenKind::Whitespace => {}
                TokenKind::Comment => index.comments.push(token),
                _ => index.code.push(token),
            }
        }

        index.lines = std::iter::once(0)
            .chain(text.match_indices('\n').map(|(at, _)| at + 1))
            .collect();
        for (letters, (offset, letter)) in (1..).zip(text.char_indices()) {
            if !letter.is_ascii() {
                index.wide_ends.push((letters, offset + letter.len_utf8()));
            }
        }
        index.text = text;
        scanner::with_names(index)
    }

    /// Line of an offset, counted from 0, and the text before the offset in that line.
    pub fn line_before(&self, offset: usize) -> (usize, &str) {
        let line = self.lines.partition_point(|start| *start <= offset).saturating_sub(1);
        (line, self.text.get(self.lines[line]..offset).unwrap_or_default())
    }

    /// Offset of a line and a column in characters, both counted from 1 as in Rhai's positions.
    pub fn offset_at(&self, line: usize, column: usize) -> usize {
        let (start, text) = self.line(line.saturating_sub(1));

        // Counting the characters of the line would take quadratic time for a long literal on one line.
        let ends = &self.wide_ends;
        let last_of = |count: usize| ends[..count].last().copied().unwrap_or_default();
        let (letters, bytes) = last_of(ends.partition_point(|(_, bytes)| *bytes <= start));
        let wanted = letters + (start - bytes) + column.saturating_sub(1);
        let (letters, bytes) = last_of(ends.partition_point(|(letters, _)| *letters <= wanted));
        (bytes + (wanted - letters)).min(start + text.len())
    }

    /// Returns the offset and text of a line, without the line break. Lines are counted from 0.
    pub fn line(&self, line: usize) -> (usize, &str) {
        let Some(&start) = self.lines.get(line) else {
            return (self.text.len(), "");
        };
        let end = self.lines.get(line + 1).map_or(self.text.len(), |next| next - 1);
        (start, self.text[start..end].trim_end_matches('\r'))
    }

    /// Returns the text of a token in `code`, or an empty string if `at` is past the last token.
    pub fn token(&self, at: usize) -> &str {
        self.code.get(at).map_or("", |token| token.text(&self.text))
    }

    /// Returns the byte range of a token in `code`, or the end of the text if `at` is past the last token.
    pub fn token_range(&self, at: usize) -> Range<usize> {
        let end = self.text.len();
        self.code.get(at).map_or(end..end, |token| token.start..token.end)
    }

    /// Index in `code` of the token at or after an offset.
    pub fn token_at(&self, offset: usize) -> usize {
        self.code.partition_point(|token| token.end <= offset)
    }

    /// Index in `code` of the bracket that a closing one matches.
    pub fn open_index(&self, close: usize) -> Option<usize> {
        let at = self.brackets.binary_search_by_key(&close, |(_, close)| *close).ok()?;
        Some(self.brackets[at].0)
    }

    /// Returns whether the code has these tokens in a row.
    pub fn has_tokens(&self, tokens: &[&str]) -> bool {
        (0..self.code.len()).any(|first| (first..).zip(tokens).all(|(at, token)| self.token(at) == *token))
    }

    /// The name at or before an offset.
    pub fn name_at(&self, offset: usize) -> Option<&NameUse> {
        let next = self.names.partition_point(|name| name.range.start <= offset);
        self.names[..next].last().filter(|name| offset <= name.range.end)
    }

    /// Variables, constants, parameters and imports that are visible at an offset, innermost first.
    pub fn visible_at(&self, offset: usize) -> impl Iterator<Item = &Declaration> {
        let function = self
            .declarations
            .iter()
            .rposition(|declaration| declaration.is_function() && declaration.full_range.contains(&offset));

        self.declarations.iter().rev().filter(move |declaration| {
            // A function sees only its own variables, and imports.
            let is_accessible = declaration.function == function || declaration.is_import();
            !declaration.is_function() && declaration.scope.contains(&offset) && is_accessible
        })
    }

    /// The functions of the script.
    pub fn functions(&self) -> impl Iterator<Item = &Declaration> {
        self.declarations.iter().filter(|declaration| declaration.is_function())
    }

    /// The functions with this name; each has a different number of parameters.
    pub fn functions_named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Declaration> {
        self.functions().filter(move |function| function.name == name)
    }

    /// Functions and constants that importing scripts see.
    pub fn exports(&self) -> impl Iterator<Item = &Declaration> {
        self.declarations.iter().filter(|declaration| match &declaration.kind {
            DeclarationKind::Function { is_private, .. } => !is_private,
            _ => declaration.is_global && self.text[..declaration.full_range.start].trim_end().ends_with("export"),
        })
    }

    /// Names by which importing scripts see variables and constants.
    pub fn exported_variables(&self) -> impl Iterator<Item = &str> {
        let exports = (0..self.code.len()).filter(|at| self.token(*at) == "export");
        // The forms are `export let name`, `export variable as name` and `export name`.
        exports.map(|at| match (self.token(at + 1), self.token(at + 2)) {
            ("let" | "const", name) => name,
            (_, "as") => self.token(at + 3),
            (name, _) => name,
        })
    }

    /// Paths of all imports that are not computed, with their offsets.
    pub fn imports(&self) -> impl Iterator<Item = (&str, usize)> {
        self.names.iter().filter_map(|name| match &name.target {
            NameTarget::ModulePath(path) => Some((path.as_str(), name.range.start)),
            _ => None,
        })
    }

    /// Paths of all calls of `js::require` with a plain string, with their offsets.
    pub fn requires(&self) -> impl Iterator<Item = (&str, usize)> {
        const CALL_PREFIX: [&str; 4] = ["js", "::", "require", "("];

        self.code.iter().enumerate().filter_map(|(at, token)| {
            let path = token.text(&self.text).strip_prefix('"')?.strip_suffix('"')?;
            let call = (at.checked_sub(CALL_PREFIX.len())?..at).map(|at| self.token(at));
            let is_required = call.eq(CALL_PREFIX) && self.token(at + 1) == ")";
            if !is_required || path.contains('\\') {
                return None;
            }
            Some((path, token.start))
        })
    }

    /// Returns whether an offset is inside a pair of brackets, such as the body of a function.
    pub fn is_nested(&self, offset: usize) -> bool {
        let at = self.token_at(offset);
        self.brackets.iter().any(|(open, close)| *open < at && at < *close)
    }

    /// Returns whether the initial value of a variable is a closure.
    pub fn holds_closure(&self, variable: &Declaration) -> bool {
        !variable.value.is_empty() && matches!(self.token(variable.value.start), "|" | "||")
    }

    /// Path of the import with this alias. `import "assert" as assert;` has none: it names a built-in namespace.
    pub fn import_path(&self, alias: &str) -> Option<&str> {
        let path = self
            .declarations
            .iter()
            .rev()
            .find_map(|declaration| match &declaration.kind {
                DeclarationKind::Import { path } if declaration.name == alias => Some(path.as_str()),
                _ => None,
            })?;
        let is_built_in = path == "assert" && alias == "assert";
        if is_built_in { None } else { Some(path) }
    }

    /// Returns the number of arguments in the call whose function name is at `name`, or `None` if it is not a call.
    pub fn argument_count(&self, name: &Range<usize>) -> Option<usize> {
        let open = self.code.partition_point(|token| token.end <= name.end);
        if self.token(open) != "(" {
            return None;
        }
        let (_, close) = self.brackets.iter().find(|(start, _)| *start == open)?;

        let commas = self.commas_before(open, *close);
        let is_empty = open + 1 == *close;
        let has_trailing_comma = self.token(close - 1) == ",";
        if is_empty || has_trailing_comma {
            Some(commas)
        } else {
            Some(commas + 1)
        }
    }

    /// Counts the commas directly inside the bracket at the index `open`, up to the index `end`.
    fn commas_before(&self, open: usize, end: usize) -> usize {
        self.commas
            .iter()
            .filter(|(bracket, at)| *bracket == open && *at < end)
            .count()
    }

    /// Returns the function of the innermost unfinished call at `offset`, and how many arguments precede `offset`.
    pub fn unfinished_call(&self, offset: usize) -> Option<(&NameUse, usize)> {
        let end = self.code.partition_point(|token| token.end <= offset);
        let mut depth = 0_usize;
        for at in (0..end).rev() {
            match (self.code[at].kind, self.token(at)) {
                (TokenKind::Close, _) => depth += 1,
                (TokenKind::Open, _) if depth > 0 => depth -= 1,
                // Code in a block, such as the body of a closure, does not count as an argument of an outer call.
                (TokenKind::Open, "{") => return None,
                (TokenKind::Open, "(") if at > 0 && self.code[at - 1].kind == TokenKind::Word => {
                    let callee = self.code[at - 1];
                    let name = self.name_at(callee.start)?;
                    // A keyword, as in `if (`, is not a name, so the search may have found an earlier one.
                    if name.range.end != callee.end {
                        return None;
                    }
                    return Some((name, self.commas_before(at, end)));
                }
                _ => {}
            }
        }

        None
    }

    /// Ranges of all names with this target.
    pub fn references<'a>(&'a self, target: &'a NameTarget) -> impl Iterator<Item = Range<usize>> + 'a {
        self.names
            .iter()
            .filter(move |name| name.target == *target)
            .map(|name| name.range.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Target of each reference: the line of its declaration, or the text of the target.
    fn targets(text: &str) -> Vec<String> {
        let index = ScriptIndex::new(text.to_owned());
        let line = |at: usize| text[..at].matches('\n').count() + 1;
        let target = |name: &NameUse| {
            let shown = &text[name.range.clone()];
            match &name.target {
                NameTarget::Local(position) => {
                    let declaration = &index.declarations[*position];
                    if declaration.range == name.range {
                        return None;
                    }
                    Some(format!("{shown}:{}", line(declaration.range.start)))
                }
                NameTarget::Function(_) => Some(format!("{shown}()")),
                NameTarget::Unknown(_) => Some(format!("?{shown}")),
                NameTarget::ModuleItem { module, .. } => Some(format!("{module}::{shown}")),
                _ => None,
            }
        };
        index.names.iter().filter_map(target).collect()
    }

    #[test]
    fn names_refer_to_the_innermost_declaration() {
        let text = "let a = 1;\nlet a = a + 1;\nfor a in [a] {\na\n}\na;\nfn f(a) {\na + b\n}\nf(|a, b| a + b, a)";
        assert_eq!(
            targets(text),
            [
                "a:1", "a:2", "a:3", "a:2", "f()", "a:7", "?b", "f()", "a:10", "b:10", "a:2"
            ]
        );
        assert_eq!(
            targets("let f = |x|\nf(x);\nlet f = |x|\nf(x);"),
            ["?f", "x:1", "f:1", "x:3"]
        );
    }

    #[test]
    fn closures_catch_blocks_constants_and_modules_are_scopes() {
        let text = "import \"m\" as m;\nconst C = 1;\nfn f() { m::g(global::C, C) }\n\
            try { m::X }\ncatch (e) { `${e} ${|x| { x }}` }\ne.f(Fn(\"f\"))";
        assert_eq!(
            targets(text),
            [
                "f()", "m:1", "m::g", "C:2", "?C", "m:1", "m::X", "e:5", "x:5", "?e", "f()", "?Fn", "f()"
            ]
        );
    }

    #[test]
    fn imports_exports_and_methods_of_types_are_found() {
        let text = "import \"a\" as a; // import \"b\"\nfn int.twice() { import `c`; this * 2 }
            export const X = 1; let y = 2; let z = 3; export y as Y; export z;";
        let index = ScriptIndex::new(text.to_owned());

        assert_eq!(index.imports().map(|(path, _)| path).collect::<Vec<_>>(), ["a", "c"]);
        assert_eq!(index.exported_variables().collect::<Vec<_>>(), ["X", "Y", "z"]);
        assert_eq!(
            index.functions().map(|function| &function.name).collect::<Vec<_>>(),
            ["twice"]
        );
    }

    #[test]
    fn unfinished_code_has_visible_names() {
        let visible = |text: &str| {
            let index = ScriptIndex::new(text.to_owned());
            let names: Vec<String> = index
                .visible_at(text.len())
                .map(|declaration| declaration.name.clone())
                .collect();
            names.join(" ")
        };
        assert_eq!(
            visible("let a = 1; fn f(b) { let c = 2; if c { let d = 3 } let e = 1\n let g = "),
            "e c b"
        );
        assert_eq!(visible("let a = 1; { let b = 2; } [1].map(|c| c."), "c a");
        assert_eq!(visible("let a = 1; for (x, i) in [1] { "), "i x a");
        assert_eq!(visible("fn f(a) {} "), "");
    }

    proptest::proptest! {
        #[test]
        fn columns_count_characters(text in "[aé字😀\r\n]{0,30}", line in 0..8_usize, column in 0..12_usize) {
            let index = ScriptIndex::new(text.clone());
            let (start, content) = index.line(line);
            let expected = text.split('\n').nth(line).unwrap_or_default().trim_end_matches('\r');
            proptest::prop_assert_eq!(content, expected);

            let before: usize = content.chars().take(column).map(char::len_utf8).sum();
            proptest::prop_assert_eq!(index.offset_at(line + 1, column + 1), start + before);
        }

        #[test]
        fn any_text_has_an_index(
            parts in proptest::collection::vec(
                "[a-c]|fn f\\(|let |for |import \"m\" as |catch|\\|[a-c]|\"|`|\\$\\{|[(){}\\[\\],;:.|]|#\\{|::| |\n|é",
                0..30,
            ),
        ) {
            let text = parts.concat();
            let index = ScriptIndex::new(text.clone());
            for at in 0..=text.len() {
                index.name_at(at);
                index.visible_at(at).count();
                proptest::prop_assert!(text.get(index.statement_at(at, false)).is_some());
            }
            for name in &index.names {
                proptest::prop_assert!(text.get(name.range.clone()).is_some());
            }
        }
    }
}
