//! arangosh's module `@arangodb/crypto`. Hashes are hexadecimal digits.
//!
//! ```rhai
//! import "arangosh/crypto" as arangodb_crypto;
//! let token = arangodb_crypto::jwtEncode("secret", #{ iss: "arangodb" }, "HS256");
//! assert::equal(arangodb_crypto::jwtDecode("secret", token).iss, "arangodb");
//! ```

import "<stdlib>/arangosh/support/secure_random" as secure_random;
import "<stdlib>/arangosh/support/values" as values;

/// Returns the MD5 hash of a string.
///
/// `crypto::md5(text: string) -> string`
fn md5(text) { crypto::md5(text) }

/// Returns the SHA-1 hash of a string.
///
/// `crypto::sha1(text: string) -> string`
fn sha1(text) { crypto::sha1(text) }

/// Returns the SHA-224 hash of a string.
///
/// `crypto::sha224(text: string) -> string`
fn sha224(text) { crypto::sha224(text) }

/// Returns the SHA-256 hash of a string.
///
/// `crypto::sha256(text: string) -> string`
fn sha256(text) { crypto::sha256(text) }

/// Returns the SHA-384 hash of a string.
///
/// `crypto::sha384(text: string) -> string`
fn sha384(text) { crypto::sha384(text) }

/// Returns the SHA-512 hash of a string.
///
/// `crypto::sha512(text: string) -> string`
fn sha512(text) { crypto::sha512(text) }

/// Returns the HMAC of a message, with SHA-256 by default.
///
/// `crypto::hmac(key: string, message: string, algorithm?: string) -> string`
fn hmac(key, message) { hmac(key, message, ()) }
fn hmac(key, message, algorithm) { crypto::hmac(key, message, values::given_or(algorithm, "sha256")) }

/// Derives a key of the given length in bytes from a password, with SHA-1.
///
/// `crypto::pbkdf2(salt: string, password: string, iterations: integer, length: integer) -> string`
fn pbkdf2(salt, password, iterations, length) { crypto::pbkdf2(salt, password, iterations, length) }

/// Compares two secrets in constant time.
///
/// `crypto::constantEquals(a: string, b: string) -> boolean`
fn constantEquals(a, b) { crypto::constant_time_eq(a, b) }

/// Signs claims and returns a JWT, with HS256 by default.
///
/// `crypto::jwtEncode(key: string, claims: Object, algorithm?: string) -> string`
///
/// Errors: those of `jwt::encode`.
fn jwtEncode(key, claims) { jwtEncode(key, claims, ()) }
fn jwtEncode(key, claims, algorithm) {
    jwt::encode(values::given_or(key, ""), values::ordered(claims), values::given_or(algorithm, "HS256"))
}

/// Returns the claims of a JWT, after verifying it unless told not to.
///
/// `crypto::jwtDecode(key: string, token: string, noVerify?: boolean) -> Object`
///
/// Errors: those of `jwt::decode`.
fn jwtDecode(key, token) { jwtDecode(key, token, ()) }
fn jwtDecode(key, token, noVerify) { js::value(jwt::ordered_claims(key, token, !js::truthy(noVerify))) }

/// Returns the canonical name of a JWT algorithm, such as `HS256`.
///
/// `crypto::jwtCanonicalAlgorithmName(name: string) -> string`
///
/// Errors: `jwt.unknown_algorithm`.
fn jwtCanonicalAlgorithmName(name) { jwt::algorithm_name(name) }

/// The JWT algorithms by name, each with `sign(key, segments)` and `verify(key, segments)`.
///
/// `crypto::get_jwtAlgorithms() -> Object`
///
/// `sign` returns base64; `verify` expects hexadecimal digits as the third segment.
fn get_jwtAlgorithms() {
    let unsigned = #{
        sign: |key| if js::truthy(key) { throw js::error(`the algorithm "none" takes no key`) } else { "" },
        verify: |key| !js::truthy(key),
    };
    js::object(#{ HS256: signer("sha256"), HS384: signer("sha384"), HS512: signer("sha512"), none: unsigned })
}

/// Returns the one-time password for a counter, 0 by default.
///
/// `crypto::hotpGenerate(key: string, counter?: integer) -> string`
fn hotpGenerate(key) { hotpGenerate(key, ()) }
fn hotpGenerate(key, counter) { crypto::hotp(js::plain(key), counter ?? 0) }

/// Returns the one-time password for the current period of `step` seconds, 30 by default.
///
/// `crypto::totpGenerate(key: string, step?: integer) -> string`
fn totpGenerate(key) { totpGenerate(key, ()) }
fn totpGenerate(key, step) { crypto::totp(js::plain(key), step ?? 30) }

/// Returns a new nonce.
///
/// `crypto::createNonce() -> string`
fn createNonce() { random::nonce() }

/// Returns whether a nonce is new in this run, and records it.
///
/// `crypto::checkAndMarkNonce(nonce: string) -> boolean`
fn checkAndMarkNonce(nonce) { random::check_nonce(nonce) }

/// Returns random bytes.
///
/// `crypto::genRandomBytes(length: integer) -> Buffer`
fn genRandomBytes(length) { js::value(random::bytes(length)) }

/// Returns a random 32-bit integer other than 0.
///
/// `crypto::rand() -> integer`
fn rand() { random::int32() }

/// Returns random letters and digits.
///
/// `crypto::genRandomAlphaNumbers(length: integer) -> string`
fn genRandomAlphaNumbers(length) { secure_random::alphanumeric(length) }

/// Returns random digits.
///
/// `crypto::genRandomNumbers(length: integer) -> string`
fn genRandomNumbers(length) { secure_random::digits(length) }

/// Returns random letters, digits and punctuation.
///
/// `crypto::genRandomSalt(length: integer) -> string`
fn genRandomSalt(length) { random::salt(length) }

/// Returns a random UUID.
///
/// `crypto::uuidv4() -> string`
fn uuidv4() { random::uuid_v4() }

/// Returns the entry of `jwtAlgorithms` for an HMAC. The `segments` of a JWT are header, payload and signature.
private fn signer(hash) {
    let digest = |key, segments| crypto::hmac(key, js::join(segments, "."), hash);
    #{
        sign: |key, segments| crypto::base64_encode(crypto::hex_decode(digest.call(key, segments))),
        verify: |key, segments| crypto::constant_time_eq(digest.call(key, js::take(segments, 2)), segments[2]),
    }
}
