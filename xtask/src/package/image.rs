//! The container image, `agencysh-VERSION-ARCH-image.tar`: one layer with the static binary.
//!
//! The archive is written without a container engine. It is an OCI image layout, with the file `manifest.json` for
//! versions of Docker that read only their own format. The same files always give the same archive.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use xshell::cmd;

use super::{Packager, program};
use crate::workspace::{self, VERSION};

const INDEX_TYPE: &str = "application/vnd.oci.image.index.v1+json";
const MANIFEST_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG_TYPE: &str = "application/vnd.oci.image.config.v1+json";
const LAYER_TYPE: &str = "application/vnd.oci.image.layer.v1.tar+gzip";

/// The usual unprivileged user and group of minimal images. Kubernetes needs a number to verify `runAsNonRoot`.
const USER_ID: u32 = 65532;

/// A smoke test that needs the temporary directory and the embedded agency.
const TEST_SCRIPT: &str = r#"fs::is_dir(fs::temp_dir()) && agency::current().set("x", 1) > 0"#;

pub(super) fn package(packager: &Packager) -> Result<()> {
    test(packager, &build(packager)?)
}

/// A reference to a blob, as the OCI image specification defines it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Descriptor {
    media_type: &'static str,
    digest: String,
    size: u64,
}

impl Descriptor {
    /// The path of the blob inside the archive.
    fn path(&self) -> String {
        format!("blobs/{}", self.digest.replace(':', "/"))
    }
}

/// The directory that becomes the archive.
struct Layout<'a> {
    packager: &'a Packager<'a>,
    folder: PathBuf,
}

impl Layout<'_> {
    fn add_file(&self, media_type: &'static str, file: &Path) -> Result<Descriptor> {
        let descriptor = Descriptor {
            media_type,
            digest: digest(self.packager, file)?,
            size: fs::metadata(file)?.len(),
        };
        self.packager.sh.create_dir(self.folder.join("blobs/sha256"))?;
        fs::rename(file, self.folder.join(descriptor.path()))?;
        Ok(descriptor)
    }

    fn add_json(&self, media_type: &'static str, value: &Value) -> Result<Descriptor> {
        self.write_json("blob", value)?;
        self.add_file(media_type, &self.folder.join("blob"))
    }

    fn write_json(&self, name: &str, value: &Value) -> Result<()> {
        Ok(self.packager.sh.write_file(self.folder.join(name), value.to_string())?)
    }
}

fn digest(packager: &Packager, file: &Path) -> Result<String> {
    Ok(format!("sha256:{}", packager.sha256(file)?))
}

fn build(packager: &Packager) -> Result<PathBuf> {
    let layout = Layout {
        packager,
        folder: packager.work.join("image"),
    };

    // the configuration names the layer by the hash of its uncompressed form
    let uncompressed = build_layer(packager)?;
    let config = layout.add_json(CONFIG_TYPE, &configuration(packager, &digest(packager, &uncompressed)?))?;
    let layer = layout.add_file(LAYER_TYPE, &packager.gzip(&uncompressed)?)?;

    let manifest = json!({ "schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": [layer] });
    let mut manifest = json!(layout.add_json(MANIFEST_TYPE, &manifest)?);
    let name = format!("agencysh:{VERSION}");
    manifest["annotations"] = json!({
        "org.opencontainers.image.ref.name": VERSION,
        // containerd, and Docker on top of it, want the long form of the name
        "io.containerd.image.name": format!("docker.io/library/{name}"),
    });

    let index = json!({ "schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": [manifest] });
    let docker_manifest = json!([{ "Config": config.path(), "RepoTags": [name], "Layers": [layer.path()] }]);
    layout.write_json("oci-layout", &json!({ "imageLayoutVersion": "1.0.0" }))?;
    layout.write_json("index.json", &index)?;
    layout.write_json("manifest.json", &docker_manifest)?;

    let file_name = format!("agencysh-{VERSION}-{}-image.tar", packager.platform.architecture);
    let archive = packager.output.join(file_name);
    let entries = ["oci-layout", "index.json", "manifest.json", "blobs"];
    packager.reset_modes(&layout.folder)?;
    packager.tar(&layout.folder, &archive).args(entries).run()?;
    Ok(archive)
}

/// Packs the file system of the image, and returns the path of the uncompressed archive.
fn build_layer(packager: &Packager) -> Result<PathBuf> {
    let sh = packager.sh;
    let root = packager.work.join("layer");
    let files = program::staged_files(packager);
    for folder in ["bin", "share/doc"] {
        workspace::copy_contents(sh, files.join(folder), &root.join("usr").join(folder))?;
    }

    let passwd = format!("root:x:0:0::/tmp:/sbin/nologin\nnonroot:x:{USER_ID}:{USER_ID}::/tmp:/sbin/nologin\n");
    sh.write_file(root.join("etc/passwd"), passwd)?;
    sh.write_file(root.join("etc/group"), format!("root:x:0:\nnonroot:x:{USER_ID}:\n"))?;
    packager.reset_modes(&root)?;
    cmd!(sh, "install -d -m 1777 {root}/tmp").run()?;

    let layer = packager.work.join("layer.tar");
    packager.tar(&root, &layer).args(["etc", "tmp", "usr"]).run()?;
    Ok(layer)
}

fn configuration(packager: &Packager, layer_digest: &str) -> Value {
    json!({
        "architecture": packager.platform.package_architecture,
        "os": "linux",
        "config": {
            "User": format!("{USER_ID}:{USER_ID}"),
            "Env": ["PATH=/usr/bin", "HOME=/tmp"],
            "Entrypoint": ["/usr/bin/agencysh"],
            "WorkingDir": "/tmp",
            "Labels": {
                "org.opencontainers.image.title": "agencysh",
                "org.opencontainers.image.version": VERSION,
                "org.opencontainers.image.licenses": "Apache-2.0 AND LGPL-2.1-or-later",
            },
        },
        "rootfs": { "type": "layers", "diff_ids": [layer_digest] },
        "history": [{ "created_by": "cargo xtask package" }],
    })
}

/// The part of a bundle's `config.json` that says what a container runs.
#[derive(Deserialize)]
struct Bundle {
    process: Process,
}

#[derive(Deserialize)]
struct Process {
    args: Vec<String>,
    cwd: String,
}

/// Lets other tools verify and unpack the image, and runs its entry point.
fn test(packager: &Packager, archive: &Path) -> Result<()> {
    let (sh, work) = (packager.sh, packager.work);
    let copy = ["--insecure-policy", "copy", "--quiet"];
    cmd!(sh, "skopeo {copy...} docker-archive:{archive} dir:{work}/docker").run()?;
    cmd!(sh, "skopeo {copy...} oci-archive:{archive} oci:{work}/oci:test").run()?;
    cmd!(sh, "umoci unpack --rootless --image {work}/oci:test {work}/bundle").run()?;

    // The test's user owns the unpacked files, so running the binary would not reveal wrong permissions.
    let root = work.join("bundle/rootfs");
    let mode = cmd!(sh, "stat --format=%a {root}/tmp").read()?;
    ensure!(mode == "1777", "/tmp of the image has the mode {mode}");

    let Bundle { process } = serde_json::from_str(&sh.read_file(work.join("bundle/config.json"))?)?;
    let entry_point = process.args.first().context("the image has no entry point")?;
    let user = USER_ID.to_string();
    let options = ["--uid", &user, "--gid", &user, "--chdir", &process.cwd];
    let program = packager.in_root(&root, &options, entry_point);
    Ok(program.args(["eval", TEST_SCRIPT]).run()?)
}
