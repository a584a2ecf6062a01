// A table as text: a title, a heading and rows; numbers stand at the right.

let Table = js::constructor("Table", |title| {
    this.title = title;
    this.heading = [];
    this.rows = [];
});

Table.prototype.setHeading = js::variadic(0, |cells| {
    this.heading = cells;
    this
});

Table.prototype.addRow = js::variadic(0, |arguments| {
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
});

Table.prototype.widths = || {
    let widths = js::list();
    this.rows.concat([this.heading]).forEach(|row| {
        row.forEach(|cell, i| {
            let length = text(cell).length;
            if widths[i] == () || js::less(widths[i], length) {
                widths[i] = length;
            }
        });
    });
    widths
};

Table.prototype.toString = || {
    let widths = this.widths();
    let line = `+${js::handle(widths).map(|w| js::apply_method("-", "repeat", [js::add(w, 2)])).join("+")}+`;
    let show = |row| {
        let out = "|";
        let i = 0;
        while i < widths.length {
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
    };
    js::apply_method(
        js::list([this.title, line, show.call(this.heading), line]),
        "concat",
        [this.rows.map(show), line]
    ).join("\n")
};

private fn text(cell) {
    if cell == () || cell == js::NULL { "" } else { js::text(cell) }
}

js::set_member(js::current_module(), "exports", Table);
