//! The methods of an analyzer that `arangosh/analyzers` returns. They send no requests.
//!
//! ```rhai
//! import "arangosh/analyzers" as analyzers;
//! fn types_in_use() { analyzers::toArray().map(|analyzer| analyzer.type()) }
//! ```

/// Returns the name, with the database as a prefix unless the analyzer is built in.
///
/// `analyzer.name() -> string`
fn name() { this._data.name }

/// Returns the type.
///
/// `analyzer.type() -> string`
fn type() { this._data.type }

/// Returns the properties.
///
/// `analyzer.properties() -> Object`
fn properties() { this._data.properties }

/// Lists the features.
///
/// `analyzer.features() -> List`
fn features() { this._data.features }

/// Appends the text that `print` shows to `context.output`.
///
/// `analyzer._PRINT(context: Object) -> ()`
fn _PRINT(context) { context.output += `[ArangoAnalyzer "${this._data.name}" (type ${this._data.type})]`; }
