//! The body of a write to the agency: each transaction is applied, or leaves the store as it was.
#![no_main]

use agencysh_store::store::transaction::{TransactionOutcome, apply};
use agencysh_store::{Store, json};
use libfuzzer_sys::{fuzz_mutator, fuzz_target};

fuzz_target!(|bytes: &[u8]| {
    let Ok(body) = json::parse(bytes) else { return };
    let Some(transactions) = body.as_array() else { return };

    let mut store = Store::default();
    for transaction in transactions {
        let before = store.clone();
        if !matches!(apply(&mut store, transaction), TransactionOutcome::Applied { .. }) {
            assert_eq!(json::to_string(store.root()), json::to_string(before.root()));
        }

        // An array of strings is a read.
        let parts = transaction.as_array().into_iter().flatten();
        let paths: Vec<&str> = parts.filter_map(|path| path.as_str()).collect();
        json::to_string(&store.read(&paths));
    }
});

fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    agencysh_fuzz::mutate(data, size, max_size, seed)
});
