// A table as text: a title, a heading and rows; numbers stand at the right.

let Table = js::constructor("Table", js::function(|function__, title| {
    this.title = title;
    this.heading = [];
    this.rows = [];
}, #{ name: "Table", length: 1, constructor: true, global_this: true }));

Table.prototype.setHeading = js::variadic(0, js::function(|function__, cells| {
    this.heading = cells;
    this
}, #{ constructor: true, global_this: true }));

Table.prototype.addRow = js::variadic(0, js::function(|function__, arguments| {
    let row = arguments[0];
    js::apply_method(
        this.rows,
        "push",
        [
            if js::is_list(row) {
                row
            } else {
                js::apply_method(js::builtin("Array.prototype.slice"), "call", [arguments])
            },
        ]
    );
    this
}, #{ length: 1, constructor: true, global_this: true }));

Table.prototype.widths = js::function(|function__| {
    let widths = js::list();
    this.rows.concat([js::property(this, "heading")]).forEach(js::function(|function__, row| {
        row.forEach(js::function(|function__, cell, i| {
            let length = text(cell).length;
            if widths[i] == () || js::less(widths[i], length) {
                widths[i] = length;
            }
        }, #{ length: 2, constructor: true }));
        ()
    }, #{ length: 1, constructor: true }));
    widths
}, #{ constructor: true, global_this: true });

Table.prototype.toString = js::function(|function__| {
    let widths = this.widths();
    let line = `+${js::text(js::handle(widths).map(js::function(|function__, w| js::apply_method("-", "repeat", [js::add(w, 2)]), #{ length: 1 })).join("+"))}+`;
    let show = js::function(|function__, row| {
        let out = "|";
        let i = 0;
        while js::less(i, js::property(widths, "length")) {
            let cell = text(js::property(row, i));
            out += " "
                + (if js::typeof(js::property(row, i)) == "number" {
                    cell.padStart(js::property(widths, i))
                } else {
                    cell.padEnd(js::property(widths, i))
                }) + " |";
            i += 1;
        }
        out
    }, #{ name: "show", length: 1 });
    js::apply_method(
        js::list([js::property(this, "title"), line, show.call(js::property(this, "heading")), line]),
        "concat",
        [this.rows.map(show), line]
    ).join("\n")
}, #{ constructor: true, global_this: true });

private fn text(cell) {
    if cell == () || cell == js::NULL { "" } else { js::text(cell) }
}

js::set_member(js::current_module(), "exports", Table);
