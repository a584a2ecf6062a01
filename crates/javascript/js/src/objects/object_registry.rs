//! The objects that the scripts of a host have created, to free reference cycles.
//!
//! Objects are reference-counted, so one that refers to itself, as after `a.self = a`, would never be freed. The
//! registry has a weak reference to each object. When it is dropped, it empties those that are still alive, which
//! breaks all cycles. During a run it lives in a thread-local, so that creating an object needs no context.

use std::cell::RefCell;
use std::sync::{Mutex, Weak};

use agencysh_runtime::lock;
use agencysh_runtime::objects::ObjectHeap;

use crate::objects::object::Inner;

/// The initial value of `ObjectRegistry::limit`.
const MIN_OBJECTS: usize = 1024;

thread_local! {
    /// Objects that this thread has created in the current run.
    static CREATED_OBJECTS: RefCell<ObjectRegistry> = const { RefCell::new(ObjectRegistry::EMPTY) };
}

/// The registry of a host, between the steps of its scripts.
#[derive(Default)]
pub(crate) struct Heap(Mutex<ObjectRegistry>);

impl ObjectHeap for Heap {
    fn collect_during(&self, run: &mut dyn FnMut()) {
        // The registry is not locked meanwhile, because a callback may run more code of this host.
        let objects = std::mem::take(&mut *lock(&self.0));
        let (objects, ()) = objects.register_during(run);
        lock(&self.0).merge(objects);
    }
}

/// The objects of a host; dropping it clears them, so that cycles are freed.
struct ObjectRegistry {
    objects: Vec<Weak<Inner>>,
    /// When the registry reaches this size, the entries of dropped objects are removed.
    limit: usize,
}

impl Default for ObjectRegistry {
    fn default() -> Self {
        Self::EMPTY
    }
}

impl ObjectRegistry {
    const EMPTY: Self = Self {
        objects: Vec::new(),
        limit: MIN_OBJECTS,
    };

    /// Registers the objects that `run` creates on this thread. `run` must not panic.
    fn register_during<T>(self, run: impl FnOnce() -> T) -> (Self, T) {
        let outer = CREATED_OBJECTS.replace(self);
        let result = run();
        (CREATED_OBJECTS.replace(outer), result)
    }

    /// Adds the objects of another run.
    fn merge(&mut self, mut other: Self) {
        // Taking over the other registry saves a copy. Either way `other` ends up empty, so its drop clears nothing.
        if self.objects.is_empty() {
            std::mem::swap(self, &mut other);
        }
        self.objects.append(&mut other.objects);
    }

    fn register(&mut self, object: Weak<Inner>) {
        if self.objects.len() >= self.limit {
            self.objects.retain(|object| object.strong_count() > 0);
            // Doubling keeps the cost of these passes constant per object.
            self.limit = MIN_OBJECTS.max(self.objects.len() * 2);
        }
        self.objects.push(object);
    }
}

pub(crate) fn register(object: Weak<Inner>) {
    // This fails only during thread shutdown, when no more cycles are created.
    CREATED_OBJECTS
        .try_with(|created| created.borrow_mut().register(object))
        .ok();
}

impl Drop for ObjectRegistry {
    fn drop(&mut self) {
        for object in self.objects.iter().filter_map(Weak::upgrade) {
            object.clear();
        }
    }
}
