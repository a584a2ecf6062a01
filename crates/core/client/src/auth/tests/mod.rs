//! PEM keys. The key files in this directory were generated for these tests.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use rustls::pki_types::SubjectPublicKeyInfoDer;
use rustls::pki_types::pem::PemObject;
use serde_json::json;

use super::{JwtSecret, JwtSecretError, KeyError, TOKEN_LIFETIME, TokenError, sign, verify};

const EC: &[u8] = include_bytes!("ec.pem");
const EC_SEC1: &[u8] = include_bytes!("ec-sec1.pem");
const EC_PUBLIC: &[u8] = include_bytes!("ec-public.pem");
const RSA: &[u8] = include_bytes!("rsa.pem");
const RSA_PKCS1: &[u8] = include_bytes!("rsa-pkcs1.pem");
const RSA_PUBLIC: &[u8] = include_bytes!("rsa-public.pem");

fn secret(pem: &[u8]) -> JwtSecret {
    JwtSecret::new(pem).unwrap()
}

fn algorithm(token: &str) -> Algorithm {
    jsonwebtoken::decode_header(token).unwrap().alg
}

#[test]
fn a_private_key_signs_and_its_public_key_verifies() {
    for (private, public, expected) in [
        (EC, EC_PUBLIC, Algorithm::ES256),
        (EC_SEC1, EC_PUBLIC, Algorithm::ES256),
        (RSA, RSA_PUBLIC, Algorithm::RS256),
    ] {
        let token = sign(&secret(private), "me", TOKEN_LIFETIME).unwrap();
        assert_eq!(algorithm(&token), expected);
        for key in [private, public] {
            let claims = verify(&token, &[secret(b"shared"), secret(key)]).unwrap();
            assert_eq!(claims.server_id, "me");
        }

        let others = [
            secret(EC_PUBLIC),
            secret(RSA_PUBLIC),
            secret(RSA_PKCS1),
            secret(b"shared"),
        ];
        let others: Vec<JwtSecret> = others
            .into_iter()
            .filter(|other| other.key.algorithm != expected)
            .collect();
        assert_eq!(verify(&token, &others), Err(TokenError::Invalid));
    }
}

#[test]
fn a_key_of_another_pair_verifies_nothing() {
    let token = sign(&secret(RSA_PKCS1), "me", TOKEN_LIFETIME).unwrap();
    assert!(verify(&token, &[secret(RSA_PKCS1)]).is_ok());
    assert_eq!(verify(&token, &[secret(RSA_PUBLIC)]), Err(TokenError::Invalid));
}

/// An attacker may try to use a public key as a shared secret.
#[test]
fn a_public_key_is_never_a_shared_secret() {
    let claims = json!({"iss": "arangodb", "server_id": "mallory"});
    for pem in [EC_PUBLIC, RSA_PUBLIC] {
        let text = String::from_utf8(pem.to_vec()).unwrap();
        let der = SubjectPublicKeyInfoDer::from_pem_slice(pem).unwrap();

        for bytes in [pem, text.trim().as_bytes(), der.as_ref(), b""] {
            for algorithm in [Algorithm::HS256, Algorithm::HS384, Algorithm::HS512] {
                let key = EncodingKey::from_secret(bytes);
                let token = jsonwebtoken::encode(&Header::new(algorithm), &claims, &key).unwrap();
                let result = verify(&token, &[secret(pem)]);
                assert_eq!(result, Err(TokenError::Invalid), "{algorithm:?}");

                // The token is not accepted with another algorithm in the header either.
                let (_, rest) = token.split_once('.').unwrap();
                for name in ["ES256", "RS256", "PS256", "none", "HS256"] {
                    let header = json!({"alg": name, "typ": "JWT"}).to_string();
                    let token = format!("{}.{rest}", URL_SAFE_NO_PAD.encode(header));
                    let result = verify(&token, &[secret(pem)]);
                    assert_eq!(result, Err(TokenError::Invalid), "{name}");
                }
            }
        }
    }
}

#[test]
fn a_token_without_a_signature_is_rejected() {
    let part = |json: serde_json::Value| URL_SAFE_NO_PAD.encode(json.to_string());
    let claims = part(json!({"iss": "arangodb", "server_id": "mallory"}));
    for name in ["none", "None", "ES256", "RS256", "HS256"] {
        let token = format!("{}.{claims}.", part(json!({"alg": name, "typ": "JWT"})));
        let secrets = [secret(EC_PUBLIC), secret(RSA_PUBLIC), secret(b"shared")];
        assert_eq!(verify(&token, &secrets), Err(TokenError::Invalid), "{name}");
    }
}

#[test]
fn a_public_key_cannot_sign() {
    for pem in [EC_PUBLIC, RSA_PUBLIC] {
        assert!(!secret(pem).can_sign());
        assert_eq!(sign(&secret(pem), "me", TOKEN_LIFETIME), Err(TokenError::NotSigned));
    }
    assert!(secret(EC).can_sign() && secret(RSA).can_sign() && secret(b"shared").can_sign());
}

#[test]
fn other_keys_are_rejected_and_never_used_as_shared_secret() {
    let key_error = |pem: &[u8]| match JwtSecret::new(pem) {
        Err(JwtSecretError::Key(error)) => error,
        other => panic!("{other:?}"),
    };

    for pem in [
        include_bytes!("ec-p384.pem").as_slice(),
        include_bytes!("ed25519.pem"),
        b"-----BEGIN PUBLIC KEY-----",
        b"-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n",
        &[b" \n-----BEGIN".as_slice(), &[b'x'; 1 << 20]].concat(),
    ] {
        assert_eq!(key_error(pem), KeyError::Unsupported);
    }

    assert_eq!(key_error(include_bytes!("rsa-1024.pem")), KeyError::TooShort);
    assert!(!format!("{:?}", secret(EC)).contains("BEGIN"));
}

#[test]
fn of_several_keys_in_a_file_the_first_private_one_signs_and_all_verify() {
    let of_rsa = sign(&secret(RSA), "me", TOKEN_LIFETIME).unwrap();
    for keys in [
        [EC, EC_PUBLIC, RSA_PUBLIC],
        [RSA_PUBLIC, EC_PUBLIC, EC_SEC1],
        [EC_PUBLIC, EC, RSA],
    ] {
        let bundle = secret(&keys.concat());
        let token = sign(&bundle, "me", TOKEN_LIFETIME).unwrap();
        assert!(verify(&token, &[secret(EC_PUBLIC)]).is_ok());
        assert!(verify(&of_rsa, &[bundle]).is_ok());
    }
}
