//! Permissions and limits of scripts as JSON.

use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::super::{Limits, Permission, PermissionError, Permissions};
use crate::natives::check_variable;

/// Permissions of scripts: `"all"`, `"none"`, or an object that lists the granted ones.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub enum PermissionSettings {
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
pub struct GrantedPermissions {
    /// Access to files: in all folders, in none, or below the listed ones.
    pub files: AllowList,
    /// Connections: to all servers, to none, or to the listed ones.
    pub network: AllowList,
    /// Environment variables: all, none, or the listed ones.
    pub environment: AllowList,
    /// Checks of local ports.
    pub ports: bool,
    /// Starting and controlling processes.
    pub processes: bool,
    /// Only reads from the agency.
    pub read_only: bool,
}

/// A permission for everything, nothing or a list.
#[derive(Debug, Clone, Deserialize)]
#[serde(untagged, expecting = "expected true, false or an array of strings")]
pub enum AllowList {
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
        match Value::deserialize(deserializer)? {
            Value::String(name) if name == "all" => Ok(Self::All),
            Value::String(name) if name == "none" => Ok(Self::None),
            value => from_object(value, "\"all\", \"none\" or an object").map(Self::Some),
        }
    }
}

/// Reads limits; those that are null have their defaults.
pub(super) fn limits<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Limits, D::Error> {
    let mut limits = Value::deserialize(deserializer)?;
    if let Value::Object(members) = &mut limits {
        members.retain(|_, limit| !limit.is_null());
    }
    from_object(limits, "an object")
}

/// Derived implementations would also accept an array with the values of the fields in their order.
fn from_object<T: DeserializeOwned, E: Error>(value: Value, expected: &str) -> Result<T, E> {
    match value {
        Value::Object(_) => serde_json::from_value(value).map_err(E::custom),
        value => Err(E::custom(format!("invalid value: {value}, expected {expected}"))),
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
            (matches!(granted.files, AllowList::Any(true)), Permission::Files),
            (matches!(granted.network, AllowList::Any(true)), Permission::Network),
            (
                matches!(granted.environment, AllowList::Any(true)),
                Permission::Environment,
            ),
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
    fn list(&self) -> &[String] {
        match self {
            Self::Any(_) => &[],
            Self::Only(list) => list,
        }
    }
}
