use std::sync::{Arc, Mutex};

use proptest::collection::vec;
use proptest::sample::select;
use proptest::strategy::Strategy;

use super::*;

/// Tokens and comments of a script as the engine reads them, without positions.
fn meaning(text: &str) -> Result<Vec<String>, String> {
    let seen = Arc::new(Mutex::new(Vec::new()));
    let tokens = Arc::clone(&seen);
    let mut engine = rhai::Engine::new();
    engine.set_max_expr_depths(0, 0);

    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_parse_token(move |token, _, _| {
        tokens.lock().unwrap().push(format!("{token:?}"));
        token
    });
    engine.compile(text).map_err(|error| error.to_string())?;

    let comments = tokenize(text);
    let comments = comments.iter().filter(|token| token.kind == TokenKind::Comment);

    // The engine has one token for `()`.
    let all = seen.lock().unwrap().join("\n").replace("LeftParen\nRightParen", "Unit");
    Ok(all
        .lines()
        .map(str::to_owned)
        .chain(comments.map(|token| token.text(text).trim_end().to_owned()))
        .collect())
}

#[test]
fn scripts_of_this_repository_keep_their_meaning_and_are_stable() {
    for (file, text) in crate::repository_scripts() {
        // Some tests are about scripts with syntax errors.
        let Ok(expected) = meaning(&text) else { continue };
        let formatted = format(&text).unwrap_or_else(|error| panic!("{file:?}: {error}"));
        assert_eq!(meaning(&formatted).as_ref(), Ok(&expected), "{file:?}");
        assert_eq!(format(&formatted).as_ref(), Ok(&formatted), "{file:?}");
    }
}

#[test]
fn indentation_and_spacing_are_corrected() {
    let text = "\n\nfn  f( a,b ){\n\n  let x=a+ -b ;//why\n  let y = list.map( | n |n*2 )\n  .filter(||!true);\n\n\n\n\
        if x==1{return #{a:1,b :[ 1,2 ]};}\n   foo(#{\na: 1,\n// last\n}, 0 .. x [1]);\n  // end\n}\nf (1)";
    let expected = "fn f(a, b) {\n    let x = a + -b; //why\n    \
        let y = list.map(|n| n * 2)\n        .filter(|| !true);\n\n    \
        if x == 1 { return #{ a: 1, b: [1, 2] }; }\n    \
        foo(#{\n        a: 1,\n        // last\n    }, 0..x[1]);\n    // end\n}\nf(1)\n";
    assert_eq!(format(text).unwrap(), expected);
}

#[test]
fn blanks_with_a_meaning_stay() {
    for text in [
        "- 1.abs()\n",
        "1. ..5\n",
        "if1.5 .\"x\"\n",
        "5 .\n    abs()\n",
        "5 . /* c */ abs()\n",
        "- -x\n",
        "if a { } -1\n",
        "`a ${ b+c } d`\n",
        "x = \"a \\\n  b\";\n",
    ] {
        let expected = text.replace("{ }", "{}");
        assert_eq!(format(text).as_ref(), Ok(&expected));
    }

    // The string continues at the column of its quote.
    let text = "        x(\"a \\\n              b\")";
    assert_eq!(format(text).unwrap(), "x(\"a \\\n      b\")\n");
    assert_eq!(meaning(&format(text).unwrap()), meaning(text));
}

#[test]
fn code_that_is_not_closed_is_an_error() {
    let error = |text| format(text).unwrap_err().to_string();
    assert_eq!(error("f(1);\ng(]"), "line 2: no bracket matches this ']'");
    assert_eq!(error("f(\n"), "line 1: no bracket matches this '('");
    assert_eq!(error("\n`a"), "line 2: this string is not terminated");
    assert_eq!(format(""), Ok(String::new()));
}

const OPERANDS: &[&str] = &[
    "a",
    "b",
    "1",
    "1.5",
    "0x1f",
    "\"x\"",
    "'c'",
    "`y${a+b}z`",
    "true",
    "( )",
];
/// Expressions and statements with blanks between all tokens; `X` and `Y` stand for expressions.
const EXPRESSIONS: &[&str] = &[
    "( X )",
    "X + Y",
    "X - Y",
    "X * - Y",
    "X == Y",
    "X < Y",
    "X && ! Y",
    "X || Y",
    "X ?? Y",
    "X | Y",
    "X in Y",
    "- X",
    "! X",
    "f ( X , Y )",
    "f ( )",
    "a . f ( X )",
    "( X ) . len ( )",
    "a [ X ]",
    "a [ X ] . b",
    "a ?. b",
    "a ?[ X ]",
    "m :: f ( X )",
    "[ X , Y ]",
    "[ X , ]",
    "#{ a : X , \"b\" : Y }",
    "#{ }",
    "| a | X",
    "| a , b | { X ; Y }",
    "|| X",
    "|| { X }",
    "{ X ; Y }",
    "if X { Y } else { X }",
    "switch X { 1 => Y , _ => X }",
];
const STATEMENTS: &[&str] = &[
    "let a = X ;",
    "let a ;",
    "const C = X ;",
    "a = X ;",
    "a += X ;",
    "a . b = X ;",
    "a [ X ] -= Y ;",
    "X ;",
    "( X ) ;",
    "[ X ] . f ( ) ;",
    "- X ;",
    ";",
    "if X { Y ; }",
    "if X { Y } else if Y { X } else { }",
    "while X { Y ; break ; }",
    "for a in X { Y ; }",
    "for ( a , i ) in 0 .. 9 { Y ; continue ; }",
    "for a in 0 ..= 9 { }",
    "loop { break X ; }",
    "do { X ; } until Y ;",
    "try { X ; } catch ( e ) { Y ; }",
    "try { X } catch { }",
    "switch X { 1 | 2 => { Y } 3 if Y => X , 4 .. 6 => { } , _ => ( ) }",
    "{ let b = X ; b . f ( Y ) }",
    "import \"m\" as m ;",
    "throw X ;",
    "return X ;",
];
const GAPS: &[&str] = &["", "", " ", " ", "  ", "\t", "\n", "\n\n\n  ", " // c\n", "/* c */"];

/// Scripts with any blanks and comments, many of them valid.
fn program() -> impl Strategy<Value = String> {
    let fill = |(template, x, y): (&str, String, String)| template.replace('X', &x).replace('Y', &y);
    let operand = select(OPERANDS).prop_map(str::to_owned);
    let expression = operand.prop_recursive(3, 16, 2, move |inner| {
        (select(EXPRESSIONS), inner.clone(), inner).prop_map(fill)
    });
    let statement = (select(STATEMENTS), expression.clone(), expression).prop_map(fill);
    let function = (0..3_usize)
        .prop_map(|index| ["", "fn f ( a , b ) { let c = a ; c + b }", "private fn f ( ) { }"][index].to_owned());
    (function, vec(statement, 1..5), vec(select(GAPS), 1..16)).prop_map(|(function, statements, gaps)| {
        let all = format!("{function} {}", statements.join(" "));
        let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let mut text = String::new();
        for (token, gap) in all.split_whitespace().zip(gaps.iter().cycle()) {
            let merges = text.ends_with(is_word) && token.starts_with(is_word);
            text += if merges && gap.is_empty() { " " } else { gap };
            text += token;
        }
        text
    })
}

/// Any sequence of tokens.
fn token_sequence() -> impl Strategy<Value = String> {
    let tokens = "[a-c]|[0-9]{1,2}|1\\.5|\"x\"|`y\\$\\{a\\}`|[-+*!|=<>.,;:()\\[\\]{}]|#\\{|\\|\\||\\.\\.|\
        if|else|let|fn|return| |\n|// z\n|/\\* q \\*/";
    vec(tokens, 0..24).prop_map(|parts| parts.concat())
}

proptest::proptest! {
    #[test]
    fn generated_code_keeps_its_meaning(text in proptest::prop_oneof![program(), token_sequence()]) {
        if let Ok(formatted) = format(&text) {
            proptest::prop_assert_eq!(format(&formatted), Ok(formatted.clone()));
            if let Ok(expected) = meaning(&text) {
                proptest::prop_assert_eq!(meaning(&formatted), Ok(expected));
            }
        }
    }
}
