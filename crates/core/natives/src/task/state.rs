//! What each task has for itself.
//!
//! Built-in functions keep their state in the run. If that state belongs to a call that can wait, or to the code that
//! has chosen it, then it has to be listed here. Otherwise one task would silently see another's.

use std::time::Duration;

use agencysh_client::http::SuspendedRequest;
use agencysh_control::{Backoff, Task};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::TaskConnections;
use agencysh_runtime::script::EngineState;
use agencysh_runtime::script::debugger::Debugger;

use crate::test_registry::{InterruptedWait, TestRegistry};

/// The state of a task while it waits. During its turn, this holds the state of its scheduler.
pub(super) struct TaskState {
    /// Selects the deadlines in the run's control.
    task: Option<Task>,
    /// The call stack, the random stream, the output and more.
    engine: EngineState,
    /// The current server and database.
    connections: TaskConnections,
    request: SuspendedRequest,
    backoff: Backoff,
    interrupted_wait: Option<InterruptedWait>,
    /// The total of the run's pauses in the debugger at the end of the last turn.
    time_paused: Duration,
}

impl TaskState {
    /// Returns the state with which a task begins that the running code starts.
    pub(super) fn inherit(run: &Run, task: Task) -> Self {
        Self {
            task: Some(task),
            engine: EngineState::inherit(run),
            connections: run.target.connections.save(),
            request: SuspendedRequest::default(),
            backoff: run.control.services().backoff(),
            interrupted_wait: None,
            time_paused: run.extension::<Debugger>().time_paused(),
        }
    }

    /// Runs a turn of the task in its state.
    pub(super) fn enter<T>(&mut self, run: &Run, turn: impl FnOnce() -> T) -> T {
        let debugger = run.extension::<Debugger>();
        self.request.delay(debugger.time_paused() - self.time_paused);

        self.swap(run);
        let result = turn();
        self.swap(run);

        self.time_paused = debugger.time_paused();
        result
    }

    fn swap(&mut self, run: &Run) {
        self.task = Task::replace_current(self.task.take());
        self.engine.swap(run);
        run.target.connections.swap(&mut self.connections);
        self.request.swap();

        let services = run.control.services();
        let outer_backoff = services.backoff();
        services.set_backoff(std::mem::replace(&mut self.backoff, outer_backoff));

        let registry = run.extension::<TestRegistry>();
        self.interrupted_wait = registry.replace_interrupted_wait(self.interrupted_wait.take());
    }

    /// See [`EngineState::finish`].
    pub(super) fn finish(&self, run: &Run) -> Option<String> {
        self.engine.finish(run)
    }

    /// Returns whether the task has asked to end the run.
    pub(super) fn has_exited(&self) -> bool {
        self.engine.has_exited()
    }

    /// Gives the run what explains the error of the ended task, because that error goes on there.
    pub(super) fn pass_on_failure(self, run: &Run) {
        self.engine.pass_on_failure(run);
        run.extension::<TestRegistry>()
            .replace_interrupted_wait(self.interrupted_wait);
    }
}
