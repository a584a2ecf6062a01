// Errors of the shell and of servers have a number.

import "arangosh/fs" as fs;

try {
    fs::read(fs::join(js::list([fs::getTempPath(), "missing.json"])));
    print("never printed");
} catch (err) {
    let err = js::caught(err);
    print(js::instance_of(err, "ArangoError"), js::identical(js::property(err, "errorNum"), errors::FILE_NOT_FOUND));
}

fn conflict(key) {
    let e = js::arango_error(js::object(#{
        errorNum: errors::ARANGO_CONFLICT,
        errorMessage: `write-write conflict: ${key}`,
    }));
    e
}

const store = js::object(#{ version: 3 });

fn replace(expected, value) {
    if !js::identical(global::store.version, expected) {
        throw conflict("version");
    }
    global::store.version = value;
}

// try until it works, but only after conflicts
let expected = 1;
let conflicts = 0;
loop {
    try {
        replace(expected, 10);
        break;
    } catch (err) {
        let err = js::caught(err);
        if !js::identical(js::property(err, "errorNum"), 1200) {
            throw err;
        }
        conflicts += 1;
        expected += 1;
    }
}
print(`written after ${conflicts} conflicts: ${js::text(store.version)}`);

fn describe(action) {
    try {
        js::invoke(action);
        return "fine";
    } catch (ex) {
        let ex = js::caught(ex);
        {
            let value = js::property(ex, "errorNum");
            if js::identical(value, errors::ARANGO_CONFLICT) {
                return `conflict (${js::text(js::property(ex, "errorMessage"))})`;
            } else if value == () {
                return `another error (${js::text(js::property(ex, "message"))})`;
            } else {
                return `number ${js::text(js::property(ex, "errorNum"))}`;
            }
        }
    }
}

js::print_line(describe(js::function(|function__| replace(0, 0), #{})));
js::print_line(describe(js::function(|function__| replace(10, 0), #{})));
js::print_line(describe(js::function(|function__| {
    throw js::error("no number");
}, #{})));
js::print_line(describe(js::function(|function__| {
    throw js::arango_error(js::object(#{ errorNum: errors::FORBIDDEN, errorMessage: "no" }));
}, #{})));
print(js::text(conflict("x")));
