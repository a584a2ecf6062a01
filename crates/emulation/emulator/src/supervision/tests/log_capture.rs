//! Counts log messages.

use std::io::Write;
use std::sync::{Arc, Mutex};

#[derive(Clone, Default)]
struct Captured(Arc<Mutex<Vec<u8>>>);

impl Write for Captured {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Returns the number of lines with `text` that `run` logs.
pub(in crate::supervision) fn logged_lines(text: &str, run: impl FnOnce()) -> usize {
    // With a single subscriber, tracing would cache the lack of interest of other threads, which have none.
    let _second = tracing::Dispatch::new(tracing::subscriber::NoSubscriber::new());

    let captured = Captured::default();
    let writer = captured.clone();
    let subscriber = tracing_subscriber::fmt().with_writer(move || writer.clone()).finish();
    tracing::subscriber::with_default(subscriber, run);

    let lines = captured.0.lock().unwrap();
    String::from_utf8_lossy(&lines)
        .lines()
        .filter(|line| line.contains(text))
        .count()
}
