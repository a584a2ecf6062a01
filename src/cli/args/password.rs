//! The prompt for a password.

use std::io::IsTerminal;

use nix::sys::termios::{FlushArg, tcflush};

/// Asks for the password of a user. Returns `None` without a terminal, and if the user gives no answer.
///
/// Control characters are not part of the answer, so a password that contains a tab needs `--password-file`.
pub(super) fn read_password(user: &str) -> Option<String> {
    // `rpassword` opens `/dev/tty`, so it would also ask in a pipeline.
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }

    // Earlier input must not be sent as the password, and a password that is typed twice must not reach the shell.
    discard_pending_input();
    let password = rpassword::prompt_password(format!("password of {user}: "));
    discard_pending_input();
    password.ok()
}

fn discard_pending_input() {
    // This fails only when the terminal is gone.
    let _ = tcflush(std::io::stdin(), FlushArg::TCIFLUSH);
}
