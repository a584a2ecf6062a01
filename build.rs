//! Sets `AGENCYSH_VERSION`: `0.1.0`, or `0.1.0 (1a2b3c4d5e)` with the commit of a git checkout.

use std::process::Command;

/// The trimmed output of a git command; `None` if git is missing or fails.
fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let mut version = env!("CARGO_PKG_VERSION").to_owned();

    // an unpacked package may be inside another repository
    let is_tracked = git(&["ls-files", "--error-unmatch", "build.rs"]).is_some();
    if is_tracked && let Some(commit) = git(&["rev-parse", "--short=10", "HEAD"]) {
        version = format!("{version} ({commit})");
        // changes with each commit; a missing file would cause a rerun at each build
        let log = git(&["rev-parse", "--git-path", "logs/HEAD"]);
        if let Some(log) = log.filter(|log| std::path::Path::new(log).exists()) {
            println!("cargo:rerun-if-changed={log}");
        }
    }

    println!("cargo:rustc-env=AGENCYSH_VERSION={version}");
}
