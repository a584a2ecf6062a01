// `catch` gets the innermost error, however many calls are in between.

fn inner(value) {
    js::property(value.missing, "member")
}

fn outer(value) {
    js::list([value]).map(js::function(|function__, x| inner(x), #{ length: 1 }))
}

fn describe(action) {
    try {
        js::invoke(action);
    } catch (e) {
        let e = js::caught(e);
        return js::list([
            js::instance_of(e, "TypeError"),
            js::instance_of(e, "Error"),
            js::property(e, "name"),
            e.message.includes("\n"),
        ]).join();
    }
    "nothing"
}

print(describe(js::function(|function__| inner(js::object()), #{})));
print(describe(js::function(|function__| outer(js::object()), #{})));
print(describe(js::function(|function__| js::parse("{}").noMethod(), #{})));
print(
    describe(
        js::function(
            |function__| js::list([1]).forEach(js::function(|function__| { js::list([2]).map(js::function(|function__| {
                throw js::error("deep", "RangeError");
            }, #{})); }, #{})),
            #{}
        )
    )
);
print(
    describe(
        js::function(
            |function__| js::list().reduce(js::function(|function__, a, b| js::add(a, b), #{ length: 2 })),
            #{}
        )
    )
);

const thrown = js::object(#{ code: 7 });
try {
    js::list([1]).map(js::function(|function__| {
        throw thrown;
    }, #{}));
} catch (e) {
    let e = js::caught(e);
    js::print_line(e == thrown, js::property(e, "code"));
}
