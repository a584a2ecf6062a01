//! Gives a task constant copies of the variables that its closure has captured.
//!
//! Rhai locks a captured variable during a method call, so tasks that shared one would fail as soon as such a call
//! waits. Copies that could be changed would silently lose `count += 1`.

use std::collections::HashMap;

use agencysh_runtime::prelude::*;

/// Replaces the captured variables of a closure, and of the closures in those.
pub(super) fn freeze(closure: &mut FnPtr) {
    Copies::default().replace_captures(closure);
}

/// The copy of each variable, by the address of the original. Closures can refer to each other and to themselves.
#[derive(Default)]
struct Copies(HashMap<usize, Dynamic>);

impl Copies {
    fn replace_captures(&mut self, closure: &mut FnPtr) {
        closure.iter_curry_mut().for_each(|value| self.replace_in(value));
    }

    fn replace_in(&mut self, value: &mut Dynamic) {
        if value.is_shared() {
            if let Some(copy) = self.copy_of(value) {
                *value = copy;
            }
        } else if let Some(mut closure) = value.write_lock::<FnPtr>() {
            self.replace_captures(&mut closure);
        } else if let Some(mut array) = value.write_lock::<Array>() {
            array.iter_mut().for_each(|element| self.replace_in(element));
        } else if let Some(mut map) = value.write_lock::<Map>() {
            map.values_mut().for_each(|member| self.replace_in(member));
        }
    }

    /// Returns `None` if the caller has locked the variable. Its use then fails, as it would without tasks.
    fn copy_of(&mut self, variable: &Dynamic) -> Option<Dynamic> {
        let original = variable.read_lock::<Dynamic>()?;
        let address = std::ptr::from_ref::<Dynamic>(&original).addr();
        if let Some(copy) = self.0.get(&address) {
            return Some(copy.clone());
        }

        let mut copy = Dynamic::UNIT.into_shared();
        self.0.insert(address, copy.clone());
        let mut value = original.clone();
        self.replace_in(&mut value);
        *copy.write_lock::<Dynamic>()? = value.into_read_only();
        Some(copy)
    }
}
