//! The options on the command line of a server.

use std::ffi::OsStr;

/// Name of an option without dashes and value; `None` if the argument is a value.
fn option_name(argument: &impl AsRef<OsStr>) -> Option<String> {
    let text = argument.as_ref().to_string_lossy();
    let name = text.strip_prefix("--")?;
    Some(name.split('=').next().unwrap_or_default().to_owned())
}

/// Replaces all options in `old` that occur in `new`, and appends `new`.
pub(crate) fn replace_options<T: AsRef<OsStr> + Clone>(old: &[T], new: &[T]) -> Vec<T> {
    let new_names: Vec<String> = new.iter().filter_map(option_name).collect();
    let mut arguments = Vec::new();
    let mut is_replaced = false;
    for argument in old {
        // A value has no name, and is kept or removed together with the option before it.
        if let Some(name) = option_name(argument) {
            is_replaced = new_names.contains(&name);
        }
        if !is_replaced {
            arguments.push(argument.clone());
        }
    }

    arguments.extend(new.iter().cloned());
    arguments
}
