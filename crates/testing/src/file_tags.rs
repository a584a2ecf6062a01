//! Tags in file names that decide when a file runs, such as `nightly` in `failover-nightly_test.rhai`.

use std::path::Path;

use crate::deployment::Features;

/// Tag of files that run only on request.
const NIGHTLY: &str = "nightly";

/// Selection of files by their tags.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FileTags {
    /// Files with one of these tags are skipped.
    pub skipped: Vec<String>,
    /// If not empty, only files with one of these tags run.
    pub only: Vec<String>,
}

impl FileTags {
    /// Reason to skip a file. A file that is `named` explicitly is always selected.
    pub(crate) fn skip_reason(&self, file: &Path, named: bool) -> Option<String> {
        let tags = tags_of(file);
        let has = |wanted: &str| tags.iter().any(|tag| tag == wanted);

        if named {
            return None;
        }

        if let Some(tag) = self.skipped.iter().find(|tag| has(tag)) {
            return Some(format!("-{tag} is skipped"));
        }
        if self.only.iter().any(|tag| has(tag)) {
            return None;
        }
        if !self.only.is_empty() {
            return Some(format!("only -{} is run", self.only.join(" and -")));
        }
        if has(NIGHTLY) {
            return Some(format!("-{NIGHTLY} is skipped by default"));
        }
        None
    }
}

/// The reason why a file does not fit this deployment. The callbacks may have to start or query servers, so they are
/// only called for a tag that needs them. If they have no answer, the file runs and reports what is wrong.
pub(crate) fn unmet_tag(
    file: &Path,
    is_single: impl Fn() -> Option<bool>,
    features: impl Fn() -> Option<Features>,
) -> Option<String> {
    tags_of(file).iter().find_map(|tag| {
        let reason = match tag.as_str() {
            "cluster" if is_single()? => "it is for a cluster",
            "noncluster" if !is_single()? => "it is for a server without a cluster",
            "fp" if !features()?.has_failure_points => "the servers are built without failure points",
            "r2" if !features()?.has_replication2 => {
                "it needs the server option database.default-replication-version=2"
            }
            // ArangoDB has variants of this tag, such as `sjsapi`.
            _ if tag.starts_with("sjs") && !features()?.has_javascript => "the servers do not run JavaScript",
            _ => return None,
        };
        Some(format!("-{tag}: {reason}"))
    })
}

/// Parts of the file name after the first `-`.
fn tags_of(file: &Path) -> Vec<String> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let name = name.strip_suffix(".rhai").or(name.strip_suffix(".js")).unwrap_or(&name);
    let name = name.strip_suffix("_test").unwrap_or(name);
    name.split('-').skip(1).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runs(tags: &FileTags, file: &str, named: bool) -> bool {
        tags.skip_reason(Path::new(file), named).is_none()
    }

    /// Spec: M89
    #[test]
    fn markers_leave_files_out_and_files_that_are_named_are_run() {
        let tags = |skipped: &[&str], only: &[&str]| {
            let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
            FileTags {
                skipped: words(skipped),
                only: words(only),
            }
        };

        let usual = FileTags::default();
        assert!(runs(&usual, "a-nightly/b-cluster_test.rhai", false));
        assert!(!runs(&usual, "a-cluster-nightly_test.rhai", false));
        assert!(!runs(&usual, "a-nightly.js", false));
        assert!(runs(&usual, "nightly_test.rhai", false), "what comes first is the name");

        let skipping = tags(&["grey"], &[]);
        assert!(!runs(&skipping, "a-grey_test.rhai", false) && runs(&skipping, "a_test.rhai", false));
        assert!(runs(&skipping, "a-greyish_test.rhai", false));

        let only = tags(&["grey"], &["nightly"]);
        assert!(runs(&only, "a-nightly_test.rhai", false) && !runs(&only, "a_test.rhai", false));
        assert!(!runs(&only, "a-nightly-grey_test.rhai", false));

        for tags in [usual, skipping, only] {
            assert!(runs(&tags, "a-nightly-grey_test.rhai", true));
        }
    }

    /// Spec: M89
    #[test]
    fn tags_follow_from_the_deployment() {
        let running = |features: Option<Features>| {
            let mut files = vec!["a-cluster", "a-noncluster", "a-fp", "a-r2", "a-sjsapi", "a-fpu"];
            files.retain(|file| unmet_tag(file.as_ref(), || Some(features?.is_single), || features).is_none());
            files.join(" ")
        };
        let all = Features {
            is_single: true,
            has_failure_points: true,
            has_replication2: true,
            has_javascript: true,
        };

        assert_eq!(running(Some(Features::default())), "a-cluster a-fpu");
        assert_eq!(running(Some(all)), "a-noncluster a-fp a-r2 a-sjsapi a-fpu");
        assert_eq!(running(None), "a-cluster a-noncluster a-fp a-r2 a-sjsapi a-fpu");
    }
}
