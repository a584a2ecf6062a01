//! Methods of Rhai that change their receiver.

/// Methods that return `()`: the name, the argument counts, and the method that returns a changed copy instead.
///
/// `set` is omitted, because agency handles have a `set` method with the same number of arguments.
const WITHOUT_RESULT: &[(&str, &[usize], Option<&str>)] = &[
    ("append", &[1], None),
    ("chop", &[1], None),
    ("clear", &[0], None),
    ("crop", &[1, 2], Some("sub_string")),
    ("dedup", &[0, 1], None),
    ("fill_with", &[1], None),
    ("insert", &[2], None),
    ("make_lower", &[0], Some("to_lower")),
    ("make_upper", &[0], Some("to_upper")),
    ("mixin", &[1], None),
    ("pad", &[2], None),
    ("push", &[1], None),
    ("replace", &[2], Some("replaced")),
    ("reverse", &[0], Some("reversed")),
    ("sort", &[0, 1], Some("order")),
    ("sort_by", &[1], Some("order_by")),
    ("sort_desc", &[0], Some("order_desc")),
    ("splice", &[2, 3], None),
    ("trim", &[0], Some("trimmed")),
    ("truncate", &[1], None),
];

/// Methods that return what they remove, each with its argument count.
const REMOVING: &[(&str, usize)] = &[("drain", 1), ("pop", 0), ("remove", 1), ("retain", 1), ("shift", 0)];

pub(crate) fn returns_unit(method: &str, arguments: usize) -> bool {
    WITHOUT_RESULT
        .iter()
        .any(|(name, counts, _)| *name == method && counts.contains(&arguments))
}

pub(crate) fn changes_receiver(method: &str, arguments: usize) -> bool {
    returns_unit(method, arguments) || REMOVING.contains(&(method, arguments))
}

/// Returns the method that takes the same arguments and returns a changed copy.
pub(crate) fn copying_method(method: &str) -> Option<&'static str> {
    let (_, _, copying) = WITHOUT_RESULT.iter().find(|(name, ..)| *name == method)?;
    *copying
}
