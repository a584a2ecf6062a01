//! CommonJS at run time: `js::require`, `js::current_module`, `js::globals`.

use agencysh::{Host, HostError};
use tempfile::TempDir;

const SHAPES: &str = r#"
    export const sides = 4;
    fn area(a) { `one ${a}` }
    fn area(a, b, c) { `three ${a}|${b}|${c}` }
    private fn hidden() { 1 }
    let unit = #{ names: ["cm"] };
    fn call_() { this.sides }
    export unit as units;
    fn size_() { global::FACTOR }
    fn get_size(rest) { rest }
    const FACTOR = 10;
    let offset = 1;
    export const scale = |x| x * global::FACTOR + offset;
    export let late = "first";
    late = "last";
    fn raise(value) { throw value; }
    fn run(action) { js::invoke(action) }
    fn fail() { [1][7] }
    fn place() { || [js::script_file(), js::script_dir(), js::current_module().id] }
    let globals = js::globals();
    globals.loads = (globals.loads ?? 0) + 1;
"#;

/// A folder with `lib/shapes.rhai` and other files.
fn folder(files: &[(&str, &str)]) -> TempDir {
    let folder = TempDir::new().unwrap();
    for (name, text) in [("lib/shapes.rhai", SHAPES)].iter().chain(files) {
        let path = folder.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    folder
}

fn run(folder: &TempDir, script: &str) -> Result<String, HostError> {
    let path = folder.path().join("main.rhai");
    std::fs::write(&path, script).unwrap();

    let outcome = Host::builder().build().unwrap().run_file(path)?;
    Ok(outcome.value.to_string())
}

/// Checks pairs of a script and its value. In scripts, `SHAPES` stands for the `require` of that module.
#[track_caller]
fn assert_results(files: &[(&str, &str)], cases: &[(&str, &str)]) {
    let folder = folder(files);
    for (code, expected) in cases {
        let script = code.replace("SHAPES", r#"js::require("./lib/shapes")"#);
        let actual = run(&folder, &script).unwrap_or_else(|error| panic!("{code}: {error}"));
        assert_eq!(actual, *expected, "{code}");
    }
}

#[test]
fn the_object_has_the_exports_in_their_order() {
    assert_results(
        &[],
        &[
            (
                "js::keys(SHAPES).join()",
                "sides,area,call,units,size_,get_size,scale,late,raise,run,fail,place",
            ),
            ("SHAPES.units.names.concat(1).join()", "cm,1"),
            ("SHAPES.late", "last"),
            (
                "let shapes = SHAPES; shapes.sides = 5; js::apply_method(SHAPES, \"call\", [])",
                "5",
            ),
        ],
    );
}

#[test]
fn the_conventions_of_arangosh_do_not_apply_to_other_modules() {
    assert_results(
        &[],
        &[
            ("SHAPES.get_size(1, 2)", "1"),
            (
                "try { js::apply_method(SHAPES, \"none\", []); } catch (e) { return e.name; }",
                "TypeError",
            ),
        ],
    );
}

#[test]
fn overloads_lose_no_argument_that_one_of_them_takes() {
    assert_results(
        &[],
        &[
            ("SHAPES.area()", "one "),
            ("SHAPES.area(1)", "one 1"),
            ("SHAPES.area(1, 2)", "three 1|2|"),
            ("SHAPES.area(1, 2, 3, 4)", "three 1|2|3"),
            ("fn f(a) { 1 } fn f(a, b, c) { 3 } js::invoke(f, 1, 2)", "3"),
        ],
    );
}

#[test]
fn functions_can_be_called_in_the_expression_that_loads_them() {
    assert_results(
        &[],
        &[
            ("SHAPES.scale(2)", "21"),
            ("SHAPES.scale.call(2)", "21"),
            ("call(SHAPES.area, 2)", "one 2"),
            ("js::list([2]).map(SHAPES.scale)[0]", "21"),
            ("js::invoke(|| SHAPES).size_()", "10"),
        ],
    );
}

#[test]
fn a_module_runs_once_however_it_is_named() {
    let files = [(
        "lib/index.rhai",
        r#"export const shapes = js::require("../lib/shapes.js");"#,
    )];
    assert_results(
        &files,
        &[
            (r#"import "lib/shapes" as shapes; SHAPES; js::globals().loads"#, "1"),
            (r#"SHAPES; import "lib/shapes" as shapes; js::globals().loads"#, "1"),
            (r#"js::require("./lib").shapes == SHAPES"#, "true"),
            (
                r#"js::require("./lib/").shapes == js::require(js::script_dir() + "/lib/shapes")"#,
                "true",
            ),
        ],
    );
}

#[test]
fn thrown_values_arrive_unchanged() {
    let files = [("broken.rhai", "throw js::globals().thrown;")];
    let actions = [
        r#"js::require("./broken")"#,
        "SHAPES.raise(value)",
        "shapes::raise(value)",
        "shapes::run(|| js::list([1]).forEach(|| SHAPES.raise(value)))",
    ];

    for value in [
        "7",
        r#""text""#,
        r#"js::error("x")"#,
        r#"js::object(#{ kind: "a", message: "b" })"#,
    ] {
        for action in actions {
            let script = format!(
                r#"import "lib/shapes" as shapes; let value = {value}; let globals = js::globals();
                globals.thrown = value; try {{ {action}; }} catch (e) {{ return js::caught(e) == value; }}"#
            );
            assert_results(&files, &[(&script, "true")]);
        }
    }
}

#[test]
fn a_module_that_is_missing_or_has_failed_is_an_error_each_time() {
    let files = [("broken.rhai", r#"fn f() {} throw js::error("broken");"#)];
    assert_results(
        &files,
        &[
            (
                r#"try { js::require("./none"); } catch (e) { return js::instance_of(js::caught(e), "Error"); }"#,
                "true",
            ),
            (
                r#"try { js::require("./broken"); } catch {}
                try { js::require("./broken"); } catch (e) { return `${e}`; }"#,
                "Error: broken",
            ),
        ],
    );
}

#[test]
fn errors_keep_their_file_and_line() {
    let folder = folder(&[("broken.rhai", "\n[1][7];")]);
    let cases = [
        (r#"js::require("./broken")"#, "broken.rhai", "[1][7];"),
        (
            r#"js::require("./lib/shapes").fail()"#,
            "shapes.rhai",
            "fn fail() { [1][7] }",
        ),
    ];

    for (script, file, line) in cases {
        let error = run(&folder, script).unwrap_err();
        let location = error.location().unwrap().clone();
        assert!(location.source.ends_with(file), "{location}");
        assert_eq!(location.text.unwrap().trim(), line);
        assert_eq!(error.trace().len(), 1);
    }
}

#[test]
fn a_cycle_gets_the_object_that_is_filled_later() {
    let files = [
        (
            "a.rhai",
            r#"export const early = 1; export const b = js::require("./b"); fn f() { 2 } export const z = 3;"#,
        ),
        (
            "b.rhai",
            r#"export const a = js::require("./a"); export const seen = js::keys(a).join(); a.added = 4;"#,
        ),
        (
            "c.rhai",
            r#"export const main = js::require("./main"); export const seen = main.name();"#,
        ),
        ("d.rhai", r#"import "e" as e;"#),
        ("e.rhai", r#"import "d" as d;"#),
    ];

    assert_results(
        &files,
        &[
            (r#"js::require("./a").b.seen"#, "early,f"),
            (r#"js::keys(js::require("./a").b.a).join()"#, "early,b,f,z,added"),
            (r#"import "a" as a; a::b.a == js::require("./a")"#, "true"),
            (
                r#"fn name() { "main" } let c = js::require("./c"); export const x = 1; c.seen + c.main.x"#,
                "main1",
            ),
            (
                r#"try { js::require("./d"); } catch (e) { return e.kind; }"#,
                "import.cycle",
            ),
        ],
    );
}

#[test]
fn exports_of_the_module_object_take_the_place_of_the_declared_ones() {
    let files = [
        (
            "a.rhai",
            r#"const own = js::current_module(); own.exports.n = 1; js::require("./b");
            own.exports = |x| x + 1; export const declared = 1;"#,
        ),
        ("b.rhai", r#"export const a = js::require("./a");"#),
    ];

    assert_results(
        &files,
        &[
            (r#"js::invoke(js::require("./a"), 1)"#, "2"),
            (r#"js::require("./a"); js::keys(js::require("./b").a).join()"#, "n"),
            (r#"js::require("./a"); js::keys(js::current_module().exports).len"#, "0"),
        ],
    );
}

#[test]
fn a_cycle_may_begin_before_the_module_object_is_used() {
    let files = [
        (
            "a.rhai",
            r#"js::require("./b"); const own = js::current_module(); own.exports.n = 1;"#,
        ),
        ("b.rhai", r#"export const a = js::require("./a");"#),
    ];
    assert_results(&files, &[(r#"js::require("./a"); js::require("./b").a.n"#, "1")]);
}

#[test]
fn paths_are_those_of_the_file_with_the_call() {
    let folder = folder(&[]);
    let lib = folder.path().canonicalize().unwrap().join("lib").display().to_string();
    let script = r#"js::invoke(js::require("./lib/../lib/shapes").place()).join()"#;
    assert_eq!(
        run(&folder, script).unwrap(),
        format!("{lib}/shapes.rhai,{lib},{lib}/shapes.rhai")
    );
}

#[test]
fn no_module_of_the_standard_library_hides_a_file() {
    let own = "fn segments(text) { 7 }";
    let folder = folder(&[("paths.rhai", own), ("db.rhai", own), ("wait.rhai", own)]);
    let run = |path: &str| run(&folder, &format!(r#"import "{path}" as own; own::segments("a/b")"#));

    for path in ["paths", "./db"] {
        assert_eq!(run(path).unwrap(), "7", "{path}");
    }
    assert!(run("<stdlib>/paths").unwrap().contains("\"b\""));
    for (path, kind) in [
        ("db", "import.ambiguous"),
        ("wait", "import.ambiguous"),
        ("output", "import.not_found"),
    ] {
        assert_eq!(run(path).unwrap_err().kind(), kind, "{path}");
    }
}

#[test]
fn require_reads_only_what_import_may_read() {
    let folder = folder(&[("inner/main.rhai", r#"js::require("../lib/shapes")"#)]);
    let host = Host::builder()
        .permissions(agencysh::Permissions::none())
        .build()
        .unwrap();

    let result = host.run_file(folder.path().join("inner/main.rhai"));
    let error = result.unwrap_err();
    assert!(error.kind().starts_with("permission."), "{error:?}");
}

#[test]
fn the_script_is_not_run_again_when_its_functions_are_called() {
    let folder = folder(&[
        (
            "main.rhai",
            r#"let globals = js::globals(); globals.runs = (globals.runs ?? 0) + 1;
            fn runs() { js::require("./other"); js::globals().runs }"#,
        ),
        ("other.rhai", r#"js::require("./main");"#),
    ]);

    let host = Host::builder().build().unwrap();
    host.run_file(folder.path().join("main.rhai")).unwrap();
    assert_eq!(host.call_as::<i64>("runs", ()).unwrap(), 1);
}

#[test]
fn constants_that_closures_have_captured_are_not_locked_for_importers() {
    let files = [(
        "counter.rhai",
        "export const counter = js::object(#{ n: 1 }); let same = counter; same.read = || counter.n;
        const state = js::object(#{ x: 0 });
        export const step = || { global::state.x = 1; global::state.x += 1; global::state.x };",
    )];

    assert_results(
        &files,
        &[
            (r#"import "counter" as m; m::counter.read()"#, "1"),
            (r#"js::require("./counter").counter.read()"#, "1"),
            (r#"const state = 5; js::require("./counter").step()"#, "2"),
        ],
    );
}

#[test]
fn an_import_hides_a_namespace_only_in_its_file() {
    let files = [("own.rhai", r#"fn stringify(x) { `own ${json::stringify(x)}` }"#)];
    assert_results(
        &files,
        &[
            (r#"import "own" as json; json::stringify(true)"#, "own true"),
            (
                r#"import "own" as json; SHAPES.run(|| json::stringify(true))"#,
                "own true",
            ),
        ],
    );
}

#[test]
fn endless_recursion_through_js_is_an_error() {
    let error = run(&folder(&[]), r#"fn f() { js::invoke(Fn("f")) } f()"#).unwrap_err();
    assert_eq!(error.kind(), "script.stack_overflow");
}

#[test]
fn modules_of_arangosh_have_getters_other_members_and_rest_parameters() {
    assert_results(
        &[],
        &[
            (r#"js::require("arangosh/path").join("a", "b", "c")"#, "a/b/c"),
            (r#"js::invoke(js::require("arangosh/path").join, "a", "b")"#, "a/b"),
            (r#"js::typeof(js::require("arangosh/internal").ARGUMENTS)"#, "object"),
            (
                r#"js::typeof(js::require("arangosh/internal").get_ARGUMENTS)"#,
                "undefined",
            ),
            (
                r#"js::require("arangosh/internal").db == js::require("arangosh/db")"#,
                "true",
            ),
            (r#"js::require("arangosh/arangodb").ERROR_ARANGO_CONFLICT"#, "1200"),
            (r#"js::typeof(js::require("arangosh/arangodb").member)"#, "undefined"),
            (
                r#"let m = js::require("arangosh/arangodb"); let names = js::list(["db", "ERROR_FAILED", "none"]);
            names.map(js::bind(|name| `${name in this} ${this.hasOwnProperty(name)}`, m)).join()"#,
                "true true,true true,false false",
            ),
        ],
    );
}

#[test]
fn a_function_with_the_name_of_its_module_makes_the_object_callable() {
    let call = r#"try { js::invoke(js::require("arangosh/request"), #{}); } catch (e) {
        return js::caught(e).message;
    }"#;
    assert_results(
        &[],
        &[
            (r#"js::typeof(js::require("arangosh/request"))"#, "function"),
            (r#"js::typeof(js::require("arangosh/path"))"#, "object"),
            (call, "the request has no URL"),
        ],
    );
}

#[test]
fn an_assignment_hides_the_getter_of_a_module_or_handle() {
    let script = r#"let internal = js::require("arangosh/internal"); let handle = js::create(internal);
        handle.ARGUMENTS = 1; let inherited = js::typeof(internal.ARGUMENTS); internal.ARGUMENTS = 2;
        `${handle.ARGUMENTS} ${inherited} ${internal.ARGUMENTS}`"#;
    assert_results(&[], &[(script, "1 object 2")]);
}

#[test]
fn the_loader_can_be_required_but_not_used() {
    let loader = r#"js::require("module")"#;
    assert_results(&[], &[(&format!("js::typeof({loader}._appPath)"), "undefined")]);
    let error = run(&folder(&[]), &format!("{loader}._load(`fs`)")).unwrap_err();
    assert!(error.to_string().contains("_load has no translation"), "{error}");
}

#[test]
fn a_method_that_a_module_of_arangosh_lacks_ends_the_run() {
    let folder = folder(&[]);
    let path = r#"js::require("arangosh/path")"#;
    // Other objects of `js` have `remove`.
    for (receiver, method) in [(path.to_owned(), "none"), (format!("js::create({path})"), "remove")] {
        let error = run(&folder, &format!("try {{ {receiver}.{method}(1); }} catch {{}} 1")).unwrap_err();
        assert!(
            error.to_string().contains(&format!("path.{method} has no translation")),
            "{error}"
        );
        assert!(error.to_string().contains("`agencysh doc arangosh/path`"), "{error}");
    }

    let value = r#"try { js::require("arangosh/process").pid(); } catch (e) { return e.name; }"#;
    assert_results(
        &[],
        &[(value, "TypeError"), (&format!("{path}.toString()"), "[object Object]")],
    );
}
