//! Hash functions by name, with HMAC and PBKDF2.

use agencysh_control::Stop;
use agencysh_runtime::prelude::*;
use hmac::{EagerHash, Hmac, KeyInit, Mac};
use md5::{Digest, Md5};
use sha1::Sha1;
use sha2::{Sha224, Sha256, Sha384, Sha512};

/// PBKDF2 iterations between two deadline checks.
const ROUNDS_BETWEEN_CHECKS: u32 = 1024;

/// Bytes hashed between two deadline checks.
const CHUNK_BYTES: usize = 256 * 1024;

/// Largest block size of the hash functions.
const MAX_BLOCK_BYTES: usize = 128;

/// Called every few milliseconds; its error ends the computation.
type DeadlineCheck<'a> = &'a dyn Fn() -> Result<(), Stop>;

type DigestResult = Result<Vec<u8>, Stop>;

/// A hash function.
#[derive(Clone, Copy)]
pub(super) struct HashAlgorithm {
    /// Hashes bytes.
    pub(super) digest: fn(bytes: &[u8], DeadlineCheck<'_>) -> DigestResult,
    /// Computes the HMAC of a message.
    pub(super) hmac: fn(key: &[u8], message: &[u8], DeadlineCheck<'_>) -> DigestResult,
    /// Derives a key with PBKDF2 (RFC 8018).
    pub(super) pbkdf2: fn(password: &[u8], salt: &[u8], rounds: u32, length: usize, DeadlineCheck<'_>) -> DigestResult,
}

impl HashAlgorithm {
    /// Parses the name of a hash function, case-insensitively.
    ///
    /// # Errors
    /// `argument.invalid` for an unknown name.
    pub(super) fn parse(name: &str) -> Result<Self> {
        fn algorithm<D: Digest + EagerHash>() -> HashAlgorithm {
            HashAlgorithm {
                digest: digest::<D>,
                hmac: hmac::<D>,
                pbkdf2: pbkdf2::<D>,
            }
        }

        match name.to_ascii_lowercase().as_str() {
            "md5" => Ok(algorithm::<Md5>()),
            "sha1" => Ok(algorithm::<Sha1>()),
            "sha224" => Ok(algorithm::<Sha224>()),
            "sha256" => Ok(algorithm::<Sha256>()),
            "sha384" => Ok(algorithm::<Sha384>()),
            "sha512" => Ok(algorithm::<Sha512>()),
            _ => bail!("unknown algorithm '{name}', expected md5, sha1, sha224, sha256, sha384 or sha512"),
        }
    }
}

fn digest<D: Digest>(bytes: &[u8], check: DeadlineCheck<'_>) -> DigestResult {
    let mut hash = D::new();
    for chunk in bytes.chunks(CHUNK_BYTES) {
        check()?;
        hash.update(chunk);
    }
    Ok(hash.finalize().to_vec())
}

fn new_hmac<D: EagerHash>(key: &[u8]) -> Hmac<D> {
    Hmac::new_from_slice(key).expect("HMAC takes keys of any length")
}

fn hmac<D: Digest + EagerHash>(key: &[u8], message: &[u8], check: DeadlineCheck<'_>) -> DigestResult {
    // RFC 2104 first hashes a key that is longer than a block. Doing that here lets us check the deadline.
    let mut mac = if key.len() > MAX_BLOCK_BYTES {
        new_hmac::<D>(&digest::<D>(key, check)?)
    } else {
        new_hmac::<D>(key)
    };

    for chunk in message.chunks(CHUNK_BYTES) {
        check()?;
        mac.update(chunk);
    }
    Ok(mac.finalize().into_bytes().to_vec())
}

/// PBKDF2 as in RFC 8018 §5.2, with deadline checks between the rounds.
///
/// The key is a sequence of blocks, numbered from 1. Each is the XOR of `rounds` HMACs under the password: the first of
/// the salt and the block's number, and each further one of the HMAC before it.
fn pbkdf2<D: EagerHash>(
    password: &[u8],
    salt: &[u8],
    rounds: u32,
    length: usize,
    check: DeadlineCheck<'_>,
) -> DigestResult {
    let keyed = new_hmac::<D>(password);
    let mut derived = Vec::with_capacity(length);
    let mut block_index = 0_u32;

    while derived.len() < length {
        block_index += 1;
        let first = keyed.clone().chain_update(salt).chain_update(block_index.to_be_bytes());
        let mut round = first.finalize().into_bytes();
        let mut block = round.clone();
        for iteration in 1..rounds {
            if iteration.is_multiple_of(ROUNDS_BETWEEN_CHECKS) {
                check()?;
            }
            round = keyed.clone().chain_update(&round).finalize().into_bytes();
            block.iter_mut().zip(&round).for_each(|(sum, byte)| *sum ^= byte);
        }

        check()?;
        derived.extend_from_slice(&block);
    }

    derived.truncate(length);
    Ok(derived)
}
