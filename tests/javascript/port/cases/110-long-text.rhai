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
    for suffix in js::list(["c", "ö€".repeat(50), 1.5, js::NULL, [1, 2], #{ valueOf: || 7 }]) {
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
    js::print_line(versions.map(|version| version.length).join(), text.slice(-30));
}

grow(long);
grow(5);

// The old value is read first, and stays if the other operand throws.
fn order(text) {
    let report = js::object(#{ text: text, lines: [text], count: 1 });
    let reset = || { text = js::set_member(js::handle(report), "text", ""); "!" };
    for step in [2, 3] {
        text += js::appended(js::handle(text), reset.call());
        js::set_member(js::handle(report), "text", text);
        let target = js::handle(report);
        js::append_member(target, "text", target.text, reset.call());
        let target = js::handle(report).lines;
        js::append_member(target, 0, target[0], step);
        let target = js::handle(report);
        js::append_member(target, "count", target.count, step);
        try {
            let target = js::handle(report);
            js::append_member(target, "text", target.text, #{ toString: || {
                throw js::error(js::handle(report).text.length);
            } });
        } catch (error) {
            let error = js::caught(error);
            js::print_line(
                error.message,
                js::handle(report).text.length,
                js::property(js::handle(report).lines, 0).slice(-3),
                js::handle(report).count
            );
        }
    }
}

order(long);

let base = js::object(#{ text: long });
let watched = js::define_property(
    #{},
    ["te", "xt"].join(""),
    #{ get: || long, set: |text| js::print_line(text.length) }
);
for object in [js::create(base), watched] {
    js::append_member(object, "text", object.text, "x");
    js::print_line(object.text.length, base.text.length);
}

let log = ("ö".repeat(6000) + " s12\n").repeat(3);
let shard = js::regex(#"s(\d+)"#, "g");
let found = shard.exec(log);
while found != js::NULL {
    js::print_line(found.index, shard.lastIndex, found.input.length);
    found = shard.exec(log);
}
print(js::chain(log.matchAll(shard)).map(|found| found.index).join());
print(
    js::split(js::replace(log, js::regex("ö+", "g"), |letters, index| index), js::regex(#"\s+"#)).join(),
    js::replace("aöö", js::regex("ö*?|a", "g"), "-")
);
print(js::replace("baaöc", js::regex("a*", "g"), "-"));

let token = js::regex(#"(s)\d|ö"#, "y");
for start in [0, 6000, 6001, log.length] {
    token.lastIndex = start;
    js::print_line(js::stringify(token.exec(log)), token.lastIndex);
}
