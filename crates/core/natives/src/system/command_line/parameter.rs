//! An argument or option of a declared command line.

use std::collections::BTreeSet;

use agencysh_runtime::prelude::*;
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgAction, ArgMatches, value_parser};

/// A parameter's definition for clap, with what is needed to turn its parsed values into a script value.
#[derive(Debug, Clone)]
pub(super) struct ScriptParameter {
    /// Its key in the parsed map.
    pub(super) name: String,
    value_type: ValueType,
    repeated: bool,
    clap: Arg,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ValueType {
    Text,
    Integer,
    Number,
}

impl ScriptParameter {
    /// Reads the declaration of a positional argument. A `trailing` one takes all words after `--`, so it is repeated.
    pub(super) fn argument(map: Map) -> Result<Self> {
        let options = CallOptions::with_keys(map, &["name", "help", "required", "repeated", "trailing", "kind"])?;
        let parameter = Self::new(&options)?;

        let clap = parameter.clap.value_name(parameter.name.to_uppercase());
        let clap = clap.required(options.is_set("required")?);
        let (clap, repeated) = if options.is_set("trailing")? {
            (clap.last(true), true)
        } else {
            (clap.allow_negative_numbers(true), parameter.repeated)
        };

        let clap = if repeated {
            clap.action(ArgAction::Append).num_args(1..)
        } else {
            clap
        };

        Ok(Self {
            clap,
            repeated,
            ..parameter
        })
    }

    /// Reads the declaration of a named option, such as `--dry-run` for the name `dry_run`.
    ///
    /// The key `value` is the placeholder in the help, such as `FILE`, whereas `values` lists the allowed values.
    pub(super) fn option(map: Map) -> Result<Self> {
        let known = &[
            "name", "short", "help", "value", "default", "values", "kind", "repeated",
        ];
        let options = CallOptions::with_keys(map, known)?;

        let parameter = Self::new(&options)?;
        let name = &parameter.name;
        let value_type = parameter.value_type;
        let repeated = parameter.repeated;
        let short = options
            .string("short")?
            .map(|text| short_name(name, &text))
            .transpose()?;
        let clap = parameter.clap.long(name.replace('_', "-")).short(short);

        let default = options.value("default")?.map(ToString::to_string);
        let values = options.strings("values")?.unwrap_or_default();
        // Without a placeholder the option is a flag.
        let Some(placeholder) = options.string("value")? else {
            let takes_value = repeated || default.is_some() || !values.is_empty();
            ensure!(
                !takes_value && value_type == ValueType::Text,
                "option '{name}' needs `value`, the placeholder of its value"
            );
            return Ok(Self {
                clap: clap.action(ArgAction::SetTrue),
                ..parameter
            });
        };

        if let Some(default) = &default
            && !is_valid_default(default, value_type, &values)
        {
            bail!("option '{name}' cannot have the default '{default}'");
        }

        let mut clap = clap.value_name(placeholder);
        if value_type == ValueType::Text && !values.is_empty() {
            clap = clap.value_parser(PossibleValuesParser::new(values));
        }
        if repeated {
            clap = clap.action(ArgAction::Append);
        }
        if let Some(default) = default {
            clap = clap.default_value(default);
        }

        Ok(Self { clap, ..parameter })
    }

    /// Reads the common keys of arguments and options.
    fn new(options: &CallOptions) -> Result<Self> {
        let name = options.string("name")?.unwrap_or_default();
        ensure!(
            is_valid_name(&name),
            "invalid name '{name}': use lower-case letters, digits and _"
        );

        // The colon avoids clashes with agencysh's own options.
        let clap = Arg::new(format!("script:{name}"));
        let clap = clap.help(options.string("help")?.unwrap_or_default());
        let (value_type, clap) = match options.string("kind")?.as_deref() {
            None | Some("text") => (ValueType::Text, clap),
            Some("integer") => (ValueType::Integer, clap.value_parser(value_parser!(i64))),
            Some("number") => (ValueType::Number, clap.value_parser(value_parser!(f64))),
            Some(other) => bail!("unknown kind '{other}', expected text, integer or number"),
        };

        let clap = clap.allow_negative_numbers(value_type != ValueType::Text);
        Ok(Self {
            name,
            value_type,
            repeated: options.is_set("repeated")?,
            clap,
        })
    }

    /// Converts the parameter for clap; `position` is its order in the help.
    pub(super) fn as_clap(&self, position: usize) -> Arg {
        self.clap.clone().display_order(position)
    }

    /// Returns the parsed value.
    pub(super) fn value(&self, matches: &ArgMatches) -> Dynamic {
        let id = self.clap.get_id().as_str();
        if matches!(self.clap.get_action(), ArgAction::SetTrue) {
            return matches.get_flag(id).into();
        }

        let mut values: Vec<Dynamic> = match self.value_type {
            ValueType::Text => parsed_values::<String>(matches, id),
            ValueType::Integer => parsed_values::<i64>(matches, id),
            ValueType::Number => parsed_values::<f64>(matches, id),
        };
        if self.repeated {
            values.into()
        } else {
            values.pop().unwrap_or(Dynamic::UNIT)
        }
    }
}

/// Returns whether an option would accept its own default. `allowed` restricts only text, and only if it is not empty.
fn is_valid_default(default: &str, value_type: ValueType, allowed: &[String]) -> bool {
    match value_type {
        ValueType::Text => allowed.is_empty() || allowed.iter().any(|value| value.as_str() == default),
        ValueType::Integer => default.parse::<i64>().is_ok(),
        ValueType::Number => default.parse::<f64>().is_ok(),
    }
}

fn is_valid_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && name
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_')
}

fn parsed_values<T: Clone + Send + Sync + 'static + Into<Dynamic>>(matches: &ArgMatches, id: &str) -> Vec<Dynamic> {
    matches
        .get_many::<T>(id)
        .into_iter()
        .flatten()
        .map(|value| value.clone().into())
        .collect()
}

/// Checks that names are unique, that required arguments precede optional ones, and that repeated and trailing ones
/// come last.
pub(super) fn check_parameters(parameters: &[ScriptParameter]) -> Result<()> {
    // These are the names of clap's own options.
    let mut names = BTreeSet::from(["help", "version"]);
    let mut letters = BTreeSet::from(['h', 'V']);
    let mut previous: Option<&ScriptParameter> = None;
    for parameter in parameters {
        let name = parameter.name.as_str();
        ensure!(names.insert(name), "the name '{name}' is taken");
        if let Some(letter) = parameter.clap.get_short() {
            ensure!(letters.insert(letter), "the letter '{letter}' of '{name}' is taken");
        }
        if !parameter.clap.is_positional() {
            continue;
        }

        ensure!(
            previous.is_none_or(|previous| may_follow(parameter, previous)),
            "the argument '{name}' cannot come here: required ones come first, repeated and trailing ones last"
        );
        previous = Some(parameter);
    }

    Ok(())
}

/// Returns whether a positional argument may come directly after `previous`.
fn may_follow(argument: &ScriptParameter, previous: &ScriptParameter) -> bool {
    // clap calls a trailing argument "last".
    if previous.clap.is_last_set() {
        return false;
    }
    if previous.repeated && !argument.clap.is_last_set() {
        return false;
    }
    previous.clap.is_required_set() || !argument.clap.is_required_set()
}

fn short_name(name: &str, text: &str) -> Result<char> {
    let mut letters = text.chars();
    match (letters.next(), letters.next()) {
        (Some(letter), None) if letter.is_ascii_alphanumeric() => Ok(letter),
        _ => bail!("'{text}' of option '{name}' is not a letter"),
    }
}
