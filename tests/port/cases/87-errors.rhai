// `catch` gets the innermost error, however many calls are in between.

fn inner(value) {
    value.missing.member
}

fn outer(value) {
    js::list([value]).map(|x| inner(x))
}

fn describe(action) {
    try {
        js::invoke(action);
    } catch (e) {
        let e = js::caught(e);
        return js::list([
            js::instance_of(e, "TypeError"),
            js::instance_of(e, "Error"),
            e.name,
            e.message.includes("\n"),
        ]).join();
    }
    "nothing"
}

print(describe(|| inner(js::object())));
print(describe(|| outer(js::object())));
print(describe(|| js::parse("{}").noMethod()));
print(describe(|| js::list([1]).forEach(|| { js::list([2]).map(|| {
    throw js::error("deep", "RangeError");
}); })));
print(describe(|| js::list().reduce(|a, b| js::add(a, b))));

const thrown = js::object(#{ code: 7 });
try {
    js::list([1]).map(|| {
        throw thrown;
    });
} catch (e) {
    let e = js::caught(e);
    js::print_line(e == thrown, e.code);
}
