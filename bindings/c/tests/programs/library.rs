//! Builds the C library, and programs that use it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use serde_json::Value;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Link {
    Shared,
    Static,
}

/// Linker arguments after the static library, as in `README.md`.
pub(crate) const SYSTEM_LIBRARIES: [&str; 6] = ["-lgcc_s", "-lutil", "-lrt", "-lpthread", "-lm", "-ldl"];

struct Library {
    shared: PathBuf,
    archive: PathBuf,
}

/// Builds the library once. Cargo does not do that for tests, as they cannot depend on a `cdylib`.
///
/// With both packages, cargo selects the same features as for `cargo test` and reuses all compiled dependencies.
fn library() -> &'static Library {
    static LIBRARY: OnceLock<Library> = OnceLock::new();
    LIBRARY.get_or_init(|| {
        let test = std::env::current_exe().unwrap();
        // TARGET/PROFILE/deps/TEST
        let folder = test.ancestors().nth(2).unwrap();
        let profile = match folder.file_name().unwrap().to_str().unwrap() {
            "debug" => "dev",
            other => other,
        };

        let mut cargo = Command::new(env!("CARGO"));
        cargo
            .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."))
            .args(["build", "--locked", "--message-format=json", "--profile", profile])
            .args(["--package", "agencysh", "--package", "agencysh-c"])
            .args(["--lib", "--test", "programs"])
            .arg("--target-dir")
            .arg(folder.parent().unwrap());

        // Variables that cargo sets for tests would make build scripts run again.
        let prefixes = ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_BIN_", "CARGO_CRATE_NAME"];
        for (name, _) in std::env::vars_os() {
            if prefixes.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
                cargo.env_remove(name);
            }
        }

        let built = cargo.output().unwrap();
        let errors = String::from_utf8_lossy(&built.stderr);
        assert!(built.status.success(), "{cargo:?}: {errors}");

        let files = files(&String::from_utf8(built.stdout).unwrap());
        Library {
            shared: with_extension(&files, std::env::consts::DLL_EXTENSION),
            archive: with_extension(&files, "a"),
        }
    })
}

fn with_extension(files: &[PathBuf], extension: &str) -> PathBuf {
    let file = files.iter().find(|file| file.extension() == Some(extension.as_ref()));
    file.unwrap_or_else(|| panic!("no {extension} in {files:?}")).clone()
}

/// Returns whether a JSON message of cargo is about the C library.
fn is_library_artifact(message: &Value) -> bool {
    let target = &message["target"];
    let is_cdylib = target["crate_types"]
        .as_array()
        .is_some_and(|types| types.contains(&"cdylib".into()));
    message["reason"] == "compiler-artifact" && is_cdylib && target["name"] == "agencysh"
}

/// The library files in the JSON messages of cargo.
fn files(messages: &str) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for line in messages.lines() {
        let message: Value = serde_json::from_str(line).unwrap();
        if !is_library_artifact(&message) {
            continue;
        }
        for name in message["filenames"].as_array().unwrap() {
            files.push(PathBuf::from(name.as_str().unwrap()));
        }
    }
    files
}

/// Options of `cc` for the toolchain's LLD, if it has one: GNU ld needs ten seconds for the unoptimized library.
fn rust_linker_options() -> Vec<String> {
    let libraries = succeed(Command::new("rustc").args(["--print", "target-libdir"]));
    let folder = Path::new(libraries.trim()).with_file_name("bin").join("gcc-ld");
    if cfg!(target_os = "linux") && folder.join("ld.lld").exists() {
        vec![format!("-B{}", folder.display()), "-fuse-ld=lld".to_owned()]
    } else {
        Vec::new()
    }
}

/// A compiled program in its own temporary folder.
pub(crate) struct Program {
    folder: tempfile::TempDir,
    file: PathBuf,
}

impl Program {
    /// Compiles `tests/programs/NAME.c`.
    pub(crate) fn of(name: &str) -> Self {
        Self::compile(&source(name), Link::Shared, &[])
    }

    pub(crate) fn compile(source: &Path, link: Link, options: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("program");
        let package = Path::new(env!("CARGO_MANIFEST_DIR"));
        let library = library();

        let mut compiler = Command::new("cc");
        compiler
            .args(["-std=c11", "-Wall", "-Wextra", "-Werror", "-pedantic", "-g", "-pthread"])
            .args(options)
            .args(rust_linker_options())
            .arg("-I")
            .arg(package.join("include"))
            .arg("-I")
            .arg(programs())
            .arg(source)
            .arg("-o")
            .arg(&file);

        match link {
            Link::Shared => {
                let folder = library.shared.parent().unwrap();
                compiler.arg("-L").arg(folder).arg("-lagencysh");
                compiler.arg(format!("-Wl,-rpath,{}", folder.display()));
            }
            Link::Static => {
                compiler.arg(&library.archive).args(SYSTEM_LIBRARIES);
            }
        }

        let compiled = compiler.output().unwrap();
        let errors = String::from_utf8_lossy(&compiled.stderr);
        assert!(compiled.status.success(), "{compiler:?}: {errors}");
        Self { folder, file }
    }

    /// Writes a file into the program's folder and returns its path.
    pub(crate) fn file(&self, name: &str, text: &str) -> String {
        let path = self.folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    }

    pub(crate) fn command(&self) -> Command {
        Command::new(&self.file)
    }
}

/// The folder with the programs.
pub(crate) fn programs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/programs")
}

pub(crate) fn source(name: &str) -> PathBuf {
    programs().join(name).with_extension("c")
}

/// Runs a command that must succeed and returns its stdout.
pub(crate) fn succeed(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "{command:?}: {}\n{text}\n{errors}",
        output.status
    );
    text
}

/// Script files for `values.c`.
pub(crate) fn scripts_of_values(program: &Program) -> [String; 2] {
    [
        program.file("arguments.rhai", "env::args()"),
        program.file("leaves.rhai", "process::exit(3); 7"),
    ]
}
