//! The stacks of the threads of a process, and their summary for a report.
//!
//! A server has many threads, and most of them only wait for work. To find the others, frames are divided by their
//! names into those of the *runtime* (system and standard libraries) and the server's *own*. A thread is *idle* if the
//! runtime frames at the top of its stack include a known wait. This is a heuristic, so idle threads are still listed.

use std::fmt;

use agencysh_client::truncated;

/// Stacks that a summary shows frame by frame.
const MAX_STACKS: usize = 8;
const MAX_FRAMES: usize = 24;
/// Lines for idle threads, and the frames in each.
const MAX_IDLE_LINES: usize = 12;
const MAX_IDLE_FRAMES: usize = 3;
/// Names of C++ templates can fill pages.
const MAX_FUNCTION_CHARS: usize = 140;
const MAX_THREAD_IDS: usize = 4;

/// Parts of the names of system functions in which a thread waits for work or for time to pass.
const IDLE_WAITS: [&str; 14] = [
    "atomic_wait",
    "platform_wait",
    "cond_wait",
    "cond_timedwait",
    "cond_clockwait",
    "condition_variable",
    "Condvar",
    "park",
    "poll",
    "select",
    "sleep",
    "accept",
    "sigtimedwait",
    "sem_wait",
];

/// Prefixes of the function names of the C library and of the C++ and Rust runtimes.
const RUNTIME_PREFIXES: [&str; 14] = [
    "_",
    "??",
    "pthread_",
    "futex_",
    "lll_",
    "std::",
    "std[",
    "<std",
    "tokio::",
    "core::",
    "alloc::",
    "boost::asio::",
    "mio::",
    "parking_lot",
];

/// Functions of the C library and the runtimes without such a prefix.
const RUNTIME_FUNCTIONS: [&str; 16] = [
    "accept",
    "accept4",
    "clock_nanosleep",
    "clone",
    "clone3",
    "do_futex_wait",
    "epoll_pwait",
    "epoll_wait",
    "execute_native_thread_routine",
    "nanosleep",
    "poll",
    "select",
    "sleep",
    "start_thread",
    "syscall",
    "usleep",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct StackFrame {
    /// The name of the function, or `??` if the debugger has no symbols for it.
    pub(super) function: String,
    /// File and line, or the library; without directories.
    pub(super) location: Option<String>,
}

impl StackFrame {
    pub(super) fn new(function: &str, location: Option<&str>) -> Self {
        let location = location.and_then(|path| path.rsplit('/').next()).map(str::to_owned);
        Self {
            function: function.to_owned(),
            location,
        }
    }

    fn is_runtime(&self) -> bool {
        // Without debug information, the name of a C++ template begins with its return type.
        let name = self.function.trim_start_matches("void ").trim_start_matches("bool ");
        RUNTIME_PREFIXES.iter().any(|prefix| name.starts_with(prefix)) || RUNTIME_FUNCTIONS.contains(&name)
    }
}

impl fmt::Display for StackFrame {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&truncated(&self.function, MAX_FUNCTION_CHARS))?;
        if let Some(location) = &self.location {
            write!(formatter, " ({location})")?;
        }
        Ok(())
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Thread {
    /// The number by which the debugger refers to the thread.
    pub(super) number: i64,
    /// The id that the operating system has given the thread. On Linux, the main thread has the id of the process.
    pub(super) id: Option<i64>,
    pub(super) name: Option<String>,
    /// Whether the debugger has selected this thread. In a core file, that is the thread that got the signal.
    pub(super) is_current: bool,
    /// The call stack, beginning with the innermost frame.
    pub(super) frames: Vec<StackFrame>,
}

impl Thread {
    /// Returns whether it waits for work. One that waits for a lock, or for another thread to end, is not idle.
    pub(super) fn is_idle(&self) -> bool {
        let mut runtime = self.frames.iter().take_while(|frame| frame.is_runtime());
        !self.handles_signal() && runtime.any(|frame| IDLE_WAITS.iter().any(|wait| frame.function.contains(wait)))
    }

    /// Returns whether the thread is inside a signal handler. Such a thread never counts as idle, because a crash
    /// handler may suspend the faulting thread while another thread ends the process.
    fn handles_signal(&self) -> bool {
        let handlers = ["<signal handler called>", "__restore_rt", "_sigtramp"];
        self.frames
            .iter()
            .any(|frame| handlers.contains(&frame.function.as_str()))
    }
}

/// Where the debugger took the stacks from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// The current thread is the one that has crashed.
    CoreDump,
    LiveProcess,
}

/// A summary of limited size: the thread that has crashed, then the busy and blocked ones with equal stacks merged,
/// then one line for each kind of idle thread.
pub(super) fn summary(threads: &[Thread], origin: Origin) -> String {
    let has_crashed = origin == Origin::CoreDump;
    let (crashed, others): (Vec<_>, Vec<_>) = threads.iter().partition(|thread| has_crashed && thread.is_current);
    let (idle, busy): (Vec<_>, Vec<_>) = others.into_iter().partition(|thread| thread.is_idle());

    let mut lines = Vec::new();
    for thread in crashed {
        lines.push(format!("{} crashed:", title(&[thread])));
        let innermost = 0;
        lines.extend(frame_lines(&thread.frames, innermost));
    }
    lines.extend(busy_lines(busy));
    lines.extend(idle_lines(idle));
    lines.join("\n")
}

/// Shows the stacks of busy and blocked threads frame by frame. Threads with equal stacks share one entry.
fn busy_lines(mut busy: Vec<&Thread>) -> Vec<String> {
    // A thread in a signal handler is probably the one with the fault, so it comes first.
    busy.sort_by_key(|thread| !thread.handles_signal());
    let groups = group_by(busy, |thread| thread.frames.clone());

    let mut lines = Vec::new();
    for ThreadGroup { key: frames, threads } in groups.iter().take(MAX_STACKS) {
        // Of the innermost runtime frames, only the one that the server called is of interest. A stack without any
        // of the server's own frames is shown from the top.
        let first_own = frames.iter().position(|frame| !frame.is_runtime());
        let first_shown = first_own.map_or(0, |index| index.saturating_sub(1));
        lines.push(format!("{}:", title(threads)));
        lines.extend(frame_lines(frames, first_shown));
    }
    lines.extend(omitted(&groups, MAX_STACKS, "other"));
    lines
}

/// Counts the idle threads, with one line for each place in which they wait.
fn idle_lines(idle: Vec<&Thread>) -> Vec<String> {
    // A thread that is stuck on a condition variable looks idle, so rare stacks are listed first.
    let mut groups = group_by(idle, idle_place);
    groups.sort_by_key(|group| group.threads.len());

    let mut lines = Vec::new();
    for ThreadGroup { key: place, threads } in groups.iter().take(MAX_IDLE_LINES) {
        lines.push(format!("{} in {place}", count(threads.len(), "idle")));
    }
    lines.extend(omitted(&groups, MAX_IDLE_LINES, "other idle"));
    lines
}

/// Threads that share one entry of a summary.
struct ThreadGroup<'a, K> {
    /// What the threads have in common: their stack, or the place in which they wait.
    key: K,
    threads: Vec<&'a Thread>,
}

/// Groups threads with equal keys. The groups are in the order of their first threads.
fn group_by<K: PartialEq>(threads: Vec<&Thread>, key: impl Fn(&Thread) -> K) -> Vec<ThreadGroup<'_, K>> {
    let mut groups: Vec<ThreadGroup<'_, K>> = Vec::new();
    for thread in threads {
        let key = key(thread);
        match groups.iter_mut().find(|group| group.key == key) {
            Some(group) => group.threads.push(thread),
            None => groups.push(ThreadGroup {
                key,
                threads: vec![thread],
            }),
        }
    }
    groups
}

/// The line that counts the threads in all but the first `shown` groups.
fn omitted<K>(groups: &[ThreadGroup<'_, K>], shown: usize, adjective: &str) -> Option<String> {
    let threads: usize = groups.iter().skip(shown).map(|group| group.threads.len()).sum();
    if threads == 0 {
        return None;
    }
    Some(format!("… and {}", count(threads, adjective)))
}

fn count(threads: usize, adjective: &str) -> String {
    format!("{threads} {adjective} thread{}", if threads == 1 { "" } else { "s" })
}

/// `thread 17 "name"` for one thread, `2 threads (17, 18)` for several.
fn title(threads: &[&Thread]) -> String {
    let mut ids: Vec<i64> = threads
        .iter()
        .map(|thread| thread.id.unwrap_or(thread.number))
        .collect();
    if let ([Thread { name, .. }], [id]) = (threads, ids.as_slice()) {
        return match name {
            Some(name) => format!("thread {id} \"{name}\""),
            None => format!("thread {id}"),
        };
    }

    ids.sort_unstable();
    let shown: Vec<String> = ids.iter().take(MAX_THREAD_IDS).map(i64::to_string).collect();
    let more = if ids.len() > MAX_THREAD_IDS { ", …" } else { "" };
    format!("{} threads ({}{more})", ids.len(), shown.join(", "))
}

/// The frames from `first` on, omitting the runtime frames that start the thread.
fn frame_lines(frames: &[StackFrame], first: usize) -> Vec<String> {
    let end = frames
        .iter()
        .rposition(|frame| !frame.is_runtime())
        .map_or(frames.len(), |last| last + 1);
    let shown = frames.iter().enumerate().take(end).skip(first).take(MAX_FRAMES);
    let mut lines: Vec<String> = shown.map(|(index, frame)| format!("  #{index} {frame}")).collect();
    if end > first + MAX_FRAMES {
        lines.push(format!("  … and {} more", end - first - MAX_FRAMES));
    }
    lines
}

/// The innermost frames of the server's own code.
fn idle_place(thread: &Thread) -> String {
    let own = thread
        .frames
        .iter()
        .filter(|frame| !frame.is_runtime())
        .take(MAX_IDLE_FRAMES);
    let own: Vec<String> = own.map(StackFrame::to_string).collect();
    if own.is_empty() {
        "the runtime, or code without symbols".to_owned()
    } else {
        own.join(" < ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn thread(number: i64, functions: &[&str]) -> Thread {
        let frames = functions
            .iter()
            .map(|function| StackFrame::new(function, None))
            .collect();
        Thread {
            number,
            frames,
            ..Thread::default()
        }
    }

    #[test]
    fn only_waits_for_work_are_idle() {
        for (functions, expected) in [
            (&["??", "pthread_cond_wait", "work"][..], true),
            (&["epoll_wait", "boost::asio::detail::epoll_reactor::run", "io"], true),
            (
                &["syscall", "<std[e2]::sys::sync::condvar::futex::Condvar>::wait", "run"],
                true,
            ),
            (&["syscall", "std::__detail::__platform_wait<int>", "run"], true),
            (&["syscall", "void std::__atomic_wait_address_v<int>", "run"], true),
            (&["??", "pthread_mutex_lock", "work"], false),
            (&["select_shard", "poll"], false),
            (&["__sleep", "on_crash", "<signal handler called>", "work"], false),
        ] {
            assert_eq!(thread(1, functions).is_idle(), expected, "{functions:?}");
        }
    }

    #[test]
    fn the_crashed_thread_comes_first_and_the_size_is_limited() {
        let mut threads: Vec<Thread> = (1..=500)
            .map(|number| thread(number, &[format!("f{number:0900}").as_str(); 200]))
            .collect();
        threads.push(Thread {
            is_current: true,
            ..thread(501, &["__sleep", "last"])
        });

        let text = summary(&threads, Origin::CoreDump);
        assert!(
            text.starts_with("thread 501 crashed:\n  #0 __sleep\n  #1 last\nthread 1:"),
            "{text}"
        );
        assert!(text.ends_with("  … and 176 more\n… and 492 other threads"), "{text}");
        assert!(text.len() < 32_000, "{}", text.len());
    }
}
