//! Options of functions.

import "assert" as assert;
import "options" as options;

fn test_the_default_determines_the_type() {
    let defaults = #{ all: false, most: 3, name: "x", roles: ["agent"], timeout: 120, label: (), servers: () };
    let options = #{ all: true, most: 4, name: "y", roles: [], timeout: 0.5, label: "it", servers: 5 };
    assert::equal(options::checked(options, defaults), options);
    assert::equal(options::checked(#{ most: (), timeout: () }, defaults), defaults);

    for wrong in [
        #{ all: 1 }, #{ most: 4.5 }, #{ name: 4 }, #{ roles: "agent" }, #{ label: 4 },
        #{ timeout: "1" }, #{ timeout: 0 }, #{ timeout: -1.5 }, #{ timeout: true },
    ] {
        let error = assert::throws(|| options::checked(wrong, defaults), "argument.invalid");
        assert::equal(error.context.option, wrong.keys()[0]);
    }
}
