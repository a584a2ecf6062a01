//! Built-in functions that read large files record by record.

use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

use agencysh_os::text::{TextError, TextReader};
use agencysh_runtime::check_room;
use agencysh_runtime::prelude::*;
use agencysh_store::allocation::check_available;
use csv::{ReaderBuilder, StringRecord};

use super::files::DeadlineFile;
use super::{BUFFER_BYTES, ELEMENT_BYTES, fs_error, invalid_text, io_error, path_string, resolve};
use crate::data::json_parsing::parse_text;
use crate::kinds;

/// Calls a script function with a record, and with the record's number if the function takes two parameters.
fn call_with_record(ctx: &Call, action: &FnPtr, record: Dynamic, number: INT) -> Result<()> {
    let arguments = [record];
    let optional_arguments = [number.into()];
    let result = action.call_raw_with_extra_args(ctx.fn_name(), ctx, None, arguments, optional_arguments, None);
    Ok(result.map(drop)?)
}

const MAX_RECORD_BYTES: u64 = 1 << 30;

/// What spreadsheets and databases write in place of a comma.
const OTHER_SEPARATORS: &[u8] = b";\t|";

/// Rows at the beginning of a file that are examined for another separator.
const EXAMINED_ROWS: usize = 20;

/// A reader that rejects records too large for memory. An unclosed quote, for example, turns a whole file into one row.
struct RecordReader<'d> {
    file: TextReader<DeadlineFile<'d>>,
    /// Bytes read since the end of the last record. Callers reset it after each record.
    record_bytes: u64,
    /// The most memory that the caller needs for a byte of a record.
    expansion: usize,
}

impl<'d> RecordReader<'d> {
    fn of_lines(file: TextReader<DeadlineFile<'d>>) -> Self {
        Self {
            file,
            record_bytes: 0,
            expansion: 1,
        }
    }

    /// Each byte may end a field, whose position the CSV parser stores.
    fn of_rows(file: TextReader<DeadlineFile<'d>>) -> Self {
        Self {
            expansion: size_of::<usize>(),
            ..Self::of_lines(file)
        }
    }
}

impl Read for RecordReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.record_bytes > MAX_RECORD_BYTES {
            let message = format!("a row or line of more than {MAX_RECORD_BYTES} bytes");
            return Err(io::Error::other(message));
        }
        let count = self.file.read(buffer)?;
        let before = self.record_bytes;
        self.record_bytes += count as u64;

        // Until the record has doubled again, the caller's buffer may grow to four times its present length.
        if before.checked_ilog2() < self.record_bytes.checked_ilog2() {
            let bytes = (self.record_bytes as usize).saturating_mul(4 * self.expansion);
            check_available(bytes).map_err(io::Error::other)?;
        }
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
                NativeError::without_number(kinds::FS_BAD_SEPARATOR, ErrorName::TypeError, message)
                    .with_context("option", option.to_owned()),
            )
        }
    }
}

/// The separator that a first row such as `sep=;` announces to Excel, and the length of that row.
fn announced_separator(start: &[u8]) -> Option<(u8, usize)> {
    let row = start.split(|byte| matches!(byte, b'\r' | b'\n')).next()?;
    match row {
        [b's', b'e', b'p', b'=', separator] | [b'"', b's', b'e', b'p', b'=', separator, b'"'] => {
            Some((*separator, row.len()))
        }
        _ => None,
    }
}

/// Fails if another separator fits the first row at least as well as the comma, which would yield wrong fields. If that
/// row is a single field, such as a title, most of the first rows decide.
fn check_separator(path: &Path, start: &[u8], options: &CallOptions) -> Result<()> {
    let mut builder = reader_builder(options)?;
    let mut count_fields = |separator: u8| -> Vec<usize> {
        let rows = builder.delimiter(separator).from_reader(start).into_byte_records();
        rows.take(EXAMINED_ROWS).flatten().map(|row| row.len()).collect()
    };

    let by_comma = count_fields(b',');
    let has_title = by_comma.first() == Some(&1);
    for &separator in OTHER_SEPARATORS {
        let counts = count_fields(separator).into_iter().zip(&by_comma);
        let fits: Vec<bool> = counts
            .map(|(fields, &comma_fields)| fields >= comma_fields.max(2))
            .collect();
        let fits_most = 2 * fits.iter().filter(|fit| **fit).count() > fits.len();

        if fits.first() == Some(&true) || (has_title && fits_most) {
            let separator = separator.escape_ascii();
            let message = format!(
                "the fields of '{}' seem to be separated by \"{separator}\": pass the option \
                 `separator: \"{separator}\"`, or `separator: \",\"` if that is wrong",
                path.display()
            );
            let error = NativeError::plain(kinds::FS_AMBIGUOUS_SEPARATOR, message);
            return Err(error.with_context("path", path_string(path)));
        }
    }
    Ok(())
}

fn csv_read_error(path: &Path, error: io::Error) -> NativeError {
    match error.downcast::<TextError>() {
        Ok(problem) => invalid_text(&path_string(path), problem),
        Err(error) => io_error("reading", path)(error),
    }
}

fn csv_error(path: &Path, error: csv::Error) -> NativeError {
    let message = error.to_string();
    match error.into_kind() {
        csv::ErrorKind::Io(error) => csv_read_error(path, error),
        _ => fs_error(kinds::FS_FAILED, ErrorCode::SysError, "reading", path, &message),
    }
}

fn malformed_line(path: &Path, line_number: INT, message: &str) -> NativeError {
    let message = format!("{message}: in line {line_number} of {}", path.display());
    NativeError::arango(kinds::JSON_MALFORMED, ErrorCode::MalformedJson, message)
        .with_context("path", path.to_string_lossy().into_owned())
        .with_context("line", line_number)
}

fn line_read_error(path: &Path, line_number: INT, error: io::Error) -> NativeError {
    match error.downcast::<TextError>() {
        Ok(problem) => malformed_line(path, line_number, &format!("the text is {problem}")),
        Err(error) => io_error("reading", path)(error),
    }
}

#[natives("fs")]
pub(crate) mod natives {
    /// Calls a function with each row of a CSV file, which may be larger than memory.
    ///
    /// `fs::each_csv_row(path: string, f: function, options?: map) -> ()`
    ///
    /// `f` receives an array of strings and, if it has a second parameter, the row number from 0; its return value is
    /// ignored. Quoted fields may contain separators and line breaks, and a doubled quote stands for one. Empty lines
    /// are skipped, and so are rows of blank fields. The first row is not treated as a header. The text is decoded as
    /// by `fs::read`, and a row has at most 1073741824 bytes.
    /// Option `separator: string`: by default the one that a first row such as `sep=;` names, or else a comma. It is an
    ///   error if semicolons, tabs or vertical bars fit the first rows as well as that comma.
    /// Option `quote: string = "\""`: "" disables quoting.
    /// Option `keep_blank: boolean = false`: also passes rows of blank fields, such as `,,`, and the row `sep=`.
    /// Option `lossy: boolean = false`: replaces invalid text with U+FFFD.
    /// Errors: errors of `f`; `fs.bad_separator` (TypeError) for an option that is not one ASCII character;
    /// `fs.ambiguous_separator`; `fs.invalid_text`; `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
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
        let mut builder = reader_builder(&options)?;
        let path = &resolve(run, path)?;
        let file = DeadlineFile::open(path, &run.control)?;
        let mut file = if options.is_set("lossy")? {
            TextReader::lossy(file)
        } else {
            TextReader::new(file)
        };

        let start = file.fill_buf().map_err(|error| csv_read_error(path, error))?;
        let announced = announced_separator(start);
        if options.string("separator")?.is_none() {
            if let Some((separator, _)) = announced {
                builder.delimiter(separator);
            } else {
                check_separator(path, start, &options)?;
            }
        }

        let keeps_blank = options.is_set("keep_blank")?;
        if !keeps_blank && let Some((_, row_bytes)) = announced {
            // Its line break remains, and is skipped as an empty line.
            file.consume(row_bytes);
        }

        let mut reader = builder.from_reader(RecordReader::of_rows(file));
        let mut record = StringRecord::new();
        let mut row_number = 0;
        while reader
            .read_record(&mut record)
            .map_err(|error| csv_error(path, error))?
        {
            run.control.check_run()?;
            reader.get_mut().record_bytes = 0;

            // A spreadsheet saves an empty row as its separators.
            if !keeps_blank && record.iter().all(|field| field.trim().is_empty()) {
                continue;
            }

            check_room(run, record.as_slice().len() + record.len() * ELEMENT_BYTES)?;
            let row: Array = record.iter().map(|field| Dynamic::from(field.to_owned())).collect();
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
        let file = TextReader::new(DeadlineFile::open(path, &run.control)?);
        let reader = RecordReader::of_lines(file);
        let mut reader = BufReader::with_capacity(BUFFER_BYTES, reader);

        let mut line = String::new();
        // Errors count all lines, from 1. The callback gets a number that skips blank lines and starts at 0.
        let mut line_number: INT = 0;
        let mut value_number: INT = 0;
        loop {
            line.clear();
            reader.get_mut().record_bytes = 0;
            line_number += 1;
            let read = reader.read_line(&mut line);
            if read.map_err(|error| line_read_error(path, line_number, error))? == 0 {
                return Ok(());
            }

            run.control.check_run()?;
            if line.trim_ascii().is_empty() {
                continue;
            }

            let value =
                parse_text(run, line.trim_end()).map_err(|error| malformed_line(path, line_number, error.message()))?;
            call_with_record(ctx, &f, value, value_number)?;
            value_number += 1;
        }
    }
}
