//! Changes the user and group of the process.

use nix::unistd::{Gid, Group, Uid, User, getegid, geteuid, setgid, setuid};

/// The process cannot run as the user or group that an option names.
#[derive(Debug, thiserror::Error)]
pub(super) enum SwitchError {
    #[error("{option}: there is no '{name}'")]
    Unknown { option: &'static str, name: String },
    #[error("{option}: cannot change to '{name}': {error}")]
    Failed {
        option: &'static str,
        name: String,
        error: nix::Error,
    },
}

/// Changes to a group and a user, each given by name or number.
pub(super) fn switch_user(user: Option<&str>, group: Option<&str>) -> Result<(), SwitchError> {
    // The group comes first, because an unprivileged user may not change it.
    if let Some(name) = group {
        switch("--gid", name, find_group(name), set_group)?;
    }
    if let Some(name) = user {
        switch("--uid", name, find_user(name), set_user)?;
    }
    Ok(())
}

fn find_group(name: &str) -> nix::Result<Option<Gid>> {
    match name.parse() {
        Ok(number) => Ok(Some(Gid::from_raw(number))),
        Err(_) => Ok(Group::from_name(name)?.map(|group| group.gid)),
    }
}

fn find_user(name: &str) -> nix::Result<Option<Uid>> {
    match name.parse() {
        Ok(number) => Ok(Some(Uid::from_raw(number))),
        Err(_) => Ok(User::from_name(name)?.map(|user| user.uid)),
    }
}

fn set_group(gid: Gid) -> nix::Result<()> {
    if gid == getegid() { Ok(()) } else { setgid(gid) }
}

fn set_user(uid: Uid) -> nix::Result<()> {
    if uid == geteuid() { Ok(()) } else { setuid(uid) }
}

/// Sets the id that was looked up for `name`; errors name the option.
fn switch<T>(
    option: &'static str,
    name: &str,
    id: nix::Result<Option<T>>,
    set: impl FnOnce(T) -> nix::Result<()>,
) -> Result<(), SwitchError> {
    let name = name.to_owned();
    match id.and_then(|id| id.map(set).transpose()) {
        Ok(Some(())) => Ok(()),
        Ok(None) => Err(SwitchError::Unknown { option, name }),
        Err(error) => Err(SwitchError::Failed { option, name, error }),
    }
}
