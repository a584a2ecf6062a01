//! The signatures of tokens, in Base64 for URLs.
//!
//! jsonwebtoken's own functions use the default provider of the process. They panic if the embedding program enables
//! a second provider and installs none. So these functions name ours.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use jsonwebtoken::crypto::rust_crypto::DEFAULT_PROVIDER;
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey};

use super::TokenError;

/// Signs a message.
///
/// # Errors
/// [`TokenError::NotSigned`] if the key does not fit the algorithm.
pub fn create_signature(message: &[u8], key: &EncodingKey, algorithm: Algorithm) -> Result<String, TokenError> {
    let signer = (DEFAULT_PROVIDER.signer_factory)(&algorithm, key).map_err(|_| TokenError::NotSigned)?;
    let signature = signer.try_sign(message).map_err(|_| TokenError::NotSigned)?;
    Ok(BASE64_URL_SAFE_NO_PAD.encode(signature))
}

/// Returns whether a message was signed with this key and this algorithm.
pub fn is_valid_signature(signature: &str, message: &[u8], key: &DecodingKey, algorithm: Algorithm) -> bool {
    let Ok(signature) = BASE64_URL_SAFE_NO_PAD.decode(signature) else {
        return false;
    };
    let verifier = (DEFAULT_PROVIDER.verifier_factory)(&algorithm, key);
    verifier.is_ok_and(|verifier| verifier.verify(message, &signature).is_ok())
}
