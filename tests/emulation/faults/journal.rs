//! Log of the injected faults, printed when a scenario fails.

use std::sync::Mutex;
use std::time::Instant;

use agencysh_os::lock;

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
        let line = format!("{:8.3} s  {}", self.begin.elapsed().as_secs_f64(), text.as_ref());
        lock(&self.lines).push(line);
    }

    pub fn text(&self) -> String {
        lock(&self.lines).join("\n")
    }
}
