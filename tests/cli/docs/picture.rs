//! Renders the picture in the README from a session of the REPL.
//!
//! `SNAPSHOTS=overwrite cargo test --test cli picture` updates it. The servers are simulated, so that each run is the
//! same.

use std::path::Path;

use super::repl_page::typed;
use crate::repl::Repl;
use crate::snapshot;

const ARGUMENTS: [&str; 2] = ["--simulated=3,0,0", "--seed=1"];

const ENTRIES: [&str; 6] = [
    r#"agency::set("Demo/owner", "ann")  // returns the log index"#,
    "cluster::leader()",
    "cluster::leader().kill()",
    "cluster::leader()  // waits for the election",
    "cluster::servers()",
    r#"agency::get("Demo/owner")"#,
];

/// The prompt of the picture. The default one also shows the leader, but only if that has responded quickly enough.
const PROMPT: &str = "agencysh> ";

/// Sizes in pixels.
const WIDTH: usize = 760;
const LINE_HEIGHT: usize = 20;
const MARGIN: usize = 18;

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Returns a line of the picture with a prompt, and with what the user has typed.
fn input_line(prompt: &str, input: &str) -> String {
    let prompt = escaped(prompt);
    let input = escaped(input);
    format!(r##"<tspan fill="#79c0ff">{prompt}</tspan><tspan fill="#ffffff" font-weight="bold">{input}</tspan>"##)
}

fn svg(lines: &[String]) -> String {
    let height = 2 * MARGIN + lines.len() * LINE_HEIGHT;
    let mut picture = format!(
        r##"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}">
<title>An election in the REPL of agencysh</title>
<rect width="{WIDTH}" height="{height}" rx="8" fill="#161b22"/>
<g font-family="ui-monospace, Menlo, 'DejaVu Sans Mono', monospace" font-size="14" fill="#c9d1d9">
"##
    );
    for (position, line) in lines.iter().enumerate() {
        let baseline = MARGIN + position * LINE_HEIGHT + LINE_HEIGHT * 3 / 4;
        picture += &format!("<text x=\"{MARGIN}\" y=\"{baseline}\" xml:space=\"preserve\">{line}</text>\n");
    }
    picture + "</g>\n</svg>\n"
}

#[test]
fn the_picture_shows_a_real_session() {
    let prompt_option = format!("--prompt={PROMPT}");
    let arguments = [&ARGUMENTS[..], &[prompt_option.as_str()]].concat();
    let mut repl = Repl::start_with(&arguments);

    let command = format!("agencysh {} --prompt='{PROMPT}'", ARGUMENTS.join(" "));
    let mut lines = vec![input_line("$ ", &command)];
    for entry in ENTRIES {
        lines.push(input_line(PROMPT, entry));
        lines.extend(typed(&mut repl, entry).lines().map(escaped));
    }
    repl.leave();

    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/images/repl.svg");
    snapshot::assert_matches(&svg(&lines), &file);
}
