//! JavaScript is refused or translated, as for a run and as by `port`. It is never executed.
#![no_main]

use std::io;
use std::path::{Path, PathBuf};

use agencysh::unstable::CATALOGUE;
use agencysh_control::RunControl;
use agencysh_js::loader::lookup::{Lookup, SourceFiles};
use agencysh_js::loader::translation::Form;
use agencysh_port::{FileToPort, Text, translate, translate_text};
use agencysh_runtime::script::paths::Search;
use libfuzzer_sys::fuzz_target;

const FILE: &str = "/input.js";

/// A file system that has only [`FILE`].
struct OneFile<'a>(&'a str);

impl SourceFiles for OneFile<'_> {
    fn read(&self, file: &Path) -> io::Result<String> {
        if !self.is_file(file) {
            return Err(io::ErrorKind::NotFound.into());
        }
        Ok(self.0.to_owned())
    }

    fn is_file(&self, path: &Path) -> bool {
        path == Path::new(FILE)
    }

    fn is_dir(&self, path: &Path) -> bool {
        path == Path::new("/")
    }

    fn list(&self, _folder: &Path) -> Vec<PathBuf> {
        Vec::new()
    }
}

fuzz_target!(|source: &str| {
    let files = OneFile(source);
    let control = RunControl::default();
    let search = Search {
        catalogue: &CATALOGUE,
        module_path: Vec::new(),
        working_dir: "/".into(),
        has_startup_directory: false,
    };

    // The length of the input chooses the form, so that the input can stay plain JavaScript.
    let forms = [Form::Main, Form::Entry, Form::Module, Form::Script, Form::GlobalEval];
    let text = Text {
        name: FILE,
        source,
        form: &forms[source.len() % forms.len()],
        session: None,
    };
    let lookup = Lookup {
        search: &search,
        files: &files,
        found: &Default::default(),
        folder: &search.working_dir,
        target_folder: None,
        importer: Default::default(),
    };
    if translate_text(text, &lookup, &control).is_err() {
        return;
    }

    let file = FileToPort {
        source: FILE.into(),
        script_directory: "/".into(),
        is_loaded: false,
    };
    translate(&[file], &search, &files, &control).unwrap();
});
