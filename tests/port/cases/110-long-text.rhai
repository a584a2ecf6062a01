// Long strings have an index and grow in place. Neither may be visible.

const long = "ab".repeat(200);

fn checksum(text) {
    let sum = 0;
    let i = 0;
    while js::less(i, js::property(text, "length")) {
        sum = js::rem(
            js::add(
                js::add(js::add(js::mul(sum, 31), text.charCodeAt(i)), text.indexOf(js::property(text, i), i + 1)),
                text.slice(i, i + 70).length
            ),
            99991
        );
        i += 7;
    }
    sum
}

fn grow(text) {
    let versions = js::list();
    for suffix in js::list([
        "c",
        "ö€".repeat(50),
        1.5,
        js::NULL,
        [1, 2],
        #{ valueOf: js::function(|function__| 7, #{ name: "valueOf" }) },
    ]) {
        text += js::appended(text, suffix);
        js::print_line(
            js::property(text, "length"),
            checksum(text),
            text.at(-1),
            text.charAt(js::property(text, "length")).length,
            text.lastIndexOf("€")
        );
        versions.push(text);
        text = js::add(js::add(text, 1), 2);
        text += js::appended(js::appended(js::text(text), "ü"), 3);
    }
    js::print_line(
        versions.map(js::function(|function__, version| js::property(version, "length"), #{ length: 1 })).join(),
        text.slice(-30)
    );
}

grow(long);
grow(5);

// The old value is read first, and stays if the other operand throws.
fn order(text) {
    let report = js::object(#{ text: text, lines: [text], count: 1 });
    let reset = js::function(|function__| { text = js::set_member(report, "text", ""); "!" }, #{ name: "reset" });
    for step in [2, 3] {
        text += js::appended(js::handle(text), reset.call());
        report.text = text;
        js::append_member(report, "text", report.text, reset.call());
        js::append_member(report.lines, 0, report.lines[0], step);
        js::append_member(report, "count", report.count, step);
        try {
            js::append_member(report, "text", report.text, #{ toString: js::function(|function__| {
                throw js::error(js::property(report.text, "length"));
            }, #{ name: "toString" }) });
        } catch (error) {
            let error = js::caught(error);
            js::print_line(
                js::property(error, "message"),
                js::property(report.text, "length"),
                js::property(report.lines, 0).slice(-3),
                report.count
            );
        }
    }
}

order(long);

let base = js::object(#{ text: long });
let watched = js::define_property(
    #{},
    ["te", "xt"].join(""),
    #{
        get: js::function(|function__| long, #{ name: "get" }),
        set: js::function(|function__, text| js::print_line(js::property(text, "length")), #{ name: "set", length: 1 }),
    }
);
for object in [js::create(base), watched] {
    js::append_member(object, "text", object.text, "x");
    js::print_line(js::property(object.text, "length"), js::property(base.text, "length"));
}

let log = ("ö".repeat(6000) + " s12\n").repeat(3);
let shard = js::regex(#"s(\d+)"#, "g");
let found = shard.exec(log);
while found != js::NULL {
    js::print_line(found.index, shard.lastIndex, js::property(found.input, "length"));
    found = shard.exec(log);
}
print(
    js::chain(log.matchAll(shard)).map(js::function(|function__, found| js::property(found, "index"), #{ length: 1 }))
        .join()
);
print(
    js::split(
        js::replace(log, js::regex("ö+", "g"), js::function(|function__, letters, index| index, #{ length: 2 })),
        js::regex(#"\s+"#)
    ).join(),
    js::replace("aöö", js::regex("ö*?|a", "g"), "-")
);
print(js::replace("baaöc", js::regex("a*", "g"), "-"));

let token = js::regex(#"(s)\d|ö"#, "y");
for start in [0, 6000, 6001, log.length] {
    token.lastIndex = start;
    js::print_line(js::stringify(token.exec(log)), token.lastIndex);
}
