//! Key generators whose keys ascend, whichever coordinator is asked. They run on the leader of a collection's only
//! shard.

use serde::{Deserialize, Serialize};

/// How the leader of a shard generates the next key from the highest one so far.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) enum KeySequence {
    /// The decimal numbers `offset`, `offset + increment`, and so on.
    Autoincrement { offset: u64, increment: u64 },
    /// Consecutive numbers as 16 hexadecimal digits.
    Padded,
}

impl KeySequence {
    /// The key that follows the number `last`; `None` if there is none left.
    pub(super) fn after(self, last: u64) -> Option<String> {
        match self {
            Self::Padded => last.checked_add(1).map(padded_key),
            Self::Autoincrement { offset, .. } if last < offset => Some(offset.to_string()),
            Self::Autoincrement { offset, increment } => {
                // A client's own key may lie between two keys of the sequence. With offset 1 and increment 5, the key
                // after 8 is 11.
                let step = increment - (last - offset).checked_rem(increment)?;
                Some(last.checked_add(step)?.to_string())
            }
        }
    }

    /// The number of a key that has the form of this sequence.
    pub(super) fn number(self, key: &str) -> Option<u64> {
        // Rust's integer parsers would accept a leading plus sign.
        if key.starts_with('+') {
            return None;
        }

        match self {
            Self::Padded => u64::from_str_radix(key, 16)
                .ok()
                .filter(|number| padded_key(*number) == key),
            Self::Autoincrement { .. } => key.parse().ok(),
        }
    }
}

/// A key of fixed length, so that such keys sort like their numbers.
pub(crate) fn padded_key(number: u64) -> String {
    format!("{number:016x}")
}
