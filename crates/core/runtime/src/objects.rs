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

    /// As [`Self::globals`], with those that are hidden or stand for a predefined name.
    fn all_globals(&self, _run: &Run) -> Vec<(String, Dynamic)> {
        Vec::new()
    }

    /// Gives the global variables of a run, except for the `dropped` ones, to a run that has none yet.
    fn move_globals(&self, _from: &Run, _to: &Run, _dropped: &[&str]) {}

    /// Returns the objects that a file keeps, such as the properties of its functions.
    fn kept_by_file(&self, _file: &File) -> Vec<Dynamic> {
        Vec::new()
    }

    /// Returns a number that no other living object has.
    fn identity(&self, _value: &Dynamic) -> Option<usize> {
        None
    }

    /// Returns all values that an object keeps alive; `None` if it also depends on its run, as a module does.
    fn parts(&self, _value: &Dynamic) -> Option<Vec<Dynamic>> {
        None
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
}

/// Owns the objects that the scripts of one host create. Dropping it clears them, so that cycles are freed.
pub trait ObjectHeap: Send + Sync {
    /// Takes over the objects that `run` creates on this thread. `run` must not panic.
    fn collect_during(&self, run: &mut dyn FnMut());
}

/// The objects of a build without a language.
pub(crate) struct NoObjects;

impl Objects for NoObjects {}
