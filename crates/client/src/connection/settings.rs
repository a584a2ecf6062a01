//! Settings that all connections of a run share.

use std::time::Duration;

/// Settings that all connections of a run share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SharedConnectionSettings {
    /// Timeout of one request, with a login if required.
    pub timeout: Duration,
    /// Connect timeout.
    pub connect_timeout: Duration,
    /// True if bodies are JSON instead of VelocyPack.
    pub force_json: bool,
    /// True to request compressed responses. False also keeps requests from being compressed.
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
