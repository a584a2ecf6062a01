//! Memory used to decode untrusted VelocyPack is limited by the size of the input.

use allocation_counter::measure;
use proptest::prelude::*;

use crate::vpack;

/// Maximum memory per byte of input. A number can take as little as one byte on the wire.
const BYTES_PER_INPUT_BYTE: u64 = 128;

/// Additional memory for nesting: capacity for some members is reserved on each of at most 200 levels.
const NESTING_BYTES: u64 = 1 << 20;

/// Returns the peak memory during decoding.
fn peak_memory(bytes: &[u8]) -> u64 {
    measure(|| drop(vpack::decode(bytes))).bytes_max
}

fn allowed(bytes: &[u8]) -> u64 {
    BYTES_PER_INPUT_BYTE * bytes.len() as u64 + NESTING_BYTES
}

/// An array whose members have the same size.
fn array(members: &[u8]) -> Vec<u8> {
    let mut bytes = vec![0x05];
    bytes.extend((members.len() as u64 + 9).to_le_bytes());
    bytes.extend(members);
    bytes
}

/// Seven bits per byte, the lowest first.
fn varint(mut number: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}

/// A compact array or object with this stated number of members.
fn compact(head: u8, count: usize, members: &[u8]) -> Vec<u8> {
    let count: Vec<u8> = varint(count).into_iter().rev().collect();
    let rest = 1 + members.len() + count.len();

    // The length includes its own bytes.
    let length = (1..10)
        .map(|own| varint(rest + own))
        .zip(1..)
        .find(|(length, own)| length.len() == *own);
    [&[head], &*length.unwrap().0, members, &count].concat()
}

#[test]
fn large_arrays_and_objects_use_a_multiple_of_their_size() {
    const BYTES: usize = 1 << 20;
    let names = (0..BYTES / 8).flat_map(|n| {
        let name = format!("{n:05}");
        [&[0x40 + name.len() as u8], name.as_bytes(), &[0x18]].concat()
    });
    let names: Vec<u8> = names.collect();
    let object = compact(0x14, BYTES / 8, &names);

    for (what, bytes) in [
        ("numbers", array(&vec![0x31; BYTES])),
        ("empty arrays", array(&vec![0x01; BYTES])),
        ("empty objects", array(&vec![0x0a; BYTES])),
        ("empty strings", array(&vec![0x40; BYTES])),
        ("attributes", object),
    ] {
        assert!(
            vpack::decode(&bytes).is_ok(),
            "{what}: {:?}",
            vpack::decode(&bytes).err()
        );
        let peak_memory = peak_memory(&bytes);
        assert!(
            peak_memory <= allowed(&bytes),
            "{what}: {peak_memory} for {}",
            bytes.len()
        );
    }
}

#[test]
fn false_lengths_and_deep_nesting_use_little_memory() {
    for head in 0..=255_u8 {
        for filler in [0x00, 0x01, 0x31, 0x7f, 0x80, 0xff] {
            let stated = [vec![head; 4000], [vec![head], vec![filler; 4000]].concat()];
            for bytes in stated {
                let peak_memory = peak_memory(&bytes);
                assert!(peak_memory <= allowed(&bytes), "{head:#x} {filler:#x}: {peak_memory}");
            }
        }
    }

    // Each level states as many members as it has bytes.
    let nested = (0..199).fold(vec![0x31; 64], |inner, _| compact(0x13, inner.len(), &inner));
    let peak_memory = peak_memory(&nested);
    assert!(
        peak_memory > nested.len() as u64 && peak_memory <= allowed(&nested),
        "{peak_memory}"
    );
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn any_input_uses_a_multiple_of_its_size(bytes in prop::collection::vec(
        prop_oneof![2 => any::<u8>(), 3 => 0..0x42_u8, 1 => Just(0xff)], 0..2048,
    )) {
        let peak_memory = peak_memory(&bytes);
        prop_assert!(peak_memory <= allowed(&bytes), "{} for {}", peak_memory, bytes.len());
    }
}
