// The path of a module is built from __dirname; plug-ins are found by listing a folder.

import "arangosh/fs" as fs;
import "./lib/tool-saw" as saw;

const globals = js::globals(["saw", "tools"]);

globals.saw = js::require("./lib/tool-saw");
js::print_line(saw::use_("oak"));
globals.tools = fs::list(fs::join(js::list([js::script_dir(), "lib"])))
    .filter(js::function(|function__, file| js::regex(#"^tool-.*\.js$"#).test(file), #{ length: 1 }))
    .sort()
    .map(
        js::function(
            |function__, file| js::require(fs::join(js::list([js::script_dir(), "lib", file]))),
            #{ length: 1 }
        )
    );
js::apply_method(
    globals.tools,
    "forEach",
    [
        js::function(
            |function__, tool| js::print_line(js::property(tool, "name"), js::apply_method(tool, "use", ["ash"])),
            #{ length: 1 }
        ),
    ]
);
