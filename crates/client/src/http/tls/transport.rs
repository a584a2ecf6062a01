//! TLS for the connections of the pool. ureq's own connector does not accept a custom certificate verifier.

use std::io::{Read, Write};
use std::sync::Arc;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, Stream};
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, LazyBuffers, NextTimeout, Transport, TransportAdapter,
};

use crate::http::transport::{INPUT_BYTES, OUTPUT_BYTES, broken};
use crate::http::{HttpPhase, PollingTransport, UreqResult};

/// Performs the handshake on new connections to `https` servers.
#[derive(Debug)]
pub(in crate::http) struct TlsConnector(pub(in crate::http) Arc<ClientConfig>);

impl Connector<PollingTransport> for TlsConnector {
    type Out = Box<dyn Transport>;

    fn connect(&self, details: &ConnectionDetails, plain: Option<PollingTransport>) -> UreqResult<Option<Self::Out>> {
        match plain {
            Some(plain) if details.needs_tls() => {
                let socket = TransportAdapter::new(plain, Arc::clone(&details.current_time));
                handshake(&self.0, details.uri, socket).map(Some)
            }
            plain => Ok(plain.map(Transport::boxed)),
        }
    }
}

/// Encrypts a new connection to the server of `uri`.
pub(in crate::http) fn handshake(
    config: &Arc<ClientConfig>,
    uri: &ureq::http::Uri,
    mut socket: TransportAdapter<PollingTransport>,
) -> UreqResult<Box<dyn Transport>> {
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let name = ServerName::try_from(host.to_owned()).map_err(|_| ureq::Error::Tls("invalid host name"))?;
    let mut session = ClientConnection::new(Arc::clone(config), name)?;
    session.complete_io(&mut socket)?;

    let plaintext = LazyBuffers::new(INPUT_BYTES, OUTPUT_BYTES);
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
    plaintext: LazyBuffers,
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
