//! Lexical scope across modules: a name is resolved in the file that contains it.

use agencysh::{Host, HostBuilder, HostError};

const POOL: &str = r#"
    import "other" as util;
    const LIMIT = "pool";
    export const READY = || label("ready");
    private fn label(x) { `pool ${x}` }
    private fn abs(x) { "pool's abs" }
    fn each(list, f) { list.map(|x| f.call(x)) }
    fn run(f) { f.call() }
    fn run_on(value, f) { value.call(f); value }
    fn first(x) { label(x) }
    fn labeller() { |x| label(x) }
    fn pointer() { label }
    fn named(name) { Fn(name) }
    fn import_user() { || util::name() }
    fn constant_user() { || global::LIMIT }
    fn through_other() { util::run(|| label(global::LIMIT)) }
    fn size(list) { list.len() }
    fn encoded() { json::stringify([1]) }
    fn reflected() { `${is_def_fn("label", 1)} ${is_def_fn("mine", 0)} ${eval("label(1)")}` }
    fn int.doubled() { this * factor() }
    private fn factor() { 2 }
    fn fail() { [1][7] }
"#;

const OTHER: &str = r#"
    const LIMIT = "other";
    fn name() { "other" }
    private fn label(x) { "other" }
    fn run(f) { f.call() }
"#;

const SCRIPT: &str = r#"
    import "pool" as pool;
    import "mine" as util;
    const LIMIT = "mine";
    fn label(x) { `mine ${x}` }
    fn mine() { `${global::LIMIT} ${util::name()}` }
    fn by_name() { pool::run(Fn("mine")) }
"#;

fn builder() -> HostBuilder {
    Host::builder()
        .module_source("pool", POOL)
        .module_source("other", OTHER)
        .module_source("mine", r#"fn name() { "mine" }"#)
        // Both modules have the same closure at the same position.
        .module_source("one", "const N = 1; fn make() { || global::N } fn run(f) { f.call() }")
        .module_source("two", "const N = 2; fn make() { || global::N } fn run(f) { f.call() }")
}

fn result(code: &str) -> Result<String, HostError> {
    let host = builder().build().unwrap();
    let outcome = host.eval(&format!("{SCRIPT}{code}"))?;
    Ok(outcome.value.to_string())
}

fn assert_results(cases: &[(&str, &str)]) {
    for (code, expected) in cases {
        let actual = result(code).unwrap_or_else(|error| panic!("{code}: {error}"));
        assert_eq!(actual, *expected, "{code}");
    }
}

#[test]
fn closures_keep_their_functions_imports_and_constants() {
    assert_results(&[
        ("pool::each([1], |x| label(x))[0]", "mine 1"),
        ("pool::run(|| util::name())", "mine"),
        ("pool::run(|| global::LIMIT)", "mine"),
        ("pool::run(|| pool::run(|| label(1)))", "mine 1"),
        ("pool::run(|| abs(-1))", "1"),
        ("pool::labeller().call(1)", "pool 1"),
        ("[1].map(pool::labeller())[0]", "pool 1"),
        ("pool::import_user().call()", "other"),
        ("pool::constant_user().call()", "pool"),
        ("pool::through_other()", "pool pool"),
        ("let ready = pool::READY; ready.call()", "pool ready"),
    ]);
}

#[test]
fn closures_keep_their_variables_and_get_this() {
    assert_results(&[
        ("let n = 0; pool::run(|| n += 1); pool::run(|| n += 1); n", "2"),
        ("let step = 2; pool::run_on(1, || this += step)", "3"),
        ("let m = #{ f: pool::labeller() }; m.f(1)", "pool 1"),
        ("const STEP = 2; pool::each([1], |x| x + STEP)[0]", "3"),
    ]);
}

#[test]
fn pointers_mean_the_function_of_their_file() {
    assert_results(&[
        ("pool::each([1], label)[0]", "mine 1"),
        (r#"pool::each([1], Fn("la" + "bel"))[0]"#, "mine 1"),
        ("pool::run(label.curry(1))", "mine 1"),
        ("by_name()", "mine mine"),
        ("pool::pointer().call(1)", "pool 1"),
        (r#"pool::named("label").call(1)"#, "pool 1"),
        (r#"pool::named("mine").call()"#, "mine mine"),
        (r#"pool::named("to_upper").call("a")"#, "A"),
        ("`${label.name} ${pool::pointer()}`", "label Fn(label)"),
        ("fn label() { \"none\" } pool::run(label)", "none"),
        ("let label = 7; label", "7"),
    ]);
}

#[test]
fn files_do_not_replace_each_others_names() {
    assert_results(&[
        ("label(1); label(1); label(1); pool::first(1)", "pool 1"),
        ("pool::first(1); pool::first(1); pool::first(1); label(1)", "mine 1"),
        ("fn len() { 99 } pool::size([1])", "1"),
        (r#"import "mine" as json; pool::encoded()"#, "[1]"),
        ("pool::reflected()", "true false pool 1"),
        ("fn factor() { 10 } 4.doubled()", "8"),
    ]);
}

#[test]
fn equal_closures_of_two_files_stay_apart() {
    let code = r#"import "one" as one; import "two" as two; `${one::run(two::make())} ${two::run(one::make())}`"#;
    assert_results(&[(code, "2 1")]);
}

#[test]
fn closures_of_a_module_outlive_the_function_that_imported_it() {
    assert_results(&[
        (r#"fn load() { import "one" as one; one::make() } load().call()"#, "1"),
        (
            r#"let made = [0].map(|x| { import "two" as two; two::make() }); made[0].call()"#,
            "2",
        ),
    ]);
}

#[test]
fn closures_have_the_imports_of_the_blocks_around_them() {
    assert_results(&[
        (
            r#"fn f() { import "other" as util; pool::run(|| util::name()) } f() + pool::run(mine)"#,
            "othermine mine",
        ),
        (
            r#"let all = ""; for name in ["mine", "other"] { import name as m; all += pool::run(|| m::name()); } all"#,
            "mineother",
        ),
    ]);
}

#[test]
fn imports_take_nothing_from_the_language() {
    assert_results(&[
        (r#"fn next() { x += 1; } let x = 3; call!(Fn("next")); x"#, "4"),
        (r#"eval("util::name()")"#, "mine"),
        (r#"fn f() { later::name() } import "other" as later; f()"#, "other"),
    ]);
}

#[test]
fn imports_of_a_module_are_its_sub_modules() {
    assert_results(&[("pool::util::name()", "other")]);
}

/// Rhai's own index would have 2^40 paths.
#[test]
fn many_layers_of_modules_load() {
    let mut builder = Host::builder().module_source("m0", "fn depth() { 0 }");
    for layer in 1..=40 {
        let below = layer - 1;
        let text = format!(r#"import "m{below}" as a; import "m{below}" as b; fn depth() {{ b::depth() + 1 }}"#);
        builder = builder.module_source(format!("m{layer}"), text);
    }

    let host = builder.build().unwrap();
    let depths = host.eval_as::<[i64; 2]>(r#"import "m40" as m; [m::depth(), m::a::b::depth()]"#);
    assert_eq!(depths.unwrap(), [40, 38]);
}

#[test]
fn errors_have_their_place_and_one_frame_for_each_call() {
    let error = result("pool::run(|| pool::fail())").unwrap_err();

    let location = error.location().unwrap().clone();
    assert_eq!(location.text.unwrap().trim(), "fn fail() { [1][7] }");
    let sources = error
        .trace()
        .iter()
        .map(|frame| &frame.location.as_ref().unwrap().source);
    assert_eq!(sources.collect::<Vec<_>>(), ["<eval>", "<pool>", "<eval>"]);
}

#[test]
fn a_call_across_files_counts_once_for_the_depth() {
    let down = "fn down(n) { if n > 0 { pool::run(|| down(n - 1)) } else { \"done\" } }";

    // Each level takes three of the 256 calls that are allowed.
    assert_eq!(result(&format!("{down} down(80)")).unwrap(), "done");
    let error = result(&format!("{down} down(90)")).unwrap_err();
    assert_eq!(error.kind(), "script.stack_overflow");
}

#[test]
fn a_later_script_replaces_the_former_one() {
    let host = builder().build().unwrap();
    for name in ["first", "second"] {
        let script = format!(r#"import "pool" as pool; fn f() {{ "{name}" }} fn g() {{ pool::run(f) }} g(); g(); g()"#);
        assert_eq!(host.eval_as::<String>(&script).unwrap(), name);
        assert_eq!(host.call_as::<String>("g", ()).unwrap(), name);
    }
}
