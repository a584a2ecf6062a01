//! A node groups the tasks of one in-process server, much as an operating system process groups threads.
//!
//! A suspended node does not poll its tasks, and a killed one drops them. That includes openraft's tasks, so no server
//! needs code of its own for these faults.
//!
//! To that end, each spawned future is wrapped in a `Task`, which checks the state of its node before every poll.
//! During the poll the node is in a task-local variable, which is how new tasks find the node that they belong to.

use std::any::Any;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use std::task::{Context, Poll, Waker};

use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinHandle, JoinSet};

use super::Environment;
use crate::lock;
use crate::web::LogControl;

tokio::task_local! {
    static CURRENT: Arc<ServerNode>;
}

/// One run of a server. Every task that its tasks spawn belongs to it too.
pub(crate) struct ServerNode {
    environment: Environment,
    /// Identifies the server in the network; `None` for a client, which is not affected by partitions.
    port: Option<u16>,
    /// Keeps the messages of the server.
    pub(crate) log: OnceLock<LogControl>,
    tasks: Mutex<Tasks>,
    next_task: AtomicU64,
    /// Each task holds a read lock while it is polled, so taking the write lock waits for all polls in progress.
    running: RwLock<()>,
    /// Set when all tasks have been dropped after a kill.
    has_ended: watch::Sender<bool>,
}

#[derive(Default)]
struct Tasks {
    is_suspended: bool,
    is_killed: bool,
    has_killed_itself: bool,
    /// Message of the panic that has killed the node.
    panic: Option<String>,
    /// All tasks by number. The handle is `None` while a task is being started.
    all: BTreeMap<u64, Option<AbortHandle>>,
    /// Tasks that were ready to run during the suspension.
    held: BTreeMap<u64, Waker>,
}

impl ServerNode {
    /// A node without tasks for the server at a port.
    pub(crate) fn new(environment: Environment, port: u16) -> Arc<Self> {
        Self::create(environment, Some(port))
    }

    /// A node for tasks that belong to no server.
    pub(crate) fn outside(environment: Environment) -> Arc<Self> {
        Self::create(environment, None)
    }

    fn create(environment: Environment, port: Option<u16>) -> Arc<Self> {
        Arc::new(Self {
            environment,
            port,
            log: OnceLock::new(),
            tasks: Mutex::default(),
            next_task: AtomicU64::default(),
            running: RwLock::default(),
            has_ended: watch::Sender::default(),
        })
    }

    /// The node of the running task; `None` in a process with one server.
    pub(super) fn current() -> Option<Arc<Self>> {
        Self::with_current(Arc::clone)
    }

    pub(super) fn with_current<T>(read: impl FnOnce(&Arc<Self>) -> T) -> Option<T> {
        CURRENT.try_with(read).ok()
    }

    pub(super) fn environment(&self) -> &Environment {
        &self.environment
    }

    pub(super) fn port(&self) -> Option<u16> {
        self.port
    }

    pub(crate) fn spawn<T: Send + 'static>(
        self: &Arc<Self>,
        task: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        let task = self.adopt(Box::pin(task));
        let number = task.number;
        let handle = self.environment.runtime.spawn(task);
        self.record(number, handle.abort_handle());
        handle
    }

    pub(super) fn spawn_in<T: Send + 'static>(
        self: &Arc<Self>,
        set: &mut JoinSet<T>,
        task: impl Future<Output = T> + Send + 'static,
    ) -> AbortHandle {
        let task = self.adopt(Box::pin(task));
        let number = task.number;
        let handle = set.spawn_on(task, &self.environment.runtime);
        self.record(number, handle.clone());
        handle
    }

    /// Registers a task that is about to be spawned.
    fn adopt<T>(self: &Arc<Self>, future: Pin<Box<dyn Future<Output = T> + Send>>) -> Task<T> {
        // The numbers determine the order of wake-ups, so they must be unique in the whole simulation.
        let counter = match &self.environment.world {
            Some(world) => &world.next_task,
            None => &self.next_task,
        };
        let number = counter.fetch_add(1, Ordering::Relaxed);
        lock(&self.tasks).all.insert(number, None);
        Task {
            node: Arc::clone(self),
            number,
            future: Some(future),
            waker: None,
        }
    }

    /// Stores the handle of a spawned task, or aborts the task if the node has been killed since [`Self::adopt`].
    fn record(&self, number: u64, handle: AbortHandle) {
        let mut tasks = lock(&self.tasks);
        if tasks.is_killed {
            // Dropping a `Task` takes this lock too.
            drop(tasks);
            handle.abort();
        } else if let Some(entry) = tasks.all.get_mut(&number) {
            // A task without an entry has ended already.
            *entry = Some(handle);
        }
    }

    pub(crate) fn is_suspended(&self) -> bool {
        let tasks = lock(&self.tasks);
        tasks.is_suspended && !tasks.is_killed
    }

    pub(crate) fn has_ended(&self) -> bool {
        *self.has_ended.borrow()
    }

    /// Pauses all tasks at their next `await`, and returns once none runs. Must not be called from a task of this node.
    pub(crate) fn suspend(&self) {
        lock(&self.tasks).is_suspended = true;
        // This waits for the tasks that are running.
        drop(self.running.write());
    }

    pub(crate) fn resume(&self) {
        let held = {
            let mut tasks = lock(&self.tasks);
            tasks.is_suspended = false;
            std::mem::take(&mut tasks.held)
        };
        held.into_values().for_each(Waker::wake);
    }

    /// Holds a task back if the node is suspended or killed, and returns whether it did. `resume` wakes the held tasks;
    /// those of a killed node wait for their abort.
    fn hold_if_stopped(&self, number: u64, waker: &Waker) -> bool {
        let mut tasks = lock(&self.tasks);
        let is_stopped = tasks.is_suspended || tasks.is_killed;
        if is_stopped {
            tasks.held.insert(number, waker.clone());
        }
        is_stopped
    }

    /// The message of the panic that has ended the server.
    pub(crate) fn panic(&self) -> Option<String> {
        lock(&self.tasks).panic.clone()
    }

    /// Ends a server after one of its tasks has panicked. Otherwise the other tasks would carry on unnoticed.
    fn crash(&self, panic: &(dyn Any + Send)) {
        let message = panic.downcast_ref::<String>().map(String::as_str);
        let message = message.or_else(|| panic.downcast_ref::<&str>().copied());
        lock(&self.tasks)
            .panic
            .get_or_insert_with(|| message.unwrap_or_default().to_owned());
        self.begin_kill();
    }

    /// As [`Self::begin_kill`], for a task of this node.
    pub(super) fn kill_itself(&self) {
        lock(&self.tasks).has_killed_itself = true;
        self.begin_kill();
    }

    pub(crate) fn has_killed_itself(&self) -> bool {
        lock(&self.tasks).has_killed_itself
    }

    /// Drops all tasks at once, so that none of them can observe the end of another.
    pub(crate) async fn kill(&self) {
        self.begin_kill();
        self.ended().await;
    }

    /// As [`Self::kill`], without waiting.
    pub(crate) fn begin_kill(&self) {
        let handles: Vec<AbortHandle> = {
            let mut tasks = lock(&self.tasks);
            tasks.is_killed = true;
            if tasks.all.is_empty() {
                self.has_ended.send_replace(true);
            }
            tasks.all.values().flatten().cloned().collect()
        };
        handles.iter().for_each(AbortHandle::abort);
    }

    /// Waits until the node has been killed and its tasks have been dropped.
    pub(crate) async fn ended(&self) {
        // This cannot fail: `self` holds the sender.
        let _ = self.has_ended.subscribe().wait_for(|has_ended| *has_ended).await;
    }

    /// Calls `step` with this node as the current one. In a simulation, the wake-ups that `step` causes are held back
    /// until it returns, and then delivered in a reproducible order.
    pub(super) fn enter<T>(self: &Arc<Self>, step: impl FnOnce() -> T) -> T {
        let _ordered = self.environment.world.as_ref().map(|world| world.wakes.collect());
        CURRENT.sync_scope(Arc::clone(self), step)
    }
}

/// A task that runs only while its node does.
struct Task<T> {
    node: Arc<ServerNode>,
    number: u64,
    /// `None` only while it is dropped.
    future: Option<Pin<Box<dyn Future<Output = T> + Send>>>,
    /// Replaces tokio's waker in a simulation. Tokio's waker is the same for each poll of a task.
    waker: Option<Waker>,
}

impl<T> Future for Task<T> {
    type Output = T;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let Self {
            node,
            number,
            future,
            waker,
        } = self.get_mut();
        let Some(future) = future else { return Poll::Pending };

        let _running = node.running.read().unwrap_or_else(PoisonError::into_inner);
        if node.hold_if_stopped(*number, context.waker()) {
            return Poll::Pending;
        }

        let waker = match &node.environment.world {
            Some(world) => waker.get_or_insert_with(|| world.wakes.waker(*number, context.waker())),
            None => context.waker(),
        };

        let step = || node.enter(|| future.as_mut().poll(&mut Context::from_waker(waker)));
        catch_unwind(AssertUnwindSafe(step)).unwrap_or_else(|panic| {
            // A panic kills the other tasks of the node only if the node is a server.
            if node.port.is_some() {
                node.crash(&*panic);
            }
            resume_unwind(panic)
        })
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        let Self {
            node, number, future, ..
        } = self;
        node.enter(|| {
            // The future is dropped within the node, so that its destructors see the server's environment, and before
            // the node can count as ended.
            drop(future.take());

            let mut tasks = lock(&node.tasks);
            let removed = (tasks.all.remove(number), tasks.held.remove(number));
            let has_ended = tasks.is_killed && tasks.all.is_empty();

            // The removed task is dropped without the lock.
            drop(tasks);
            drop(removed);
            if has_ended {
                node.has_ended.send_replace(true);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;
    use crate::environment::{simulate, spawn};

    /// Starts a task that spawns another one, which increments a counter every second.
    fn count_seconds(node: &Arc<ServerNode>) -> Arc<AtomicU64> {
        let seconds = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&seconds);
        node.spawn(async move {
            spawn(async move {
                loop {
                    sleep(Duration::from_secs(1)).await;
                    counter.fetch_add(1, Ordering::Relaxed);
                }
            });
        });
        seconds
    }

    #[test]
    fn the_tasks_of_a_suspended_node_wait_until_it_is_resumed() {
        simulate(async |environment| {
            let node = ServerNode::new(environment, 1);
            let seconds = count_seconds(&node);
            sleep(Duration::from_millis(2500)).await;

            node.suspend();
            sleep(Duration::from_secs(60)).await;
            assert_eq!(seconds.load(Ordering::Relaxed), 2);

            // The timer that has expired meanwhile fires, and so does the next one.
            node.resume();
            sleep(Duration::from_millis(1500)).await;
            assert_eq!(seconds.load(Ordering::Relaxed), 4);
        });
    }

    #[test]
    fn a_panic_ends_all_tasks_of_its_server() {
        simulate(async |environment| {
            let node = ServerNode::new(environment, 1);
            let seconds = count_seconds(&node);
            node.spawn(async { panic!("impossible") });
            sleep(Duration::from_secs(5)).await;

            assert!(node.has_ended());
            assert_eq!(node.panic().as_deref(), Some("impossible"));
            assert_eq!(seconds.load(Ordering::Relaxed), 0);
        });
    }

    #[test]
    fn a_kill_drops_all_tasks_also_suspended_ones() {
        simulate(async |environment| {
            let node = ServerNode::new(environment, 1);
            let seconds = count_seconds(&node);
            sleep(Duration::from_millis(500)).await;
            node.suspend();
            sleep(Duration::from_secs(1)).await;

            node.kill().await;
            assert!(node.has_ended() && !node.is_suspended());
            assert_eq!(Arc::into_inner(seconds).unwrap().into_inner(), 0);
            assert!(node.spawn(async {}).await.unwrap_err().is_cancelled());
        });
    }
}
