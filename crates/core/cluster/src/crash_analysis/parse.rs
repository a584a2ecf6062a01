//! Parses the backtraces of gdb and lldb. Lines that are not part of one, such as warnings, are ignored.

use super::stacks::{StackFrame, Thread};

/// The threads in the output of `thread apply all bt`, in the order of their numbers.
pub(super) fn gdb(text: &str) -> Vec<Thread> {
    let mut threads: Vec<Thread> = Vec::new();
    for line in text.lines() {
        if let Some(thread) = gdb_thread(line) {
            threads.push(thread);
        } else if let (Some(thread), Some(frame)) = (threads.last_mut(), gdb_frame(line)) {
            thread.frames.push(frame);
        }
    }

    let current = between(text, "[Current thread is ", " ").and_then(|number| number.parse().ok());
    for thread in &mut threads {
        // gdb omits that line if there is only one thread, which has the number 1.
        thread.is_current = thread.number == current.unwrap_or(1);
    }
    threads.sort_by_key(|thread| thread.number);
    threads
}

/// Parses `Thread 5 (Thread 0x7f44 (LWP 31713) "name"):`.
fn gdb_thread(line: &str) -> Option<Thread> {
    let (number, rest) = line.strip_prefix("Thread ")?.strip_suffix("):")?.split_once(" (")?;
    let id = ["LWP ", "process "].iter().find_map(|label| number_after(rest, label));
    let name = between(rest, "\"", "\"").map(str::to_owned);
    Some(Thread {
        number: number.parse().ok()?,
        id,
        name,
        ..Thread::default()
    })
}

/// Parses `#1  0x00007f2c in function (argument=...) at file.c:25`, or `… from library`.
fn gdb_frame(line: &str) -> Option<StackFrame> {
    let (number, rest) = line.strip_prefix('#')?.split_once(' ')?;
    // Only lines with a frame number count, but the number itself is not needed.
    number.parse::<u32>().ok()?;

    let rest = rest.trim();
    // The address is missing in some frames.
    let rest = match rest.split_once(" in ") {
        Some((address, call)) if address.starts_with("0x") => call,
        _ => rest,
    };

    let located = rest.rsplit_once(") at ").or_else(|| rest.rsplit_once(") from "));
    let (call, location) = match located {
        Some((call, location)) => (call, Some(location)),
        None => (rest, None),
    };
    // The values of the arguments are not printed, so their list has no parentheses.
    let function = call.rsplit_once(" (").map_or(call, |(function, _)| function);
    Some(StackFrame::new(function, location))
}

/// The threads in the output of `thread backtrace all`, with the formats that `debugger` sets.
pub(super) fn lldb(text: &str) -> Vec<Thread> {
    // Before the command, lldb shows the top frame of each stopped thread.
    let Some((_, text)) = text.rsplit_once("(lldb) thread backtrace") else {
        return Vec::new();
    };

    let mut threads: Vec<Thread> = Vec::new();
    for line in text.lines() {
        let content = line.trim_start_matches([' ', '*']);
        if content.starts_with("thread #") {
            threads.push(Thread {
                number: number_after(content, "thread #").unwrap_or_default(),
                id: number_after(content, "tid = ").filter(|id| *id != 0),
                name: between(content, "name = '", "'").map(str::to_owned),
                is_current: line.starts_with('*'),
                frames: Vec::new(),
            });
        } else if let (Some(thread), Some(frame)) = (threads.last_mut(), lldb_frame(content)) {
            thread.frames.push(frame);
        }
    }
    threads
}

/// Parses `frame #1: 0x00007f2c function from library at file.c:25`; all after the address is optional.
fn lldb_frame(line: &str) -> Option<StackFrame> {
    let (_, rest) = line.strip_prefix("frame #")?.split_once(": ")?;
    let rest = rest.split_once(' ').map_or("", |(_address, rest)| rest);

    let (function, place) = rest.rsplit_once(" from ").unwrap_or((rest, ""));
    let place = place.split_once(" at ").map_or(place, |(_library, source)| source);
    // A function without a symbol is called `??`, as in gdb.
    let function = if function.trim().is_empty() { "??" } else { function };
    let location = if place.is_empty() { None } else { Some(place) };
    Some(StackFrame::new(function, location))
}

/// Returns the text between the first `begin` and the next `end`.
fn between<'a>(text: &'a str, begin: &str, end: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(begin)?;
    let (inner, _) = rest.split_once(end)?;
    Some(inner)
}

fn number_after(text: &str, label: &str) -> Option<i64> {
    let (_, rest) = text.split_once(label)?;
    let digits = rest.split(|character: char| !character.is_ascii_digit()).next()?;
    digits.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::super::stacks::{Origin, summary};
    use super::*;

    fn functions(thread: &Thread) -> Vec<&str> {
        thread.frames.iter().map(|frame| frame.function.as_str()).collect()
    }

    /// Both recordings are of one core file: a thread has crashed, two wait for a mutex and three are idle.
    #[test]
    fn both_debuggers_give_the_same_picture() {
        let gdb = gdb(include_str!("recorded/gdb_13_core.txt"));
        let lldb = lldb(include_str!("recorded/lldb_14_core.txt"));
        for threads in [gdb, lldb] {
            assert_eq!(threads.len(), 6);
            assert_eq!(threads.iter().filter(|thread| thread.is_current).count(), 1);
            assert_eq!(threads[0].id, Some(31515));
            assert_eq!(threads[0].frames[0], StackFrame::new("boom", Some("s.c:7")));

            let text = summary(&threads, Origin::CoreDump);
            let lines: Vec<&str> = text.lines().collect();
            assert!(
                lines[0].starts_with("thread 31515") && lines[0].ends_with("crashed:"),
                "{text}"
            );
            assert_eq!(lines[1], "  #0 boom (s.c:7)");
            assert_eq!(text.matches("locker (s.c:6)").count(), 1, "{text}");
            assert!(text.contains("2 threads (31512, 31514):"), "{text}");
            assert!(text.contains("2 idle threads in worker (s.c:5)"), "{text}");
            assert!(text.contains("1 idle thread in main (s.c:8)"), "{text}");
        }
    }

    #[test]
    fn gdb_frames_are_parsed_with_cpp_names_and_without_symbols() {
        let text = r#"
Thread 2 (LWP 18 "Sched Worker"):
#0  0x00007f44 in ?? () from /lib/x86_64-linux-gnu/libc.so.6
#1  <signal handler called>
#2  0x00005648 in std::function<void (int)>::operator()(int) const (this=..., __args#0=...) at /usr/std_function.h:591
#3  0x00005649 in (anonymous namespace)::run(int) ()
Backtrace stopped: previous frame inner to this frame (corrupt stack?)
"#;
        let threads = gdb(text);
        assert_eq!(
            (threads[0].id, threads[0].name.as_deref()),
            (Some(18), Some("Sched Worker"))
        );

        let expected = [
            "??",
            "<signal handler called>",
            "std::function<void (int)>::operator()(int) const",
            "(anonymous namespace)::run(int)",
        ];
        assert_eq!(functions(&threads[0]), expected);
        assert_eq!(threads[0].frames[0].location.as_deref(), Some("libc.so.6"));
    }

    #[test]
    fn lldb_lists_the_threads_of_a_live_process_twice() {
        let threads = lldb(include_str!("recorded/lldb_14_process.txt"));
        assert_eq!(threads.len(), 5);
        assert!(functions(&threads[0]).contains(&"main"));
        assert!(!summary(&threads, Origin::LiveProcess).contains("crashed"));
    }
}
