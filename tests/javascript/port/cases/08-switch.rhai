fn signalName(number) {
    switch js::value(number) {
        2 => {
            return "INT";
        }
        9 => {
            return "KILL";
        }
        15 => {
            return "TERM";
        }
    }
    `signal ${js::text(number)}`
}

print(js::list([2, 9, 11, 15]).map(signalName).join(" "));

// joined cases, a block of its own, and a default
fn parse(type, text) {
    let value = ();
    switch type {
        "string" => {
            value = text;
        }
        "bool" | "boolean" => {
            let lower = text.toLowerCase();
            value = lower == "true" || lower == "y";
        }
        "int" => {
            value = js::parse_int(text, 10);
        }
        _ => {
            throw js::error(`unknown type: ${type}`);
        }
    }
    value
}

js::print_line(
    js::add(parse("string", "12"), 1),
    js::add(parse("int", "12"), 1),
    parse("bool", "Y"),
    parse("boolean", "no")
);
try {
    parse("date", "x");
} catch (e) {
    let e = js::caught(e);
    js::print_line(e.message);
}

// what is not ended goes on into the next case
fn stepsFrom(state) {
    let steps = js::list();
    switch state {
        "ToDo" => {
            steps.push("start");
            // falls through
            steps.push("finish");
            steps.push("forget");
        }
        "Pending" => {
            // falls through
            steps.push("finish");
            steps.push("forget");
        }
        "Finished" => {
            steps.push("forget");
        }
        _ => {
            steps.push("unknown");
        }
    }
    steps
}

for s in ["ToDo", "Pending", "Finished", "Lost"] {
    print(s, stepsFrom(s).join(", "));
}

// inside a loop: break leaves the switch, continue the round
let out = "";
for c in js::iterate("a-b c") {
    switch c {
        "-" => {
            continue;
        }
        " " => {
            out += js::appended(out, "_");
        }
        _ => {
            out += js::appended(out, c);
        }
    }
    out += js::appended(out, ".");
}
print(out);

if out.length > 100 {
    print("long");
} else if out.length > 5 {
    print("middle");
} else {
    print("short");
}
// '1' is not 1 here
switch "1" {
    1 => {
        print("a number");
    }
    "1" => {
        print("a text");
    }
}
