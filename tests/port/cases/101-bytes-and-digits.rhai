import "arangosh/fs" as fs;

const bytes = js::construct(js::builtin("Buffer"), "añb\n");
let copy = js::buffer(bytes);
bytes[0] = 256 + 65;
bytes[9] = 1;
js::print_line(
    bytes.length,
    bytes[4],
    bytes[9],
    js::instance_of(bytes, "Buffer"),
    bytes.utf8Slice(0, 3),
    js::trim(`${js::text(copy)}`)
);
print(
    js::list(["hex", "base64"]).map(js::function(|function__, encoding| bytes.toString(encoding), #{ length: 1 }))
        .join(),
    js::stringify(js::construct(js::builtin("Buffer"), 2))
);
print(js::chain(js::buffer("-_8", "base64")).join(), js::buffer("e4", "hex").toString("binary"));

let file = fs::getTempFile();
fs::writeFileSync(file, js::buffer([255, 0]));
print(fs::readFileSync(file).toString("hex"));
fs::remove(file);

print(
    js::list(["NFC", "NFD", "NFKC", ()])
        .map(js::function(|function__, form| js::property("ñﬁ".normalize(form), "length"), #{ length: 1 })).join()
);
js::print_line((1125899906842624.3).toFixed(1), (1125899906842624.3).toExponential(16), (2.5).toExponential(0));
