//! Rhai goes through our pass and the linker, `check` and the formatter. It is never executed.
#![no_main]

use agencysh::rhai::Scope;
use agencysh::unstable::{CATALOGUE, NativeContext};
use agencysh_lint::Linter;
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::resolver::ModuleSearch;
use libfuzzer_sys::fuzz_target;

/// The size of the stack on which a host works.
const STACK_BYTES: usize = 256 << 20;

const FILE: &str = "input.rhai";

fuzz_target!(|text: &str| {
    let text = text.to_owned();
    let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
    thread.spawn(move || analyze(&text)).unwrap().join().unwrap();
});

fn analyze(text: &str) {
    let context = NativeContext::builder().catalogue(&CATALOGUE).build();
    let interpreter = Interpreter::new(context, ModuleSearch::default());
    let _ = interpreter.compile(&Scope::new(), FILE, text);

    let linter = Linter::new(&interpreter);
    linter.check(FILE, text);
    linter.certain_error(FILE, text);
    let _ = agencysh_syntax::format(text);
}
