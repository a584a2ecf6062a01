//! The processor and the operating system that packages are made for, and what various tools call them.

use std::env::consts::{ARCH, OS};
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

/// Displayed as in the names of archives: `x86_64-linux`.
#[derive(Clone, Copy)]
pub(super) struct Platform {
    /// As Rust, GCC and QEMU call it.
    pub(super) architecture: &'static str,
    system: &'static str,
}

impl Platform {
    pub(super) const LINUX: [Self; 2] = [Self::linux("x86_64"), Self::linux("aarch64")];

    const fn linux(architecture: &'static str) -> Self {
        Self {
            architecture,
            system: "linux",
        }
    }

    pub(super) fn host() -> Result<Self> {
        let linux = Self::LINUX.into_iter().find(|linux| linux.architecture == ARCH);
        let linux = linux.with_context(|| format!("there are no packages for {ARCH}"))?;
        Ok(Self { system: OS, ..linux })
    }

    /// Parses the option `--target`.
    pub(super) fn from_triple(triple: &str) -> Result<Self> {
        ensure!(OS == "linux", "only Linux can build for another target");
        let platform = Self::LINUX.into_iter().find(|linux| linux.linux_triple() == triple);
        platform.with_context(|| format!("expected {}", Self::LINUX.map(Self::linux_triple).join(" or ")))
    }

    pub(super) fn is_linux(&self) -> bool {
        self.system == "linux"
    }

    /// Whether the platform's processor differs from this machine's.
    pub(super) fn is_foreign(&self) -> bool {
        self.architecture != ARCH
    }

    pub(super) fn linux_triple(self) -> String {
        format!("{}-unknown-linux-gnu", self.architecture)
    }

    /// The C compiler, which is also the linker.
    pub(super) fn compiler(&self) -> String {
        if self.is_foreign() {
            format!("{}-linux-gnu-gcc", self.architecture)
        } else {
            "cc".into()
        }
    }

    /// The emulator that runs programs of a foreign platform. It is static, so it works in an empty root too.
    pub(super) fn qemu(&self) -> Option<PathBuf> {
        if !self.is_foreign() {
            return None;
        }
        Some(PathBuf::from(format!("/usr/bin/qemu-{}-static", self.architecture)))
    }
}

impl std::fmt::Display for Platform {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{}-{}", self.architecture, self.system)
    }
}
