//! Pasted text, which may have prompts, and commands between its code.

use agencysh_runtime::script::strip_bom_and_shebang;

use super::command::ReplCommand;
use super::{languages, runner};
use crate::console::language::PromptSession;

/// Splits text into its commands and the code between them, as typing it would. A shebang becomes a comment.
pub(super) fn parts(session: &PromptSession, text: &str) -> Vec<String> {
    let text = strip_bom_and_shebang(text.to_owned());

    let mut parts: Vec<String> = Vec::new();
    let mut is_after_command = false;
    for line in text.split_inclusive('\n') {
        let is_command = ReplCommand::parse(line).is_some();
        match parts.last_mut() {
            Some(last) if !(is_command || is_after_command) || is_unfinished(session, last) => last.push_str(line),
            _ => {
                parts.push(line.to_owned());
                is_after_command = is_command;
            }
        }
    }
    parts.retain(|part| !part.trim().is_empty());
    parts
}

/// Returns whether code, or a command with code, continues on the next line.
pub(super) fn has_incomplete_code(session: &PromptSession, part: &str) -> bool {
    let code = ReplCommand::parse(part).map_or(Some(part), |command| command.code());
    code.is_some_and(|code| languages::is_incomplete(session, code))
}

/// The arguments of a command continue as in a shell: inside quotes, and after a backslash.
fn is_unfinished(session: &PromptSession, part: &str) -> bool {
    match ReplCommand::parse(part) {
        Some(command) if command.has_words() => shlex::split(command.argument).is_none(),
        // An earlier error would hide that from the parser.
        None if session.language.has_open_end(part) => true,
        _ => has_incomplete_code(session, part),
    }
}

/// Removes the prompts from a pasted session. Text counts as a session if it starts with a prompt.
pub(super) fn without_prompts(text: &str) -> String {
    // In other text, a line of a long string could look like a prompt.
    if without_prompt(text) == text {
        return text.to_owned();
    }
    text.split('\n').map(without_prompt).collect::<Vec<_>>().join("\n")
}

/// Strips our own prompts, arangosh's prompt (`127.0.0.1:8529@_system> `), and the prompts in ArangoDB's manual.
fn without_prompt(line: &str) -> &str {
    let Some((prompt, code)) = line.split_once("> ") else {
        return line;
    };

    let is_ours = prompt.split([' ', '(']).next() == Some("agencysh") || line.starts_with(runner::TRANSLATION_PROMPT);
    let is_of_arangosh = prompt.split_once('@').is_some_and(|(address, database)| {
        let port = address.rsplit_once(':').map(|(_, port)| port);
        port.is_some_and(|port| port.parse::<u16>().is_ok()) && !database.is_empty() && !prompt.contains([' ', '\n'])
    });
    let is_continuation = prompt.starts_with("...") && prompt.trim_matches('.').is_empty();
    let is_of_manual = prompt == "arangosh" || is_continuation;
    if is_ours || is_of_arangosh || is_of_manual {
        code
    } else {
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_prompts_are_taken_off() {
        let pasted = "agencysh embedded agent1 t3> let x = 1;\nagencysh> x > 0\nagencyshell> 1";
        assert_eq!(without_prompts(pasted), "let x = 1;\nx > 0\nagencyshell> 1");

        let pasted = "127.0.0.1:8529@_system> f(\n........> \"a@b> c\")\narangosh> 1\n\"a@b> c\"";
        assert_eq!(without_prompts(pasted), "f(\n\"a@b> c\")\n1\n\"a@b> c\"");

        let query = "`FILTER\n@limit> 1\narangosh> 2`";
        assert_eq!(without_prompts(query), query);
    }
}
