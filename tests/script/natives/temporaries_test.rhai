//! `values`, `filter` and callbacks avoid copies only where nobody can tell.

const ROWS = [#{ n: 1 }, #{ n: 2 }];

fn plan() { #{ all: #{ a: #{ n: 1, list: [1] }, b: #{ n: 2, list: [2] } } } }

fn raised(row) {
    row.n += 10;
    row.n
}

fn test_a_temporary_value_is_filtered() {
    assert::equal(plan().all.values().filter(|row| row.n == 2), [#{ n: 2, list: [2] }]);
    assert::equal(plan().get("all").values().filter(|row, index| index == 0).map(|row| row.n), [1]);
    assert::equal(plan().all.filter(|key, row| row.n == 1).keys(), ["a"]);
    assert::equal([1, 2, 3].filter(|| this > 1).filter(|n| n < 3), [2]);
    assert::equal(json::tree(`{"all": {"a": 1, "b": 2}}`).all.values().filter(|n| n == 2), [2]);
}

fn test_missing_keys_and_errors_are_as_usual() {
    assert::equal(plan()?.none?.values(), ());
    assert::equal(plan().get("none")?.all.values(), ());
    assert::equal(plan()?.all?.values()?.len(), 2);
    assert("none" in assert::throws(|| plan().none.values(), "script.unknown_key").message);
    assert("filter" in assert::throws(|| plan().all.values().filter(|row| row.n), "argument.type").message);
}

fn test_a_captured_variable_that_a_closure_returns_keeps_its_members() {
    let kept = plan();
    let rows = [1, 2];
    let get = || kept;
    let get_rows = || rows;

    assert::equal(get.call().all.values().len(), 2);
    assert::equal(get.call().values().len(), 1);
    assert::equal(get_rows.call().filter(|n| n == 1), [1]);
    assert::equal([kept, rows], [plan(), [1, 2]]);
}

fn test_the_own_method_of_a_map_is_called() {
    assert::equal(#{ n: 7, values: || this.n }.values(), 7);
}

fn test_a_callback_cannot_change_an_element_through_its_parameter() {
    let rows = plan().all.values();
    let closures = rows.map(|row| || row.n = 0);
    closures[0].call();

    rows.map(|row| row.n = 0);
    rows.map(|row| row = 0);
    rows.map(|row| row.list.push(0));
    rows.map(|row| push(row.list, 0));
    rows.map(|row| raised(row));
    rows.map(|row| row.take());
    rows.map(|row| { let row = row.n; });
    rows.map(|row| { for row in 0..2 {} });
    rows.reduce(|sum, row| row.n = 0);
    assert::equal(rows, plan().all.values());
}

fn test_the_elements_are_intact_after_a_callback_that_only_reads() {
    let rows = plan().all.values();
    assert::equal(rows.reduce(|sum, row| sum + row.n + row.list[row.n - row.n], 0), 6);
    assert::equal(rows.map(|row| row.n in row.list), [true, true]);
    assert::throws(|| rows.map(|row| row.none), "script.unknown_key");

    let copy = rows;
    copy[0].n = 9;
    assert::equal(rows, plan().all.values());
    assert::equal(global::ROWS.find(|row| row.n == 2), #{ n: 2 });
}
