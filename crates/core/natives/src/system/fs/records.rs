//! Built-in functions that read large files record by record.

use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use agencysh_runtime::prelude::*;
use csv::{ByteRecord, ReaderBuilder};

use super::files::DeadlineFile;
use super::{BUFFER_BYTES, fs_error, io_error, resolve};
use crate::data::json_parsing::parse_text;

/// Calls a script function with a record, and with the record's number if the function takes two parameters.
fn call_with_record(ctx: &Call, action: &FnPtr, record: Dynamic, number: INT) -> Result<()> {
    let arguments = [record];
    let optional_arguments = [number.into()];
    let result = action.call_raw_with_extra_args(ctx.fn_name(), ctx, None, arguments, optional_arguments, None);
    Ok(result.map(drop)?)
}

const MAX_RECORD_BYTES: u64 = 1 << 30;

/// A reader that rejects records too large for memory. An unclosed quote, for example, turns a whole file into one row.
struct RecordReader<'d> {
    file: DeadlineFile<'d>,
    /// Bytes read since the end of the last record. Callers reset it after each record.
    record_bytes: u64,
}

impl Read for RecordReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.record_bytes > MAX_RECORD_BYTES {
            let message = format!("a row or line of more than {MAX_RECORD_BYTES} bytes");
            return Err(io::Error::other(message));
        }
        let count = self.file.read(buffer)?;
        self.record_bytes += count as u64;
        Ok(count)
    }
}

/// Configures the CSV parser: there is no header, rows may differ in length, and an empty `quote` turns quoting off.
fn reader_builder(options: &CallOptions) -> Result<ReaderBuilder> {
    let mut builder = ReaderBuilder::new();
    builder.has_headers(false).flexible(true).buffer_capacity(BUFFER_BYTES);
    if let Some(separator) = options.string("separator")? {
        builder.delimiter(ascii_character("separator", &separator)?);
    }

    match options.string("quote")?.as_deref() {
        None => {}
        Some("") => {
            builder.quoting(false);
        }
        Some(quote) => {
            builder.quote(ascii_character("quote", quote)?);
        }
    }

    Ok(builder)
}

fn ascii_character(option: &str, text: &str) -> Result<u8> {
    match text.as_bytes() {
        [byte] if byte.is_ascii() && !matches!(byte, b'\r' | b'\n') => Ok(*byte),
        _ => {
            let message = format!("option '{option}' must be one ASCII character, not '{text}'");
            Err(
                NativeError::without_number("fs.bad_separator", ErrorName::TypeError, message)
                    .with_context("option", option.to_owned()),
            )
        }
    }
}

fn csv_error(path: &Path, error: csv::Error) -> NativeError {
    let message = error.to_string();
    match error.into_kind() {
        csv::ErrorKind::Io(error) => io_error("reading", path)(error),
        _ => fs_error("failed", ErrorCode::SysError, "reading", path, &message),
    }
}

fn malformed_line(path: &Path, line_number: INT, message: &str) -> NativeError {
    let message = format!("{message}: in line {line_number} of {}", path.display());
    NativeError::arango("json.malformed", ErrorCode::MalformedJson, message)
        .with_context("path", path.to_string_lossy().into_owned())
        .with_context("line", line_number)
}

#[natives("fs")]
pub(crate) mod natives {
    /// Calls a function with each row of a CSV file, which may be larger than memory.
    ///
    /// `fs::each_csv_row(path: string, f: function, options?: map) -> ()`
    ///
    /// `f` receives an array of strings and, if it has a second parameter, the row number from 0; its return value is
    /// ignored. Quoted fields may contain separators and line breaks, and a doubled quote stands for one. Empty lines
    /// are skipped; the first row is not treated as a header. A row has at most 1073741824 bytes.
    /// Option `separator: string = ","`.
    /// Option `quote: string = "\""`: "" disables quoting.
    /// Errors: errors of `f`; `fs.bad_separator` (TypeError) for an option that is not one ASCII character;
    /// `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `SYS_PROCESS_CSV_FILE`, `internal.processCsvFile(path, f, options)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/stock.csv";
    /// fs::write(path, "apples;7\npears;2\n");
    /// let stock = #{};
    /// fs::each_csv_row(path, |row, index| stock[row[0]] = parse_int(row[1]), #{ separator: ";" });
    /// assert::equal(stock, #{ apples: 7, pears: 2 });
    /// ```
    fn each_csv_row(ctx: &Call, run: &Run, path: &str, f: FnPtr, options: CallOptions) -> Result<()> {
        let builder = reader_builder(&options)?;
        let path = &resolve(run, path)?;
        let file = DeadlineFile::open(path, &run.control)?;
        let mut reader = builder.from_reader(RecordReader { file, record_bytes: 0 });

        let mut record = ByteRecord::new();
        let mut row_number = 0;
        while reader
            .read_byte_record(&mut record)
            .map_err(|error| csv_error(path, error))?
        {
            run.control.check_run()?;
            reader.get_mut().record_bytes = 0;

            let fields = record.iter().map(|field| String::from_utf8_lossy(field).into_owned());
            let row: Array = fields.map(Dynamic::from).collect();
            call_with_record(ctx, &f, row.into(), row_number)?;
            row_number += 1;
        }

        Ok(())
    }

    /// Calls a function with each value of a JSON Lines file, which may be larger than memory.
    ///
    /// `fs::each_json_line(path: string, f: function) -> ()`
    ///
    /// `f` receives the value and, if it has a second parameter, its number from 0; its return value is ignored. Blank
    /// lines are skipped. A line has at most 1073741824 bytes.
    /// Errors: errors of `f`; `json.malformed` (37) with the `line` in its context; `fs.not_found` (14); `fs.failed`
    /// (2); `permission.files` (11).
    /// arangosh equivalent: `SYS_PROCESS_JSON_FILE`, `internal.processJsonFile(path, f)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/orders.jsonl";
    /// fs::write(path, "{\"coins\": 3}\n{\"coins\": 8}\n");
    /// let total = 0;
    /// fs::each_json_line(path, |order, index| total += order.coins);
    /// assert::equal(total, 11);
    /// ```
    fn each_json_line(ctx: &Call, run: &Run, path: &str, f: FnPtr) -> Result<()> {
        let path = &resolve(run, path)?;
        let file = DeadlineFile::open(path, &run.control)?;
        let reader = RecordReader { file, record_bytes: 0 };
        let mut reader = BufReader::with_capacity(BUFFER_BYTES, reader);

        let mut line = Vec::new();
        // Errors count all lines, from 1. The callback gets a number that skips blank lines and starts at 0.
        let mut line_number: INT = 0;
        let mut value_number: INT = 0;
        loop {
            line.clear();
            reader.get_mut().record_bytes = 0;
            if reader.read_until(b'\n', &mut line).map_err(io_error("reading", path))? == 0 {
                return Ok(());
            }

            line_number += 1;
            run.control.check_run()?;
            if line.trim_ascii().is_empty() {
                continue;
            }

            let text = str::from_utf8(&line).map_err(|error| malformed_line(path, line_number, &error.to_string()))?;
            let value = parse_text(run, text.trim_end().as_bytes())
                .map_err(|error| malformed_line(path, line_number, error.message()))?;
            call_with_record(ctx, &f, value, value_number)?;
            value_number += 1;
        }
    }
}
