//! Builds the crate again after a file was added to the standard library.

fn main() {
    println!("cargo::rerun-if-changed=stdlib");
}
