// `call` as a method of an object that is no function; its class is in another file.

import "./lib/phone" as phone;

let Phone = phone::Phone;
let phone = js::construct(Phone);
js::print_line(js::apply_method(phone, "call", ["Ada", 3]));
