//! Relates the paths of findings to the collections and logs of the page.

/// The database and the id in a path such as `Plan/Collections/shop/7/shards`, whose second key is `parent`.
pub(crate) fn entry_below<'a>(path: &'a str, parent: &str) -> Option<(&'a str, &'a str)> {
    let mut keys = path.split('/').skip(1);
    if keys.next()? != parent {
        return None;
    }

    let database = keys.next()?;
    let id = keys.next()?;
    Some((database, id))
}
