//! The programs and permissions that tests can require, and the probes that detect them.

use std::path::PathBuf;
use std::process::Command;

use nix::sys::resource::{Resource, getrlimit};
use nix::unistd::geteuid;

use crate::program::Folder;
use crate::requirements::{Requirement, find_program};

pub(crate) static CC: Requirement = Requirement::new("cc", || find_program("cc").is_some());
pub(crate) static CHROMIUM: Requirement = Requirement::new("chromium", || find_chromium().is_some());
pub(crate) static CORE_FILES: Requirement = Requirement::new("core files in the working directory", has_core_files);
pub(crate) static GDB: Requirement = Requirement::new("gdb", || find_program("gdb").is_some());
pub(crate) static JQ: Requirement = Requirement::new("jq", || find_program("jq").is_some());
pub(crate) static LLDB: Requirement = Requirement::new("lldb", || find_program("lldb").is_some());
pub(crate) static MICROSOCKS: Requirement = Requirement::new("microsocks", || find_program("microsocks").is_some());
pub(crate) static NAMESPACES: Requirement = Requirement::new("iproute2 and network namespaces", has_namespaces);
pub(crate) static NODE: Requirement = Requirement::new("node", || find_program("node").is_some());
pub(crate) static NPM: Requirement = Requirement::new("npm", || find_program("npm").is_some());
pub(crate) static NVIM: Requirement = Requirement::new("nvim", || find_program("nvim").is_some());
pub(crate) static PTRACE: Requirement = Requirement::new("the permission to attach a debugger", may_attach);
pub(crate) static PYTHON: Requirement = Requirement::new("python3", || find_program("python3").is_some());
pub(crate) static ROOT: Requirement = Requirement::new("root, or sudo without a password", may_change_groups);
pub(crate) static SANITIZERS: Requirement = Requirement::new("cc with sanitizers", has_sanitizers);
pub(crate) static TINYPROXY: Requirement = Requirement::new("tinyproxy", || find_program("tinyproxy").is_some());

/// Runs a program with a network of its own. All processes that it starts end with it.
pub(crate) fn isolated(program: &str) -> Command {
    let mut command = Command::new("unshare");
    command.args([
        "--map-root-user",
        "--net",
        "--pid",
        "--kill-child",
        "--mount-proc",
        program,
    ]);
    command
}

/// Runs a program as root, and as a member of a supplementary group.
pub(crate) fn as_root_in_group(group: &str, program: &str) -> Command {
    let mut command = Command::new("setpriv");
    if !geteuid().is_root() {
        command = Command::new("sudo");
        command.args(["--non-interactive", "setpriv"]);
    }
    command.args(["--groups", group, program]);
    command
}

fn may_change_groups() -> bool {
    succeeds(&mut as_root_in_group("4242", "true"))
}

fn has_namespaces() -> bool {
    let output = isolated("ip").args(["link", "add", "type", "veth"]).output();
    output.is_ok_and(|output| output.status.success())
}

pub(crate) fn find_chromium() -> Option<PathBuf> {
    ["chromium", "chromium-browser", "google-chrome"]
        .into_iter()
        .find_map(find_program)
}

fn has_core_files() -> bool {
    let pattern = std::fs::read_to_string("/proc/sys/kernel/core_pattern").unwrap_or_default();
    let (_, hard_limit) = getrlimit(Resource::RLIMIT_CORE).unwrap();
    pattern.starts_with("core") && hard_limit > 0
}

fn has_sanitizers() -> bool {
    runs_successfully("int main(void) { return 0; }", &["-fsanitize=address,undefined"])
}

/// A child attaches to its parent: like a debugger, it is no ancestor of its target, which Yama may demand.
fn may_attach() -> bool {
    let source = "
        #include <sys/ptrace.h>
        #include <sys/wait.h>
        #include <unistd.h>

        int main(void) {
            int status = 1;
            if (fork() == 0) return ptrace(PTRACE_SEIZE, getppid(), 0, 0) != 0;
            wait(&status);
            return status != 0;
        }
    ";
    runs_successfully(source, &[])
}

/// Compiles a C program and runs it.
fn runs_successfully(source: &str, flags: &[&str]) -> bool {
    let folder = Folder::new();
    let program = folder.path().join("probe");

    let mut compiler = Command::new("cc");
    compiler.arg(folder.file("probe.c", source)).args(flags);
    compiler.arg("-o").arg(&program);

    succeeds(&mut compiler) && succeeds(&mut Command::new(program))
}

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}
