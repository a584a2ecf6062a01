// `switch` compares with `===`: a character is a string, and a whole quotient an integer.

// The variables that functions share.
const state_ = js::object(#{ state: 1, mode: "a" });

fn name(value) {
    if value == "a" {
        return "letter";
    } else if js::identical(value, 1) {
        return "one";
    } else if js::identical(value, 1.5) {
        return "fraction";
    } else {
        return "other";
    }
}

fn name() {
    name(())
}

let data = js::parse("{\"word\":\"abc\",\"n\":7,\"one\":\"1\"}");
js::print_line(
    name(js::property(data.word, 0)),
    name(js::div(js::property(data, "n"), 7)),
    name(js::mul(0.5, 2)),
    name(js::mul(js::div(js::property(data, "n"), 14), 3)),
    name(js::property(data, "one")),
    name(js::list([1])),
    name()
);
for letter in js::iterate(js::property(data, "word")) {
    js::print_line(name(letter), js::typeof(letter) == "string");
}

// a closure captures the variable
fn advance() {
    global::state_.state += 1;
    js::append_member(global::state_, "mode", global::state_.mode, "b");
}

advance();
switch state_.state {
    2 => {
        print("two");
    }
    _ => {
        print("miss");
    }
}
switch state_.mode {
    "ab" => {
        print("ab");
    }
    _ => {
        print("miss");
    }
}

let limit = js::div(js::property(data, "n"), 0);
if js::identical(limit, js::builtin("Infinity")) {
    print("infinite");
} else {
    print("miss");
}
{
    let value2 = js::add(0.1, 0.2);
    if js::identical(value2, js::mul(js::div(js::property(data, "n"), 70), 3.5)) || js::identical(value2, -1) {
        print("hit");
    } else {
        print("neither");
    }
}
