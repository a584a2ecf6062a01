//! Makes Cargo notice a new Rhai module of the program. It would only watch the files that are already embedded.

fn main() {
    println!("cargo::rerun-if-changed=src/console/keys");
    println!("cargo::rerun-if-changed=src/console/display");
    println!("cargo::rerun-if-changed=src/parts/javascript/prompt");
}
