//! The filters of programs.

use std::cmp::Ordering;

use agencysh_agency::json::parse_lenient;
use jaq_core::box_iter::box_once;
use jaq_core::native::{Filter, Fun, bome, run, unary, v};
use jaq_core::{Cv, DataT, Exn, Native, RunPtr, ValXs};
use jaq_std::ValT as _;
use regex_bites::{Captures, Regex, RegexBuilder};
use rhai::ImmutableString;

use super::arithmetic::{Error, Value};
use super::budget;
use super::value::JqValue;

/// Filters of jaq that read the environment, or the log of the process.
const EXCLUDED_FILTERS: [&str; 3] = ["env", "jn", "yn"];

/// Name of the filter that counts a step; not a valid name in programs.
pub(super) const CHECK_FILTER: &str = "!check";

/// Filters defined in jq, based on [`native_filters`].
pub(super) const JQ_DEFINITIONS: &str = r#"
def tonumber: if isnumber then . else
    (if isstring then (try fromjson catch null) else null end)
    | if isnumber then . else error("cannot be parsed as a number") end end;
def toboolean: if isboolean then . elif . == "true" then true elif . == "false" then false
    else error("cannot be parsed as a boolean") end;
def transpose: [range(map(length) | max // 0) as $i | map(.[$i])];
def in(xs): . as $key | xs | has($key);
def inside(xs): . as $part | xs | contains($part);
def index($i): indices($i)[0];
def rindex($i): indices($i)[-1];
def @json: tojson;
"#;

/// Returns jaq's filters, some of which are replaced by our own.
pub(super) fn native_filters<D>() -> impl Iterator<Item = Fun<D>>
where
    D: for<'a> DataT<V<'a> = JqValue>,
{
    let own = own_filters().into_vec();
    let replaced: Vec<&str> = own.iter().map(|(name, ..)| *name).chain(EXCLUDED_FILTERS).collect();

    let theirs = jaq_core::funs().chain(jaq_std::funs());
    let theirs = theirs.filter(move |(name, ..)| !replaced.contains(name));
    theirs.chain(own.into_iter().map(run)).chain([check_filter()])
}

/// Returns a filter that either passes its input through or halts the program. The program cannot catch the halt.
fn check_filter<D: for<'a> DataT<V<'a> = JqValue>>() -> Fun<D> {
    fn checked<'a, T: 'a>(input: T) -> ValXs<'a, T, JqValue> {
        box_once(if budget::count_step() {
            Ok(input)
        } else {
            Err(Exn::halt(1))
        })
    }

    let filter = Native::new(|cv| checked(cv.1)).with_paths(|cv| checked(cv.1));
    let filter = filter.with_update(|cv, f| {
        if budget::count_step() {
            f(cv.1)
        } else {
            box_once(Err(Exn::halt(1)))
        }
    });
    (CHECK_FILTER, v(0), filter)
}

/// Filters that jaq leaves to its value type, plus replacements for some of jaq's filters. The replaced filters write
/// to the log, run long without a budget check, or (like `matches`) fail when a later group matches further left.
fn own_filters<D: for<'a> DataT<V<'a> = JqValue>>() -> Box<[Filter<RunPtr<D>>]> {
    Box::new([
        // `debug` and `stderr` pass their input on
        ("debug_empty", v(0), |_| Box::new(std::iter::empty())),
        ("stderr_empty", v(0), |_| Box::new(std::iter::empty())),
        ("tojson", v(0), |cv| bome(Ok(cv.1.to_json().into()))),
        ("fromjson", v(0), |cv| bome(from_json(cv.1))),
        ("length", v(0), |cv| bome(length(cv.1))),
        ("has", v(1), |cv| unary(cv, |value, key| has(value, &key))),
        ("contains", v(1), |cv| {
            unary(cv, |value, part| Ok(contains(&value, &part).into()))
        }),
        ("indices", v(1), |cv| unary(cv, |value, part| indices(&value, &part))),
        ("bsearch", v(1), |cv| unary(cv, |value, target| search(value, &target))),
        ("matches", v(2), |cv| bome(match_regex(cv, RegexOutput::Matches))),
        ("split_matches", v(2), |cv| bome(match_regex(cv, RegexOutput::Both))),
        ("split_", v(2), |cv| bome(match_regex(cv, RegexOutput::Between))),
        ("range", v(3), |mut cv| {
            // The arguments are popped in reverse order.
            let (by, to, from) = (cv.0.pop_var(), cv.0.pop_var(), cv.0.pop_var());
            Box::new(range(from, to, by).map(|value| value.map_err(Exn::from)))
        }),
    ])
}

/// Implements `range(from; to; by)`. It counts its steps against the budget, since it may be infinite.
fn range(from: JqValue, to: JqValue, by: JqValue) -> impl Iterator<Item = Value> {
    let direction = by.cmp(&JqValue::Integer(0));
    let mut next = Some(from);
    std::iter::from_fn(move || {
        let current = next.take().filter(|_| budget::count_step())?;
        let is_in_range = match direction {
            Ordering::Greater => current < to,
            Ordering::Less => current > to,
            Ordering::Equal => current != to,
        };
        if !is_in_range {
            return None;
        }

        match current.clone() + by.clone() {
            Ok(sum) => next = Some(sum),
            Err(error) => return Some(Err(error)),
        }
        Some(Ok(current))
    })
}

fn from_json(value: JqValue) -> Value {
    let JqValue::Text(text) = &value else {
        return Err(Error::typ(value, "string"));
    };

    let control = budget::current_control();
    parse_lenient(text.as_bytes(), &control.cancel_check())
        .map(|value| JqValue::new(value, 0))
        .map_err(|error| Error::str(format!("cannot parse {value} as JSON: {error}")))
}

fn length(value: JqValue) -> Value {
    match &value {
        JqValue::Null => Ok(0_usize.into()),
        JqValue::Text(text) => Ok(text.chars().count().into()),
        JqValue::Integer(number) if *number < 0 => -value,
        JqValue::Integer(_) | JqValue::LargeInteger(_) => Ok(value),
        JqValue::Float(number) => Ok(number.abs().into()),
        JqValue::Bool(_) => Err(Error::str(format!("{value} has no length"))),
        _ => Ok(value.len().unwrap_or_default().into()),
    }
}

fn has(value: JqValue, key: &JqValue) -> Value {
    match (&value, key) {
        (JqValue::Object(..), JqValue::Text(key)) => Ok(value.member(key).is_some().into()),
        (JqValue::Array(..), JqValue::Integer(_) | JqValue::LargeInteger(_) | JqValue::Float(_)) => {
            let length = value.len().unwrap_or_default();
            Ok(key.as_index(length).is_some_and(|index| index < length).into())
        }
        _ => Err(Error::index(value, key.clone())),
    }
}

fn contains(value: &JqValue, part: &JqValue) -> bool {
    match (value, part) {
        (JqValue::Text(text), JqValue::Text(part)) => text.contains(part.as_str()),
        (JqValue::Array(..), JqValue::Array(..)) => {
            let mut wanted = part.clone().parts();
            wanted.all(|(_, part)| value.clone().parts().any(|(_, element)| contains(&element, &part)))
        }
        (JqValue::Object(..), JqValue::Object(..)) => part.clone().parts().all(|(key, part)| match key {
            JqValue::Text(key) => value.member(&key).is_some_and(|member| contains(&member, &part)),
            _ => false,
        }),
        _ => value == part,
    }
}

/// Returns the positions of a substring, a subarray or an element.
pub(super) fn indices(value: &JqValue, part: &JqValue) -> Value {
    match (value, part) {
        (JqValue::Null, _) => Ok(JqValue::Null),
        (JqValue::Text(text), JqValue::Text(part)) => {
            let starts = text.char_indices().enumerate().filter(|_| !part.is_empty());
            let matching = starts.filter(|(_, (at, _))| text[*at..].starts_with(part.as_str()));
            Ok(matching.map(|(index, _)| index.into()).collect())
        }
        (JqValue::Array(..), JqValue::Array(..)) => {
            let [values, part] = [value, part].map(|array| array.clone().into_seq::<Vec<_>>().unwrap_or_default());
            if part.is_empty() {
                return Ok(JqValue::Null);
            }

            let windows = values.windows(part.len()).enumerate();
            let matching = windows.filter(|(_, window)| budget::count_step() && *window == part);
            Ok(matching.map(|(index, _)| index.into()).collect())
        }
        (JqValue::Array(..), _) => {
            let matching = value.clone().parts().filter(|(_, element)| element == part);
            Ok(matching.map(|(index, _)| index).collect())
        }
        _ => Err(Error::index(value.clone(), part.clone())),
    }
}

/// Binary search: returns the index, or -1 minus the insertion index.
fn search(value: JqValue, target: &JqValue) -> Value {
    let values: Vec<JqValue> = value.into_seq().map_err(|value| Error::typ(value, "array"))?;
    match values.binary_search(target) {
        Ok(index) => Ok(index.into()),
        Err(index) => JqValue::Integer(-1) - index.into(),
    }
}

/// Parts of a string that a filter returns: matches, the text between them, or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum RegexOutput {
    Matches,
    Between,
    Both,
}

fn build_regex(regex: &str, flags: &str) -> Result<Regex, Error> {
    let mut builder = RegexBuilder::new(regex);
    for flag in flags.chars() {
        match flag {
            // These flags (find all matches, skip empty matches) do not affect how the pattern is compiled.
            'g' | 'n' => {}
            'i' => drop(builder.case_insensitive(true)),
            'm' => drop(builder.multi_line(true)),
            's' => drop(builder.dot_matches_new_line(true)),
            'l' => drop(builder.swap_greed(true)),
            'x' => drop(builder.ignore_whitespace(true)),
            'p' => drop(builder.multi_line(true).dot_matches_new_line(true)),
            other => return Err(Error::str(format!("invalid regex flag: {other}"))),
        }
    }

    builder
        .build()
        .map_err(|error| Error::str(format!("invalid regex: {error}")))
}

fn into_text(value: JqValue) -> Result<ImmutableString, Error> {
    match value {
        JqValue::Text(text) => Ok(text),
        other => Err(Error::typ(other, "string")),
    }
}

fn match_regex<D>(mut cv: Cv<'_, D>, output: RegexOutput) -> Value
where
    D: for<'a> DataT<V<'a> = JqValue>,
{
    let flags = into_text(cv.0.pop_var())?;
    let pattern = into_text(cv.0.pop_var())?;
    let regex = build_regex(&pattern, &flags)?;
    let text = into_text(cv.1)?;

    let mut parts = Vec::new();
    let mut end = 0;
    let (mut counted, mut characters) = (0, 0);
    for captures in regex.captures_iter(&text) {
        let Some(found) = captures.get(0).filter(|_| budget::count_step()) else {
            break;
        };
        if found.is_empty() && flags.contains('n') {
            continue;
        }

        // matches are in order: each character is counted once
        characters += text[counted..found.start()].chars().count();
        counted = found.start();
        if output != RegexOutput::Matches {
            parts.push(JqValue::text(&text[end..found.start()]));
            end = found.end();
        }
        if output != RegexOutput::Between {
            parts.push(groups(&regex, &captures, &text, (counted, characters)));
        }
        if !flags.contains('g') {
            break;
        }
    }

    if output != RegexOutput::Matches {
        parts.push(JqValue::text(&text[end..]));
    }
    Ok(parts.into_iter().collect())
}

/// Returns a match and its groups; `start` and `characters` are the position of the match in bytes and characters.
fn groups(regex: &Regex, captures: &Captures<'_>, text: &str, (start, characters): (usize, usize)) -> JqValue {
    let groups = captures.iter().zip(regex.capture_names()).filter_map(|(group, name)| {
        let group = group?;
        let offset = characters + text[start..group.start()].chars().count();
        let length = group.as_str().chars().count();
        let members = [
            ("offset", offset.into()),
            ("length", length.into()),
            ("string", JqValue::text(group.as_str())),
        ];
        let name = name.map(|name| ("name", JqValue::text(name)));
        let members = members.into_iter().chain(name);
        let members = members.map(|(key, value)| (key.into(), value.into_json()));
        Some(JqValue::object(members.collect(), 0))
    });
    groups.collect()
}
