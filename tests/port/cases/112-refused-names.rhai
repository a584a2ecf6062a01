fn attempt(action) {
    try {
        print(js::text(js::invoke(action)));
    } catch (error) {
        let error = js::caught(error);
        js::print_line(js::property(error, "name"));
    }
}

attempt(js::function(|function__| {
    let limit = 1;
    2;
    throw js::error("Assignment to constant variable.", "TypeError");
}, #{}));
attempt(js::function(|function__| { let limit = 1; {
    if limit == 0 {
        throw js::error("Assignment to constant variable.", "TypeError");
        limit = 2;
    }
    limit
} }, #{}));
attempt(js::function(|function__| {
    for term in [1] {
        let term = term;
        throw js::error("Assignment to constant variable.", "TypeError");
        term += 1;
    }
}, #{}));
attempt(js::function(|function__| { let late = (); let early = ({
    throw js::error("Cannot access 'late' before initialization", "ReferenceError");
    ()
}).length; late = "a"; early }, #{}));
attempt(js::function(|function__, first, second| { let first = first ?? ({
    throw js::error("Cannot access 'second' before initialization", "ReferenceError");
    ()
}); let second = second ?? 1; first }, #{}));
attempt(js::function(|function__| { let parts = js::NULL; js::to_object(parts); () }, #{}));

// These keys are ordinary ones.
let steps = js::from_entries([
    ["get users", js::function(|function__| 1, #{ name: "get users" })],
    ["set " + "mode", js::function(|function__| 2, #{})],
    ["1e-7", 3],
    ["ab", 4],
]);
print(
    js::keys(steps).join(),
    js::typeof(js::from_entries([["get users", js::function(|function__| {}, #{ name: "get users" })]])["get users"])
);
