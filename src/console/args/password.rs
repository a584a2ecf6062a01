//! The prompts for a password and for a token.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::os::fd::AsFd;
use std::sync::OnceLock;

use agencysh_os::text::{check_encoding, decode_stdin};
use nix::sys::termios::{FlushArg, tcflush};

/// Far more than a server accepts in a header.
const MAX_TOKEN_BYTES: u64 = 64 * 1024;

/// The secrets that a command line leaves to be typed. Each is read on first use, and only once.
#[derive(Default, derive_more::Debug)]
#[debug("TypedSecrets")]
pub(super) struct TypedSecrets {
    token: OnceLock<String>,
    password: OnceLock<Option<String>>,
}

impl TypedSecrets {
    pub(super) fn token(&self) -> io::Result<String> {
        if let Some(token) = self.token.get() {
            return Ok(token.clone());
        }
        let token = read_token()?;
        agencysh_logging::secrets::register(&token);
        Ok(self.token.get_or_init(|| token).clone())
    }

    pub(super) fn password(&self, user: &str) -> Option<String> {
        self.password.get_or_init(|| read_password(user)).clone()
    }
}

/// Asks for the password of a user. Returns `None` without a terminal, and if the user gives no answer.
///
/// Control characters are not part of the answer, so a password that contains a tab needs `--password-file`.
fn read_password(user: &str) -> Option<String> {
    // `rpassword` opens `/dev/tty`, so it would also ask in a pipeline.
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }

    prompt(&format!("password of {user}: ")).ok()
}

/// Asks the terminal for a token, or takes the first line of stdin.
fn read_token() -> io::Result<String> {
    let line = if io::stdin().is_terminal() {
        prompt("JWT token: ")?
    } else {
        first_line_of_stdin()?
    };

    match line.trim() {
        "" => Err(io::Error::other("'-' asks for a token, but stdin has none")),
        token => Ok(token.to_owned()),
    }
}

/// Reads without a buffer, since the rest of the input belongs to the script.
fn first_line_of_stdin() -> io::Result<String> {
    let mut input = File::from(io::stdin().as_fd().try_clone_to_owned()?).take(MAX_TOKEN_BYTES);
    let mut line = String::new();
    while !line.ends_with('\n') {
        let mut byte = [0];
        let count = input.read(&mut byte)?;
        decode_stdin(&byte[..count], &mut line)?;
        if count == 0 {
            break;
        }
    }

    check_encoding(line.as_bytes())?;
    Ok(line)
}

fn prompt(text: &str) -> io::Result<String> {
    // Earlier input must not be sent as the secret, and a secret that is typed twice must not reach the shell.
    discard_pending_input();
    let answer = rpassword::prompt_password(text);
    discard_pending_input();
    answer
}

fn discard_pending_input() {
    // This fails only when the terminal is gone.
    let _ = tcflush(std::io::stdin(), FlushArg::TCIFLUSH);
}
