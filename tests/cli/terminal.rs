//! The program in a pseudo-terminal.

use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::process::Command;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::time::{Duration, Instant};

use nix::pty::openpty;
use nix::sys::termios::{LocalFlags, tcgetattr};

use crate::support::Background;

const TIMEOUT: Duration = Duration::from_secs(60);

/// A running program whose standard streams are a terminal.
pub(crate) struct Terminal {
    child: Background,
    input: File,
    output: Receiver<Vec<u8>>,
    /// Output that no `expect` has taken yet.
    pending: Vec<u8>,
}

impl Terminal {
    /// The program, for `spawn`. `setsid` makes the terminal the controlling one, so that Ctrl-C arrives as a signal.
    pub(crate) fn program() -> Command {
        let mut command = Command::new("setsid");
        command
            .args(["--ctty", env!("CARGO_BIN_EXE_agencysh")])
            .env("TERM", "xterm");
        command
    }

    pub(crate) fn spawn(mut command: Command) -> Self {
        let pty = openpty(None, None).unwrap();
        command
            .stdin(pty.slave.try_clone().unwrap())
            .stdout(pty.slave.try_clone().unwrap())
            .stderr(pty.slave.try_clone().unwrap());
        let input = File::from(pty.master.try_clone().unwrap());
        // Unlike their copies, the originals would be inherited by the programs that other tests start.
        drop(pty);

        let child = Background(command.spawn().unwrap());
        // The command holds the slave side, which has to close for the output to end.
        drop(command);

        let reader = input.try_clone().unwrap();
        let (sender, output) = channel();
        std::thread::spawn(move || forward_output(reader, &sender));

        Self {
            child,
            input,
            output,
            pending: Vec::new(),
        }
    }

    pub(crate) fn send(&mut self, keys: &[u8]) {
        self.input.write_all(keys).unwrap();
    }

    /// Sends Ctrl and a letter.
    pub(crate) fn send_control(&mut self, letter: char) {
        // A control character is the low five bits of its letter.
        self.input.write_all(&[letter as u8 & 0x1f]).unwrap();
    }

    /// Returns whether the terminal shows what is typed.
    pub(crate) fn echoes(&self) -> bool {
        tcgetattr(&self.input).unwrap().local_flags.contains(LocalFlags::ECHO)
    }

    /// Waits until `text` appears, and returns the output before it.
    pub(crate) fn expect(&mut self, text: &str) -> String {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if let Some(start) = self
                .pending
                .windows(text.len())
                .position(|window| window == text.as_bytes())
            {
                let before = String::from_utf8_lossy(&self.pending[..start]).into_owned();
                self.pending.drain(..start + text.len());
                return before;
            }
            assert!(
                self.receive(deadline),
                "the program ended without {text:?}: {}",
                self.pending()
            );
        }
    }

    /// Waits for the end of the program; returns the remaining output and the exit code.
    pub(crate) fn wait(&mut self) -> (String, Option<i32>) {
        let deadline = Instant::now() + TIMEOUT;
        while self.receive(deadline) {}
        (self.pending(), self.child.0.wait().unwrap().code())
    }

    /// Receives more output; false at its end.
    fn receive(&mut self, deadline: Instant) -> bool {
        match self
            .output
            .recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            Ok(bytes) => self.pending.extend(bytes),
            Err(RecvTimeoutError::Disconnected) => return false,
            Err(RecvTimeoutError::Timeout) => panic!("timeout; output so far: {}", self.pending()),
        }
        true
    }

    fn pending(&self) -> String {
        String::from_utf8_lossy(&self.pending).into_owned()
    }
}

/// Sends what the program writes to the terminal, until either side has ended.
fn forward_output(mut master: File, sender: &Sender<Vec<u8>>) {
    let mut buffer = [0; 4096];
    loop {
        match master.read(&mut buffer) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            // Linux reports EIO when the last process has closed the terminal
            Ok(0) | Err(_) => return,
            Ok(length) => {
                if sender.send(buffer[..length].to_vec()).is_err() {
                    return;
                }
            }
        }
    }
}
