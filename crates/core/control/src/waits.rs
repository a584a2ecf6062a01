//! The waits that are under way, so that a program can show them.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use agencysh_os::lock;

use crate::Task;

/// A wait that ends sooner is not shown, since its line would only flicker.
const MIN_SHOWN_DURATION: Duration = Duration::from_secs(2);

/// The waits of further tasks are only counted.
const MAX_SHOWN_TASKS: usize = 3;

/// The waits of all runs that [report](crate::RunServices::report_waits) to it. Its times are those of the system.
pub struct Waits {
    /// In the order in which they began. So within one task, each is a step of the one before.
    entries: Mutex<Vec<WaitEntry>>,
    next_id: AtomicU64,
    on_change: fn(),
}

struct WaitEntry {
    id: u64,
    /// Identifies the run.
    run: usize,
    task: Option<Task>,
    began: Instant,
    /// Completes "waiting for …". It is `None` while the user or another program is using the terminal.
    goal: Option<String>,
    seen: Option<String>,
    /// Every wait has requests, so one is only worth showing if it takes long itself.
    is_request: bool,
}

/// Ends a wait when it is dropped.
#[must_use = "the wait ends when this is dropped"]
pub struct WaitGuard {
    waits: &'static Waits,
    id: u64,
}

impl Waits {
    /// Creates an empty list. `on_change` is called after a wait has begun or ended, on the thread of that wait.
    pub const fn new(on_change: fn()) -> Self {
        Self {
            entries: Mutex::new(Vec::new()),
            next_id: AtomicU64::new(0),
            on_change,
        }
    }

    pub(crate) fn begin(&'static self, run: usize, goal: Option<String>, is_request: bool) -> WaitGuard {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        lock(&self.entries).push(WaitEntry {
            id,
            run,
            task: Task::current(),
            began: Instant::now(),
            goal,
            seen: None,
            is_request,
        });
        (self.on_change)();
        WaitGuard { waits: self, id }
    }

    pub(crate) fn note_seen(&self, run: usize, seen: String) {
        let task = Task::current();
        let is_own = |entry: &&mut WaitEntry| entry.run == run && entry.task == task && !entry.is_request;
        if let Some(innermost) = lock(&self.entries).iter_mut().rfind(is_own) {
            innermost.seen = Some(seen);
        }
    }

    /// Describes the oldest wait, with the step that it has reached and what it has last seen. Returns `None` unless
    /// that wait is long. The long waits of the other tasks of its run follow. The text may contain secrets.
    pub fn description(&self, now: Instant) -> Option<String> {
        let entries = lock(&self.entries);
        let oldest = entries.first()?;
        let duration = now.saturating_duration_since(oldest.began);
        if duration < MIN_SHOWN_DURATION || entries.iter().any(|entry| entry.goal.is_none()) {
            return None;
        }

        let owner = oldest.task.as_ref().map(|task| format!("{task} ")).unwrap_or_default();
        let mut text = format!("{owner}waiting {} s for {}", duration.as_secs(), oldest.goal.as_ref()?);
        let is_long = |entry: &&WaitEntry| now.saturating_duration_since(entry.began) >= MIN_SHOWN_DURATION;
        let shown = entries.iter().filter(|entry| !entry.is_request || is_long(entry));
        let of_run = shown.filter(|entry| entry.run == oldest.run);
        let mut innermost_first = of_run.clone().rev().filter(|entry| entry.task == oldest.task);
        if let Some(step) = innermost_first.clone().find(|entry| entry.goal != oldest.goal) {
            text += &format!(", now for {}", step.goal.as_ref()?);
        }

        let others = describe_tasks(of_run.filter(is_long).filter(|entry| entry.task != oldest.task));
        if !others.is_empty() {
            text += &others;
        } else if let Some(seen) = innermost_first.find_map(|entry| entry.seen.as_deref()) {
            text += &format!("; last seen: {seen}");
        }
        Some(text)
    }
}

/// Lists the outermost wait of each task, such as `; task 2 for the agency`.
fn describe_tasks<'a>(entries: impl Iterator<Item = &'a WaitEntry>) -> String {
    let mut listed = BTreeSet::new();
    let mut text = String::new();
    for entry in entries {
        if let (Some(task), Some(goal)) = (&entry.task, &entry.goal)
            && listed.insert(task.id())
            && listed.len() <= MAX_SHOWN_TASKS
        {
            text += &format!("; {task} for {goal}");
        }
    }

    if listed.len() > MAX_SHOWN_TASKS {
        text += &format!("; and {} more", listed.len() - MAX_SHOWN_TASKS);
    }
    text
}

impl Drop for WaitGuard {
    fn drop(&mut self) {
        lock(&self.waits.entries).retain(|entry| entry.id != self.id);
        (self.waits.on_change)();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RunControl;

    #[test]
    fn a_long_wait_is_described_with_its_own_step() {
        static WAITS: Waits = Waits::new(|| {});
        let [run, other] = [(); 2].map(|()| RunControl::default());
        run.services().report_waits(&WAITS);
        other.services().report_waits(&WAITS);
        let before = Instant::now();
        let after_an_hour = || {
            let text = WAITS.description(Instant::now() + Duration::from_secs(3600))?;
            Some(text.split_once(" s for ")?.1.to_owned())
        };

        let restart = run.services().begin_wait("the restart");
        assert_eq!(WAITS.description(before), None);
        assert_eq!(after_an_hour().unwrap(), "the restart");

        let step = run.services().begin_wait("agent1 to be healthy");
        let unrelated = other.services().begin_wait("a job");
        run.services().note_seen(|| "no leader".to_owned());
        other.services().note_seen(|| "ToDo".to_owned());
        let expected = "the restart, now for agent1 to be healthy; last seen: no leader";
        assert_eq!(after_an_hour().unwrap(), expected);

        let prompt = run.services().hide_waits();
        assert_eq!(after_an_hour(), None);

        drop((prompt, step, restart));
        assert_eq!(after_an_hour().unwrap(), "a job; last seen: ToDo");
        drop(unrelated);
        assert_eq!(after_an_hour(), None);
    }

    #[test]
    fn each_task_has_its_own_wait() {
        static WAITS: Waits = Waits::new(|| {});
        let run = RunControl::default();
        run.services().report_waits(&WAITS);

        let tasks = [1, 2, 3, 4, 5, 6].map(|number| run.begin_task(number));
        let _waits = tasks.map(|task| {
            let goal = format!("job {}", task.number());
            Task::replace_current(Some(task));
            run.services().begin_wait(goal)
        });
        Task::replace_current(None);

        let text = WAITS.description(Instant::now() + Duration::from_secs(3600)).unwrap();
        let others = " s for job 1; task 2 for job 2; task 3 for job 3; task 4 for job 4; and 2 more";
        assert!(text.starts_with("task 1 waiting ") && text.ends_with(others), "{text}");
    }

    #[test]
    fn work_in_the_background_is_not_reported() {
        static WAITS: Waits = Waits::new(|| {});
        let run = RunControl::default();
        run.services().report_waits(&WAITS);

        assert!(run.independent().services().begin_wait("the agency").is_none());
    }
}
