//! Definitions, references, renaming, outline and folding.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;

use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex, Target};
use agencysh_syntax::tokens::KEYWORDS;
use serde_json::{Value, json};

use crate::protocol::{Location, Positions, TextEdit, TextRange, workspace_edit};
use crate::workspace::{Document, Module, ScriptRanges, Workspace, location};

/// Values of the protocol's `SymbolKind`.
enum SymbolKind {
    Function = 12,
    Variable = 13,
    Constant = 14,
}

impl Workspace {
    pub(crate) fn definition(&self, document: &Document, offset: usize) -> Vec<Location> {
        let index = &document.index;
        let Some(name) = index.name_at(offset) else {
            return Vec::new();
        };
        let module_file = |module: Option<Module>| {
            let uri = module.and_then(|module| self.module_uri(&module));
            uri.map(|uri| Location {
                uri,
                range: TextRange::default(),
            })
            .into_iter()
            .collect()
        };
        match &name.target {
            Target::Local(declaration) => match &index.declarations[*declaration] {
                Declaration {
                    kind: DeclarationKind::Import { path },
                    range,
                    ..
                } if *range != name.range => module_file(self.module(&document.path, path)),
                declared => vec![location(&document.uri, index, &declared.range)],
            },
            Target::Function(function) => {
                let same = index.functions_named(function).collect();
                let called = called(same, index.argument_count(&name.range));
                called
                    .into_iter()
                    .map(|one| location(&document.uri, index, &one.range))
                    .collect()
            }
            Target::ModuleItem { module, name: item } => {
                let Some(imported) = self.imported(document, module) else {
                    return Vec::new();
                };
                let Some(uri) = self.module_uri(&imported) else {
                    return Vec::new();
                };
                let same = imported.index.exports().filter(|one| one.name == *item).collect();
                let called = called(same, index.argument_count(&name.range));
                called
                    .into_iter()
                    .map(|one| location(&uri, &imported.index, &one.range))
                    .collect()
            }
            Target::ModulePath(path) => module_file(self.module(&document.path, path)),
            Target::Namespace(_) | Target::Unknown(_) | Target::Key(_) => Vec::new(),
        }
    }

    pub(crate) fn references(&self, document: &Document, offset: usize) -> Vec<Location> {
        let found = self.script_references(document, offset).into_iter();
        let locations = |(uri, index, ranges): ScriptRanges| {
            ranges
                .iter()
                .map(|range| location(&uri, &index, range))
                .collect::<Vec<_>>()
        };
        found.flat_map(locations).collect()
    }

    /// All uses of the name at an offset, with its declaration.
    fn script_references(&self, document: &Document, offset: usize) -> Vec<ScriptRanges> {
        let index = &document.index;
        let Some(name) = index.name_at(offset) else {
            return Vec::new();
        };
        let mut found = Vec::new();
        let (module, item) = match &name.target {
            Target::ModuleItem { module, name: item } if let Some(imported) = self.imported(document, module) => {
                let declared = imported.index.exports().find(|one| one.name == *item);
                let declared = declared.and_then(|one| imported.index.name_at(one.range.start));
                if let (Some(declared), Some(uri)) = (declared, self.module_uri(&imported)) {
                    let own = imported.index.references(&declared.target).collect();
                    found.push((uri, Arc::clone(&imported.index), own));
                }
                (imported.name, item.as_str())
            }
            target => {
                let own = index.references(target).collect();
                found.push((document.uri.clone(), Arc::clone(index), own));
                let declares = |one: &&Declaration| match target {
                    Target::Local(declaration) => index.declarations[*declaration].range == one.range,
                    Target::Function(function) => one.name == *function,
                    _ => false,
                };
                let Some(exported) = index.exports().find(declares) else {
                    return found;
                };
                (document.path.to_string_lossy().into_owned(), exported.name.as_str())
            }
        };
        found.extend(self.references_to(&module, item));
        found
    }

    /// Range of the name at an offset if it can be renamed.
    ///
    /// # Errors
    /// It is not declared by a script of the user.
    pub(crate) fn prepare_rename(&self, document: &Document, offset: usize) -> Result<Range<usize>, String> {
        let index = &document.index;
        let name = index.name_at(offset).ok_or("there is no name here")?;
        let text = &index.text[name.range.clone()];
        let is_declared = match &name.target {
            Target::Local(_) | Target::Function(_) => true,
            Target::ModuleItem { module, .. } => self
                .imported(document, module)
                .is_some_and(|module| !module.is_library()),
            _ => false,
        };
        if is_declared {
            Ok(name.range.clone())
        } else {
            Err(format!(
                "'{text}' is not declared by your scripts, so it cannot be renamed"
            ))
        }
    }

    /// # Errors
    /// The name cannot be changed, or would have another meaning somewhere.
    pub(crate) fn rename(&self, document: &Document, offset: usize, new_name: &str) -> Result<Value, String> {
        self.prepare_rename(document, offset)?;
        let is_part = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
        let begins = new_name
            .trim_start_matches('_')
            .starts_with(|first: char| first.is_ascii_alphabetic());
        if !begins || !new_name.chars().all(is_part) || KEYWORDS.contains(&new_name) {
            return Err(format!("'{new_name}' is not a valid name"));
        }

        let mut edits = Vec::new();
        for (uri, index, ranges) in self.script_references(document, offset) {
            if let Some(line) = conflict(&index, &ranges, new_name) {
                return Err(format!("'{new_name}' has another meaning in line {line}"));
            }
            let edit = |one: &Range<usize>| TextEdit {
                range: index.lsp_range(one),
                new_text: new_name.into(),
            };
            edits.push((uri, ranges.iter().map(edit).collect()));
        }

        Ok(workspace_edit(edits))
    }
}

/// The functions that take this number of arguments, or all if none does.
fn called(same: Vec<&Declaration>, arguments: Option<usize>) -> Vec<&Declaration> {
    let takes = |one: &&&Declaration| match &one.kind {
        DeclarationKind::Function { parameters, .. } => arguments.is_none_or(|given| given == parameters.len()),
        _ => true,
    };
    let matching: Vec<&Declaration> = same.iter().filter(takes).copied().collect();
    if matching.is_empty() { same } else { matching }
}

/// Renames the names in these ranges, and returns a line where one would refer to something else.
fn conflict(index: &ScriptIndex, ranges: &[Range<usize>], new_name: &str) -> Option<usize> {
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

    let mut targets: Vec<&Target> = Vec::new();
    for start in &starts {
        let target = &renamed.name_at(*start)?.target;
        if !targets.contains(&target) {
            targets.push(target);
        }
    }
    let mut uses = targets.into_iter().flat_map(|target| renamed.references(target));
    let other = uses.find(|range| !starts.contains(&range.start))?;
    Some(renamed.position(other.start).line as usize + 1)
}

/// Functions, and variables and constants of the file.
pub(crate) fn symbols(index: &ScriptIndex) -> Vec<Value> {
    let mut declarations: Vec<&Declaration> = index.declarations.iter().collect();
    declarations.sort_by_key(|one| one.full_range.start);
    let symbols = declarations.into_iter().filter_map(|one| {
        let kind = match &one.kind {
            DeclarationKind::Function { .. } => SymbolKind::Function,
            DeclarationKind::Constant if one.is_global => SymbolKind::Constant,
            DeclarationKind::Variable if one.is_global => SymbolKind::Variable,
            _ => return None,
        };
        let mut symbol = json!({
            "name": one.name,
            "kind": kind as u8,
            "range": index.lsp_range(&one.full_range),
            "selectionRange": index.lsp_range(&one.range),
        });
        if let DeclarationKind::Function { parameters, .. } = &one.kind {
            symbol["detail"] = format!("({})", parameters.join(", ")).into();
        }
        Some(symbol)
    });
    symbols.collect()
}

/// Blocks, comments and imports of several lines.
pub(crate) fn folding_ranges(index: &ScriptIndex) -> Vec<Value> {
    let line = |offset: usize| index.position(offset).line;
    // one for each line: the outermost bracket
    let mut blocks: HashMap<u32, u32> = HashMap::new();
    for (open, close) in &index.brackets {
        // the closing line stays visible
        let end = line(index.code[*close].start).saturating_sub(1);
        let known = blocks.entry(line(index.code[*open].start)).or_insert(end);
        *known = end.max(*known);
    }
    let mut found: Vec<_> = blocks.into_iter().map(|(start, end)| (start, end, None)).collect();
    let comments = index.comments.iter().filter(|one| {
        let (start, _) = index.line(line(one.start) as usize);
        index.text[start..one.start].trim().is_empty()
    });
    let comments: Vec<Range<usize>> = comments.map(|one| one.start..one.end).collect();
    let imports = index.declarations.iter().filter(|one| one.is_import());
    let imports = imports.map(|one| one.full_range.clone()).collect();
    for (ranges, kind) in [(comments, "comment"), (imports, "imports")] {
        let lines = ranges.iter().map(|range| (line(range.start), line(range.end)));
        found.extend(joined(lines).map(|(start, end)| (start, end, Some(kind))));
    }
    found.retain(|(start, end, _)| start < end);
    found.sort_by_key(|(start, ..)| *start);
    let to_json = |(start, end, kind): (u32, u32, Option<&str>)| match kind {
        Some(kind) => json!({ "startLine": start, "endLine": end, "kind": kind }),
        None => json!({ "startLine": start, "endLine": end }),
    };
    found.into_iter().map(to_json).collect()
}

/// Joins ranges of lines without a gap between them.
fn joined(lines: impl Iterator<Item = (u32, u32)>) -> impl Iterator<Item = (u32, u32)> {
    let mut joined: Vec<(u32, u32)> = Vec::new();
    for (start, end) in lines {
        match joined.last_mut() {
            Some(last) if start <= last.1 + 1 => last.1 = last.1.max(end),
            _ => joined.push((start, end)),
        }
    }
    joined.into_iter()
}
