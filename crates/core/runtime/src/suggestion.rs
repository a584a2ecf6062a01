//! Suggestions for misspelled names.

/// Returns the known name most similar to `name`, if it differs in at most a third of the characters.
///
/// `name` itself is never suggested. Of equally similar names, the one that sorts first wins.
pub fn nearest<'a, T: AsRef<str> + ?Sized + 'a>(name: &str, known: impl IntoIterator<Item = &'a T>) -> Option<&'a str> {
    let length = name.chars().count();
    let max_distance = length / 3;
    known
        .into_iter()
        .map(AsRef::as_ref)
        // The distance is expensive, and at least the difference in length.
        .filter(|candidate: &&str| candidate.chars().count().abs_diff(length) <= max_distance)
        .map(|candidate| (strsim::damerau_levenshtein(candidate, name), candidate))
        .filter(|(distance, _)| *distance != 0 && *distance <= max_distance)
        .min()
        .map(|(_, candidate)| candidate)
}

/// Suggests the known name most similar to `name`.
pub fn did_you_mean<'a, T: AsRef<str> + ?Sized + 'a>(
    name: &str,
    known: impl IntoIterator<Item = &'a T>,
) -> Option<String> {
    nearest(name, known).map(|near| format!("did you mean '{near}'?"))
}
