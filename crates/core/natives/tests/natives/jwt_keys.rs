//! `jwt` with keys in PEM.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jsonwebtoken::{EncodingKey, Header};

use crate::engine::TestEngine;

const RSA: &str = include_str!("../../../client/src/auth/tests/rsa.pem");
const RSA_PUBLIC: &str = include_str!("../../../client/src/auth/tests/rsa-public.pem");
const RSA_1024: &str = include_str!("../../../client/src/auth/tests/rsa-1024.pem");
const EC: &str = include_str!("../../../client/src/auth/tests/ec.pem");
const EC_PUBLIC: &str = include_str!("../../../client/src/auth/tests/ec-public.pem");

/// Signed by PyJWT 2.15 with [`RSA`] and [`EC`]; the claims are [`CLAIMS`].
const PYJWT_RS256: &str = "\
    eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJhcmFuZ29kYiIsInNlcnZlcl9pZCI6Im5vbmUifQ.NkuV5gnd0KM1YLKix1Q3y7\
    tBD7vu9LonKhBzMSuSKkw4yGllcdI0fKT3m2sB-gFYKgB7UfUb-dOayTL7_ez7vKGo-R_PJ0x9ybZhoSU-lQSmV1_u-aw5npWG64W30N3ik54s\
    GOlYzU_HHGn7uEh39n3EfHXup4PNNW8y1guCfi5UwfU47VmXjj5wBI5Zy2rCixeLxEXQ5hey8pybEX2856tymiwAa1_wGyp2RN3gR79q2iybqr\
    tXu25OLewo5ltutJR_Xd9NhADluCDUIA1QI3s6eZnjH1UjV6EZcN0xWloqZciRmXX5Tm8sOUwkkFOL_o4lJLw1BSJGz4gYgW55_A";
const PYJWT_ES256: &str = "\
    eyJhbGciOiJFUzI1NiIsInR5cCI6IkpXVCJ9.eyJpc3MiOiJhcmFuZ29kYiIsInNlcnZlcl9pZCI6Im5vbmUifQ.k16Ahf6aglIZ9UMp9_zvps\
    YawCqw3rN95jW64kpmde8mkgC2GL4MtfGlVi8vek6siQWUB4Un8U_5pihwiI6zaw";

/// The signature of our header and [`CLAIMS`] with [`RSA`], by `openssl dgst -sha256 -sign`.
const OPENSSL_SIGNATURE: &str = "\
    Bg6obUJuwIWfOQnNCYL1SBDALD3D1hj-uAkHZQrMgwlKO7d-WAuq_deYcw1qgYFxJ3njQzUil8kkcPecz6BpuWrsKNGWVjQpp1tW1csLlC4UT8\
    ti7LlM2AZPdPV3y2sMfdEKxqsuADY712UU_GS6uNHdupVHsYysjcucjFHM7Afdg-EJ5ABmHxNDlR4bwiqEkfje5IAXM8YeM9YCGfV0WWCJQNjA\
    YB2gVVGL4n0t4HCHmiStkcjqljHk-c6yf3Ea_ZUe5PcHB56h47zoCJB7amwGduoBDWnCkt1k5aiBfTpi8WsPgOdt0f0dHotm06ziNgKEpynIKR\
    HNCj5hsG42dQ";

const CLAIMS: &str = r#"#{ iss: "arangodb", server_id: "none" }"#;

fn error_kind(script: &str) -> String {
    let error = TestEngine::new().error(script);
    assert!(
        !error["message"].to_string().contains("-----"),
        "the key is in the message"
    );
    error["kind"].to_string()
}

/// A token that is signed with `secret` as the key of HS256.
fn forge(secret: &[u8]) -> String {
    let claims = serde_json::json!({"admin": true});
    jsonwebtoken::encode(&Header::default(), &claims, &EncodingKey::from_secret(secret)).unwrap()
}

#[test]
fn tokens_of_pyjwt_are_accepted_unless_modified() {
    let engine = TestEngine::new();
    for (keys, token) in [([RSA, RSA_PUBLIC], PYJWT_RS256), ([EC, EC_PUBLIC], PYJWT_ES256)] {
        let parts: Vec<&str> = token.split('.').collect();
        let [header, claims, signature] = parts[..] else {
            panic!("{token}")
        };

        for key in keys {
            engine.assert_true(&format!("jwt::decode({key:?}, {token:?}) == {CLAIMS}"));
            for modified in [format!("{header}.e30.{signature}"), format!("{header}.{claims}.")] {
                assert_eq!(
                    error_kind(&format!("jwt::decode({key:?}, {modified:?})")),
                    "jwt.bad_signature"
                );
            }
        }
    }
}

#[test]
fn a_private_key_signs_with_its_algorithm() {
    let engine = TestEngine::new();
    for (private, public, name) in [(RSA, RSA_PUBLIC, "RS256"), (EC, EC_PUBLIC, "ES256")] {
        for call in [
            format!("jwt::encode({private:?}, {CLAIMS})"),
            format!("jwt::encode({private:?}, {CLAIMS}, {name:?})"),
            format!("jwt::server_token({private:?})"),
        ] {
            engine.assert_true(&format!("jwt::decode({public:?}, {call}, {name:?}) == {CLAIMS}"));
        }
    }

    let token = engine.eval_string(&format!("jwt::encode({RSA:?}, {CLAIMS})"));
    assert_eq!(token.rsplit('.').next(), Some(OPENSSL_SIGNATURE));
}

#[test]
fn a_public_key_is_never_a_secret_of_hmac() {
    for public in [RSA_PUBLIC, EC_PUBLIC] {
        for key in [public.to_owned(), format!("a comment\n{public}")] {
            let forged = forge(key.as_bytes());
            for call in [
                format!("jwt::decode({key:?}, {forged:?})"),
                format!(r#"jwt::decode({key:?}, {forged:?}, "HS256")"#),
                format!(r#"jwt::decode({key:?}, jwt::encode("", #{{}}, "none"), "none")"#),
                format!(r#"jwt::encode({key:?}, #{{}}, "HS256")"#),
            ] {
                assert_eq!(error_kind(&call), "jwt.wrong_algorithm", "{call}");
            }
        }

        let base64: String = public.lines().filter(|line| !line.starts_with('-')).collect();
        let der = STANDARD.decode(base64).unwrap();
        let blob = format!("let key = blob(); for byte in {der:?} {{ key.push(byte); }}");
        assert_eq!(
            error_kind(&format!("{blob} jwt::decode(key, {:?})", forge(&der))),
            "jwt.bad_key"
        );
    }
}

#[test]
fn unsuitable_keys_are_errors() {
    for (call, kind) in [
        (format!("jwt::encode({RSA_PUBLIC:?}, #{{}})"), "jwt.bad_key"),
        (format!("jwt::encode({RSA_1024:?}, #{{}})"), "jwt.bad_key"),
        (format!("jwt::encode({:?}, #{{}})", &EC[..80]), "jwt.bad_key"),
        (format!(r#"jwt::encode({EC:?}, #{{}}, "RS256")"#), "jwt.wrong_algorithm"),
        (
            r#"jwt::encode("secret", #{}, "ES256")"#.to_owned(),
            "jwt.wrong_algorithm",
        ),
        (
            format!(r#"jwt::decode("secret", {PYJWT_RS256:?})"#),
            "jwt.wrong_algorithm",
        ),
        (
            format!("jwt::decode({RSA_PUBLIC:?}, {PYJWT_ES256:?})"),
            "jwt.wrong_algorithm",
        ),
    ] {
        assert_eq!(error_kind(&call), kind, "{call}");
    }
}
