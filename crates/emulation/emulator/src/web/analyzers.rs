//! The analyzers that every server has.

use serde_json::{Value as Json, json};

/// The locales that have a built-in text analyzer.
const TEXT_LOCALES: [&str; 12] = ["de", "en", "es", "fi", "fr", "it", "nl", "no", "pt", "ru", "sv", "zh"];

/// The `result` of `GET /_api/analyzer`.
pub(crate) fn built_in_analyzers() -> Vec<Json> {
    let identity = json!({
        "name": "identity", "type": "identity", "properties": {}, "features": ["frequency", "norm"],
    });
    let mut analyzers = vec![identity];
    analyzers.extend(TEXT_LOCALES.map(text_analyzer));
    analyzers
}

fn text_analyzer(locale: &str) -> Json {
    json!({
        "name": format!("text_{locale}"),
        "type": "text",
        "properties": {
            "locale": locale,
            "case": "lower",
            "stopwords": [],
            "accent": false,
            "stemming": locale != "zh",
        },
        "features": ["frequency", "position", "norm"],
    })
}
