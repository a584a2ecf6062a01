// The path of a module is built from __dirname; plug-ins are found by listing a folder.

import "arangosh/fs" as fs;
import "./lib/tool-saw" as saw;

js::print_line(saw::use_("oak"));
let tools = fs::list(fs::join(js::list([js::script_dir(), "lib"])))
    .filter(|file| js::regex(#"^tool-.*\.js$"#).test(file))
    .sort().map(|file| js::require(fs::join(js::list([js::script_dir(), "lib", file]))));
for tool in tools {
    js::print_line(tool.name, js::apply_method(tool, "use", ["ash"]));
}
