//! The hook that is called during waits.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::ThreadId;

use agencysh::{Host, InterruptHandle, LaunchOptions};

use crate::TIMEOUT;

#[test]
fn a_hook_can_end_a_waiting_run() {
    let handle: Arc<OnceLock<InterruptHandle>> = Arc::default();
    let calls = Arc::new(AtomicUsize::new(0));
    let threads = Arc::<Mutex<Vec<ThreadId>>>::default();
    let shared = Arc::clone(&handle);
    let count = Arc::clone(&calls);
    let thread_ids = Arc::clone(&threads);
    let host = Host::builder()
        .while_waiting(move || {
            thread_ids.lock().unwrap().push(std::thread::current().id());
            if count.fetch_add(1, Ordering::SeqCst) == 3 {
                shared.get().unwrap().interrupt();
            }
        })
        .build()
        .unwrap();
    handle.set(host.interrupt_handle()).unwrap();

    for code in ["sleep(600)", "loop { }"] {
        calls.store(0, Ordering::SeqCst);
        threads.lock().unwrap().clear();
        assert!(host.eval(code).unwrap_err().is_interrupted(), "{code}");
        let own = std::thread::current().id();
        assert!(
            threads.lock().unwrap().contains(&own),
            "{code}: called on the thread of the run"
        );
    }
}

#[test]
fn a_hook_can_end_a_waiting_client() {
    let handle: Arc<OnceLock<InterruptHandle>> = Arc::default();
    let shared = Arc::clone(&handle);
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .while_waiting(move || shared.get().into_iter().for_each(InterruptHandle::interrupt))
        .build()
        .unwrap();

    let agency = host.agency().unwrap();
    handle.set(agency.interrupt_handle()).unwrap();
    let error = agency
        .wait_until("Never", TIMEOUT * 10, |value| value.is_some())
        .unwrap_err();
    assert!(error.is_interrupted(), "{error}");

    // Each client has its own interrupt.
    let cluster = host.cluster().unwrap();
    cluster.agency().unwrap().interrupt_handle().interrupt();
    for other in [host.agency(), cluster.agency()] {
        assert_eq!(other.unwrap().get("Never").unwrap(), None);
    }
}
