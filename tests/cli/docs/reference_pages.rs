//! `doc --markdown`, and its pages in `docs/reference`.
//!
//! `SNAPSHOTS=overwrite` updates the pages; review the changes before you commit them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::files::file_names;
use crate::snapshot;
use crate::support::{Folder, agencysh, assert_exit, assert_prints, output_of, program};

fn docs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("docs")
}

/// The texts of the generated pages below a folder, by their relative paths.
fn read_pages(folder: &Path) -> BTreeMap<String, String> {
    let mut pages = BTreeMap::new();
    for name in file_names(folder) {
        let path = folder.join(&name);
        if path.is_dir() {
            let inner = read_pages(&path).into_iter();
            pages.extend(inner.map(|(page, text)| (format!("{name}/{page}"), text)));
        } else {
            pages.insert(name, fs::read_to_string(path).unwrap());
        }
    }
    pages.retain(|_, text| text.starts_with("<!-- Generated"));
    pages
}

fn generate(folder: &Path) {
    let mut command = program();
    // Neither value may show in the pages.
    command.env("COLUMNS", "40").env("AGENCYSH_DATABASE", "private");
    let result = output_of(command.args(["doc", "--markdown"]).arg(folder));
    assert_prints(&result, "");
}

#[test]
fn the_book_has_the_pages_that_the_program_writes() {
    let folder = Folder::new();
    generate(folder.path());
    let generated = read_pages(folder.path());

    let reference = docs().join("reference");
    if snapshot::is_overwriting() {
        // The page of a removed module has to go, too.
        for page in read_pages(&reference).keys() {
            fs::remove_file(reference.join(page)).unwrap();
        }
        generate(&reference);
    }

    let committed = read_pages(&reference);
    let mut stale: Vec<&String> = generated.keys().chain(committed.keys()).collect();
    stale.retain(|page| generated.get(*page) != committed.get(*page));
    stale.sort();
    stale.dedup();
    assert!(
        stale.is_empty(),
        "out of date in docs/reference: {stale:?}\nSNAPSHOTS=overwrite cargo test --test cli reference_pages"
    );

    let summary = fs::read_to_string(docs().join("SUMMARY.md")).unwrap();
    for (page, text) in &generated {
        assert!(
            summary.contains(&format!("](reference/{page})")),
            "docs/SUMMARY.md lacks reference/{page}"
        );
        assert!(!text.contains("{{#"), "mdBook would read a directive in {page}");
    }
}

#[test]
fn a_folder_that_cannot_be_created_is_an_error() {
    let folder = Folder::new();
    let result = agencysh(&["doc", "--markdown", &folder.file("taken", "")]);
    assert_exit(&result, 1, "cannot write the reference");
}
