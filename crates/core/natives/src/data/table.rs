//! Formats rows as a table.

use agencysh_runtime::into_plain;
use agencysh_runtime::prelude::*;
use agencysh_runtime::printing::{compact, escape_control_characters};
use agencysh_runtime::tree::open_tree;
use comfy_table::{CellAlignment, ContentArrangement, Table, presets};

/// Formats rows as a table with a header. `columns` defaults to the keys of the first row.
///
/// # Errors
/// `argument.type` when a row is not a map.
pub fn table(rows: &Array, columns: Option<Vec<String>>) -> Result<String> {
    let mut maps = Vec::with_capacity(rows.len());
    for row in rows {
        let map = into_plain(open_tree(row.flatten_clone())).try_cast::<Map>();
        maps.push(map.ok_or_else(|| NativeError::wrong_type("each row must be a map"))?);
    }

    let columns = columns.unwrap_or_else(|| {
        maps.first()
            .map_or_else(Vec::new, |row| row.keys().map(ToString::to_string).collect())
    });

    let mut table = Table::new();
    table
        .load_preset(presets::NOTHING)
        .set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(columns.iter().map(|key| title(key)));

    for row in &maps {
        let cells = columns
            .iter()
            .map(|key| row.get(key.as_str()).map_or_else(String::new, cell));
        table.add_row(cells);
    }

    for (index, key) in columns.iter().enumerate() {
        let values = maps.iter().filter_map(|row| row.get(key.as_str()));
        let mut values = values.filter(|value| !value.is_unit()).peekable();
        let is_numeric = values.peek().is_some() && values.all(|value| value.is_int() || value.is_float());
        if let Some(column) = table.column_mut(index) {
            column.set_padding((0, 2));
            if is_numeric {
                column.set_cell_alignment(CellAlignment::Right);
            }
        }
    }

    Ok(table.trim_fmt())
}

/// Formats the header of a column: `reboot_id` becomes `REBOOT ID`.
fn title(key: &str) -> String {
    escape_control_characters(&key.to_uppercase().replace('_', " "))
}

/// Formats a cell: strings unquoted with control characters escaped, `()` empty.
fn cell(value: &Dynamic) -> String {
    if value.is_unit() {
        return String::new();
    }
    match value.read_lock::<ImmutableString>() {
        Some(text) => escape_control_characters(&text),
        None => escape_control_characters(&compact(value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(json: serde_json::Value) -> Array {
        crate::from_json(json).into_array().unwrap()
    }

    #[test]
    fn columns_are_aligned_and_numbers_right_aligned() {
        let rows = rows(serde_json::json!([
            {"id": "PRMR-a", "reboot_id": 1, "leads": null}, {"id": "é", "reboot_id": 12, "leads": [1]}
        ]));
        let columns = ["id", "reboot_id", "leads", "none"].map(str::to_owned).to_vec();
        let text = table(&rows, Some(columns)).unwrap();
        assert_eq!(
            text,
            "ID      REBOOT ID  LEADS  NONE\nPRMR-a          1\né              12  [ 1 ]"
        );
    }

    #[test]
    fn escape_sequences_are_shown() {
        let rows = rows(serde_json::json!([{"name": "a\u{1b}[31m\nb"}]));
        assert_eq!(table(&rows, None).unwrap(), "NAME\na\\u001b[31m\\nb");
        assert_eq!(table(&Array::new(), Some(vec!["a\nb".to_owned()])).unwrap(), "A\\nB");
    }

    #[test]
    fn rows_must_be_maps() {
        assert_eq!(table(&vec![3.into()], None).unwrap_err().error_num(), Some(10));
        assert_eq!(table(&Array::new(), None).unwrap(), "");
    }
}
