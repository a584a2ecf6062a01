//! Guesses from the tokens of a file whether a piece of its code runs when the file is loaded.

/// The keywords whose parentheses are followed by a block, and not by the body of a function.
const BLOCK_KEYWORDS: [&str; 6] = ["catch", "for", "if", "switch", "while", "with"];

/// When code runs, from the most certain to the least.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timing {
    /// It is outside of all braces and functions.
    AtLoad,
    /// It is in a block, such as that of an `if`.
    InBlock,
    /// It is in a function that the file calls, or passes to another one, while it is loaded.
    Indirect,
    /// It is in any other function.
    Later,
}

/// An opening bracket, with the timing of the code inside it.
struct OpenBracket {
    at: usize,
    timing: Timing,
}

/// Returns the timing of each token.
pub(super) fn timings(tokens: &[&str]) -> Vec<Timing> {
    // A function may be called before its declaration, and by another function.
    let mut called = Vec::new();
    loop {
        let timings = timings_with(tokens, &called);
        let mut now: Vec<&str> = (0..tokens.len())
            .filter(|at| timings[*at] != Timing::Later && may_be_called(tokens, *at))
            .map(|at| tokens[at])
            .collect();
        now.sort_unstable();
        now.dedup();

        if now.len() <= called.len() {
            return timings;
        }
        called = now;
    }
}

/// Returns whether the name at this position is called, or is the last argument of a call.
fn may_be_called(tokens: &[&str], at: usize) -> bool {
    match (&tokens[..at], &tokens[at + 1..]) {
        ([.., "exports", "."], ["(", ..]) => true,
        ([.., "." | "function"], _) => false,
        (_, ["(", ..] | [".", "apply" | "call", "(", ..]) | ([.., "(" | ","], [")", ..]) => true,
        _ => false,
    }
}

/// As [`timings`], if the functions with the sorted names in `called` run while the file is loaded.
fn timings_with(tokens: &[&str], called: &[&str]) -> Vec<Timing> {
    let mut timings = Vec::with_capacity(tokens.len());
    let mut open: Vec<OpenBracket> = Vec::new();
    // The start of the parentheses that were closed last.
    let mut parameters = 0;

    for (at, token) in tokens.iter().enumerate() {
        let mut timing = open.last().map_or(Timing::AtLoad, |bracket| bracket.timing);
        let before = &tokens[..at];
        let head = match before {
            [.., ")", "=>"] => Some(&tokens[..parameters]),
            [head @ .., _, "=>"] => Some(head),
            [.., ")"] if *token == "{" => Some(&tokens[..parameters]).filter(|head| !is_block_head(head)),
            _ => None,
        };
        if let Some(head) = head {
            let is_argument = open.last().is_some_and(|bracket| tokens[bracket.at] == "(");
            let is_called = matches!(head, [.., "!" | "void", "function"])
                || function_name(head).is_some_and(|name| called.binary_search(&name).is_ok());
            timing = timing.max(if is_argument || is_called {
                Timing::Indirect
            } else {
                Timing::Later
            });
        }
        timings.push(timing);

        match *token {
            "{" => open.push(OpenBracket {
                at,
                timing: timing.max(Timing::InBlock),
            }),
            "(" | "[" => open.push(OpenBracket { at, timing }),
            ")" | "]" | "}" => parameters = open.pop().map_or(0, |bracket| bracket.at),
            _ => {}
        }
    }
    timings
}

fn is_block_head(head: &[&str]) -> bool {
    head.last().is_some_and(|word| BLOCK_KEYWORDS.contains(word))
}

/// The name by which a function can be called. `head` has the tokens before its parameters.
fn function_name<'t>(head: &[&'t str]) -> Option<&'t str> {
    match *head.strip_suffix(&["function"]).unwrap_or(head) {
        [.., "function", name] | [.., "const" | "let" | "var", name, "="] | [.., "exports", ".", name, "="] => {
            Some(name)
        }
        _ => None,
    }
}
