//! Recognizes secrets by their structure, for errors, logs, reports, prompts, the history, snapshots and dumps.

use std::sync::LazyLock;

use regex::{Regex, bytes};

/// Stands for a secret in text. It is a plain word, so that a masked command line is still valid in a shell.
pub const MASK: &str = "SECRET";

/// Case does not matter, nor do `-`, `_`, `.` and spaces. In log entries names are paths: one secret segment is enough.
static SECRET_NAME: LazyLock<bytes::Regex> = LazyLock::new(|| {
    let words = "password|passwd|passphrase|secret|privatekey|apikey|credentials|(token|jwt)(/|$)\
        |(^|/)[-_. ]*(jwtfiles|authheaders|httpauthoptions|authorization)(/|$)";
    let mut pattern = String::new();
    for character in words.chars() {
        pattern.push(character);
        if character.is_alphabetic() {
            pattern.push_str("[-_. ]*");
        }
    }
    bytes::Regex::new(&format!("(?i){pattern}")).expect("the pattern is valid")
});

/// The forms in which text holds a secret. The last group that matches is the secret. A form with the group `name`
/// counts only if that names a secret.
static FORMS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let string = r#"(?:"((?:[^"\\\n]|\\.)+)"|'([^'\n]+)'|`([^`\n]+)`)"#;
    let argument = r"(?:[^,()\n]|\([^()\n]*\))+,\s*";
    // An unquoted value may run to the end of the text, so matching common names such as `key` takes quadratic time.
    let likely_name = r"(?i:(?:passw|passphrase|secret|credentials|(?:private|api).?key)[[:word:].-]*|token|jwt)";
    let forms = [
        // A password in a URL may contain `/` and `@`, but digits and a slash after the colon are a port and a path.
        r#"://([^\s"'`/:@\[]*:(?:[0-9]*[^\s"`0-9/][^\s"`]*|[0-9]+))@"#.to_owned(),
        r#"(?:^|[\s"'`=])([[:word:].-]+:[^\s"'`/:][^\s"'`]*)@[[:word:].-]+:[0-9]"#.to_owned(),
        r"(eyJ[[:word:]-]+\.[[:word:]-]+\.[[:word:]-]+)".to_owned(),
        r"(?i:authorization)[[:^word:]]+(?i:bearer|basic) ([[:word:].+/=-]+)".to_owned(),
        r"(?s)PRIVATE KEY-----(.+?)-----END".to_owned(),
        // `password: "…"`, `let token = "…"` and `["--server.password", "…"]`
        format!(r#"(?<name>[[:word:].-]+)["']?\]? *[:=] *{string}"#),
        format!(r#"(?<name>--[[:word:].-]+)["'], *{string}"#),
        // the second value in the difference that an assertion shows
        format!(r#"(?<name>[[:word:].-]+): (?:"{MASK}"|missing), expected {string}"#),
        // `--server.password=…` and `?access_token=…`
        format!(r#"(?<name>{likely_name})=([^\s"'`&=][^\s"'`&]*)"#),
        // JSON inside a string
        r#"(?<name>[[:word:].-]+)\\": *\\"([^\\\n].*?)\\"[,} ]"#.to_owned(),
        // These functions take a secret by position.
        format!(r"reconnect(?:Retry)?\((?:{argument}){{3}}{string}"),
        format!(r"(?:create_user|users(?:\.|::)(?:save|update|replace|isValid))\({argument}{string}"),
        format!(r"server_token\({string}"),
    ];
    forms
        .iter()
        .map(|form| Regex::new(form).expect("the pattern is valid"))
        .collect()
});

/// Returns whether a member, option, header or variable of this name holds a secret, or says where one is.
pub fn is_secret_name(name: impl AsRef<[u8]>) -> bool {
    SECRET_NAME.is_match(name.as_ref())
}

/// Like [`is_secret_name`], but the name of a file is no secret: a message about that file has to show it.
pub fn has_secret_value(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    is_secret_name(name) && !["file", "files", "folder"].iter().any(|end| lower.ends_with(end))
}

/// Replaces the secrets in any text, such as a message or a line of a script, with [`MASK`].
pub fn mask(text: &str) -> String {
    let mut masked = text.to_owned();
    if !may_hold_secret(text) {
        return masked;
    }

    for form in FORMS.iter() {
        masked = mask_form(form, &masked);
    }
    masked
}

/// A quick test that spares most runs the compilation of [`FORMS`].
fn may_hold_secret(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    let signs = "@ eyj pass secret token jwt auth private apikey api_key api-key credentials reconnect user";
    signs.split(' ').any(|sign| lower.contains(sign))
}

fn mask_form(form: &Regex, text: &str) -> String {
    let mut masked = String::new();
    let (mut copied, mut position) = (0, 0);
    while let Some(found) = form.captures_at(text, position) {
        let Some(secret) = found.iter().flatten().last() else {
            break;
        };

        // The value of another name may still contain a secret, as a JSON text does.
        if found.name("name").is_some_and(|name| !has_secret_value(name.as_str())) {
            position = secret.start();
            continue;
        }
        masked.extend([&text[copied..secret.start()], MASK]);
        (copied, position) = (secret.end(), secret.end());
    }
    masked + &text[copied..]
}

/// Replaces user and password in a text that is known to be an endpoint, such as `http://root:pw@localhost:8529`.
pub fn mask_endpoint(text: &str) -> String {
    // A password may contain `/` and `@` without escapes, so it ends only at the last `@`.
    let Some((before, host)) = text.rsplit_once('@') else {
        return text.to_owned();
    };
    match before.split_once("://") {
        Some((scheme, _)) if scheme.ends_with("file") || scheme.ends_with("unix") => text.to_owned(),
        Some((scheme, _)) => format!("{scheme}://{MASK}@{host}"),
        None => format!("{MASK}@{host}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_found_by_their_structure() {
        for (text, expected) in [
            ("no 'http://u:a/b@c@h:1/x' here", "no 'http://SECRET@h:1/x' here"),
            (r#"m["password"] = "x""#, r#"m["password"] = "SECRET""#),
            (
                r#""{\"a\":\"b\",\"passwd\":\"x\"}""#,
                r#""{\"a\":\"b\",\"passwd\":\"SECRET\"}""#,
            ),
            ("tcp://u:1234@h", "tcp://SECRET@h"),
            (":target u:x@h:1", ":target SECRET@h:1"),
            ("got eyJa.b-c.d_e.", "got SECRET."),
            ("Authorization: Basic dTp4", "Authorization: Basic SECRET"),
            (r#"#{ a: "b", password: "x\"y" }"#, r#"#{ a: "b", password: "SECRET" }"#),
            (r#"{"jwtSecret" : "é"}"#, r#"{"jwtSecret" : "SECRET"}"#),
            (
                r#"["--a", "--server.password", "x"]"#,
                r#"["--a", "--server.password", "SECRET"]"#,
            ),
            (
                "--server-option=server.jwt-secret=x y",
                "--server-option=server.jwt-secret=SECRET y",
            ),
            ("/a?b=1&access_token=x&c=2", "/a?b=1&access_token=SECRET&c=2"),
            (
                "reconnect(url(), 'd', 'u', 'x')",
                "reconnect(url(), 'd', 'u', 'SECRET')",
            ),
        ] {
            assert_eq!(mask(text), expected);
            assert_eq!(mask(expected), expected);
        }
    }

    #[test]
    fn other_text_stays() {
        for text in [
            "http://h:8529/_api/user/ada@example.com",
            "require('@arangodb/users')",
            r#"jwt_secret_file: "/keys/jwt", password == "", token: name"#,
            "--jwt-token and --username exclude each other",
        ] {
            assert_eq!(mask(text), text);
        }
    }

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
            assert!(is_secret_name(name), "{name}");
            assert!(is_secret_name(name.to_uppercase()), "{name}");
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
            assert!(!is_secret_name(name), "{name}");
        }
    }
}
