//! Parses, compiles and runs programs.

use agencysh_agency::Value as Json;
use agencysh_runtime::tree::{expand, of_tree, to_tree};
use agencysh_runtime::{ErrorCode, NativeError, NativeResult, too_large};
use jaq_core::data::JustLut;
use jaq_core::load::lex::{StrPart, Tok, Token};
use jaq_core::load::parse::{BinaryOp, Def, Term};
use jaq_core::load::{self, Arena, File, Lexer, Loader, Parser};
use jaq_core::{Compiler, Ctx, Vars};
use rhai::{Array, Dynamic};

use super::filters::{self, CHECK_FILTER};
use super::value::{JqValue, input_json};
use super::{budget, failed};

/// Maximum program size: the compiler is recursive.
pub(super) const MAX_PROGRAM_BYTES: usize = 8 << 10;

/// Maximum nesting depth of brackets.
const MAX_DEPTH: usize = 200;

/// Maximum number of arrays and maps in one result.
const MAX_RESULT_CONTAINERS: usize = 1 << 22;

/// Characters of the program that a syntax error quotes.
const MAX_QUOTED_CHARS: usize = 20;

/// Name of the definition that contains the program.
const MAIN_DEFINITION: &str = "main_program";

/// Runs a program on this thread, after [`budget::begin`], and returns its results.
pub(super) fn run(value: &Dynamic, program: &str) -> NativeResult<Array> {
    check_size(program)?;
    let mut definitions = definitions();
    definitions.push(Def {
        name: MAIN_DEFINITION,
        args: Vec::new(),
        body: parse(program)?,
    });

    let arena = Arena::default();
    let file = File {
        code: MAIN_DEFINITION,
        path: (),
    };
    let modules = Loader::new(definitions)
        .load(&arena, file)
        .map_err(|_| syntax("invalid program".to_owned()))?;
    let filter = Compiler::default()
        .with_funs(filters::native_filters::<JustLut<JqValue>>())
        .compile(modules)
        .map_err(|errors| syntax(compile_errors(program, &errors)))?;
    let context = Ctx::<JustLut<JqValue>>::new(&filter.lut, Vars::new([]));

    let is_tree = of_tree(value).is_some();
    let mut results = Array::new();
    for result in filter.id.run((context, JqValue::new(input_json(value), 0))) {
        // Check the budget first: once it is exhausted, values may be truncated.
        budget::check()?;
        match result.map_err(|exception| exception.get_err()) {
            Ok(_) if results.len() >= budget::max_array() => {
                return Err(too_large("the array of results", budget::max_array()));
            }
            Ok(value) => results.push(to_result(&value.into_json(), is_tree)?),
            Err(Ok(error)) => return Err(failed(error.to_string())),
            // the program called halt
            Err(Err(_)) => break,
        }
    }
    budget::check().map(|()| results)
}

/// Converts a result to a script value. A query on a tree returns trees.
fn to_result(value: &Json, is_tree: bool) -> NativeResult<Dynamic> {
    if is_tree {
        return Ok(to_tree(value));
    }

    // Limit the size: a value with shared parts could expand to more than fits in memory.
    let mut containers = 0;
    expand(value, &mut || {
        containers += 1;
        if containers > MAX_RESULT_CONTAINERS {
            return Err(too_large(
                "the number of arrays and maps in a result",
                MAX_RESULT_CONTAINERS,
            ));
        }
        if budget::count_step() { Ok(()) } else { budget::check() }
    })
}

/// Returns jaq's definitions and our own. Among jaq's, only nested definitions can recurse forever and so need a check.
fn definitions<'s>() -> Vec<Def<&'s str>> {
    let mut definitions: Vec<Def<&str>> = jaq_core::defs().chain(jaq_std::defs()).collect();
    for definition in &mut definitions {
        let Term::Def(inner, _) = &mut definition.body else {
            continue;
        };
        for Def { body, .. } in inner {
            let check = Term::Call(CHECK_FILTER, Vec::new());
            let body_after = Box::new(std::mem::take(body));
            *body = Term::BinOp(Box::new(check), BinaryOp::Pipe(None), body_after);
        }
    }

    let own = load::parse(filters::JQ_DEFINITIONS, |parser| parser.defs()).unwrap_or_default();
    definitions.extend(own);
    definitions
}

fn syntax(reason: String) -> NativeError {
    NativeError::arango("query.syntax", ErrorCode::BadParameter, reason)
}

/// Rejects programs whose size or nesting could overflow the stack of the parser or compiler.
fn check_size(program: &str) -> NativeResult<()> {
    if program.len() > MAX_PROGRAM_BYTES {
        return Err(syntax(format!(
            "a program has at most {MAX_PROGRAM_BYTES} bytes, not {}",
            program.len()
        )));
    }

    let mut depth = 0_usize;
    for byte in program.bytes() {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > MAX_DEPTH {
            return Err(syntax(format!("brackets nest at most {MAX_DEPTH} deep")));
        }
    }

    Ok(())
}

fn parse(program: &str) -> NativeResult<Term<&str>> {
    let tokens = Lexer::new(program).lex().map_err(|errors| {
        let first = errors.first().map(|(expected, found)| (expected.as_str(), *found));
        unexpected(program, first)
    })?;
    Parser::new(&add_checks(tokens))
        .parse(|parser| parser.term())
        .map_err(|errors| {
            let first = errors.first();
            let first = first.map(|(expected, found)| (expected.as_str(), Token::opt_as_str(*found, program)));
            unexpected(program, first)
        })
}

/// Inserts a budget check at the start of each definition, where it does not break tail calls. Any other long-running
/// code iterates over an array, an object or a `range`, and those check the budget themselves.
fn add_checks(tokens: Vec<Token<&str>>) -> Vec<Token<&str>> {
    let mut checked: Vec<Token<&str>> = Vec::new();
    for Token(text, kind) in tokens {
        let kind = match kind {
            Tok::Block(inner) => Tok::Block(add_checks(inner)),
            Tok::Str(parts) => Tok::Str(parts.into_iter().map(add_checks_in_string).collect()),
            kind => kind,
        };

        // the colon of `def name:` or `def name(parameters):`
        let begins_body = text == ":"
            && matches!(
                &checked[..],
                [.., Token("def", _), _] | [.., Token("def", _), _, Token(_, Tok::Block(_))]
            );
        checked.push(Token(text, kind));
        if begins_body {
            checked.extend([Token(CHECK_FILTER, Tok::Word), Token("|", Tok::Sym)]);
        }
    }

    checked
}

/// [`add_checks`] for an interpolation, `"\(…)"`.
fn add_checks_in_string<'s>(part: StrPart<&'s str, Token<&'s str>>) -> StrPart<&'s str, Token<&'s str>> {
    match part {
        StrPart::Term(Token(text, Tok::Block(inner))) => StrPart::Term(Token(text, Tok::Block(add_checks(inner)))),
        part => part,
    }
}

/// Describes the first error.
fn compile_errors(program: &str, errors: &jaq_core::compile::Errors<&str, ()>) -> String {
    let undefined = errors.iter().find_map(|(_, errors)| errors.first());
    undefined.map_or_else(String::new, |(name, kind)| {
        format!("unknown {} {name}{}", kind.as_str(), position(program, name))
    })
}

/// Creates the error for the first unexpected part of the program.
fn unexpected(program: &str, error: Option<(&str, &str)>) -> NativeError {
    let (expected, found) = error.unwrap_or_default();
    let beginning: String = found.chars().take(MAX_QUOTED_CHARS).collect();
    let found_text = if found.is_empty() {
        "the end"
    } else {
        &format!("'{beginning}'")
    };
    syntax(format!(
        "expected {expected}, found {found_text}{}",
        position(program, found)
    ))
}

/// Formats line and column of a part of the program.
fn position(program: &str, part: &str) -> String {
    // jaq reports slices of the program, not offsets
    let start = part.as_ptr().addr().wrapping_sub(program.as_ptr().addr());
    match program.get(..start) {
        Some(before) if !part.is_empty() => {
            let line = before.matches('\n').count() + 1;
            let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
            format!(" at line {line} column {column}")
        }
        _ => String::new(),
    }
}
