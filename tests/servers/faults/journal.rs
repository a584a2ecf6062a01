//! Log of the injected faults, printed when a scenario fails.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

/// Lines with the seconds since the start.
pub struct Journal {
    begin: Instant,
    lines: Mutex<Vec<String>>,
}

impl Default for Journal {
    fn default() -> Self {
        Self {
            begin: Instant::now(),
            lines: Mutex::default(),
        }
    }
}

impl Journal {
    pub fn log(&self, text: impl AsRef<str>) {
        let link = format!("{:8.3} s  {}", self.begin.elapsed().as_secs_f64(), text.as_ref());
        self.lines.lock().unwrap_or_else(PoisonError::into_inner).push(link);
    }

    pub fn text(&self) -> String {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner).join("\n")
    }
}
