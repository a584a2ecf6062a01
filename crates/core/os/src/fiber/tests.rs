use std::io::Write;
use std::os::unix::net::UnixStream;
use std::sync::Mutex;

use nix::poll::PollFlags;

use super::*;

const STACK_BYTES: usize = 1 << 20;
const HOUR: Duration = Duration::from_secs(3600);

/// Runs fibers to their end, and returns their results in the order in which they have ended.
fn run<T: 'static>(works: Vec<Box<dyn FnOnce() -> T>>) -> Vec<T> {
    let mut group = FiberGroup::new(Clock::Real).unwrap();
    let count = works.len();
    for work in works {
        group.spawn(STACK_BYTES, work).unwrap();
    }

    let mut results = Vec::new();
    while results.len() < count {
        for index in group.take_ready(HOUR, || ()) {
            results.extend(group.resume(index).map(Result::unwrap));
        }
    }
    results
}

#[test]
fn a_fiber_that_waits_for_a_file_lets_one_of_another_group_write_it() {
    let (reader, mut writer) = UnixStream::pair().unwrap();
    let read = move || {
        assert!(poll(&mut [PollFd::new(reader.as_fd(), PollFlags::POLLIN)], HOUR).unwrap());
        "read"
    };
    let write = move || {
        sleep(Duration::from_millis(1));
        writer.write_all(b"x").unwrap();
        "written"
    };

    let nested = move || run(vec![Box::new(read)])[0];
    assert_eq!(run(vec![Box::new(nested), Box::new(write)]), ["written", "read"]);
}

#[test]
fn a_fiber_does_not_switch_while_it_holds_a_lock() {
    static ORDER: Mutex<Vec<u8>> = Mutex::new(Vec::new());
    let work = |number| {
        let mut order = crate::lock(&ORDER);
        order.push(number);
        sleep(Duration::from_millis(1));
        order.push(number);
    };

    run(vec![Box::new(move || work(1)), Box::new(move || work(2))]);
    assert_eq!(*crate::lock(&ORDER), [1, 1, 2, 2]);
    assert!(!can_switch(Clock::Real));
}

#[test]
fn a_simulated_fiber_does_not_switch_in_real_time() {
    let mut group = FiberGroup::new(Clock::Simulated(1)).unwrap();
    let clocks = [Clock::Real, Clock::Simulated(1), Clock::Simulated(2)];
    group.spawn(STACK_BYTES, move || clocks.map(can_switch)).unwrap();
    assert_eq!(group.resume(0).unwrap().unwrap(), [false, true, false]);
}
