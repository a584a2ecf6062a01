//! Exceeded limits and unsupported features of the `js` library abort the script, and never overflow the stack. Only
//! the limit on nested calls can be caught.

use crate::support::agencysh;

/// Returns the standard output and the standard error of JavaScript code.
fn run(code: &str) -> (String, String) {
    let output = agencysh(&["--server.endpoint", "none", "--javascript.execute-string", code]);
    (output.stdout, output.stderr)
}

#[test]
fn no_catch_gets_a_limit_or_a_gap() {
    for (code, reason) in [
        ("(1.5).toLocaleString('de')", "the locale 'de'"),
        ("const a = []; a[1e9] = 1", "an array cannot have"),
        ("JSON.parse('['.repeat(200) + ']'.repeat(200))", "is valid, but"),
        ("new Date('server 1')", "the form of the date"),
        ("new String('a')", "leave out new"),
        ("['tanh'].map(name => Math[name](1))", "Math.tanh has no translation"),
        ("Object.create([1]).map(x => x)", "the method map"),
        (
            "const o = {}; Object.defineProperty(o, 'a', { value: 1 }); o.a = 2",
            "read-only property 'a'",
        ),
        ("const a = []; a.push(a); a.flat(Infinity)", "levels deep"),
        (
            "let a = []; for (let i = 0; i < 3000; i++) a = [a]; a.join()",
            "levels deep",
        ),
        (
            "let a = {}; for (let i = 0; i < 3000; i++) a = { a }; JSON.stringify(a)",
            "levels deep",
        ),
        (
            "const o = {}; o.toString = String.bind(null, o); String(o)",
            "levels deep",
        ),
    ] {
        let (stdout, stderr) = run(&format!("try {{ {code}; }} catch (e) {{}} print('went on');"));
        assert_eq!(stdout, "", "{code}");
        assert!(
            stderr.contains("port.unsupported") && stderr.contains(reason),
            "{code}: {stderr}"
        );
    }
}

#[test]
fn a_recursion_beyond_256_calls_throws_an_error_that_can_be_caught() {
    let (stdout, stderr) = run("const depth = n => n === 0 ? 0 : depth(n - 1) + 1;
        print(depth(200));
        try { depth(300); } catch (error) { print(error.name); }");
    assert_eq!(stdout, "200\nError\n", "{stderr}");
}
