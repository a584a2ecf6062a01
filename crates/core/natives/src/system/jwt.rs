//! `jwt`: tokens signed with a shared secret or a private key. Error messages never contain keys.

use agencysh_client::auth::{JwtKey, JwtSecret, create_signature, is_der_public_key, is_pem, is_valid_signature};
use agencysh_runtime::argument::{bytes, string};
use agencysh_runtime::convert::OrderedJson;
use agencysh_runtime::prelude::*;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey};
use serde_json::Value;

use crate::kinds;

/// Algorithms by their name in the token header; `none` means unsigned.
const ALGORITHMS: &[NamedAlgorithm] = &[
    NamedAlgorithm::new("HS256", Some(Algorithm::HS256)),
    NamedAlgorithm::new("HS384", Some(Algorithm::HS384)),
    NamedAlgorithm::new("HS512", Some(Algorithm::HS512)),
    NamedAlgorithm::new("RS256", Some(Algorithm::RS256)),
    NamedAlgorithm::new("ES256", Some(Algorithm::ES256)),
    NamedAlgorithm::new("none", None),
];

/// An algorithm with its name in the header of a token.
#[derive(Clone, Copy)]
struct NamedAlgorithm {
    name: &'static str,
    /// This is `None` for an unsigned token.
    algorithm: Option<Algorithm>,
}

impl NamedAlgorithm {
    const fn new(name: &'static str, algorithm: Option<Algorithm>) -> Self {
        Self { name, algorithm }
    }
}

fn algorithm(name: &str) -> Result<NamedAlgorithm> {
    let entry = ALGORITHMS.iter().find(|known| known.name.eq_ignore_ascii_case(name));
    entry.copied().ok_or_else(|| {
        let names: Vec<&str> = ALGORITHMS.iter().map(|known| known.name).collect();
        let message = format!("unknown algorithm '{name}', expected one of {}", names.join(", "));
        NativeError::plain(kinds::JWT_UNKNOWN_ALGORITHM, message)
    })
}

/// A key that a script has given. The form of the key, never the token, decides which algorithms are accepted.
/// Otherwise anybody could forge tokens by using a public key as the HMAC secret.
enum ScriptKey {
    Secret(Vec<u8>),
    Pem(JwtKey),
}

impl ScriptKey {
    /// Classifies a key by its form. A public key in DER is rejected, since it would otherwise pass for a secret.
    fn parse(key: &[u8]) -> Result<Self> {
        if is_pem(key) {
            let key = JwtKey::from_pem(key);
            return key
                .map(Self::Pem)
                .map_err(|problem| NativeError::plain(kinds::JWT_BAD_KEY, problem.to_string()));
        }

        if is_der_public_key(key) {
            let message = "the key is a public key in DER; convert it with `openssl pkey -pubin -inform DER`";
            return Err(NativeError::plain(kinds::JWT_BAD_KEY, message));
        }
        Ok(Self::Secret(key.to_vec()))
    }

    fn default_algorithm(&self) -> &'static str {
        match self {
            Self::Secret(_) => "HS256",
            Self::Pem(key) if key.algorithm() == Algorithm::RS256 => "RS256",
            Self::Pem(_) => "ES256",
        }
    }

    /// Fails unless this key may be used with an algorithm. A key in PEM fits exactly one.
    fn check_algorithm(&self, NamedAlgorithm { name, algorithm }: NamedAlgorithm) -> Result<()> {
        let problem = match (self, algorithm) {
            (Self::Secret(_), Some(Algorithm::RS256 | Algorithm::ES256)) => {
                format!("{name} needs a key in PEM, not a shared secret")
            }
            (Self::Pem(key), _) if algorithm != Some(key.algorithm()) => {
                format!("this key in PEM is for {}, not for {name}", self.default_algorithm())
            }
            _ => return Ok(()),
        };
        Err(NativeError::plain(kinds::JWT_WRONG_ALGORITHM, problem))
    }

    fn signing(&self) -> Result<EncodingKey> {
        match self {
            Self::Secret(secret) => check_secret(secret).map(|()| EncodingKey::from_secret(secret)),
            Self::Pem(key) => key
                .signing()
                .cloned()
                .ok_or_else(|| NativeError::plain(kinds::JWT_BAD_KEY, "a public key cannot sign; use the private key")),
        }
    }

    fn verifying(&self) -> Result<Vec<DecodingKey>> {
        match self {
            Self::Secret(secret) => check_secret(secret).map(|()| vec![DecodingKey::from_secret(secret)]),
            Self::Pem(key) => Ok(key.verifying(key.algorithm()).cloned().collect()),
        }
    }
}

/// Builds the token `header.claims.signature`. Without `algorithm_name`, the key determines the algorithm.
fn encode(key: &[u8], claims: &Value, algorithm_name: Option<&str>) -> Result<String> {
    let is_key_empty = key.is_empty();
    let key = ScriptKey::parse(key)?;
    let NamedAlgorithm { name, algorithm } = algorithm(algorithm_name.unwrap_or(key.default_algorithm()))?;

    let header = format!(r#"{{"typ":"JWT","alg":"{name}"}}"#);
    let [header, claims] = [header, claims.to_string()].map(|text| URL_SAFE_NO_PAD.encode(text));
    let content = format!("{header}.{claims}");

    let signature = match algorithm {
        None if is_key_empty => String::new(),
        None => {
            return Err(NativeError::plain(
                kinds::JWT_KEY_UNUSED,
                "algorithm none signs nothing: the key must be empty",
            ));
        }
        Some(algorithm) => {
            key.check_algorithm(NamedAlgorithm::new(name, Some(algorithm)))?;
            create_signature(content.as_bytes(), &key.signing()?, algorithm)
                .map_err(|_| NativeError::plain(kinds::JWT_NOT_SIGNED, format!("the key cannot sign with {name}")))?
        }
    };
    Ok(format!("{content}.{signature}"))
}

/// Rejects keys that anybody could sign with. HMAC pads keys with NUL bytes, so a key of only NULs is empty.
fn check_secret(key: &[u8]) -> Result<()> {
    if key.iter().all(|byte| *byte == 0) {
        return Err(NativeError::plain(
            kinds::JWT_EMPTY_KEY,
            "the key is empty, so anyone could sign with it",
        ));
    }
    Ok(())
}

struct DecodedToken<'a> {
    header: Value,
    claims: Value,
    /// The signed part: header and claims as they are encoded.
    content: &'a str,
    signature: &'a str,
}

fn malformed() -> NativeError {
    NativeError::plain(
        kinds::JWT_MALFORMED,
        "the token does not have three segments of base64url JSON",
    )
}

fn decode_segment(text: &str) -> Result<Value> {
    let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| malformed())?;
    serde_json::from_slice(&bytes).map_err(|_| malformed())
}

/// Decodes a token without verifying it.
fn split(token: &str) -> Result<DecodedToken<'_>> {
    let segments: Vec<&str> = token.split('.').collect();
    let [header, claims, signature] = segments[..] else {
        return Err(malformed());
    };

    let content = &token[..header.len() + 1 + claims.len()];
    Ok(DecodedToken {
        header: decode_segment(header)?,
        claims: decode_segment(claims)?,
        content,
        signature,
    })
}

/// Returns the claims of a token that is signed with `key`, and with `algorithm` if that is given.
fn verified_claims(key: &Dynamic, token: &str, algorithm: Option<&str>) -> Result<Value> {
    let key = ScriptKey::parse(&bytes(key, "the key")?)?;
    let token = split(token)?;

    // A missing `alg` is rejected like any unknown algorithm.
    let named = token.header["alg"].as_str().unwrap_or_default();
    let signed_with = self::algorithm(named)?;
    let name = signed_with.name;
    let allowed = match algorithm {
        Some(expected) => self::algorithm(expected)?.name == name,
        // Anybody can create an unsigned token, so `none` is accepted only on request.
        None => signed_with.algorithm.is_some(),
    };
    if !allowed {
        let message = format!("the token uses {name}, which is not accepted");
        return Err(NativeError::plain(kinds::JWT_WRONG_ALGORITHM, message));
    }
    key.check_algorithm(signed_with)?;

    let genuine = match signed_with.algorithm {
        None => token.signature.is_empty(),
        Some(algorithm) => {
            let keys = key.verifying()?;
            let content = token.content.as_bytes();
            keys.iter()
                .any(|key| is_valid_signature(token.signature, content, key, algorithm))
        }
    };
    if !genuine {
        return Err(NativeError::plain(
            kinds::JWT_BAD_SIGNATURE,
            "the token is not signed with this key",
        ));
    }
    Ok(token.claims)
}

#[natives("jwt")]
pub(crate) mod natives {
    /// Signs claims and returns a compact JWT.
    ///
    /// `jwt::encode(key: string | blob, claims: map, algorithm?: string) -> string`
    ///
    /// `algorithm` is case-insensitive. A shared secret signs with `HS256` (default), `HS384` or `HS512`. The text of
    /// an unencrypted private key in PEM signs with `RS256` (RSA, at least 2048 bits) or `ES256` (EC on P-256), which
    /// is then the default. `none` requires an empty key.
    /// Errors: `jwt.unknown_algorithm`; `jwt.wrong_algorithm` if the key is for another algorithm; `jwt.bad_key` for a
    /// public or unusable key; `jwt.empty_key`; `jwt.key_unused` for `none` with a key; `argument.invalid` for claims
    /// that JSON cannot represent.
    /// arangosh equivalent: `crypto.jwtEncode(key, claims, algorithm)`.
    ///
    /// ```rhai
    /// let token = jwt::encode("secret", #{ user: "root" });
    /// assert::equal(token.split(".").len, 3);
    /// assert::equal(jwt::decode("secret", token).user, "root");
    /// ```
    fn encode(key: Dynamic, claims: Ordered, algorithm: Option<&str>) -> Result<String> {
        let claims = to_json(&claims.0)?;
        if !claims.is_object() {
            return Err(NativeError::wrong_type("the claims must be a map"));
        }
        super::encode(&bytes(&key, "the key")?, &claims, algorithm)
    }

    /// Verifies a JWT and returns its claims.
    ///
    /// `jwt::decode(key: string | blob, token: string, algorithm?: string) -> any`
    ///
    /// `key` is a shared secret, which verifies only the HS algorithms, or the text of a public or private key in PEM,
    /// which verifies only `RS256` (RSA) or `ES256` (EC). If `algorithm` is given, no other is accepted. By default,
    /// any algorithm that fits the key is accepted, but never `none`. Claims such as `exp` are not compared with the
    /// clock.
    /// Errors: `jwt.malformed`, `jwt.unknown_algorithm`, `jwt.wrong_algorithm`, `jwt.bad_signature`, `jwt.bad_key`,
    /// `jwt.empty_key`.
    /// arangosh equivalent: `crypto.jwtDecode(key, token)`.
    ///
    /// ```rhai
    /// let token = jwt::encode("secret", #{ user: "root" }, "HS512");
    /// assert::equal(jwt::decode("secret", token, "HS512").user, "root");
    /// ```
    fn decode(key: Dynamic, token: &str, algorithm: Option<&str>) -> Result<Dynamic> {
        verified_claims(&key, token, algorithm).map(from_json)
    }

    /// Returns the claims of a JWT for `js::value`, which keeps their order.
    ///
    /// `jwt::ordered_claims(key: string | blob, token: string, verify: boolean) -> any`
    ///
    /// Internal: arangosh's `crypto.jwtDecode` calls it.
    /// Errors: those of `jwt::decode`.
    ///
    /// ```rhai
    /// let token = jwt::encode("secret", #{ user: "root" });
    /// assert::throws(|| jwt::ordered_claims("other", token, true), "jwt.bad_signature");
    /// ```
    fn ordered_claims(key: Dynamic, token: Dynamic, verify: bool) -> Result<Dynamic> {
        // The error for a typed parameter would name this function.
        let token = &string(&token, "the token")?;
        let claims = if verify {
            verified_claims(&key, token, None)?
        } else {
            split(token)?.claims
        };
        Ok(Dynamic::from(OrderedJson(claims.into())))
    }

    /// Decodes a JWT without verifying its signature.
    ///
    /// `jwt::decode_unverified(token: string) -> map`
    ///
    /// Returns `header` and `claims`; neither can be trusted.
    /// Errors: `jwt.malformed`.
    /// arangosh equivalent: `crypto.jwtDecode(key, token, true)`.
    ///
    /// ```rhai
    /// let token = jwt::encode("secret", #{ a: 1 });
    /// assert::equal(jwt::decode_unverified(token).header.alg, "HS256");
    /// ```
    fn decode_unverified(token: &str) -> Result<Map> {
        let token = split(token)?;
        Ok(map_of([
            ("header", from_json(token.header)),
            ("claims", from_json(token.claims)),
        ]))
    }

    /// Creates the superuser JWT that the servers of a cluster accept.
    ///
    /// `jwt::server_token(secret: string) -> string`
    ///
    /// `secret` is the shared secret; leading and trailing whitespace is removed. Signed with HS256, or with the
    /// algorithm of a private key in PEM; claims `server_id` `none` and `iss` `arangodb`; it does not expire.
    /// Errors: `auth.empty_secret`; `auth.secret_too_long` beyond 64 bytes; `auth.bad_key` for an unusable PEM key;
    /// `jwt.bad_key` for a public key.
    /// arangosh equivalent: `crypto.jwtEncode(secret, {"server_id": "none", "iss": "arangodb"}, "HS256")`.
    ///
    /// ```rhai
    /// let token = jwt::server_token("secret");
    /// assert::equal(jwt::decode("secret", token).iss, "arangodb");
    /// ```
    fn server_token(secret: &str) -> Result<String> {
        // This only validates the secret, as a server does.
        JwtSecret::new(secret.as_bytes())
            .map_err(|error| NativeError::arango(error.kind(), ErrorCode::BadParameter, error.to_string()))?;

        let claims = serde_json::json!({"server_id": "none", "iss": "arangodb"});
        super::encode(secret.trim_matches([' ', '\t', '\r', '\n']).as_bytes(), &claims, None)
    }

    /// Returns the canonical name of a JWT algorithm.
    ///
    /// `jwt::algorithm_name(name: string) -> string`
    ///
    /// One of `HS256`, `HS384`, `HS512`, `RS256`, `ES256` and `none`; `name` is case-insensitive.
    /// Errors: `jwt.unknown_algorithm`.
    /// arangosh equivalent: `crypto.jwtCanonicalAlgorithmName(name)`, `crypto.jwtAlgorithms`.
    ///
    /// ```rhai
    /// assert::equal(jwt::algorithm_name("hs256"), "HS256");
    /// ```
    fn algorithm_name(name: &str) -> Result<String> {
        Ok(algorithm(name)?.name.to_owned())
    }
}
