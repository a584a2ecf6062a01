//! Alias analysis: which variables and members have the same value in JavaScript, and when.

use rhai::Position;

use super::function::{Block, Function};

/// Maximum number of access paths that are followed for one value.
const MAX_ACCESS_PATHS: usize = 24;

/// Maximum number of keys in an access path: trees may be endless.
const MAX_KEYS: usize = 12;

/// A key that may be any.
pub(super) const ANY_KEY: &str = "*";

/// A variable, or an element or member in it: `a.b[0]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct AccessPath {
    /// Index of the variable.
    pub(super) variable: usize,
    /// The keys before the value: `[i]` is that in a variable.
    pub(super) keys: Vec<String>,
}

/// The access paths whose values an expression may return, with their keys in it: `[a, b.c]` has `a` under the key 0.
#[derive(Debug, Clone, Default)]
pub(super) struct PointsTo(pub(super) Vec<(Vec<String>, AccessPath)>);

/// A position in the control flow: its number in the text, and the blocks around it.
#[derive(Debug, Clone, Default)]
pub(super) struct ProgramPoint {
    pub(super) order: usize,
    pub(super) blocks: Vec<usize>,
}

/// A copy of a value, which JavaScript would share.
pub(super) struct ValueCopy {
    pub(super) copy: AccessPath,
    pub(super) original: AccessPath,
    pub(super) moment: ProgramPoint,
}

/// A use of a value.
pub(super) struct Read {
    pub(super) place: AccessPath,
    /// True for `x.len()`.
    pub(super) is_size: bool,
    /// The function that gets it as an argument.
    pub(super) function: Option<String>,
    pub(super) moment: ProgramPoint,
}

/// An assignment of another value.
pub(super) struct Replacement {
    pub(super) place: AccessPath,
    /// Variables of which the new value has parts.
    pub(super) sources: Vec<usize>,
    pub(super) moment: ProgramPoint,
}

/// A change of an array or map in place.
pub(super) struct Change {
    pub(super) place: AccessPath,
    /// The key that gets another value; `None` if the whole array or map is changed.
    pub(super) member: Option<String>,
    pub(super) moment: ProgramPoint,
    pub(super) position: Position,
    /// True for `this.member = value`, which may be an element of a constant.
    pub(super) is_this: bool,
    /// True for `x.pop()` and the like if something uses the result.
    pub(super) is_used: bool,
    /// The called function that has changed its copy of the value, and the name of the parameter.
    pub(super) parameter: Option<(String, String)>,
}

/// Another access path of a changed value.
pub(super) struct Alias {
    pub(super) place: AccessPath,
    /// True if it is the copy, not the original.
    pub(super) is_copy: bool,
}

impl AccessPath {
    pub(super) fn of(variable: usize) -> Self {
        Self { variable, keys: Vec::new() }
    }

    pub(super) fn with(&self, keys: &[String]) -> Self {
        Self { variable: self.variable, keys: [self.keys.as_slice(), keys].concat() }
    }
}

impl PointsTo {
    /// The value under a key.
    pub(super) fn member(&self, key: &str) -> Self {
        let part = |(keys, place): &(Vec<String>, AccessPath)| match keys.split_first() {
            None => Some((Vec::new(), place.with(&[key.to_owned()]))),
            Some((first, rest)) => may_be_equal(first, key).then(|| (rest.to_vec(), place.clone())),
        };
        Self(self.0.iter().filter_map(part).collect())
    }

    /// An array or map with this value under a key.
    pub(super) fn within(self, key: &str) -> Self {
        let within = |(mut keys, place): (Vec<String>, AccessPath)| {
            keys.insert(0, key.to_owned());
            (keys, place)
        };
        Self(self.0.into_iter().map(within).collect())
    }

    /// A new array or map with the same elements.
    pub(super) fn elements(&self) -> Self {
        self.member(ANY_KEY).within(ANY_KEY)
    }

    /// The access paths that have the whole value.
    pub(super) fn places(&self) -> impl Iterator<Item = &AccessPath> {
        self.0.iter().filter(|(keys, _)| keys.is_empty()).map(|(_, place)| place)
    }

    pub(super) fn add(&mut self, other: Self) {
        for part in other.0 {
            if self.0.len() < MAX_ACCESS_PATHS && !self.0.contains(&part) {
                self.0.push(part);
            }
        }
    }
}

/// Returns whether two keys may be the same one.
fn may_be_equal(a: &str, b: &str) -> bool {
    a == b || [a, b].iter().any(|key| *key == ANY_KEY || key.starts_with('['))
}

/// Returns whether the keys of one access path may start with those of the other.
fn overlap(a: &[String], b: &[String]) -> bool {
    a.iter().zip(b).all(|(a, b)| may_be_equal(a, b))
}

impl Function<'_> {
    /// Returns whether `second` may run after `first`, also in a later iteration of a loop that has `variables` declared before it.
    pub(super) fn is_after(
        &self,
        second: &ProgramPoint,
        first: &ProgramPoint,
        variables: &[usize],
    ) -> bool {
        let is_repeated = |block: &usize| {
            self.blocks[*block].is_repeated(first.blocks.contains(block))
                && variables.iter().all(|one| !self.variables[*one].blocks.contains(block))
        };
        // the other branch, or code after a branch with `return`
        let common = first.blocks.iter().zip(&second.blocks).take_while(|(a, b)| a == b).count();
        let is_excluded = match (first.blocks.get(common), second.blocks.get(common)) {
            (Some(a), _) if self.blocks[*a] == Block::LastBranch => true,
            (Some(a), Some(b)) => self.statements[*a] == self.statements[*b],
            _ => false,
        };
        second.order > first.order && !is_excluded || second.blocks.iter().any(is_repeated)
    }

    /// Returns whether a value is replaced between two program points. `source` is a variable with the value that may be stored again.
    fn is_replaced(
        &self,
        place: &AccessPath,
        source: Option<usize>,
        first: &ProgramPoint,
        second: &ProgramPoint,
    ) -> bool {
        self.replacements.iter().any(|one| {
            let at = one.moment.order;
            let is_between = match first.order < second.order {
                true => first.order < at && at < second.order,
                false => first.order < at || at < second.order,
            };
            let is_stored = source.is_some_and(|source| one.sources.contains(&source));
            let is_same = |(a, b): (&String, &String)| {
                a == b && a != ANY_KEY || is_stored && may_be_equal(a, b)
            };
            let is_certain = second.blocks.starts_with(&one.moment.blocks)
                || first.blocks.starts_with(&one.moment.blocks);
            is_between
                && is_certain
                && one.place.variable == place.variable
                && one.place.keys.len() <= place.keys.len()
                && one.place.keys.iter().zip(&place.keys).all(is_same)
        })
    }

    /// Returns the access paths that have the same value in JavaScript; the first one is `place` itself.
    pub(super) fn aliases(&self, place: &AccessPath, at: &ProgramPoint) -> Vec<Alias> {
        let mut found = vec![Alias { place: place.clone(), is_copy: false }];
        let mut next = 0;
        while next < found.len() && found.len() < MAX_ACCESS_PATHS {
            let place = found[next].place.clone();
            next += 1;
            for ValueCopy { copy, original, moment } in &self.copies {
                for (one, other, is_copy) in [(copy, original, false), (original, copy, true)] {
                    if one.variable != place.variable
                        || one.keys.len() > place.keys.len()
                        || !overlap(&one.keys, &place.keys)
                        || !self.is_after(at, moment, &[copy.variable, original.variable])
                        || self.is_replaced(copy, None, moment, at)
                        || self.is_replaced(original, None, moment, at)
                    {
                        continue;
                    }
                    let place = other.with(&place.keys[one.keys.len()..]);
                    // another name for the same element, such as `list[i]`
                    let is_same = |(index, one): (usize, &Alias)| {
                        one.place.variable == place.variable
                            && (index == 0 || one.place.keys.len() == place.keys.len())
                            && overlap(&one.place.keys, &place.keys)
                    };
                    if place.keys.len() <= MAX_KEYS && !found.iter().enumerate().any(is_same) {
                        found.push(Alias { place, is_copy });
                    }
                }
            }
        }
        found
    }

    /// Returns whether the script uses a value after a change that it lacks.
    pub(super) fn is_used_after(&self, place: &AccessPath, change: &Change) -> bool {
        let end = ProgramPoint { order: usize::MAX, blocks: Vec::new() };
        let own = Some(change.place.variable);
        if self.variables[place.variable].outlives {
            return !self.is_replaced(place, own, &change.moment, &end);
        }
        let mut changed = place.keys.clone();
        changed.extend(change.member.clone());
        // a variable of another closure exists during the change only if that closure calls a function
        let mut blocks = self.variables[place.variable].blocks.iter();
        let other_closure = blocks.rfind(|block| {
            self.blocks[**block] == Block::Closure && !change.moment.blocks.contains(block)
        });
        let exists_at = |read: &Read| {
            other_closure.is_none_or(|closure| {
                let is_before = |call: &ProgramPoint| {
                    call.blocks.contains(closure)
                        && self.is_after(&read.moment, call, &[place.variable])
                };
                self.calls.iter().any(is_before)
            })
        };
        self.reads.iter().any(|read| {
            // the next call sets the member again
            let is_repeated = change.member.is_some()
                && change
                    .parameter
                    .as_ref()
                    .is_some_and(|(function, _)| read.function.as_ref() == Some(function));
            let is_affected = match read.is_size {
                true => change.member.is_none() && read.place.keys.len() == place.keys.len(),
                false => !is_repeated,
            };
            read.place.variable == place.variable
                && is_affected
                && exists_at(read)
                && overlap(&read.place.keys, &changed)
                && self.is_after(&read.moment, &change.moment, &[place.variable])
                && !self.is_replaced(place, own, &change.moment, &read.moment)
        })
    }
}
