//! The header matches the sources.

use std::path::{Path, PathBuf};

use agencysh_test_support::snapshot;

/// The header that cbindgen generates, with the modules in the order of `lib.rs`.
fn generated() -> String {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let config = cbindgen::Config::from_file(package.join("cbindgen.toml")).unwrap();
    let root = std::fs::read_to_string(package.join("src/lib.rs")).unwrap();
    let modules = root
        .lines()
        .filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';'));
    let sources: Vec<PathBuf> = modules.map(|module| package.join(format!("src/{module}.rs"))).collect();
    assert!(sources.len() > 5, "lib.rs lists the public modules: {sources:?}");

    let mut builder = cbindgen::Builder::new().with_config(config);
    for source in &sources {
        builder = builder.with_src(source);
    }

    let mut text = Vec::new();
    builder.generate().unwrap().write(&mut text);
    String::from_utf8(text).unwrap()
}

#[test]
fn the_header_matches_the_sources() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("include/agencysh.h");
    snapshot::assert_matches(&generated(), &path);
}
