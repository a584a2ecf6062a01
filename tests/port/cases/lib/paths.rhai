export const Path = js::function(js::class("Path", js::object(#{
    constructor: js::variadic(0, js::function(|function__, parts| {
        this.parts = parts;
    }, #{ name: "new Path" })),

    below: js::function(|function__, name| {
        js::construct_with(global::Path, js::chain(js::property(this, "parts"), [name]))
    }, #{ name: "below", length: 1 }),

    toString: js::function(|function__| {
        `/${js::text(this.parts.join("/"))}`
    }, #{ name: "toString" }),
})), #{ name: "Path", constructor: true });

fn parse(text) {
    js::construct_with(
        global::Path,
        js::chain(
            js::apply_method(text, "split", ["/"]).filter(js::function(|function__, part| part != "", #{ length: 1 }))
        )
    )
}

export const root = js::construct(Path, "arango");
