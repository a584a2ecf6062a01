//! `job.state`: a member of a handle that is not a property, or a property that is assigned.

use agencysh_natives::handle::unknown_property;

use crate::diagnostic::{Diagnostic, Fix};
use crate::hints::handles::assignment_hint;
use crate::kinds;
use crate::semantic::{Node, NodeKind};

pub(crate) fn check(member: Node<'_>) -> Option<Diagnostic> {
    let NodeKind::Member(name) = member.kind() else {
        return None;
    };
    let handle = member.child(0).handle_type()?;

    if member.is_first_child() && matches!(member.parent()?.kind(), NodeKind::Assignment { .. }) {
        let message = format!("'{name}' of {} cannot be assigned", handle.noun);
        return Some(
            member
                .diagnostic(kinds::SCRIPT_UNKNOWN_PROPERTY, message)
                .with_hint(assignment_hint(member.script.catalogue, handle, name)),
        );
    }
    if handle.properties.contains(&name.as_str()) {
        return None;
    }

    let catalogue = member.script.catalogue;
    let mut diagnostic = member.diagnostic(
        kinds::SCRIPT_UNKNOWN_PROPERTY,
        unknown_property(catalogue, handle, name),
    );
    if catalogue.has_method(handle, name, 0) {
        diagnostic.fix = Some(Fix::replace(member.range(), format!("{name}()")));
    }
    Some(diagnostic)
}

#[cfg(test)]
mod tests {
    use crate::kinds;
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn a_method_without_parentheses_is_fixed() {
        assert_fixed(
            kinds::SCRIPT_UNKNOWN_PROPERTY,
            "jobs::get(1).state",
            "jobs::get(1).state()",
        );
    }

    #[test]
    fn handles_are_followed_through_variables_lists_and_functions() {
        assert_reported(
            kinds::SCRIPT_UNKNOWN_PROPERTY,
            &[
                "let log = logs::create(); log.id = 1;",
                r#"import "agency/jobs" as j; for job in j::all() { job.type }"#,
                "cluster::current().servers().filter(|server| server.pid > 1)",
                r#"let orders = db::create("orders"); orders.remove("a"); orders.shards()[0].leader"#,
                "fn leader() { agency::current().leader() } fn f(server) { server.nmae } f(leader())",
            ],
        );
    }

    #[test]
    fn values_that_may_be_something_else_are_not_reported() {
        assert_silent(&[
            "let job = jobs::get(1); job = job.read(); job.state",
            "fn f(job) { job.state } f(jobs::get(1)); f(#{})",
            r#"fn f(job) { if type_of(job) == "map" { job.state } } f(jobs::get(1))"#,
            "jobs::all().map(|job| job.read())[0].state",
            "jobs::all().len",
            "let all = jobs::all(); all.for_each(|| this = this.read()); all[0].state",
        ]);
    }
}
