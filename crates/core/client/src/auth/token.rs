//! Superuser tokens: claims `iss` and `server_id`, signed with HS256, or as an extension with ES256 or
//! RS256 (agency-protocol.md §11).
//!
//! A *session token* stands for a user instead, whose name it has in `preferred_username`. Both kinds are signed and
//! verified here. `TokenSource` caches a superuser token, so that a client need not sign one for each request.

use std::sync::Mutex;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use agencysh_os::lock;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use jsonwebtoken::Header;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{JwtSecret, create_signature, is_valid_signature};

/// `iss` claim of all ArangoDB tokens.
const ISSUER: &str = "arangodb";
/// Lifetime of the tokens that a client signs, and of session tokens.
pub const TOKEN_LIFETIME: Duration = Duration::from_secs(3600);
/// A token is replaced once it has less than this time left.
const RENEW_BEFORE: Duration = Duration::from_secs(600);

/// Claims of a valid superuser token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claims {
    /// Issuing server.
    pub server_id: String,
    /// Request paths that the token allows; `None` allows all.
    pub allowed_paths: Option<Vec<String>>,
}

impl Claims {
    /// Returns whether the token allows this request path.
    pub fn allows(&self, path: &str) -> bool {
        self.allowed_paths
            .as_ref()
            .is_none_or(|paths| paths.iter().any(|allowed| allowed == path))
    }
}

/// An invalid token, or one that cannot be signed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum TokenError {
    /// Malformed, or wrong algorithm, type or signature.
    #[error("the token is malformed or its signature does not match")]
    Invalid,
    /// Missing or invalid claim.
    #[error("the claim '{claim}' is missing or invalid")]
    Claim { claim: &'static str },
    /// The token has expired.
    #[error("the token has expired")]
    Expired,
    /// The key cannot sign.
    #[error("the token cannot be signed")]
    NotSigned,
}

/// Signs a superuser token that is valid for `lifetime`.
///
/// # Errors
/// [`TokenError::NotSigned`] for a public or unusable key.
pub fn sign(secret: &JwtSecret, server_id: &str, lifetime: Duration) -> Result<String, TokenError> {
    sign_claims(secret, json!({"server_id": server_id}), Some(lifetime))
}

/// Signs a session token of a user, which is valid for an hour.
///
/// # Errors
/// As [`sign`].
pub fn sign_session(secret: &JwtSecret, user: &str) -> Result<String, TokenError> {
    sign_claims(secret, json!({"preferred_username": user}), Some(TOKEN_LIFETIME))
}

/// Adds the issuer and the timestamps to the object `claims`, and encodes it as `header.claims.signature`.
fn sign_claims(secret: &JwtSecret, mut claims: Value, lifetime: Option<Duration>) -> Result<String, TokenError> {
    let now = unix_now().as_secs();
    claims["iss"] = ISSUER.into();
    claims["iat"] = now.into();
    if let Some(lifetime) = lifetime {
        claims["exp"] = now.saturating_add(lifetime.as_secs()).into();
    }

    let key = secret.key.signing.as_ref().ok_or(TokenError::NotSigned)?;
    let header = json!(Header::new(secret.key.algorithm));
    let content = [header, claims]
        .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()))
        .join(".");
    let signature = create_signature(content.as_bytes(), key, secret.key.algorithm)?;
    Ok(format!("{content}.{signature}"))
}

/// Remaining time until the `exp` claim; `None` without one. Does not verify the signature.
pub fn remaining_lifetime(token: &str) -> Option<Duration> {
    let claims: Map<String, Value> = jsonwebtoken::dangerous::insecure_decode_claims(token).ok()?;
    let end = claims.get("exp")?.as_f64()?;
    // The difference is negative for an expired token, which has zero time left.
    Some(Duration::try_from_secs_f64(end - unix_now().as_secs_f64()).unwrap_or_default())
}

/// Returns why no server can accept a token, as far as this is known without the secret.
pub(crate) fn token_problem(token: &str) -> Option<TokenError> {
    let claims = jsonwebtoken::dangerous::insecure_decode_claims::<Map<String, Value>>(token);
    if claims.is_err() || jsonwebtoken::decode_header(token).is_err() {
        return Some(TokenError::Invalid);
    }
    if remaining_lifetime(token).is_some_and(|left| left.is_zero()) {
        return Some(TokenError::Expired);
    }
    None
}

/// Verifies a token with any of the secrets, as an agent does. Each secret only verifies tokens of its own algorithm,
/// so that a token cannot choose how a key is used.
///
/// # Errors
/// [`TokenError`].
pub fn verify(token: &str, secrets: &[JwtSecret]) -> Result<Claims, TokenError> {
    let claims = decode(token, secrets)?;
    // A user's session token must not pass for a superuser token.
    if claims.contains_key("preferred_username") {
        return Err(TokenError::Claim {
            claim: "preferred_username",
        });
    }

    let server_id = claims
        .get("server_id")
        .ok_or(TokenError::Claim { claim: "server_id" })?;
    let server_id = server_id.as_str().map_or_else(|| server_id.to_string(), str::to_owned);

    let allowed_paths = claims.get("allowed_paths").map(parse_allowed_paths).transpose()?;
    Ok(Claims {
        server_id,
        allowed_paths,
    })
}

fn parse_allowed_paths(claim: &Value) -> Result<Vec<String>, TokenError> {
    match Vec::<String>::deserialize(claim) {
        Ok(paths) if !paths.is_empty() => Ok(paths),
        _ => Err(TokenError::Claim { claim: "allowed_paths" }),
    }
}

/// Verifies a session token and returns the name of its user.
///
/// # Errors
/// [`TokenError`].
pub fn verify_session(token: &str, secrets: &[JwtSecret]) -> Result<String, TokenError> {
    let claims = decode(token, secrets)?;
    let user = claims.get("preferred_username").and_then(Value::as_str);
    user.map(str::to_owned).ok_or(TokenError::Claim {
        claim: "preferred_username",
    })
}

/// Decodes a token and checks signature, issuer and expiry.
fn decode(token: &str, secrets: &[JwtSecret]) -> Result<Map<String, Value>, TokenError> {
    let header = jsonwebtoken::decode_header(token).map_err(|_| TokenError::Invalid)?;
    if header.typ.as_deref() != Some("JWT") {
        return Err(TokenError::Invalid);
    }

    let (content, signature) = token.rsplit_once('.').ok_or(TokenError::Invalid)?;
    let mut keys = secrets.iter().flat_map(|secret| secret.key.verifying(header.alg));
    if !keys.any(|key| is_valid_signature(signature, content.as_bytes(), key, header.alg)) {
        return Err(TokenError::Invalid);
    }

    let claims: Map<String, Value> =
        jsonwebtoken::dangerous::insecure_decode_claims(token).map_err(|_| TokenError::Invalid)?;
    if claims.get("iss").and_then(Value::as_str) != Some(ISSUER) {
        return Err(TokenError::Claim { claim: "iss" });
    }

    if let Some(end) = claims.get("exp") {
        let end = end.as_f64().ok_or(TokenError::Claim { claim: "exp" })?;
        if end <= unix_now().as_secs_f64() {
            return Err(TokenError::Expired);
        }
    }

    Ok(claims)
}

fn unix_now() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// Signs tokens and reuses each until shortly before it expires.
#[derive(Debug)]
pub struct TokenSource {
    secret: JwtSecret,
    server_id: String,
    /// The lifetime of a token; `None` if it has no end.
    lifetime: Option<Duration>,
    /// The last token, with the time at which it expires. A monotonic clock would stand still while the machine sleeps.
    current: Mutex<Option<(String, SystemTime)>>,
}

impl TokenSource {
    /// Tokens signed with `secret`; `server_id` is a claim.
    pub fn new(secret: JwtSecret, server_id: impl Into<String>) -> Self {
        Self {
            secret,
            server_id: server_id.into(),
            lifetime: Some(TOKEN_LIFETIME),
            current: Mutex::default(),
        }
    }

    /// Sets the lifetime of the tokens: [`TOKEN_LIFETIME`], or `None` for no end.
    pub(crate) fn with_lifetime(self, lifetime: Option<Duration>) -> Self {
        Self { lifetime, ..self }
    }

    pub(crate) fn lifetime(&self) -> Option<Duration> {
        self.lifetime
    }

    /// The secret that signs the tokens.
    pub fn secret(&self) -> &JwtSecret {
        &self.secret
    }

    pub(crate) fn server_id(&self) -> &str {
        &self.server_id
    }

    /// A token that is valid for at least ten minutes.
    ///
    /// # Errors
    /// [`TokenError::NotSigned`].
    pub fn token(&self) -> Result<String, TokenError> {
        let mut current = lock(&self.current);
        if let Some((token, end)) = current.as_ref()
            && end
                .duration_since(SystemTime::now())
                .is_ok_and(|left| left > RENEW_BEFORE)
        {
            return Ok(token.clone());
        }

        let token = sign_claims(&self.secret, json!({"server_id": self.server_id}), self.lifetime)?;
        *current = Some((token.clone(), SystemTime::now() + TOKEN_LIFETIME));
        Ok(token)
    }
}

#[cfg(test)]
mod tests {
    use jsonwebtoken::{Algorithm, EncodingKey};

    use super::*;

    fn secret(text: &str) -> JwtSecret {
        JwtSecret::new(text.as_bytes()).unwrap()
    }

    fn signed(claims: &Value) -> String {
        let key = EncodingKey::from_secret(b"s3cret");
        jsonwebtoken::encode(&Header::new(Algorithm::HS256), claims, &key).unwrap()
    }

    /// Spec: AU1
    #[test]
    fn a_signed_token_is_accepted_and_names_its_maker() {
        let token = sign(&secret("s3cret"), "agencysh", Duration::from_secs(60)).unwrap();
        let claims = verify(&token, &[secret("s3cret")]).unwrap();
        assert_eq!(claims.server_id, "agencysh");
        assert!(claims.allows("/_api/agency/read"));
    }

    #[test]
    fn session_tokens_name_a_user_and_are_no_superuser_tokens() {
        let secrets = [secret("s3cret")];
        let session = sign_session(&secrets[0], "root").unwrap();
        assert_eq!(verify_session(&session, &secrets).unwrap(), "root");
        assert!(verify(&session, &secrets).is_err());
        let superuser = sign(&secrets[0], "x", TOKEN_LIFETIME).unwrap();
        assert!(verify_session(&superuser, &secrets).is_err());
        assert!(verify_session(&session, &[secret("other")]).is_err());
    }

    #[test]
    fn the_remaining_lifetime_comes_from_the_exp_claim() {
        let token = sign(&secret("s3cret"), "x", Duration::from_secs(60)).unwrap();
        let left = remaining_lifetime(&token).unwrap();
        assert!(
            left <= Duration::from_secs(60) && left > Duration::from_secs(50),
            "{left:?}"
        );
        assert_eq!(remaining_lifetime(&signed(&json!({"exp": 1}))), Some(Duration::ZERO));
        for endless in [signed(&json!({})), signed(&json!({"exp": "soon"})), "a.b".to_owned()] {
            assert_eq!(remaining_lifetime(&endless), None);
        }
    }

    /// Spec: AU2
    #[test]
    fn wrong_secret_issuer_expiry_and_user_tokens_are_rejected() {
        let token = sign(&secret("other"), "x", TOKEN_LIFETIME).unwrap();
        assert_eq!(verify(&token, &[secret("s3cret")]), Err(TokenError::Invalid));
        let known = [secret("s3cret")];

        for (claims, claim) in [
            (json!({"iss": "arango", "server_id": "x"}), "iss"),
            (json!({"iss": "arangodb"}), "server_id"),
            (json!({"iss": "arangodb", "server_id": "x", "exp": "soon"}), "exp"),
            (
                json!({"iss": "arangodb", "server_id": "x", "preferred_username": "root"}),
                "preferred_username",
            ),
            (
                json!({"iss": "arangodb", "server_id": "x", "allowed_paths": []}),
                "allowed_paths",
            ),
        ] {
            assert_eq!(
                verify(&signed(&claims), &known),
                Err(TokenError::Claim { claim }),
                "{claims}"
            );
        }

        let expired = signed(&json!({"iss": "arangodb", "server_id": "x", "exp": 0}));
        assert_eq!(verify(&expired, &known), Err(TokenError::Expired));
        assert_eq!(verify("a.b", &known), Err(TokenError::Invalid));
    }

    /// Spec: AU3
    #[test]
    fn allowed_paths_restrict_and_passive_secrets_are_accepted() {
        let token = signed(&json!({"iss": "arangodb", "server_id": "x", "allowed_paths": ["/_api/version"]}));
        let claims = verify(&token, &[secret("newer"), secret("s3cret")]).unwrap();
        assert!(claims.allows("/_api/version"));
        assert!(!claims.allows("/_api/agency/read"));
    }

    #[test]
    fn a_fresh_token_is_handed_out_again() {
        let source = TokenSource::new(JwtSecret::new(b"k").unwrap(), "me");
        assert_eq!(source.token().unwrap(), source.token().unwrap());
    }

    #[test]
    fn a_child_process_signs_its_own_tokens() {
        let passed = serde_json::to_string(&crate::ClientAuth::secret(secret("k"))).unwrap();
        let crate::ClientAuth::Signed(source) = serde_json::from_str(&passed).unwrap() else {
            panic!("{passed} is not a secret");
        };
        let token = source.token().unwrap();
        verify(&token, &[secret("k")]).unwrap();
        assert!(remaining_lifetime(&token).is_some());
    }

    #[test]
    fn a_token_near_its_end_is_replaced() {
        let source = TokenSource::new(JwtSecret::new(b"k").unwrap(), "me");
        let end = SystemTime::now() + Duration::from_secs(60);
        *source.current.lock().unwrap() = Some(("old".to_owned(), end));
        assert_ne!(source.token().unwrap(), "old");
    }
}
