//! What the engine keeps about the code that is running, and so has to exchange whenever another task gets its turn.

use std::sync::Arc;

use super::{ExitRequest, TimeoutTrace};
use crate::failures::Failures;
use crate::link::{BlockImports, CurrentLine};
use crate::random::{self, RandomStream};
use crate::rewrite::{Operands, SecretAssertion};
use crate::{NativeContext, OutputSink};

/// The engine's part in the state of a task.
pub struct EngineState {
    line: CurrentLine,
    imports: BlockImports,
    conditions: usize,
    operands: Operands,
    is_in_secret_assertion: bool,
    exit: ExitRequest,
    timeout_trace: TimeoutTrace,
    random: RandomStream,
    output: OutputSink,
    /// See [`crate::language::Language::replace_nesting`].
    nesting: usize,
}

impl EngineState {
    /// Returns the state with which a task begins that the running code starts.
    pub fn inherit(run: &NativeContext) -> Self {
        Self {
            line: run.extension::<CurrentLine>().inherit(),
            imports: run.linker().map(|linker| linker.block_imports()).unwrap_or_default(),
            conditions: run.extension::<Failures>().conditions(),
            operands: Operands::default(),
            is_in_secret_assertion: false,
            exit: ExitRequest::default(),
            timeout_trace: TimeoutTrace::default(),
            random: random::split_stream(run),
            output: run.output(),
            nesting: 0,
        }
    }

    /// Exchanges this state with that of the run.
    pub fn swap(&mut self, run: &NativeContext) {
        run.extension::<CurrentLine>().swap(&self.line);
        if let Some(linker) = run.linker() {
            linker.swap_block_imports(&mut self.imports);
        }
        self.conditions = run.extension::<Failures>().replace_conditions(self.conditions);
        run.extension::<Operands>().swap(&self.operands);
        self.is_in_secret_assertion = run.extension::<SecretAssertion>().replace(self.is_in_secret_assertion);
        run.extension::<ExitRequest>().swap(&self.exit);
        run.extension::<TimeoutTrace>().swap(&self.timeout_trace);
        random::swap_stream(run, &mut self.random);
        self.output = run.replace_output(Arc::clone(&self.output));
        if let Some(language) = run.catalogue.language() {
            self.nesting = language.replace_nesting(self.nesting);
        }
    }

    /// Passes an `exit` of the ended task on to the run, and returns the reports of its failed cleanups.
    pub fn finish(&self, run: &NativeContext) -> Option<String> {
        run.extension::<ExitRequest>().adopt(&self.exit);
        self.exit.failed_cleanups()
    }

    /// Returns whether the task has asked to end the run.
    pub fn has_exited(&self) -> bool {
        self.exit.is_set()
    }

    /// Gives the run what explains the error of the ended task, because that error goes on there.
    pub fn pass_on_failure(&self, run: &NativeContext) {
        run.extension::<CurrentLine>().adopt_failure(&self.line);
        run.extension::<TimeoutTrace>().adopt_call(&self.timeout_trace);
    }
}
