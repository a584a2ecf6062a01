//! Asks a server for its id. `identity` decides when that is needed, and whether the answer is right.

use std::io::Write;

use super::client::RequestDeadline;
use super::identity::ShownIdentity;
use super::pool::PooledConnection;
use super::record::recorded;
use super::{HttpClient, HttpError, Recipient, Request, Response, Result};

/// Maximum size of the response in which a server shows its id.
const MAX_IDENTITY_BYTES: u64 = 16 << 20;

impl HttpClient {
    /// Asks a server for its id with the credentials of `request`. If that has none, as a login does, or if they are
    /// rejected, as a test may intend, asks with the target's credentials.
    pub(super) fn request_identity(
        &self,
        request: &Request,
        connection: &mut PooledConnection,
        recipient: &Recipient,
        time: RequestDeadline<'_>,
    ) -> Result<Response> {
        let mut ask = |id_request: Request| {
            let answer = recorded(id_request, time.control, |id_request| {
                self.send_identity_request(connection, id_request, time)
            });
            answer.map_err(|error| match error {
                HttpError::Stopped(_) => error,
                _ if error.may_have_arrived() => HttpError::Unanswered(Box::new(error)),
                _ => error,
            })
        };

        let mut id_request = Request::new("GET", recipient.identity_url());
        id_request.connect_timeout = request.connect_timeout;
        id_request.idle_timeout = request.idle_timeout;
        id_request.silence_check.clone_from(&request.silence_check);
        let target_auth = self.options.known.credentials(&recipient.endpoint, &self.options.tls);

        if request.auth.is_some() || request.has_header("authorization") {
            let mut own = id_request.clone().auth(request.auth.clone());
            own.headers.clone_from(&request.headers);
            own.headers
                .retain(|(name, _)| name.eq_ignore_ascii_case("authorization"));

            let answer = ask(own)?;
            let has_alternative = target_auth.is_some() && target_auth != request.auth;
            if !matches!(answer.status, 401 | 403) || !has_alternative {
                return Ok(answer);
            }
        }
        ask(id_request.auth(target_auth))
    }

    /// Sends the request for a server's id. Replaces the connection if it has ended.
    pub(super) fn send_identity_request(
        &self,
        connection: &mut PooledConnection,
        mut id_request: Request,
        time: RequestDeadline<'_>,
    ) -> Result<Response> {
        id_request.max_body_bytes = id_request.max_body_bytes.min(MAX_IDENTITY_BYTES);
        loop {
            let mut body = Vec::new();
            let mut sink = Some(&mut body as &mut dyn Write);
            if let Some(answer) = self.exchange(connection, &id_request, time, &mut |_| sink.take())? {
                return Ok(Response { body, ..answer });
            }
            *connection = PooledConnection::new(&connection.endpoint);
        }
    }

    /// Fails unless the server that has given this answer may get the request. The connection keeps the answer.
    pub(super) fn verify_identity(
        &self,
        connection: &mut PooledConnection,
        recipient: &Recipient,
        answer: &Response,
        request: &Request,
    ) -> Result<()> {
        let shown = ShownIdentity::new(recipient, answer);
        self.options.known.verify_identity(recipient, &shown, answer, request)?;
        connection.identity = if shown.is_lasting() { Some(shown) } else { None };
        Ok(())
    }
}
