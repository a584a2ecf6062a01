//! Keeps other sockets off a server's port before the server starts and while it is stopped.
//!
//! A reservation is a socket that is bound with `SO_REUSEADDR` and does not listen. Linux then assigns the port
//! neither to `bind` with port 0 nor to an outgoing connection, and refuses connections to it. A server that sets
//! `SO_REUSEADDR`, as arangod and the emulator do, can listen on it. Other systems would reject that server, so there
//! the port is only tested.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, ToSocketAddrs};
use std::os::unix::net::UnixDatagram;

use socket2::{Domain, SockRef, Socket, Type};

/// A connection beyond this many that the server has not accepted yet waits a second for its next attempt.
const BACKLOG: i32 = 4096;

/// A loopback port that is reserved until this is dropped.
#[derive(Debug)]
pub struct PortReservation {
    port: u16,
    _socket: Option<Socket>,
    /// See [`Self::exclusive`].
    _claim: Option<UnixDatagram>,
}

impl PortReservation {
    /// Reserves a port that the system selects.
    pub fn any() -> io::Result<Self> {
        Self::fixed(0)
    }

    /// Reserves `port` if a server could listen on it: closed connections and other reservations are ignored.
    pub fn fixed(port: u16) -> io::Result<Self> {
        Self::bind(port, true)
    }

    /// Reserves `port` if no other socket uses it, not even a reservation.
    pub fn unused(port: u16) -> io::Result<Self> {
        Self::bind(port, false)
    }

    fn bind(port: u16, reuse_address: bool) -> io::Result<Self> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
        socket.set_reuse_address(reuse_address)?;
        socket.bind(&loopback(port).into())?;
        // This is needed even after an exclusive bind, so that the server can listen.
        socket.set_reuse_address(true)?;

        let address = socket
            .local_addr()?
            .as_socket()
            .ok_or(io::ErrorKind::AddrNotAvailable)?;
        Ok(Self {
            port: address.port(),
            _socket: if cfg!(target_os = "linux") { Some(socket) } else { None },
            _claim: None,
        })
    }

    /// Makes this fail for any other reservation of the port, even while no server listens there.
    ///
    /// The port itself cannot be held that firmly, as its own server has to listen on it. So this holds a name in
    /// Linux's abstract namespace, which like the port is released when the process ends.
    pub fn exclusive(self) -> io::Result<Self> {
        #[cfg(target_os = "linux")]
        {
            use std::os::linux::net::SocketAddrExt;

            let name = std::os::unix::net::SocketAddr::from_abstract_name(format!("agencysh/port/{}", self.port))?;
            Ok(Self {
                _claim: Some(UnixDatagram::bind_addr(&name)?),
                ..self
            })
        }
        #[cfg(not(target_os = "linux"))]
        Ok(self)
    }

    /// The port.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Listens on the port, without blocking.
    pub fn listen(&self) -> io::Result<TcpListener> {
        let listener = listen(loopback(self.port))?;
        listener.set_nonblocking(true)?;
        Ok(listener)
    }
}

/// Listens on an address, with a backlog for many clients that connect at once.
pub fn listen(address: impl ToSocketAddrs) -> io::Result<TcpListener> {
    let listener = TcpListener::bind(address)?;
    SockRef::from(&listener).listen(BACKLOG)?;
    Ok(listener)
}

/// The address of a port on the loopback interface.
pub fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::io::ErrorKind;
    use std::net::TcpStream;

    use super::*;

    #[test]
    fn a_reserved_port_refuses_connections_until_a_server_listens() {
        let reservation = PortReservation::any().unwrap();
        let port = reservation.port();
        let connect = || {
            TcpStream::connect(loopback(port))
                .map(drop)
                .map_err(|error| error.kind())
        };
        assert_eq!(PortReservation::unused(port).unwrap_err().kind(), ErrorKind::AddrInUse);
        assert_eq!(connect(), Err(ErrorKind::ConnectionRefused));

        let _listener = reservation.listen().unwrap();
        assert_eq!(connect(), Ok(()));
        assert_eq!(PortReservation::fixed(port).unwrap_err().kind(), ErrorKind::AddrInUse);
    }
}
