//! `crypto`: hashes, HMAC, PBKDF2, encodings, RSA signatures, one-time passwords.

pub(crate) mod digest;

use std::time::SystemTime;

use agencysh_runtime::argument::{bytes, integer_in_range};
use agencysh_runtime::prelude::*;
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE, URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey};
use subtle::ConstantTimeEq;

use crate::kinds;
use crate::system::crypto::digest::HashAlgorithm;

const MAX_PBKDF2_ITERATIONS: INT = 100_000_000;
/// Bytes encoded between two deadline checks.
const CHUNK_BYTES: usize = 64 * 1024;
/// Maximum length of a derived key.
const MAX_KEY_BYTES: INT = 65_536;
/// Default period of time-based passwords.
const TOTP_STEP_SECONDS: INT = 30;

fn hash(run: &Run, algorithm: &str, value: &Dynamic) -> Result<String> {
    let bytes = bytes(value, "the value")?;
    let algorithm = HashAlgorithm::parse(algorithm)?;
    let digest = (algorithm.digest)(&bytes, &|| run.control.check_run())?;
    Ok(hex::encode(digest))
}

fn hmac(run: &Run, key: &Dynamic, message: &Dynamic, algorithm: &str) -> Result<Vec<u8>> {
    let hash = HashAlgorithm::parse(algorithm)?;
    let key = bytes(key, "the key")?;
    let message = bytes(message, "the message")?;
    Ok((hash.hmac)(&key, &message, &|| run.control.check_run())?)
}

/// Encodes a string or blob in chunks, with deadline checks in between.
fn encode_in_chunks(
    run: &Run,
    value: &Dynamic,
    chunk_bytes: usize,
    encode: impl Fn(&[u8]) -> String,
) -> Result<String> {
    let mut text = String::new();
    for chunk in bytes(value, "the value")?.chunks(chunk_bytes) {
        run.control.check_run()?;
        text.push_str(&encode(chunk));
    }
    Ok(text)
}

fn bad_encoding(encoding: &str, error: &dyn std::fmt::Display) -> NativeError {
    let message = format!("invalid {encoding}: {error}");
    NativeError::arango(kinds::CRYPTO_BAD_ENCODING, ErrorCode::BadParameter, message)
}

/// The error for an invalid key. It has no details, so that no part of the key can leak into a message.
fn bad_key() -> NativeError {
    let message = "not a usable RSA private key in PEM format";
    NativeError::arango(kinds::CRYPTO_BAD_KEY, ErrorCode::Failed, message)
}

/// Returns the one-time password of RFC 4226.
fn one_time_password(run: &Run, key: &Dynamic, counter: u64) -> Result<String> {
    let mac = hmac(run, key, &Dynamic::from_blob(counter.to_be_bytes().to_vec()), "sha1")?;

    // This is dynamic truncation (§5.3): the last four bits select 31 bits of the MAC.
    let offset = usize::from(mac[mac.len() - 1] & 0xf);
    let word = u32::from_be_bytes([mac[offset] & 0x7f, mac[offset + 1], mac[offset + 2], mac[offset + 3]]);
    Ok(format!("{:06}", word % 1_000_000))
}

#[natives("crypto")]
pub(crate) mod natives {
    /// Returns the MD5 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::md5(value: string | blob) -> string`
    ///
    /// 32 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_MD5`, `crypto.md5(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::md5("abc"), "900150983cd24fb0d6963f7d28e17f72");
    /// ```
    fn md5(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "md5", &value)
    }

    /// Returns the SHA-1 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::sha1(value: string | blob) -> string`
    ///
    /// 40 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_SHA1`, `crypto.sha1(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::sha1("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
    /// ```
    fn sha1(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "sha1", &value)
    }

    /// Returns the SHA-224 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::sha224(value: string | blob) -> string`
    ///
    /// 56 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_SHA224`, `crypto.sha224(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::sha224("abc"), "23097d223405d8228642a477bda255b32aadbce4bda0b3f7e36c9da7");
    /// ```
    fn sha224(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "sha224", &value)
    }

    /// Returns the SHA-256 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::sha256(value: string | blob) -> string`
    ///
    /// 64 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_SHA256`, `crypto.sha256(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::sha256("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    /// ```
    fn sha256(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "sha256", &value)
    }

    /// Returns the SHA-384 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::sha384(value: string | blob) -> string`
    ///
    /// 96 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_SHA384`, `crypto.sha384(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::sha384("abc").sub_string(0, 16), "cb00753f45a35e8b");
    /// ```
    fn sha384(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "sha384", &value)
    }

    /// Returns the SHA-512 hash of a string (its UTF-8 bytes) or blob.
    ///
    /// `crypto::sha512(value: string | blob) -> string`
    ///
    /// 128 lower-case hexadecimal digits.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_SHA512`, `crypto.sha512(text)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::sha512("abc").sub_string(0, 16), "ddaf35a193617aba");
    /// ```
    fn sha512(run: &Run, value: Dynamic) -> Result<String> {
        hash(run, "sha512", &value)
    }

    /// Returns the HMAC of a message in lower-case hexadecimal digits.
    ///
    /// `crypto::hmac(key: string | blob, message: string | blob, algorithm?: string) -> string`
    ///
    /// `algorithm` is `md5`, `sha1`, `sha224`, `sha256` (default), `sha384` or `sha512`, case-insensitive.
    /// Errors: `argument.invalid` for an unknown algorithm; `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_HMAC`, `crypto.hmac(key, message, algorithm)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::hmac("Jefe", "what do ya want for nothing?", "md5"), "750c783e6ab0b503eaa86e310a5db738");
    /// ```
    fn hmac(run: &Run, key: Dynamic, message: Dynamic, algorithm: Option<&str>) -> Result<String> {
        super::hmac(run, &key, &message, algorithm.unwrap_or("sha256")).map(hex::encode)
    }

    /// Derives a key from a password with PBKDF2.
    ///
    /// `crypto::pbkdf2(salt: string | blob, password: string | blob, iterations: integer, key_length: integer,
    /// algorithm?: string) -> string`
    ///
    /// `iterations` is 1 to 100000000, `key_length` 1 to 65536 bytes, `algorithm` as for `crypto::hmac`, `sha1` by
    /// default. Returns two hexadecimal digits per byte.
    /// Errors: `argument.invalid` for an unknown algorithm or a number out of range; `argument.type` for a value of
    /// another type.
    /// arangosh equivalent: `SYS_PBKDF2`, `SYS_PBKDF2HS1`,
    /// `crypto.pbkdf2(salt, password, iterations, keyLength, algorithm)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::pbkdf2("salt", "password", 2, 20), "ea6c014dc72d6f8ccd1ed92ace1d41f0d8de8957");
    /// ```
    fn pbkdf2(
        run: &Run,
        salt: Dynamic,
        password: Dynamic,
        iterations: INT,
        key_length: INT,
        algorithm: Option<&str>,
    ) -> Result<String> {
        let hash = HashAlgorithm::parse(algorithm.unwrap_or("sha1"))?;
        let rounds = integer_in_range(iterations, 1, MAX_PBKDF2_ITERATIONS, "iterations")?;
        let length = integer_in_range(key_length, 1, MAX_KEY_BYTES, "key_length")?;
        let password = bytes(&password, "the password")?;
        let salt = bytes(&salt, "the salt")?;

        let key = (hash.pbkdf2)(&password, &salt, rounds, length, &|| run.control.check_run())?;
        Ok(hex::encode(key))
    }

    /// Compares two secrets in constant time.
    ///
    /// `crypto::constant_time_eq(a: string | blob, b: string | blob) -> boolean`
    ///
    /// Values of different lengths return false at once.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `crypto.constantEquals(a, b)`.
    ///
    /// ```rhai
    /// assert(crypto::constant_time_eq("same", "same"));
    /// assert(!crypto::constant_time_eq("same", "other"));
    /// ```
    fn constant_time_eq(a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(bytes(&a, "a")?.ct_eq(&bytes(&b, "b")?).into())
    }

    /// Encodes a string (its UTF-8 bytes) or blob as base64.
    ///
    /// `crypto::base64_encode(value: string | blob) -> string`
    ///
    /// Standard alphabet with padding.
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `SYS_BASE64ENCODE`, `internal.base64Encode(value)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::base64_encode("agency"), "YWdlbmN5");
    /// ```
    fn base64_encode(run: &Run, value: Dynamic) -> Result<String> {
        // A multiple of three bytes is encoded without padding.
        encode_in_chunks(run, &value, 3 * CHUNK_BYTES, |chunk| STANDARD.encode(chunk))
    }

    /// Decodes standard base64 with padding.
    ///
    /// `crypto::base64_decode(text: string) -> blob`
    ///
    /// Errors: `crypto.bad_encoding` (number 10).
    /// arangosh equivalent: `SYS_BASE64DECODE`, `internal.base64Decode(text)`, which returned `""` for invalid input.
    ///
    /// ```rhai
    /// assert::equal(crypto::base64_decode("YWdlbmN5").as_string(), "agency");
    /// ```
    fn base64_decode(text: &str) -> Result<Blob> {
        STANDARD.decode(text).map_err(|error| bad_encoding("base64", &error))
    }

    /// Encodes a string (its UTF-8 bytes) or blob as base64url, as in a JWT.
    ///
    /// `crypto::base64url_encode(value: string | blob) -> string`
    ///
    /// The alphabet has `-` and `_` instead of `+` and `/` (RFC 4648, section 5). There is no padding.
    /// Errors: `argument.type` for a value of another type.
    ///
    /// ```rhai
    /// assert::equal(crypto::base64url_encode("ok?!"), "b2s_IQ");
    /// ```
    fn base64url_encode(run: &Run, value: Dynamic) -> Result<String> {
        encode_in_chunks(run, &value, 3 * CHUNK_BYTES, |chunk| URL_SAFE_NO_PAD.encode(chunk))
    }

    /// Decodes base64url (RFC 4648, section 5), with or without padding.
    ///
    /// `crypto::base64url_decode(text: string) -> blob`
    ///
    /// Errors: `crypto.bad_encoding` (number 10).
    ///
    /// ```rhai
    /// let token = jwt::encode("secret", #{ iss: "arangodb" });
    /// let header = crypto::base64url_decode(token.split(".")[0]);
    /// assert::equal(json::parse(header.as_string()).alg, "HS256");
    /// ```
    fn base64url_decode(text: &str) -> Result<Blob> {
        let decoder = if text.ends_with('=') { URL_SAFE } else { URL_SAFE_NO_PAD };
        decoder.decode(text).map_err(|error| bad_encoding("base64url", &error))
    }

    /// Encodes a string (its UTF-8 bytes) or blob as lower-case hexadecimal digits.
    ///
    /// `crypto::hex_encode(value: string | blob) -> string`
    ///
    /// Errors: `argument.type` for a value of another type.
    /// arangosh equivalent: `buffer.toString("hex")`.
    ///
    /// ```rhai
    /// assert::equal(crypto::hex_encode("az"), "617a");
    /// ```
    fn hex_encode(run: &Run, value: Dynamic) -> Result<String> {
        encode_in_chunks(run, &value, CHUNK_BYTES, |chunk| hex::encode(chunk))
    }

    /// Decodes hexadecimal digits.
    ///
    /// `crypto::hex_decode(text: string) -> blob`
    ///
    /// `text` is case-insensitive and has an even number of digits.
    /// Errors: `crypto.bad_encoding` (number 10).
    /// arangosh equivalent: `Buffer(text, "hex")`.
    ///
    /// ```rhai
    /// assert::equal(crypto::hex_decode("617A").as_string(), "az");
    /// ```
    fn hex_decode(text: &str) -> Result<Blob> {
        hex::decode(text).map_err(|error| bad_encoding("hexadecimal", &error))
    }

    /// Signs a message with an RSA private key (RSA-SHA256).
    ///
    /// `crypto::rsa_sign(pem: string, message: string | blob) -> string`
    ///
    /// `pem` is the private key in PEM format. Returns the signature as base64 with padding.
    /// Errors: `crypto.bad_key` (number 1) for an unusable key; the error message never contains the key.
    /// arangosh equivalent: `SYS_RSAPRIVSIGN`, `internal.rsaprivsign(pem, message)`.
    ///
    /// ```rhai
    /// fn sign(key_file, message) {
    ///     crypto::rsa_sign(fs::read(key_file), message)
    /// }
    /// ```
    fn rsa_sign(pem: &str, message: Dynamic) -> Result<String> {
        let key = EncodingKey::from_rsa_pem(pem.as_bytes()).map_err(|_| bad_key())?;
        let message = bytes(&message, "the message")?;
        let signature =
            agencysh_client::auth::create_signature(&message, &key, Algorithm::RS256).map_err(|_| bad_key())?;

        // The signature is encoded as for a JWT, in base64url without padding.
        let raw = URL_SAFE_NO_PAD.decode(signature).map_err(|_| bad_key())?;
        Ok(STANDARD.encode(raw))
    }

    /// Returns the one-time password for a counter (RFC 4226): six digits.
    ///
    /// `crypto::hotp(key: string | blob, counter: integer) -> string`
    ///
    /// `counter` is at least 0.
    /// Errors: `argument.invalid` for a negative counter; `argument.type` for a key of another type.
    /// arangosh equivalent: `crypto.hotpGenerate(key, counter)`.
    ///
    /// ```rhai
    /// assert::equal(crypto::hotp("12345678901234567890", 0), "755224");
    /// ```
    fn hotp(run: &Run, key: Dynamic, counter: INT) -> Result<String> {
        one_time_password(run, &key, integer_in_range(counter, 0, INT::MAX, "counter")?)
    }

    /// Returns the one-time password for the current time (RFC 6238): six digits.
    ///
    /// `crypto::totp(key: string | blob, step?: integer) -> string`
    ///
    /// `step` is its period in whole seconds, 30 by default.
    /// Errors: `argument.invalid` for a step below 1; `argument.type` for a key of another type.
    /// arangosh equivalent: `crypto.totpGenerate(key, step)`.
    ///
    /// ```rhai
    /// let code = crypto::totp("12345678901234567890");
    /// assert::equal(code.len, 6);
    /// ```
    fn totp(run: &Run, key: Dynamic, step: Option<INT>) -> Result<String> {
        let step: u64 = integer_in_range(step.unwrap_or(TOTP_STEP_SECONDS), 1, INT::MAX, "step")?;
        let now = run.control.environment().system_now();
        let now = now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        one_time_password(run, &key, now.as_secs() / step)
    }
}
