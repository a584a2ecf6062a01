//! Suggestions for misspelled names.

/// Returns the known name most similar to `name`, if it differs in at most a third of the characters.
///
/// `name` itself is never suggested. Of equally similar names, the one that sorts first wins.
pub fn nearest<'a, T: AsRef<str> + ?Sized + 'a>(name: &str, known: impl IntoIterator<Item = &'a T>) -> Option<&'a str> {
    let others = known.into_iter().map(AsRef::as_ref).filter(|known| *known != name);
    nearest_within(name.chars().count() / 3, name, others)
}

/// Returns the known name most similar to `name`, if at most `max_edits` turn one into the other.
///
/// An edit inserts, removes or replaces a character, or swaps two neighbours.
pub fn nearest_within<T: AsRef<str>>(max_edits: usize, name: &str, known: impl IntoIterator<Item = T>) -> Option<T> {
    let length = name.chars().count();
    known
        .into_iter()
        // The distance is expensive, and at least the difference in length.
        .filter(|candidate| candidate.as_ref().chars().count().abs_diff(length) <= max_edits)
        .map(|candidate| (strsim::damerau_levenshtein(candidate.as_ref(), name), candidate))
        .filter(|(edits, _)| *edits <= max_edits)
        .min_by(|(edits, first), (other_edits, second)| (edits, first.as_ref()).cmp(&(other_edits, second.as_ref())))
        .map(|(_, candidate)| candidate)
}

/// Suggests the known name most similar to `name`.
pub fn did_you_mean<'a, T: AsRef<str> + ?Sized + 'a>(
    name: &str,
    known: impl IntoIterator<Item = &'a T>,
) -> Option<String> {
    nearest(name, known).map(|near| format!("did you mean '{near}'?"))
}
