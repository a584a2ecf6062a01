//! `lsp` with a real editor: the session in `neovim.lua`.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::machine::NVIM;
use crate::program::Folder;
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    neovim_uses_the_server: [NVIM];
};

fn neovim_uses_the_server() {
    let folder = Folder::new();
    let text = "let list=[1];\nlist.push(2);\nprint( fs::exists(\"é\"), lits );\n";
    let results = folder.path().join("results.json");

    let output = Command::new("nvim")
        .args(["--headless", "-u", "NONE", "-S"])
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/neovim.lua"))
        .current_dir(folder.path())
        .env("PROGRAM", env!("CARGO_BIN_EXE_agencysh"))
        .env("SCRIPT", folder.file("main.rhai", text))
        .env("RESULTS", &results)
        .env("XDG_STATE_HOME", folder.path())
        .env("XDG_CACHE_HOME", folder.path())
        .output()
        .unwrap();

    let results = std::fs::read(&results).unwrap_or_else(|_| panic!("{output:?}"));
    let results: Value = serde_json::from_slice(&results).unwrap();
    assert!(
        results["error"].as_str().unwrap().contains("unknown variable 'lits'"),
        "{results}"
    );
    assert!(
        results["completion"].as_array().unwrap().contains(&json!("push")),
        "{results}"
    );
    assert!(
        results["hover"].as_str().unwrap().contains("fs::exists(path"),
        "{results}"
    );

    let expected = "let numbers = [1];\nnumbers.push(2);\nprint(fs::exists(\"é\"), lits);";
    assert_eq!(results["text"], expected);
}
