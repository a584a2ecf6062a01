//! Converts VelocyPack responses to JSON.

use std::fs::File;
use std::io::{Read, Seek, Write};
use std::time::Duration;

use agencysh_client::http::{HttpError, HttpPhase, Response};
use agencysh_control::RunControl;
use agencysh_store::vpack;

fn is_velocypack(response: &Response) -> bool {
    let media_type = response
        .header("content-type")
        .and_then(|value| value.split(';').next());
    media_type.is_some_and(|name| name.trim().eq_ignore_ascii_case("application/x-velocypack"))
}

/// Returns the body, converted to JSON if it is VelocyPack.
///
/// # Errors
/// [`HttpError::Protocol`] for invalid VelocyPack. Also fails if the run's deadline passes.
pub(super) fn to_json(response: &Response, body: Vec<u8>, control: &RunControl) -> Result<Vec<u8>, HttpError> {
    if body.is_empty() || !is_velocypack(response) {
        return Ok(body);
    }

    let endpoint = response.url.clone();
    let converted = control.run_detached(move || {
        let value = vpack::decode_lenient(&body).map_err(|error| error.to_string())?;
        serde_json::to_vec(&value).map_err(|error| error.to_string())
    });

    match converted {
        Ok(json) => json.map_err(|reason| HttpError::Protocol { endpoint, reason }),
        Err(stop) if stop.ends_run() => Err(HttpError::Stopped(stop)),
        Err(_) => Err(HttpError::Timeout {
            endpoint,
            after: Duration::ZERO,
            phase: HttpPhase::Read,
        }),
    }
}

/// [`to_json`] for a body that was written to a file.
pub(super) fn file_to_json(response: &Response, file: &mut File, control: &RunControl) -> Result<(), HttpError> {
    if !is_velocypack(response) {
        return Ok(());
    }

    let failed = |source| HttpError::Sink {
        endpoint: response.url.clone(),
        source,
    };
    let mut body = Vec::new();
    file.rewind()
        .and_then(|()| file.read_to_end(&mut body))
        .map_err(failed)?;

    let json = to_json(response, body, control)?;
    let emptied = file.rewind().and_then(|()| file.set_len(0));
    emptied.and_then(|()| file.write_all(&json)).map_err(failed)
}
