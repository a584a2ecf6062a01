import "arangosh/fs" as fs;
import "arangosh/jsunity" as jsunity;

// the same tests for two ways to store something
fn baseSuite(open) {
    let store = ();
    let removed = 0;

    js::object(#{
        setUpAll: js::function(|function__| {
            print(`setUpAll ${js::text(js::property(open, "name"))}`);
        }, #{ name: "setUpAll", constructor: true }),

        setUp: js::function(|function__| {
            store = js::invoke(open);
            js::handle(store).set("name", "orders");
            ()
        }, #{ name: "setUp", constructor: true }),

        tearDown: js::function(|function__| {
            js::handle(store).clear();
            removed += 1;
        }, #{ name: "tearDown", constructor: true }),

        tearDownAll: js::function(|function__| {
            print(`tearDownAll after ${removed} tests`);
        }, #{ name: "tearDownAll", constructor: true }),

        testMissingKey: js::function(|function__| {
            try {
                js::handle(store).get("missing");
                js::fail();
            } catch (err) {
                let err = js::caught(err);
                js::assert_instance_of(js::builtin("ArangoError"), err);
                js::assert_equal(errors::ARANGO_DOCUMENT_NOT_FOUND, js::property(err, "errorNum"));
            }
        }, #{ name: "testMissingKey", constructor: true }),

        testOverwrite: js::function(|function__| {
            js::handle(store).set("name", "users");
            js::handle(store).set("count", 5);
            js::assert_equal("users", js::handle(store).get("name"));
            js::assert_equal(5, js::handle(store).get("count"));
            js::assert_equal(
                ["count", "name"],
                { let value = js::handle(store); js::apply(js::property(value, "keys"), value, []) }
            );
        }, #{ name: "testOverwrite", constructor: true }),

        testStartsAnew: js::function(|function__| {
            js::assert_equal(
                ["name"],
                { let value = js::handle(store); js::apply(js::property(value, "keys"), value, []) }
            );
        }, #{ name: "testStartsAnew", constructor: true }),
    })
}

fn notFound(key) {
    js::arango_error(js::object(#{ errorNum: errors::ARANGO_DOCUMENT_NOT_FOUND, errorMessage: key }))
}

fn inMemory() {
    let values = js::object();
    js::object(#{
        clear: js::function(|function__| { values = js::object(); }, #{ name: "clear" }),
        get: js::function(|function__, key| {
            if !js::in_object(key, values) {
                throw notFound(key);
            }
            values[key]
        }, #{ name: "get", length: 1 }),
        keys: js::function(|function__| js::keys_of(values).sort(), #{ name: "keys" }),
        set: js::function(
            |function__, key, value| { js::set_member(values, key, value); () },
            #{ name: "set", length: 2 }
        ),
    })
}

fn inFiles() {
    let root = fs::join(js::list([fs::getTempPath(), "store"]));
    fs::makeDirectoryRecursive(root);
    let file = js::function(
        |function__, key| fs::join(js::list([root, `${js::text(key)}.json`])),
        #{ name: "file", length: 1 }
    );
    js::object(#{
        clear: js::function(|function__| fs::removeDirectoryRecursive(root, true), #{ name: "clear" }),
        get: js::function(|function__, key| {
            if !fs::exists(js::invoke(file, key)) {
                throw notFound(key);
            }
            js::parse(fs::read(js::invoke(file, key)))
        }, #{ name: "get", length: 1 }),
        keys: js::function(
            |function__| fs::list(root)
                .map(js::function(|function__, name| js::replace(name, ".json", ""), #{ length: 1 })),
            #{ name: "keys" }
        ),
        set: js::function(
            |function__, key, value| fs::write(js::invoke(file, key), js::stringify(value)),
            #{ name: "set", length: 2 }
        ),
    })
}

fn MemorySuite() {
    baseSuite(Fn("inMemory"))
}

fn FileSuite() {
    let suite = baseSuite(Fn("inFiles"));
    suite.testWritesFiles = js::function(|function__| {
        js::assert_true(fs::isFile(fs::join(js::list([fs::getTempPath(), "store", "name.json"]))));
    }, #{ constructor: true });
    js::delete(suite, "testStartsAnew");
    suite
}

jsunity::run(MemorySuite);
jsunity::run(FileSuite);
jsunity::done();
