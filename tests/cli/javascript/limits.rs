//! Exceeded limits and unsupported features of the `js` library abort the script. They cannot be caught, and never
//! overflow the stack.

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
