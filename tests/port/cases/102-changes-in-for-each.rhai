const numbers = js::set([1]);
global::numbers.forEach(js::function(|function__, n| {
    if js::less(n, 4) {
        numbers.add(js::add(n, 1));
    }
}, #{ length: 1 }));
js::print_line(numbers.size);

const terms = js::map_of([["a", 1], ["b", 2], ["c", 3]]);
global::terms.forEach(js::function(|function__, term, id| {
    js::print_line(id, term);
    if js::identical(term, 1) {
        terms.delete("a");
        terms.set("a", 4).set("b", 5).delete("c");
    } else if js::identical(term, 4) {
        terms.clear();
        terms.set("d", 6);
    }
}, #{ length: 2 }));
