// `call` as a method of an object that is no function; its class is in another file.

import "./lib/phone" as phone;

const globals = js::globals(["Phone", "phone"]);

globals.Phone = phone::Phone;
globals.phone = js::construct(globals.Phone);
js::print_line(js::apply_method(globals.phone, "call", ["Ada", 3]));
