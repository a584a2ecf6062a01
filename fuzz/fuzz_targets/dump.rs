//! A dump in any format is refused or diagnosed, as by `doctor` and `status`.
#![no_main]

use std::fs;
use std::ops::ControlFlow;
use std::path::Path;

use agencysh_control::RunControl;
use agencysh_doctor::{EventRecorder, diagnose, overview};
use agencysh_dump::Dump;
use agencysh_dump::source::Source;
use libfuzzer_sys::{fuzz_mutator, fuzz_target};
use serde_json::{Map, Value};

fuzz_target!(|bytes: &[u8]| {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("dump");

    // The content of a file shows its format. A directory is given as `{"directory": {NAME: CONTENT}}`.
    match directory_in(bytes) {
        Some(files) => write_directory(&path, &files),
        None => fs::write(&path, bytes).unwrap(),
    }
    examine(&path);
});

fuzz_mutator!(|data: &mut [u8], size: usize, max_size: usize, seed: u32| {
    agencysh_fuzz::mutate(data, size, max_size, seed)
});

fn directory_in(bytes: &[u8]) -> Option<Map<String, Value>> {
    if !bytes.starts_with(br#"{"directory""#) {
        return None;
    }
    let input: Value = serde_json::from_slice(bytes).ok()?;
    input["directory"].as_object().cloned()
}

fn write_directory(path: &Path, files: &Map<String, Value>) {
    fs::create_dir(path).unwrap();
    for (name, content) in files.iter().filter(|(name, _)| !name.contains('/')) {
        // The file system refuses some names.
        let _ = fs::write(path.join(name), content.to_string());
    }
}

fn examine(path: &Path) {
    let Ok(dump) = Dump::open(path, &|| ControlFlow::Continue(())) else {
        return;
    };
    let source = Source::of_dump(dump, None, RunControl::default());
    let mut recorder = EventRecorder::default();
    let _ = source.history(&mut |revision| recorder.observe(revision));

    if let Ok(snapshot) = source.checked_snapshot() {
        serde_json::to_string(&diagnose(&snapshot, &[])).unwrap();
        overview(&snapshot, &recorder.events());
    }
}
