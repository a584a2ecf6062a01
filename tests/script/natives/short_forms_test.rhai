//! `agency::get(…)` and `cluster::leader()` are the methods of the run's agency and cluster.

fn cluster() { #{ agents: 1, dbservers: 2, coordinators: 1 } }

// A function with the name of a method hides neither of its forms.
private fn get(path) { "mine" }

fn test_a_short_form_acts_on_the_target_of_the_run() {
    agency::set("Short/coins", 3);

    assert::equal(agency::current().get("Short/coins"), 3);
    assert::equal((|| agency::get("Short/coins")).call(), 3);
    assert::equal(cluster::servers("dbserver"), cluster::current().servers("dbserver"));
    assert::equal(cluster::agency(), agency::current());
}

fn test_both_forms_take_the_same_arguments_and_fail_alike() {
    // Options may take the place of an optional argument.
    assert::equal(agency::increment("Short/visits", #{ timeout: 5 }), 1);

    let misspelt = #{ timout: 5 };
    for forms in [
        [|| agency::get(7), || agency::current().get(7)],
        [|| agency::get("Short", misspelt), || agency::current().get("Short", misspelt)],
        [|| cluster::find("nobody"), || cluster::current().find("nobody")],
    ] {
        let errors = forms.map(|form| {
            try { form.call(); } catch (error) { return [error.kind, error.message, error.context]; }
        });
        assert::equal(errors[0].len(), 3);
        assert::equal(errors[0], errors[1]);
    }
}
