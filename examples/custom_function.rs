//! Adds a function for scripts: `stock::take(article, number)`.
//!
//! ```sh
//! cargo run --example custom_function
//! ```

#![allow(clippy::print_stdout, reason = "a program prints")]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use agencysh::rhai::{Module, NativeCallContext};
use agencysh::{Host, HostError, NativeContext, native_call};

/// Number of pieces by article; shared between scripts and program.
type Stock = Arc<Mutex<BTreeMap<String, i64>>>;

/// The functions of the namespace `stock`.
fn module(stock: &Stock) -> Module {
    let mut module = Module::new();
    let shelf = Arc::clone(stock);
    module.set_native_fn(
        "take",
        // `native_call` adds the location of the call to errors
        move |call: NativeCallContext, article: &str, number: i64| {
            native_call(&call, "stock::take", |run| take(run, &shelf, article, number))
        },
    );
    module
}

/// Waits a moment, but not beyond the deadline of the script; then takes the pieces from stock.
fn take(run: NativeContext<'_>, shelf: &Stock, article: &str, number: i64) -> Result<i64, HostError> {
    run.sleep(Duration::from_millis(1))?;

    let mut shelf = shelf.lock().unwrap_or_else(PoisonError::into_inner);
    let in_stock = shelf.get_mut(article).filter(|pieces| **pieces >= number);
    let Some(remaining) = in_stock else {
        let message = format!("less than {number} of '{article}' in stock");
        return Err(HostError::new("stock.short", message).with_context("article", article));
    };

    *remaining -= number;
    run.note(&format!("{number} of {article} taken"));
    Ok(*remaining)
}

fn host(stock: &Stock) -> Result<Host, HostError> {
    Host::builder()
        .module("stock", module(stock))
        .notes(|line| println!("note: {line}"))
        .build()
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let stock = Stock::default();
    stock
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .insert("disk".to_owned(), 3);

    let host = host(&stock)?;
    println!("remaining: {}", host.eval("stock::take(\"disk\", 2)")?.to_json()?);

    // This fails, as only one disk is left.
    if let Err(error) = host.eval("stock::take(\"disk\", 2)") {
        println!("{}", error.report());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_take_from_the_stock_of_the_program() {
        let stock = Stock::default();
        stock.lock().unwrap().insert("disk".to_owned(), 3);
        let host = host(&stock).unwrap();

        assert_eq!(host.eval("stock::take(\"disk\", 2)").unwrap().value.as_int(), Ok(1));
        assert_eq!(stock.lock().unwrap()["disk"], 1);

        let error = host.eval("let x = 1;\nstock::take(\"disk\", 2)").unwrap_err();
        assert_eq!((error.kind(), error.line()), ("stock.short", Some(2)));
        assert_eq!(error.context()["article"], "disk");
    }

    #[test]
    fn the_example_runs() {
        main().unwrap();
    }
}
