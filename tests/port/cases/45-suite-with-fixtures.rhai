import "arangosh/fs" as fs;
import "arangosh/jsunity" as jsunity;

// the same tests for two ways to store something
fn baseSuite(open) {
    let store = ();
    let removed = 0;

    js::object(#{
        setUpAll: || {
            print(`setUpAll ${js::text(js::property(open, "name"))}`);
        },

        setUp: || {
            store = js::invoke(open);
            js::handle(store).set("name", "orders");
            ()
        },

        tearDown: || {
            js::handle(store).clear();
            removed += 1;
        },

        tearDownAll: || {
            print(`tearDownAll after ${removed} tests`);
        },

        testMissingKey: || {
            try {
                js::handle(store).get("missing");
                js::fail();
            } catch (err) {
                let err = js::caught(err);
                js::assert_instance_of(js::builtin("ArangoError"), err);
                js::assert_equal(errors::ARANGO_DOCUMENT_NOT_FOUND, err.errorNum);
            }
        },

        testOverwrite: || {
            js::handle(store).set("name", "users");
            js::handle(store).set("count", 5);
            js::assert_equal("users", js::handle(store).get("name"));
            js::assert_equal(5, js::handle(store).get("count"));
            js::assert_equal(
                ["count", "name"],
                { let value = js::handle(store); js::apply(js::property(value, "keys"), value, []) }
            );
        },

        testStartsAnew: || {
            js::assert_equal(
                ["name"],
                { let value = js::handle(store); js::apply(js::property(value, "keys"), value, []) }
            );
        },
    })
}

fn notFound(key) {
    js::arango_error(js::object(#{ errorNum: errors::ARANGO_DOCUMENT_NOT_FOUND, errorMessage: key }))
}

fn inMemory() {
    let values = js::object();
    js::object(#{
        clear: || { values = js::object(); },
        get: |key| {
            if !js::in_object(key, values) {
                throw notFound(key);
            }
            values[key]
        },
        keys: || js::keys_of(values).sort(),
        set: |key, value| { js::set_member(values, key, value); () },
    })
}

fn inFiles() {
    let root = fs::join(js::list([fs::getTempPath(), "store"]));
    fs::makeDirectoryRecursive(root);
    let file = |key| fs::join(js::list([root, `${js::text(key)}.json`]));
    js::object(#{
        clear: || fs::removeDirectoryRecursive(root, true),
        get: |key| {
            if !fs::exists(js::invoke(file, key)) {
                throw notFound(key);
            }
            js::parse(fs::read(js::invoke(file, key)))
        },
        keys: || fs::list(root).map(|name| js::replace(name, ".json", "")),
        set: |key, value| fs::write(js::invoke(file, key), js::stringify(value)),
    })
}

fn MemorySuite() {
    baseSuite(Fn("inMemory"))
}

fn FileSuite() {
    let suite = baseSuite(Fn("inFiles"));
    suite.testWritesFiles = || {
        js::assert_true(fs::isFile(fs::join(js::list([fs::getTempPath(), "store", "name.json"]))));
    };
    js::delete(suite, "testStartsAnew");
    suite
}

jsunity::run(MemorySuite);
jsunity::run(FileSuite);
jsunity::done();
