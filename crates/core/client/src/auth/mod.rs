//! JSON Web Tokens and secrets.
//!
//! * [`JwtSecret`]: a shared secret or PEM key that never appears in logs
//! * [`Claims`], [`sign`], [`verify`]: the superuser tokens of an agency (agency-protocol.md §11)
//! * [`TokenSource`]: a signed token, renewed before it expires

mod key;
mod secret;
mod signature;
mod token;

#[cfg(test)]
mod tests;

pub use key::{JwtKey, KeyError, is_der_public_key, is_pem};
pub use secret::{JwtSecret, JwtSecretError};
pub use signature::{create_signature, is_valid_signature};
pub(crate) use token::token_problem;
pub use token::{
    Claims, TOKEN_LIFETIME, TokenError, TokenSource, remaining_lifetime, sign, sign_session, verify, verify_session,
};
