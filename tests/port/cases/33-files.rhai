import "arangosh/fs" as fs;

const root = fs::join(js::list([fs::getTempPath(), "work"]));
fs::makeDirectory(root);
print(fs::exists(root), fs::isDirectory(root), fs::isFile(root));

let file = fs::join(js::list([root, "notes.txt"]));
fs::write(file, "first\nsecond\n");
fs::append(file, "third\n");
print(js::split(fs::read(file), "\n").filter(js::function(|function__, line| line.length > 0, #{ length: 1 })).length);
js::print_line(fs::isFile(file), fs::size(file));
fs::write(file, "new");
print(fs::read(file));

fs::makeDirectoryRecursive(fs::join(js::list([root, "a", "b"])));
fs::write(fs::join(js::list([root, "a", "b", "deep.json"])), js::stringify(#{ deep: true }));
fs::write(fs::join(js::list([root, "a", "x.log"])), "");
js::print_line(fs::list(root), fs::list(fs::join(js::list([root, "a"]))));
let found = fs::listTree(root)
    .filter(js::function(|function__, name| js::matches(name, js::regex(#"\.(json|log)$"#)), #{ length: 1 })).sort();
js::print_line(found);
js::print_line(js::property(js::parse(fs::readFileSync(fs::join(js::list([root, "a/b/deep.json"])), "utf8")), "deep"));

const sizes = js::object();
found.forEach(js::function(|function__, name| {
    js::set_member(sizes, js::split(name, fs::pathSeparator).pop(), fs::size(fs::join(js::list([root, name]))));
}, #{ length: 1, constructor: true }));
js::print_line(sizes);

fs::remove(file);
print(fs::exists(file));
try {
    fs::remove(file);
    print("never printed");
} catch (e) {
    js::caught(e);
    print("it was gone");
}
try {
    fs::makeDirectory(fs::join(js::list([root, "c", "d"])));
    print("never printed");
} catch (e) {
    js::caught(e);
    print("no directory above it");
}
fs::removeDirectoryRecursive(root, true);
print(fs::exists(root));

let temporary = fs::getTempFile();
fs::writeFileSync(temporary, "text");
print(fs::read(temporary).length);
fs::remove(temporary);
print(fs::join(js::list(["a", "b", "..", "c"])), fs::makeAbsolute("/x") == "/x");
