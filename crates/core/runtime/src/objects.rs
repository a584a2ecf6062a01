//! Looks into the objects of a [language](crate::language), for a host that does not know their type.

use std::collections::BTreeMap;

use crate::link::File;
use crate::prelude::*;

/// What a host and its REPL ask about the objects of a language. No method runs script code. Each default is the answer
/// for a value that is not such an object.
pub trait Objects: Send + Sync {
    /// Returns the owner of the objects of a new host.
    fn new_heap(&self) -> Option<Box<dyn ObjectHeap>> {
        None
    }

    /// Returns the global variables that the scripts of a run have created.
    fn globals(&self, _run: &Run) -> BTreeMap<String, Dynamic> {
        BTreeMap::new()
    }

    /// If the scripts of a run use an agency manager of their own, returns how they refer to it, and the object.
    fn own_manager(&self, _run: &Run) -> Option<(String, Dynamic)> {
        None
    }

    /// Returns the object that stands for a file, if that has used one.
    fn of_file(&self, _file: &File) -> Option<Dynamic> {
        None
    }

    /// Returns a number that no other living object has.
    fn identity(&self, _value: &Dynamic) -> Option<usize> {
        None
    }

    /// Returns all values that an object keeps alive.
    fn parts(&self, _value: &Dynamic) -> Vec<Dynamic> {
        Vec::new()
    }

    /// Returns the own and inherited properties of an object, except getters.
    fn properties(&self, _value: &Dynamic) -> Vec<(String, Dynamic)> {
        Vec::new()
    }

    /// Returns the elements of a list.
    fn elements(&self, _value: &Dynamic) -> Option<Vec<Dynamic>> {
        None
    }

    /// Returns the host's handle, such as a server, for which an object stands.
    fn handle(&self, _value: &Dynamic) -> Option<Dynamic> {
        None
    }

    /// Returns the module of the standard library that has the methods of an object.
    fn module(&self, _value: &Dynamic) -> Option<String> {
        None
    }

    /// Returns the URL of an object that stands for a server, but has no handle.
    fn server_url(&self, _value: &Dynamic) -> Option<String> {
        None
    }
}

/// Owns the objects that the scripts of one host create. Dropping it clears them, so that cycles are freed.
pub trait ObjectHeap: Send + Sync {
    /// Takes over the objects that `run` creates on this thread. `run` must not panic.
    fn collect_during(&self, run: &mut dyn FnMut());
}

/// The objects of a build without a language.
pub(crate) struct NoObjects;

impl Objects for NoObjects {}
