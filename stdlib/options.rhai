//! Validation of the options map that many functions take.
//!
//!     import "options" as options;
//!     let options = options::checked(#{ timeout: 5 }, #{ timeout: 30, label: () });

/// Validates options and adds the defaults.
///
/// `options::checked(options: map, defaults: map) -> map`
///
/// `defaults` has a value for each allowed option. If that value is a boolean, an integer, a string or an array, the
/// option must have the same type. `timeout` must be a positive number of seconds, `label` a string. An option that is
/// `()` gets its default.
/// Errors: `argument.invalid` for an unknown option, with a suggestion, and for a value of the wrong type.
///
/// ```rhai
/// import "assert" as assert;
/// import "options" as options;
/// assert::equal(options::checked(#{ timeout: 5 }, #{ timeout: 30, tries: 3 }), #{ timeout: 5, tries: 3 });
/// let error = assert::throws(|| options::checked(#{ tomeout: 5 }, #{ timeout: 30 }), "argument.invalid");
/// assert(error.message.contains("timeout"));
/// ```
fn checked(options, defaults) {
    if type_of(options) in ["i64", "f64"] && "timeout" in defaults {
        throw errors::of_kind("argument.type", `options must be a map, such as #{ timeout: ${options} }`);
    }
    errors::check_options(options, defaults.keys());

    let complete = defaults;
    for name in options.keys() {
        if options[name] != () {
            check_value(name, options[name], defaults[name]);
            complete[name] = options[name];
        }
    }
    complete
}

private fn check_value(name, value, default_value) {
    let expected_type = switch name {
        "timeout" => "seconds",
        "label" => "string",
        _ => type_of(default_value),
    };
    let description = switch expected_type {
        "seconds" => "a number of seconds greater than 0",
        "bool" => "a boolean",
        "i64" => "an integer",
        "string" => "a string",
        "array" => "an array",
        // other defaults, such as `()`, do not determine a type
        _ => return,
    };

    let actual_type = type_of(value);
    let is_valid = if expected_type == "seconds" {
        actual_type in ["i64", "f64"] && value > 0
    } else {
        actual_type == expected_type
    };
    if !is_valid {
        let shown = if actual_type == "string" { value } else { term::compact(value) };
        throw errors::of_kind("argument.invalid", `${name} must be ${description}, not ${shown}`, #{ option: name });
    }
}
