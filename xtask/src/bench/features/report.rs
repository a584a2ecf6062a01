//! The table of the features: both times, the growth, and each interface's ratio to the fastest.

use std::fmt;

use super::Interface;
use super::cell::{Cell, TIMEOUT};

/// Larger factors are printed in bold.
const MAX_GROWTH: f64 = 12.0;
const MAX_RATIO: f64 = 3.0;

pub(super) struct Report {
    sizes: [usize; 2],
    rows: Vec<Row>,
}

struct Row {
    feature: &'static str,
    interface: Interface,
    /// One for each size.
    cells: Vec<Cell>,
}

impl Row {
    fn seconds(&self, size_index: usize) -> Option<f64> {
        match self.cells[size_index] {
            Cell::Seconds(seconds) => Some(seconds),
            Cell::WithinStart | Cell::TimedOut | Cell::Failed => None,
        }
    }
}

impl Report {
    pub(super) fn new(sizes: [usize; 2]) -> Self {
        Self {
            sizes,
            rows: Vec::new(),
        }
    }

    /// Adds the cell for the next size.
    pub(super) fn add(&mut self, feature: &'static str, interface: Interface, cell: Cell) {
        let mut rows = self.rows.iter_mut();
        match rows.find(|row| row.feature == feature && row.interface == interface) {
            Some(row) => row.cells.push(cell),
            None => self.rows.push(Row {
                feature,
                interface,
                cells: vec![cell],
            }),
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        let mut cells = self.rows.iter().flat_map(|row| &row.cells);
        !cells.any(|cell| matches!(cell, Cell::TimedOut | Cell::Failed))
    }

    fn ratio_to_fastest(&self, row: &Row, size_index: usize) -> String {
        let rivals = self.rows.iter().filter(|rival| rival.feature == row.feature);
        let fastest = rivals.filter_map(|rival| rival.seconds(size_index)).reduce(f64::min);
        format_factor(row.seconds(size_index), fastest, MAX_RATIO)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [usual, large] = self.sizes;
        writeln!(
            formatter,
            "| Feature | Interface | Size {usual} | Size {large} | Growth | Ratio at {usual} | Ratio at {large} |"
        )?;
        writeln!(formatter, "|---|---|--:|--:|--:|--:|--:|")?;

        for row in &self.rows {
            let columns = [
                row.feature.to_owned(),
                format!("{:?}", row.interface),
                format_cell(row.cells[0]),
                format_cell(row.cells[1]),
                format_factor(row.seconds(1), row.seconds(0), MAX_GROWTH),
                self.ratio_to_fastest(row, 0),
                self.ratio_to_fastest(row, 1),
            ];
            writeln!(formatter, "| {} |", columns.join(" | "))?;
        }
        Ok(())
    }
}

fn format_cell(cell: Cell) -> String {
    match cell {
        Cell::Seconds(seconds) if seconds < 0.001 => format!("{:.3} ms", seconds * 1000.0),
        Cell::Seconds(seconds) => format!("{:.1} ms", seconds * 1000.0),
        Cell::WithinStart => "as its start".to_owned(),
        Cell::TimedOut => format!("**over {} s**", TIMEOUT.as_secs()),
        Cell::Failed => "**failed**".to_owned(),
    }
}

fn format_factor(seconds: Option<f64>, base: Option<f64>, limit: f64) -> String {
    match seconds.zip(base).map(|(seconds, base)| seconds / base) {
        Some(factor) if factor > limit => format!("**{factor:.1}**"),
        Some(factor) => format!("{factor:.1}"),
        None => "-".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn growth_and_ratios_leave_out_the_cells_without_a_time() {
        let mut report = Report::new([10, 100]);
        for (interface, cell) in [
            (Interface::Command, Cell::WithinStart),
            (Interface::Rhai, Cell::Seconds(0.004)),
            (Interface::Rust, Cell::Seconds(0.001)),
            (Interface::Command, Cell::TimedOut),
            (Interface::Rhai, Cell::Seconds(0.04)),
            (Interface::Rust, Cell::Seconds(0.02)),
        ] {
            report.add("get", interface, cell);
        }

        let table = report.to_string();
        let expected = [
            "| get | Command | as its start | **over 20 s** | - | - | - |",
            "| get | Rhai | 4.0 ms | 40.0 ms | 10.0 | **4.0** | 2.0 |",
            "| get | Rust | 1.0 ms | 20.0 ms | **20.0** | 1.0 | 1.0 |",
        ];
        assert_eq!(table.lines().skip(2).collect::<Vec<_>>(), expected);
        assert!(!report.is_complete());
    }
}
