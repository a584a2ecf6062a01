//! Reads messages so that an invalid one does not end the connection.

use std::io::{BufRead, Read};

use lsp_server::Message;

/// The body is allocated before it is read, so a corrupt length must not be trusted.
const MAX_MESSAGE_BYTES: usize = 256 << 20;

/// A longer header line is read in pieces of this size.
const MAX_HEADER_BYTES: u64 = 64 << 10;

/// The name of the length header, in lower case.
const LENGTH_HEADER: &str = "content-length: ";

/// Input that is not a valid message.
#[derive(Debug, thiserror::Error)]
pub(crate) enum InvalidMessage {
    #[error("the header has no valid Content-Length")]
    NoLength,
    #[error(transparent)]
    Body(serde_json::Error),
}

/// Returns the next message or, for an invalid one, its problem; `None` at the end of the input.
pub(crate) fn next_message(input: &mut impl BufRead) -> Option<Result<Message, InvalidMessage>> {
    let mut length = None;
    loop {
        let mut line = Vec::new();
        let count = input
            .by_ref()
            .take(MAX_HEADER_BYTES)
            .read_until(b'\n', &mut line)
            .ok()?;
        if count == 0 {
            return None;
        }
        let line = String::from_utf8_lossy(&line).to_ascii_lowercase();

        // If the previous message had a wrong length, its remainder precedes the header on this line.
        if let Some(header) = line.rfind(LENGTH_HEADER) {
            length = line[header + LENGTH_HEADER.len()..].trim().parse().ok();
        }

        // An empty line separates the headers from the body.
        if line.trim().is_empty() {
            break;
        }
    }

    let Some(length) = length.filter(|length| *length <= MAX_MESSAGE_BYTES) else {
        return Some(Err(InvalidMessage::NoLength));
    };

    let mut body = vec![0; length];
    input.read_exact(&mut body).ok()?;
    Some(serde_json::from_slice(&body).map_err(InvalidMessage::Body))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid(id: i32) -> String {
        let text = format!("{{\"id\":{id},\"method\":\"m\"}}");
        format!("Content-Length: {}\r\n\r\n{text}", text.len())
    }

    #[test]
    fn valid_messages_are_read_between_invalid_ones() {
        let input = [
            valid(1),
            "Content-Length: 3\r\n\r\n{x}".to_owned(),
            valid(2),
            "Content-Length: 2\r\n\r\n{\"id\":1.5}".to_owned(),
            valid(3),
            "Content-Length: 99999999999999\r\n\r\nnonsense\n\r\n".to_owned(),
            valid(4),
            "Content-Length: -1\r\n\r\n".to_owned(),
            valid(5),
        ];

        let mut input = std::io::Cursor::new(input.concat());
        let messages = std::iter::from_fn(|| next_message(&mut input));
        let ids: Vec<String> = messages
            .filter_map(|message| match message {
                Ok(Message::Request(request)) => Some(request.id.to_string()),
                _ => None,
            })
            .collect();

        assert_eq!(ids, ["1", "2", "3", "4", "5"]);
    }
}
