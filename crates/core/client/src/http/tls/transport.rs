//! TLS for the connections of the pool. ureq's own connector does not accept a custom certificate verifier.

use std::io::{Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, Stream};
use ureq::unversioned::transport::{Buffers, NextTimeout, Transport, TransportAdapter};

use crate::http::buffers::ConnectionBuffers;
use crate::http::transport::broken;
use crate::http::{HttpPhase, PollingTransport, UreqResult};

/// Encrypts a new connection to `host`.
pub(in crate::http) fn handshake(
    config: Arc<ClientConfig>,
    host: &str,
    mut socket: TransportAdapter<PollingTransport>,
) -> UreqResult<Box<dyn Transport>> {
    let host = host.trim_matches(['[', ']']);
    let name = ServerName::try_from(host.to_owned()).map_err(|_| ureq::Error::Tls("invalid host name"))?;
    let mut session = ClientConnection::new(config, name)?;
    session.complete_io(&mut socket)?;

    let plaintext = ConnectionBuffers::new();
    Ok(Box::new(TlsTransport {
        session,
        socket,
        plaintext,
    }))
}

/// An encrypted connection; the socket below it watches the timeouts.
#[derive(derive_more::Debug)]
#[debug("TlsTransport")]
struct TlsTransport {
    session: ClientConnection,
    socket: TransportAdapter<PollingTransport>,
    plaintext: ConnectionBuffers,
}

impl Transport for TlsTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.plaintext
    }

    fn transmit_output(&mut self, amount: usize, _: NextTimeout) -> UreqResult<()> {
        let mut stream = Stream::new(&mut self.session, &mut self.socket);
        Ok(stream.write_all(&self.plaintext.output()[..amount])?)
    }

    fn await_input(&mut self, _: NextTimeout) -> UreqResult<bool> {
        let mut stream = Stream::new(&mut self.session, &mut self.socket);
        let received = stream.read(self.plaintext.input_append_buf()).map_err(read_error)?;
        self.plaintext.input_appended(received);
        Ok(received > 0)
    }

    fn is_open(&mut self) -> bool {
        self.socket.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}

/// In TLS 1.3, the rejection of a client arrives in place of the first response. After any other TLS error, the
/// server may have executed the request, so it must not look like a failed handshake.
fn read_error(error: std::io::Error) -> ureq::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
        Some(cause) if !super::rejects_client(cause) => broken(HttpPhase::Read, error),
        _ => error.into(),
    }
}
