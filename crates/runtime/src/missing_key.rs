//! The error of reading a key that a map or a tree lacks.
//!
//! Rhai's own error for this lacks the map, and so could not propose a similar key. Its hook for missing keys has the
//! map, but cannot tell a read from an assignment, nor `m.k` from `m.k ?? 0`. So the chains in which a key may be
//! missing announce that with an `Allowance` while they run (`rewrite::missing_keys`), and all others fail in the
//! hook. A key that is there never reaches this code.

use std::cell::RefCell;

use rhai::{Engine, EvalAltResult, GlobalRuntimeState, Position, Target};

use crate::difference::brief;
use crate::nearest;
use crate::prelude::*;
use crate::source::Sources;

/// The kind of the error.
pub const KIND: &str = "script.unknown_key";

/// A similar key is only looked for among this many, since a script may catch the error in a loop.
const MAX_SEARCHED_KEYS: usize = 100;

/// Without a similar key, the message lists the keys of a map that has at most this many.
const MAX_LISTED_KEYS: usize = 12;

/// What a chain does with its last key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Read,
    Create,
    /// It assigns to a part of a constant.
    Refuse,
}

/// The keys that may be missing in the chain that is running.
#[derive(Clone)]
pub(crate) struct Allowance {
    /// The string of the last key; `None` if all keys are treated alike. An earlier key may have the same text, as in
    /// `plan.leader.leader`, so this is a string of its own, which is recognized by its address.
    pub(crate) last_key: Option<ImmutableString>,
    /// Whether the keys before the last may be missing, too.
    pub(crate) includes_earlier: bool,
    pub(crate) access: Access,
}

/// The address of a run's state and its call level. They tell a chain from the functions and modules that it calls.
type Frame = (usize, usize);

thread_local! {
    static CURRENT: RefCell<Option<(Frame, Allowance)>> = const { RefCell::new(None) };
}

/// Restores the former allowance when it is dropped.
pub(crate) struct Restore(Option<(Frame, Allowance)>);

impl Drop for Restore {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

fn frame(global: &GlobalRuntimeState, level: usize) -> Frame {
    (std::ptr::from_ref(global).addr(), level)
}

/// Sets the allowance for the code that is running in `global`; `None` allows no key.
pub(crate) fn allow(global: &GlobalRuntimeState, allowance: Option<Allowance>) -> Restore {
    Restore(CURRENT.replace(allowance.map(|allowance| (frame(global, global.level), allowance))))
}

/// Completes the current allowance with the value of an index.
pub(crate) fn set_last_key(key: ImmutableString) {
    CURRENT.with_borrow_mut(|current| {
        if let Some((_, allowance)) = current {
            allowance.last_key = Some(key);
        }
    });
}

/// Makes a missing key an error in this engine.
pub(crate) fn register(engine: &mut Engine) {
    // The hook takes precedence over this setting, which trees look at.
    engine.set_fail_on_invalid_map_property(true);
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_map_missing_property(|map, key, context| {
        let global = context.global_runtime_state();
        match access(global, global.level, key) {
            Some(Access::Read) => Ok(Dynamic::UNIT.into()),
            Some(Access::Create) => Target::try_from(map.entry(key.into()).or_default()),
            Some(Access::Refuse) => Err(EvalAltResult::ErrorAssignmentToConstant(String::new(), Position::NONE).into()),
            None => Err(error(key, map.keys().map(|known| known.as_str()))),
        }
    });
}

/// For the indexer of a tree that has these `keys`, but not `key`: returns `()` if that is allowed.
pub(crate) fn in_tree<'a>(call: &Call, key: &str, keys: impl Iterator<Item = &'a str>) -> EngineResult<Dynamic> {
    // An indexer runs one level below its chain.
    let level = call.call_level().saturating_sub(1);
    if call.engine().fail_on_invalid_map_property() && access(call.global_runtime_state(), level, key).is_none() {
        return Err(error(key, keys));
    }
    Ok(Dynamic::UNIT)
}

/// Returns what the chain at `level` does with a missing key; `None` if it must not be missing.
fn access(global: &GlobalRuntimeState, level: usize, key: &str) -> Option<Access> {
    let allowed = CURRENT.with_borrow(|current| {
        let (_, allowance) = current.as_ref().filter(|(owner, _)| *owner == frame(global, level))?;
        if allowance
            .last_key
            .as_ref()
            .is_none_or(|last| std::ptr::eq(last.as_str(), key))
        {
            return Some(allowance.access);
        }
        allowance.includes_earlier.then_some(Access::Read)
    });

    // JavaScript reads `undefined`, also from a map that Rhai code has given it.
    allowed.or_else(|| {
        let sources = Run::in_tag(&global.tag)?.extension::<Sources>();
        sources.is_translated(global.source()?).then_some(Access::Read)
    })
}

fn error<'a>(key: &str, keys: impl Iterator<Item = &'a str>) -> Box<EvalAltResult> {
    let keys: Vec<&str> = keys.take(MAX_SEARCHED_KEYS).collect();
    let quoted = |key: &str| brief(&key.into());
    let in_other_case = keys.iter().copied().find(|known| known.eq_ignore_ascii_case(key));
    let proposal = match in_other_case.or_else(|| nearest(key, keys.iter().copied())) {
        Some(similar) => format!("; did you mean {}?", quoted(similar)),
        None if matches!(key, "len" | "length" | "size") => "; did you mean len()?".to_owned(),
        None if keys.is_empty() => "; it is empty".to_owned(),
        None if keys.len() <= MAX_LISTED_KEYS => {
            let listed: Vec<String> = keys.into_iter().map(quoted).collect();
            format!("; it has {}", listed.join(", "))
        }
        None => String::new(),
    };

    let name = quoted(key);
    let remedy = if rhai::is_valid_identifier(key) {
        format!("`?.{key}` or `.{key} ?? default`")
    } else {
        format!("`?[{name}]` or `[{name}] ?? default`")
    };
    let message = format!("the map has no key {name}{proposal}\n  if the key may be missing, write {remedy}");
    NativeError::plain(KIND, message)
        .with_context("key", key.to_owned())
        .into_engine_error(Position::NONE)
}
