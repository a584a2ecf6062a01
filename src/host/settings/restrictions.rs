//! Permissions and limits of scripts as JSON.

use std::fmt;

use agencysh_natives::check_variable;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

use crate::host::{Limits, Permission, PermissionError, Permissions};

/// Granted permissions; all others are denied.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct GrantedPermissions {
    /// Access to files: in all directories, in none, or below the listed ones.
    pub(crate) files: AllowList,
    /// Connections: to all servers, to none, or to the listed ones.
    pub(crate) network: AllowList,
    /// Environment variables: all, none, or the listed ones.
    pub(crate) environment: AllowList,
    /// Checks of local ports.
    pub(crate) ports: bool,
    /// Starting and controlling processes.
    pub(crate) processes: bool,
    /// Only reads from the agency.
    pub(crate) read_only: bool,
}

/// A permission for everything, nothing or a list.
#[derive(Debug, Clone, Deserialize)]
#[serde(untagged, expecting = "expected true, false or an array of strings")]
pub(crate) enum AllowList {
    /// Everything or nothing.
    Any(bool),
    /// The listed items.
    Only(Vec<String>),
}

impl Default for AllowList {
    fn default() -> Self {
        Self::Any(false)
    }
}

/// Reads the permissions of scripts: `"all"`, `"none"`, or an object that lists the granted ones.
pub(super) fn permissions<'de, D: Deserializer<'de>>(deserializer: D) -> Result<GrantedPermissions, D::Error> {
    deserializer.deserialize_any(PermissionsVisitor)
}

/// Reads permissions directly: an untagged enum would buffer them, and errors would lose their path.
struct PermissionsVisitor;

impl<'de> Visitor<'de> for PermissionsVisitor {
    type Value = GrantedPermissions;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(r#""all", "none" or an object"#)
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        match name {
            "all" => Ok(GrantedPermissions {
                files: AllowList::Any(true),
                network: AllowList::Any(true),
                environment: AllowList::Any(true),
                ports: true,
                processes: true,
                read_only: false,
            }),
            "none" => Ok(GrantedPermissions::default()),
            _ => Err(E::invalid_value(Unexpected::Str(name), &self)),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<Self::Value, A::Error> {
        GrantedPermissions::deserialize(MapAccessDeserializer::new(members))
    }
}

/// Reads limits from an object. The derived implementation would also accept an array of the fields in their order.
pub(super) fn limits<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Limits, D::Error> {
    deserializer.deserialize_map(LimitsVisitor)
}

struct LimitsVisitor;

impl<'de> Visitor<'de> for LimitsVisitor {
    type Value = Limits;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<Limits, A::Error> {
        Limits::deserialize(MapAccessDeserializer::new(members))
    }
}

impl GrantedPermissions {
    pub(crate) fn permissions(&self) -> Result<Permissions, PermissionError> {
        let mut permissions = Permissions::none();
        for (is_granted, permission) in [
            (self.files.is_all(), Permission::Files),
            (self.network.is_all(), Permission::Network),
            (self.environment.is_all(), Permission::Environment),
            (self.ports, Permission::Ports),
            (self.processes, Permission::Processes),
        ] {
            if is_granted {
                permissions = permissions.allow(permission);
            }
        }

        for folder in self.files.list() {
            permissions = permissions.files_below(folder.as_ref())?;
        }
        for host in self.network.list() {
            permissions = permissions.host(host)?;
        }
        for name in self.environment.list() {
            check_variable(name)?;
            permissions = permissions.variable(name);
        }

        Ok(if self.read_only {
            permissions.read_only()
        } else {
            permissions
        })
    }
}

impl AllowList {
    fn is_all(&self) -> bool {
        matches!(self, Self::Any(true))
    }

    fn list(&self) -> &[String] {
        match self {
            Self::Any(_) => &[],
            Self::Only(list) => list,
        }
    }
}
