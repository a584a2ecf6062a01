//! Decides by the path of a value in a response how it is masked.
//!
//! The zones are the states of an automaton that takes one step for each key of a path. The keys of
//! `/arango/Target/HotBackup/config`, for example, lead through `Prefix`, `Target` and `Backup` to `Secret`. Neither
//! `Secret` nor `Cluster` is ever left again.

use agencysh_logging::secrets::is_secret_name;

/// The sections below `/arango` that describe the cluster, apart from `Target`.
const CLUSTER_SECTIONS: [&str; 4] = ["Plan", "Current", "Supervision", "Sync"];

/// The members of a response that describe the agents.
const AGENT_MEMBERS: [&str; 3] = ["configuration", "lastAcked", "leaderId"];

/// The members of an operation in the log. Their values belong to the path of the operation.
const OPERANDS: [&str; 3] = ["new", "old", "val"];

/// The secrets of the licence and of a user, apart from those with a secret name.
const ACCOUNT_SECRETS: [&str; 3] = ["license", "hash", "salt"];

/// The member of a backup's transfer with the settings of a remote storage.
const BACKUP_SETTINGS: &str = "config";

/// The part of a response that a value belongs to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Zone {
    /// The response as a whole.
    #[default]
    Response,
    /// Any data that others have put into the agency. It is masked by name, and searched for credentials.
    Foreign,
    /// `/arango` itself.
    Prefix,
    /// `/arango/Target` itself.
    Target,
    /// `Target/HotBackup`. The transfer of a backup has the settings of a remote storage.
    Backup,
    /// `/agencysh` itself.
    Emulator,
    /// The description of the cluster. It has the names of databases, collections, indexes and attributes. These must
    /// stay even if they equal a secret name or a password, or the diagnosis would change.
    Cluster,
    /// `/agencysh/Users` itself. Its keys are the names of users, even if they look like secret names.
    Users,
    /// The licence, or a user. It is not searched for credentials, because the name of a user may equal a password.
    Account,
    /// The value of a secret name, with all that it contains.
    Secret,
}

/// Returns whether the strings and numbers at a path of the agency's tree are secrets.
pub fn is_secret_path(path: &str) -> bool {
    Zone::Foreign.of_member(path).is_secret()
}

/// Returns whether a key may have a secret below it, whatever keys precede it.
pub(super) fn may_lead_to_secret(key: &str) -> bool {
    let mut names = key.split('/');
    names.any(|name| is_secret_name(name) || ACCOUNT_SECRETS.contains(&name) || name == BACKUP_SETTINGS)
}

impl Zone {
    /// Returns the zone of a member. In the log, its key may be a whole path.
    pub(super) fn of_member(self, key: &str) -> Self {
        key.split('/').filter(|name| !name.is_empty()).fold(self, Self::child)
    }

    /// Returns whether each string and number in this zone is a secret.
    pub(super) fn is_secret(self) -> bool {
        self == Self::Secret
    }

    /// Returns whether the strings in this zone are searched for credentials. The form of a secret counts in any zone.
    pub(super) fn is_searched(self) -> bool {
        !matches!(self, Self::Cluster | Self::Backup | Self::Account)
    }

    /// The zone below one key. The order of the arms matters: the exceptions of a zone come before its default, and the
    /// last arm recognizes the roots of known subtrees at any depth, since responses wrap the tree in various ways.
    fn child(self, name: &str) -> Self {
        match self {
            Self::Cluster | Self::Secret => self,
            Self::Prefix | Self::Target if OPERANDS.contains(&name) => self,
            // An operand counts as a user here, because a user may be called `new`. That can only mask too much.
            Self::Users => Self::Account,
            Self::Account if ACCOUNT_SECRETS.contains(&name) || is_secret_name(name) => Self::Secret,
            Self::Account => self,
            Self::Target if name == "HotBackup" => Self::Backup,
            Self::Backup if name == BACKUP_SETTINGS || is_secret_name(name) => Self::Secret,
            Self::Backup if name == "remote" => Self::Foreign,
            Self::Emulator if name == "Users" => Self::Users,
            Self::Backup => self,
            Self::Target => Self::Cluster,
            Self::Prefix if CLUSTER_SECTIONS.contains(&name) => Self::Cluster,
            Self::Prefix if name == "Target" => Self::Target,
            Self::Response if AGENT_MEMBERS.contains(&name) => Self::Cluster,
            _ => match name {
                "arango" => Self::Prefix,
                ".agency" => Self::Cluster,
                "agencysh" => Self::Emulator,
                ".license" | "authData" => Self::Account,
                _ if is_secret_name(name) => Self::Secret,
                _ => Self::Foreign,
            },
        }
    }
}
