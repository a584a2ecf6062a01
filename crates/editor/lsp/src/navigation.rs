//! Definitions, references, renaming, outline and folding.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;

use agencysh_syntax::index::{Declaration, DeclarationKind, NameTarget, ScriptIndex};
use agencysh_syntax::tokens::KEYWORDS;
use lsp_types::{DocumentSymbol, FoldingRange, FoldingRangeKind, Location, SymbolKind, TextEdit, WorkspaceEdit};

use crate::protocol::{Positions, workspace_edit};
use crate::workspace::{Document, ImportedModule, ScriptRanges, Workspace, location};

/// Why a name cannot be renamed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RenameSymbolError {
    #[error("there is no name here")]
    NoName,
    #[error("'{0}' is not declared by your scripts, so it cannot be renamed")]
    NotDeclared(String),
    #[error("'{0}' is not a valid name")]
    InvalidName(String),
    #[error("'{name}' has another meaning in line {line}")]
    Conflict { name: String, line: usize },
}

impl Workspace {
    /// Returns where the name at an offset is declared. A use of an import's alias leads to the module itself.
    pub(crate) fn definition(&self, document: &Document, offset: usize) -> Vec<Location> {
        let index = &document.index;
        let Some(name) = index.name_at(offset) else {
            return Vec::new();
        };

        match &name.target {
            NameTarget::Local(declaration) => match &index.declarations[*declaration] {
                Declaration {
                    kind: DeclarationKind::Import { path },
                    range,
                    ..
                } if *range != name.range => self.module_location(document, path).into_iter().collect(),
                declared => vec![location(&document.uri, index, &declared.range)],
            },
            NameTarget::Function(function) => {
                let overloads = index.functions_named(function).collect();
                let called = called_overloads(overloads, index.argument_count(&name.range));
                called
                    .into_iter()
                    .map(|overload| location(&document.uri, index, &overload.range))
                    .collect()
            }
            NameTarget::ModuleItem { module, name: item } => {
                let Some(imported) = self.imported(document, module) else {
                    return Vec::new();
                };
                let Some(uri) = self.module_uri(&imported) else {
                    return Vec::new();
                };
                let overloads = imported.index.exports().filter(|export| export.name == *item).collect();
                let called = called_overloads(overloads, index.argument_count(&name.range));
                called
                    .into_iter()
                    .map(|overload| location(&uri, &imported.index, &overload.range))
                    .collect()
            }
            NameTarget::ModulePath(path) => self.module_location(document, path).into_iter().collect(),
            NameTarget::Namespace(_) | NameTarget::Unknown(_) | NameTarget::Key(_) => Vec::new(),
        }
    }

    /// The beginning of the module that a document imports as `path`.
    fn module_location(&self, document: &Document, path: &str) -> Option<Location> {
        let module = self.module(&document.path, path)?;
        let uri = self.module_uri(&module)?;
        Some(Location {
            uri: uri.into(),
            range: lsp_types::Range::default(),
        })
    }

    pub(crate) fn references(&self, document: &Document, offset: usize) -> Vec<Location> {
        let mut locations = Vec::new();
        for ScriptRanges { uri, index, ranges } in self.script_references(document, offset) {
            locations.extend(ranges.iter().map(|range| location(&uri, &index, range)));
        }
        locations
    }

    /// All uses of the name at an offset, with its declaration.
    ///
    /// The uses in the declaring script come first. That is this document or, for `module::item`, the imported module.
    /// They are followed by the uses in all scripts that import the declaring one.
    fn script_references(&self, document: &Document, offset: usize) -> Vec<ScriptRanges> {
        let index = &document.index;
        let Some(name) = index.name_at(offset) else {
            return Vec::new();
        };

        if let NameTarget::ModuleItem { module, name: item } = &name.target
            && let Some(imported) = self.imported(document, module)
        {
            let mut uses = Vec::from_iter(self.uses_within_module(&imported, item));
            uses.extend(self.references_to(&imported.name, item));
            return uses;
        }

        let mut uses = vec![ScriptRanges {
            uri: document.uri.clone(),
            index: Arc::clone(index),
            ranges: index.references(&name.target).collect(),
        }];
        // Only an exported name can have uses in other scripts.
        if let Some(exported) = index.exports().find(|export| declares(index, export, &name.target)) {
            uses.extend(self.references_to(&document.path.to_string_lossy(), &exported.name));
        }
        uses
    }

    /// Returns the places where a module declares and uses one of its own exports.
    fn uses_within_module(&self, module: &ImportedModule, item: &str) -> Option<ScriptRanges> {
        let uri = self.module_uri(module)?;
        let export = module.index.exports().find(|export| export.name == item)?;
        let declared = module.index.name_at(export.range.start)?;
        Some(ScriptRanges {
            uri,
            index: Arc::clone(&module.index),
            ranges: module.index.references(&declared.target).collect(),
        })
    }

    /// Range of the name at an offset if it can be renamed.
    ///
    /// # Errors
    /// The name is not declared in one of the user's scripts.
    pub(crate) fn prepare_rename(&self, document: &Document, offset: usize) -> Result<Range<usize>, RenameSymbolError> {
        let index = &document.index;
        let name = index.name_at(offset).ok_or(RenameSymbolError::NoName)?;
        let text = &index.text[name.range.clone()];
        let is_declared = match &name.target {
            NameTarget::Local(_) | NameTarget::Function(_) => true,
            NameTarget::ModuleItem { module, .. } => self
                .imported(document, module)
                .is_some_and(|module| !module.is_library()),
            _ => false,
        };
        if !is_declared {
            return Err(RenameSymbolError::NotDeclared(text.to_owned()));
        }
        Ok(name.range.clone())
    }

    /// Renames the name at an offset in all scripts that use it.
    ///
    /// # Errors
    /// The name cannot be changed, or would have another meaning somewhere.
    pub(crate) fn rename(
        &self,
        document: &Document,
        offset: usize,
        new_name: &str,
    ) -> Result<WorkspaceEdit, RenameSymbolError> {
        self.prepare_rename(document, offset)?;
        if !is_valid_name(new_name) {
            return Err(RenameSymbolError::InvalidName(new_name.to_owned()));
        }

        let mut edits = Vec::new();
        for ScriptRanges { uri, index, ranges } in self.script_references(document, offset) {
            if let Some(line) = conflicting_line(&index, &ranges, new_name) {
                let name = new_name.to_owned();
                return Err(RenameSymbolError::Conflict { name, line });
            }

            let replacements = ranges.iter().map(|range| TextEdit {
                range: index.lsp_range(range),
                new_text: new_name.into(),
            });
            edits.push((uri, replacements.collect()));
        }

        Ok(workspace_edit(edits))
    }
}

fn declares(index: &ScriptIndex, declaration: &Declaration, target: &NameTarget) -> bool {
    match target {
        NameTarget::Local(local) => index.declarations[*local].range == declaration.range,
        NameTarget::Function(function) => declaration.name == *function,
        _ => false,
    }
}

fn is_valid_name(name: &str) -> bool {
    let begins_with_letter = name
        .trim_start_matches('_')
        .starts_with(|first: char| first.is_ascii_alphabetic());
    let is_word = name
        .chars()
        .all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    begins_with_letter && is_word && !KEYWORDS.contains(&name)
}

/// Returns the overloads that take this number of arguments, or all of them if none does.
fn called_overloads(overloads: Vec<&Declaration>, arguments: Option<usize>) -> Vec<&Declaration> {
    let mut matching = overloads.clone();
    matching.retain(|overload| match &overload.kind {
        DeclarationKind::Function { parameters, .. } => arguments.is_none_or(|given| given == parameters.len()),
        _ => true,
    });
    if matching.is_empty() { overloads } else { matching }
}

/// Tries out a rename of these ranges, and returns a line on which it would change the meaning of a name.
fn conflicting_line(index: &ScriptIndex, ranges: &[Range<usize>], new_name: &str) -> Option<usize> {
    // Apply the rename, and note where each new name starts. This relies on the ranges being in source order.
    let mut text = String::with_capacity(index.text.len());
    let mut starts = BTreeSet::new();
    let mut end = 0;
    for range in ranges {
        text.push_str(&index.text[end..range.start]);
        starts.insert(text.len());
        text.push_str(new_name);
        end = range.end;
    }
    text.push_str(&index.text[end..]);
    let renamed = ScriptIndex::new(text);

    // Find out what the new names refer to now.
    let mut targets: Vec<&NameTarget> = Vec::new();
    for start in &starts {
        let target = &renamed.name_at(*start)?.target;
        if !targets.contains(&target) {
            targets.push(target);
        }
    }

    // If we did not rename a reference to these targets, it is an existing name that now collides.
    let mut uses = targets.into_iter().flat_map(|target| renamed.references(target));
    let collision = uses.find(|range| !starts.contains(&range.start))?;
    Some(renamed.position(collision.start).line as usize + 1)
}

/// The functions, and the top-level variables and constants.
pub(crate) fn symbols(index: &ScriptIndex) -> Vec<DocumentSymbol> {
    let mut declarations: Vec<&Declaration> = index.declarations.iter().collect();
    declarations.sort_by_key(|declaration| declaration.full_range.start);
    declarations
        .into_iter()
        .filter_map(|declaration| symbol(index, declaration))
        .collect()
}

fn symbol(index: &ScriptIndex, declaration: &Declaration) -> Option<DocumentSymbol> {
    let (kind, detail) = match &declaration.kind {
        DeclarationKind::Function { parameters, .. } => {
            (SymbolKind::Function, Some(format!("({})", parameters.join(", "))))
        }
        DeclarationKind::Constant if declaration.is_global => (SymbolKind::Constant, None),
        DeclarationKind::Variable if declaration.is_global => (SymbolKind::Variable, None),
        _ => return None,
    };

    #[expect(deprecated, reason = "the structure has no default, so each field needs a value")]
    Some(DocumentSymbol {
        name: declaration.name.clone(),
        detail,
        kind,
        range: index.lsp_range(&declaration.full_range),
        selection_range: index.lsp_range(&declaration.range),
        tags: None,
        deprecated: None,
        children: None,
    })
}

/// Blocks, comments and imports that span several lines.
pub(crate) fn folding_ranges(index: &ScriptIndex) -> Vec<FoldingRange> {
    let mut folds = block_folds(index);
    folds.extend(joined_folds(
        index,
        &comments_on_own_lines(index),
        &FoldingRangeKind::Comment,
    ));

    let imports = index.declarations.iter().filter(|declaration| declaration.is_import());
    let imports: Vec<Range<usize>> = imports.map(|import| import.full_range.clone()).collect();
    folds.extend(joined_folds(index, &imports, &FoldingRangeKind::Imports));

    folds.retain(|fold| fold.start_line < fold.end_line);
    folds.sort_by_key(|fold| fold.start_line);
    folds
}

/// A fold for the outermost bracket of each line.
fn block_folds(index: &ScriptIndex) -> Vec<FoldingRange> {
    let mut blocks: HashMap<u32, u32> = HashMap::new();
    for (open, close) in &index.brackets {
        let start = index.position(index.code[*open].start).line;
        // The closing line stays visible.
        let end = index.position(index.code[*close].start).line.saturating_sub(1);

        let known = blocks.entry(start).or_insert(end);
        *known = end.max(*known);
    }

    blocks
        .into_iter()
        .map(|(start_line, end_line)| FoldingRange {
            start_line,
            end_line,
            ..FoldingRange::default()
        })
        .collect()
}

fn comments_on_own_lines(index: &ScriptIndex) -> Vec<Range<usize>> {
    let comments = index.comments.iter().filter(|comment| {
        let (line_start, _) = index.line(index.position(comment.start).line as usize);
        index.text[line_start..comment.start].trim().is_empty()
    });
    comments.map(|comment| comment.start..comment.end).collect()
}

/// Returns one fold for each group of ranges on consecutive lines.
fn joined_folds(index: &ScriptIndex, ranges: &[Range<usize>], kind: &FoldingRangeKind) -> Vec<FoldingRange> {
    let mut folds: Vec<FoldingRange> = Vec::new();
    for range in ranges {
        let start_line = index.position(range.start).line;
        let end_line = index.position(range.end).line;

        match folds.last_mut() {
            Some(last) if start_line <= last.end_line + 1 => last.end_line = last.end_line.max(end_line),
            _ => folds.push(FoldingRange {
                start_line,
                end_line,
                kind: Some(kind.clone()),
                ..FoldingRange::default()
            }),
        }
    }
    folds
}
