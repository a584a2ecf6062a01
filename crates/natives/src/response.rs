//! HTTP responses as scripts see them.

use agencysh_client::http::Response;
use agencysh_runtime::prelude::*;

/// Converts a body to a string; invalid UTF-8 is replaced.
pub fn lossy_string(body: Vec<u8>) -> String {
    String::from_utf8(body).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned())
}

/// Converts a response, with its body as a string.
pub fn text_response(mut response: Response) -> Map {
    let body = lossy_string(std::mem::take(&mut response.body));
    let mut map = response_map(response);
    map.insert("body".into(), body.into());
    map
}

/// Converts a response without its body.
pub fn response_map(response: Response) -> Map {
    let headers = headers_map(response.headers);
    to_map(
        response.status.into(),
        response.message,
        headers,
        response.url,
        Dynamic::UNIT,
    )
}

/// Builds the map of a response or of a transport error.
pub fn to_map(code: INT, message: String, headers: Dynamic, url: String, error: Dynamic) -> Map {
    map_of([
        ("code", code.into()),
        ("message", message.into()),
        ("headers", headers),
        ("url", url.into()),
        ("transport_error", error),
    ])
}
