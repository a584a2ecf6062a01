//! VelocyPack on the wire. The rest of the client works with JSON, so that both formats give the same results.

use agencysh_store::{json, vpack};

use crate::http::{HttpError, Request, Response};

const MEDIA_TYPE: &str = "application/x-velocypack";

/// Asks for a response in VelocyPack, and converts a JSON body.
pub(super) fn encode_request(request: Request, body: &[u8]) -> Request {
    let request = request.header("accept", MEDIA_TYPE);
    if body.is_empty() {
        return request;
    }

    match json::parse(body) {
        Ok(value) => request.header("content-type", MEDIA_TYPE).body(vpack::encode(&value)),
        // The body is sent as it is, so that the agent rejects it with the same error as for any other client.
        Err(_) => request.header("content-type", "application/json").body(body),
    }
}

/// Converts a VelocyPack body to the JSON that an agent writes for the same value. The headers stay as they were
/// received. Other bodies are kept: a gateway may respond with anything.
pub(super) fn decode_response(response: Response) -> Result<Response, HttpError> {
    let media_type = response
        .header("content-type")
        .and_then(|value| value.split(';').next());
    let is_velocypack = media_type.is_some_and(|name| name.trim().eq_ignore_ascii_case(MEDIA_TYPE));
    if !is_velocypack || response.body.is_empty() {
        return Ok(response);
    }

    let value = vpack::decode_lenient(&response.body).map_err(|error| {
        let reason = format!("invalid VelocyPack: {error}");
        HttpError::Protocol {
            endpoint: response.endpoint.to_string(),
            reason,
        }
    })?;
    let mut body = Vec::new();
    json::write(&value.into(), &mut body);
    Ok(Response { body, ..response })
}
