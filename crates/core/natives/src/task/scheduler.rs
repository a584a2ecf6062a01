//! Gives the tasks of one call their turns, until all of them have ended.

use std::any::Any;
use std::io;
use std::panic::resume_unwind;
use std::rc::Rc;

use agencysh_control::{Stop, Task};
use agencysh_os::POLL_INTERVAL;
use agencysh_os::fiber::{self, FiberGroup};
use agencysh_runtime::SCRIPT_STACK_BYTES;
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::CallState;
use agencysh_runtime::script::interpreter::Interpreter;

use super::captures;
use super::failure::{TaskError, TaskFailures};
use super::state::TaskState;
use crate::errors::unused_function;
use crate::kinds;

/// The most tasks that a run can have at a time. Each stack takes two of the 65,530 mappings that Linux allows.
const MAX_TASKS: usize = 5000;

type TaskResult = EngineResult<Dynamic>;

/// Runs each closure as a task.
pub(super) fn run_all(ctx: &Call, run: &Run, closures: Array) -> Result<Array> {
    run.control.check_run()?;
    let count = closures.len();
    let total = count + run.control.task_count();
    if total > MAX_TASKS {
        let message = format!("a run can have {MAX_TASKS} tasks at a time, not {total}; give each task more work");
        return Err(NativeError::plain(kinds::LIMIT_TASKS, message));
    }

    let fibers = spawn(ctx, run, closures)?;
    let begin = |number| {
        let task = run.control.begin_task(number);
        let state = TaskState::inherit(run, task.clone());
        Some(UnfinishedTask { task, state })
    };
    let mut scheduler = Scheduler {
        run,
        fibers,
        tasks: (1..=count).map(begin).collect(),
        unfinished: count,
        results: vec![Dynamic::UNIT; count],
        failures: TaskFailures::default(),
        panic: None,
        has_cancelled: false,
    };
    scheduler.run_to_end();

    if let Some(payload) = scheduler.panic {
        resume_unwind(payload);
    }
    scheduler.failures.throw(ctx, run)?;
    Ok(scheduler.results)
}

/// Creates the fibers, which do not begin yet.
fn spawn(ctx: &Call, run: &Run, closures: Array) -> Result<FiberGroup<TaskResult>> {
    let interpreter = Interpreter::of(run).upgrade().ok_or_else(|| {
        let message = "tasks need the engine of a Host, and cannot run in one that the program has built";
        NativeError::internal(kinds::HOST_NO_CONTEXT, message)
    })?;
    let caller = Rc::new(CallState::of(ctx));
    let position = ctx.call_position();
    let delays = run.control.start_delays(closures.len());

    let mut fibers = FiberGroup::new(run.control.environment().clock()).map_err(no_resources)?;
    // This is given back on return. Stacks that just fitted would leave nothing for the tasks' values and threads.
    let _spare = fiber::reserve_address_space(SCRIPT_STACK_BYTES).map_err(no_resources)?;
    for (closure, delay) in closures.into_iter().zip(delays) {
        let closure = closure.flatten().try_cast_result::<FnPtr>();
        let mut closure = closure.map_err(|other| wrong_type("each task", "a closure", &other))?;
        captures::freeze(&mut closure);
        // The copies may be large.
        run.control.check_run()?;

        let interpreter = interpreter.clone();
        let caller = Rc::clone(&caller);
        let work = move || {
            let control = &interpreter.context.control;
            let waited = if delay.is_zero() { Ok(()) } else { control.sleep(delay) };
            let may_begin = waited.and_then(|()| control.check_run());
            may_begin.map_err(|stop| NativeError::from(stop).into_engine_error(position))?;
            let result = caller.call(&interpreter.engine, &closure, Vec::new())?;
            unused_function::checked("the task", result).map_err(|error| error.into_engine_error(position))
        };
        fibers.spawn(SCRIPT_STACK_BYTES, work).map_err(no_resources)?;
    }
    Ok(fibers)
}

fn no_resources(error: io::Error) -> NativeError {
    let message = format!("the system allows no further task: {error}");
    if error.kind() != io::ErrorKind::OutOfMemory {
        return NativeError::plain(kinds::LIMIT_TASKS, message);
    }
    let mebibytes = SCRIPT_STACK_BYTES >> 20;
    let message = format!("{message}; each reserves {mebibytes} MiB of address space, which `ulimit -v` limits");
    NativeError::plain(kinds::LIMIT_ADDRESS_SPACE, message)
}

struct UnfinishedTask {
    task: Task,
    state: TaskState,
}

struct Scheduler<'a> {
    run: &'a Run,
    fibers: FiberGroup<TaskResult>,
    /// By the index of their fibers.
    tasks: Vec<Option<UnfinishedTask>>,
    unfinished: usize,
    results: Array,
    failures: TaskFailures,
    /// The first panic, which only a function of the embedding program should cause.
    panic: Option<Box<dyn Any + Send>>,
    has_cancelled: bool,
}

impl Scheduler<'_> {
    fn run_to_end(&mut self) {
        let control = &self.run.control;
        let mut seen_alarms = control.alarm_count();

        while self.unfinished > 0 {
            let ready = self.wait_for_ready_tasks();

            // The caller may be a task itself. Any other stop reaches the tasks directly, once they are awake.
            if control.check_run() == Err(Stop::Cancelled) {
                self.cancel_all();
            }
            let alarms = control.alarm_count();
            if alarms != seen_alarms {
                seen_alarms = alarms;
                self.fibers.wake_all();
            }

            for index in ready {
                self.give_turn(index);
            }
        }
    }

    /// Returns the tasks that can go on, in the order of their turns. There may be none.
    fn wait_for_ready_tasks(&self) -> Vec<usize> {
        let control = &self.run.control;
        let Some(simulation) = control.environment().simulation() else {
            return self.fibers.take_ready(POLL_INTERVAL, || ());
        };

        let mut ready = self.fibers.take_ready(POLL_INTERVAL, || {
            // The cleanups of a stopped run need the servers, and have their own limit.
            if control.is_stopped() {
                simulation.run_until_wake(&control.independent());
            } else {
                simulation.run_until_wake(control);
            }
        });
        if ready.len() > 1 {
            ready.sort_by_cached_key(|_| simulation.random());
        }
        ready
    }

    fn give_turn(&mut self, index: usize) {
        let Self { run, fibers, .. } = self;
        let Some(unfinished) = &mut self.tasks[index] else {
            return;
        };
        if let Some(outcome) = unfinished.state.enter(run, || fibers.resume(index))
            && let Some(ended) = self.tasks[index].take()
        {
            self.finish(ended, outcome);
        }
    }

    fn finish(&mut self, UnfinishedTask { task, state }: UnfinishedTask, outcome: std::thread::Result<TaskResult>) {
        self.unfinished -= 1;
        let unknown_outcome = self.run.control.end_task(&task);
        let failed_cleanups = state.finish(self.run);
        for report in [unknown_outcome, failed_cleanups].into_iter().flatten() {
            self.failures.add_report(&task, report);
        }

        match outcome {
            Ok(Ok(value)) => {
                self.results[task.number() - 1] = value.flatten();
                return;
            }
            Ok(Err(error)) => self.failures.add_error(self.run, TaskError { task, error, state }),
            Err(payload) => drop(self.panic.get_or_insert(payload)),
        }
        self.cancel_all();
    }

    fn cancel_all(&mut self) {
        if self.has_cancelled {
            return;
        }
        self.has_cancelled = true;
        for unfinished in self.tasks.iter().flatten() {
            self.run.control.cancel_task(&unfinished.task);
        }
        self.fibers.wake_all();
    }
}
