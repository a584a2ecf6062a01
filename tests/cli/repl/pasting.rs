//! Text that a terminal pastes without marking it, so that it arrives like typed lines.

use crate::repl::{HAS_READ, READY, Repl};
use crate::support::{Folder, assert_contains};

/// Starts a session in which `ran` is 1000. The pasted lines must not change it.
fn start(language: &str) -> Repl {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run("let ran = 1000;");
    repl.run(&format!(":language {language}"));
    repl
}

/// Spec: SH9
#[test]
fn the_rest_of_a_block_never_runs_without_its_condition() {
    for language in ["rhai", "javascript"] {
        let mut repl = start(language);
        for block in [
            "if (ran == 0) {\n\n\n\nran = 2000;\n}",
            "\tif (ran == 0) {\n\tprint(1);\t// why\n\tran = 2000;\n\t}",
            "if (ran == 0) {\nlet a = ;\nran = 2000;\n}",
            "if (ran == 0) {\nlet a = \"a;\nprint(1);\nran = 2000;\n}",
            "if ran == \"a {\nran = 2000;\n}",
            "if (ran == 0) { // }\nlet a = \"a;\nran = 2000;\n}",
            "/* not yet:\n\n\nran = 2000;\n*/",
            "print(1); /*\nran = 2000;\n*/",
            "else\n{\nran = 2000;\n}",
        ] {
            for line_end in ["\r", "\n"] {
                repl.run(&block.replace('\n', line_end));
                let shown = repl.run("ran + 1");
                assert!(shown.contains("1001"), "{language}, {block:?}, {line_end:?}: {shown}");
            }
        }
        repl.leave();
    }
}

/// Spec: SH9
#[test]
fn ctrl_c_discards_the_waiting_lines_and_keeps_the_history() {
    for (language, sleep) in [("rhai", "sleep(600)"), ("javascript", "require('internal').sleep(600)")] {
        let mut repl = start(language);
        repl.run("ran + 7");
        // The editor reads only the first of these lines ahead.
        let waiting = "ran = 2000;\r".repeat(200);
        repl.press(&format!("print(`begin ${{1}}`); {sleep}\r{waiting}"));
        repl.expect("begin 1");
        repl.press_control('c');
        repl.expect(READY);

        assert_contains(&repl.run("\u{1b}[A\u{1b}[A"), "1007");
        repl.leave();
    }
}

#[test]
fn a_line_that_is_typed_after_ctrl_c_runs() {
    let mut repl = start("rhai");
    repl.enter("errors::finally(|| { print(`begin ${1}`); sleep(600) }, || { print(`end ${1}`); sleep(0.5) })");
    repl.expect("begin 1");
    repl.press_control('c');
    repl.expect("end 1");

    repl.press("exit(3)\n");
    assert_eq!(repl.ended().0, 3);
}

#[test]
fn ctrl_c_discards_an_incomplete_entry() {
    let mut repl = start("rhai");
    repl.press("if true {\rran = 2000;\r\r\r");
    repl.press_control('c');
    repl.expect(HAS_READ);
    repl.expect(READY);
    assert_contains(&repl.run("ran + 1"), "1001");
    repl.leave();
}

#[test]
fn ctrl_c_discards_an_incomplete_entry_on_a_dumb_terminal() {
    let mut repl = Repl::spawn(Folder::new(), |command| {
        command.env("TERM", "dumb").args(["--endpoint", "none"]);
    });
    repl.expect("> ");
    repl.enter("if true {\r\r");
    repl.expect("...> ");
    repl.press_control('c');
    repl.expect("agencysh(rhai)> ");

    repl.enter("exit(3)");
    assert_eq!(repl.ended().0, 3);
}

fn paste(repl: &mut Repl, text: &str) -> String {
    repl.enter(&format!("\u{1b}[200~{text}\u{1b}[201~"));
    repl.expect(HAS_READ);
    repl.expect(READY)
}

#[test]
fn a_bracketed_paste_mixes_commands_and_code_until_one_fails() {
    for language in ["rhai", "javascript"] {
        let mut repl = Repl::start_with(&["--simulated=1"]);
        repl.run(&format!(":language {language}"));
        let text = "#!/usr/bin/env it's\n:set S/a '[1,\n2000]'\n:get S/a\n_last[1]\n  + 1\nlet n = _last\n\
                    :time [\nn + 1]\nlet text = `\n:set S/b 1\n`\nno_such_name\n:set S/c 1";
        let shown = paste(&mut repl, text);
        for part in ["2001", "2002", "took", "no_such_name"] {
            assert_contains(&shown, part);
        }
        let keys = repl.run(":get S --json");
        assert!(!keys.contains("\"b\"") && !keys.contains("\"c\""), "{keys}");
        repl.leave();
    }
}

#[test]
fn a_paste_runs_up_to_its_syntax_error() {
    for language in ["rhai", "javascript"] {
        let mut repl = Repl::start_with(&["--endpoint", "none"]);
        repl.run(&format!(":language {language}"));
        assert_contains(&paste(&mut repl, "let n = 1000;\nn += 1;\nn = (];\nn += 10;"), "error");
        assert_contains(&repl.run("n"), "1001");
        repl.leave();
    }
}

#[test]
fn a_return_skips_the_rest_of_a_paste_in_javascript() {
    let mut repl = Repl::start_with(&["--endpoint", "none"]);
    repl.run(":language javascript");
    paste(&mut repl, "var n = 1000\nif (n) return;\nn += 10");
    // This also has a bracket that opens nothing.
    assert_contains(&repl.run("n + 'a{'.search(/{/)"), "1001");
    repl.leave();
}

#[test]
fn a_long_paste_is_not_drawn_again_for_each_character() {
    let mut repl = Repl::at_home(Folder::new(), |command| {
        command.env_remove("NO_COLOR").args(["--endpoint", "none"]);
    });
    let lines = "  max(1000, 2000), \"some text\",\r".repeat(25);
    let line = "max(1000, 2000), ".repeat(45);
    for list in [lines, line] {
        let drawn = repl.run(&format!("[{list}].len()"));
        assert!(drawn.len() < 100_000, "{}", drawn.len());
    }
    repl.leave();
}

#[test]
fn a_paste_goes_on_after_findings_and_runs_no_command_in_a_comment() {
    let mut repl = Repl::start_with(&["--simulated=1,1,1"]);
    repl.run("cluster::find(`dbserver1`).kill(); sleep(60); agency::set(`a`, 1000)");
    let text = "#!/usr/bin/env agencysh\nlet a = agency::get(`a`)\nprint(a)\n/*\n:rm a\n*/\n\
                :status\nagency::get(`a`) + 1";
    assert_contains(&paste(&mut repl, text), "1001");
    repl.leave();
}
