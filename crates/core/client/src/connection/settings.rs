//! Settings that all connections of a run share.

use std::time::Duration;

/// Settings that all connections of a run share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SharedConnectionSettings {
    /// Timeout of one request, with a login if required.
    pub timeout: Duration,
    /// Connect timeout.
    pub connect_timeout: Duration,
    /// True if responses are requested in JSON instead of VelocyPack.
    pub force_json: bool,
    /// `Some(true)` asks for compressed responses, and `Some(false)` turns off all compression. With `None`, only
    /// requests are compressed, according to `compress_from_bytes`.
    pub compress: Option<bool>,
    /// The size from which the body of a request is compressed; 0 means never.
    pub compress_from_bytes: usize,
}

impl Default for SharedConnectionSettings {
    fn default() -> Self {
        Self {
            timeout: Duration::from_secs(1200),
            connect_timeout: Duration::from_secs(5),
            force_json: false,
            compress: None,
            compress_from_bytes: 0,
        }
    }
}
