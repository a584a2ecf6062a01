const url = "http://127.0.0.1:8529/_db/shop/_api/version";

js::print_line(url.length, js::property(url, 0), url.charAt(1), js::property(url, url.length - 1), url.charCodeAt(0));
print(url.indexOf("/"), url.indexOf("/", 8), url.lastIndexOf("/"), url.indexOf("?"));
print(url.substring(7, 16), url.substr(7, 9), url.slice(-7), url.slice(0, 4), url.substr(-7, 3));
print(url.substring(url.indexOf("/_db")), "abc".substring(2, 0), "abc".substr(5));
print(url.startsWith("http"), url.endsWith("version"), url.includes("shop"), url.search("_db") > 0);

// texts are never changed: methods give new ones
let name = "  Orders ";
js::trim(name);
print(`[${name}]`);
name = js::trim(name);
name.toUpperCase();
print(name, name.toLowerCase(), name.toUpperCase());
js::replace(name, "Ord", "Bord");
print(name, js::replace(name, "Ord", "Bord"), js::replace("a.b.c", ".", "-"), js::split("a.b.c", ".").join("-"));

js::print_line(js::split("a,b,,c", ","), js::split("abc", ""), js::split("none", ","), js::split("a b c", " ", 2));
print("7".padStart(3, "0"), `${"x".padEnd(4, ".")}|`, "=".repeat(10), "ab".concat("cd", "ef"));
print("b" > "a", "B" < "a", "10" < "9", "abc" < "abd", "ab" < "abc");
print("b".localeCompare("a"), "a".localeCompare("a"));

fn pad(value, width) {
    if value.length >= width {
        return value.substr(0, width);
    }
    value + js::apply(js::builtin("Array"), (), [width - value.length + 1]).join(" ")
}

print(`${pad("orders", 10)}|${pad("a very long name", 6)}|`);

let titles = js::list(["plan", "current"])
    .map(js::function(|function__, s| s.charAt(0).toUpperCase() + s.slice(1), #{ length: 1 }));
print(titles.join("/"));

let parts = js::split(url, "/");
js::print_line(parts.length, parts[2], parts.slice(3).join("/"), parts.pop());
let text = "";
for i in 0..3 {
    text += js::appended(text, js::char_code(97 + i));
}
print(text, js::split(text, "").reverse().join(""));
print(js::replace(js::replace("tcp://a:1", "tcp", "http"), js::regex(#":\d+$"#), ""));
print(js::split("line one\nline two\n", "\n").length, js::and("x".length == 1, "ends"));
print(js::encode_uri_component("a b/c&d"));
