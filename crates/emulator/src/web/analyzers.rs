//! The analyzers that every server has.

use serde_json::{Value as Json, json};

/// The `result` of `GET /_api/analyzer`.
pub(crate) fn built_in_analyzers() -> Vec<Json> {
    let identity = json!({
        "name": "identity", "type": "identity", "properties": {}, "features": ["frequency", "norm"],
    });
    let locales = ["de", "en", "es", "fi", "fr", "it", "nl", "no", "pt", "ru", "sv", "zh"];
    let texts = locales.map(|locale| {
        json!({
            "name": format!("text_{locale}"),
            "type": "text",
            "properties": {
                "locale": locale, "case": "lower", "stopwords": [], "accent": false, "stemming": locale != "zh",
            },
            "features": ["frequency", "position", "norm"],
        })
    });
    [identity].into_iter().chain(texts).collect()
}
