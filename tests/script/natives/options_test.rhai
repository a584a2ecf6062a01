//! `errors::check_options`, in a script and in the standard library.

const DECLARED = #{ count: "integer", to: "Server | string", roles: #{ type: "array", "default": ["agent"] } };

fn checked(options) { errors::check_options(options, global::DECLARED) }

fn test_the_result_has_every_option() {
    assert::equal(checked(#{}), #{ count: (), to: (), roles: ["agent"] });
    assert::equal(checked(#{ to: "dbserver1", roles: () }), #{ count: (), to: "dbserver1", roles: ["agent"] });
    assert::equal(type_of(checked(#{ count: 2.0 }).count), "i64");
    assert::equal(errors::check_options(#{ first: 1 }, ["first", "second"]), #{ first: 1, second: () });
}

fn test_each_call_gets_its_own_default() {
    let options = checked(#{});
    options.roles.push("dbserver");
    assert::equal(checked(#{}).roles, ["agent"]);
}

fn test_objects_and_trees_count_as_maps() {
    assert::equal(checked(js::object(#{ count: 2 })).count, 2);
    assert::equal(checked(json::tree(`{"count": 2}`)).count, 2);
}

fn test_an_error_names_the_mistake() {
    let error = assert::throws(|| checked(#{ cuont: 1 }), "argument.invalid");
    assert::equal(error.message, "unknown option 'cuont': did you mean 'count'?");

    error = assert::throws(|| checked(#{ to: 1 }), "argument.type");
    assert::equal(error.message, "option 'to' must be a server or a string, not an integer");

    error = assert::throws(|| checked(5), "argument.type");
    assert::equal(error.message, "options must be a map, such as #{ timeout: 5 }, not an integer");

    let misplaced = #{ numberOfShards: 3 };
    error = assert::throws(|| db::create("orders", #{}, misplaced), "argument.invalid");
    assert::contains(error.message, "; other keys belong in the properties");
}

fn test_a_malformed_declaration_is_an_error() {
    for declaration in [true, "", "bool", "string | text", #{}, #{ type: 1 }, #{ type: "boolean", fallback: true }] {
        assert::throws(|| errors::check_options(#{}, #{ wait: declaration }), "argument.invalid");
    }
    assert::throws(|| errors::check_options(#{}, #{ wait: #{ type: "boolean", "default": 1 } }), "argument.type");
    assert::throws(|| errors::check_options(#{}, "wait"), "argument.type");
}
