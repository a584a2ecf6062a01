//! A cluster with TLS and JWT in another network namespace, reached through real proxies. `proxies.sh` has the steps.

use crate::machine::{MICROSOCKS, NAMESPACES, TINYPROXY, isolated};
use crate::program::Folder;
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    microsocks_leads_to_the_whole_cluster: [NAMESPACES, MICROSOCKS];
    tinyproxy_leads_to_the_whole_cluster: [NAMESPACES, TINYPROXY];
};

fn microsocks_leads_to_the_whole_cluster() {
    run_steps(
        &Folder::new(),
        "socks5",
        &["microsocks", "-p", "1080", "-u", "gate", "-P", "open-sesame"],
    );
}

fn tinyproxy_leads_to_the_whole_cluster() {
    let folder = Folder::new();
    let config = folder.file("tinyproxy.conf", "Port 1080\nTimeout 60\nBasicAuth gate open-sesame\n");
    run_steps(&folder, "http", &["tinyproxy", "-d", "-c", &config]);
}

fn run_steps(folder: &Folder, scheme: &str, proxy: &[&str]) {
    let output = isolated("timeout")
        .args([
            "180",
            "bash",
            concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tools/proxies.sh"),
        ])
        .args([env!("CARGO_BIN_EXE_agencysh"), scheme])
        .args(proxy)
        .current_dir(folder.path())
        .env("TMPDIR", folder.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
