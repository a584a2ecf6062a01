//! Decides what a secret is, for errors, logs, reports, prompts, the history, snapshots and dumps.
//!
//! A secret is a value, never a word. It is one of these:
//!
//! 1. a value that was given as a credential, see [`register`];
//! 2. a value with the form of a JWT, of a private key, or of the credentials in a URL;
//! 3. the value of a member, header or option for which [`is_secret_name`] is true.
//!
//! The third kind is masked during formatting, because only then is the name known. A string that a script has read
//! under such a name is [remembered](remember), and is masked without it, too. Finished text is searched for the first
//! two kinds alone, by [`mask`].

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::credentials::Credentials;

/// Replaces a secret in text. It is a plain word, so that a masked command line is still valid in a shell.
pub const MASK: &str = "SECRET";

/// Replaces a secret in data that programs read again, which are dumps and snapshots.
pub const DATA_MASK: &str = "***";

/// The names under which a value is a secret, in lower case and without separators.
pub const SECRET_NAMES: [&str; 16] = [
    "accesstoken",
    "apikey",
    "authorization",
    "cookie",
    "jwt",
    "jwtsecret",
    "jwttoken",
    "passphrase",
    "passwd",
    "password",
    "privatekey",
    "proxyauthorization",
    "secret",
    "secretaccesskey",
    "token",
    "xapikey",
];

/// A name that ends with one of these is a secret's, too, as `rootPassword` is.
const SECRET_SUFFIXES: [&str; 3] = ["passphrase", "password", "secret"];

/// Shorter credentials are not searched for, because that would damage ordinary words and so give them away.
pub const MIN_CREDENTIAL_CHARACTERS: usize = 8;

/// The beginning of every JWT, which is `{"` in Base64.
const JWT_START: &str = "eyJ";

/// A string literal of Rhai or JavaScript, with one group for the contents of each kind of quotes. A line may show only
/// the beginning of one in backticks.
const LITERAL: &str =
    r##"(?:#+"(.+)"#|"((?:[^"\\\n]|\\.|"")+)(?:"|\\$)|'((?:[^'\\\n]|\\.)+)'|`((?:[^`\\]|\\.|``)+)(?:`|$))"##;

/// An argument of a call, with the comma that follows it.
const ARGUMENT: &str = r#"(?:"[^"\n]*"|'[^'\n]*'|[^,()\[\n]|\([^()\n]*\)|\[[^\]\n]*\])+,\s*"#;

/// The functions of Rhai and of arangosh whose first argument is a key.
const KEYED_FUNCTIONS: &str = "server_token|jwt(?:::)?(?i:encode|decode)|hmac|[ht]otp(?:Generate)?";

/// The start of a call that may convert a literal, such as `crypto::hex_decode(`.
const CONVERSION: &str = r"\(*(?:[[:word:]:.]*(?:_decode|Decode|Buffer|Buffer\.from)\()?";

/// The forms of secrets in any text. In each pattern, the last group that matches is the secret. A pattern with the
/// group `name` counts only for a secret name.
static VALUE_FORMS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    compile(&[
        // A password in a URL may contain `/` and `@`, but digits and a slash after the colon are a port and a path.
        r#"://([^\s"'`/:@\[]*:(?:[0-9]*[^\s"`0-9/][^\s"`]*|[0-9]+))@"#,
        // The same without a scheme: `root:pw@host:8529`.
        r#"(?:^|[\s"'`=])([[:word:].-]+:[^\s"'`/:][^\s"'`]*)@[[:word:].-]+:[0-9]{1,5}(?-u:\b)"#,
        // A query parameter: `?token=…`.
        r#"[?&](?<name>[[:word:].-]+)=([^\s"'`&=?]+)"#,
        // The three parts of a JWT.
        r"(eyJ[[:word:]-]+\.[[:word:]-]+\.[[:word:]-]+)",
        // A private key in PEM format, which may be cut off.
        r"(?s)BEGIN [A-Z ]*PRIVATE KEY-----(.+?)(?:-----END|$)",
    ])
});

/// The places in source code where a literal is given to a secret name, or to a parameter for credentials.
static SOURCE_FORMS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    compile(&[
        // A key, an assignment or a comparison: `password: "…"`, `token == "…"`.
        &format!(r#"(?<name>[[:word:]-]+)["'`]?[\])]? *(?::|!?=+) *{LITERAL}"#),
        // An option and its value as two elements of an array.
        &format!(r#"(?<name>--[[:word:].-]+)["'], *{LITERAL}"#),
        // A member or a path is followed by its value, as in `equal(user.password, …)` and `set("App/token", …)`.
        &format!(r#"(?:[./]|[sg]et\(["']|\w\[["'])(?<name>[[:word:]-]+)["'`]?[\])]?, *{LITERAL}"#),
        // `--name=value` in double quotes, in single quotes, and inside a longer command line.
        r#""(?<name>--[[:word:].-]+)=((?:[^"\\\n]|\\.)+)""#,
        r"'(?<name>--[[:word:].-]+)=((?:[^'\\\n]|\\.)+)'",
        r#"(?<name>--[[:word:].-]+)=([^\s"'`]+)"#,
        // `--section.name value` inside a command line.
        r#"(?<name>--[[:word:]]+\.[[:word:]-]+) ([[:word:]][^\s"'`]*)(?:["'`]| -)"#,
        // Credentials that are passed by position, such as the fourth and sixth argument of `reconnect`.
        &format!(r"reconnect(?:Retry)?\((?:{ARGUMENT}){{3}}{LITERAL}"),
        &format!(r"reconnect(?:Retry)?\((?:{ARGUMENT}){{5}}{LITERAL}"),
        &format!(r"(?:create_user|isValid|users\W{{1,3}}(?:save|update|replace))\({ARGUMENT}{LITERAL}"),
        // The module of users may have any name. A collection gets an object here, or the ids of two vertices.
        &format!(
            r#"\.(?:save|update)\((?:"[^"/\n]*"|'[^'/\n]*'|[^,()\["'\n]|\([^()\n]*\)|\[[^\]\n]*\])+,\s*{LITERAL}"#
        ),
        // A key is the first argument of what signs or verifies, and the password the second one of `pbkdf2`.
        &format!(r"(?:{KEYED_FUNCTIONS})\(\s*{CONVERSION}{LITERAL}"),
        &format!(r"pbkdf2(?:hs1)?\(\s*{ARGUMENT}{CONVERSION}{LITERAL}"),
    ])
});

/// Each secret that [`SOURCE_FORMS`] finds follows one of these or of the [`SECRET_NAMES`], which are written alike.
const CALL_SIGNS: [&str; 8] = [
    "hmac",
    "isvalid",
    "otp",
    "pbkdf2",
    "reconnect",
    "save",
    "update",
    "user",
];

fn compile(patterns: &[&str]) -> Vec<Regex> {
    let compiled = patterns.iter().map(|pattern| Regex::new(pattern));
    compiled.collect::<Result<_, _>>().expect("the patterns are valid")
}

/// Records a value that was given as a credential. It is masked in all later messages and dumps of the current host.
pub fn register(credential: &str) {
    // A JWT is recognized by its form, and a long run signs many of them.
    if credential.chars().count() >= MIN_CREDENTIAL_CHARACTERS && !credential.starts_with(JWT_START) {
        Credentials::current().insert(credential);
    }
}

/// Records a string that has been read under a secret's name. The current host masks each value that equals it.
pub fn remember(secret: &str) {
    if !secret.is_empty() && secret != DATA_MASK {
        Credentials::current().remember(secret);
    }
}

/// Returns whether a member, header or option has one of the [`SECRET_NAMES`], or ends with `password` or the like.
///
/// Case, `-` and `_` do not matter, and neither does the section of an option such as `server.jwt-secret`. The key
/// of a transaction, such as `/app/password`, has the name of its last segment.
#[inline]
pub fn is_secret_name(name: &str) -> bool {
    may_end_like_secret_name(name) && matches_secret_name(name)
}

fn matches_secret_name(name: &str) -> bool {
    let letters = unqualified_name(name).bytes().filter(|byte| !b"-_".contains(byte));
    let letters = letters.map(|byte| byte.to_ascii_lowercase());
    let ends_with = |suffix: &&str| letters.clone().rev().take(suffix.len()).eq(suffix.bytes().rev());
    SECRET_SUFFIXES.iter().any(ends_with) || SECRET_NAMES.iter().any(|secret| letters.clone().eq(secret.bytes()))
}

/// A quick test, since each key of a large value is checked when it is read.
#[inline]
fn may_end_like_secret_name(name: &str) -> bool {
    const LOWER_CASE: u8 = 0x20;
    let is_separator = |byte: &u8| matches!(byte, b'-' | b'_' | b'/');

    let [.., before, last] = *name.as_bytes() else {
        return false;
    };
    let endings: &[&str] = match &[before | LOWER_CASE, last | LOWER_CASE] {
        b"en" => &["token"],
        b"et" => &["secret"],
        b"ey" => &["accesskey", "apikey", "privatekey"],
        b"ie" => &["cookie"],
        b"on" => &["authorization"],
        b"rd" => &["password"],
        b"se" => &["passphrase"],
        b"wd" => &["passwd"],
        b"wt" => &["jwt"],
        _ => return is_separator(&before) || is_separator(&last),
    };
    endings.iter().any(|ending| {
        let mut letters = name.bytes().rev().filter(|byte| !is_separator(byte));
        let mut wanted = ending.bytes().rev();
        wanted.all(|wanted| letters.next().is_some_and(|letter| letter | LOWER_CASE == wanted))
    })
}

/// Returns whether a path leads to a secret, or to a part of one.
pub fn has_secret_name(path: &str) -> bool {
    path.split('/').any(is_secret_name)
}

/// Strips the section from the name of an option, and the parents from a path.
fn unqualified_name(name: &str) -> &str {
    if let Some((section, option)) = name.split_once('.')
        && (section.starts_with("--") || ["database", "server"].contains(&section))
    {
        return option;
    }
    if name.starts_with('-') {
        return name;
    }
    name.trim_end_matches('/').rsplit('/').next().unwrap_or(name)
}

/// Replaces the credentials of the current host, and values with the form of a secret, with [`MASK`].
pub fn mask(text: &str) -> String {
    mask_with(text, MASK)
}

/// Like [`mask`], with another replacement.
pub fn mask_with(text: &str, replacement: &str) -> String {
    let credentials = Credentials::current();
    // In data that is read again, the name of a database stays even if it equals a password.
    if replacement != DATA_MASK && credentials.remembers(text) {
        return replacement.to_owned();
    }

    let masked = replace_forms(text, &|_secret| replacement.to_owned());
    credentials.replace_in(masked, replacement)
}

/// Replaces only the values with the form of a secret, each with the result of `replace` for it.
pub fn replace_forms(text: &str, replace: &dyn Fn(&str) -> String) -> String {
    // This quick test spares most runs the compilation of the patterns.
    let signs = ["@", "?", "&", JWT_START, "PRIVATE KEY"];
    if !signs.iter().any(|sign| text.contains(sign)) {
        return text.to_owned();
    }
    mask_forms(&VALUE_FORMS, text, replace)
}

/// Returns whether a byte occurs in the form of a secret. Text without such a byte has nothing for [`replace_forms`].
pub const fn is_sign_of_form(byte: u8) -> bool {
    matches!(byte, b'@' | b'?' | b'&' | b'J' | b'K')
}

/// Like [`mask`] for source code, in which a literal is also a secret if it is given to a secret name.
pub fn mask_source(code: &str) -> String {
    // Every error shows source code, and this quick test spares most of them the compilation of the patterns.
    let letters = code.replace(['-', '_'], "").to_ascii_lowercase();
    let mut signs = SECRET_NAMES.iter().chain(&CALL_SIGNS);
    if !signs.any(|sign| letters.contains(sign)) {
        return mask(code);
    }
    mask(&mask_forms(&SOURCE_FORMS, code, &|_secret| MASK.to_owned()))
}

/// The member in which a *row*, such as `{"path": "app/password", "value": "…"}`, has the value that it names.
pub const ROW_VALUE: &str = "value";

/// Returns whether a member, with its text if it is a string, makes the [`ROW_VALUE`] of its map a secret.
pub fn names_secret_row(key: &str, text: Option<&str>) -> bool {
    ["name", "path"].contains(&key) && text.is_some_and(has_secret_name)
}

/// Replaces the secrets in a value that has this name. An array may be a command line.
pub fn mask_json(name: &str, value: &mut Value, replacement: &str) {
    match value {
        Value::Null => {}
        _ if is_secret_name(name) => *value = replacement.into(),
        Value::String(text) => *text = mask_argument(text, replacement),
        Value::Object(members) => {
            let is_secret_row = members.iter().any(|(key, text)| names_secret_row(key, text.as_str()));
            for (name, member) in members {
                let is_secret = is_secret_row && name == ROW_VALUE;
                mask_json(if is_secret { "secret" } else { name }, member, replacement);
            }
        }
        Value::Array(elements) => {
            let mut follows_secret_option = false;
            for element in elements {
                // An element has no name, so the value of a secret option borrows one from `SECRET_NAMES`.
                let name = if follows_secret_option { "secret" } else { "" };
                follows_secret_option = element.as_str().is_some_and(is_secret_option);
                mask_json(name, element, replacement);
            }
        }
        Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Returns whether a word of a command line is an option, such as `--server.password`, whose next word is a secret.
pub fn is_secret_option(word: &str) -> bool {
    word.starts_with("--") && is_secret_name(word)
}

/// Like [`mask_with`] for a word of a command line, which may have the form `--server.password=VALUE`.
pub fn mask_argument(word: &str, replacement: &str) -> String {
    match word.split_once('=') {
        Some((name, _)) if is_secret_name(name) => format!("{name}={replacement}"),
        _ => mask_with(word, replacement),
    }
}

/// Replaces user and password in a text that is known to be an endpoint, such as `http://root:pw@localhost:8529`.
pub fn mask_endpoint(text: &str) -> String {
    // A password may contain `/` and `@` without escapes, so it ends only at the last `@`.
    let Some((before, host)) = text.rsplit_once('@') else {
        return text.to_owned();
    };
    // This is the placeholder `@NAME@` of a variable that is not set.
    let is_name = |name: &str| {
        name.bytes()
            .all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_')
    };
    if host.is_empty() && before.strip_prefix('@').is_some_and(is_name) {
        return text.to_owned();
    }
    match before.split_once("://") {
        Some((scheme, _)) if scheme.ends_with("file") || scheme.ends_with("unix") => text.to_owned(),
        Some((scheme, _)) => format!("{scheme}://{MASK}@{host}"),
        None => format!("{MASK}@{host}"),
    }
}

fn mask_forms(forms: &[Regex], text: &str, replace: &dyn Fn(&str) -> String) -> String {
    forms
        .iter()
        .fold(text.to_owned(), |text, form| mask_form(form, &text, replace))
}

/// Replaces the secret in each match of one pattern, and keeps the rest of the match.
fn mask_form(form: &Regex, text: &str, replace: &dyn Fn(&str) -> String) -> String {
    let mut masked = String::new();
    // The text before `copied` has been written to `masked`. The search resumes at `position`, which may be further on.
    let mut copied = 0;
    let mut position = 0;
    while let Some(found) = form.captures_at(text, position) {
        let Some(secret) = found.iter().flatten().last() else {
            break;
        };

        // The literal of another name may still contain a secret, as a JSON text does.
        if found.name("name").is_some_and(|name| !is_secret_name(name.as_str())) {
            position = secret.start();
            continue;
        }
        masked.extend([&text[copied..secret.start()], &replace(secret.as_str())]);
        copied = secret.end();
        position = secret.end();
    }
    masked + &text[copied..]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Checks that `masker` replaces exactly the word `HIDE`, and that it leaves its own result alone.
    fn assert_hides(masker: fn(&str) -> String, texts: &[&str]) {
        for text in texts {
            let expected = text.replace("HIDE", MASK);
            assert_eq!(masker(text), expected);
            assert_eq!(masker(&expected), expected);
        }
    }

    #[test]
    fn text_is_searched_for_forms_and_not_for_names() {
        assert_eq!(mask("no 'http://u:a/b@c@h:1/x' here"), "no 'http://SECRET@h:1/x' here");
        assert_eq!(mask(":target u:x@h:1"), ":target SECRET@h:1");
        assert_eq!(mask("got eyJa.b-c.d_e."), "got SECRET.");

        let texts = [
            "/a?b=1&access_token=HIDE&fencing_token=2",
            "-----BEGIN PRIVATE KEY-----HIDE-----END PRIVATE KEY-----",
            "http://h:8529/_api/user/ada@example.com",
            r#"password: "not checked", token=7"#,
        ];
        assert_hides(mask, &texts);
    }

    #[test]
    fn a_credential_is_masked_unless_it_is_short() {
        let _secrets = Credentials::default().enter();
        ["abc", "plum", "long-credential", "long-credential-2"]
            .into_iter()
            .for_each(register);
        assert_eq!(
            mask("abc plum plumber xlong-credential long-credential-2"),
            "abc plum plumber xSECRET SECRET"
        );
    }

    #[test]
    fn a_remembered_string_is_masked_only_as_a_whole_value() {
        let _secrets = Credentials::default().enter();
        ["test", ""].into_iter().for_each(remember);
        assert_eq!(["test", "the test", ""].map(mask), [MASK, "the test", ""]);
        assert_eq!(mask_with("test", DATA_MASK), "test");
    }

    #[test]
    fn source_code_hides_the_literals_of_credentials() {
        let lines = [
            r#"m["password"] = "HIDE"; let secretary = "Ada"; password == """#,
            r#"#{ a: "b", jwt_secret: "HIDE", jwt_secret_file: "/keys/jwt" }"#,
            r#"["--a", "--server.password", "HIDE", "--server.jwt-secret=HIDE"]"#,
            "run('arangosh --server.password HIDE --server.username ada')",
            "reconnect(url(), 'd', 'u', 'HIDE')",
            "reconnect(url, 'd', 'u', 'HIDE', true, 'HIDE')",
            "require('@arangodb/users').replace('u', 'HIDE'); text.replace('a', 'b')",
            "accounts.save('u', 'HIDE'); edges.save('v/1', 'v/2', {})",
            "accounts.update('u', 'HIDE')",
            "accounts.isValid('u', 'HIDE')",
            r#"jwt::encode("HIDE", #{ a: "b" }, "HS256"); jwt::decode(`HIDE`, text); jwt::decode_unverified("a")"#,
            "crypto::hmac(\n    \"HIDE\",\n    \"message\",\n)",
            r#"crypto::hmac(crypto::hex_decode("HIDE"), "a"); crypto::hmac(fs::read_text("key"), "a")"#,
            "jwt::encode((`HIDE`), claims); let image = `arangodb:3.12@sha256:4f2a`",
            "crypto.jwtEncode('HIDE', {}); crypto.jwtDecode('HIDE', text)",
            "crypto.totpGenerate('HIDE'); internal.pbkdf2('salt', 'HIDE', 1, 8)",
            r#"["password", "user"]; token = "HIDE\"#,
            r#"assert(m.password != "HIDE"); agency.set("App/token", "HIDE"); equal(m["jwt"], "HIDE")"#,
        ];
        assert_hides(mask_source, &lines);
    }

    #[test]
    fn a_literal_is_masked_whatever_characters_it_has() {
        let places = [
            "accounts.save('a, (b', $)",
            "reconnect(u, 'd,e', 'u', $)",
            "#{ password: $ }",
        ];
        let literals = [
            ("\"", r#"a/b 'c', \"d) = e"#, "\""),
            ("'", r#"a/b "c" \' d"#, "'"),
            ("`", "a/b \"c\" '", "`"),
            ("##\"", r##"a"#b\"##, "\"##"),
        ];
        for place in places {
            for (open, contents, close) in literals {
                let line = |contents| place.replace('$', &format!("{open}{contents}{close}"));
                assert_eq!(mask_source(&line(contents)), line(MASK));
            }
        }
        assert_eq!(
            mask_source("['--server.password=a=b c']"),
            "['--server.password=SECRET']"
        );
    }

    /// Spec: M13
    #[test]
    fn whole_names_and_some_endings_are_secret() {
        assert!(SECRET_NAMES.into_iter().all(is_secret_name));
        for name in [
            "rootPassword",
            "client_secret",
            "SSH_KEY_PASSPHRASE",
            "JWT",
            "Authorization",
            "--server.jwt-secret",
            "secret_access_key",
            "app/token",
        ] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in [
            "secretary",
            "fencing_token",
            "server.jwt-secret-keyfile",
            "app.token",
            "",
        ] {
            assert!(!is_secret_name(name), "{name}");
        }
    }

    /// Spec: M13
    #[test]
    fn members_and_options_are_masked_by_their_names() {
        let text = r#"{"a": ["--server.password", "HIDE", "--b", "c", "--server.jwt-secret=HIDE"], "token": "HIDE"}"#;
        let mut value = json!([serde_json::from_str::<Value>(text).unwrap(), {"jwt": [1], "secret": null}]);
        mask_json("", &mut value, DATA_MASK);

        let expected: Value = serde_json::from_str(&text.replace("HIDE", DATA_MASK)).unwrap();
        assert_eq!(value, json!([expected, {"jwt": "***", "secret": null}]));
    }
}
