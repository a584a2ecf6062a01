//! PEM keys for ES256 and RS256, an extension of the servers' shared secrets.
//!
//! The crates `p256` and `rsa` are the ones that jsonwebtoken's `rust_crypto` backend uses. Its other backend needs a
//! second C library. A backend based on `ring` would have to be installed process-wide, which a library should not do.

use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey};
use p256::elliptic_curve::sec1::ToEncodedPoint;
use rsa::pkcs1::{DecodeRsaPrivateKey, DecodeRsaPublicKey, EncodeRsaPrivateKey, EncodeRsaPublicKey};
use rsa::pkcs8::{DecodePrivateKey, DecodePublicKey, EncodePrivateKey};
use rsa::traits::PublicKeyParts;
use rsa::{RsaPrivateKey, RsaPublicKey};
use rustls::pki_types::pem::{PemObject, SectionKind};

/// First characters of a PEM block.
const PEM_MARKER: &[u8] = b"-----BEGIN";
/// Maximum size of a PEM file.
const MAX_PEM_BYTES: usize = 16 << 10;
/// Minimum size of an RSA key.
const MIN_RSA_BYTES: usize = 2048 / 8;

/// A shared secret, or a public key with its private key if known. The keys are erased from memory when dropped.
#[derive(Clone, derive_more::Debug)]
#[debug("JwtKey({algorithm:?})")]
pub struct JwtKey {
    pub(super) algorithm: Algorithm,
    pub(super) verifying: DecodingKey,
    pub(super) signing: Option<EncodingKey>,
    /// Further keys from the same file. They are used only for verification.
    others: Vec<JwtKey>,
}

/// An unusable PEM key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// No key, or one of an unsupported type.
    #[error("expected unencrypted keys in PEM: EC keys on P-256 or RSA keys, private or public")]
    Unsupported,
    /// An RSA key with less than 2048 bits.
    #[error("an RSA key must have at least 2048 bits")]
    TooShort,
}

/// Returns whether bytes look like PEM. PEM is never used as a shared secret, or anybody with a public key could sign.
pub fn is_pem(bytes: &[u8]) -> bool {
    bytes.windows(PEM_MARKER.len()).any(|window| window == PEM_MARKER)
}

/// Returns whether bytes are a public key in DER, the binary form of PEM. That is never a shared secret either.
pub fn is_der_public_key(bytes: &[u8]) -> bool {
    p256::PublicKey::from_public_key_der(bytes).is_ok()
        || RsaPublicKey::from_public_key_der(bytes).is_ok()
        || RsaPublicKey::from_pkcs1_der(bytes).is_ok()
}

impl JwtKey {
    /// A shared secret for HS256.
    pub(super) fn shared(secret: &[u8]) -> Self {
        Self {
            algorithm: Algorithm::HS256,
            verifying: DecodingKey::from_secret(secret),
            signing: Some(EncodingKey::from_secret(secret)),
            others: Vec::new(),
        }
    }

    /// Parses PEM keys: the first private one signs, and all verify.
    ///
    /// A key alone determines the algorithm, never the token.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn from_pem(pem: &[u8]) -> Result<Self, KeyError> {
        if pem.len() > MAX_PEM_BYTES {
            return Err(KeyError::Unsupported);
        }

        let sections: Result<Vec<(SectionKind, Vec<u8>)>, _> = PemObject::pem_slice_iter(pem).collect();
        let mut keys = Vec::new();
        for (kind, der) in sections.map_err(|_| KeyError::Unsupported)? {
            if kind != SectionKind::Certificate {
                keys.push(Self::from_section(kind, &der)?);
            }
        }
        if keys.is_empty() {
            return Err(KeyError::Unsupported);
        }

        // If all keys are public, the first one becomes the main key.
        let first_private = keys.iter().position(|key| key.signing.is_some());
        let main = keys.remove(first_private.unwrap_or(0));
        Ok(Self { others: keys, ..main })
    }

    /// Parses one PEM block. The labels `PRIVATE KEY` and `PUBLIC KEY` do not name the algorithm, so both are tried.
    fn from_section(kind: SectionKind, der: &[u8]) -> Result<Self, KeyError> {
        match kind {
            SectionKind::EcPrivateKey => {
                Self::from_ec(&p256::SecretKey::from_sec1_der(der).map_err(|_| KeyError::Unsupported)?)
            }
            SectionKind::RsaPrivateKey => {
                Self::from_rsa(&RsaPrivateKey::from_pkcs1_der(der).map_err(|_| KeyError::Unsupported)?)
            }
            SectionKind::PrivateKey => {
                if let Ok(key) = p256::SecretKey::from_pkcs8_der(der) {
                    return Self::from_ec(&key);
                }
                Self::from_rsa(&RsaPrivateKey::from_pkcs8_der(der).map_err(|_| KeyError::Unsupported)?)
            }
            SectionKind::PublicKey => {
                if let Ok(key) = p256::PublicKey::from_public_key_der(der) {
                    return Ok(Self::from_ec_public(&key));
                }
                Self::from_rsa_public(&RsaPublicKey::from_public_key_der(der).map_err(|_| KeyError::Unsupported)?)
            }
            _ => Err(KeyError::Unsupported),
        }
    }

    /// The algorithm of the key that signs, or else of the first one.
    pub fn algorithm(&self) -> Algorithm {
        self.algorithm
    }

    /// The keys that verify signatures of this algorithm.
    pub fn verifying(&self, algorithm: Algorithm) -> impl Iterator<Item = &DecodingKey> {
        let keys = std::iter::once(self).chain(&self.others);
        keys.filter(move |key| key.algorithm == algorithm)
            .map(|key| &key.verifying)
    }

    /// The key that signs; `None` for a public key.
    pub fn signing(&self) -> Option<&EncodingKey> {
        self.signing.as_ref()
    }

    fn from_ec(key: &p256::SecretKey) -> Result<Self, KeyError> {
        let der = key.to_pkcs8_der().map_err(|_| KeyError::Unsupported)?;
        let signing = Some(EncodingKey::from_ec_der(der.as_bytes()));
        Ok(Self {
            signing,
            ..Self::from_ec_public(&key.public_key())
        })
    }

    fn from_ec_public(key: &p256::PublicKey) -> Self {
        let compress = false;
        let verifying = DecodingKey::from_ec_der(key.to_encoded_point(compress).as_bytes());
        Self {
            algorithm: Algorithm::ES256,
            verifying,
            signing: None,
            others: Vec::new(),
        }
    }

    fn from_rsa(key: &RsaPrivateKey) -> Result<Self, KeyError> {
        let der = key.to_pkcs1_der().map_err(|_| KeyError::Unsupported)?;
        let signing = Some(EncodingKey::from_rsa_der(der.as_bytes()));
        Ok(Self {
            signing,
            ..Self::from_rsa_public(&key.to_public_key())?
        })
    }

    fn from_rsa_public(key: &RsaPublicKey) -> Result<Self, KeyError> {
        if key.size() < MIN_RSA_BYTES {
            return Err(KeyError::TooShort);
        }

        let der = key.to_pkcs1_der().map_err(|_| KeyError::Unsupported)?;
        let verifying = DecodingKey::from_rsa_der(der.as_bytes());
        Ok(Self {
            algorithm: Algorithm::RS256,
            verifying,
            signing: None,
            others: Vec::new(),
        })
    }
}
