//! The iterators that `keys()`, `values()`, `entries()` and `matchAll()` return.
//!
//! For Rhai, such an iterator is a list of the elements at the time of the call. It also has a position in its source,
//! which `next`, loops and spreads advance. They see the later changes of that source, as in JavaScript.

use std::iter::Fuse;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use rhai::Dynamic;

use crate::Result;
use crate::collections::collection::Elements;
use crate::objects::object::{JsObject, ObjectContent, ObjectKind, new_array};
use crate::values::convert::from_len;

/// The hidden property that holds the [`Remaining`] elements of an iterator.
const REMAINING: &str = "[[Remaining]]";

/// The elements that an iterator has not yielded yet. All clones advance together.
#[derive(Clone)]
pub(crate) struct Remaining(Arc<Mutex<Fuse<Elements>>>);

impl Remaining {
    /// Returns `None` unless the object is an iterator.
    pub(crate) fn of(object: &JsObject) -> Option<Self> {
        object.own_property(REMAINING)?.try_cast()
    }

    /// `iterator.next()`
    pub(crate) fn step(mut self) -> Result {
        let element = self.next().transpose()?;
        let is_done = element.is_none();

        let step = JsObject::new(ObjectKind::Plain);
        step.insert("value", element.unwrap_or_default());
        step.insert("done", is_done.into());
        Ok(step.into())
    }
}

impl Iterator for Remaining {
    type Item = Result;

    fn next(&mut self) -> Option<Result> {
        lock(&self.0).next()
    }
}

/// Turns an iterator into a plain list, since Rhai is about to change it as one. Returns what has been removed.
pub(crate) fn detach(content: &mut ObjectContent) -> Option<Dynamic> {
    if content.hidden.remove(REMAINING) {
        content.properties.remove(REMAINING)
    } else {
        None
    }
}

/// What an iterator yields for each entry of its source.
#[derive(Clone, Copy)]
pub(crate) enum View {
    Keys,
    Values,
    Entries,
}

impl View {
    pub(crate) fn of_method(name: &str) -> Option<Self> {
        match name {
            "keys" => Some(Self::Keys),
            "values" => Some(Self::Values),
            "entries" => Some(Self::Entries),
            _ => None,
        }
    }

    pub(crate) fn element(self, [key, value]: [Dynamic; 2]) -> Dynamic {
        match self {
            Self::Keys => key,
            Self::Values => value,
            Self::Entries => new_array(vec![key, value]),
        }
    }
}

/// Creates an iterator over the `live` keys and values of a source, which has the `current` ones now.
pub(crate) fn create(
    view: View,
    current: impl IntoIterator<Item = [Dynamic; 2]>,
    live: impl Iterator<Item = [Dynamic; 2]> + Send + 'static,
) -> Dynamic {
    let elements = current.into_iter().map(|pair| view.element(pair));
    let list = JsObject::new(ObjectKind::Array(elements.collect()));

    let remaining: Elements = Box::new(live.map(move |pair| Ok(view.element(pair))));
    let remaining = Remaining(Arc::new(Mutex::new(remaining.fuse())));
    list.insert_hidden(REMAINING, Dynamic::from(remaining));
    list.into()
}

/// Creates an iterator over an array or a buffer.
pub(crate) fn of_indexed(view: View, source: &JsObject) -> Dynamic {
    let pairs = || {
        let source = source.clone();
        (0..).map_while(move |index| Some([from_len(index), source.element(index)?]))
    };
    create(view, pairs(), pairs())
}
