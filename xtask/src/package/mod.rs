//! `cargo xtask package`: builds the binary packages, and tests each one without a Rust toolchain.
//!
//! Each [`Part`] has a module. `docs/guides/install.md` describes the packages for their users.

mod library;
mod licenses;
mod platform;
mod program;
mod wheel;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use xshell::{Cmd, Shell, cmd};

use self::platform::Platform;
use crate::workspace::{self, Python, VERSION};

const CHECKSUMS_FILE: &str = "SHA256SUMS";

#[derive(clap::Args)]
pub(crate) struct Options {
    /// The packages to make [default: all that the system and the target allow]
    #[arg(value_name = "PART")]
    parts: Vec<Part>,
    /// The directory for the packages and their checksums [default: target/packages]
    #[arg(long, value_name = "DIR", value_parser = workspace::parse_path)]
    output: Option<PathBuf>,
    /// Build for Linux on another processor, such as aarch64-unknown-linux-gnu
    ///
    /// Needs Rust's standard library for the target, ARCH-linux-gnu-gcc and qemu-ARCH-static.
    #[arg(long, value_name = "TRIPLE", value_parser = Platform::from_triple)]
    target: Option<Platform>,
    /// Cargo's profile
    #[arg(long, default_value = "dist")]
    profile: String,
    /// Pack this program instead of building one; for Linux it has to be static
    #[arg(long, value_name = "FILE", value_parser = workspace::parse_path)]
    program: Option<PathBuf>,
    #[command(flatten)]
    python: Python,
}

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum Part {
    /// An archive with program, manual page and completions; on Linux the program is static
    Program,
    /// The C library with its header; needs pkg-config
    Library,
    /// The Python package, as a wheel and as a source package; needs Python 3.9 or newer and PyPI
    Wheel,
}

impl Part {
    fn is_available(self, platform: &Platform) -> bool {
        match self {
            Self::Program => true,
            // The tests of these two parts need this machine's compiler and Python.
            Self::Library => platform.is_linux() && !platform.is_foreign(),
            Self::Wheel => !platform.is_foreign(),
        }
    }
}

pub(crate) fn run(options: &Options) -> Result<()> {
    let platform = match options.target {
        Some(target) => target,
        None => Platform::host()?,
    };
    let parts = select_parts(&options.parts, &platform)?;

    let sh = workspace::shell()?;
    if let Ok(commit) = cmd!(sh, "git rev-parse --short=10 HEAD").ignore_stderr().read() {
        // `agencysh --version` prints this.
        sh.set_var("AGENCYSH_VERSION", format!("{VERSION} ({commit})"));
    }

    let work = sh.create_temp_dir()?;
    let packager = Packager {
        sh: &sh,
        platform,
        profile: &options.profile,
        timestamp: source_timestamp(&sh)?,
        work: work.path(),
        output: sh.create_dir(options.output.clone().unwrap_or_else(workspace::packages_dir))?,
    };

    for part in parts {
        println!("== {part:?}");
        match part {
            Part::Program => program::package(&packager, options.program.clone())?,
            Part::Library => library::package(&packager)?,
            Part::Wheel => wheel::package(&packager, &options.python.interpreter)?,
        }
    }

    packager.write_checksums()?;
    println!("== Done");
    Ok(cmd!(sh, "ls -l").arg(&packager.output).quiet().run()?)
}

/// The requested parts, each once, or all available ones if none is requested.
fn select_parts(requested: &[Part], platform: &Platform) -> Result<Vec<Part>> {
    for part in requested {
        ensure!(
            part.is_available(platform),
            "the part {part:?} cannot be made for {platform} on this machine"
        );
    }

    let available = Part::value_variants().iter().filter(|part| part.is_available(platform));
    let selected = available.filter(|part| requested.is_empty() || requested.contains(part));
    Ok(selected.copied().collect())
}

/// The modification time for all packed files, in Unix seconds. It is fixed, so that packing is reproducible.
fn source_timestamp(sh: &Shell) -> Result<String> {
    let commit_time = || cmd!(sh, "git log -1 --format=%ct").read();
    let timestamp = sh.var("SOURCE_DATE_EPOCH").or_else(|_| commit_time());
    timestamp.context("outside a git checkout, set SOURCE_DATE_EPOCH")
}

/// The settings and operations that all parts use.
struct Packager<'a> {
    sh: &'a Shell,
    platform: Platform,
    profile: &'a str,
    timestamp: String,
    /// A temporary directory.
    work: &'a Path,
    output: PathBuf,
}

impl Packager<'_> {
    /// The staging directory for an archive. It has the name of the archive.
    fn staging_folder(&self, package: &str) -> PathBuf {
        self.work.join(format!("{package}-{VERSION}-{}", self.platform))
    }

    /// Packs a staging directory, and returns the path of the archive.
    fn archive(&self, folder: &Path) -> Result<PathBuf> {
        let name = folder.strip_prefix(self.work)?;
        let archive = self.output.join(format!("{}.tar", name.display()));

        // This makes the modes of the files independent of the umask.
        cmd!(self.sh, "chmod -R u=rwX,go=rX {folder}").quiet().run()?;

        let tar = cmd!(self.sh, "tar -cf {archive} -C").arg(self.work);
        let tar = if self.platform.is_linux() {
            tar.args(["--sort=name", "--owner=0", "--group=0", "--numeric-owner"])
                .arg(format!("--mtime=@{}", self.timestamp))
        } else {
            // The tar of macOS lacks these options, and would add a file `._NAME` for extended attributes.
            tar.env("COPYFILE_DISABLE", "1")
        };
        tar.arg(name).run()?;
        self.gzip(&archive)
    }

    /// Replaces a file with a compressed one, and returns its path.
    fn gzip(&self, file: &Path) -> Result<PathBuf> {
        cmd!(self.sh, "gzip --force --no-name {file}").run()?;
        Ok(file.with_added_extension("gz"))
    }

    /// Unpacks an archive into a new directory, and returns its path.
    fn unpack(&self, archive: &Path, name: &str) -> Result<PathBuf> {
        let folder = self.sh.create_dir(self.work.join(name))?;
        // Packed files have a fixed date. Without `-m`, Cargo would consider the sources among them unchanged.
        cmd!(self.sh, "tar -C {folder} --strip-components 1 -xzmf {archive}").run()?;
        Ok(folder)
    }

    /// The SHA-256 hash of a file, in hexadecimal.
    fn sha256(&self, file: &Path) -> Result<String> {
        let command = if self.platform.is_linux() {
            cmd!(self.sh, "sha256sum")
        } else {
            cmd!(self.sh, "shasum -a 256")
        };
        let line = command.stdin(self.sh.read_binary_file(file)?).read()?;
        Ok(line.split_whitespace().next().context("no hash was printed")?.into())
    }

    /// Lists all files of the output directory, including those of earlier runs, in the format of `sha256sum --check`.
    fn write_checksums(&self) -> Result<()> {
        let mut lines = String::new();
        for file in self.sh.read_dir(&self.output)? {
            let name = file.strip_prefix(&self.output)?;
            if file.is_file() && name != CHECKSUMS_FILE {
                lines += &format!("{}  {}\n", self.sha256(&file)?, name.display());
            }
        }
        Ok(self.sh.write_file(self.output.join(CHECKSUMS_FILE), lines)?)
    }

    /// A command that has only the system's `PATH`, and none of the user's environment.
    fn isolated(&self, program: impl AsRef<Path>) -> Cmd<'_> {
        self.sh
            .cmd(program)
            .env_clear()
            .env("HOME", self.work)
            .env("PATH", "/usr/bin:/bin")
    }

    /// An isolated command for a program of the target platform.
    fn on_target(&self, program: &Path) -> Cmd<'_> {
        match self.platform.qemu() {
            Some(qemu) => self.isolated(qemu).arg(program),
            None => self.isolated(program),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn foreign_platform() -> Platform {
        let mut platforms = Platform::LINUX.into_iter();
        platforms.find(Platform::is_foreign).expect("two processors")
    }

    #[test]
    fn another_processor_gets_only_the_program() {
        let parts = select_parts(&[], &foreign_platform()).expect("no part is requested");
        assert_eq!(parts, [Part::Program]);
    }

    #[test]
    fn a_part_that_is_requested_twice_is_made_once() {
        let parts = select_parts(&[Part::Program, Part::Program], &foreign_platform()).expect("an available part");
        assert_eq!(parts, [Part::Program]);
    }

    #[test]
    fn an_unavailable_part_is_an_error() {
        assert!(select_parts(&[Part::Program, Part::Wheel], &foreign_platform()).is_err());
    }
}
