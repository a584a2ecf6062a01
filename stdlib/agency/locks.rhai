//! A lock in the agency that expires, so that a holder that has died or hangs does not block the others for ever.
//!
//! The agency lets nothing expire, and the clocks of the clients may differ. So the record of a lock has no time, but
//! its `holder`, the `lease` in seconds and the number of `renewals`. A waiter takes over once it has seen the same
//! record for a whole lease. The holder is not told, so each of its writes needs the lock's `precondition`.

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/paths" as paths;

const CHANGE_OPTIONS = #{ timeout: #{ type: "seconds", "default": 120 } };
const ACQUIRE_OPTIONS = CHANGE_OPTIONS + #{ lease: #{ type: "seconds", "default": 30 }, cluster: "Cluster" };

/// Waits until the lock at a path is free or has expired, takes it, and returns it for the other functions.
///
/// `locks::acquire(path: string, options?: map) -> map`
///
/// The result has the `path`, the `cluster`, and a unique number as the `holder`. The lock is not reentrant, and
/// waiters get it in no particular order. A waiter takes over only if its `timeout` is longer than the holder's lease.
/// Option `lease: seconds = 30`: for how long others have to wait after this call, and after each renewal.
/// Option `timeout: seconds = 120`.
/// Option `cluster: Cluster`: the current one by default.
/// Errors: `argument.invalid` if the path has another value than a lock; those of `wait::poll` and `agency.cas`.
///
/// ```rhai
/// let lock = locks::acquire("Shop/lock", #{ lease: 10 });
/// assert::throws(|| locks::acquire("Shop/lock", #{ timeout: 1 }), "wait.timeout");
/// locks::release(lock);
/// ```
fn acquire(path) { acquire(path, #{}) }
fn acquire(path, options) {
    let options = errors::check_options(options, global::ACQUIRE_OPTIONS);
    if type_of(path) != "string" {
        throw errors::of_kind("argument.type", `the path of a lock must be a string, not ${term::compact(path)}`);
    }
    paths::check_keys(path, "argument.invalid");
    if options.lease <= 0 {
        throw errors::of_kind("argument.invalid", `a lease must be longer than 0 seconds, not ${options.lease}`);
    }

    operation::write_once(`the acquisition of the lock '${path}'`, options, || {
        let cluster = operation::cluster_in(options);
        // A random number would not do, since several clients may run with the same seed.
        let holder = store::new_id(cluster);
        take(cluster.agency(), path, #{ holder: holder, lease: options.lease, renewals: 0 }, options.timeout);
        #{ path: path, holder: holder, cluster: cluster }
    })
}

/// Starts the lease of a lock again. This also succeeds after the lease, as long as nobody has taken over.
///
/// `locks::renew(lock: map, options?: map) -> ()`
///
/// Option `timeout: seconds = 120`.
/// Errors: `lock.lost` if it has been taken over or released; those of `agency.write`.
///
/// ```rhai
/// let lock = locks::acquire("Shop/lock", #{ lease: 10 });
/// for shelf in 1..=3 {
///     print(`counting shelf ${shelf}`);
///     locks::renew(lock);
/// }
/// locks::release(lock);
/// ```
fn renew(lock) { renew(lock, #{}) }
fn renew(lock, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);
    check_lock(lock);
    write_as_holder(lock, `${lock.path}/renewals`, "increment", options)
}

/// Frees a lock.
///
/// `locks::release(lock: map, options?: map) -> ()`
///
/// Options of `renew`.
/// Errors: as for `renew`.
///
/// ```rhai
/// locks::release(locks::acquire("Shop/lock"));
/// assert(!agency::current().exists("Shop/lock"));
/// ```
fn release(lock) { release(lock, #{}) }
fn release(lock, options) {
    let options = errors::check_options(options, global::CHANGE_OPTIONS);
    check_lock(lock);
    write_as_holder(lock, lock.path, "delete", options)
}

/// Acquires a lock, calls a function with it, and returns its result. The lock is released however the function ends.
///
/// `locks::hold(path: string, action: function, options?: map) -> any`
///
/// Nothing renews the lock meanwhile, so a long `action` has to call `renew`. The `timeout` does not limit `action`.
/// Options of `acquire`.
/// Errors: those of `acquire` and `action`; `lock.lost` if `action` has succeeded, but the lock was taken over before
/// its release.
///
/// ```rhai
/// locks::hold("Shop/lock", |lock| {
///     state::update(#{ "Shop/owner": "Ada" }, #{ preconditions: locks::precondition(lock) });
/// });
/// ```
fn hold(path, action) { hold(path, action, #{}) }
fn hold(path, action, options) {
    let options = errors::check_options(options, global::ACQUIRE_OPTIONS);

    let lock = acquire(path, options);
    errors::finally(|| action.call(lock), || try {
        release(lock, #{ timeout: options.timeout });
    } catch (error) {
        // The action has run, so the caller must not conclude that the whole call can be repeated.
        error.context.outcome = "unknown";
        throw error;
    })
}

/// Returns the precondition that a lock is still held, for `state::update` or `agency.write`; `+` adds others.
///
/// `locks::precondition(lock: map) -> map`
///
/// Errors: `argument.type` unless `lock` comes from `acquire`.
///
/// ```rhai
/// let lock = locks::acquire("Shop/lock");
/// state::update(#{ "Shop/stock": 7 }, #{ preconditions: locks::precondition(lock) });
/// locks::release(lock);
/// ```
fn precondition(lock) {
    check_lock(lock);
    [[`${lock.path}/holder`, store::expecting(lock.holder)]].to_map()
}

/// Waits until `own` has become the record of a lock.
private fn take(agency, path, own, timeout) {
    let watched = ();
    let watched_since = ();

    wait::poll(|| {
        let record = read_record(agency, path);
        // The time is taken after the read, so the holder's lease has begun before it.
        if record != watched {
            watched = record;
            watched_since = time::monotonic();
        }
        if record != () && time::monotonic() - watched_since < record.lease {
            return `holder ${record.holder} has it, with a lease of ${record.lease} s`;
        }
        if agency.cas(path, record, own) { true } else { "another client was quicker" }
    }, #{ label: `the lock '${path}'`, agency: agency, watch: [path], timeout: timeout });
}

/// Reads the record of a lock, or `()` if it is free. Other data at that path must never be taken over.
private fn read_record(agency, path) {
    let record = agency.get(path);
    let has_keys = type_of(record) == "map" && record.keys() == ["holder", "lease", "renewals"];
    if record != () && !(has_keys && type_of(record.lease) in ["i64", "f64"]) {
        throw errors::of_kind("argument.invalid", `'${path}' has a value that is not a lock; choose an unused path`);
    }
    record
}

private fn check_lock(lock) {
    if type_of(lock) != "map" || type_of(lock?.path) != "string" || type_of(lock?.holder) != "i64" {
        throw errors::of_kind("argument.type", `expected the result of locks::acquire, not ${term::compact(lock)}`);
    }
}

/// Applies an operator, such as "delete", to a path if the lock is still held.
private fn write_as_holder(lock, path, operator, options) {
    operation::write_once(`the change of the lock '${lock.path}'`, options, || {
        let change = [[path, #{ op: operator }]].to_map();
        if !operation::cluster_in(lock).agency().write([[change, precondition(lock)]]).applied {
            let message = `the lock '${lock.path}' has been taken over or released; acquire it again`;
            throw errors::of_kind("lock.lost", message, #{ path: lock.path });
        }
    })
}
