//! Formats values for display at a prompt.
//!
//! Data is shown as JSON. A *handle* stands for something in the cluster, such as a server or a cursor. To show a
//! handle, `display.rhai` asks the cluster for its present state.

use agencysh_model::words;
use agencysh_natives::{self as natives, DataHandle, escape_control_characters};
use agencysh_runtime::handle::HandleType;
use agencysh_runtime::library::{Library, rhai_modules};
use agencysh_runtime::printing::type_label;
use rhai::{Array, Dynamic};
use serde::Deserialize;

use super::language::PromptLanguage;
use crate::console::output;
use crate::host::{HostError, ReplSession, RunResult, ScriptOutcome};

const MODULE: &str = "display";

/// The module `display`, which shows lists of handles as tables.
pub(crate) static LIBRARY: Library = Library {
    modules: rhai_modules!("src/console/display"),
    internal: &[MODULE],
    ..Library::EMPTY
};

/// Maximum number of rows that a cursor shows, as in mongosh.
const MAX_CURSOR_ROWS: usize = 20;

/// A value as text.
pub(crate) struct ShownValue {
    pub(crate) text: String,
    /// Whether the text is JSON, which can be coloured.
    pub(crate) is_data: bool,
    /// Whether the text has the rows or the state of a handle, which `print` does not show.
    pub(crate) has_state: bool,
    /// Lines that follow the text, such as the number of rows.
    pub(crate) notes: Vec<String>,
    /// Set for a cursor that has further rows.
    pub(crate) further_rows: Option<FurtherRows>,
}

/// How to get at the rows of a cursor that are not shown.
pub(crate) struct FurtherRows {
    /// The number of those that precede them.
    pub(crate) shown: usize,
    /// The name of the method that returns all rows.
    pub(crate) reader: String,
}

impl ShownValue {
    fn data(text: String) -> Self {
        Self {
            is_data: true,
            ..Self::plain(text)
        }
    }

    fn state(text: String) -> Self {
        Self {
            has_state: true,
            ..Self::plain(text)
        }
    }

    fn plain(text: String) -> Self {
        Self {
            text,
            is_data: false,
            has_state: false,
            notes: Vec::new(),
            further_rows: None,
        }
    }
}

/// The result of `display::cursor`.
#[derive(Deserialize)]
struct CursorRows {
    rows: Vec<serde_json::Value>,
    has_more: bool,
    warnings: Vec<String>,
    /// The name of the method that returns all remaining rows.
    reader: String,
}

/// The result of `display::states`.
#[derive(Deserialize)]
struct States {
    /// The keys of a row that identify its handle.
    names: Vec<String>,
    /// The keys of a row that describe the state of its handle.
    columns: Vec<String>,
    rows: Vec<serde_json::Value>,
}

/// Returns the text for `_`, the last value of a session, which may have objects of the `languages`.
///
/// # Errors
/// The query of a cursor fails, or the user interrupts the requests.
pub(crate) fn last_value(
    session: &mut ReplSession,
    languages: &[&dyn PromptLanguage],
) -> Result<ShownValue, HostError> {
    let value = session.rhai_variable("_last").unwrap_or_default();
    let module = languages
        .iter()
        .find_map(|language| language.display_module(session, &value));
    let module = module.unwrap_or(MODULE);

    if let Some(kind) = kind_of(session, &value) {
        if let Some(cursor) = call_display(session, module, "cursor", &kind, "_")? {
            return Ok(cursor_text(cursor));
        }
        if let Some(states) = call_display(session, module, "states", &kind, "[_]")? {
            return Ok(ShownValue::state(state_line(&value, &states)));
        }
    } else if let Some(kind) = kind_of_elements(session, &value)
        && let Some(states) = call_display(session, module, "states", &kind, "_")?
    {
        return Ok(ShownValue::state(table(states)?));
    }

    if is_opaque(&value) {
        return Ok(ShownValue::plain(format!("[{}]", session.type_name(&value))));
    }
    Ok(ShownValue::data(natives::pretty(&value)))
}

/// Prints the value of a script if it is a handle or a list of them. Any other value is returned as plain data.
pub(crate) fn print_handles(
    session: &mut ReplSession,
    language: &dyn PromptLanguage,
    mut outcome: ScriptOutcome,
) -> RunResult {
    if kind_of(session, &outcome.value).is_some() || kind_of_elements(session, &outcome.value).is_some() {
        session.set_last_value(&outcome.value);
        let shown = last_value(session, &[language])?;
        shown.text.lines().for_each(|line| output::write(&format!("{line}\n")));
        shown.notes.iter().for_each(|note| output::note(note));
        outcome.value = Dynamic::UNIT;
    }
    outcome.value = natives::into_plain(outcome.value.flatten());
    Ok(outcome)
}

/// Returns whether the value prints as its type name only, such as a dump.
pub(crate) fn is_opaque(value: &Dynamic) -> bool {
    let is_data = value.is::<DataHandle>() || natives::of_tree(value).is_some();
    // Handles print with their names.
    value.is_variant() && !is_data && natives::compact(value) == type_label(value)
}

/// Returns the type of a handle, or the module that has its methods; `None` for data.
fn kind_of(session: &ReplSession, value: &Dynamic) -> Option<String> {
    let value = &session.objects().handle(value).unwrap_or_else(|| value.clone());
    match session.type_name(value) {
        // These have no state to show.
        "Agency" | "Cell" | "Cluster" | "Writer" => None,
        name if HandleType::of(value).is_some() => Some(name.to_owned()),
        _ => session.objects().module(value),
    }
}

/// Returns the kind that all elements of a list have.
fn kind_of_elements(session: &ReplSession, list: &Dynamic) -> Option<String> {
    let of_javascript = session.objects().elements(list);
    let of_rhai = list.read_lock::<Array>();
    let elements = of_javascript.as_deref().or(of_rhai.as_deref().map(Vec::as_slice))?;

    let mut kinds = elements.iter().map(|element| kind_of(session, element));
    let first = kinds.next().flatten()?;
    let is_uniform = kinds.all(|kind| kind.as_ref() == Some(&first));
    if is_uniform { Some(first) } else { None }
}

/// Calls a function of a `module` such as `display`. The result is `None` if the function is not meant for this kind.
///
/// `argument` is Rhai code, in which `_` is the last value of the session.
fn call_display<T: serde::de::DeserializeOwned>(
    session: &mut ReplSession,
    module: &str,
    function: &str,
    kind: &str,
    argument: &str,
) -> Result<Option<T>, HostError> {
    // Looking at a variable must neither advance the simulation of a paused script, nor read from its cursor.
    if session.host().is_paused() && (function == "cursor" || session.probe(false).is_simulated()) {
        return Ok(None);
    }

    // The block keeps the import out of the session.
    let code = format!("{{ import \"<stdlib>/{module}\" as display; display::{function}({kind:?}, {argument}) }}");
    session.eval_aside(&code)?.deserialize()
}

/// Formats the first of the rows that a cursor has fetched. Its warnings and the number of rows become notes.
fn cursor_text(cursor: CursorRows) -> ShownValue {
    let at_hand = cursor.rows.len();
    let rows = cursor.rows.into_iter().take(MAX_CURSOR_ROWS);
    let lines: Vec<String> = rows.map(|row| row_text(&natives::from_json(row))).collect();

    let shown = lines.len();
    let is_whole = shown == at_hand && !cursor.has_more;
    let count = if is_whole {
        format!("({})", words::count(at_hand, "row"))
    } else {
        let more = if cursor.has_more { "more than " } else { "" };
        format!("({shown} of {more}{at_hand} rows)")
    };

    let warnings = cursor.warnings.iter().map(|warning| format!("warning: {warning}"));
    let reader = cursor.reader;
    ShownValue {
        text: lines.join("\n"),
        is_data: true,
        has_state: true,
        notes: warnings.chain([count]).collect(),
        further_rows: if is_whole {
            None
        } else {
            Some(FurtherRows { shown, reader })
        },
    }
}

/// Returns a row of a cursor, on one line if it fits.
fn row_text(row: &Dynamic) -> String {
    let line = natives::compact(row);
    if line.chars().count() <= output::columns() {
        line
    } else {
        natives::pretty(row)
    }
}

/// Returns a line such as `[job 7] state: Finished, type: moveShard`.
fn state_line(handle: &Dynamic, states: &States) -> String {
    let cells = states.columns.iter().filter_map(|column| {
        let cell = states.rows.first()?.get(column).filter(|cell| !is_empty(cell))?;
        let text = cell.as_str().map_or_else(|| cell.to_string(), str::to_owned);
        Some(format!("{}: {text}", column.replace('_', " ")))
    });
    let state = escape_control_characters(&cells.collect::<Vec<_>>().join(", "));
    format!("{} {state}", natives::compact(handle))
}

/// Returns a table without the columns that are empty in all rows.
fn table(states: States) -> Result<String, HostError> {
    let mut columns = [states.names, states.columns].concat();
    columns.retain(|column| states.rows.iter().any(|row| !is_empty(&row[column])));

    let rows: Array = states.rows.into_iter().map(natives::from_json).collect();
    Ok(natives::table(&rows, Some(columns))?)
}

fn is_empty(cell: &serde_json::Value) -> bool {
    cell.is_null() || cell == ""
}
