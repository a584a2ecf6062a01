//! Sessions that the user pastes together with their prompts.

use super::runner;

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
