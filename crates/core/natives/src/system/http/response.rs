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
    map_of([
        ("code", INT::from(response.status).into()),
        ("message", response.message.into()),
        ("headers", headers_map(response.headers)),
        ("url", response.url.into()),
    ])
}
