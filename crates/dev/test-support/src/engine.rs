//! An engine with all built-in functions.

use std::sync::{Arc, Mutex};

use agencysh_runtime::library::Catalogue;
use agencysh_runtime::{NativeContextBuilder, register_print};
use rhai::{Dynamic, Engine, EvalAltResult, Map, Scope};

/// The libraries, for the tests of crates that cannot use the program's own catalogue.
pub static CATALOGUE: Catalogue = Catalogue::new(
    &[
        &agencysh_natives::LIBRARY,
        &agencysh_stdlib::LIBRARY,
        &agencysh_doctor_library::LIBRARY,
        &agencysh_js::LIBRARY,
    ],
    &[],
);

/// Registers all built-in functions and `print` with an engine.
pub fn register(engine: &mut Engine, context: NativeContextBuilder) {
    let context = context.catalogue(&CATALOGUE).build();
    register_print(engine, Arc::clone(&context));
    agencysh_runtime::register(engine, context);
}

/// Scripts have a temporary directory `dir` in scope; their output is captured.
pub struct TestEngine {
    pub rhai: Engine,
    pub directory: tempfile::TempDir,
    pub output: Arc<Mutex<String>>,
}

impl TestEngine {
    pub fn new() -> Self {
        Self::with(|builder| builder)
    }

    pub fn with(configure: impl FnOnce(NativeContextBuilder) -> NativeContextBuilder) -> Self {
        let output = Arc::new(Mutex::new(String::new()));
        let buffer = Arc::clone(&output);
        let sink = Arc::new(move |text: &str| buffer.lock().unwrap().push_str(text));
        let builder = NativeContextBuilder {
            output: Some(sink),
            ..NativeContextBuilder::default()
        };

        let mut rhai = Engine::new();
        rhai.set_optimization_level(rhai::OptimizationLevel::None);
        register(&mut rhai, configure(builder));
        Self {
            rhai,
            directory: tempfile::tempdir().unwrap(),
            output,
        }
    }

    pub fn try_eval(&self, script: &str) -> Result<Dynamic, Box<EvalAltResult>> {
        let mut scope = Scope::new();
        scope.push("dir", self.directory.path().to_string_lossy().into_owned());
        self.rhai.eval_with_scope(&mut scope, script)
    }

    pub fn eval(&self, script: &str) -> Dynamic {
        self.try_eval(script)
            .unwrap_or_else(|error| panic!("{script}: {error}"))
    }

    /// Runs a script and ignores its value.
    pub fn exec(&self, script: &str) {
        drop(self.eval(script));
    }

    /// Returns the error that the script ends with.
    pub fn error(&self, script: &str) -> Map {
        match *self.try_eval(script).expect_err(script) {
            EvalAltResult::ErrorRuntime(value, position) => {
                assert!(!position.is_none(), "{script}: no position");
                value.try_cast().expect("the error is no map")
            }
            other => panic!("{script}: {other}"),
        }
    }

    /// Returns the error number that the script ends with.
    pub fn error_num(&self, script: &str) -> i64 {
        self.error(script)["error_num"].as_int().unwrap_or(-1)
    }

    pub fn assert_true(&self, script: &str) {
        assert!(self.eval(script).as_bool().unwrap(), "{script}");
    }

    pub fn eval_string(&self, script: &str) -> String {
        self.eval(script).into_string().unwrap()
    }
}
