// Ported from "stock.js"
// Hashes: source b804ad5399ae5fa7, translation 47a728759d68b697

export const Stock = js::class("Stock", js::object(#{
    constructor: |items| {
        this.items = js::map_of(js::entries(items));
    },

    take: |name, count| {
        let count = count ?? 1;
        let left = this.items.get(name);
        if left == () || js::less(left, count) {
            throw js::error(`not enough of ${name}`, "RangeError");
        }
        this.items.set(name, js::sub(left, count));
        this
    },

    "get total": || {
        js::sum(js::chain({ let value = this.items; js::apply(js::property(value, "values"), value, []) }))
    },
}));

fn label(name) {
    js::apply_method(name, "replace", [js::regex(#"^(\w)"#), |first| first.toUpperCase()])
}
