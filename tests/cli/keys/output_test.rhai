//! Output of commands.

import "assert" as assert;
import "<stdlib>/output" as output;

fn test_the_default_format_prints_the_text() {
    assert::equal(term::capture(|| output::show([1], "one")), "one\n");
    assert::equal(term::capture(|| output::show([1], "")), "");
}

fn test_arguments_are_json_or_else_strings() {
    assert::equal(output::typed("7"), 7);
    assert::equal(output::typed("\"7\""), "7");
    assert::equal(output::typed("null"), ());
    assert::equal(output::typed("{broken"), "{broken");
}
