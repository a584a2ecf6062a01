//! Names of members with secret values.

use std::sync::LazyLock;

use regex::bytes::Regex;

/// Case does not matter, nor do `-`, `_`, `.` and spaces. In log entries names are paths: one secret segment is enough.
static SECRET_NAME: LazyLock<Regex> = LazyLock::new(|| {
    let words = "password|passwd|passphrase|secret|privatekey|apikey|credentials|(token|jwt)(/|$)\
        |(^|/)[-_. ]*(jwtfiles|authheaders|httpauthoptions|authorization)(/|$)";
    let mut pattern = String::new();
    for character in words.chars() {
        pattern.push(character);
        if character.is_alphabetic() {
            pattern.push_str("[-_. ]*");
        }
    }
    Regex::new(&format!("(?i){pattern}")).expect("the pattern is valid")
});

pub(super) fn is_secret(name: &[u8]) -> bool {
    SECRET_NAME.is_match(name)
}

/// Returns whether a member holds the licence, the emulator's users, or documents from ArangoDB's `_users`.
pub(super) fn holds_credentials(name: &[u8]) -> bool {
    segments(name).any(|segment| matches!(segment, b".license" | b"Users" | b"authData"))
}

/// Returns whether a member of the licence or of a user is secret. Elsewhere, the same name could belong to a database.
pub(super) fn is_credential(name: &[u8]) -> bool {
    segments(name)
        .next_back()
        .is_some_and(|last| matches!(last, b"license" | b"hash" | b"salt"))
}

fn segments(name: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    name.split(|byte| *byte == b'/').filter(|segment| !segment.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: [&str; 16] = [
        "JWT",
        "jwtFiles",
        "authHeaders",
        "httpAuthOptions",
        "Authorization",
        "password",
        "server.jwt-secret-keyfile",
        "jwt_secret",
        "secret",
        "secretAccessKey",
        "secret_access_key",
        "PassPhrase",
        "p-a-s-s-w-d",
        "bearerToken",
        "tls.private-key",
        "/arango/Target/Secrets/one",
    ];

    #[test]
    fn m13_names_that_hold_secrets_are_known_in_all_their_spellings() {
        for name in SECRET {
            assert!(is_secret(name.as_bytes()), "{name}");
            assert!(is_secret(name.to_uppercase().as_bytes()), "{name}");
        }
    }

    #[test]
    fn other_names_are_not_secret() {
        for name in [
            "Version",
            "key",
            "_key",
            "Current",
            "currentTerm",
            "token_bucket",
            "author",
            "jwtish",
            "/arango/Plan/Collections/db/1",
            "UserVersion",
            "ServerStates",
            "clientId",
            "",
        ] {
            assert!(!is_secret(name.as_bytes()), "{name}");
        }
    }
}
