//! Tells builds of the running program apart, without reading all of it.

use std::fs::File;
use std::io::Read;

/// Linkers put the notes of an ELF file directly after its headers.
const HEAD_BYTES: u64 = 4096;

/// `NT_GNU_BUILD_ID`
const NOTE_TYPE: u32 = 3;

/// Returns the hash of the program's content that the linker has recorded. `None` without one, or outside of Linux.
pub fn build_id() -> Option<Vec<u8>> {
    // Unlike the path of the program, this link still leads to the running build after an upgrade.
    let program = File::open("/proc/self/exe").ok()?;
    let mut head = Vec::new();
    program.take(HEAD_BYTES).read_to_end(&mut head).ok()?;
    find_note(&head).map(<[u8]>::to_vec)
}

/// A note consists of four words and its value: the length of its name, that of its value, its type, and its name.
fn find_note(head: &[u8]) -> Option<&[u8]> {
    let (words, _) = head.as_chunks::<4>();
    let start = words.windows(4).position(|note| {
        u32::from_ne_bytes(note[0]) == 4 && u32::from_ne_bytes(note[2]) == NOTE_TYPE && note[3] == *b"GNU\0"
    })?;

    let length = u32::from_ne_bytes(words[start + 1]) as usize;
    words[start + 4..].as_flattened().get(..length)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note(note_type: u32, value: &[u8; 8]) -> Vec<u8> {
        let mut note = [4, 8, note_type].map(u32::to_ne_bytes).concat();
        note.extend(b"GNU\0");
        note.extend(value);
        note
    }

    #[test]
    fn only_a_complete_note_of_the_right_type_counts() {
        let other = note(1, b"abi tag.");
        let both = [other.clone(), note(NOTE_TYPE, b"12345678")].concat();

        assert_eq!(find_note(&both), Some(b"12345678".as_slice()));
        assert_eq!(find_note(&both[..both.len() - 1]), None);
        assert_eq!(find_note(&other), None);
    }
}
