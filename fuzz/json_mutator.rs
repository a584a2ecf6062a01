//! A mutator for inputs that are JSON. Most changes of single bytes only give a syntax error, and reach little code.

use libfuzzer_sys::fuzzer_mutate;
use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

/// The most changes of one mutation. A fault often needs two parts of a tree to disagree.
const MAX_CHANGES: usize = 6;

/// Changes the first `size` bytes of `data`, and returns their new number: usually as JSON, sometimes as bytes.
pub fn mutate(data: &mut [u8], size: usize, max_size: usize, seed: u32) -> usize {
    let mut random = SmallRng::seed_from_u64(seed.into());
    if random.random_ratio(3, 4)
        && let Ok(mut value) = serde_json::from_slice::<Value>(&data[..size])
    {
        for _ in 0..random.random_range(1..=MAX_CHANGES) {
            change(&mut value, &mut random);
        }

        let text = value.to_string();
        if text.len() <= max_size {
            data[..text.len()].copy_from_slice(text.as_bytes());
            return text.len();
        }
    }
    fuzzer_mutate(data, size, max_size)
}

/// Replaces one part of a value with another part or an extreme value, or changes the size of a container.
fn change(value: &mut Value, random: &mut SmallRng) {
    let other = random_part(value, random).clone();
    let part = random_part(value, random);
    match (random.random_range(0..4), part) {
        (0, Value::Array(items)) => items.push(items.choose(random).cloned().unwrap_or(other)),
        (1, Value::Array(items)) if !items.is_empty() => drop(items.remove(random.random_range(0..items.len()))),
        (0, Value::Object(members)) => {
            let key = other.as_str().unwrap_or_default().to_owned();
            let member = members.values().choose(random).cloned().unwrap_or(other);
            members.insert(key, member);
        }
        (1, Value::Object(members)) => {
            let key = members.keys().choose(random).cloned().unwrap_or_default();
            members.remove(&key);
        }
        (2, part) => *part = other,
        (_, part) => {
            let extremes = json!([
                null,
                true,
                0,
                -1,
                0.5,
                1e308,
                i64::MIN,
                i64::MAX,
                u64::MAX,
                "",
                "_",
                "é",
                "18446744073709551615",
                "0000-01-01T00:00:00Z",
                "9999-12-31T23:59:59Z",
                [],
                {},
            ]);
            *part = extremes.as_array().unwrap().choose(random).unwrap().clone();
        }
    }
}

/// Descends at random, and rarely stops before a leaf.
fn random_part<'a>(value: &'a mut Value, random: &mut SmallRng) -> &'a mut Value {
    let count = match value {
        Value::Array(items) => items.len(),
        Value::Object(members) => members.len(),
        _ => 0,
    };
    if count == 0 || random.random_ratio(1, 12) {
        return value;
    }

    let position = random.random_range(0..count);
    let child = match value {
        Value::Object(members) => members.values_mut().nth(position).unwrap(),
        items => &mut items[position],
    };
    random_part(child, random)
}
