//! Changes the user and group of the process.

use nix::unistd::{Gid, Group, Uid, User, getegid, geteuid, setgid, setuid};

/// Changes to a group and a user, each given by name or number.
pub(super) fn switch_user(user: Option<&str>, group: Option<&str>) -> Result<(), String> {
    if let Some(name) = group {
        let gid = name.parse().map(|number| Ok(Some(Gid::from_raw(number))));
        let gid = gid.unwrap_or_else(|_| Ok(Group::from_name(name)?.map(|group| group.gid)));
        switch(
            "--gid",
            name,
            gid,
            |gid| if gid == getegid() { Ok(()) } else { setgid(gid) },
        )?;
    }
    if let Some(name) = user {
        let uid = name.parse().map(|number| Ok(Some(Uid::from_raw(number))));
        let uid = uid.unwrap_or_else(|_| Ok(User::from_name(name)?.map(|user| user.uid)));
        switch(
            "--uid",
            name,
            uid,
            |uid| if uid == geteuid() { Ok(()) } else { setuid(uid) },
        )?;
    }
    Ok(())
}

fn switch<T>(
    option: &str,
    name: &str,
    id: nix::Result<Option<T>>,
    set: impl FnOnce(T) -> nix::Result<()>,
) -> Result<(), String> {
    match id.and_then(|id| id.map(set).transpose()) {
        Ok(Some(())) => Ok(()),
        Ok(None) => Err(format!("{option}: there is no '{name}'")),
        Err(error) => Err(format!("{option}: cannot change to '{name}': {error}")),
    }
}
