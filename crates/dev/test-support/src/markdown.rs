//! The code blocks of documentation pages, for the tests that run them.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

/// A fenced code block.
pub struct CodeBlock {
    /// The paragraph before the block, as one line of Markdown.
    pub introduction: String,
    pub language: String,
    /// Each line ends with a line feed. The indentation of a surrounding list is removed.
    pub code: String,
    /// The line of the page in which the code begins, counted from 1.
    pub first_line: usize,
}

/// Returns all fenced code blocks of a page.
pub fn code_blocks(page: &str) -> Vec<CodeBlock> {
    let mut blocks = Vec::new();
    let mut previous_end = 0;

    let mut events = Parser::new(page).into_offset_iter();
    while let Some((event, range)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))) = event else {
            continue;
        };

        // The first event that is not text ends the block.
        let mut code = String::new();
        while let Some((Event::Text(text), _)) = events.next() {
            code.push_str(&text);
        }

        let fence_line = page[..range.start].matches('\n').count() + 1;
        blocks.push(CodeBlock {
            introduction: last_paragraph(&page[previous_end..range.start]),
            language: language.into_string(),
            code,
            first_line: fence_line + 1,
        });
        previous_end = range.end;
    }

    blocks
}

/// Returns the code of all blocks in one language.
pub fn examples(page: &str, language: &str) -> Vec<String> {
    let blocks = code_blocks(page).into_iter().filter(|block| block.language == language);
    blocks.map(|block| block.code).collect()
}

fn last_paragraph(markdown: &str) -> String {
    let paragraph = markdown.trim_end().rsplit("\n\n").next().unwrap_or_default();
    paragraph.split_whitespace().collect::<Vec<_>>().join(" ")
}
