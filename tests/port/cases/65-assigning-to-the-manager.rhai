// needs: a coordinator

js::set_member(js::require("arangosh/instance_manager"), "spilled", 0);
let target = js::require("arangosh/instance_manager");
target.spilled = js::bit_or(target.spilled, 2);
js::print_line(js::property(js::require("arangosh/instance_manager"), "spilled"));
