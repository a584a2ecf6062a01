//! RN1-RN5, CR1-CR9 (host-natives.md).

use crate::engine::TestEngine;

/// Spec: RN1
#[test]
fn lengths_are_bounded() {
    let engine = TestEngine::new();
    for name in ["digits", "alphanumeric", "salt"] {
        for length in ["0", "65537", "-1"] {
            assert_eq!(engine.error_num(&format!("random::{name}({length})")), 10);
        }
        engine.assert_true(&format!(
            "random::{name}(1).len == 1 && random::{name}(65536).len == 65536"
        ));
    }

    let digits = engine.eval_string("random::digits(1000)");
    assert!(digits.bytes().all(|byte| byte.is_ascii_digit()));
    let alphanumeric = engine.eval_string("random::alphanumeric(1000)");
    assert!(alphanumeric.bytes().all(|byte| byte.is_ascii_alphanumeric()));
}

/// Spec: RN2
#[test]
fn range_returns_exactly_its_numbers() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"let s = #{}; for i in 0..500 { s[`${random::range(1, 3)}`] = true; } s.keys() == ["1", "2", "3"]"#,
    );
    engine.assert_true(
        "
            let p = 0;
            let n = 0;
            for i in 0..200 {
                let x = random::int32();
                if x > 0 { p += 1; } else { n += 1; }
            }
            p > 0 && n > 0
        ",
    );
    engine.assert_true("random::range(-9223372036854775807 - 1, 9223372036854775807) != ()");
    assert_eq!(engine.error_num("random::range(3, 1)"), 10);
}

/// Spec: RN3
#[test]
fn uuids_have_version_4_and_differ() {
    let engine = TestEngine::new();
    let uuid = uuid::Uuid::parse_str(&engine.eval_string("random::uuid_v4()")).unwrap();
    assert_eq!(uuid.get_version_num(), 4);
    engine.assert_true("random::uuid_v4() != random::uuid_v4()");
}

/// Spec: RN4
#[test]
fn a_nonce_is_valid_once() {
    let engine = TestEngine::new();
    engine.assert_true("let n = random::nonce(); n.len == 16 && random::check_nonce(n) && !random::check_nonce(n)");
    assert_eq!(engine.error_num(r#"random::check_nonce("short")"#), 10);
}

/// Spec: RN5
#[test]
fn a_seed_makes_random_functions_reproducible() {
    let engine = TestEngine::new();
    let script = "
            random::seed(7);
            let l = [1, 2, 3, 4];
            [
                random::range(1, 1000000),
                random::float(),
                random::sample(l, 2),
                random::shuffle(l),
                random::digits(9),
                l
            ]
        ";
    assert_eq!(engine.eval(script).to_string(), engine.eval(script).to_string());
    engine.assert_true("random::sample([1, 2], 99).len == 2");
}

/// Spec: CR1
#[test]
fn published_test_vectors_pass() {
    let engine = TestEngine::new();
    for (call, expected) in [
        (r#"crypto::md5("")"#, "d41d8cd98f00b204e9800998ecf8427e"),
        (r#"crypto::sha1("abc")"#, "a9993e364706816aba3e25717850c26c9cd0d89d"),
        (
            r#"crypto::hmac("Jefe", "what do ya want for nothing?")"#,
            "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843",
        ),
        (
            r#"crypto::pbkdf2("salt", "password", 1, 20)"#,
            "0c60c80f961f0e71f3a9b524af6012062fe037a6",
        ),
        (
            r#"crypto::pbkdf2("salt", "password", 4096, 20, "SHA1")"#,
            "4b007901b765489abead49d926f721d065a429c1",
        ),
    ] {
        assert_eq!(engine.eval_string(call), expected, "{call}");
    }
}

/// Spec: CR2
#[test]
fn algorithm_names_ignore_case() {
    let engine = TestEngine::new();
    engine.assert_true(r#"crypto::hmac("k", "m") == crypto::hmac("k", "m", "sHa256")"#);
    assert_eq!(engine.error_num(r#"crypto::hmac("k", "m", "sha3")"#), 10);
}

/// Spec: CR3
#[test]
fn strings_and_blobs_have_the_same_hashes() {
    TestEngine::new().assert_true(r#"crypto::sha256("Å") == crypto::sha256("Å".to_blob())"#);
}

/// Spec: CR4
#[test]
fn encodings_round_trip_all_bytes_and_reject_invalid_text() {
    let engine = TestEngine::new();
    engine.assert_true(
        "
            let b = blob(256);
            for i in 0..256 { b[i] = i; }
            crypto::base64_decode(crypto::base64_encode(b)) == b && crypto::hex_decode(crypto::hex_encode(b)) == b
        ",
    );
    for script in [
        r#"crypto::base64_decode("?")"#,
        r#"crypto::hex_decode("abc")"#,
        "crypto::base64_encode(5)",
    ] {
        assert_eq!(engine.error_num(script), 10, "{script}");
    }
}

#[test]
fn base64url_has_its_own_alphabet_and_optional_padding() {
    let engine = TestEngine::new();
    engine.assert_true(r#"crypto::base64url_encode(crypto::hex_decode("fbff")) == "-_8""#);
    for text in ["-_8", "-_8="] {
        engine.assert_true(&format!(
            "crypto::hex_encode(crypto::base64url_decode({text:?})) == `fbff`"
        ));
    }
    for text in ["+/8=", "-_8==", "a"] {
        assert_eq!(
            engine.error_num(&format!("crypto::base64url_decode({text:?})")),
            10,
            "{text}"
        );
    }
}

/// Spec: CR5
#[test]
fn the_header_has_exactly_typ_and_alg() {
    TestEngine::new().assert_true(
        r#"
            let t = jwt::encode("k", #{ a: 1 });
            crypto::base64_decode(t.split(".")[0]).as_string() == `{"typ":"JWT","alg":"HS256"}` && !("=" in t)
        "#,
    );
}

/// Spec: CR6
#[test]
fn own_and_foreign_tokens_are_accepted_and_modified_ones_rejected() {
    let engine = TestEngine::new();
    for (algorithm, name) in [
        (jsonwebtoken::Algorithm::HS256, "HS256"),
        (jsonwebtoken::Algorithm::HS384, "HS384"),
        (jsonwebtoken::Algorithm::HS512, "HS512"),
    ] {
        engine.assert_true(&format!(
            r#"jwt::decode("k", jwt::encode("k", #{{ a: 1 }}, "{name}")).a == 1"#
        ));
        let key = jsonwebtoken::EncodingKey::from_secret(b"k");
        let claims = serde_json::json!({"a": 1});
        let foreign = jsonwebtoken::encode(&jsonwebtoken::Header::new(algorithm), &claims, &key).unwrap();
        engine.assert_true(&format!(r#"jwt::decode("k", "{foreign}").a == 1"#));

        for bad in [
            format!(r#""other", "{foreign}""#),
            format!(r#""k", "{foreign}x""#),
            r#""k", "a.b""#.into(),
        ] {
            let error = engine.error(&format!("jwt::decode({bad})"));
            assert_eq!(error["name"].to_string(), "Error", "{bad}");
            assert!(!error["message"].to_string().contains("other"));
        }
    }
}

/// Spec: CR7
#[test]
fn alg_none_is_rejected_by_default() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.error(r#"jwt::encode("key", #{}, "none")"#)["kind"].to_string(),
        "jwt.key_unused"
    );
    assert_eq!(
        engine.error(r#"jwt::decode("", jwt::encode("", #{}, "none"))"#)["kind"].to_string(),
        "jwt.wrong_algorithm"
    );
    engine.assert_true(r#"jwt::decode("", jwt::encode("", #{ a: 1 }, "NONE"), "none").a == 1"#);
}

/// Spec: CR8
#[test]
fn only_the_expected_algorithm_is_accepted() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.error(r#"jwt::decode("k", jwt::encode("k", #{}, "HS512"), "HS256")"#)["kind"].to_string(),
        "jwt.wrong_algorithm"
    );
    engine.assert_true(r#"jwt::decode_unverified(jwt::encode("k", #{ a: 1 }, "HS512")).claims.a == 1"#);
}

/// Spec: CR9
#[test]
fn empty_keys_neither_sign_nor_verify() {
    let engine = TestEngine::new();
    for script in [
        r#"jwt::encode("", #{ a: 1 })"#,
        "jwt::encode(blob(2), #{ a: 1 })",
        r#"jwt::decode("", jwt::encode("key", #{ a: 1 }))"#,
    ] {
        engine.assert_true(&format!(
            r#"let kind = (); try {{ {script} }} catch (e) {{ kind = e.kind; }} kind == "jwt.empty_key""#
        ));
    }
}

/// Spec: CR9
#[test]
fn server_tokens_trim_the_secret_and_have_two_claims() {
    let engine = TestEngine::new();
    engine.assert_true(r#"jwt::server_token("s\n") == jwt::server_token("s")"#);
    engine.assert_true(
        r#"
            let c = jwt::decode("s", jwt::server_token("s"));
            c.server_id == "none" && c.iss == "arangodb" && c.len() == 2
        "#,
    );
}

/// Spec: CR1
#[test]
fn published_test_vectors_pass_for_every_algorithm() {
    let engine = TestEngine::new();
    for (call, expected) in [
        // RFC 4231, test case 2
        (
            r#"crypto::hmac("Jefe", "what do ya want for nothing?", "sha224")"#,
            "a30e01098bc6dbbf45690f3a7e9e6d0f8bbea2a39e6148008fd05e44",
        ),
        (
            r#"crypto::hmac("Jefe", "what do ya want for nothing?", "sha384")"#,
            "af45d2e376484031617f78d2b58a6b1b9c7ef464f5a01b47e42ec3736322445e8e2240ca5e69e2c78b3239ecfab21649",
        ),
        (
            r#"crypto::hmac("Jefe", "what do ya want for nothing?", "sha512")"#,
            "164b7a7bfcf819e2e395fbe73b56e0a387bd64222e831fd610270cd7ea250554\
             9758bf75c05a994a6d034f65f8f0e6fdcaeab1a34d4a6b4b636e070a38bce737",
        ),
        // RFC 2202, test case 2
        (
            r#"crypto::hmac("Jefe", "what do ya want for nothing?", "sha1")"#,
            "effcdf6ae5eb2fa2d27416d5f184df9c259a7c79",
        ),
        // RFC 6070: more than one block, and NUL characters
        (
            r#"crypto::pbkdf2("saltSALTsaltSALTsaltSALTsaltSALTsalt", "passwordPASSWORDpassword", 4096, 25)"#,
            "3d2eec4fe41c849b80c8d83662c0e44a8b291a964cf2f07038",
        ),
        (
            r#"crypto::pbkdf2("sa\x00lt", "pass\x00word", 4096, 16)"#,
            "56fa6aa75548099dcc37d7f03425e0c3",
        ),
        // RFC 7914, section 11: the first block
        (
            r#"crypto::pbkdf2("salt", "passwd", 1, 32, "sha256")"#,
            "55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc",
        ),
        (r#"crypto::hotp("12345678901234567890", 9)"#, "520489"),
        (
            r#"crypto::sha384("")"#,
            "38b060a751ac96384cd9327eb1b1e36a21fdb71114be07434c0cc7bf63f6e1da274edebfe76f65fbd51ad2f14898b95b",
        ),
    ] {
        assert_eq!(engine.eval_string(call), expected, "{call}");
    }
}

/// Spec: CR1
#[test]
fn a_long_key_derivation_ends_with_the_run() {
    let limit = std::time::Duration::from_millis(100);
    let control = agencysh_control::RunControl::after(Some(limit));
    let engine = TestEngine::with(|builder| builder.control(control));

    let begin = std::time::Instant::now();
    let error = engine
        .try_eval(r#"crypto::pbkdf2("s", "p", 100000000, 65536)"#)
        .unwrap_err();

    assert!(matches!(*error, rhai::EvalAltResult::ErrorTerminated(..)), "{error}");
    assert!(begin.elapsed() < std::time::Duration::from_secs(10));

    for bad in ["0, 1", "1, 0", "-1, 1", "100000001, 1", "1, 65537"] {
        assert_eq!(
            TestEngine::new().error_num(&format!(r#"crypto::pbkdf2("s", "p", {bad})"#)),
            10,
            "{bad}"
        );
    }
}

/// Spec: RN1
#[test]
fn bytes_and_salts_have_the_right_length_and_alphabet() {
    let engine = TestEngine::new();
    engine.assert_true("random::bytes(0).len == 0 && random::bytes(65536).len == 65536");
    for length in ["-1", "65537", "9223372036854775807"] {
        assert_eq!(engine.error_num(&format!("random::bytes({length})")), 10);
    }

    let salt = engine.eval_string("random::salt(65536)");
    let seen: std::collections::BTreeSet<char> = salt.chars().collect();
    let punctuation = "!@#$%^&*(){}[]:;<>,.?/|";
    assert!(
        seen.iter()
            .all(|c| c.is_ascii_alphanumeric() || punctuation.contains(*c))
    );
    assert_eq!(seen.len(), 62 + punctuation.len());
}

/// Spec: RN2
#[test]
fn int32_is_never_zero_and_has_32_bits() {
    TestEngine::new().assert_true(
        "
            for i in 0..2000 {
                let n = random::int32();
                if n == 0 || n < -2147483648 || n > 2147483647 { return false; }
            }
            true
        ",
    );
}

/// Spec: RN3
#[test]
fn ten_thousand_uuids_differ() {
    let seen =
        TestEngine::new().eval("let seen = #{}; for i in 0..10000 { seen[random::uuid_v4()] = (); } seen.keys()");
    let seen: Vec<String> = seen.into_typed_array().unwrap();
    assert_eq!(seen.len(), 10_000);

    for uuid in &seen {
        assert_eq!(uuid.len(), 36, "{uuid}");
        let version = uuid.as_bytes()[14];
        let variant = uuid.as_bytes()[19];
        assert_eq!(version, b'4', "{uuid}");
        assert!(b"89ab".contains(&variant), "{uuid}");
    }
}

/// Spec: RN4
#[test]
fn a_nonce_starts_with_the_time() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let n = random::nonce();
            n.replace("-", "+");
            n.replace("_", "/");
            let b = crypto::base64_decode(n);
            let t = 0;
            for i in 0..4 { t = t * 256 + b[i]; }
            (time::now() - t).abs() < 10.0
        "#,
    );
}

/// Spec: RN5
#[test]
fn a_seed_does_not_affect_secrets_and_arguments_are_not_modified() {
    let engine = TestEngine::new();
    for secret in ["bytes(16)", "uuid_v4()", "salt(16)", "nonce()"] {
        engine.assert_true(&format!(
            "random::seed(7); let a = random::{secret}; random::seed(7); a != random::{secret}"
        ));
    }

    engine.assert_true(
        "let l = [1, 2, 3, 4, 5]; random::shuffle(l); random::sample(l, 2); random::choose(l); l == [1, 2, 3, 4, 5]",
    );
    engine.assert_true(
        "
            let l = random::shuffle([3, 1, 2]);
            l.sort();
            l == [1, 2, 3] && random::sample([], 5) == [] && random::sample([1], 0) == []
        ",
    );
    for bad in ["random::choose([])", "random::sample([1], -1)"] {
        assert_eq!(engine.error_num(bad), 10, "{bad}");
    }
}

/// Spec: CR5
#[test]
fn a_token_has_the_given_claims() {
    let engine = TestEngine::new();
    // This token comes from another library with the same order of claims.
    let expected = "eyJ0eXAiOiJKV1QiLCJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJhcmFuZ29kYiIsInNlcnZlcl9pZCI6Im5vbmUifQ";
    let token = engine.eval_string(r#"jwt::encode("s", #{ server_id: "none", iss: "arangodb" }, "hs256")"#);
    assert_eq!(&token[..expected.len()], expected);

    engine.assert_true(r#"jwt::encode("", #{}, "none").ends_with(".")"#);
    assert_eq!(
        engine.error(r#"jwt::encode("k", #{}, "PS256")"#)["kind"].to_string(),
        "jwt.unknown_algorithm"
    );
    assert_eq!(engine.error_num(r#"jwt::encode("k", #{ f: |x| x })"#), 10);
    assert_eq!(engine.error_num("jwt::encode(5, #{})"), 10);
}

/// Spec: CR6
#[test]
fn modified_and_malformed_tokens_are_rejected() {
    let engine = TestEngine::new();
    let token = engine.eval_string(r#"jwt::encode("k", #{ a: 1 })"#);
    for at in 0..token.len() {
        let replacement = if &token[at..=at] == "A" { "B" } else { "A" };
        let changed = format!("{}{replacement}{}", &token[..at], &token[at + 1..]);
        // The last character of a segment may have unused bits.
        if let Ok(claims) = engine.try_eval(&format!(r#"jwt::decode("k", `{changed}`)"#)) {
            panic!("{changed}: {claims}");
        }
    }

    let malformed = [
        "",
        ".",
        "..",
        "a.b.c",
        "....",
        "W10.W10.",
        "bnVsbA.bnVsbA.",
        "ImEi.ImEi.x",
        "e30.e30.",
    ];
    for token in malformed {
        let error = engine.error(&format!(r#"jwt::decode("", "{token}")"#));
        assert!(error["kind"].to_string().starts_with("jwt."), "{token}: {error:?}");
    }
}

/// Spec: CR9
#[test]
fn agents_accept_server_tokens() {
    let token = TestEngine::new().eval_string(r#"jwt::server_token(" s\n")"#);
    let secret = agencysh_client::auth::JwtSecret::new(b"s").unwrap();
    let claims = agencysh_client::auth::verify(&token, &[secret]).unwrap();
    assert_eq!(claims.server_id, "none");
}

/// Spec: CR1
#[test]
fn rsa_signatures_are_verified_with_their_key_only() {
    use base64::Engine as _;
    let engine = TestEngine::new();
    let private = include_str!("../../../client/src/auth/tests/rsa.pem");
    let public = include_bytes!("../../../client/src/auth/tests/rsa-public.pem");

    let signature = engine.eval_string(&format!(r#"crypto::rsa_sign(`{private}`, "message")"#));
    let bytes = base64::engine::general_purpose::STANDARD.decode(signature).unwrap();
    let signature = base64::engine::general_purpose::URL_SAFE_NO_PAD.encode(bytes);
    let key = jsonwebtoken::DecodingKey::from_rsa_pem(public).unwrap();

    let verified =
        |message: &[u8]| jsonwebtoken::crypto::verify(&signature, message, &key, jsonwebtoken::Algorithm::RS256);
    assert!(verified(b"message").unwrap());
    assert!(!verified(b"massage").unwrap_or(false));

    for bad in ["", "text", include_str!("../../../client/src/auth/tests/ec.pem")] {
        assert_eq!(engine.error_num(&format!(r#"crypto::rsa_sign(`{bad}`, "message")"#)), 1);
    }
}

/// Spec: CR1
#[test]
fn a_totp_equals_the_hotp_of_its_time_step() {
    let engine = TestEngine::new();
    // With this period, the time since 1970 is a single step.
    engine.assert_true(r#"crypto::totp("key", 1000000000000) == crypto::hotp("key", 0)"#);
    engine.assert_true(r#"crypto::totp("key").len == 6"#);
    assert_eq!(engine.error_num(r#"crypto::totp("key", 0)"#), 10);
}
