//! TCP proxies between agents, one per pair and direction, which can be partitioned.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};
use std::thread;

/// A TCP proxy. While it is partitioned, it drops all data without closing connections, as a network partition does.
pub struct Link {
    address: String,
    state: Arc<LinkState>,
}

struct LinkState {
    target: String,
    /// Read-locked while data is forwarded, so that nothing is forwarded after `partition` returns.
    partitioned: RwLock<bool>,
    streams: Mutex<Vec<TcpStream>>,
    is_stopped: Mutex<bool>,
}

impl Link {
    pub fn start(target: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let state = Arc::new(LinkState {
            target: target.to_owned(),
            partitioned: RwLock::default(),
            streams: Mutex::default(),
            is_stopped: Mutex::default(),
        });
        let accepting = Arc::clone(&state);
        thread::spawn(move || accepting.accept(&listener));
        Self { address, state }
    }

    pub fn address(&self) -> &str {
        &self.address
    }

    pub fn partition(&self) {
        *self.state.partitioned.write().unwrap_or_else(PoisonError::into_inner) = true;
    }

    /// Forwards new connections; closes existing ones, as they may have lost data.
    pub fn heal(&self) {
        let mut partitioned =
            self.state.partitioned.write().unwrap_or_else(PoisonError::into_inner);
        if std::mem::take(&mut *partitioned) {
            self.state.close_streams();
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        *lock(&self.state.is_stopped) = true;
        self.state.close_streams();
        // wakes up the accepting thread
        let _ = TcpStream::connect(&self.address);
    }
}

impl LinkState {
    fn accept(self: Arc<Self>, listener: &TcpListener) {
        for incoming in listener.incoming() {
            if *lock(&self.is_stopped) {
                return;
            }
            let Ok(incoming) = incoming else { continue };
            let Ok(outgoing) = TcpStream::connect(&self.target) else {
                // dropping `incoming` closes it
                continue;
            };
            let _ = (incoming.set_nodelay(true), outgoing.set_nodelay(true));
            let mut streams = lock(&self.streams);
            self.forward(&incoming, &outgoing);
            self.forward(&outgoing, &incoming);
            streams.retain(|stream| stream.peer_addr().is_ok());
            streams.extend([incoming, outgoing]);
        }
    }

    fn forward(self: &Arc<Self>, from: &TcpStream, to: &TcpStream) {
        let (Ok(mut from), Ok(mut to)) = (from.try_clone(), to.try_clone()) else { return };
        let state = Arc::clone(self);
        thread::spawn(move || {
            let mut buffer = [0; 16 << 10];
            while let Ok(amount @ 1..) = from.read(&mut buffer) {
                let partitioned = state.partitioned.read().unwrap_or_else(PoisonError::into_inner);
                if !*partitioned && to.write_all(&buffer[..amount]).is_err() {
                    break;
                }
            }
            // the close is not forwarded either while the link is partitioned
            let partitioned = state.partitioned.read().unwrap_or_else(PoisonError::into_inner);
            if !*partitioned {
                let _ = (from.shutdown(Shutdown::Both), to.shutdown(Shutdown::Both));
            }
        });
    }

    fn close_streams(&self) {
        for stream in lock(&self.streams).drain(..) {
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
