//! Converts maps to command-line arguments and back.

use agencysh_runtime::prelude::*;

use crate::system::process::program_arguments::{argument_strings, scalar_to_string};

/// Keys for arguments without a name.
const SWITCHES: &str = "commandSwitches";
const POSITIONAL: &str = "flatCommands";
/// Maximum number of colon-separated keys in an argument name such as `a:b:c`.
const MAX_DEPTH: usize = 32;

/// Appends `--name value`, or `--name=value` with `equals`. For the value `()`, it appends only `--name`.
fn push_option(argv: &mut Vec<String>, name: &str, value: &Dynamic, equals: bool) -> Result<()> {
    if value.is_unit() {
        argv.push(format!("--{name}"));
        return Ok(());
    }

    let value = scalar_to_string(value, &format!("the value of '{name}'"))?;
    if equals {
        argv.push(format!("--{name}={value}"));
    } else {
        argv.extend([format!("--{name}"), value]);
    }
    Ok(())
}

/// Appends switches; single-letter switches are joined into one argument at the end.
fn push_switches(argv: &mut Vec<String>, switches: &[Dynamic]) -> Result<()> {
    let mut letters = String::new();
    for switch in switches {
        let switch = scalar_to_string(switch, "each command switch")?;
        if switch.chars().count() == 1 {
            letters.push_str(&switch);
        } else {
            argv.push(switch);
        }
    }

    if !letters.is_empty() {
        argv.push(letters);
    }
    Ok(())
}

/// Inserts a value at a name whose colons separate the keys of nested maps.
fn insert(map: &mut Map, name: &str, value: &str) -> Result<()> {
    ensure!(
        name.matches(':').count() < MAX_DEPTH,
        "a name has at most {MAX_DEPTH} levels, not as many as {name:.40}..."
    );
    insert_nested(map, name, name, value)
}

/// The recursive step of `insert`. `keys` is the part of `name` that remains to be followed.
fn insert_nested(map: &mut Map, keys: &str, name: &str, value: &str) -> Result<()> {
    let Some((key, rest)) = keys.split_once(':') else {
        insert_value(map, keys, parse_scalar(value));
        return Ok(());
    };

    let inner = map.entry(key.into()).or_insert_with(|| Map::new().into());
    let mut inner = inner.as_map_mut().map_err(|_| {
        NativeError::bad_parameter(format!(
            "--{name} conflicts with an argument that already sets a parent key to a value"
        ))
    })?;
    insert_nested(&mut inner, rest, name, value)
}

/// Inserts a value. Several values with the same name become an array.
fn insert_value(map: &mut Map, name: &str, value: Dynamic) {
    match map.get_mut(name) {
        None => {
            map.insert(name.into(), value);
        }
        Some(previous) => {
            if !previous.is_array() {
                *previous = vec![previous.take()].into();
            }
            if let Ok(mut values) = previous.as_array_mut() {
                values.push(value);
            }
        }
    }
}

/// Converts an argument to a boolean or an integer if it is one.
fn parse_scalar(value: &str) -> Dynamic {
    match value {
        "true" => true.into(),
        "false" => false.into(),
        text => text
            .parse::<INT>()
            .map_or_else(|_| text.to_owned().into(), Dynamic::from),
    }
}

#[natives("process")]
pub(crate) mod natives {
    /// Converts a map to command-line arguments.
    ///
    /// `process::to_argv(map: map, equals?: boolean) -> array`
    ///
    /// Each key becomes `--key` followed by its value; `()` gives the key alone, an array one pair per value. With
    /// `equals` a pair is one argument, `--key=value`. The arrays `flatCommands` and `commandSwitches` hold arguments
    /// without a key; single letters in `commandSwitches` are joined.
    /// Errors: `argument.type` (10) for values other than strings, numbers, booleans, arrays and `()`.
    /// arangosh equivalent: `internal.toArgv(map, equals)`.
    ///
    /// ```rhai
    /// assert::equal(process::to_argv(#{ a: true, b: ["x", 5] }), ["--a", "true", "--b", "x", "--b", "5"]);
    /// assert::equal(process::to_argv(#{ a: 1 }, true), ["--a=1"]);
    /// ```
    fn to_argv(map: Map, equals: Option<bool>) -> Result<Array> {
        let equals = equals.unwrap_or_default();
        let mut argv = Vec::new();
        for (key, value) in &map {
            let value = &crate::to_plain(value);
            match (key.as_str(), value.read_lock::<Array>()) {
                (POSITIONAL, Some(arguments)) => {
                    for argument in arguments.iter() {
                        argv.push(scalar_to_string(argument, "each flat command")?);
                    }
                }
                (SWITCHES, Some(switches)) => push_switches(&mut argv, &switches)?,
                (POSITIONAL | SWITCHES, None) => return Err(wrong_type(key, "an array", value)),
                (_, Some(values)) => {
                    for value in values.iter() {
                        push_option(&mut argv, key, value, equals)?;
                    }
                }
                (_, None) => push_option(&mut argv, key, value, equals)?,
            }
        }

        Ok(argv.into_iter().map(Dynamic::from).collect())
    }

    /// Converts command-line arguments to a map.
    ///
    /// `process::parse_argv(args: array) -> map`
    ///
    /// `--name value` becomes a member, several with the same name an array, `--a:b value` a nested map. Booleans and
    /// integers are converted. `--name` without a value and the letters of `-xyz` are collected in the array
    /// `commandSwitches`. Everything else goes into `flatCommands`, including all arguments after `--`. Each of these
    /// arrays is omitted if it is empty.
    /// Errors: `argument.invalid` (10) when `--a:b` follows a value of `--a`; `argument.type` (10).
    /// arangosh equivalent: `internal.parseArgv(args, start)`, which fails if the last argument is a `--name`.
    ///
    /// ```rhai
    /// let parsed = process::parse_argv(["s", "--n", "5", "-v"]);
    /// assert::equal(parsed, #{ n: 5, commandSwitches: ["v"], flatCommands: ["s"] });
    /// ```
    fn parse_argv(args: Array) -> Result<Map> {
        let argv = argument_strings(&args.into())?;

        let mut map = Map::new();
        let mut switches = Array::new();
        let mut positional = Array::new();
        let mut argv = argv.into_iter().peekable();
        while let Some(argument) = argv.next() {
            if argument == "--" {
                positional.extend(argv.by_ref().map(Dynamic::from));
            } else if let Some(name) = argument.strip_prefix("--") {
                match argv.next_if(|next| !next.starts_with('-')) {
                    Some(value) => insert(&mut map, name, &value)?,
                    None => switches.push(name.into()),
                }
            } else if let Some(letters) = argument.strip_prefix('-').filter(|rest| !rest.is_empty()) {
                switches.extend(letters.chars().map(|letter| Dynamic::from(letter.to_string())));
            } else {
                positional.push(argument.into());
            }
        }

        if !switches.is_empty() {
            map.insert(SWITCHES.into(), switches.into());
        }
        if !positional.is_empty() {
            map.insert(POSITIONAL.into(), positional.into());
        }
        Ok(map)
    }
}
