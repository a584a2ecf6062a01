//! Makes Cargo notice a new module. It would only watch the files that are already embedded.

fn main() {
    println!("cargo::rerun-if-changed=.");
}
