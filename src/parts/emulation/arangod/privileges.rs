//! Changes the user and the groups of the process.
//!
//! `setuid` alone leaves a process in all its groups, so a server that root has started could still use root's files.
//! The primary group and the supplementary groups are therefore replaced, too.

use nix::errno::Errno;
use nix::unistd::{Gid, Group, Uid, User, getegid, geteuid, setgid, setuid};

/// The process cannot run as the user or group that an option names.
#[derive(Debug, thiserror::Error)]
pub(super) enum SwitchError {
    #[error("{option}: there is no '{name}'")]
    Unknown { option: &'static str, name: String },
    #[error("{option}: cannot look up '{name}': {error}")]
    Lookup {
        option: &'static str,
        name: String,
        error: Errno,
    },
    #[error("--uid: user {0} has no account that names its group; add --gid")]
    NoGroup(Uid),
    #[error("cannot change to user {uid} and group {gid} for --uid or --gid: {error}")]
    Failed { uid: Uid, gid: Gid, error: Errno },
}

/// Changes to a user and a group, each given by name or number. Does nothing if neither is given.
pub(super) fn switch_user(user: Option<&str>, group: Option<&str>) -> Result<(), SwitchError> {
    if user.is_none() && group.is_none() {
        return Ok(());
    }

    let identity = Identity::resolve(user, group, geteuid(), getegid())?;
    identity.assume().map_err(|error| SwitchError::Failed {
        uid: identity.uid,
        gid: identity.gid,
        error,
    })
}

/// The user and the groups with which the server is to run.
#[derive(Debug)]
struct Identity {
    uid: Uid,
    gid: Gid,
    /// The name under which groups list the user as a member. A user without an account is in no further groups.
    account_name: Option<String>,
}

impl Identity {
    /// Looks up the values of `--uid` and `--gid`. Without `--gid`, a new user gets the primary group of its account.
    fn resolve(
        user: Option<&str>,
        group: Option<&str>,
        current_uid: Uid,
        current_gid: Gid,
    ) -> Result<Self, SwitchError> {
        let (uid, account) = match user {
            Some(name) => find_user(name)?,
            None => (current_uid, find_account(current_uid)),
        };

        let gid = match (group, &account) {
            (Some(name), _) => find_group(name)?,
            (None, _) if uid == current_uid => current_gid,
            (None, Some(account)) => account.gid,
            (None, None) => return Err(SwitchError::NoGroup(uid)),
        };

        let account_name = account.map(|account| account.name);
        Ok(Self { uid, gid, account_name })
    }

    /// The user is changed last, because changing the groups takes the privileges of the old one.
    fn assume(&self) -> nix::Result<()> {
        let keeps_user = self.uid == geteuid();
        match set_supplementary_groups(self.account_name.as_deref(), self.gid) {
            // A service manager may have started the server as this user already, without the right to set groups.
            Err(Errno::EPERM | Errno::ENOSYS) if keeps_user => {}
            result => result?,
        }

        if self.gid != getegid() {
            setgid(self.gid)?;
        }
        if !keeps_user {
            setuid(self.uid)?;
        }
        Ok(())
    }
}

/// Replaces the supplementary groups with `gid` and the groups of which the account is a member.
#[cfg(not(target_vendor = "apple"))]
fn set_supplementary_groups(account_name: Option<&str>, gid: Gid) -> nix::Result<()> {
    let Some(name) = account_name else {
        return nix::unistd::setgroups(&[gid]);
    };
    let name = std::ffi::CString::new(name).map_err(|_| Errno::EINVAL)?;
    nix::unistd::initgroups(&name, gid)
}

/// nix cannot set the supplementary groups on macOS, and a new user must not inherit them.
#[cfg(target_vendor = "apple")]
fn set_supplementary_groups(_account_name: Option<&str>, _gid: Gid) -> nix::Result<()> {
    Err(Errno::ENOSYS)
}

/// The id of a user, and its account. A user that is given by number need not have one.
fn find_user(name: &str) -> Result<(Uid, Option<User>), SwitchError> {
    if let Ok(number) = name.parse() {
        let uid = Uid::from_raw(number);
        return Ok((uid, find_account(uid)));
    }
    let account = require_entry("--uid", name, User::from_name(name))?;
    Ok((account.uid, Some(account)))
}

/// An error counts as no account, because a minimal container has no user database at all.
fn find_account(uid: Uid) -> Option<User> {
    User::from_uid(uid).ok().flatten()
}

fn find_group(name: &str) -> Result<Gid, SwitchError> {
    match name.parse() {
        Ok(number) => Ok(Gid::from_raw(number)),
        Err(_) => Ok(require_entry("--gid", name, Group::from_name(name))?.gid),
    }
}

/// Turns a lookup of `name` that has failed or found nothing into an error that names the option.
fn require_entry<T>(option: &'static str, name: &str, entry: nix::Result<Option<T>>) -> Result<T, SwitchError> {
    let name = name.to_owned();
    match entry {
        Ok(Some(entry)) => Ok(entry),
        Ok(None) => Err(SwitchError::Unknown { option, name }),
        Err(error) => Err(SwitchError::Lookup { option, name, error }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Root is the only account that every machine has, so these cases change to it, from ids that none has.
    #[test]
    fn a_new_user_gets_the_group_of_its_account_unless_one_is_given() {
        let resolve = |user, group| Identity::resolve(user, group, Uid::from_raw(987_001), Gid::from_raw(987_002));

        for (user, group, expected) in [
            (Some("root"), None, (0, 0, Some("root"))),
            (Some("0"), None, (0, 0, Some("root"))),
            (Some("root"), Some("7"), (0, 7, Some("root"))),
            (Some("987003"), Some("7"), (987_003, 7, None)),
            (Some("987001"), None, (987_001, 987_002, None)),
            (None, Some("7"), (987_001, 7, None)),
        ] {
            let Identity { uid, gid, account_name } = resolve(user, group).unwrap();
            let found = (uid.as_raw(), gid.as_raw(), account_name.as_deref());
            assert_eq!(found, expected, "{user:?} {group:?}");
        }

        assert!(matches!(resolve(Some("987003"), None), Err(SwitchError::NoGroup(_))));
    }
}
