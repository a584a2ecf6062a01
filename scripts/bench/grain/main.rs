//! Compares Grain, Rhai's bytecode VM, with the interpreter of `vendor/rhai`: results and speed.
//!
//! `cargo run --release --manifest-path scripts/bench/grain/Cargo.toml`

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use rhai::grain::{Compiler, Vm};
use rhai::{Dynamic, Engine, Scope};

const ROUNDS: usize = 7;

/// Scripts whose results differ.
const CASES: &[&str] = &[
    "if 1 { \"yes\" } else { \"no\" }",
    "0 || 5",
    "fn f() { try { throw 1 } catch { 2 } } f()",
    "let n = 1; let next = || { n += 1; n }; fn first(a, b) { a } first(n, next.call())",
    "let f = |n| if n < 2 { 1 } else { n * f(n - 1) }; f(5)",
    "fn contains(a, b) { false } 1 in [1]",
    "[5].map(|x| x * 2)",
];

const PROGRAMS: &[(&str, &str)] = &[
    ("loop", include_str!("../languages/loop.rhai")),
    ("recursion", include_str!("../languages/recursion.rhai")),
    ("nested_maps", include_str!("../languages/nested_maps.rhai")),
];

fn main() {
    let mut engine = Engine::new();
    engine.on_print(|_| {});
    engine.on_condition(|value, _| Some(value.as_int() != Ok(0)));
    compare_results(&engine);
    compare_speed(&engine);
}

fn compare_results(engine: &Engine) {
    for script in CASES {
        let ast = engine.compile_unoptimized(&Scope::new(), script, true).expect(script);
        let program = Compiler::new().compile(&ast).into_shared();
        let text = |result: Result<Dynamic, _>| match result {
            Ok(value) => format!("{value:?}"),
            Err(error) => format!("{error:?}"),
        };
        let interpreter = text(engine.eval_ast(&ast));
        let run = || Vm::new(engine).eval_with_callbacks(&mut Scope::new(), &program);
        let grain = catch_unwind(AssertUnwindSafe(run)).map_or("panic".to_owned(), text);
        println!("{script}\n  interpreter: {interpreter}\n  Grain:       {grain}");
    }
}

fn compare_speed(engine: &Engine) {
    let mut published = published::Engine::new();
    published.on_print(|_| {});
    println!(
        "\ntime / interpreter of vendor/rhai: its Grain, published Grain, published interpreter"
    );
    for (name, script) in PROGRAMS {
        let ast = engine.compile(script).expect(name);
        let program = Compiler::new().compile(&ast);
        let published_ast = published.compile(script).expect(name);
        let published_program = published::grain::Compiler::new().compile(&published_ast);
        let runs: [&dyn Fn(); 4] = [
            &|| engine.run_ast(&ast).expect(name),
            &|| Vm::new(engine).run(&program).expect(name),
            &|| published::grain::Vm::new(&published).run(&published_program).expect(name),
            &|| published.run_ast(&published_ast).expect(name),
        ];
        let rounds: [_; ROUNDS] = std::array::from_fn(|_| runs.map(seconds));
        let median_ratio = |index: usize| {
            let mut ratios = rounds.map(|round| round[index] / round[0]);
            ratios.sort_by(f64::total_cmp);
            ratios[ROUNDS / 2]
        };
        println!("{name:12} {:.2?}", [1, 2, 3].map(median_ratio));
    }
}

fn seconds(run: &dyn Fn()) -> f64 {
    let begin = Instant::now();
    run();
    begin.elapsed().as_secs_f64()
}
