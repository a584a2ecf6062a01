//! What scripts may do besides computing and sending requests to their target.
//!
//! Built-in functions check permissions with methods of [`NativeContext`] such as [`NativeContext::check_connect`]. The
//! error has number 11 and says how to grant the permission.
//!
//! A function asks for a resource, not for a permission. For example, `permitted_path` returns the path to use, with
//! links and `..` resolved if there are root directories, and `hosts` returns the allowed servers, which the HTTP
//! client checks at each redirect. With read-only permissions, only reads follow redirects, since a redirect could lead
//! to a write.

mod directories;
mod permitted_path;
mod pinned_paths;
mod temp_directory;

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_client::http::Request;
use agencysh_client::http::{AllowedHosts, HostPattern, possible_methods};
use agencysh_client::is_read_only_request;

use crate::NativeContext;
use crate::prelude::*;
use directories::resolve_symlinks;
use pinned_paths::PinnedPaths;

use crate::kinds;

pub use directories::FinalSymlink;
pub use permitted_path::PermittedPath;
pub use temp_directory::{TempDirectory, temp_directory};

/// A permission of scripts; computation and requests to the target need none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Permission {
    /// Reading and writing files.
    Files,
    /// Opening connections.
    Network,
    /// Testing for free ports.
    Ports,
    /// Reading and changing environment variables.
    Environment,
    /// Starting, monitoring and signalling programs, and servers outside this process.
    Processes,
    /// Writing to an agency, directly or through DB-servers and coordinators.
    AgencyWrites,
}

impl Permission {
    /// All permissions.
    pub const ALL: [Self; 6] = [
        Self::AgencyWrites,
        Self::Processes,
        Self::Network,
        Self::Ports,
        Self::Files,
        Self::Environment,
    ];
}

impl NativeError {
    /// Creates the error for a missing permission; `object` is the file, host or variable.
    pub fn denied(permission: Permission, object: Option<&str>) -> Self {
        let (kind, subject) = match permission {
            Permission::Files => (kinds::PERMISSION_FILES, "file access"),
            Permission::Network => (kinds::PERMISSION_NETWORK, "network access"),
            Permission::Ports => (kinds::PERMISSION_PORTS, "testing ports"),
            Permission::Environment => (kinds::PERMISSION_ENVIRONMENT, "access to the environment"),
            Permission::Processes => (kinds::PERMISSION_PROCESSES, "control of processes and servers"),
            Permission::AgencyWrites => (kinds::PERMISSION_AGENCY_WRITES, "a call that may change the cluster"),
        };
        let hint = match permission {
            Permission::Files => "allow its directory",
            Permission::Network => "allow the server",
            Permission::Environment => "allow the variable",
            Permission::Ports | Permission::Processes | Permission::AgencyWrites => "allow it",
        };

        let subject = object.map_or_else(|| subject.to_owned(), |object| format!("{subject} ('{object}')"));
        let message = format!("{subject} is not allowed in this run; {hint} in the run's permissions");
        Self::arango(kind, ErrorCode::Forbidden, message)
    }
}

/// An invalid permission.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum PermissionError {
    #[error("cannot use the directory '{}'", .folder.display())]
    Folder { folder: PathBuf, source: std::io::Error },
    #[error(transparent)]
    Host(#[from] agencysh_client::http::HostPatternError),
    #[error("invalid variable name '{name}': expected NAME or PREFIX*")]
    Variable { name: String },
}

/// Validates a pattern for [`Permissions::variable`].
pub fn check_variable(name: &str) -> Result<(), PermissionError> {
    let literal = name.strip_suffix('*').unwrap_or(name);
    if name.is_empty() || literal.contains(['*', '=']) {
        return Err(PermissionError::Variable { name: name.to_owned() });
    }
    Ok(())
}

/// The things that scripts may do besides computing and sending requests to their target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Permissions {
    granted: BTreeSet<Permission>,
    /// These fields restrict a granted permission. `None` means no restriction.
    files: Option<Arc<Vec<PathBuf>>>,
    network: Option<Arc<AllowedHosts>>,
    /// Variable names, or prefixes followed by `*`.
    environment: Option<Arc<Vec<String>>>,
    /// Allows the requests that control a server even without [`Permission::Processes`].
    keeps_server_control: bool,
    pinned: PinnedPaths,
}

impl Permissions {
    /// All permissions, as on the command line.
    pub fn all() -> Self {
        Permission::ALL.into_iter().fold(Self::none(), Self::allow)
    }

    /// Only requests to the target, including writes: the default of embedded hosts.
    pub fn none() -> Self {
        let granted = BTreeSet::from([Permission::AgencyWrites]);
        Self {
            granted,
            files: None,
            network: None,
            environment: None,
            keeps_server_control: false,
            pinned: PinnedPaths::default(),
        }
    }

    /// Grants a permission completely.
    #[must_use]
    pub fn allow(self, permission: Permission) -> Self {
        // `deny` also removes the restrictions of the permission
        let mut permissions = self.deny(permission);
        permissions.granted.insert(permission);
        permissions
    }

    /// Revokes a permission.
    #[must_use]
    pub fn deny(mut self, permission: Permission) -> Self {
        self.granted.remove(&permission);
        match permission {
            Permission::Files => self.files = None,
            Permission::Network => self.network = None,
            Permission::Environment => self.environment = None,
            Permission::Processes => self.keeps_server_control = false,
            Permission::Ports | Permission::AgencyWrites => {}
        }
        self
    }

    /// Restricts file access to this directory and the run's temporary directory; call it again for more directories.
    ///
    /// # Errors
    /// The directory does not exist or is not accessible.
    pub fn files_below(mut self, folder: &Path) -> Result<Self, PermissionError> {
        let failed = |source| PermissionError::Folder {
            folder: folder.to_owned(),
            source,
        };
        let real = folder.canonicalize().map_err(failed)?;
        if !real.is_dir() {
            return Err(failed(io::ErrorKind::NotADirectory.into()));
        }

        self.granted.insert(Permission::Files);
        Arc::make_mut(self.files.get_or_insert_default()).push(real);
        Ok(self)
    }

    /// Restricts network access to these servers; call it again for more.
    ///
    /// A pattern is `HOST`, `HOST:PORT`, `*.DOMAIN`, `[IPV6]:PORT` or `unix:PATH`.
    ///
    /// # Errors
    /// The pattern is invalid.
    pub fn host(mut self, pattern: &str) -> Result<Self, PermissionError> {
        let pattern = HostPattern::parse(pattern)?;
        self.granted.insert(Permission::Network);
        Arc::make_mut(self.network.get_or_insert_default()).add(pattern);
        Ok(self)
    }

    /// Restricts environment access to this one variable; call it again to allow more.
    ///
    /// A trailing `*` stands for all variables with this prefix.
    #[must_use]
    pub fn variable(mut self, name: impl Into<String>) -> Self {
        self.granted.insert(Permission::Environment);
        Arc::make_mut(self.environment.get_or_insert_default()).push(name.into());
        self
    }

    /// Revokes writes to the agency.
    #[must_use]
    pub fn read_only(self) -> Self {
        self.deny(Permission::AgencyWrites)
    }

    /// Revokes the control of processes, but not the requests that shut a server down or set its failure points.
    ///
    /// arangosh equivalent: `--javascript.allow-external-process-control false`.
    #[must_use]
    pub fn without_local_processes(mut self) -> Self {
        // The requests stay allowed only if they were allowed before.
        self.keeps_server_control |= self.granted.remove(&Permission::Processes);
        self
    }

    /// Returns the allowed servers besides the target; `None` means all.
    pub fn hosts(&self) -> Option<Arc<AllowedHosts>> {
        if self.includes(Permission::Network) {
            self.network.clone()
        } else {
            // An empty list allows no server.
            Some(Arc::default())
        }
    }

    /// Returns whether [`Permission::AgencyWrites`] is missing.
    pub fn is_read_only(&self) -> bool {
        !self.includes(Permission::AgencyWrites)
    }

    fn controls_servers(&self) -> bool {
        self.keeps_server_control || self.includes(Permission::Processes)
    }

    fn includes(&self, permission: Permission) -> bool {
        self.granted.contains(&permission)
    }
}

impl NativeContext {
    /// The permissions of the run.
    pub fn permissions(&self) -> &Permissions {
        &self.permissions
    }

    /// Fails with a permission error unless the run has some permission of this kind.
    pub fn require(&self, permission: Permission) -> Result<()> {
        if self.permissions.includes(permission) {
            Ok(())
        } else {
            Err(NativeError::denied(permission, None))
        }
    }

    /// Like [`Self::require`] for processes, but accepts [`Permissions::without_local_processes`].
    pub fn require_server_control(&self) -> Result<()> {
        if self.permissions.keeps_server_control {
            return Ok(());
        }
        self.require(Permission::Processes)
    }

    /// Fails with number 9 in a simulated run, because virtual time would stand still while the system handles `what`.
    pub fn require_real_time(&self, what: &str) -> Result<()> {
        if self.control.environment().simulation().is_none() {
            return Ok(());
        }
        let message = format!("a simulated run cannot use {what}: choose the backend embedded or processes");
        Err(NativeError::arango(
            kinds::SIMULATION_UNSUPPORTED,
            ErrorCode::NotImplemented,
            message,
        ))
    }

    /// Checks file access and returns the path to use instead of `path`.
    ///
    /// # Errors
    /// Number 11 without the permission.
    pub fn permitted_path(&self, path: &Path, last: FinalSymlink) -> Result<PermittedPath> {
        let usable = self.path_in_roots(path, last)?;
        self.check_environ_access(&usable, last)?;
        Ok(PermittedPath::new(usable))
    }

    /// Like [`Self::permitted_path`] for a file that the host has named, such as a server's log. No permission is
    /// needed, unless scripts could have replaced the file or one of its parent directories with a link.
    ///
    /// # Errors
    /// Number 11 for a link to a file that the run may not read.
    pub fn permitted_host_path(&self, path: &Path) -> Result<PermittedPath> {
        if path.ancestors().any(|ancestor| self.is_replaceable(ancestor)) {
            return self.permitted_path(path, FinalSymlink::Follow);
        }
        Ok(PermittedPath::new(path.to_owned()))
    }

    /// Returns a context that can only check permissions, for values that make such checks after the current call.
    pub fn with_same_permissions(&self) -> Arc<Self> {
        let temporary = self.extension::<TempDirectory>();
        Self::builder()
            .permissions(self.permissions.clone())
            .extension(temporary)
            .build()
    }

    /// Returns whether a script may put a link in the place of `path`.
    fn is_replaceable(&self, path: &Path) -> bool {
        path.file_name().is_some() && self.path_in_roots(path, FinalSymlink::Keep).is_ok()
    }

    /// Checks that a path is inside the permitted directories. If access is restricted, returns the resolved path.
    fn path_in_roots(&self, path: &Path, last: FinalSymlink) -> Result<PathBuf> {
        self.require(Permission::Files)?;

        let Some(roots) = &self.permissions.files else {
            return Ok(path.to_owned());
        };
        // An empty path fails when it is used.
        if path.as_os_str().is_empty() {
            return Ok(path.to_owned());
        }

        let real = resolve_symlinks(path, last).map_err(|error| {
            let message = format!("{error}: while following {}", path.display());
            NativeError::arango(kinds::FS_FAILED, ErrorCode::SysError, message)
                .with_context("path", path.to_string_lossy().into_owned())
        })?;

        let temporary = self.extension::<TempDirectory>().path();
        if roots.iter().chain(&temporary).any(|root| real.starts_with(root)) {
            return Ok(real);
        }

        let path = path.to_string_lossy();
        Err(NativeError::denied(Permission::Files, Some(&path)).with_context("path", path.into_owned()))
    }

    /// Fails with `permission.environment` for `/proc/PID/environ` if access to the environment is restricted.
    fn check_environ_access(&self, path: &Path, last: FinalSymlink) -> Result<()> {
        let has_full_access =
            self.permissions.includes(Permission::Environment) && self.permissions.environment.is_none();
        if has_full_access {
            return Ok(());
        }
        let reveals_environment = resolve_symlinks(path, last).is_ok_and(|real| is_environ(&real));
        if !reveals_environment {
            return Ok(());
        }

        let path = path.to_string_lossy();
        Err(NativeError::denied(Permission::Environment, Some(&path)).with_context("path", path.into_owned()))
    }

    /// Returns the allowed servers; `None` means all.
    ///
    /// # Errors
    /// `permission.network` without network access.
    pub fn hosts(&self) -> Result<Option<Arc<AllowedHosts>>> {
        self.require(Permission::Network).map(|()| self.permissions.hosts())
    }

    /// Fails with `permission.network` if the run may not connect to `host` at `port`.
    pub fn check_connect(&self, host: &str, port: u16) -> Result<()> {
        match self.hosts()? {
            Some(hosts) if !hosts.contains(host, port) => Err(NativeError::denied(
                Permission::Network,
                Some(&format!("{host}:{port}")),
            )),
            _ => Ok(()),
        }
    }

    /// Fails if a request that a script has composed needs a missing permission: to write, or to stop a server.
    ///
    /// Its URL may be a path on a server. Any path of an ArangoDB server can write, since it may lead to a service.
    /// Requests to an [unknown](Destination::Unknown) server are restricted if they look like those for ArangoDB.
    pub fn check_request(&self, request: &Request, destination: Destination) -> Result<()> {
        let url = match destination {
            Destination::Unknown if !ARANGODB_APIS.iter().any(|api| may_match_path(&request.url, &[api])) => {
                return Ok(());
            }
            // A path is sent as a path, even if it looks like a URL.
            Destination::PathOnServer if !request.url.starts_with('/') => format!("/{}", request.url),
            _ => request.url.clone(),
        };

        self.check_server_control(request)?;
        let mut methods = possible_methods(&request.method, &request.headers);
        if self.permissions.is_read_only() && !methods.all(|method| is_read_only_request(method, &url)) {
            return Err(NativeError::denied(Permission::AgencyWrites, Some(&url)));
        }
        Ok(())
    }

    /// The part of [`Self::check_request`] that remains for a request through an agency client or a cluster. Those
    /// know themselves whether they are read-only.
    pub fn check_server_control(&self, request: &Request) -> Result<()> {
        let is_safe = possible_methods(&request.method, &request.headers).all(is_safe_method);
        if !self.permissions.controls_servers() && !is_safe && may_control_server(&request.url) {
            return Err(NativeError::denied(Permission::Processes, Some(&request.url)));
        }
        Ok(())
    }

    /// Returns whether redirects may be followed: they could turn an allowed POST into a write or a shutdown.
    pub fn may_follow_redirects(&self, method: &str) -> bool {
        is_safe_method(method)
            || (self.permissions.controls_servers() && self.permissions.includes(Permission::AgencyWrites))
    }

    /// Fails with `permission.environment` if the run may not access this environment variable.
    pub fn check_env_variable(&self, name: &str) -> Result<()> {
        if self.can_read_variable(name) {
            Ok(())
        } else {
            Err(NativeError::denied(Permission::Environment, Some(name)))
        }
    }

    /// Returns whether the run may access this environment variable.
    pub fn can_read_variable(&self, name: &str) -> bool {
        let patterns = self.permissions.environment.as_ref();
        self.permissions.includes(Permission::Environment)
            && patterns.is_none_or(|patterns| patterns.iter().any(|pattern| matches_variable(pattern, name)))
    }
}

/// Resolves a path that a script has given, if the run may use it. All access to files goes through this or
/// [`resolve_no_follow`]: where files are restricted, the result contains no link that could lead elsewhere.
///
/// # Errors
/// `permission.files`
pub fn resolve(run: &Run, path: &str) -> Result<PermittedPath> {
    run.permitted_path(Path::new(path), FinalSymlink::Follow)
}

/// Like [`resolve`], but a link in the last segment is not followed: it is itself inspected, moved or removed.
pub fn resolve_no_follow(run: &Run, path: &str) -> Result<PermittedPath> {
    run.permitted_path(Path::new(path), FinalSymlink::Keep)
}

fn matches_variable(pattern: &str, name: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => pattern == name,
    }
}

/// Returns whether an HTTP method is safe.
fn is_safe_method(method: &str) -> bool {
    matches!(method.to_ascii_uppercase().as_str(), "GET" | "HEAD" | "OPTIONS")
}

/// First path segments of ArangoDB's APIs.
const ARANGODB_APIS: [&str; 4] = ["_api", "_admin", "_db", "_open"];

/// The kind of server that a request goes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// The request has only a path, and is for the ArangoDB server of a connection or a handle.
    PathOnServer,
    /// Its URL leads to a known ArangoDB server.
    KnownServer,
    /// Its URL leads elsewhere.
    Unknown,
}

/// Endpoints that stop or crash a server or run programs on it; a batch can contain requests to them.
const SERVER_CONTROL: [&[&str]; 4] = [
    &["_admin", "shutdown"],
    &["_admin", "execute"],
    &["_admin", "debug"],
    &["_api", "batch"],
];

fn may_control_server(url: &str) -> bool {
    SERVER_CONTROL.iter().any(|path| may_match_path(url, path))
}

/// Returns whether a server could interpret the path of `url` as one that contains the segments `segments`.
///
/// Servers and proxies differ in how they normalize dots, slashes, escapes and prefixes: any interpretation counts.
fn may_match_path(url: &str, segments: &[&str]) -> bool {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    // HTTP clients drop white space and control characters
    let path: String = path.chars().filter(|letter| *letter > ' ').collect();
    let path = percent_encoding::percent_decode_str(&path).decode_utf8_lossy();
    let raw: Vec<&str> = path
        .split(['/', '\\'])
        .filter(|segment| !matches!(*segment, "" | "."))
        .collect();

    let mut resolved = Vec::new();
    for segment in &raw {
        match *segment {
            ".." => {
                resolved.pop();
            }
            segment => resolved.push(segment),
        }
    }

    [raw, resolved]
        .iter()
        .any(|path| path.windows(segments.len()).any(|part| part == segments))
}

/// Returns whether a resolved path is `/proc/PID/environ`, wherever procfs is mounted.
#[cfg(target_os = "linux")]
fn is_environ(path: &Path) -> bool {
    use nix::sys::statfs::{PROC_SUPER_MAGIC, statfs};
    path.file_name().is_some_and(|name| name == "environ")
        && statfs(path).is_ok_and(|status| status.filesystem_type() == PROC_SUPER_MAGIC)
}

#[cfg(not(target_os = "linux"))]
fn is_environ(_path: &Path) -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run_without(permission: Permission) -> Arc<NativeContext> {
        NativeContext::builder()
            .permissions(Permissions::all().deny(permission))
            .build()
    }

    #[test]
    fn a_trailing_star_matches_any_suffix() {
        let permissions = Permissions::none().variable("HOME").variable("ARANGO*");
        let run = NativeContext::builder().permissions(permissions).build();

        assert!(run.can_read_variable("HOME"));
        assert!(!run.can_read_variable("HOMES"));
        assert!(run.can_read_variable("ARANGOTEST_ROOT_DIR"));
        assert!(!run.can_read_variable("PATH"));
    }

    #[test]
    fn encoded_paths_of_arangodb_endpoints_are_recognized() {
        let reads = run_without(Permission::AgencyWrites);
        let starts_nothing = run_without(Permission::Processes);

        for path in [
            "/_api/agency/write",
            "//_api//agency/write?x=1",
            "/_db/a/_api/agency/transact",
            "/%5Fapi/agency/write",
            "/_api/agency/write?x=://",
            "/x/../_api/agency/write",
            "/_api\\agency\\write?a b",
            "/_a\tpi/agency/write",
            "/_db/a%2Fb/_api/agency/write",
            "/x/_api/agency/write",
            "/_api/agency/config",
            "/_api/database",
            "/_admin/cluster/maintenance",
        ] {
            let url = format!("http://h:1{path}");
            assert!(
                reads
                    .check_request(&Request::new("post", &url), Destination::Unknown)
                    .is_err(),
                "{path}"
            );
            assert!(
                starts_nothing
                    .check_request(&Request::new("post", &url), Destination::Unknown)
                    .is_ok(),
                "{path}"
            );
        }

        for path in ["/_api/agency/read", "/hook", ""] {
            assert!(
                reads
                    .check_request(&Request::new("POST", format!("http://h:1{path}")), Destination::Unknown)
                    .is_ok(),
                "{path}"
            );
        }

        assert!(
            reads
                .check_request(&Request::new("GET", "http://h:1/_api/database"), Destination::Unknown)
                .is_ok()
        );
        assert!(
            reads
                .check_request(&Request::new("POST", "/service"), Destination::PathOnServer)
                .is_err()
        );

        for path in ["/_admin/shutdown", "/_db/x/_admin/./execute", "/_admin/debug/crash"] {
            assert!(
                starts_nothing
                    .check_request(&Request::new("DELETE", path), Destination::Unknown)
                    .is_err(),
                "{path}"
            );
            assert!(
                starts_nothing
                    .check_request(&Request::new("GET", path), Destination::Unknown)
                    .is_ok(),
                "{path}"
            );
        }
    }
}
