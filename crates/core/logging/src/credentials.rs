//! The values that were given to one host as credentials, and those that it has read under a secret's name.
//!
//! Text is masked where it is rendered, before it is shortened or escaped, and most of those places know no host. So a
//! thread [enters](Credentials::enter) the credentials of a host for as long as it works for that host.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashSet};
use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::marker::PhantomData;
use std::sync::{Arc, LazyLock, Mutex, OnceLock};

use agencysh_os::lock;

thread_local! {
    /// The credentials that this thread has entered. The last ones apply.
    static ENTERED: RefCell<Vec<Credentials>> = const { RefCell::new(Vec::new()) };
}

/// The set of the whole process, once `share_in_process` has been called. It takes precedence over `ENTERED`.
static OF_PROGRAM: OnceLock<Credentials> = OnceLock::new();

/// One for the process, so that sets can be merged.
static HASHER: LazyLock<RandomState> = LazyLock::new(RandomState::new);

#[derive(Clone, Default)]
struct KnownSecrets {
    /// These are searched for in any text.
    given: BTreeSet<String>,
    /// The hashes of the strings that have been read under a secret's name. Only an equal string is masked.
    read: HashSet<u64>,
}

/// The credentials of a host. Clones are the same set, which is freed with the last of them.
#[derive(Clone, Default)]
pub struct Credentials(Arc<Mutex<KnownSecrets>>);

impl fmt::Debug for Credentials {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Credentials(…)")
    }
}

impl Credentials {
    /// Makes all hosts and threads of the process use one set. This is for the command line, whose hosts serve the
    /// same user and write to the same output.
    pub fn share_in_process() {
        OF_PROGRAM.get_or_init(Self::default);
    }

    /// The set that applies on this thread; an empty one if the thread works for no host.
    pub fn current() -> Self {
        if let Some(shared) = OF_PROGRAM.get() {
            return shared.clone();
        }
        let entered = ENTERED.try_with(|entered| entered.borrow().last().cloned());
        entered.ok().flatten().unwrap_or_default()
    }

    /// Makes [`register`](crate::secrets::register) and [`mask`](crate::secrets::mask) use this set on this thread,
    /// until the result is dropped.
    pub fn enter(&self) -> EnteredCredentials {
        // This fails only while the thread is ending.
        let _ = ENTERED.try_with(|entered| entered.borrow_mut().push(self.clone()));
        EnteredCredentials {
            credentials: self.clone(),
            bound_to_thread: PhantomData,
        }
    }

    /// Returns whether both are clones of the same set.
    pub fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Adds the credentials that another set has now.
    pub fn add_all(&self, other: &Self) {
        let added = lock(&other.0).clone();
        let mut known = lock(&self.0);
        known.given.extend(added.given);
        known.read.extend(added.read);
    }

    pub(crate) fn insert(&self, credential: &str) {
        lock(&self.0).given.insert(credential.to_owned());
    }

    pub(crate) fn remember(&self, secret: &str) {
        lock(&self.0).read.insert(HASHER.hash_one(secret));
    }

    pub(crate) fn remembers(&self, text: &str) -> bool {
        let known = lock(&self.0);
        !known.read.is_empty() && known.read.contains(&HASHER.hash_one(text))
    }

    /// Credentials may overlap or contain each other, so all of them are found before any is replaced.
    pub(crate) fn replace_in(&self, text: String, replacement: &str) -> String {
        let mut found = Vec::new();
        for credential in &lock(&self.0).given {
            found.extend(
                text.match_indices(credential)
                    .map(|(start, _)| (start, start + credential.len())),
            );
        }
        if found.is_empty() {
            return text;
        }
        found.sort_unstable();

        let mut masked = String::new();
        let mut done = 0;
        for (start, end) in found {
            if start >= done {
                masked += &text[done..start];
                masked += replacement;
            }
            done = done.max(end);
        }
        masked + &text[done..]
    }
}

/// The result of [`Credentials::enter`].
#[must_use = "the credentials are left at once otherwise"]
pub struct EnteredCredentials {
    credentials: Credentials,
    /// Keeps the guard from being `Send`: it has to be dropped on the thread whose `ENTERED` it has changed.
    bound_to_thread: PhantomData<*const ()>,
}

impl Drop for EnteredCredentials {
    fn drop(&mut self) {
        let _ = ENTERED.try_with(|entered| {
            let mut entered = entered.borrow_mut();
            // Guards can be dropped in any order, so this set need not be the last one.
            if let Some(index) = entered.iter().rposition(|set| set.is_same(&self.credentials)) {
                entered.remove(index);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_credentials_that_overlap_is_left() {
        let credentials = Credentials::default();
        for credential in ["staging", "K7-staging", "staging-Zx"] {
            credentials.insert(credential);
        }
        assert_eq!(
            credentials.replace_in("a K7-staging-Zx, staging.".to_owned(), "*"),
            "a *, *."
        );
    }
}
