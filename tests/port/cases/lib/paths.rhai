export const Path = js::class("Path", js::object(#{
    constructor: js::variadic(0, |parts| {
        this.parts = parts;
    }),

    below: |name| {
        js::construct_with(global::Path, js::chain(this.parts, [name]))
    },

    toString: || {
        `/${this.parts.join("/")}`
    },
}));

fn parse(text) {
    js::construct_with(global::Path, js::chain(js::split(text, "/").filter(|part| part != "")))
}

export const root = js::construct(Path, "arango");
