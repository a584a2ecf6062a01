//! The thread that calls a host: its functions, its runs, async programs.

use std::cell::Cell;
use std::future::Future;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::Duration;

use agencysh::{Host, HostError, LaunchOptions};
use rhai::{EvalAltResult, Module};
use serde_json::json;

use crate::{TIMEOUT, eval_json, wait_until};

thread_local! {
    static NUMBER: Cell<i64> = const { Cell::new(0) };
}

#[test]
fn functions_and_callbacks_run_on_the_thread_of_the_caller() {
    let mut module = Module::new();
    module.set_native_fn("number", || Ok(NUMBER.get()));
    let printed = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&printed);
    let host = Host::builder()
        .module("own", module)
        .output(move |_| sink.lock().unwrap().push(NUMBER.get()))
        .build()
        .unwrap();

    thread::scope(|scope| {
        for number in 1..4 {
            let host = &host;
            scope.spawn(move || {
                NUMBER.set(number);
                assert_eq!(eval_json(host, "print(1); [1].map(|n| own::number())"), json!([number]));
            });
        }
    });

    let mut printed = printed.lock().unwrap().clone();
    printed.sort_unstable();
    assert_eq!(printed, [1, 2, 3]);
}

/// A call of a host.
type HostCall = fn(&Host) -> Result<(), HostError>;

#[test]
fn a_host_is_busy_inside_of_its_own_functions() {
    let own: Arc<OnceLock<Arc<Host>>> = Arc::default();
    let mut module = Module::new();
    let calls: [HostCall; 5] = [
        |host| host.eval("1").map(drop),
        |host| host.call("f", json!([])).map(drop),
        |host| host.check_file("/dev/null").map(drop),
        |host| host.agency().map(drop),
        |host| host.tests(&[], Default::default()).map(drop),
    ];

    let slot = Arc::clone(&own);
    module.set_native_fn("again", move |index: i64| -> Result<String, Box<EvalAltResult>> {
        let result = calls[usize::try_from(index).unwrap()](slot.get().unwrap());
        Ok(result.map_or_else(|error| error.kind().to_owned(), |()| "ran".to_owned()))
    });

    let target = LaunchOptions::embedded(1, 0, 0);
    let host = Host::builder()
        .deadline(TIMEOUT)
        .target(target)
        .module("own", module)
        .build();
    let host = own.get_or_init(|| Arc::new(host.unwrap()));

    for index in 0..calls.len() {
        assert_eq!(eval_json(host, &format!("own::again({index})")), "host.busy", "{index}");
    }
}

#[test]
fn errors_name_settings_instead_of_options() {
    let limited = Host::builder().deadline(Duration::from_millis(200)).build().unwrap();
    let host = Host::builder().build().unwrap();
    for (host, code) in [
        (&limited, "loop {}"),
        (&host, "fs::read(\"/etc/passwd\")"),
        (&host, "agency::current()"),
        (&host, "cluster::current()"),
        (&host, r#"js::require("missing")"#),
        (&host, r#"model::read_paths([], #{ at: "1" })"#),
        (
            &host,
            r#"import "<stdlib>/output" as output; output::typed_strictly("{")"#,
        ),
    ] {
        let error = host.eval(code).unwrap_err().to_json();
        assert!(
            !format!("{}{}", error["message"], error["hint"]).contains("--"),
            "{error}"
        );
    }

    let caught = eval_json(&host, "try { fs::read(\"x\"); } catch (e) { return e.message; }").to_string();
    assert!(
        caught.contains("allow its directory in the run's permissions"),
        "{caught}"
    );
    let error = host.cluster().unwrap_err().to_string();
    assert!(error.ends_with("give it a target with servers"), "{error}");
}

/// Wakes the thread of [`block_on`].
struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    let mut future = Box::pin(future);
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(result) => return result,
            Poll::Pending => thread::park(),
        }
    }
}

#[test]
fn a_dropped_future_ends_its_own_run_only() {
    let host = Arc::new(Host::builder().build().unwrap());
    assert_eq!(
        block_on(host.run_async(|host| host.eval_as::<i64>("6 * 7")).unwrap()).unwrap(),
        42
    );

    let sleeping = host.run_async(|host| host.eval("sleep(600)").map(drop)).unwrap();
    drop(sleeping);
    // The run holds a reference to the host until it has ended.
    wait_until("the end of the run", || Arc::strong_count(&host) == 1);

    let running = host.run_async(|host| host.eval_as::<i64>("sleep(0.3); 1")).unwrap();
    drop(host.run_async(|host| host.eval("sleep(600)").map(drop)).unwrap());
    assert_eq!(block_on(running).unwrap(), 1);
    wait_until("the end of the other run", || Arc::strong_count(&host) == 1);
}
