//! A cell is shared, and its value keeps Rhai's rules.

const EMPTY = #{ servers: [], count: 0 };
const state = cell::create(EMPTY);

fn cluster() { #{ agents: 1 } }

fn set_up() { global::state.set(global::EMPTY); }

private fn count_up(counter) { counter.modify(|| this.count += 1); }
private fn note(server) { this.servers.push(server); }

// This must not hide the method of a cell.
private fn get() { global::state.get() }

fn test_all_copies_are_the_same_cell() {
    let holder = #{ cells: [global::state] };
    holder.cells[0].modify(|| this.note("A"));
    count_up(global::state);
    assert::equal(get(), #{ servers: ["A"], count: 1 });
}

fn test_get_returns_an_ordinary_copy() {
    let copies = [global::state.get()];
    copies[0].servers.push("A");
    count_up(global::state);
    assert::equal([copies[0], get()], [#{ servers: ["A"], count: 0 }, #{ servers: [], count: 1 }]);
}

fn test_modify_returns_the_result_and_keeps_the_changes_before_an_error() {
    let queue = cell::create([1, 2]);
    assert::equal(queue.modify(|| this.shift()), 1);
    assert::throws(|| queue.modify(|| { this.push(3); throw errors::of_kind("shop.closed", "no"); }), "shop.closed");
    assert::equal(queue.get(), [2, 3]);
}

fn test_a_callback_can_change_the_cell_whose_copy_it_visits() {
    let open = cell::create(#{ a: 1, b: 2 });
    assert::equal(open.modify(|| this.keys()).map(|key| open.modify(|| this.remove(key))), [1, 2]);
    assert::equal(open.get(), #{});
}

fn test_it_cannot_be_used_inside_its_own_modify() {
    let count = cell::create(1);
    assert::throws(|| count.modify(|| this += count.get()), "cell.in_use");
    assert::equal(count.get(), 1);
}

fn test_mistakes_show_the_right_form() {
    for mistake in [|| global::state.count, || global::state.modify(|value| value)] {
        assert::contains(assert::throws(mistake, "argument.invalid").message, "modify(|| this.push(x))");
    }
    assert::throws(|| global::state == (), "argument.type");
    assert::throws(|| global::state != #{}, "argument.type");
    assert::throws(|| global::state.modify(|| this.cuont += 1), "script.unknown_key");
}

fn test_an_object_of_js_keeps_its_identity() {
    let object = js::object();
    assert(js::identical(cell::create(object).get(), object));
}

fn test_a_long_chain_of_cells_is_dropped() {
    let chain = ();
    for number in 0..200000 {
        chain = cell::create([chain]);
    }
    assert::equal(chain.get().len(), 1);
}

fn test_a_string_gets_the_value() {
    let name = cell::create("orders");
    assert::equal([`Shop/${name}`, "Shop/" + name, name.to_string()], ["Shop/orders", "Shop/orders", "orders"]);
    assert::equal(`${cell::create(7)} ${cell::create(cluster::leader())}`, `7 ${cluster::leader()}`);
    assert::equal(`${cell::create(name)}`, "cell");
}
