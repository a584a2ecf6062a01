//! Permissions and limits of scripts as JSON.

use std::fmt;

use agencysh_natives::check_variable;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

use crate::host::{Limits, Permission, PermissionError, Permissions};

/// Permissions of scripts: `"all"`, `"none"`, or an object that lists the granted ones.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub(crate) enum PermissionSettings {
    /// Everything is permitted.
    All,
    /// Only requests to the target, including writes.
    #[default]
    None,
    /// Listed permissions.
    Some(GrantedPermissions),
}

/// Granted permissions; all others are denied.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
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

impl<'de> Deserialize<'de> for PermissionSettings {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(PermissionsVisitor)
    }
}

/// Reads permissions directly: an untagged enum would buffer them, and errors would lose their path.
struct PermissionsVisitor;

impl<'de> Visitor<'de> for PermissionsVisitor {
    type Value = PermissionSettings;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(r#""all", "none" or an object"#)
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Self::Value, E> {
        match name {
            "all" => Ok(PermissionSettings::All),
            "none" => Ok(PermissionSettings::None),
            _ => Err(E::invalid_value(Unexpected::Str(name), &self)),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<Self::Value, A::Error> {
        GrantedPermissions::deserialize(MapAccessDeserializer::new(members)).map(PermissionSettings::Some)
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

impl PermissionSettings {
    pub(crate) fn permissions(&self) -> Result<Permissions, PermissionError> {
        let granted = match self {
            Self::All => return Ok(Permissions::all()),
            Self::None => return Ok(Permissions::none()),
            Self::Some(granted) => granted,
        };

        let mut permissions = Permissions::none();
        for (is_granted, permission) in [
            (granted.files.is_all(), Permission::Files),
            (granted.network.is_all(), Permission::Network),
            (granted.environment.is_all(), Permission::Environment),
            (granted.ports, Permission::Ports),
            (granted.processes, Permission::Processes),
        ] {
            if is_granted {
                permissions = permissions.allow(permission);
            }
        }

        for folder in granted.files.list() {
            permissions = permissions.files_below(folder.as_ref())?;
        }
        for host in granted.network.list() {
            permissions = permissions.host(host)?;
        }
        for name in granted.environment.list() {
            check_variable(name)?;
            permissions = permissions.variable(name);
        }

        Ok(if granted.read_only {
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
