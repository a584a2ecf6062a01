//! The methods of strings. Positions and lengths count UTF-16 code units.

use rhai::{Dynamic, INT, ImmutableString};
use unicode_normalization::UnicodeNormalization;

use crate::text::characters::{Characters, half_pair, unit_count};
use crate::text::locale::CollationOptions;
use crate::text::regex::RegExp;
use crate::text::regex_methods;
use crate::values::coercion::{clamped_index, relative_index, to_integer, to_number, to_string, to_string_or};
use crate::values::convert::from_index;
use crate::values::number::{is_white_space, number_to_string};
use crate::{Call, MethodResult, Result, arg, check_limit, error, run_of};

/// Maximum length of strings that `repeat`, `padStart` and `padEnd` create, in bytes.
const MAX_STRING_BYTES: usize = 1 << 30;

/// Fails before a string of this many bytes is created, if it is too long for JavaScript or for the run.
fn check_length(ctx: &Call, bytes: usize) -> Result<()> {
    if bytes > MAX_STRING_BYTES {
        return Err(error::range_error(ctx, "Invalid string length"));
    }
    check_limit(ctx, "a string", bytes, run_of(ctx)?.limits.string_size)
}

/// The characters that `padStart` and `padEnd` add.
fn padding(ctx: &Call, text: &str, args: &[Dynamic]) -> Result<String> {
    let length = clamped_index(ctx, arg(args, 0), usize::MAX, 0)?;
    check_length(ctx, length)?;
    let filler = to_string_or(ctx, arg(args, 1), " ")?;

    let missing = length.saturating_sub(unit_count(text));
    let units: Vec<u16> = filler.encode_utf16().cycle().take(missing).collect();
    String::from_utf16(&units).map_err(|_| half_pair(ctx))
}

/// `text.normalize(form)`
fn normalize(ctx: &Call, text: &str, form: &Dynamic) -> Result<String> {
    match to_string_or(ctx, form, "NFC")?.as_str() {
        "NFC" => Ok(text.nfc().collect()),
        "NFD" => Ok(text.nfd().collect()),
        "NFKC" => Ok(text.nfkc().collect()),
        "NFKD" => Ok(text.nfkd().collect()),
        _ => Err(error::range_error(
            ctx,
            "the normalization form must be NFC, NFD, NFKC or NFKD",
        )),
    }
}

/// What a negative index means to a method.
#[derive(Clone, Copy)]
enum NegativeIndex {
    FromEnd,
    OutOfRange,
}

/// Returns the character at a position in a text of this `length`; `None` if that is out of range.
fn character_at<'a>(
    ctx: &Call,
    text: &'a Characters,
    length: usize,
    position: &Dynamic,
    negative: NegativeIndex,
) -> Result<Option<&'a str>> {
    let index = to_integer(ctx, position)?;
    let is_before_start = match negative {
        NegativeIndex::FromEnd => index < 0 && index.unsigned_abs() > length as u64,
        NegativeIndex::OutOfRange => index < 0,
    };
    if is_before_start {
        return Ok(None);
    }
    text.at(ctx, relative_index(ctx, position, length, 0)?)
}

/// `charCodeAt`, or `codePointAt` if it `joins_pair`. Returns `None` if the position is negative or past the end.
fn code_at(ctx: &Call, text: &Characters, position: &Dynamic, joins_pair: bool) -> Result<Option<INT>> {
    let index = usize::try_from(to_integer(ctx, position)?).ok();
    let Some((letter, is_second_half)) = index.and_then(|index| text.character(index)) else {
        return Ok(None);
    };

    if joins_pair && !is_second_half {
        return Ok(Some(u32::from(letter).into()));
    }
    let unit = letter.encode_utf16(&mut [0; 2])[usize::from(is_second_half)];
    Ok(Some(unit.into()))
}

/// `text.lastIndexOf(wanted, position)`: the last match that begins at or before `position`. It may extend beyond it.
fn last_index_of(ctx: &Call, text: &Characters, wanted: &Dynamic, position: &Dynamic) -> Result<Option<usize>> {
    let wanted = to_string(ctx, wanted)?;
    let position = to_number(ctx, position)?;
    // An omitted position converts to NaN, and means the end. The cast turns a negative one into 0.
    let last_start = if position.is_nan() {
        text.len()
    } else {
        text.place(text.count().min(position as usize)).offset
    };

    let mut starts = (0..=last_start).rev().filter(|start| text.is_char_boundary(*start));
    let found = starts.find(|&start| text[start..].starts_with(wanted.as_str()));
    Ok(found.map(|offset| text.position(offset)))
}

/// `text.repeat(count)`
fn repeat(ctx: &Call, text: &str, count: &Dynamic) -> Result<String> {
    let count = to_number(ctx, count)?;
    // JavaScript drops the fraction first, so -0.5 is a valid count of 0.
    if count <= -1.0 || count.is_infinite() {
        let message = format!("Invalid count value: {}", number_to_string(count));
        return Err(error::range_error(ctx, &message));
    }
    check_length(ctx, text.len().saturating_mul(count as usize))?;
    Ok(text.repeat(count as usize))
}

/// Calls a method of strings; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, text: &ImmutableString, name: &str, args: &[Dynamic]) -> MethodResult {
    let first = arg(args, 0);
    let second = arg(args, 1);
    let characters = &Characters::of(ctx, text);
    let length = characters.count();
    // These read an argument as a position, with a default for `undefined`. A negative one is 0 for `clamped`, and
    // counts from the end for `relative`. `offset` is like `clamped`, but gives bytes.
    let clamped = |index: &Dynamic, default: usize| clamped_index(ctx, index, length, default);
    let relative = |index: &Dynamic, default: usize| relative_index(ctx, index, length, default);
    let offset = |index: &Dynamic, default: usize| clamped(index, default).map(|index| characters.offset(index));

    let result = match name {
        "at" => character_at(ctx, characters, length, first, NegativeIndex::FromEnd)?.map_or(Dynamic::UNIT, Into::into),
        "charAt" => character_at(ctx, characters, length, first, NegativeIndex::OutOfRange)?
            .unwrap_or("")
            .into(),
        "charCodeAt" | "codePointAt" => {
            let joins_pair = name == "codePointAt";
            match code_at(ctx, characters, first, joins_pair)? {
                Some(code) => code.into(),
                None if joins_pair => Dynamic::UNIT,
                None => f64::NAN.into(),
            }
        }
        "endsWith" | "includes" | "startsWith" if RegExp::of(first).is_some() => {
            return Err(error::type_error(
                ctx,
                &format!("the argument of {name} must not be a regular expression"),
            ));
        }
        "search" => regex_methods::search(ctx, characters, first)?,
        "indexOf" | "index_of" => {
            let start = offset(second, 0)?;
            let found = text[start..].find(to_string(ctx, first)?.as_str());
            from_index(found.map(|found| characters.position(start + found)))
        }
        "lastIndexOf" => from_index(last_index_of(ctx, characters, first, second)?),
        "includes" | "contains" => text[offset(second, 0)?..]
            .contains(to_string(ctx, first)?.as_str())
            .into(),
        "startsWith" | "endsWith" => {
            let is_start = name == "startsWith";
            let place = characters.place(clamped(second, if is_start { 0 } else { length })?);
            let wanted = to_string(ctx, first)?;
            let is_found = if place.is_second_half {
                wanted.is_empty()
            } else if is_start {
                text[place.offset..].starts_with(wanted.as_str())
            } else {
                text[..place.offset].ends_with(wanted.as_str())
            };
            is_found.into()
        }
        "substring" => {
            let start = clamped(first, 0)?;
            let end = clamped(second, length)?;
            characters.slice(ctx, start.min(end), start.max(end))?.into()
        }
        "substr" => {
            let start = relative(first, 0)?;
            characters.slice(ctx, start, start + clamped(second, length)?)?.into()
        }
        "slice" => characters
            .slice(ctx, relative(first, 0)?, relative(second, length)?)?
            .into(),
        "padStart" => format!("{}{text}", padding(ctx, text, args)?).into(),
        "padEnd" => format!("{text}{}", padding(ctx, text, args)?).into(),
        "repeat" => repeat(ctx, text, first)?.into(),
        "concat" => {
            let parts = args
                .iter()
                .map(|part| to_string(ctx, part))
                .collect::<Result<Vec<_>>>()?;
            format!("{text}{}", parts.concat()).into()
        }
        "localeCompare" => {
            let options = CollationOptions::read(ctx, second, arg(args, 2))?;
            let order = options.key(text).cmp(&options.key(&to_string(ctx, first)?));
            Dynamic::from_int(order as INT)
        }
        "normalize" => normalize(ctx, text, first)?.into(),
        "toUpperCase" | "toLocaleUpperCase" | "to_upper" => text.to_uppercase().into(),
        "toLowerCase" | "toLocaleLowerCase" | "to_lower" => text.to_lowercase().into(),
        "toString" | "valueOf" => text.clone().into(),
        "trim" => text.trim_matches(is_white_space).into(),
        "trimStart" | "trimLeft" => text.trim_start_matches(is_white_space).into(),
        "trimEnd" | "trimRight" => text.trim_end_matches(is_white_space).into(),
        "split" => regex_methods::split(ctx, characters, first, second)?,
        "match" => regex_methods::match_pattern(ctx, characters, first)?,
        "matchAll" => regex_methods::match_all(ctx, characters, first)?,
        "replace" | "replaceAll" => regex_methods::replace(ctx, characters, first, second, name == "replaceAll")?,
        _ => return Ok(None),
    };
    Ok(Some(result))
}
