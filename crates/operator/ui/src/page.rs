//! Assembles the page: one HTML document with style sheet and scripts.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use sha2::{Digest, Sha256};

const DOCUMENT: &str = include_str!("../page/index.html");
const STYLE: &str = include_str!("../page/app.css");

/// The modules, ordered so that each imports only earlier ones.
const MODULES: [&str; 25] = [
    include_str!("../page/dom.js"),
    include_str!("../page/tree.js"),
    include_str!("../page/text.js"),
    include_str!("../page/route.js"),
    include_str!("../page/requests.js"),
    include_str!("../page/data.js"),
    include_str!("../page/freshness.js"),
    include_str!("../page/parts.js"),
    include_str!("../page/names.js"),
    include_str!("../page/problems.js"),
    include_str!("../page/replicas.js"),
    include_str!("../page/events.js"),
    include_str!("../page/jobs.js"),
    include_str!("../page/related.js"),
    include_str!("../page/servers.js"),
    include_str!("../page/collection.js"),
    include_str!("../page/overview.js"),
    include_str!("../page/matrix.js"),
    include_str!("../page/details.js"),
    include_str!("../page/subjects.js"),
    include_str!("../page/browser.js"),
    include_str!("../page/changes.js"),
    include_str!("../page/frame.js"),
    include_str!("../page/timeline.js"),
    include_str!("../page/app.js"),
];

/// The page, and the content security policy that allows only its own scripts and styles.
pub(crate) struct HtmlPage {
    pub(crate) html: String,
    pub(crate) policy: String,
}

impl HtmlPage {
    /// The page without data, which it requests from the server.
    pub(crate) fn new() -> Self {
        Self::with_head_and_data("", "")
    }

    /// The document with elements that contain its data. It carries its own policy, which allows no requests.
    pub(crate) fn with_data(data: &str) -> String {
        let policy = Self::new().policy.replace("connect-src 'self'; ", "");
        let head = format!("<meta http-equiv=\"Content-Security-Policy\" content=\"{policy}\">\n");
        Self::with_head_and_data(&head, data).html
    }

    fn with_head_and_data(head: &str, data: &str) -> Self {
        let modules: String = MODULES.iter().map(|text| linked(text)).collect();
        let html = DOCUMENT
            .replace("<!--style-->", &format!("{head}<style>{STYLE}</style>"))
            .replace("<!--model-->", data)
            .replace("<!--script-->", &format!("<script type=\"module\">{modules}</script>"));
        let policy = format!(
            "default-src 'none'; script-src {}; style-src {}; img-src data:; \
            connect-src 'self'; base-uri 'none'; form-action 'none'",
            hash(&modules),
            hash(STYLE),
        );
        Self { html, policy }
    }
}

/// The expression with which a content security policy allows an inline script or style with exactly this text.
fn hash(text: &str) -> String {
    format!("'sha256-{}'", BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// A module as a function that returns its exports, so that all modules fit into one script. Imports are constants of
/// previous modules; each import and export is a line of its own.
fn linked(module: &str) -> String {
    let mut body = String::new();
    let mut exports = Vec::new();
    for line in module.lines().filter(|line| !line.starts_with("import ")) {
        let line = match line.strip_prefix("export ") {
            Some(declaration) => {
                let mut words = declaration.split([' ', '(']);
                exports.extend(words.find(|word| !["async", "const", "function"].contains(word)));
                declaration
            }
            None => line,
        };
        body.push_str(line);
        body.push('\n');
    }

    let exports = exports.join(", ");
    format!("const {{ {exports} }} = (() => {{\n{body}return {{ {exports} }};\n}})();\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modules_export_what_later_ones_import() {
        let mut exported = String::new();
        for module in MODULES {
            for line in module.lines().filter(|line| line.starts_with("import ")) {
                let (names, _) = line["import {".len()..].split_once('}').expect("one line");
                for name in names.split(',').map(str::trim) {
                    assert!(exported.contains(&format!(" {name},")), "{line}: {name}");
                    assert!(module.matches(name).count() > 1, "{line}: {name} is not used");
                }
            }
            let linked = linked(module);
            let (exports, _) = linked["const {".len()..].split_once('}').unwrap();
            exported.push_str(&format!("{},", exports.trim_end()));
        }
    }

    #[test]
    fn no_module_parses_markup() {
        for module in MODULES {
            for parser in ["innerHTML", "outerHTML =", "insertAdjacentHTML", "document.write"] {
                assert!(!module.contains(parser), "{parser}");
            }
        }
    }

    #[test]
    fn the_page_requests_nothing_and_keeps_its_placeholders_out() {
        let page = HtmlPage::new();
        assert!(!page.html.contains("<!--"), "a placeholder is left");
        for external in ["src=\"http", "href=\"http", "@import", "url("] {
            assert!(!page.html.contains(external), "{external}");
        }
    }
}
