// Regular expressions

const line = "2024-05-01T10:20:30Z [4711] WARNING {agency} term 12 begins";

print(js::regex(#"\{agency\}"#).test(line), js::regex("error", "i").test(line), js::regex(#"^\d{4}-\d\d"#).test(line));

let match_ = js::matches(line, js::regex(#"^(\S+) \[(\d+)\] (\w+)"#));
js::print_line(match_.length, match_[1], match_[2], match_[3], match_.index);
let pid = js::parse_int(match_[2]);
js::print_line(js::add(pid, 1));
if js::matches(line, js::regex(#"term (\d+) ends"#)) == js::NULL {
    print("no match");
}
let term = js::or(js::matches(line, js::regex(#"term (\d+)"#)), [])[1];
js::print_line("term", term);

js::print_line(
    js::matches("a1b22c333", js::regex(#"\d+"#, "g")),
    js::or(js::matches("abc", js::regex(#"\d+"#, "g")), []).length
);
print(js::replace("a1b22c333", js::regex(#"\d+"#, "g"), "#"), js::replace("a1b22", js::regex(#"\d+"#), "#"));
print(js::replace("shard s100 of c7", js::regex(#"(\w)(\d+)"#, "g"), "$2$1"));
print(js::replace(js::replace("tcp://127.0.0.1:8529", js::regex("^tcp:"), "http:"), js::regex("^ssl:"), "https:"));
js::print_line(js::split("a-b_c d", js::regex("[-_ ]")));
print(js::split("one  two   three", js::regex(#"\s+"#)).length);
print(js::replace("3 apples", js::regex(#"\d"#), js::function(|function__, n| js::mul(n, 2), #{ length: 1 })));
print(
    js::replace(
        "leaderId",
        js::regex("([A-Z])", "g"),
        js::function(|function__, all, letter| `_${letter.toLowerCase()}`, #{ length: 2 })
    )
);

let files = js::list(["agency.js", "agency-test.js", "notes.md", "old-disabled.js"]);
js::print_line(
    files.filter(js::function(|function__, f| js::matches(f, js::regex(#"\.js$"#)), #{ length: 1 }))
        .filter(js::function(|function__, f| js::matches(f, js::regex("-disabled")) == js::NULL, #{ length: 1 }))
);
print("x = 1;".search(js::regex("=")), "abc".search(js::regex(#"\d"#)));

// one after another
let re = js::regex(#"s(\d+):(\w+)"#, "g");
let found = ();
let shards = js::object();
while ({ found = re.exec("s1:a s2:b s3:a"); found }) != js::NULL {
    shards[`s${js::text(found[1])}`] = found[2];
}
js::print_line(shards);

let words = ["Plan", "Current"];
let any = js::regex(`^/(${words.join("|")})/`, "i");
print(any.test("/plan/x"), any.test("/Target/x"), any.test("x/Plan/"));
let list = js::iterate(js::regex(#"(\d+)-(\d+)"#).exec(line), 3);
let year = list[1];
let month = list[2];
js::print_line(year, month);
let escaped = js::replace("a.b(c)", js::regex("[.()]", "g"), "\\$&");
print(escaped);
let groups = js::property(js::matches(line, js::regex(#"(?<level>[A-Z]+) \{(?<topic>\w+)\}"#)), "groups");
js::print_line(js::property(groups, "level"), js::property(groups, "topic"));
print(
    js::split("a/b//c/", "/").filter(js::function(|function__, s| s, #{ length: 1 })).join("."),
    js::replace("path\\to", js::regex(#"\\"#, "g"), "/")
);
