//! Maps arangosh's functions and globals to the built-in functions that replace them, or to the reason why none does.
//!
//! There is no table of replacements. They are read from a line in each function's documentation:
//!
//! ```text
//! arangosh equivalent: `waitFor` loops with `sleep`.
//! ```
//!
//! The names are in backticks. Words that directly follow a name, here "loops with", are a *restriction*: the function
//! replaces only that use of the name.

use UnmappedName::{Alternative, NotProvided};
use agencysh_runtime::reference::NativeDoc;

/// The reason why no built-in function replaces a name of arangosh.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnmappedName {
    /// Something else replaces it.
    Alternative(&'static str),
    /// It is not provided for this reason.
    NotProvided(&'static str),
}

/// The preferred replacement for each name that has several.
const MAIN_REPLACEMENTS: &[(&str, &str)] = &[
    ("SYS_DOWNLOAD", "http::request"),
    ("internal.download", "http::request"),
    ("SYS_LOG", "log::at"),
    ("ArangoError", "errors::make"),
    ("JS_ArangoError", "errors::make"),
];

const CONNECTION: &str = "the functions of `arango`, which send requests to the current server";
const MODULE_LOADER: &str = "it loads JavaScript modules; `import` finds Rhai modules";
const UNIT_TESTS: &str = "it belongs to the test runner for JavaScript";
const TEXT_RULES: &str = "it sorts and splits words for AQL, which agency scripts do not need";
const APP_STORE: &str = "it is the cache of the Foxx app store";
const BUFFERS: &str = "it belongs to JavaScript's buffers; blobs take their place";
const IMPORTS: &str = "arangoimport imports data";
const PAGER: &str = "`:page` in the REPL shows a value page by page";
const TELEMETRY: &str = "telemetry is never sent";
const MAINTAINERS: &str = "it exists only in builds for ArangoDB's maintainers";
const LOG_PARTS: &str = "`logs::create(config, options)` builds these parts itself";
const SERVER_STATES: &str = "the `state()` of each of `cluster::servers()`";
const MARKS: &str = "`agencysh test --marks`";
const SERVER_ONLY: &str = "it exists only in the server; in arangosh it was undefined";

/// Facts from ArangoDB: the arangosh names that have no built-in function, sorted.
pub const UNMAPPED_NAMES: &[(&str, UnmappedName)] = &[
    ("ARANGOSH_PATH", Alternative("the directory of `env::program()`")),
    ("ARANGO_QUIET", NotProvided("there is no start-up message")),
    ("ArangoConnection", Alternative(CONNECTION)),
    ("BYTELENGTH", NotProvided(BUFFERS)),
    ("COMPARE_STRING", NotProvided(TEXT_RULES)),
    ("EXPORTS_SLOW_BUFFER", NotProvided(BUFFERS)),
    ("FISHBOWL_GET", NotProvided(APP_STORE)),
    ("FISHBOWL_SET", NotProvided(APP_STORE)),
    (
        "IS_ALLOWED_DATABASE_NAME",
        NotProvided("the server decides about names of databases"),
    ),
    ("IS_CHECK_SCRIPT", NotProvided(MODULE_LOADER)),
    ("IS_EXECUTE_SCRIPT", NotProvided(MODULE_LOADER)),
    ("IS_EXECUTE_STRING", NotProvided(MODULE_LOADER)),
    ("IS_UNIT_TESTS", NotProvided(MODULE_LOADER)),
    ("MODULES_PATH", NotProvided(MODULE_LOADER)),
    ("NORMALIZE_STRING", Alternative("the module `arangosh/globals`")),
    ("PATH_SEPARATOR", Alternative("the constant `fs::SEPARATOR`")),
    ("STARTUP_PATH", NotProvided(MODULE_LOADER)),
    ("SYS_ARANGO", Alternative(CONNECTION)),
    (
        "SYS_DEBUG_CAN_USE_FAILAT",
        NotProvided("it reported on the shell, not on a server"),
    ),
    (
        "SYS_ERROR_NUMBER_TO_HTTP_CODE",
        NotProvided("errors have the HTTP status as `code`"),
    ),
    (
        "SYS_EXECUTE",
        Alternative("`js::execute_script(text)`; `eval` runs Rhai"),
    ),
    ("SYS_EXIT_REPL", Alternative("`exit` in the REPL; in code `exit(code)`")),
    ("SYS_IS_ENTERPRISE", Alternative("the `license` in `/_api/version`")),
    (
        "SYS_IS_STOPPING",
        NotProvided("runs are terminated directly, also inside `try`"),
    ),
    (
        "SYS_IS_V8_BUILD",
        Alternative("`v8-version` in the details of `/_api/version`"),
    ),
    (
        "SYS_LOAD",
        Alternative("`import \"file\" as name;` or `js::load(file)`; in the REPL `:load FILE`"),
    ),
    ("SYS_PARSE", Alternative("`agencysh check FILE`")),
    ("SYS_PARSE_FILE", Alternative("`agencysh check FILE`")),
    (
        "SYS_READ64",
        Alternative("`crypto::base64_encode(fs::read_blob(path))`"),
    ),
    (
        "SYS_READ_DECRYPT",
        NotProvided("only the Enterprise Edition has its key format"),
    ),
    ("SYS_SPLIT_WORDS_ICU", NotProvided(TEXT_RULES)),
    (
        "SYS_SPRINTF",
        Alternative("strings in backticks: `\u{60}${a} of ${b}\u{60}`"),
    ),
    ("SYS_START_PAGER", NotProvided(PAGER)),
    ("SYS_STOP_PAGER", NotProvided(PAGER)),
    ("SYS_UNIT_FILTER_TEST", NotProvided(UNIT_TESTS)),
    ("SYS_UNIT_TESTS", NotProvided(UNIT_TESTS)),
    ("SYS_UNIT_TESTS_RESULT", NotProvided(UNIT_TESTS)),
    ("agencyMgr.createParticipantsConfig", Alternative(LOG_PARTS)),
    ("agencyMgr.createTermSpecification", Alternative(LOG_PARTS)),
    ("agencyMgr.getParticipantsObjectForServers", Alternative(LOG_PARTS)),
    (
        "agencyMgr.isDBServerInCurrent",
        Alternative("`agency::exists(\"Current/DBServers/\" + server.id)`"),
    ),
    ("agencyMgr.moreIsAlreadyRunning", Alternative(SERVER_STATES)),
    ("agencyMgr.registerAgencyTestBegin", Alternative(MARKS)),
    ("agencyMgr.registerAgencyTestEnd", Alternative(MARKS)),
    ("agencyMgr.shouldBeCompleted", Alternative(SERVER_STATES)),
    ("arango.fuzzRequests", NotProvided(MAINTAINERS)),
    ("arango.getTelemetricsInfo", NotProvided(TELEMETRY)),
    ("arango.importCsv", NotProvided(IMPORTS)),
    ("arango.importJson", NotProvided(IMPORTS)),
    ("arango.reconnectWithNewPassword", NotProvided(MAINTAINERS)),
    ("internal.appPath", NotProvided(SERVER_ONLY)),
    ("internal.authenticationEnabled", NotProvided(SERVER_ONLY)),
    ("internal.configureEndpoint", NotProvided(SERVER_ONLY)),
    ("internal.endpoints", NotProvided(SERVER_ONLY)),
    ("internal.importCsvFile", NotProvided(SERVER_ONLY)),
    ("internal.importJsonFile", NotProvided(SERVER_ONLY)),
    ("internal.removeEndpoint", NotProvided(SERVER_ONLY)),
    ("internal.threadNumber", NotProvided(SERVER_ONLY)),
    ("internal.trustedProxies", NotProvided(SERVER_ONLY)),
];

/// Finds functions by name. Falls back to the replacements of an arangosh name, then to any that mention the text.
pub fn find<'a>(docs: &'a [NativeDoc], text: &str) -> Vec<&'a NativeDoc> {
    let text = text.trim().trim_end_matches("()");
    let query = text.to_lowercase();
    // A function of arangosh's modules has an arangosh name, for which the replacement is the better answer.
    let is_own = |doc: &&NativeDoc| !doc.namespace.starts_with("arangosh/");
    let named: Vec<&NativeDoc> = docs
        .iter()
        .filter(|doc| doc.full_name() == query || (doc.name == text && is_own(doc)))
        .collect();
    if !named.is_empty() {
        return named;
    }

    // Look for the name in a signature, such as `log.term` or `logs::create`.
    if let Some(doc) = docs.iter().filter(is_own).find(|doc| doc.signature.callee == query) {
        return vec![doc];
    }

    let replacements = replacements(docs, text);
    if !replacements.is_empty() || find_unmapped_name(text).is_some() {
        return replacements;
    }

    docs.iter()
        .filter(|doc| {
            doc.signature.callee.eq_ignore_ascii_case(&query)
                || doc.full_name().contains(&query)
                || doc.arangosh_equivalent.to_lowercase().contains(&query)
                || (is_own(doc) && has_word(&doc.summary, &query))
        })
        .collect()
}

fn has_word(sentence: &str, word: &str) -> bool {
    sentence.split([' ', ',', '.', ';', ':']).any(|own| own == word)
}

/// Returns why no built-in function replaces a name.
pub fn find_unmapped_name(name: &str) -> Option<UnmappedName> {
    let entry = UNMAPPED_NAMES.iter().find(|(known, _)| is_name(known, name.trim()));
    entry.map(|(_, reason)| *reason)
}

/// Returns whether `typed` is the arangosh name `known`. A method of the agency manager may lack its object.
fn is_name(known: &str, typed: &str) -> bool {
    let method = known.strip_prefix("agencyMgr.");
    known.eq_ignore_ascii_case(typed) || method == Some(typed)
}

/// Returns the functions that replace an arangosh name. The preferred replacement wins, then the functions that replace
/// it without restriction, then those that mention it.
pub fn replacements<'a>(docs: &'a [NativeDoc], name: &str) -> Vec<&'a NativeDoc> {
    let name = name.trim();
    let mentions = docs.iter().filter(|doc| is_mentioned(&doc.arangosh_equivalent, name));

    let main = MAIN_REPLACEMENTS.iter().find(|(legacy, _)| is_name(legacy, name));
    if let Some((_, main)) = main
        && let Some(doc) = mentions.clone().find(|doc| doc.full_name() == *main)
    {
        return vec![doc];
    }

    let unrestricted: Vec<&NativeDoc> = mentions
        .clone()
        .filter(|doc| is_fully_replaced(&doc.arangosh_equivalent, name))
        .collect();
    if unrestricted.is_empty() {
        mentions.collect()
    } else {
        unrestricted
    }
}

/// Returns the arangosh names that a function replaces.
pub fn replaced_names(doc: &NativeDoc) -> Vec<&str> {
    // Text and code alternate between the backticks, starting with text.
    let quoted = doc.arangosh_equivalent.split('`').skip(1).step_by(2);
    quoted.map(|code| code.split('(').next().unwrap_or(code)).collect()
}

/// Returns whether the text after `arangosh equivalent:` contains `name` as a word, inside or outside backticks.
fn is_mentioned(equivalent: &str, name: &str) -> bool {
    let words = equivalent.split(|c: char| !(c.is_alphanumeric() || "_.".contains(c)));
    words
        .map(|word| word.trim_end_matches('.'))
        .any(|word| is_name(word, name))
}

/// Returns whether a function replaces `name` fully. A restriction would appear as plain text after the name.
fn is_fully_replaced(equivalent: &str, name: &str) -> bool {
    let parts: Vec<&str> = equivalent.split('`').collect();
    // Each pair is a piece of code and the text after it.
    parts.windows(2).skip(1).step_by(2).any(|pair| {
        let code = pair[0];
        let text_after = pair[1];
        let without_arguments = code.split('(').next().unwrap_or(code);
        let has_restriction = text_after.starts_with(' ');
        is_name(without_arguments, name) && !has_restriction
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn native(name: &str, legacy: &str) -> NativeDoc {
        NativeDoc {
            namespace: "x".into(),
            name: name.into(),
            arangosh_equivalent: legacy.into(),
            ..NativeDoc::default()
        }
    }

    fn found(docs: &[NativeDoc], name: &str) -> Vec<String> {
        replacements(docs, name)
            .into_iter()
            .map(|doc| doc.name.clone())
            .collect()
    }

    #[test]
    fn an_arangosh_name_has_one_direct_replacement() {
        let docs = [
            native("a", "`SYS_X` with a file."),
            native("b", "`SYS_X`, `fs.x(path)`."),
            native("c", "none; scripts used `fs.x` in a loop."),
            native("d", "a loop around SYS_Y."),
        ];
        assert_eq!(found(&docs, "SYS_X"), ["b"]);
        assert_eq!(found(&docs, "sys_x"), ["b"]);
        assert_eq!(found(&docs, "fs.x"), ["b"]);
        assert_eq!(found(&docs, "SYS_Y"), ["d"]);
        assert!(found(&docs, "SYS").is_empty());
        assert_eq!(replaced_names(&docs[1]), ["SYS_X", "fs.x"]);
    }

    #[test]
    fn the_table_is_sorted_without_duplicates() {
        let names: Vec<&str> = UNMAPPED_NAMES.iter().map(|(name, _)| *name).collect();
        let mut sorted = names.clone();
        sorted.sort_unstable();
        sorted.dedup();
        assert_eq!(names, sorted);
        assert!(matches!(
            find_unmapped_name("arango_quiet"),
            Some(UnmappedName::NotProvided(_))
        ));
    }
}
