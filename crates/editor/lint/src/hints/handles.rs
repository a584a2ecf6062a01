//! Wrong uses of handles, such as servers and replicated logs.

use std::ops::Range;

use agencysh_natives::handle::{HandleType, intended_member, method_names, type_named};
use agencysh_runtime::library::Catalogue;

use super::javascript;
use crate::diagnostic::{Fix, Hint};

/// Returns the hint for a member of the run's agency or cluster that has no short form, such as a property.
pub(crate) fn current_member_hint(catalogue: &Catalogue, namespace: &str, name: &str) -> Option<Hint> {
    if !catalogue.has_short_forms(namespace) {
        return None;
    }

    let handle = type_named(namespace)?;
    if handle.properties.contains(&name) {
        return Some(Hint::new(format!(
            "'{name}' is a property: write {namespace}::current().{name}"
        )));
    }
    let (_, alternative) = handle.alternatives.iter().find(|(guess, _)| *guess == name)?;
    Some(Hint::new(format!("did you mean '{namespace}::{alternative}'?")))
}

/// Returns the hint for a call that matches no method of a handle. `range` is the location of the name.
pub(crate) fn method_hint(catalogue: &Catalogue, handle: &HandleType, name: &str, range: Range<usize>) -> Hint {
    if let Some(usage) = handle.usage {
        return Hint::new(usage);
    }
    if let Some(method) = catalogue.method_docs(handle).find(|method| method.name == name) {
        return Hint::new(format!("it is {}", method.signature));
    }
    if handle.properties.contains(&name) {
        return Hint::new(format!(
            "'{name}' of {} is a property: write it without parentheses",
            handle.noun
        ));
    }

    let methods = method_names(catalogue, handle);
    let intended = intended_member(catalogue, handle, name)
        .or_else(|| intended_member(catalogue, handle, &javascript::member_name(name)));
    let Some(intended) = intended else {
        return Hint::new(format!("the methods of {} are {}", handle.noun, methods.join(", ")));
    };

    // Only another method can replace the name and keep the arguments.
    let is_intended = |method: &&str| [format!("{method}()"), format!("{method}(…)")].contains(&intended);
    let fix = methods
        .into_iter()
        .find(is_intended)
        .map(|method| Fix::replace(range, method));
    Hint::new(format!("did you mean '{intended}'?")).with_fix(fix)
}

/// Returns the hint for an assignment to a member of a handle.
pub(crate) fn assignment_hint(catalogue: &Catalogue, handle: &HandleType, name: &str) -> Hint {
    if let Some(usage) = handle.usage {
        return Hint::new(usage);
    }

    let receiver = handle.name.to_lowercase();
    let setter = format!("set_{name}");
    Hint::new(if catalogue.has_method(handle, &setter, 1) {
        format!("write {receiver}.{setter}(…)")
    } else {
        format!(
            "only its methods change {}: `agencysh doc {receiver}` lists them",
            handle.noun
        )
    })
}

/// Returns the hint for a handle in a place that needs a string.
pub(crate) fn key_hint(handle: &HandleType) -> Option<Hint> {
    let receiver = handle.name.to_lowercase();
    let key = handle.key_property?;
    Some(Hint::new(format!("write {receiver}.{key}")))
}

#[cfg(test)]
mod tests {
    use crate::testing::assert_hints;

    #[test]
    fn a_cell_that_is_used_as_its_value_shows_the_right_form() {
        for mistake in [
            "c.push(1)",
            "c.len()",
            "c.count = 1",
            "c.get(`a`)",
            "1 in c",
            "c[0]",
            "c += 1",
            "if c { 1 }",
            "c.get().count = 1",
            "c[`a`] = 1",
        ] {
            assert_hints(&[(format!("let c = cell::create([]); {mistake}").as_str(), "modify(||")]);
        }
    }

    #[test]
    fn the_errors_of_a_run_propose_the_right_call() {
        let log = r#"let log = new_handle("Log", "log", #{ cluster: (), database: "shop", id: 1 }); let map = #{};"#;
        for (mistake, hint) in [
            ("log.wait_untl_ready()", "'wait_until_ready()'"),
            ("log.waitUntilReady()", "'wait_until_ready()'"),
            ("log.remove(1)", "'remove_participant(…)'"),
            ("log.keys()", "the methods of a log are add_participant"),
            ("log.append()", "it is log.append(payload"),
            ("log.id()", "without parentheses"),
            ("log.leader = 1", "log.set_leader(…)"),
            ("log.id = 1", "agencysh doc log"),
            ("map[log] = 1", "write log.id"),
            ("map.remove(log)", "write log.id"),
            ("logs::entry(log, 1)", "it is log.entry(index"),
            ("servers::reboot_id(1)", "it is server.reboot_id("),
            ("logs::of_shard()", "it is logs::of_shard(shard"),
        ] {
            assert_hints(&[(format!("{log} {mistake}").as_str(), hint)]);
        }
    }
}
