//! The prompt for a password.

use std::io::{BufRead, BufReader, IsTerminal, Write};

use nix::sys::termios::{LocalFlags, SetArg, tcgetattr, tcsetattr};

/// Asks for the password of a user; `None` without a terminal.
pub(super) fn read_password(user: &str) -> Option<String> {
    let terminal = std::fs::File::options().read(true).write(true).open("/dev/tty").ok()?;
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }

    let settings = tcgetattr(&terminal).ok()?;
    let mut hidden = settings.clone();
    hidden.local_flags.remove(LocalFlags::ECHO);
    hidden.local_flags.insert(LocalFlags::ECHONL);

    // The password can still be entered if the prompt cannot be written.
    let _ = write!(&terminal, "password of {user}: ");
    tcsetattr(&terminal, SetArg::TCSAFLUSH, &hidden).ok()?;
    let mut line = String::new();
    let read = BufReader::new(&terminal).read_line(&mut line);

    // Restore the echo even if reading has failed.
    let restored = tcsetattr(&terminal, SetArg::TCSAFLUSH, &settings);
    if read.is_err() || restored.is_err() {
        return None;
    }
    Some(line.trim_end_matches(['\r', '\n']).to_owned())
}
