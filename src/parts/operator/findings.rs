//! The findings of `doctor` in the reference.

use agencysh_doctor::{explain, finding_ids};

/// Explains one `doctor` finding. The name `findings` returns the first paragraph of every explanation.
pub(crate) fn finding_text(name: &str) -> Option<String> {
    if name != "findings" {
        return explain(name).map(|text| format!("{name}\n\n{text}\n"));
    }
    Some(finding_ids().into_iter().filter_map(finding_summary).collect())
}

fn finding_summary(id: &str) -> Option<String> {
    let explanation = explain(id)?;
    let first_paragraph = explanation.split("\n\n").next()?;
    Some(format!("{id}\n    {}\n", first_paragraph.replace('\n', "\n    ")))
}
