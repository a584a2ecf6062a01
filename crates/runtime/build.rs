//! Rebuilds the crate when a file is added to the standard library.

fn main() {
    println!("cargo::rerun-if-changed=stdlib");
}
